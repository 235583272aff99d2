//! A run as a value: processes, clocks, events, network, disks, checkers and plan.
//!
//! The world advances by one event at a time. The driver fires the earliest one until the run ends.
//!
//! Only the frequent paths are compiled for each system. All other code is compiled once, and has one of two receivers:
//!
//! | receiver | knows | module | contents |
//! |---|---|---|---|
//! | [`World`] | the types of one system | this one | the public interface, and the next event |
//! | | | `step` | a call to hosted code, and its effects |
//! | | | `message` | sent and arriving messages |
//! | | | `machine` | a machine that outlives its process |
//! | | | `shell` | its implementation of [`Shell`] |
//! | [`State`] | no type of the system | `state` | the creation of a run, deadlines, inboxes |
//! | `dyn Shell` | the state, and the system through dynamic calls | `life` | the boot and the end of a process |
//! | either | | `disk` | disk requests, and the repair of disks |
//! | | | `links` | the consequences of changes to the network |
//! | | | `start` | the first boots, the warm-up, and the start of the plan |
//! | | | `strike` | the triggers and ends of plan items, and the heal |
//! | | | `fault` | the effects of planned faults |
//! | | | `aim` | plan items that wait for a disk request |
//! | | | `lines` | plan items that wait for a line of output |
//! | | | `points` | plan items that wait for a point, and the record of all points |
//! | | | `interference` | resets of TCP connections, and holds of background work |
//! | | | `operator` | roles, commands, and changes of members |
//! | | | `quiet` | periods without faults |
//! | | | `signal` | graceful stops, and the signal after a pause |
//! | | | `child` | stops that kill only a child, and the restart after them |
//! | | | `versions` | upgrades and rollbacks |
//! | | | `description` | the states of the nodes as text |
//! | | | `halt` | a run that stops at a moment, for a look into it |
//! | | | `inspection` | the closures over the states of the nodes |
//! | | | `calls` | the calls of callers, and their checks |
//! | | | `hangs` | the clients that never end |
//! | | | `scripted` | the actions of a script |
//! | | | `requests` | the clients that ask for those actions |
//! | | | `in_flight` | the messages that a script holds, drops or delivers |
//! | | | `warnings` | the parts of a test that a run has ignored |
//! | | | `verdict` | failures found by the engine itself |

mod aim;
mod calls;
mod child;
mod description;
mod disk;
pub(crate) mod fault;
mod halt;
mod hangs;
mod in_flight;
mod inspection;
mod interference;
mod life;
mod lines;
mod links;
mod machine;
mod message;
mod operator;
mod points;
mod quiet;
mod requests;
mod scripted;
mod shell;
mod signal;
mod start;
mod state;
mod step;
mod strike;
mod verdict;
mod versions;
mod warnings;

use std::collections::{BTreeMap, VecDeque};
use std::mem::ManuallyDrop;
use std::sync::Arc;
use std::time::Duration;

use crate::case::fit::CaseError;
use crate::case::model::{Case, Speed};
use crate::case::parts::{FaultKinds, ItemOutcome};
use crate::case::spec::{Faults, Limits};

use crate::engine::by_name::ByName;
use crate::engine::clock::Clock;
use crate::engine::closures::Inspection;
use crate::engine::context::RunContext;
use crate::engine::disk::{Disk, Flusher};
use crate::engine::flight::Flights;
use crate::engine::network::Network;
use crate::engine::observer::{Observer, Step};
use crate::engine::panics::Panicked;
use crate::engine::process::script::ScriptRequest;
use crate::engine::process::{Cluster, Effects, HostState, Signal};
use crate::engine::queue::Queue;
use crate::engine::system::{System, Types};
use crate::engine::tickets::{Ticket, Tickets};
use crate::event::{Event, LiveEvent, Record};
use crate::judge::calls::CallChecks;
use crate::judge::check::Observed;
use crate::judge::finding::Finding;
use crate::judge::property::Checks;
use crate::judge::survival::{Service, Survival};
use crate::vocabulary::{
    Channel, Digest, DiskError, Link, NoFact, NodeId, Payload, Protocol, Refusal, Request, Status, Time,
};

use self::aim::Aims;
use self::disk::DiskChances;
pub(crate) use self::in_flight::Envelope;
use self::in_flight::Transit;
use self::lines::Lines;
use self::points::Awaiting;
pub(crate) use self::shell::Shell;
use self::signal::Termination;
use self::strike::{Armed, ItemState};
pub(crate) use self::verdict::Stuck;

/// The position of a process in a run: nodes first, then clients, each in the order of ids.
type Slot = usize;

/// A run of one case, at one moment.
pub struct World<S: Types> {
    state: State,
    flights: Flights<MessageOf<S>>,
    residents: Vec<Resident<S>>,
    effects: Effects<S::Protocol>,
    checks: S::Checks,
    survival: S::Survival,
}

