//! A test that fails: `check()` of a canary whose failure nobody expects.

pub(super) fn main() {
    let mut canary = raft_ring_scenarios::canary::scenario();
    if std::env::args().nth(1).is_some_and(|mode| mode == "without-restarts") {
        canary = canary.without_restarts();
    }
    let mut scenario = canary.build();
    scenario.expected.must_fail = None;
    scenario.check();
}
