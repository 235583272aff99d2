//! A run as a value: processes, clocks, events, network, disks, checkers and plan.
//!
//! The world advances by one event at a time. The driver fires the earliest one until the run ends.
//!
//! | module | contents |
//! |---|---|
//! | this one | the state of a run, its creation, and the choice of the next event |
//! | `step` | a call to hosted code, and its effects |
//! | `message` | sent and arriving messages |
//! | `disk` | disk requests, the end of a process, and the repair of disks |
//! | `links` | the consequences of changes to the network |
//! | `strike` | the triggers and ends of plan items, and the heal |
//! | `fault` | the effects of planned faults |
//! | `verdict` | failures found by the engine itself |

mod disk;
mod fault;
mod links;
mod message;
mod step;
mod strike;
mod verdict;

use std::collections::{BTreeMap, VecDeque};
use std::mem::ManuallyDrop;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use crate::case::fault::{FaultKind, FaultKinds, Harm};
use crate::case::knobs::{ENGINE_KNOBS, ENGINE_RANGES};
use crate::case::plan::{ItemOutcome, Target, When};
use crate::case::spec::{Faults, Limits};
use crate::case::{Case, CaseError};
use crate::engine::by_name::ByName;
use crate::engine::clock::Clock;
use crate::engine::disk::{Condition, Disk};
use crate::engine::features::Feature;
use crate::engine::flight::Flights;
use crate::engine::network::Network;
use crate::engine::observer::Observer;
use crate::engine::outcome::{Activity, Fates};
use crate::engine::process::{Cluster, Effect, Effects, HostState, Load};
use crate::engine::queue::Queue;
use crate::engine::system::{System, Types};
use crate::engine::tally::Tally;
use crate::event::{LiveEvent, Record};
use crate::judge::check::Violation;
use crate::judge::property::{Checks, Evaluated};
use crate::judge::survival::{Damage, NodeDamage, Service, Survival};
use crate::vocabulary::{
    Chance, Channel, Digest, DiskError, Link, Mixer, NodeId, OperationId, Payload, Protocol, Request, Status, Time,
};

use self::disk::DiskChances;
use self::strike::{Armed, ItemState};
pub(crate) use self::verdict::Stuck;

/// The position of a process in a run: nodes first, then clients, each in the order of ids.
type Slot = usize;

/// A run of one case, at one moment.
pub struct World<S: Types> {
    /// It also knows the time and the number of the current step.
    observer: Observer<S::Protocol, S::Checks, S::Survival>,
    queue: Queue<Queued>,
    flights: Flights<MessageOf<S>>,
    network: Network,
    hosts: Vec<Host<S>>,
    /// The deadline of each process in the world's time. It is never before the end of the process's current work.
    deadlines: Vec<Time>,
    /// The earliest deadline; none if it is unknown.
    earliest_deadline: Option<(Time, Slot)>,
    cluster: Arc<Cluster>,
    tuning: Tuning,
    disk_chances: DiskChances,
    limits: Limits,
    faults: Faults,
    items: Vec<ItemState>,
    /// The items that wait for a fact, by its label. It is empty after the heal.
    armed: ByName<String, Armed>,
    case: Arc<Case>,
    phase: Phase,
    /// The healed nodes.
    core: Option<Vec<NodeId>>,
    stuck: Option<Stuck>,
    effects: Effects<S::Protocol>,
    facts: Vec<FactOf<S>>,
    /// The number of events at the current time.
    events_now: u64,
    /// Whether the survival budget applies.
    bounded: bool,
    /// The event that a debugger waits for; the highest number without one.
    break_at: u64,
}

type MessageOf<S> = <<S as Types>::Protocol as Protocol>::Message;
type FactOf<S> = <<S as Types>::Protocol as Protocol>::Fact;

/// The phase of a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Phase {
    /// Faults are on.
    Safety,
    /// The heal is in progress. The events of restarting processes are not progress yet.
    Healing,
    /// The heal was at this time, and progress is demanded.
    Liveness(Time),
    /// All demanded progress was made, or a bound has passed without it.
    Over,
}

