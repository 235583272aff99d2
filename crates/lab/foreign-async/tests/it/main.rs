//! The scenarios in short campaigns.

mod answers;
mod mapped;
mod statics;

#[test]
fn chitchat() {
    foreign_async::chitchat::members().check();
}

#[test]
fn sqlite_forgets_no_answer() {
    foreign_async::sqlite::durable().check();
}

#[test]
fn sqlite_with_few_syncs_forgets_answered_writes() {
    foreign_async::sqlite::few_syncs().check();
}

#[test]
fn sqlite_without_a_checkpoint_at_its_start_forgets_answered_reads() {
    foreign_async::sqlite::no_checkpoint().check();
}

#[test]
fn sqlite_runs_transactions_in_a_strict_serial_order() {
    foreign_async::sqlite::lists::atomic().check();
}

#[test]
fn sqlite_with_reads_before_the_transaction_is_not_isolated() {
    foreign_async::sqlite::lists::early_reads().check();
}

#[test]
fn sqlite_keeps_a_bank_balanced() {
    foreign_async::sqlite::bank::atomic().check();
}

#[test]
fn sqlite_with_a_check_before_the_transfer_overdraws_an_account() {
    foreign_async::sqlite::bank::early_check().check();
}

#[test]
fn openraft_is_linearizable() {
    foreign_async::openraft::store().check();
}

#[test]
fn openraft_with_local_reads_shows_old_texts() {
    foreign_async::openraft::local_reads().check();
}

#[test]
fn hyper() {
    foreign_async::hyper::texts().check();
}

#[test]
fn tonic() {
    foreign_async::tonic::texts().check();
}

#[test]
fn rustls() {
    foreign_async::rustls::texts().check();
}

#[test]
fn quinn() {
    foreign_async::quinn::texts().check();
}

#[test]
fn smol() {
    foreign_async::smol::texts().check();
}
