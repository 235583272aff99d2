//! The scenarios outside of the core under `check()`. `tests/systems` has the others.

use campaign::with_variant_events;
use tests::registered;

/// They get as few variants as the scenarios of the core.
fn check(name: &str) {
    with_variant_events(registered(name), 600).check();
}

#[test]
fn paxos() {
    check("paxos");
}

#[test]
fn zab() {
    check("zab");
}

#[test]
fn kv_paxos() {
    check("kv/paxos");
}

#[test]
fn kv_zab() {
    check("kv/zab");
}

#[test]
fn store() {
    check("store");
}

#[test]
fn wal() {
    check("wal");
}

#[test]
fn wal_rot() {
    check("wal/rot");
}

#[test]
fn every_further_scenario_has_a_test_here() {
    let (core, mut further) = (raft_ring_scenarios::registry(), all_scenarios::registry());
    further.retain(|scenario| core.iter().all(|it| it.name() != scenario.name()));
    let names = Vec::from_iter(further.iter().map(campaign::Scenario::name));
    assert_eq!(
        names,
        ["paxos", "zab", "kv/paxos", "kv/zab", "store", "wal", "wal/rot"],
        "replay commands name the test"
    );
    let is_taken_for_core = |name: &&str| name.starts_with("raft") || name.starts_with("ring");
    assert!(!names.iter().any(is_taken_for_core), "`xtask-core` would leave it out of a glob");
}