/// The engine's own knobs.
#[derive(Clone, Copy)]
struct Tuning {
    service_ns: u64,
    sync_ns: u64,
}

#[derive(Clone, Copy)]
struct Queued {
    due: Due,
    /// The number of the event that scheduled it.
    cause: u64,
}

#[derive(Clone, Copy)]
enum Due {
    Boot(u16),
    Arrive(u32),
    Synced(u16, Request),
    Failed(u16, Request, DiskError),
    /// The supervisor checks on a process that stopped itself in this incarnation.
    Supervised(u16, u32),
    SessionBegins(u16, u16),
    /// A process, its peer, and the incarnation of the process during the session.
    SessionEnded(u16, u16, u32),
    Ready(u16),
    Item(u32),
    ItemEnd(u32),
    Heal,
    Demand,
}

/// An event that can fire now.
#[derive(Clone, Copy, Debug)]
pub struct Pending {
    time: Time,
    which: Which,
}

impl Pending {
    /// The time of the event.
    pub fn time(self) -> Time {
        self.time
    }
}

#[derive(Clone, Copy, Debug)]
enum Which {
    Queued,
    Deadline(Slot),
}

/// A process with its state in the engine.
struct Host<S: Types> {
    state: HostState<S::Protocol>,
    process: Hosted<S>,
    /// The last answer of `next_deadline`, by the process's own clock.
    wanted: Time,
    service: Service,
    clock: Clock,
    busy_until: Time,
    inbox: VecDeque<Waiting>,
    ready_queued: bool,
    disk_busy_until: Time,
    /// The numbers of messages held for a disk request.
    withheld: Vec<(Request, NodeId, u32)>,
    /// The remaining effects of a paused process.
    held: Vec<Effect<S::Protocol>>,
    held_bytes: Vec<u8>,
    /// The syncs waiting for the end of a stall.
    stalled: Vec<Request>,
    /// The number of failed requests in this incarnation.
    failed_requests: u32,
    /// The additional time for each call.
    slowed_by_ns: u64,
    /// The faults that its disk has suffered.
    suffered: FaultKinds,
    /// The last status in the trace.
    status: Option<Status>,
}

enum Hosted<S: Types> {
    Gone,
    Node(S::Node),
    Client(S::Client),
}

#[derive(Clone, Copy)]
struct Waiting {
    since: Time,
    /// The number of the event of its arrival.
    event: u64,
    input: Input,
}

/// An input of a process.
#[derive(Clone, Copy)]
enum Input {
    Message(u32),
    Deadline,
    Disk(Request, Result<(), DiskError>),
    Link(u16, Link),
}

