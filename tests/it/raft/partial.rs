//! Networks with some links missing: the scenario `raft/partial`, and the same without PreVote or CheckQuorum.

use std::fmt::Write as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use campaign::{BoxedBuilder, boxed};
use effort::effort;
use oracle::consensus::LogFact;
use raft_ring_scenarios::raft::partial::{self, Topology};
use raft_ring_scenarios::raft::{self, Client, Log, Node};
use sim::{
    Case, Cue, End, Event, Expansion, Fault, FaultKind, Hex, Item, Liveness, NodeId, Observed, Outcome, PlanEvent,
    Point, RunOptions, Target, Time, Trigger, When, mix,
};

use crate::registered;

/// The duration of each run of the table after the links are cut.
const WINDOW: Duration = Duration::from_secs(10);
const SEEDS: u64 = 15;

/// The numbers of answered operations and elected leaders after the heal.
#[derive(Clone, Default)]
struct Seen(Arc<[AtomicU64; 2]>);

#[derive(Clone)]
struct Watch {
    seen: Seen,
    healed: bool,
}

impl Seen {
    fn answered(&self) -> u64 {
        self.0[0].load(Ordering::Relaxed)
    }

    fn elected(&self) -> u64 {
        self.0[1].load(Ordering::Relaxed)
    }
}

impl Liveness<Log> for Watch {
    fn observe(&mut self, observed: &Observed<'_, Log>) {
        let counter = match observed.what {
            Event::Plan(PlanEvent::Healed { .. }) => return self.healed = true,
            Event::Responded { .. } => 0,
            Event::Fact(LogFact::Elected { .. }) => 1,
            _ => return,
        };
        if self.healed {
            self.seen.0[counter].fetch_add(1, Ordering::Relaxed);
        }
    }

    fn met(&self) -> bool {
        false
    }

    fn missing(&self) -> String {
        "the window has ended".into()
    }
}

/// `raft/partial` with optional PreVote and CheckQuorum, but the same properties.
fn optional() -> BoxedBuilder<Node, Client> {
    let partial = partial::scenario().nodes(5..=5).clients::<Client>(1..=1).operations(2_000..=2_000);
    partial.knob("pre_vote", 0..=1).knob("check_quorum", 0..=1)
}

/// The remaining links between five nodes, after two seconds without faults.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Left {
    All,
    Of(Topology),
    /// The leader is partitioned. One node reaches all others, but its log is behind, because it was partitioned for
    /// the second before.
    ConstrainedElection,
}

const LEFTS: [(&str, Left); 6] = [
    ("all hear each other", Left::All),
    ("quorum loss", Left::Of(Topology::QuorumLoss)),
    ("chain", Left::Of(Topology::Chain)),
    ("interrupters", Left::Of(Topology::Interrupters)),
    ("loyalty", Left::Of(Topology::Loyalty)),
    ("constrained election", Left::ConstrainedElection),
];

impl Left {
    /// The position of the leader in the topology.
    fn place(self) -> usize {
        match self {
            Left::All | Left::Of(Topology::Chain | Topology::Interrupters | Topology::Any) => 0,
            Left::Of(Topology::QuorumLoss) | Left::ConstrainedElection => 1,
            Left::Of(Topology::Loyalty) => 3,
        }
    }

    fn items(self, leader: NodeId, seed: u64) -> Vec<Item> {
        let mut order = [1, 2, 3, 4, 5].map(NodeId::node);
        let at = order.iter().position(|id| *id == leader).expect("the leader is one of them");
        order.rotate_left((5 + at - self.place()) % 5);
        let just_before = Time::from_nanos(STRIKES.as_nanos() - 1);
        match self {
            // This harmless item strikes the leader, so the outcome names the leader.
            Left::All => {
                let point = Point::Effects(0);
                let elected =
                    When::on(Trigger { cue: Cue::labelled("elected"), node: None, nth: 1, point }, Time::ZERO);
                vec![item(1, elected, Target::Subject, Fault::WallJump { by_ns: 1 }, false)]
            }
            Left::Of(topology) => topology.items(&order, seed, just_before),
            Left::ConstrainedElection => {
                let half = When::at(Time::from_nanos(STRIKES.as_nanos() / 2));
                let end = When::at(just_before);
                let mut items = vec![
                    item(1, half, Target::Node(order[0]), Fault::Partition, false),
                    item(2, end, Target::Node(order[1]), Fault::Partition, true),
                ];
                items.extend(Topology::QuorumLoss.items(&order, seed, just_before));
                items
            }
        }
    }
}

