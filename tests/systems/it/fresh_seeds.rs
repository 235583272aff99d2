//! Every scenario of the core under `check()`, with its stored cases and new random seeds.

use crate::registered;
use campaign::with_variant_events;

/// All these scenarios run in each `cargo test`, so they get fewer variants than a user's test. `cargo xtask fuzz --time` runs more.
fn check(name: &str) {
    with_variant_events(registered(name), 600).check();
}

#[test]
fn raft() {
    check("raft");
}

#[test]
fn raft_partial() {
    check("raft/partial");
}

#[test]
fn raft_members() {
    check("raft/members");
}

#[test]
fn raft_bursts() {
    check("raft/bursts");
}

#[test]
fn raft_requests() {
    check("raft/requests");
}

#[test]
fn kv() {
    check("kv");
}

#[test]
fn kv_leases() {
    check("kv/leases");
}

#[test]
fn kv_members() {
    check("kv/members");
}

#[test]
fn ring() {
    check("ring");
}

#[test]
fn ring_narrow() {
    check("ring/narrow");
}

#[test]
fn canary() {
    check("canary");
}

#[test]
fn every_scenario_has_a_test_here() {
    let own_tests = [
        "raft",
        "raft/partial",
        "raft/members",
        "raft/bursts",
        "raft/requests",
        "kv",
        "kv/leases",
        "kv/members",
        "ring",
        "ring/narrow",
        "canary",
    ];
    for scenario in raft_ring_scenarios::registry() {
        // A difference between two processes needs `twin`. `tests/it/commands.rs` tests it.
        let tested = own_tests.contains(&scenario.name()) || scenario.expected.must_diverge();
        assert!(tested, "`{}` needs its own test, because replay commands name the test", scenario.name());
    }
}