impl<S: Types> World<S> {
    /// Creates the world of a case, before its first event.
    ///
    /// # Errors
    /// Returns a [`CaseError`] if the case does not fit the scenario.
    pub fn new(system: &System<S>, case: &Case) -> Result<World<S>, CaseError> {
        let System { spec, checks, survival } = system;
        let own = spec.knobs.iter().map(|knob| (knob.name.as_str(), knob.values.clone()));
        let ranges: Vec<(&str, RangeInclusive<u64>)> = own.chain(ENGINE_KNOBS.into_iter().zip(ENGINE_RANGES)).collect();
        case.validate(&spec.name, &ranges)?;
        let [service_ns, sync_ns, kept_ppm] = ENGINE_KNOBS.map(|name| case.knobs[name]);
        let clients: Vec<NodeId> = case.workload.clients.iter().map(|client| client.id).collect();
        let ids: Vec<NodeId> = case.nodes.iter().chain(&clients).copied().collect();
        let has_streams = <MessageOf<S>>::CHANNELS.contains(&Channel::Stream);
        let (mut checks, mut survival) = (checks.clone(), survival.clone());
        checks.begin(case);
        survival.begin(case);
        let ignored = &spec.ignored_properties | &case.ignored_properties;
        let mut world = World {
            observer: Observer::new(spec.suite(), checks, survival, ignored),
            queue: Queue::new(),
            flights: Flights::new(),
            hosts: ids.iter().map(|id| Host::new(*id, case)).collect(),
            deadlines: vec![Time::MAX; ids.len()],
            network: Network::new(ids, &case.network, has_streams),
            earliest_deadline: None,
            cluster: Arc::new(Cluster {
                scenario: case.scenario.clone(),
                seed: case.seed,
                mixer: Mixer::new(case.seed, &case.salts),
                nodes: case.nodes.clone(),
                clients,
                knobs: case.knobs.iter().map(|(name, value)| (name.clone(), *value)).collect(),
            }),
            tuning: Tuning { service_ns, sync_ns },
            disk_chances: DiskChances {
                kept: Chance::from_ppm(u32::try_from(kept_ppm).expect("a knob in its range")),
                torn: Chance::from_ppm(case.disks.torn_ppm),
                delay: Chance::from_ppm(case.disks.delay_ppm),
                delay_mean_ns: case.disks.delay_mean_ns,
            },
            limits: spec.limits,
            faults: spec.faults.clone(),
            items: case.plan.items.iter().map(|_| ItemState::default()).collect(),
            armed: ByName::default(),
            case: Arc::new(case.clone()),
            phase: Phase::Safety,
            core: None,
            stuck: None,
            effects: Effects::new(),
            facts: Vec::new(),
            events_now: 0,
            bounded: !case.unbounded,
            break_at: u64::MAX,
        };
        world.schedule_start();
        Ok(world)
    }

    /// Records all events. [`take_records`](Self::take_records) returns the [`Record`]s.
    #[must_use]
    pub fn traced(mut self) -> World<S> {
        self.observer.start_trace();
        self
    }

    /// Collects features instead of records.
    #[must_use]
    pub(crate) fn with_features(mut self) -> World<S> {
        self.observer.start_features();
        self
    }

    /// Records the fates of messages and the starts of operations.
    #[must_use]
    pub(crate) fn with_fates(mut self) -> World<S> {
        self.network.keep_fates();
        self.hosts.iter_mut().for_each(|host| host.state.load.started = Some(Vec::new()));
        self
    }

    /// The recorded starts of operations, by their client's clock.
    pub(crate) fn starts(&self) -> BTreeMap<OperationId, Time> {
        let of = |host: &Host<S>| {
            let client = host.state.id;
            let started = host.state.load.started.clone().unwrap_or_default();
            started.into_iter().map(move |(ordinal, time)| (OperationId { client, ordinal }, time))
        };
        self.hosts.iter().flat_map(of).collect()
    }

    /// Sets the event for a waiting debugger.
    #[must_use]
    pub(crate) fn breaking_at(mut self, event: Option<u64>) -> World<S> {
        self.break_at = event.unwrap_or(u64::MAX);
        self
    }

    /// Whether a debugger should stop now. It stops once.
    #[inline]
    pub(crate) fn breaks(&mut self) -> bool {
        let breaks = self.observer.step.number >= self.break_at;
        if breaks {
            self.break_at = u64::MAX;
        }
        breaks
    }

    /// Takes the recorded fates of messages.
    pub(crate) fn take_fates(&mut self) -> Option<Fates> {
        self.network.take_fates()
    }

    /// Takes the collected features.
    pub(crate) fn take_features(&mut self) -> Vec<Feature> {
        self.observer.take_features()
    }

    /// The current time.
    pub fn now(&self) -> Time {
        self.observer.step.time
    }

    /// The number of events so far.
    pub fn events(&self) -> u64 {
        self.observer.step.number
    }

    /// The rolling hash of all events.
    pub fn digest(&self) -> Digest {
        self.observer.digest
    }

    /// The violation, if there is one.
    pub fn violation(&self) -> Option<&Violation> {
        self.observer.violation.as_deref()
    }

