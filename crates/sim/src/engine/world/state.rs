//! The creation of a run, its next event, and the deadlines and inboxes of its processes.

use std::collections::{BTreeMap, VecDeque};
use std::mem::ManuallyDrop;
use std::sync::Arc;
use std::time::Duration;

use super::aim::Aims;
use super::disk::DiskChances;
use super::lines::Lines;
use super::strike::ItemState;
use super::{Due, Host, Input, Pending, Phase, PlainEvent, Queued, Slot, State, Stuck, Waiting, Which};
use crate::case::knobs::FINISH_NS;
use crate::case::model::{Case, Cue, Moment};
use crate::case::operator::Membership;
use crate::case::parts::{FaultKind, FaultKinds, Harm, ItemOutcome};
use crate::case::spec::Spec;
use crate::engine::by_name::ByName;
use crate::engine::clock::Clock;
use crate::engine::closures::Inspection;
use crate::engine::context::RunContext;
use crate::engine::disk::{Condition, Disk, Flusher};
use crate::engine::flag::Flag;
use crate::engine::network::Network;
use crate::engine::notes;
use crate::engine::observer::Observer;
use crate::engine::outcome::Fates;
use crate::engine::process::{ActorState, Cluster, HostState, Load};
use crate::engine::queue::Queue;
use crate::event::{Event, SignalEvent};
use crate::judge::survival::{Damage, NodeDamage, Service};
use crate::vocabulary::{Chance, Mixer, NodeId, OperationId, Status, Time, map_of};

impl State {
    pub(super) fn new(spec: &Spec, case: Arc<Case>, context: RunContext, has_streams: bool) -> State {
        let with_backoff = |bound_ns| Duration::from_nanos(bound_ns) + case.backoff_allowance();
        let finish_within = case.knob_if_on(FINISH_NS).map(with_backoff);
        let clients: Vec<NodeId> = case.workload.clients.iter().map(|client| client.id).collect();
        let ids: Vec<NodeId> = case.nodes.iter().chain(&clients).copied().collect();
        let ignored = &spec.ignored_properties | &case.ignored_properties;
        context.point_log.iter().for_each(|log| log.clear());
        let mut state = State {
            observer: Observer::new(spec.family(), ignored),
            // A script needs the last step of each node too.
            inspection: (spec.is_scripted || !context.node_properties.is_empty())
                .then(|| Box::new(Inspection::new(Arc::clone(&context.node_properties)))),
            call_checks: (*context.call_checks).clone(),
            queue: Queue::new(),
            hosts: ids.iter().map(|id| Host::new(*id, &case)).collect(),
            deadlines: vec![Time::MAX; ids.len()],
            network: Network::new(ids, &case.network, has_streams),
            earliest_deadline: None,
            cluster: Arc::new(Cluster {
                scenario: case.scenario.clone(),
                seed: case.seed,
                mixer: Mixer::new(case.seed, &case.salts),
                later_mixer: None,
                nodes: case.nodes.clone(),
                case: Arc::clone(&case),
                clients,
                knobs: case.knobs.iter().map(|(name, value)| (name.clone(), *value)).collect(),
                origin: None,
                heal_at: Time::MAX,
                outsiders: spec
                    .faults
                    .operator
                    .spares(&case.nodes)
                    .into_iter()
                    .map(|id| (id, Membership::Spare))
                    .collect(),
                quiet_until: None,
                awaits_output: case.plan.items.iter().any(|item| {
                    matches!(item.when.cue(), Some(Cue::Line(_) | Cue::Moment(Moment::Answer | Moment::SyncedAnswer)))
                }),
                watches_points: context.point_log.is_some()
                    || case.mode.awaited_request.is_some()
                    || case.plan.items.iter().any(|item| item.point().is_some()),
                is_scripted: spec.is_scripted,
                context,
            }),
            speed: case.speed(),
            disk_chances: DiskChances {
                kept: Chance::from_ppm(u32::try_from(case.unsynced_kept_ppm()).expect("a knob in its range")),
                torn: Chance::from_ppm(case.disks.torn_ppm),
                delay: Chance::from_ppm(case.disks.delay_ppm),
                delay_mean_ns: case.disks.delay_mean_ns,
            },
            limits: spec.limits.scaled_for(&case),
            faults: spec.faults.clone(),
            items: case.plan.items.iter().map(|_| ItemState::default()).collect(),
            planned_count: case.plan.items.len(),
            unknown_receiver: None,
            script_sent_at: None,
            reached_before_step: Vec::new(),
            held: Vec::new(),
            armed: ByName::default(),
            aims: Aims::default(),
            lines: Lines::default(),
            awaiting: Vec::new(),
            phase: Phase::Safety,
            core: None,
            early_core: None,
            stuck: None,
            facts: Vec::new(),
            events_now: 0,
            bounded: !case.unbounded,
            break_at: u64::MAX,
            found_disks: None,
            case,
            finish_within,
        };
        state.install_first_versions();
        state.schedule_start();
        state
    }