fn item(id: u32, when: When, target: Target, fault: Fault, outlasts_heal: bool) -> Item {
    let item = Item::new(when, fault, target).with_id(id);
    if outlasts_heal { item.outlasting_heal() } else { item }
}

/// The time of the cut and the heal. The counters start here.
const STRIKES: Time = Time::from_nanos(2_000_000_000);

/// The knobs `pre_vote` and `check_quorum`, 0 or 1 each.
type Options = [u64; 2];

fn case_of(seed: u64, [pre_vote, check_quorum]: Options, items: Vec<Item>) -> Case {
    let without = Expansion { without: FaultKind::ALL.to_vec() };
    let mut case = raft::build(optional()).spec().expand(Hex(seed), &without);
    let knobs = [
        ("election_timeout_ms", 150),
        ("election_spread_ms", 150),
        ("election_delay_ms", 0),
        ("heartbeats_per_timeout", 5),
        ("max_entries_per_append", 16),
        ("max_entries_in_flight", 64),
        ("client_window", 1),
        ("transfers", 0),
        ("client_timeout_ms", 300),
        ("think_ms", 20),
        ("first_term_bits", 1),
        ("sim.service_ns", 10_000),
        ("sim.sync_ns", 1_000_000),
        ("pre_vote", pre_vote),
        ("check_quorum", check_quorum),
    ];
    case.knobs.extend(knobs.map(|(name, value)| (name.to_owned(), value)));
    (case.network.latency_min_ns, case.network.latency_max_ns) = (1_000_000, 5_000_000);
    case.plan.heal.at_ns = STRIKES;
    case.plan.items = items;
    if [pre_vote, check_quorum] != [1, 1] {
        case.ignored_properties.insert("raft::no_disruption".into());
    }
    case
}

fn run(case: &Case) -> (Outcome, Seen) {
    let seen = Seen::default();
    let watch = Watch { seen: seen.clone(), healed: false };
    let watched = raft::build(boxed(optional().liveness("window", WINDOW, watch)));
    let outcome = watched.run(case, &mut RunOptions::default()).expect("the case fits");
    let signature = outcome.violation().map(|violation| violation.signature.as_str());
    assert!(matches!(signature, None | Some("raft::window")), "seed {}: {:?}", case.seed, outcome.end);
    (outcome, seen)
}

/// Returns the median numbers of answered operations and elected leaders in the window, and the number of runs without
/// answers. One answer does not count, because it can already be on its way at the cut.
fn cell(left: Left, options: Options) -> String {
    let (mut answered, mut elected) = (Vec::new(), Vec::new());
    for seed in 0..SEEDS {
        let (all, _) = run(&case_of(seed, options, Left::All.items(NodeId::node(1), seed)));
        let leader = all.subjects[0].expect("a run without faults elects a leader");
        let (_, seen) = run(&case_of(seed, options, left.items(leader, seed)));
        answered.push(seen.answered());
        elected.push(seen.elected());
    }
    answered.sort_unstable();
    elected.sort_unstable();
    let median = |counts: &[u64]| counts[counts.len() / 2];
    let silent = answered.iter().filter(|answered| **answered <= 1).count();
    let stuck = if silent == 0 { String::new() } else { format!(", none in {silent}") };
    format!("{}, {} new{stuck}", median(&answered), median(&elected))
}