    /// The outcomes of the plan items so far, in the order of the plan.
    pub fn item_outcomes(&self) -> impl Iterator<Item = ItemOutcome> + '_ {
        self.items.iter().map(|item| item.outcome)
    }

    /// For each plan item the process of its trigger fact, in the order of the plan.
    pub(crate) fn item_subjects(&self) -> impl Iterator<Item = Option<NodeId>> + '_ {
        self.items.iter().map(|item| item.subject.map(|slot| self.id(slot)))
    }

    /// Takes the new records of a [traced](Self::traced) world.
    pub fn take_records(&mut self) -> Vec<Record> {
        self.observer.take_records()
    }

    pub(crate) fn phase(&self) -> Phase {
        self.phase
    }

    pub(crate) fn tally(&self) -> &Tally {
        &self.observer.tally
    }

    /// The healed nodes.
    pub(crate) fn core(&self) -> Option<&[NodeId]> {
        self.core.as_deref()
    }

    /// The reason why a run without progress is not a failure.
    pub(crate) fn stuck(&self) -> Option<&Stuck> {
        self.stuck.as_ref()
    }

    pub(crate) fn activity(&self) -> Activity {
        Activity {
            messages: self.flights.stored(),
            disk_requests: self.hosts.iter().map(|host| host.state.disk.requests()).sum(),
            overlapping: self.observer.tally.overlapping(),
        }
    }

    pub(crate) fn checks(&self) -> &S::Checks {
        &self.observer.checks
    }

    /// The properties with the number of their evaluations, without the ignored ones.
    pub(crate) fn properties(&self) -> Vec<Evaluated> {
        let mut properties = Vec::new();
        self.observer.checks.properties(&mut properties);
        properties.retain(|evaluated| !self.observer.ignores(evaluated.property));
        properties
    }

    /// Returns the earliest event. At equal times, queued events come first, in the order of scheduling. Deadlines
    /// follow, in the order of processes.
    #[inline]
    pub fn earliest(&mut self) -> Option<Pending> {
        let (deadline, slot) = match self.earliest_deadline {
            Some(known) => known,
            None => self.find_earliest_deadline(),
        };
        match self.queue.peek(deadline) {
            Some(time) => Some(Pending { time, which: Which::Queued }),
            None if deadline < Time::MAX => Some(Pending { time: deadline, which: Which::Deadline(slot) }),
            None => None,
        }
    }

    /// Fires an event.
    #[inline]
    pub fn fire(&mut self, pending: Pending) {
        let step = &mut self.observer.step;
        if pending.time > step.time {
            step.time = pending.time;
            self.events_now = 0;
        }
        step.number += 1;
        self.events_now += 1;
        match pending.which {
            Which::Queued => {
                let (_, queued) = self.queue.pop().expect("a pending event is still queued");
                self.observer.step.scheduled = queued.cause;
                self.fire_queued(queued.due);
            }
            Which::Deadline(slot) => self.fire_deadline(slot),
        }
        self.check_limits();
    }

    fn fire_queued(&mut self, due: Due) {
        match due {
            Due::Arrive(flight) => self.arrive(flight),
            Due::Synced(slot, request) => self.synced(slot as Slot, request),
            Due::Failed(slot, request, error) => self.request_failed(slot as Slot, request, error),
            Due::Supervised(slot, incarnation) => self.supervised(slot as Slot, incarnation),
            Due::SessionBegins(one, other) => self.session_begins(one as Slot, other as Slot),
            Due::SessionEnded(slot, peer, life) => self.session_ended(slot as Slot, peer as Slot, life),
            Due::Ready(slot) => self.ready(slot as Slot),
            Due::Boot(slot) => self.start(slot as Slot),
            Due::Item(index) => self.item_due(index as usize),
            Due::ItemEnd(index) => self.item_ends(index as usize),
            Due::Heal => self.heal(),
            Due::Demand => self.demand(),
        }
    }

    /// Emits an event of a process.
    #[inline(always)]
    fn emit(&mut self, slot: Slot, event: &LiveEvent<'_, S::Protocol>) {
        let host = &self.hosts[slot].state;
        self.observer.note(host, event);
        if event.concerns_checkers() {
            self.observer.judge(host, event);
            self.look_for_progress();
        }
    }

    /// Emits an event without owned memory. Most events are of this kind, and dropping them costs 2 % of a run for
    /// nothing.
    #[inline(always)]
    fn emit_plain(&mut self, slot: Slot, event: LiveEvent<'_, S::Protocol>) {
        self.emit(slot, &ManuallyDrop::new(event));
    }

    #[inline(always)]
    fn schedule(&mut self, time: Time, due: Due) {
        self.queue.push(time, Queued { due, cause: self.observer.step.number });
    }

    #[cold]
    fn find_earliest_deadline(&mut self) -> (Time, Slot) {
        let (slot, time) =
            self.deadlines.iter().enumerate().min_by_key(|(_, time)| **time).expect("a cluster has processes");
        let found = (*time, slot);
        self.earliest_deadline = Some(found);
        found
    }

    #[inline]
    fn set_deadline(&mut self, slot: Slot, time: Time) {
        // Most steps do not change the deadline.
        if self.deadlines[slot] == time {
            return;
        }
        self.deadlines[slot] = time;
        match self.earliest_deadline {
            Some((earliest, _)) if time < earliest => self.earliest_deadline = Some((time, slot)),
            Some((earliest, of)) if of == slot && time > earliest => self.earliest_deadline = None,
            // At equal times, the lower position fires first.
            Some((earliest, of)) if time == earliest && slot < of => self.earliest_deadline = Some((time, slot)),
            _ => {}
        }
    }

    /// Schedules the boots, the first sessions, the timed items and the heal.
    fn schedule_start(&mut self) {
        for slot in 0..self.hosts.len() {
            self.schedule(Time::ZERO, Due::Boot(slot as u16));
        }
        if let Some(begins) = self.network.first_sessions_at() {
            for one in 0..self.hosts.len() {
                for other in one + 1..self.hosts.len() {
                    self.schedule(begins, Due::SessionBegins(one as u16, other as u16));
                }
            }
        }
        let case = Arc::clone(&self.case);
        for (index, item) in case.plan.items.iter().enumerate() {
            match (&item.when, &item.target) {
                (_, Target::Message { from, to, tag, occurrence }) => {
                    let (Some(from), Some(to)) = (self.slot(*from), self.slot(*to)) else { continue };
                    if let crate::case::fault::Fault::Message(fate) = item.fault {
                        self.network.plan((from, to), tag.0, *occurrence, index, fate);
                    }
                }
                (When::At { at_ns }, _) => self.schedule(*at_ns, Due::Item(index as u32)),
                (When::On { fact, from_ns, .. }, _) => self.armed.entry(fact.clone()).add(index, *from_ns),
            }
        }
        self.schedule(case.plan.heal.at_ns, Due::Heal);
    }

    #[inline]
    fn slot(&self, id: NodeId) -> Option<Slot> {
        if id.is_client() {
            position(&self.cluster.clients, id).map(|index| self.cluster.nodes.len() + index)
        } else {
            position(&self.cluster.nodes, id)
        }
    }

    fn id(&self, slot: Slot) -> NodeId {
        self.hosts[slot].state.id
    }

    fn damage(&self) -> Damage {
        let node = |host: &Host<S>| NodeDamage {
            id: host.state.id,
            service: host.service,
            lost_unsynced: host.suffered.contains(FaultKind::UnsyncedLoss),
            is_failing: matches!(host.state.disk.condition(), Condition::Failing | Condition::Full),
            is_damaged: host.suffered.iter().any(|kind| kind.harm() == Harm::Damage),
            clock_rate_error_ppm: host.clock.rate_error_ppm(),
        };
        let nodes = self.hosts[..self.cluster.nodes.len()].iter().map(node).collect();
        let are_nodes = |(from, to): &(Slot, Slot)| (*from).max(*to) < self.cluster.nodes.len();
        let cut = self.cut_for_good().filter(are_nodes).map(|(from, to)| (self.id(from), self.id(to)));
        Damage { nodes, cut_for_good: cut.collect() }
    }

    /// The virtual time since the heal, during the liveness phase.
    fn since_heal(&self) -> Option<Duration> {
        match self.phase {
            Phase::Liveness(healed_at) => Some(self.now() - healed_at),
            Phase::Safety | Phase::Healing | Phase::Over => None,
        }
    }
}