/// The part of a world without a type of its system.
#[derive(Clone)]
pub(crate) struct State {
    /// It also knows the time and the number of the current step.
    pub(crate) observer: Observer,
    /// The closures over the states of the nodes, if the scenario has any.
    inspection: Option<Box<Inspection>>,
    call_checks: CallChecks,
    queue: Queue<Queued>,
    network: Network,
    hosts: Vec<Host>,
    /// The deadline of each process in the world's time. It is never before the end of the process's current work.
    deadlines: Vec<Time>,
    /// The earliest deadline; none if it is unknown.
    earliest_deadline: Option<(Time, Slot)>,
    cluster: Arc<Cluster>,
    speed: Speed,
    disk_chances: DiskChances,
    limits: Limits,
    faults: Faults,
    items: Vec<ItemState>,
    /// The number of items in the case. Those of a script follow them.
    planned_count: usize,
    /// The first receiver of a message that the run does not have.
    unknown_receiver: Option<NodeId>,
    /// The time of the last message of a script.
    script_sent_at: Option<Time>,
    /// The counts of the labels when the last step of a script began.
    reached_before_step: Vec<(&'static str, u64)>,
    /// The messages that a script holds.
    held: Vec<(Envelope, Transit)>,
    /// The items that wait for a fact, by its label. It is empty after the heal.
    armed: ByName<String, Armed>,
    aims: Aims,
    lines: Lines,
    awaiting: Vec<Awaiting>,
    case: Arc<Case>,
    /// The time after the heal in which clients may finish their work.
    finish_within: Option<Duration>,
    phase: Phase,
    /// The healed nodes.
    core: Option<Vec<NodeId>>,
    /// The core that the end of the faults has mended, while the heal waits for graceful stops.
    early_core: Option<Vec<NodeId>>,
    stuck: Option<Stuck>,
    /// The facts that the current sync has made true.
    facts: Vec<Ticket>,
    /// The number of events at the current time.
    events_now: u64,
    /// Whether the survival budget applies.
    bounded: bool,
    /// The event that a debugger waits for; the highest number without one.
    pub(crate) break_at: u64,
    /// The disk that each restart has found, with its process and incarnation, if the run keeps them.
    pub(crate) found_disks: FoundDisks,
}

type MessageOf<S> = <<S as Types>::Protocol as Protocol>::Message;
type FactOf<S> = <<S as Types>::Protocol as Protocol>::Fact;

/// An event without a fact, an operation or a reply. By default it has no message either.
type PlainEvent<'a, M = NoMessage> = Event<&'a M, &'a NoFact, &'a (), &'a ()>;

#[derive(Clone, Debug, Hash)]
pub(crate) enum NoMessage {}

impl Payload for NoMessage {}

/// The result of a call: the process's next deadline, its refusal to serve, or its panic.
type Called = Result<Result<Time, Refusal>, Box<Panicked>>;

pub(crate) type FoundDisks = Option<Vec<(NodeId, u32, Disk<Ticket>)>>;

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
    /// SIGTERM reaches a process.
    Terminate(u16),
    /// A stop ends one child of this process. The number is the position of its item.
    KillChild(u16, u32),
    /// A reset or a hold reaches this process. The number is the position of its item.
    Interfere(u16, u32),
    /// The time ends in which this incarnation may do without its child.
    RestartParent(u16, u32),
    /// The grace period of this incarnation ends.
    Kill(u16, u32),
    SessionBegins(u16, u16),
    /// A process, its peer, and the incarnation of the process during the session.
    SessionEnded(u16, u16, u32),
    Ready(u16),
    /// Another process has made the deadline of this one due.
    Wake(u16),
    Item(u32),
    ItemEnd(u32),
    /// A look at a cluster that warms up, with the number of earlier ones that have found it ready.
    WarmUp(u32),
    /// The next try to remove a node, with the number of its departure.
    Remove(u16, u32),
    /// A node has joined or left.
    Changed(u16),
    /// A period without faults begins, with its milliseconds.
    Quiet(u32),
    QuietEnds,
    /// A client has made a request to a script.
    Request(u16),
    /// The client gets its answer.
    Answer(u16),
    /// The faults end, and the heal waits for graceful stops.
    FaultsEnd,
    Heal,
    Demand,
    Halt,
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

/// The state of a process in the engine.
#[derive(Clone)]
struct Host {
    state: HostState,
    /// The last answer of `next_deadline`, by the process's own clock.
    wanted: Time,
    /// The time of its last call. Only a run with an inspection records it.
    called_at: Time,
    service: Service,
    clock: Clock,
    busy_until: Time,
    inbox: VecDeque<Waiting>,
    ready_queued: bool,
    disk_busy_until: Time,
    flusher: Option<Flusher>,
    /// The numbers of messages held for a disk request.
    withheld: Vec<(Request, NodeId, u32)>,
    /// The syncs waiting for the end of a stall.
    stalled: Vec<Request>,
    /// The number of failed requests in this incarnation.
    failed_requests: u32,
    /// The number of times in a row that the process has stopped itself soon after its boot.
    quick_exits: u32,
    /// The number of times that the node has begun to leave its group.
    departures: u32,
    /// The number of tries to remove it.
    removals: usize,
    /// Whether its present change is a replacement.
    is_replaced: bool,
    /// The additional time for each call.
    slowed_by_ns: u64,
    /// The faults that its disk has suffered.
    suffered: FaultKinds,
    /// The last status in the trace.
    status: Option<Status>,
    /// The graceful stop in progress.
    termination: Option<Termination>,
    /// What the process has asked of a script, until the event that serves it.
    script_request: Option<ScriptRequest>,
    /// The labels for which it waits, each with the count that they must exceed.
    awaited_labels: BTreeMap<String, u64>,
    /// Whether it has lost a child, and waits for its restart.
    has_lost_child: bool,
    /// Whether the current pause ends with SIGCONT.
    gets_continue: bool,
    /// Whether the end of the process at this moment would leave effects of its last call undone.
    has_effects_left: bool,
    /// The number of the disk requests of all earlier incarnations.
    requests_before_boot: u64,
    /// The number of the last disk request that plan items have counted.
    counted_request: u32,
}

/// The part of a process with the types of its system.
struct Resident<S: Types> {
    process: Hosted<S>,
    /// The remaining effects of a paused process.
    held: Effects<S::Protocol>,
    waiting: Tickets<FactOf<S>>,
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
pub(crate) enum Input {
    Message(u32),
    Deadline,
    Disk(Request, Result<(), DiskError>),
    Link(u16, Link),
    /// It never waits in an inbox.
    Signal(Signal),
}

impl<S: Types> World<S> {
    /// Creates the world of a case, before its first event.
    ///
    /// # Errors
    /// Returns a [`CaseError`] if the case does not fit the scenario.
    pub fn new(system: &System<S>, case: &Case) -> Result<World<S>, CaseError> {
        World::with_context(system, case, RunContext::default())
    }

