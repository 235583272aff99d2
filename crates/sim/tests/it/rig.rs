//! Common parts of these tests: a protocol of numbers, actors with default methods, cases without random faults, and
//! transcripts of runs.

use std::cell::Cell;
use std::time::Duration;

use sim::{
    Case, Checks, Damage, DiskError, Event, Expansion, Fact, Fault, Hex, Idle, Io, Item, Link, Network, NodeId,
    Outcome, Payload, Permission, Process, Protocol, Record, Recoverable, Refusal, Request, RunOptions, Signal, Spec,
    StaticMajority, Stop, Strike, Survival, System, Target, Time, Types,
};

pub const MS: u64 = 1_000_000;

/// The latency of all messages, unless a test sets another one.
pub const LATENCY: u64 = MS;

/// A protocol of numbers.
pub struct Numbers;

impl Protocol for Numbers {
    type Message = Number;
    type Fact = Report;
    type Operation = u64;
    type Reply = u64;
}

/// A message. Its content is its tag.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Number(pub u64);

impl Payload for Number {
    fn tag(&self) -> u64 {
        self.0
    }

    /// Returns 1. So a link with 1,000 bytes per second carries one message each millisecond.
    fn len(&self) -> u32 {
        1
    }

    /// Makes half of the damaged messages undecodable. The others gain the bit [`DAMAGE`].
    fn corrupted(&self, draw: u64) -> Option<Number> {
        draw.is_multiple_of(2).then_some(Number(self.0 ^ DAMAGE))
    }
}

/// A bit that only damaged numbers have.
pub const DAMAGE: u64 = 1 << 20;

/// A fact: a label and a number.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Report(pub &'static str, pub u64);

impl Fact for Report {
    fn label(&self) -> &'static str {
        self.0
    }
}

