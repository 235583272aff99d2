//! `raft` under `check()`: correct use, and misuse.

use foreign::raft_rs;

fn check(name: &str) {
    let scenarios = raft_rs::scenarios();
    scenarios.into_iter().find(|scenario| scenario.name() == name).expect("it is listed").check();
}

#[test]
fn careful_use_passes_fresh_seeds() {
    check("foreign/raft-rs");
}

#[test]
fn changing_members_pass_fresh_seeds() {
    check("foreign/raft-rs/members");
}

#[test]
fn early_acknowledgement_is_found() {
    check("foreign/raft-rs/early-acknowledgements");
}

#[test]
fn next_index_falls_behind_as_documented() {
    check("foreign/raft-rs/next-index");
}
