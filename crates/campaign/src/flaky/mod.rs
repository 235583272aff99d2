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

/// Begins the name of a knob that lists a delay.
pub const DELAY_PREFIX: &str = "sim.learned.delay.";

/// Begins the note about a delay in a trace.
pub const DELAY_NOTE: &str = "sim: delay: ";

/// Stands for a test in a case, which holds only numbers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct TestId(u64);

impl TestId {
    /// JavaScript and `jq` round numbers of more than 53 bits.
    pub fn of_name(name: &str) -> TestId {
        TestId(sim::content_hash(name) >> 16 & !1)
    }

    /// Stands for a failure that no test has reported, such as a crash of the runner.
    pub fn of_command(text: &str) -> TestId {
        TestId(TestId::of_name(text).0 | 1)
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
    /// A sentence for each test that fails.
    pub failures: BTreeMap<TestId, String>,
    /// A sentence about the delays of fresh seeds.
    pub bound: String,
}

impl CalmTests {
    /// Whether the command certainly does not run the test of a case.
    pub fn lacks_test_of(&self, case: &Case) -> bool {
        TestId::of_case(case).is_some_and(|id| !self.tests.contains(&id) && (self.names_all || id.0 & 1 == 1))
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
        self.test().zip(scenario.constant::<CalmTests>()).is_some_and(|(id, calm)| calm.failures.contains_key(&id))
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
