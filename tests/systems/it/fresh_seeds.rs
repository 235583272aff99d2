//! Every scenario of this repository under `check()`, with its stored cases and new random seeds.

use std::sync::Arc;

use campaign::VariantEvents;
use tests::registered;

/// All these scenarios run in each `cargo test`, so they get fewer variants than a user's test. `cargo xtask fuzz --time` runs more.
fn check(name: &str) {
    registered(name).with_constant(Arc::new(VariantEvents(600))).check();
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
fn paxos() {
    check("paxos");
}

#[test]
fn zab() {
    check("zab");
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
fn kv_paxos() {
    check("kv/paxos");
}

#[test]
fn kv_zab() {
    check("kv/zab");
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
        "paxos",
        "zab",
        "kv",
        "kv/leases",
        "kv/members",
        "kv/paxos",
        "kv/zab",
        "ring",
        "ring/narrow",
        "store",
        "wal",
        "wal/rot",
        "canary",
    ];
    for scenario in scenarios::registry() {
        // A difference between two processes needs `twin`. `tests/it/commands.rs` tests it.
        let tested = own_tests.contains(&scenario.name()) || scenario.expected.must_diverge();
        assert!(tested, "`{}` needs its own test, because replay commands name the test", scenario.name());
    }
}
