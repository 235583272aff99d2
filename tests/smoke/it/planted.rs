//! The life of a planted bug in a Rust scenario.

use campaign::{Failure, Scenario};
use sim::{End, RunOptions};

/// Returns the shrunk failure of the first failing seed, whose case must show the same run again.
#[track_caller]
pub fn find_and_replay(broken: &Scenario, signature: &str) -> Failure {
    let error = broken.try_check(0..1_000).expect_err("a seed fails");
    let failure = error.failure().unwrap_or_else(|| panic!("{error}"));
    assert_eq!(failure.finding.signature, signature, "{error}");
    let replayed = broken.run(&failure.stored.case, &mut RunOptions::default()).expect("the case fits");
    let violated = replayed.violation().map(|violation| violation.signature.as_str());
    assert_eq!((violated, replayed.digest), (Some(signature), failure.digest), "{error}");
    failure.clone()
}

/// Asserts that the case of a failure passes without the bug.
#[track_caller]
pub fn assert_fixed(fixed: &Scenario, failure: Failure) {
    let mut case = failure.stored.case;
    // Two hosted programs in one test need different names.
    fixed.name().clone_into(&mut case.scenario);
    assert_eq!(fixed.run(&case, &mut RunOptions::default()).expect("the case fits").end, End::Passed);
}
