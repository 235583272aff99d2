//! The workload on our engine, hosted like any other system: with digest, faults, facts and a checker.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use sim::knobs::{SERVICE_NS, SYNC_NS, UNSYNCED_KEPT_PPM};
use sim::{
    Case, Checker, Fact, Hex, Idle, Io, Judgement, Knob, Limits, Network, NodeId, Observed, Payload, Process, Property,
    Protocol, Refusal, Spec, StaticMajority, System, Time, World,
};

use super::workload::{self, Answer, Counts, Direction, Host, Packet, Runs, SCAN_EVERY_NS};

type PingPong = (Node, Idle<Words>, Property<Totals>, StaticMajority);

/// The workload on our engine.
pub(super) struct Engine {
    world: World<PingPong>,
    hosts: u16,
    #[cfg_attr(not(test), expect(dead_code, reason = "only tests compare the counts"))]
    totals: Totals,
}

impl Engine {
    /// Returns the workload with `queue` slots on this number of hosts, before its first event.
    pub(super) fn new(hosts: u16, queue: u32, seed: u64) -> Engine {
        let totals = Totals::default();
        let checks = Property::new("no_more_stale_than_delivered", totals.clone());
        let system = System::<PingPong> { spec: spec(), checks, survival: StaticMajority };
        let world = World::new(&system, &case(hosts, queue, seed)).expect("the case is made for this system");
        Engine { world, hosts, totals }
    }
}

impl Runs for Engine {
    fn fire(&mut self, events: u64) -> u64 {
        let start_ns = self.world.now().as_nanos();
        for _ in 0..events {
            let pending = self.world.earliest().expect("the scans never end");
            self.world.fire(pending);
            assert!(self.world.violation().is_none(), "{:?}", self.world.violation());
        }
        events - workload::scans(self.hosts, start_ns..self.world.now().as_nanos())
    }

    #[cfg(test)]
    fn now_ns(&self) -> u64 {
        self.world.now().as_nanos()
    }

    #[cfg(test)]
    fn counts(&self) -> Counts {
        self.totals.get()
    }
}

const NAME: &str = "bench/ping_pong";
const KNOB_SLOTS: &str = "slots";

fn spec() -> Spec {
    Spec {
        knobs: vec![Knob::linear(KNOB_SLOTS, 1..=1 << 20)],
        // The run has no end of its own, and up to 100 000 messages in flight are intended.
        limits: Limits { events: u64::MAX, messages_in_flight: 1 << 24, ..Limits::default() },
        ..Spec::new(NAME)
    }
}

/// Returns a case without service time, because the floor has none, and without a heal.
fn case(hosts: u16, queue: u32, seed: u64) -> Case {
    let engine_knobs = [SERVICE_NS, SYNC_NS, UNSYNCED_KEPT_PPM].map(|name| (name.to_owned(), 0));
    let mut knobs = BTreeMap::from(engine_knobs);
    knobs.insert(KNOB_SLOTS.to_owned(), u64::from(queue / u32::from(hosts)));
    let mut case = Case::new(NAME, Hex(seed));
    (case.knobs, case.nodes) = (knobs, (1..=hosts).map(NodeId::node).collect());
    case.network = Network::calm(workload::LATENCY_MIN_NS..=workload::LATENCY_MAX_NS);
    case.network.loss_ppm = workload::LOSS_PPM;
    case.plan.heal.at_ns = Time::MAX;
    case
}

struct Words;

impl Protocol for Words {
    type Message = Message;
    type Fact = Counted;
    type Operation = ();
    type Reply = ();
}

#[derive(Clone, Debug, Hash)]
struct Message {
    direction: Direction,
    packet: Packet,
}

impl Payload for Message {
    /// Returns a different tag for each ping and each pong. So the engine distinguishes as many tags as there are
    /// messages.
    fn tag(&self) -> u64 {
        u64::from(self.packet.slot) << 32 | u64::from(self.packet.sequence) | (self.direction as u64) << 63
    }
}

/// The counts of a host since its last report.
#[derive(Clone, Debug, Hash)]
struct Counted(Counts);

impl Fact for Counted {
    fn label(&self) -> &'static str {
        "counted"
    }
}

/// A checker that adds up the counts of the hosts. The benchmark reads the sum.
#[derive(Clone, Default)]
struct Totals(Arc<Mutex<Counts>>);

#[cfg(test)]
impl Totals {
    fn get(&self) -> Counts {
        *self.0.lock().expect("no thread panics while it counts")
    }
}

impl Checker<Words> for Totals {
    fn observe(&mut self, observed: &Observed<'_, Words>) -> Judgement {
        let Some(Counted(counts)) = observed.fact() else { return Judgement::Irrelevant };
        *self.0.lock().expect("no thread panics while it counts") += *counts;
        Judgement::holds_if(counts.stale <= counts.delivered, || sim::Flaw {
            explanation: format!("{}: {counts:?}", observed.node),
            witnesses: vec![observed.witness(0)],
        })
    }
}

struct Node {
    host: Host,
    next_scan: Time,
}

impl Process for Node {
    type Protocol = Words;

    fn boot(io: &mut Io<'_, Words>) -> Result<Node, Refusal> {
        let slots = u32::try_from(io.knob(KNOB_SLOTS)).map_err(|_| Refusal("more slots than 2^32".to_owned()))?;
        let mut node = Node { host: Host::new(slots), next_scan: Time::from_nanos(SCAN_EVERY_NS) };
        (0..slots).for_each(|slot| node.ping(slot, io));
        Ok(node)
    }

    #[inline]
    fn on_message(&mut self, from: NodeId, Message { direction, packet }: Message, io: &mut Io<'_, Words>) {
        match self.host.receive(direction, &packet) {
            Answer::Pong => io.send(from, Message { direction: Direction::Pong, packet }),
            Answer::Ping => self.ping(packet.slot, io),
            Answer::Nothing => {}
        }
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Words>) {
        let now_ns = io.now().as_nanos();
        for slot in 0..self.host.slots() {
            if self.host.is_overdue(slot, now_ns) {
                self.ping(slot, io);
            }
        }
        io.fact(Counted(self.host.take_counts()));
        self.next_scan = Time::from_nanos(now_ns + SCAN_EVERY_NS);
    }

    #[inline]
    fn next_deadline(&self) -> Option<Time> {
        Some(self.next_scan)
    }
}

impl Node {
    #[inline]
    fn ping(&mut self, slot: u32, io: &mut Io<'_, Words>) {
        let packet = self.host.ping(slot, io.now().as_nanos());
        // Any host except this one.
        let other = sim::sample::below(io.draw("peer"), io.nodes().len() as u64 - 1) as u16 + 1;
        let peer = NodeId::node(other + u16::from(other >= io.id().number()));
        io.send(peer, Message { direction: Direction::Ping, packet });
    }
}