/// Finds an id in a sorted list. Most lists have no gaps, so it first tries the position of the id's number.
#[inline]
fn position(ids: &[NodeId], id: NodeId) -> Option<usize> {
    let guess = usize::from(id.number()) - 1;
    if ids.get(guess) == Some(&id) { Some(guess) } else { ids.binary_search(&id).ok() }
}

impl<S: Types> Host<S> {
    /// Whether no process runs here. A paused process does.
    fn is_gone(&self) -> bool {
        matches!(self.service, Service::Down | Service::Refused)
    }

    fn new(id: NodeId, case: &Case) -> Host<S> {
        let load = case.workload.clients.iter().find(|load| load.id == id);
        Host {
            state: HostState {
                id,
                incarnation: 0,
                last_step: 0,
                disk: Disk::new(),
                draws: Vec::new(),
                load: load.map(Load::new).unwrap_or_default(),
                stopping: None,
                syncs_surviving: false,
            },
            process: Hosted::Gone,
            wanted: Time::MAX,
            service: Service::Down,
            clock: Clock::RIGHT,
            busy_until: Time::ZERO,
            inbox: VecDeque::new(),
            ready_queued: false,
            disk_busy_until: Time::ZERO,
            withheld: Vec::new(),
            held: Vec::new(),
            held_bytes: Vec::new(),
            stalled: Vec::new(),
            failed_requests: 0,
            slowed_by_ns: 0,
            suffered: FaultKinds::default(),
            status: None,
        }
    }
}