    /// Records the fates of messages and the starts of operations.
    pub(crate) fn keep_fates(&mut self) {
        self.network.keep_fates();
        self.hosts.iter_mut().for_each(|host| host.state.load.started = Some(Vec::new()));
    }

    #[inline]
    pub(crate) fn now(&self) -> Time {
        self.observer.step.time
    }

    pub(crate) fn item_outcomes(&self) -> impl Iterator<Item = ItemOutcome> + '_ {
        self.items[..self.planned_count].iter().map(|item| item.outcome)
    }

    /// The sums of [`Io::count`](crate::Io::count), for each process.
    pub(crate) fn counted(&self) -> impl Iterator<Item = (&'static str, u64)> + '_ {
        self.hosts.iter().flat_map(|host| &host.state.counts).map(|(label, times)| (*label, *times))
    }

    /// The end of the warm-up, or of a run that has not got so far.
    pub(crate) fn plan_origin(&self) -> Time {
        self.cluster.origin.unwrap_or(self.now())
    }

    /// The longest outage and the number of restarts, in a run of hosted programs. No plan tells when the faults of a script end.
    pub(crate) fn disruption(&self) -> Option<(Duration, u64)> {
        self.faults.plans.as_ref().filter(|_| !self.cluster.is_scripted)?;
        let mut strikes = self.items.iter().map(|item| match item.outcome {
            ItemOutcome::Fired(time) if !item.spares_process => Some(Time::from_duration(time - self.plan_origin())),
            _ => None,
        });
        let nodes = self.hosts[..self.cluster.nodes.len()].iter();
        let restarts = nodes.map(|host| u64::from(host.state.incarnation.saturating_sub(1))).sum();
        Some((self.case.plan.longest_outage(&mut strikes), restarts))
    }

    pub(crate) fn disk_requests(&self) -> u64 {
        self.hosts.iter().map(|host| host.state.disk.requests()).sum()
    }

    #[inline]
    pub(crate) fn earliest(&mut self) -> Option<Pending> {
        self.earliest_until(Time::MAX)
    }

    #[inline(always)]
    pub(super) fn earliest_until(&mut self, limit: Time) -> Option<Pending> {
        let (deadline, slot) = match self.earliest_deadline {
            Some(known) => known,
            None => self.find_earliest_deadline(),
        };
        match self.queue.peek(deadline.min(limit)) {
            Some(time) => Some(Pending { time, which: Which::Queued }),
            None if deadline < Time::MAX && deadline <= limit => {
                Some(Pending { time: deadline, which: Which::Deadline(slot) })
            }
            None => None,
        }
    }

    /// Emits an event that does not concern the checkers.
    #[inline(never)]
    pub(super) fn note(&mut self, slot: Slot, event: &PlainEvent<'_>) {
        self.observer.note(&self.hosts[slot].state, event);
    }

    /// The same for a frequent event without owned memory. The compiler then keeps only the code for its kind.
    #[inline(always)]
    pub(super) fn emit_plain(&mut self, slot: Slot, event: PlainEvent<'_>) {
        self.observer.note(&self.hosts[slot].state, &ManuallyDrop::new(event));
    }

    pub(super) fn emit_deadline(&mut self, slot: Slot) {
        self.observer.step.scheduled = self.hosts[slot].state.last_step;
        self.emit_plain(slot, Event::Deadline);
    }

    pub(super) fn emit_reached(&mut self, slot: Slot, label: &'static str) {
        self.emit_plain(slot, Event::Reached { label });
    }

    pub(super) fn emit_signal(&mut self, slot: Slot, signal: SignalEvent) {
        self.note(slot, &Event::Signal(signal));
    }

    /// Emits the notes of a call. Even a panicking call has them, in contrast to its effects.
    #[cold]
    pub(super) fn emit_notes(&mut self, slot: Slot) {
        self.note_installed(slot);
        notes::finish().into_iter().for_each(|note| self.emit_note(slot, note));
    }

    pub(super) fn emit_note(&mut self, slot: Slot, note: notes::Note) {
        match note {
            notes::Note::Line(text) => self.note(slot, &Event::Note { text }),
            notes::Note::Remark(remark) => self.note(slot, &Event::Remark(remark)),
            notes::Note::Caption(caption) => self.observer.caption(caption),
        }
    }

    /// Emits the status of a process if it has changed.
    pub(super) fn emit_status(&mut self, slot: Slot, status: Option<Status>) {
        let host = &mut self.hosts[slot];
        if status != host.status {
            host.status = status.clone();
            status.into_iter().for_each(|status| self.note(slot, &Event::Status(status)));
        }
    }

    pub(super) fn wait(&mut self, slot: Slot, input: Input) {
        let (since, event) = (self.now(), self.observer.step.number);
        self.hosts[slot].inbox.push_back(Waiting { since, event, input });
        self.queue_ready(slot);
    }

    pub(super) fn queue_ready(&mut self, slot: Slot) {
        let host = &mut self.hosts[slot];
        if host.takes_input() && !host.ready_queued && !host.inbox.is_empty() {
            host.ready_queued = true;
            let free_at = host.busy_until.max(self.now());
            self.schedule(free_at, Due::Ready(slot as u16));
        }
    }

    /// Schedules the present deadline of a process.
    #[inline]
    pub(super) fn renew_deadline(&mut self, slot: Slot) {
        let deadline = self.hosts[slot].deadline(self.now());
        self.set_deadline(slot, deadline);
    }

    /// Makes the deadline of a process due, unless it is down. A paused one gets to it later.
    pub(super) fn wake(&mut self, slot: Slot) {
        if !self.hosts[slot].is_gone() {
            self.hosts[slot].wanted = Time::ZERO;
            self.renew_deadline(slot);
        }
    }

    /// The recorded starts of operations, by their client's clock.
    pub(crate) fn starts(&self) -> BTreeMap<OperationId, Time> {
        let of = |host: &Host| {
            let client = host.state.id;
            let started = host.state.load.started.clone().unwrap_or_default();
            started.into_iter().map(move |(ordinal, time)| (OperationId { client, ordinal }, time))
        };
        map_of(self.hosts.iter().flat_map(of))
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

    /// For each plan item the process of its trigger fact, in the order of the plan.
    pub(crate) fn item_subjects(&self) -> impl Iterator<Item = Option<NodeId>> + '_ {
        self.items[..self.planned_count].iter().map(|item| item.subject.map(|slot| self.id(slot)))
    }

    #[inline]
    pub(crate) fn phase(&self) -> Phase {
        self.phase
    }

    /// The time until which clients may finish their work, if the run has made its progress and waits for them.
    pub(crate) fn finish_by(&self) -> Option<Time> {
        let waits = self.phase == Phase::Over && self.stuck.is_none();
        self.finish_within.filter(|_| waits).map(|bound| self.cluster.heal_at + bound)
    }

    /// Whether the run should not wait for its clients any longer. It has passed, so their work must not make it fail by its length.
    pub(crate) fn has_waited_enough(&self) -> bool {
        let mut clients = self.hosts[self.cluster.nodes.len()..].iter();
        self.observer.step.number + 1 >= self.limits.events
            || clients.all(|host| host.is_gone() || host.state.load.is_finished())
    }

    /// The healed nodes.
    pub(crate) fn core(&self) -> Option<&[NodeId]> {
        self.core.as_deref()
    }

    /// The reason why a run without progress is not a failure.
    pub(crate) fn stuck(&self) -> Option<&Stuck> {
        self.stuck.as_ref()
    }

    #[inline(always)]
    pub(super) fn schedule(&mut self, time: Time, due: Due) {
        self.queue.push(time, Queued { due, cause: self.observer.step.number });
    }

    pub(super) fn schedule_after(&mut self, nanos: u64, due: Due) {
        self.schedule(self.now().plus_nanos(nanos), due);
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
    pub(super) fn set_deadline(&mut self, slot: Slot, time: Time) {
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

    #[inline]
    pub(super) fn slot(&self, id: NodeId) -> Option<Slot> {
        if id.is_client() {
            position(&self.cluster.clients, id).map(|index| self.cluster.nodes.len() + index)
        } else {
            position(&self.cluster.nodes, id)
        }
    }

    #[inline]
    pub(super) fn id(&self, slot: Slot) -> NodeId {
        self.hosts[slot].state.id
    }

    pub(super) fn damage(&self) -> Damage {
        // The budget must not withhold a fault that precedes the boots because all nodes look dead.
        let precedes_boots = self.hosts.iter().all(|host| host.state.incarnation == 0);
        let node = |host: &Host| NodeDamage {
            id: host.state.id,
            service: match host.service {
                // A process may end at any moment after SIGTERM, or after the kill of its child.
                _ if host.termination.is_some() || host.has_lost_child => Service::Down,
                _ if precedes_boots => Service::Up,
                service => service,
            },
            lost_unsynced: host.suffered.contains(FaultKind::UnsyncedLoss),
            is_failing: matches!(host.state.disk.condition(), Condition::Failing | Condition::Full),
            is_damaged: host.suffered.iter().any(|kind| kind.harm() == Harm::Damage),
            clock_rate_error_ppm: host.clock.rate_error_ppm(),
        };
        let mut nodes = self.hosts[..self.cluster.nodes.len()].iter().map(node).collect();
        self.follow_members(&mut nodes);
        let are_nodes = |(from, to): &(Slot, Slot)| (*from).max(*to) < self.cluster.nodes.len();
        let cut = self.cut_for_good().filter(are_nodes).map(|(from, to)| (self.id(from), self.id(to)));
        Damage { nodes, cut_for_good: cut.collect() }
    }

    /// The virtual time since the heal, during the liveness phase.
    pub(super) fn since_heal(&self) -> Option<Duration> {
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

impl Host {
    /// Whether no process runs here. A paused process does.
    pub(super) fn is_gone(&self) -> bool {
        matches!(self.service, Service::Down | Service::Refused)
    }

    /// Whether the process runs, or its kernel acts for it.
    #[inline]
    pub(super) fn takes_input(&self) -> bool {
        (self.service == Service::Up || self.state.is_suspended) && !self.state.actor.is_blocked
    }

    /// The time at which the process can handle its deadline; never before `now`.
    #[inline]
    pub(super) fn deadline(&self, now: Time) -> Time {
        match self.service {
            Service::Up if self.wanted < Time::MAX => match self.clock.when_shown(self.wanted) {
                Time::MAX => Time::MAX,
                due => due.max(self.busy_until).max(now),
            },
            Service::Down if self.state.is_machine => self.deadline_of_machine(now),
            Service::Paused if self.state.is_suspended => self.deadline_of_machine(now),
            _ => Time::MAX,
        }
    }

    /// A machine is never busy.
    #[cold]
    fn deadline_of_machine(&self, now: Time) -> Time {
        self.clock.when_shown(self.wanted).max(now)
    }

    fn new(id: NodeId, case: &Case) -> Host {
        let load = case.workload.clients.iter().find(|load| load.id == id);
        Host {
            state: HostState {
                id,
                incarnation: 0,
                version: 0,
                last_step: 0,
                disk: Disk::of(case),
                draws: Vec::new(),
                load: load.map(Load::new).unwrap_or_default(),
                stopping: None,
                has_error: false,
                is_stop_planned: false,
                is_disk_excuse_over: false,
                ahead_until: Time::ZERO,
                syncs_surviving: false,
                is_machine: false,
                is_suspended: false,
                has_children: false,
                has_published: false,
                is_spared: false,
                has_atomic_sectors: false,
                grace_ns: None,
                restart_delay_ns: None,
                wants_new_disk: false,
                role: None,
                task: None,
                interference: None,
                script_answer: None,
                work: (0, 0),

                has_new_disk: false,
                installed: Vec::new(),
                unnamed: Vec::new(),
                counts: BTreeMap::new(),
                caveats: None,
                has_read_clock: Flag::default(),
                actor: ActorState::default(),
            },
            called_at: Time::ZERO,
            wanted: Time::MAX,
            service: Service::Down,
            clock: Clock::of(case),
            busy_until: Time::ZERO,
            inbox: VecDeque::new(),
            ready_queued: false,
            disk_busy_until: Time::ZERO,
            flusher: Flusher::of(case),
            withheld: Vec::new(),
            stalled: Vec::new(),
            failed_requests: 0,
            quick_exits: 0,
            departures: 0,
            removals: 0,
            is_replaced: false,
            slowed_by_ns: 0,
            suffered: FaultKinds::default(),
            status: None,
            termination: None,
            script_request: None,
            awaited_labels: BTreeMap::new(),
            has_lost_child: false,
            gets_continue: false,
            has_effects_left: false,
            requests_before_boot: 0,
            counted_request: 0,
        }
    }
}
