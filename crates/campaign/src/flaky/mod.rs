//! A project's own tests under the delays of a loaded machine, which `squall test` runs. One run can show several failures.
//!
//! | module | holds |
//! |---|---|
//! | here | what a run tells of its tests, and the knobs of their cases |
//! | `shrinking` | the search for the few delays that matter |
//! | `totals` | the rate of each failure, and the tests that fail in every seed |

pub(crate) mod shrinking;
pub(crate) mod totals;

use std::collections::{BTreeMap, BTreeSet};

use sim::internal::knobs::LISTED_DELAYS;
use sim::{Case, End, Outcome, Violation};

use crate::run::{Failure, StoredCase};
use crate::scenario::Scenario;

/// The signature of a test that has failed.
pub const TEST_FAILED: &str = "sim::test_failed";

/// The signature of a test that has not ended.
pub const TEST_HUNG: &str = "sim::test_hung";

/// The knob with the [`TestId`] of a case. No other test decides its verdict.
const TEST_KNOB: &str = "sim.learned.test";

/// The knob with a hash of the command that has found a case.
const COMMAND_KNOB: &str = "sim.learned.command";

/// Begins the name of a knob that lists a delay.
pub const DELAY_PREFIX: &str = "sim.learned.delay.";

/// Begins the note about a delay in a trace.
pub const DELAY_NOTE: &str = "sim: delay: ";

/// Stands for a test in a case, which holds only numbers.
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
        case.knobs.get(TEST_KNOB).copied().map(TestId)
    }

    /// Returns its number.
    pub fn number(self) -> u64 {
        self.0
    }

    /// Returns the identity of its failures. Identities ignore digits, so `test_1` and `test_2` need letters that tell them apart.
    pub fn identity(self, name: &str) -> String {
        let letter = |digit: u64| char::from(b'k' + (self.0 >> (4 * digit + 1) & 15) as u8);
        format!("{name} [{}]", String::from_iter((0..8).map(letter)))
    }

    /// Lets a run fail by this test.
    pub fn fail(self, violation: Violation, outcome: &mut Outcome) {
        outcome.end = End::Failed(Box::new(violation));
        outcome.reached.insert(TEST_KNOB, self.0);
    }
}

/// What one run has shown of its tests.
#[derive(Clone, Default, Debug)]
pub struct TestNews {
    /// Whether a test has failed the run.
    pub has_failed: bool,
    /// The failures besides that of the outcome.
    pub further: Vec<(TestId, Violation)>,
    /// The delays up to the failure of the outcome, in their order.
    pub delays: Vec<ListedDelay>,
    /// The cause and the output of that failure. Only a run for a report has them.
    pub story: Vec<String>,
}

/// A delay that has taken place, as a knob.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ListedDelay {
    /// The name of the knob.
    pub name: String,
    /// Its value.
    pub value: u64,
    /// Whether that is a time, and no seed.
    pub has_time: bool,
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
}

/// The failure of a test in the run without delays.
pub struct CalmFailure {
    /// [`TEST_FAILED`] or [`TEST_HUNG`].
    pub signature: &'static str,
    /// The warning, in case the test never passes.
    pub sentence: String,
    /// Whether it keeps later tests from running.
    pub ends_command: bool,
}

impl CalmTests {
    /// Whether the command certainly does not run the test of a case.
    pub fn lacks_test_of(&self, case: &Case) -> bool {
        self.names_all && TestId::of_case(case).is_some_and(|id| !self.tests.contains(&id))
    }

    /// Returns why a campaign does not run a stored case. Without names, only the same command gives its delays to the same tests.
    pub(crate) fn skips(&self, case: &Case) -> Option<&'static str> {
        let has_names = self.names_all && TestId::of_case(case) != Some(TestId::COMMAND);
        match case.knobs.get(COMMAND_KNOB) {
            _ if self.lacks_test_of(case) => Some("SKIPPED, because the command does not run its test"),
            Some(hash) if !has_names && *hash != self.hash() => Some("SKIPPED, because another command has found it"),
            _ => None,
        }
    }

    /// Lets the case of a failed run remember the command.
    pub fn sign(&self, outcome: &mut Outcome) {
        outcome.reached.insert(COMMAND_KNOB, self.hash());
    }

    /// Whether a test has this failure without delays too.
    pub fn has_failure(&self, id: TestId, signature: &str) -> bool {
        self.failures.get(&id).is_some_and(|failure| failure.signature == signature)
    }

    fn hash(&self) -> u64 {
        TestId::of_name(&self.command).0
    }
}

impl Failure {
    /// Returns the test that has failed, if the failure is that of a test.
    pub(crate) fn test(&self) -> Option<TestId> {
        TestId::of_case(&self.stored.case).filter(|_| [TEST_FAILED, TEST_HUNG].contains(&self.signature.as_str()))
    }

    /// Returns the number in the name of its file. Several tests can fail in one seed.
    pub(crate) fn file_number(&self) -> u64 {
        self.test().map_or(self.seed().0, TestId::number)
    }

    /// Whether its test also fails without any delay.
    pub(crate) fn fails_calmly(&self, scenario: &Scenario) -> bool {
        self.test()
            .zip(scenario.constant::<CalmTests>())
            .is_some_and(|(id, calm)| calm.has_failure(id, &self.signature))
    }
}

impl TestNews {
    /// Returns the failures of a run besides that of its outcome.
    pub(crate) fn further_failures(&self, scenario: &Scenario, stored: &StoredCase, outcome: &Outcome) -> Vec<Failure> {
        let failure = |(id, violation): &(TestId, Violation)| {
            let mut own = outcome.clone();
            id.fail(violation.clone(), &mut own);
            Failure::of(scenario, stored, &own)
        };
        self.further.iter().filter_map(failure).collect()
    }
}

/// Returns a case that draws new delays for its test, and for the others in which it lists any.
pub(crate) fn variation(mut case: Case, number: u64) -> Case {
    case.knobs.insert(LISTED_DELAYS.to_owned(), 1 + number);
    case
}
