//! A test that fails: `check()` of a canary whose failure nobody expects.

fn main() {
    let mut scenario = scenarios::canary::scenario().build();
    scenario.expected.must_fail = None;
    scenario.check();
}
