//! `omnipaxos` under `check()`: correct use, uses with known bugs, and misuse.

use foreign::omnipaxos;

#[test]
fn careful_use_passes_fresh_seeds() {
    omnipaxos::hosted(&omnipaxos::CAREFUL).check();
}

#[test]
fn complete_snapshots_pass_fresh_seeds() {
    omnipaxos::hosted(&omnipaxos::WHOLE_SNAPSHOTS).check();
}

#[test]
fn early_promise_is_found() {
    omnipaxos::hosted(&omnipaxos::EARLY_PROMISE).check();
}

#[test]
fn early_acknowledgement_is_found() {
    omnipaxos::hosted(&omnipaxos::EARLY_ACCEPTED).check();
}

#[test]
fn skipped_recovery_is_found() {
    omnipaxos::hosted(&omnipaxos::UNRECOVERED).check();
}

#[test]
fn delta_snapshot_loses_entries_as_documented() {
    omnipaxos::hosted(&omnipaxos::SNAPSHOTS).check();
}

#[test]
fn undecided_read_is_found() {
    omnipaxos::hosted(&omnipaxos::UNDECIDED_READ).check();
}