fn table(lefts: &[(&str, Left)]) -> String {
    let mut table = String::from("| left | neither | PreVote | CheckQuorum | both |\n|---|---|---|---|---|\n");
    for &(name, left) in lefts {
        let cells = [[0, 0], [1, 0], [0, 1], [1, 1]].map(|options| cell(left, options));
        writeln!(table, "| {name} | {} |", cells.join(" | ")).expect("a string takes everything");
    }
    table
}

#[test]
fn table_in_the_document_is_up_to_date() {
    let document = include_str!("../../../docs/systems/partial-connectivity.md");
    let table = table(effort(&LEFTS[..1], &LEFTS));
    assert!(document.contains(&table), "docs/systems/partial-connectivity.md should have this table:\n\n{table}");
}

/// With many unrecoverable runs, the scenario would test little.
#[test]
fn few_runs_are_unrecoverable() {
    let partial = registered("raft/partial");
    let mut unrecoverable = 0;
    for seed in 0..600 {
        let case = partial.spec().expand(Hex(mix(17, seed)), &Expansion::default());
        let outcome = partial.run(&case, &mut RunOptions::default()).expect("the case fits");
        assert_eq!(outcome.violation(), None, "seed {}", case.seed);
        unrecoverable += u32::from(matches!(outcome.end, End::Unrecoverable(_)));
    }
    assert!((6..=42).contains(&unrecoverable), "expected about 20 unrecoverable runs of 600; received {unrecoverable}");
}

/// With PreVote alone, a leader without a quorum stays leader and prevents the election of another node.
#[test]
fn missing_progress_is_a_failure_if_a_node_could_be_elected() {
    let promising = raft::build(optional());
    for seed in 0..SEEDS {
        let (all, _) = run(&case_of(seed, [1, 0], Left::All.items(NodeId::node(1), seed)));
        let leader = all.subjects[0].expect("a run without faults elects a leader");
        let items = Left::Of(Topology::QuorumLoss).items(leader, seed);
        let case = case_of(seed, [1, 0], items.clone());
        let outcome = promising.run(&case, &mut RunOptions::default()).expect("the case fits");
        let signature = outcome.violation().map(|violation| violation.signature.as_str());
        assert_eq!(signature, Some("raft::liveness"), "seed {seed}: {:?}", outcome.end);
        let promised = promising.run(&case_of(seed, [1, 1], items), &mut RunOptions::default());
        assert_eq!(promised.expect("the case fits").end, End::Passed, "seed {seed}");
    }
}

/// Otherwise no progress could be demanded. Each topology must also cut a link.
#[test]
fn in_each_topology_a_node_reaches_a_majority() {
    for (nodes, topology) in (3..=7).flat_map(|nodes| Topology::ALL.map(|topology| (nodes, topology))) {
        for seed in 0..50 {
            let order: Vec<NodeId> = (1..=nodes).map(NodeId::node).collect();
            let cut: Vec<(NodeId, NodeId)> = topology.items(&order, seed, Time::ZERO).iter().flat_map(pairs).collect();
            let reaches = |one: NodeId, other: NodeId| !cut.contains(&(one.min(other), one.max(other)));
            let reached = |one: &NodeId| order.iter().filter(|other| reaches(*one, **other)).count();
            let most = order.iter().map(reached).max().expect("there are nodes");
            // In a chain of six nodes, no node reaches more than three.
            let is_too_long = topology == Topology::Chain && nodes > 5;
            assert!(most > usize::from(nodes) / 2 || is_too_long, "{topology:?} of {nodes}: {cut:?}");
            assert!(!cut.is_empty() || topology == Topology::Any, "{topology:?} of {nodes} cuts nothing");
        }
    }
}

fn pairs(item: &Item) -> Vec<(NodeId, NodeId)> {
    let Target::Between { one, other } = &item.target else { panic!("{item} cuts no links") };
    let pair = |from: NodeId| other.iter().map(move |to| (from.min(*to), from.max(*to)));
    one.iter().flat_map(|from| pair(*from)).collect()
}