/// A process with default methods. A test implements only the ones it needs.
pub trait Actor: 'static {
    fn boot(io: &mut Io<'_, Numbers>) -> Result<Self, Refusal>
    where
        Self: Sized;
    fn on_message(&mut self, _from: NodeId, _number: u64, _io: &mut Io<'_, Numbers>) {}
    fn on_deadline(&mut self, _io: &mut Io<'_, Numbers>) {}
    fn next_deadline(&self) -> Option<Time> {
        None
    }
    fn on_sync(&mut self, _request: Request, _io: &mut Io<'_, Numbers>) {}
    fn on_disk_error(&mut self, request: Request, error: DiskError, _io: &mut Io<'_, Numbers>) {
        panic!("{request}: {error}");
    }

    fn on_link(&mut self, _peer: NodeId, _link: Link, _io: &mut Io<'_, Numbers>) {}
    fn on_signal(&mut self, _signal: Signal, _io: &mut Io<'_, Numbers>) {}
    fn on_stop(&mut self, _stop: Stop, _io: &mut Io<'_, Numbers>) -> bool {
        false
    }
    /// Comes before the boot that replaces a machine.
    fn on_restart(&mut self, _uptime: Time, _io: &mut Io<'_, Numbers>) {}
}

/// Adapts any actor to the engine. A type for each actor would compile the frequent paths of the engine for each.
pub struct Hosted(Box<dyn Actor>);

type Boot = fn(&mut Io<'_, Numbers>) -> Result<Hosted, Refusal>;

thread_local! {
    /// The actor of the present run.
    static BOOT: Cell<Option<Boot>> = const { Cell::new(None) };
}

/// Chooses the actor of a run. It checks nothing.
#[derive(Clone)]
pub struct Boots(Boot);

impl Boots {
    pub fn actor<A: Actor>() -> Boots {
        Boots(|io| A::boot(io).map(|actor| Hosted(Box::new(actor))))
    }
}

impl Checks<Numbers> for Boots {
    fn begin(&mut self, _: &Case) {
        BOOT.set(Some(self.0));
    }
}

impl Process for Hosted {
    type Protocol = Numbers;

    fn boot(io: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        BOOT.get().expect("a run has begun")(io)
    }

    fn on_message(&mut self, from: NodeId, Number(number): Number, io: &mut Io<'_, Numbers>) {
        self.0.on_message(from, number, io);
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.0.on_deadline(io);
    }

    fn next_deadline(&self) -> Option<Time> {
        self.0.next_deadline()
    }

    fn on_link(&mut self, peer: NodeId, link: Link, io: &mut Io<'_, Numbers>) {
        self.0.on_link(peer, link, io);
    }

    fn on_signal(&mut self, signal: Signal, io: &mut Io<'_, Numbers>) {
        self.0.on_signal(signal, io);
    }

    fn on_stop(&mut self, stop: Stop, io: &mut Io<'_, Numbers>) -> bool {
        self.0.on_stop(stop, io)
    }

    fn restart(mut machine: Self, uptime: Time, io: &mut Io<'_, Numbers>) -> Result<Self, Refusal> {
        machine.0.on_restart(uptime, io);
        Hosted::boot(io)
    }

    fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, Numbers>) {
        match result {
            Ok(()) => self.0.on_sync(request, io),
            Err(error) => self.0.on_disk_error(request, error, io),
        }
    }
}

/// A system with one kind of actor.
pub type Rig<K = (), V = StaticMajority> = System<(Hosted, Idle<Numbers>, (Boots, K), V)>;

/// Returns a system with this kind of actor and no checkers.
pub fn rig<A: Actor>() -> Rig {
    System { spec: Spec::new("rig"), checks: (Boots::actor::<A>(), ()), survival: StaticMajority }
}

/// Replaces parts of a system.
pub trait Refit<K: Checks<Numbers>, V: Survival<Numbers>> {
    fn checks<L: Checks<Numbers>>(self, checks: L) -> Rig<L, V>;
    fn survival<W: Survival<Numbers>>(self, survival: W) -> Rig<K, W>;
}

impl<K: Checks<Numbers>, V: Survival<Numbers>> Refit<K, V> for Rig<K, V> {
    fn checks<L: Checks<Numbers>>(self, checks: L) -> Rig<L, V> {
        System { spec: self.spec, checks: (self.checks.0, checks), survival: self.survival }
    }

    fn survival<W: Survival<Numbers>>(self, survival: W) -> Rig<K, W> {
        System { spec: self.spec, checks: self.checks, survival }
    }
}

/// Allows every fault and heals all nodes. The field is its answer for stuck runs.
#[derive(Clone, Copy)]
pub struct Lenient(pub Recoverable);

impl Survival<Numbers> for Lenient {
    fn allows(&self, _: &Damage, _: &Strike<'_>) -> Permission {
        Permission::Fire
    }

    fn core(&self, damage: &Damage, _: u64) -> Vec<NodeId> {
        damage.nodes.iter().map(|node| node.id).collect()
    }

    fn recoverable(&self, _: &Damage) -> Recoverable {
        self.0
    }
}

/// Returns node `n{number}`.
pub fn n(number: u16) -> NodeId {
    NodeId::node(number)
}

/// Returns a case with this number of nodes and no faults. Each message takes [`LATENCY`], and a step takes no time. A
/// crash loses all unsynced writes. The heal comes after a second.
pub fn calm(nodes: u16) -> Case {
    let knobs = [("sim.service_ns", 0), ("sim.sync_ns", 0), ("sim.unsynced_kept_ppm", 0)];
    let mut case = Case::new("rig", Hex(1));
    case.knobs = knobs.map(|(name, value)| (name.to_owned(), value)).into();
    case.nodes = (1..=nodes).map(NodeId::node).collect();
    case.network = Network::calm(LATENCY..=LATENCY);
    case.plan.heal.at_ns = Time::from_nanos(1_000 * MS);
    case
}

/// Sets a knob of the case.
pub fn with_knob(mut case: Case, name: &str, value: u64) -> Case {
    case.knobs.insert(name.into(), value).expect("the knob is there");
    case
}

/// Sets the items of the case, numbered from 1.
pub fn with_items(mut case: Case, items: impl IntoIterator<Item = Item>) -> Case {
    case.plan.items = items.into_iter().enumerate().map(|(i, item)| item.with_id(i as u32 + 1)).collect();
    case
}

/// Returns an item that strikes at a given time.
pub fn at(at_ns: u64, target: Target, fault: Fault, lasts_ns: Option<u64>) -> Item {
    Item::at(Time::from_nanos(at_ns), fault, target).lasting_ns(lasts_ns)
}

/// Runs a valid case.
pub fn run(system: &System<impl Types>, case: &Case) -> Outcome {
    system.run(case, &mut RunOptions::default()).expect("the case is valid")
}

/// Runs a valid case and returns its trace.
pub fn traced(system: &System<impl Types>, case: &Case) -> (Outcome, Vec<Record>) {
    let mut records = Vec::new();
    let mut keep = |record: &Record| records.push(record.clone());
    let options = &mut RunOptions { trace: Some(&mut keep), ..RunOptions::default() };
    let outcome = system.run(case, options).expect("the case is valid");
    (outcome, records)
}

/// Returns the notes and facts of all nodes, such as `4000us n2 receives 7`.
pub fn transcript(system: &System<impl Types>, case: &Case) -> Vec<String> {
    let (_, records) = traced(system, case);
    let lines = records.iter().filter_map(|record| match &record.what {
        Event::Note { text: line } => Some(stamped(record, line)),
        Event::Fact(stated) => Some(stamped(record, &stated.fact)),
        _ => None,
    });
    lines.collect()
}

/// Returns all events of a run as text.
pub fn event_lines(system: &System<impl Types>, case: &Case) -> Vec<String> {
    let (_, records) = traced(system, case);
    records.iter().map(|record| stamped(record, &record.what.to_string())).collect()
}

fn stamped(record: &Record, text: &str) -> String {
    let node = record.node.map_or("*".into(), |node| node.to_string());
    format!("{}us {node} {text}", record.time.as_nanos() / 1_000)
}

/// Returns the case of a seed.
pub fn expanded(system: &System<impl Types>, seed: u64) -> Case {
    system.spec.expand(Hex(seed), &Expansion::default())
}

/// Returns a time of a process's clock.
pub fn ms(millis: u64) -> Time {
    Time::from_duration(Duration::from_millis(millis))
}
