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
