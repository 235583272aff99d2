//! A project's own tests under the delays of a loaded machine, which `squall test` runs. One run can show several failures.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use sim::{Case, Delay, End, Finding, Outcome};

use crate::figure::Figures;
use crate::stored::StoredCase;

/// The signature of a test that has failed.
pub const TEST_FAILED: &str = "sim::test_failed";

/// The signature of a test that has not ended.
pub const TEST_HUNG: &str = "sim::test_hung";

/// Stands for a test in a case.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct TestId(u64);

impl TestId {
    /// Stands for a failure that no test has reported, such as a crash of the runner.
    pub const COMMAND: TestId = TestId(1);

    /// JavaScript and `jq` round numbers of more than 53 bits.
    pub fn of_name(name: &str) -> TestId {
        TestId(sim::content_hash(name) >> 16 & !1)
    }

    /// Returns the test that a case is about. A fresh seed has none.
    pub fn of_case(case: &Case) -> Option<TestId> {
        case.learned.test.map(TestId)
    }

    /// Returns its number.
    pub fn number(self) -> u64 {
        self.0
    }

    /// Lets a run fail by this test.
    pub fn fail(self, violation: Finding, outcome: &mut Outcome) {
        outcome.end = End::Failed(Box::new(violation));
        outcome.learned.test = Some(self.0);
    }
}

/// What one run has shown of its tests.
#[derive(Clone, Default, Debug)]
pub struct TestNews {
    /// Whether a test has failed the run.
    pub has_failed: bool,
    /// The failures besides that of the outcome.
    pub further: Vec<(TestId, Finding)>,
    /// What has led to the failures.
    pub trail: Arc<TestTrail>,
    /// The cause and the output of the outcome's failure. Only a run for a report has them.
    pub story: Figures,
}

/// The tests and the delays of a run. With these, the search for a small case need not repeat that run.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct TestTrail {
    /// In their order. It is empty if the runner cannot select tests.
    pub tests: Vec<String>,
    /// In their order.
    pub delays: Vec<ListedDelay>,
    /// The tests that have failed.
    pub failed: BTreeMap<TestId, FailedTest>,
}

/// The place of a failure in its run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FailedTest {
    /// Its position among the tests of the trail.
    pub position: Option<usize>,
    /// The number of tests that had ended before it.
    pub period: usize,
    /// Whether it passes in the run without delays.
    pub is_new: bool,
}

impl TestTrail {
    /// Returns the delays up to a failure.
    pub(crate) fn delays_of(&self, failed: FailedTest) -> &[ListedDelay] {
        &self.delays[..self.delays.partition_point(|it| it.period <= failed.period)]
    }

    /// Whether another test has newly failed before this one.
    pub(crate) fn has_failure_before(&self, failed: FailedTest) -> bool {
        self.failed.values().any(|it| it.is_new && it.position.is_some() && it.position < failed.position)
    }
}

/// A delay that has taken place.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ListedDelay {
    /// The form in which a case repeats it.
    pub delay: Delay,
    /// The number of tests that had ended before it.
    pub period: usize,
}

/// The constant that ends a run at the result of its case's test, even if that has failed.
pub struct EndsAtResult;

/// The constant of such a scenario: what its tests do without delays.
pub struct CalmTests {
    /// The tests with a name, and the command itself.
    pub tests: BTreeSet<TestId>,
    /// Whether the runner also names the tests that pass.
    pub names_all: bool,
    /// The tests that fail.
    pub failures: BTreeMap<TestId, CalmFailure>,
    /// The words that stand for the command.
    pub command: String,
    /// A sentence about the delays of fresh seeds.
    pub bound: String,
    /// A sentence about their tests, if the user has asked for only some.
    pub scope: Option<String>,
}

/// The failure of a test in the run without delays.
pub struct CalmFailure {
    /// [`TEST_FAILED`] or [`TEST_HUNG`].
    pub signature: &'static str,
    /// The name of the test.
    pub name: String,
    /// The warning, in case the test never passes.
    pub sentence: String,
    /// Whether it keeps later tests from running.
    pub ends_command: bool,
}

impl CalmTests {
    /// The only sign of a renamed test if the runner does not name the tests that pass.
    pub const REPLACED: &str = "another test fails in place of its own; if that was renamed, delete the case";

    /// Whether the command certainly does not run the test of a case.
    pub fn lacks_test_of(&self, case: &Case) -> bool {
        self.omits_test_of(case) && !case.learned.is_test_unlisted
    }

    /// Whether the runner names all tests that pass, and the test of a case is not among them.
    pub(crate) fn omits_test_of(&self, case: &Case) -> bool {
        self.names_all && TestId::of_case(case).is_some_and(|id| !self.tests.contains(&id))
    }

    /// Returns why it proves nothing if a stored case passes. Without names, only the same command gives its delays to the same tests,
    /// and an older case has only a hash of that.
    pub(crate) fn objection(
        &self,
        StoredCase { case, command, command_hash, shrunk, .. }: &StoredCase,
        end: &End,
    ) -> Option<&'static str> {
        let has_names = self.names_all && TestId::of_case(case) != Some(TestId::COMMAND);
        let mut needed = case.mode.tests.iter().flatten().filter(|_| shrunk.is_some() && self.names_all);
        let lacks_needed =
            needed.any(|name| !self.runs_test(name) && Some(TestId::of_name(name)) != TestId::of_case(case));
        match command_hash.filter(|_| command.is_none() && !has_names) {
            _ if lacks_needed || self.lacks_test_of(case) => {
                Some("the command does not run its test; if that was renamed or removed, delete the case")
            }
            _ if matches!(end, End::Undecided(reason) if reason == CalmTests::REPLACED) => Some(CalmTests::REPLACED),
            Some(hash) if hash != TestId::of_name(&self.command).0 => {
                Some("another command has found it; store that with `replay CASE --command COMMAND --save CASE`")
            }
            _ => None,
        }
    }

    /// Whether the command certainly runs the test with this name.
    pub(crate) fn runs_test(&self, name: &str) -> bool {
        self.tests.contains(&TestId::of_name(name))
    }

    /// Whether a test has this failure without delays too.
    pub fn has_failure(&self, id: TestId, signature: &str) -> bool {
        self.failures.get(&id).is_some_and(|failure| failure.signature == signature)
    }
}

/// Returns a case that draws new delays for its test, and for the others in which it lists any.
pub(crate) fn variation(mut case: Case, number: u64) -> Case {
    case.mode.delays.get_or_insert_default();
    case.mode.delay_variation = number;
    case
}