impl<S: Types> Clone for Host<S>
where
    S::Node: Clone,
    S::Client: Clone,
{
    fn clone(&self) -> Self {
        Host {
            state: self.state.clone(),
            process: match &self.process {
                Hosted::Gone => Hosted::Gone,
                Hosted::Node(node) => Hosted::Node(node.clone()),
                Hosted::Client(client) => Hosted::Client(client.clone()),
            },
            wanted: self.wanted,
            service: self.service,
            clock: self.clock,
            busy_until: self.busy_until,
            inbox: self.inbox.clone(),
            ready_queued: self.ready_queued,
            disk_busy_until: self.disk_busy_until,
            withheld: self.withheld.clone(),
            held: self.held.clone(),
            held_bytes: self.held_bytes.clone(),
            stalled: self.stalled.clone(),
            failed_requests: self.failed_requests,
            slowed_by_ns: self.slowed_by_ns,
            suffered: self.suffered,
            status: self.status.clone(),
        }
    }
}

/// A clone is a branch of the run. It needs processes that implement `Clone`.
impl<S: Types> Clone for World<S>
where
    S::Node: Clone,
    S::Client: Clone,
{
    fn clone(&self) -> Self {
        World {
            observer: self.observer.clone(),
            queue: self.queue.clone(),
            flights: self.flights.clone(),
            network: self.network.clone(),
            hosts: self.hosts.clone(),
            deadlines: self.deadlines.clone(),
            earliest_deadline: self.earliest_deadline,
            cluster: Arc::clone(&self.cluster),
            tuning: self.tuning,
            disk_chances: self.disk_chances,
            limits: self.limits,
            faults: self.faults.clone(),
            items: self.items.clone(),
            armed: self.armed.clone(),
            case: Arc::clone(&self.case),
            phase: self.phase,
            core: self.core.clone(),
            stuck: self.stuck.clone(),
            effects: self.effects.clone(),
            facts: self.facts.clone(),
            events_now: self.events_now,
            bounded: self.bounded,
            break_at: self.break_at,
        }
    }
}
