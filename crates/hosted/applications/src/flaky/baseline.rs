//! What the tests of a command do without delays.

use std::collections::{BTreeMap, BTreeSet};

use campaign::StoredCase;
use campaign::parts::PartId;
use sim::{Case, End};

use super::mode::TestMode;

/// The signature of a test that has failed.
pub(super) const TEST_FAILED: &str = "sim::test_failed";

/// The signature of a test that has not ended.
pub(super) const TEST_HUNG: &str = "sim::test_hung";

/// The results of the run without delays.
pub(super) struct CalmTests {
    /// The tests with a name, and the command itself.
    pub(super) tests: BTreeSet<PartId>,
    /// Whether the runner also names the tests that pass.
    pub(super) names_all: bool,
    /// The tests that fail.
    pub(super) failures: BTreeMap<PartId, CalmFailure>,
    /// The words that stand for the command.
    pub(super) command: String,
    /// A sentence about the delays of fresh seeds.
    pub(super) bound: String,
    /// A sentence about their tests, if the user has asked for only some.
    pub(super) scope: Option<String>,
}

/// The failure of a test in the run without delays.
pub(super) struct CalmFailure {
    /// [`TEST_FAILED`] or [`TEST_HUNG`].
    pub(super) signature: &'static str,
    /// The name of the test.
    pub(super) name: String,
    /// The warning, in case the test never passes.
    pub(super) sentence: String,
    /// Whether it keeps later tests from running.
    pub(super) ends_command: bool,
}

impl CalmTests {
    /// The only sign of a renamed test if the runner does not name the tests that pass.
    pub(super) const REPLACED: &str = "another test fails in place of its own; if that was renamed, delete the case";

    /// Whether the command certainly does not run the test of a case.
    pub(super) fn lacks_test_of(&self, case: &Case) -> bool {
        PartId::of_case(case).is_some_and(|id| self.omits(id)) && !case.learned.is_part_unlisted
    }

    /// Whether the runner names all tests that pass, and this one is not among them.
    pub(super) fn omits(&self, id: PartId) -> bool {
        self.names_all && !self.tests.contains(&id)
    }

    /// Returns why it proves nothing if a stored case passes. Without names, only the same command gives its delays to the same tests,
    /// and an older case has only a hash of that.
    pub(super) fn objection(
        &self,
        StoredCase { case, command, command_hash, shrunk, .. }: &StoredCase,
        end: &End,
    ) -> Option<&'static str> {
        let has_names = self.names_all && PartId::of_case(case) != Some(PartId::WHOLE);
        let tests = TestMode::of(case).tests;
        let mut needed = tests.iter().flatten().filter(|_| shrunk.is_some() && self.names_all);
        let lacks_needed =
            needed.any(|name| !self.runs_test(name) && Some(PartId::of_name(name)) != PartId::of_case(case));
        match command_hash.filter(|_| command.is_none() && !has_names) {
            _ if lacks_needed || self.lacks_test_of(case) => {
                Some("the command does not run its test; if that was renamed or removed, delete the case")
            }
            _ if matches!(end, End::Undecided(reason) if reason == CalmTests::REPLACED) => Some(CalmTests::REPLACED),
            Some(hash) if hash != PartId::of_name(&self.command).number() => {
                Some("another command has found it; store that with `replay CASE --command COMMAND --save CASE`")
            }
            _ => None,
        }
    }

    /// Whether the command certainly runs the test with this name.
    pub(super) fn runs_test(&self, name: &str) -> bool {
        self.tests.contains(&PartId::of_name(name))
    }

    /// Whether a test has this failure without delays too.
    pub(super) fn has_failure(&self, id: PartId, signature: &str) -> bool {
        self.failures.get(&id).is_some_and(|failure| failure.signature == signature)
    }
}
