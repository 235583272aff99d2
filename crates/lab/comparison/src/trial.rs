//! One run: the cluster, its clients and its faults. All contenders get the same case, apart from their settings.

use std::collections::BTreeMap;
use std::time::Duration;

use sim::knobs::{SERVICE_NS, SYNC_NS, UNSYNCED_KEPT_PPM};
use sim::{Case, ClientLoad, Fault, Item, Network, NodeId, Seed, Target, Time, When, mix};

use crate::contender::{Contender, Detector, Protocol, Rule};
use crate::lab::{self, LOAD, Timeline};

/// The time of a message from one process to another.
pub(crate) const LATENCY: Duration = ms(1);

/// The shortest election timeout. The longest is twice as long.
pub(crate) const TIMEOUT: Duration = ms(150);

/// The time between two operations of a steady client.
pub(crate) const PERIOD: Duration = ms(20);

const KNOBS: [(&str, u64); 14] = [
    ("election_timeout_ms", TIMEOUT.as_millis() as u64),
    ("election_spread_ms", TIMEOUT.as_millis() as u64),
    ("heartbeats_per_timeout", 5),
    ("window", 256),
    ("max_batch", 256),
    ("max_pending", 1 << 20),
    ("compact_every", 1 << 30),
    ("segment_bytes", 1 << 26),
    ("client_window", 16),
    ("client_timeout_ms", 20),
    ("think_ms", 0),
    (SERVICE_NS, 0),
    (SYNC_NS, 1_000_000),
    (UNSYNCED_KEPT_PPM, 500_000),
];

pub(crate) const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// A case under construction. An added fault or operation leaves the run before it unchanged.
#[derive(Clone)]
pub(crate) struct Trial {
    contender: Contender,
    pub(crate) case: Case,
}

impl Trial {
    /// Creates an idle cluster without faults.
    pub(crate) fn new(contender: Contender, nodes: u16, seed: Seed) -> Trial {
        let settings = [
            ("pre_vote", contender.detector.has_pre_vote().into()),
            ("check_quorum", contender.detector.has_check_quorum().into()),
            ("round_ms", TIMEOUT.as_millis() as u64 / if contender.detector == Detector::FastBle { 3 } else { 1 }),
            ("longest_log", (contender.rule == Rule::LongestLog).into()),
        ];
        let latency_ns = LATENCY.as_nanos() as u64;
        let mut case = Case::new("comparison", seed);
        case.knobs = KNOBS.into_iter().chain(settings).map(|(name, value)| (name.into(), value)).collect();
        case.nodes = (1..=nodes).map(NodeId::node).collect();
        // With one latency, datagrams keep their order like the streams of omnipaxos.
        case.network = Network::calm(latency_ns..=latency_ns);
        case.disks.torn_ppm = 500_000;
        Trial { contender, case }
    }

    /// Returns a time after the first election, at a random phase of all timers.
    pub(crate) fn settled(&self) -> Duration {
        8 * TIMEOUT + self.draw(TIMEOUT)
    }

    /// Returns a random time below `limit`.
    pub(crate) fn draw(&self, limit: Duration) -> Duration {
        Duration::from_nanos(mix(self.case.seed.0, 0) % limit.as_nanos() as u64)
    }

    pub(crate) fn set(&mut self, knob: &str, value: u64) {
        *self.case.knobs.get_mut(knob).expect("a known knob") = value;
    }

    /// Adds a client whose operations begin at these times, or as soon after as its window allows.
    pub(crate) fn add_client(&mut self, id: NodeId, starts: impl IntoIterator<Item = Duration>) {
        let starts_ns: BTreeMap<u32, Time> = (0..).zip(starts.into_iter().map(Time::from_duration)).collect();
        let operations = starts_ns.len() as u32;
        self.case.workload.clients.push(ClientLoad { starts_ns, ..ClientLoad::new(id, operations) });
    }

    /// Adds a client that keeps its window full from `start` on. One earlier operation finds the leader.
    pub(crate) fn add_busy_client(&mut self, start: Duration, operations: u32) {
        self.add_client(LOAD, [start - ms(50), start]);
        self.case.workload.clients.last_mut().expect("it was added").operations = operations + 1;
    }

    /// Adds a client that begins an operation in each [`PERIOD`].
    pub(crate) fn add_steady_client(&mut self, start: Duration, end: Duration) {
        self.add_client(LOAD, (0..).map(|count| start + PERIOD * count).take_while(|time| *time < end));
    }

    /// Adds a fault. Without `lasts`, it lasts to the end.
    pub(crate) fn strike(&mut self, fault: Fault, target: Target, at: Duration, lasts: Option<Duration>) {
        let (id, when) = (self.case.plan.items.len() as u32, When::at(Time::from_duration(at)));
        let lasts_ns = lasts.map(|lasts| lasts.as_nanos() as u64);
        self.case.plan.items.push(Item::new(when, fault, target).lasting_ns(lasts_ns).with_id(id));
    }

    /// Breaks all links between two groups of nodes.
    pub(crate) fn cut(&mut self, one: &[NodeId], other: &[NodeId], at: Duration, lasts: Option<Duration>) {
        self.strike(Fault::PartialPartition, Target::Between { one: one.to_vec(), other: other.to_vec() }, at, lasts);
    }

    /// Returns the leader at this time, and the other nodes in a random order.
    pub(crate) fn roles(&self, time: Duration) -> (NodeId, Vec<NodeId>) {
        let leader = self.run(time).leader().unwrap_or_else(|| self.fail(&format!("no leader at {time:?}")));
        let mut others: Vec<NodeId> = self.case.nodes.iter().copied().filter(|node| *node != leader).collect();
        others.sort_by_key(|node| mix(self.case.seed.0, node.number().into()));
        (leader, others)
    }

    pub(crate) fn run(&self, end: Duration) -> Timeline {
        let mut case = self.case.clone();
        case.plan.heal.at_ns = Time::from_duration(end);
        let run = match self.contender.protocol {
            Protocol::Raft => lab::run::<lab::Raft>,
            Protocol::Paxos => lab::run::<all_scenarios::paxos::Adapter>,
            Protocol::Zab => lab::run::<all_scenarios::zab::Adapter>,
            Protocol::Omnipaxos => lab::run::<lab::Omnipaxos>,
        };
        run(&case).unwrap_or_else(|reason| self.fail(&reason))
    }

    /// Ends the comparison, because this run has no result.
    pub(crate) fn fail(&self, reason: &str) -> ! {
        panic!("{}, seed {}: {reason}", self.contender, self.case.seed)
    }
}
