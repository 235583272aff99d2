//! The fault kinds excluded by `raft` violate its properties once they are allowed. Otherwise there would be no reason
//! to exclude them.

use std::collections::BTreeMap;
use std::time::Duration;

use campaign::Scenario;
use effort::effort;
use raft_ring_scenarios::raft;
use sim::{
    Case, Class, End, Expansion, Fault, FaultClass, FaultKind, Faults, Hex, Item, Outcome, RunOptions, Target, Time,
};

use crate::registered;

fn run(raft: &Scenario, case: &Case) -> Outcome {
    raft.run(case, &mut RunOptions::default()).expect("the case fits")
}

/// Runs seeds of `raft` with these faults. Returns the violated properties with their number of seeds.
fn violations(faults: Faults) -> BTreeMap<String, u32> {
    violations_in(effort(150, 500), faults)
}

fn violations_in(seeds: u64, faults: Faults) -> BTreeMap<String, u32> {
    let raft = raft::build(raft::scenario().faults(faults));
    let mut violations = BTreeMap::new();
    for seed in 0..seeds {
        let case = raft.spec().expand(Hex(seed), &Expansion::default());
        if let Some(violation) = run(&raft, &case).violation() {
            *violations.entry(violation.signature.clone()).or_default() += 1;
        }
    }
    violations
}

/// Returns crashes with the loss of unsynced writes, and this kind.
fn crashes_and(kind: FaultKind) -> Faults {
    [FaultKind::Crash, FaultKind::UnsyncedLoss, kind].into_iter().fold(Faults::none(), Faults::with)
}

/// Acknowledged entries are missing: the leader counts them as replicated, a node applies them, or a restart loses
/// them.
fn assert_lost(violations: &BTreeMap<String, u32>) {
    let lost = ["raft::match_truth", "raft::applied_is_held", "raft::acked_is_durable"];
    assert!(lost.iter().all(|signature| violations.contains_key(*signature)), "{violations:?}");
}

#[test]
fn lying_syncs_lose_acknowledged_entries() {
    assert_lost(&violations(crashes_and(FaultKind::LyingSync)));
}

#[test]
fn lost_and_misdirected_writes_lose_acknowledged_entries() {
    assert_lost(&violations(crashes_and(FaultKind::LostWrite)));
    assert_lost(&violations(crashes_and(FaultKind::MisdirectedWrite)));
}

/// An earlier version of the last sector forms a valid log without its end.
#[test]
fn stale_reads_can_shorten_the_log() {
    let violations = violations_in(500, crashes_and(FaultKind::StaleRead));
    let shortened = ["raft::durable_survives", "raft::term_monotonic"];
    assert!(shortened.iter().all(|signature| violations.contains_key(*signature)), "{violations:?}");
}

/// A node mostly detects a misdirected read. It cannot detect an earlier sector of the file in place of the last one.
/// The records there are valid but do not continue the log, so they look like the remains of a crash. No later record
/// shows that more was synced, and the checksum of a record does not cover its position.
#[test]
fn misdirected_reads_can_shorten_the_log() {
    let detected = crashes_and(FaultKind::MisdirectedRead).classed(FaultKind::MisdirectedRead, FaultClass::Detected);
    let undetected = violations(detected);
    assert!(undetected.contains_key("raft::durable_survives"), "{undetected:?}");
    let violations = violations(crashes_and(FaultKind::MisdirectedRead));
    let undetected: u32 = undetected.values().sum();
    assert!(violations["sim::refused"] > 3 * undetected, "most misdirected reads must be detected: {violations:?}");
}

#[test]
fn wiped_node_with_its_old_name_forgets_its_term() {
    let violations = violations(crashes_and(FaultKind::Wipe));
    assert_eq!(violations.keys().collect::<Vec<_>>(), ["raft::term_monotonic"], "{violations:?}");
}

/// With the class `Detected`, refusals are no violations, and there are no others.
#[test]
fn node_refuses_to_serve_after_bit_rot() {
    let tolerated = violations(crashes_and(FaultKind::BitRot));
    assert_eq!(tolerated.keys().collect::<Vec<_>>(), ["sim::refused"], "{tolerated:?}");
    let detected = crashes_and(FaultKind::BitRot).classed(FaultKind::BitRot, FaultClass::Detected);
    assert_eq!(violations(detected), BTreeMap::new());
}

/// All nodes become candidates at the same moment and split the vote each time.
#[test]
fn equal_election_timeouts_violate_liveness() {
    let latency = Duration::from_millis(1);
    let equal = raft::scenario().nodes(3..=7).knob("election_spread_ms", 0..=0).faults(Faults::none());
    let equal =
        raft::build(equal.knob("election_delay_ms", 0..=0).latency(latency..=latency).operations(2_000..=2_000));
    for seed in 0..10 {
        let case = equal.spec().expand(Hex(seed), &Expansion::default());
        let outcome = run(&equal, &case);
        let violation = outcome.violation().unwrap_or_else(|| panic!("seed {seed}: {:?}", outcome.end));
        assert_eq!((violation.class, violation.signature.as_str()), (Class::Liveness, "raft::liveness"));
    }
}

/// Without a survival budget, a crash may end all nodes for good. Missing progress is no failure then.
#[test]
fn permanent_loss_of_a_majority_is_no_failure() {
    let raft = registered("raft");
    let mut case = raft.spec().expand(Hex(1), &Expansion { without: FaultKind::ALL.to_vec() });
    let at_ns = Time::from_nanos(1_000_000);
    let crash = |nodes: &[_]| Item::at(at_ns, Fault::Crash, Target::Nodes(nodes.to_vec())).with_id(1);
    case.plan.items = vec![crash(&case.nodes[1..])];
    let bounded = run(&raft, &case);
    assert_eq!((bounded.end, bounded.faults[&FaultKind::Crash].withheld), (End::Passed, 1));
    case.plan.items = vec![crash(&case.nodes)];
    case.unbounded = true;
    case.plan.heal.core = Some(case.nodes[..1].to_vec());
    let lost = run(&raft, &case);
    assert_eq!((lost.end, lost.faults[&FaultKind::Crash].fired), (End::Passed, 1));
    assert_eq!(lost.counts.get("elected"), None, "a single node must not become leader");
}