    pub(crate) fn with_context(system: &System<S>, case: &Case, context: RunContext) -> Result<World<S>, CaseError> {
        let has_streams = <MessageOf<S>>::CHANNELS.contains(&Channel::Stream);
        let case = Arc::new(system.spec.admit(case)?.into_owned());
        let mut state = State::new(&system.spec, Arc::clone(&case), context, has_streams);
        let (mut checks, mut survival) = (system.checks.clone(), system.survival.clone());
        checks.begin(&case);
        state.call_checks.iter_mut().for_each(|checks| checks.begin(&case));
        checks.share_state(&mut Arc::make_mut(&mut state.cluster).context.shared);
        survival.begin(&case);
        let resident = |_| Resident { process: Hosted::Gone, held: Effects::new(), waiting: Tickets::new() };
        let residents = state.hosts.iter().map(resident).collect();
        Ok(World { state, flights: Flights::new(), residents, effects: Effects::new(), checks, survival })
    }

    /// Records all events. [`take_records`](Self::take_records) returns the [`Record`]s.
    #[must_use]
    pub fn traced(mut self) -> World<S> {
        self.state.observer.start_trace();
        self
    }

    /// The current time.
    pub fn now(&self) -> Time {
        self.state.observer.step.time
    }

    /// The number of events so far.
    pub fn events(&self) -> u64 {
        self.state.observer.step.number
    }

    /// The rolling hash of all events.
    pub fn digest(&self) -> Digest {
        self.state.observer.digest
    }

    /// The violation, if there is one.
    pub fn violation(&self) -> Option<&Finding> {
        self.state.observer.violation.as_deref()
    }

    /// The outcomes of the plan items so far, in the order of the plan.
    pub fn item_outcomes(&self) -> impl Iterator<Item = ItemOutcome> + '_ {
        self.state.item_outcomes()
    }

    /// Takes the new records of a [traced](Self::traced) world.
    pub fn take_records(&mut self) -> Vec<Record> {
        self.state.observer.take_records()
    }

    /// Returns the earliest event. At equal times, queued events come first, in the order of scheduling. Deadlines
    /// follow, in the order of processes.
    #[inline]
    pub fn earliest(&mut self) -> Option<Pending> {
        self.state.earliest()
    }

