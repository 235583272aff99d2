//! `omnipaxos` under `check()`: correct use, uses with known bugs, and misuse.

use foreign::omnipaxos;

#[test]
fn careful_use_passes_fresh_seeds() {
    omnipaxos::hosted(omnipaxos::Careful).check();
}

#[test]
fn complete_snapshots_pass_fresh_seeds() {
    omnipaxos::hosted(omnipaxos::WholeSnapshots).check();
}

#[test]
fn early_promise_is_found() {
    omnipaxos::hosted(omnipaxos::EarlyPromise).check();
}

#[test]
fn early_acknowledgement_is_found() {
    omnipaxos::hosted(omnipaxos::EarlyAccepted).check();
}

#[test]
fn skipped_recovery_is_found() {
    omnipaxos::hosted(omnipaxos::Unrecovered).check();
}

#[test]
fn delta_snapshot_loses_entries_as_documented() {
    omnipaxos::hosted(omnipaxos::Snapshots).check();
}

#[test]
fn undecided_read_is_found() {
    omnipaxos::hosted(omnipaxos::UndecidedRead).check();
}
