//! What has led to the failures of a run, for the search for a small case.

use std::collections::BTreeMap;

use campaign::parts::PartId;
use sim::Case;

use super::mode::{Delay, TestMode};

/// The tests and the delays of a run. With these, the search for a small case need not repeat that run.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(super) struct TestTrail {
    /// In their order. It is empty if the runner cannot select tests.
    pub(super) tests: Vec<String>,
    /// In their order.
    pub(super) delays: Vec<ListedDelay>,
    /// The tests that have failed.
    pub(super) failed: BTreeMap<PartId, FailurePlace>,
}

/// The place of a failure in its run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct FailurePlace {
    /// Its position among the tests of the trail.
    pub(super) position: Option<usize>,
    /// The number of tests that had ended before it.
    pub(super) period: usize,
    /// Whether it passes in the run without delays.
    pub(super) is_new: bool,
}

impl TestTrail {
    /// Returns the delays up to a failure.
    pub(super) fn delays_of(&self, failed: FailurePlace) -> &[ListedDelay] {
        &self.delays[..self.delays.partition_point(|it| it.period <= failed.period)]
    }

    /// Whether another test has newly failed before this one.
    pub(super) fn has_failure_before(&self, failed: FailurePlace) -> bool {
        self.failed.values().any(|it| it.is_new && it.position.is_some() && it.position < failed.position)
    }
}

/// A delay that has taken place.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct ListedDelay {
    /// The form in which a case repeats it.
    pub(super) delay: Delay,
    /// The number of tests that had ended before it.
    pub(super) period: usize,
}

/// Returns a case that draws new delays for its test, and for the others in which it lists any.
pub(super) fn variation(mut case: Case, number: u64) -> Case {
    TestMode::edit(&mut case, |mode| {
        mode.delays.get_or_insert_default();
        mode.delay_variation = number;
    });
    case
}