    /// Fires an event.
    #[inline(always)]
    pub fn fire(&mut self, pending: Pending) {
        let step = &mut self.state.observer.step;
        if pending.time > step.time {
            step.time = pending.time;
            self.state.events_now = 0;
        }
        step.number += 1;
        self.state.events_now += 1;
        match pending.which {
            Which::Queued => {
                let (_, queued) = self.state.queue.pop().expect("a pending event is still queued");
                self.state.observer.step.scheduled = queued.cause;
                match queued.due {
                    Due::Arrive(flight) => self.arrive(flight),
                    Due::Ready(slot) => self.ready(slot as Slot),
                    other => self.body().fire_other(other),
                }
            }
            Which::Deadline(slot) => self.fire_deadline(slot),
        }
        self.state.check_limits(self.flights.launched());
    }

    /// The code that is compiled once.
    #[inline(always)]
    fn body(&mut self) -> &mut (dyn Shell + 'static) {
        self
    }

    /// Emits an event for the checkers that owns no memory. Dropping such events costs 2 % of a run for nothing.
    #[inline(always)]
    fn emit_judged(&mut self, slot: Slot, event: LiveEvent<'_, S::Protocol>) {
        let event = ManuallyDrop::new(event);
        self.state.observer.note(&self.state.hosts[slot].state, &event);
        self.judge(slot, &event);
    }

    /// Shows an event of a process to survival and checkers. The run ends once all demanded progress was made.
    #[inline(never)]
    fn judge(&mut self, slot: Slot, event: &LiveEvent<'_, S::Protocol>) {
        let (observer, host) = (&mut self.state.observer, &self.state.hosts[slot].state);
        let Step { time, number, .. } = observer.step;
        let observed = Observed::new(time, number, host.id, host.incarnation, event);
        self.survival.observe(&observed);
        self.checks.observe(&observed, &mut observer.broken);
        if !observer.broken.is_empty() {
            observer.fail_by_properties(host.id);
        }
        if matches!(self.state.phase, Phase::Liveness(_)) && self.checks.met() {
            self.body().look_for_progress();
        }
    }
}

impl dyn Shell {
    fn fire_other(&mut self, due: Due) {
        match due {
            _ if self.observer.is_halted && due.is_of_plan() => {}
            Due::Synced(slot, request) => self.synced(slot as Slot, request),
            Due::Failed(slot, request, error) => self.request_failed(slot as Slot, request, error),
            Due::Supervised(slot, incarnation) => self.supervised(slot as Slot, incarnation),
            Due::Terminate(slot) => self.deliver_terminate(slot as Slot),
            Due::KillChild(slot, item) => self.kill_child(slot as Slot, item as usize),
            Due::Interfere(slot, item) => self.interfere(slot as Slot, item as usize),
            Due::RestartParent(slot, incarnation) => self.restart_parent(slot as Slot, incarnation),
            Due::Kill(slot, incarnation) => self.grace_ends(slot as Slot, incarnation),
            Due::SessionBegins(one, other) => self.session_begins(one as Slot, other as Slot),
            Due::SessionEnded(slot, peer, life) => self.session_ended(slot as Slot, peer as Slot, life),
            Due::Wake(slot) => self.wake(slot as Slot),
            Due::Boot(slot) => self.start(slot as Slot),
            Due::Item(index) => self.item_due(index as usize),
            Due::ItemEnd(index) => self.item_ends(index as usize),
            Due::WarmUp(unanswered) => self.warm_up(unanswered),
            Due::Remove(slot, departure) => self.keep_removing(slot as Slot, departure),
            Due::Changed(slot) => self.end_change(slot as Slot),
            Due::Quiet(millis) => self.begin_quiet(millis),
            Due::QuietEnds => self.end_quiet(),
            Due::Request(slot) => self.serve_request(slot as Slot),
            Due::Answer(slot) => self.deliver_answer(slot as Slot),
            Due::FaultsEnd => self.end_faults(),
            Due::Heal => self.heal(),
            Due::Demand => self.demand(),
            Due::Halt => self.halt(),
            Due::Arrive(_) | Due::Ready(_) => unreachable!("the world fires the frequent events itself"),
        }
    }
}

impl<S: Types> Clone for Resident<S>
where
    S::Node: Clone,
    S::Client: Clone,
{
    fn clone(&self) -> Self {
        let process = match &self.process {
            Hosted::Gone => Hosted::Gone,
            Hosted::Node(node) => Hosted::Node(node.clone()),
            Hosted::Client(client) => Hosted::Client(client.clone()),
        };
        Resident { process, held: self.held.clone(), waiting: self.waiting.clone() }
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
            state: self.state.clone(),
            flights: self.flights.clone(),
            residents: self.residents.clone(),
            effects: self.effects.clone(),
            checks: self.checks.clone(),
            survival: self.survival.clone(),
        }
    }
}
