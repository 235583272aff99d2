//! The failures that the record of a run proves.

use std::collections::BTreeSet;

use campaign::parts::PartId;
use sim::{Claim, Class, Outcome, Time};

use super::baseline::{TEST_FAILED, TEST_HUNG};
use super::missing::{interrupted, missing_tests};
use super::record::{Ending, FailedTest, TestRecord};
use crate::runners::first_name;
use crate::runners::selection::Obedience;

/// A test that has failed or hung, or the command itself.
#[derive(Clone)]
pub(super) struct TestFailure {
    pub(super) id: PartId,
    /// Such as "test `adds`".
    pub(super) subject: String,
    pub(super) name: String,
    /// None if it has failed by itself.
    pub(super) ending: Option<Ending>,
    /// The tests without a result, if that ending is a success.
    pub(super) missing: Vec<String>,
    time: Time,
    pub(super) period: usize,
    /// The position of the line at which its report begins.
    pub(super) line: Option<usize>,
}

/// Returns the tests that have failed in their first try, and then the failure that they do not explain.
pub(super) fn failures(record: &TestRecord, calm: &TestRecord, end: Time) -> Vec<TestFailure> {
    // A test can start a runner of its own, and expect failures there. Then the command succeeds in spite of them, also without delays.
    let expects_failures =
        calm.ending == Some(Ending::Succeeded) && calm.failed.iter().any(|it| !is_of_retry(it, calm));
    // Go repeats the failure of a subtest for its parents.
    let of_go = record.failed.iter().filter(|_| record.obedience == Obedience::Go);
    let parents = BTreeSet::from_iter(of_go.filter_map(|test| Some(test.name.rsplit_once('/')?.0)));
    let is_own = |test: &&FailedTest| !parents.contains(&*test.name) && counts(test, record, calm, expects_failures);
    let failed = Vec::from_iter(record.failed.iter().filter(is_own));
    let usual = BTreeSet::from_iter(calm.failed.iter().map(|test| &test.name));
    let has_new_failure = failed.iter().any(|test| !usual.contains(&test.name));
    let unended = Vec::from_iter(calm.unended_in(record));
    let (culprit, is_news) = match &record.ending {
        None => return Vec::new(),
        Some(Ending::Succeeded | Ending::Early) => (None, false),
        // A failed test can leave a server open, which keeps the runner alive.
        Some(Ending::Hung(_)) => {
            let culprit = record.running.as_ref().or(unended.first().copied());
            (culprit, culprit.is_some() || !has_new_failure)
        }
        _ if record.may_be_refusal() && record.delays.is_empty() => (None, false),
        // Any of several tests in flight can have crashed the runner. One that always fails does not explain another exit code.
        Some(Ending::Failed(_)) => {
            let differs = record.ending != calm.ending || !unended.is_empty();
            let culprit = record.running.as_ref().or(unended.first().copied().filter(|_| unended.len() == 1));
            (culprit, failed.is_empty() || (differs && !has_new_failure))
        }
    };
    let last = is_news.then(|| TestFailure::at_end(culprit, record, end));
    failed.iter().map(|it| TestFailure::of_test(&it.name, it.time, it.period, Some(it.line))).chain(last).collect()
}

/// Returns the failures of a run without delays.
pub(super) fn calm_failures(calm: &TestRecord, end: Time) -> Vec<TestFailure> {
    let mut all = failures(calm, calm, end);
    all.extend(early_exit(calm, calm, None, end));
    all
}

/// Returns the failure of a command that has succeeded without some of its tests. `usual` is a run of the same tests without delays.
///
/// `own` is the test of the case. That case must not pass because the command has ended before its test.
pub(super) fn early_exit(
    record: &TestRecord,
    usual: &TestRecord,
    own: Option<PartId>,
    end: Time,
) -> Option<TestFailure> {
    let missing = missing_tests(record, usual)?;
    let of_case = missing.iter().find(|name| Some(PartId::of_name(name)) == own);
    let culprit = of_case.or(interrupted(record)).or(missing.first().filter(|_| missing.len() == 1));
    let failure = TestFailure::at_end(culprit.filter(|_| own != Some(PartId::WHOLE)), record, end);
    Some(TestFailure { missing, ..failure })
}

/// Whether a line such as `not ok` is the failure of a test, and of its first try.
fn counts(test: &FailedTest, record: &TestRecord, calm: &TestRecord, expects_failures: bool) -> bool {
    let (first, is_known) = (first_name(&test.name), calm.ended.contains(&PartId::of_name(&test.name)));
    let is_later_try = !is_known && first != test.name && record.has_failed(first);
    let is_expected = expects_failures && (!is_known || calm.has_failed(&test.name));
    test.is_retried || !(is_later_try || is_expected)
}

fn is_of_retry(test: &FailedTest, record: &TestRecord) -> bool {
    record.failed.iter().any(|first| first.is_retried && first.name == first_name(&test.name)) || test.is_retried
}

impl TestFailure {
    fn of_test(name: &str, time: Time, period: usize, line: Option<usize>) -> TestFailure {
        let (id, subject) = (PartId::of_name(name), format!("test `{name}`"));
        TestFailure { id, subject, name: name.to_owned(), ending: None, missing: Vec::new(), time, period, line }
    }

    /// Returns the failure that the ending of a run is. Without a culprit, it belongs to the command.
    fn at_end(culprit: Option<&String>, record: &TestRecord, end: Time) -> TestFailure {
        let named =
            TestFailure::of_test(culprit.map_or("the command", String::as_str), end, record.periods.len(), None);
        let named = TestFailure { ending: record.ending.clone(), ..named };
        if culprit.is_some() { named } else { TestFailure { id: PartId::WHOLE, subject: named.name.clone(), ..named } }
    }

    /// Whether another run has the same failure, or any that its runner does not name.
    pub(super) fn is_in(&self, other: &TestRecord) -> bool {
        if self.is_early_exit() {
            let own = if self.id == PartId::WHOLE { self.missing.last() } else { Some(&self.name) };
            return own.is_some_and(|name| !other.ended.contains(&PartId::of_name(name)));
        }
        let is_unnamed = self.ending.is_some() && matches!(other.ending, Some(Ending::Failed(_) | Ending::Hung(_)));
        is_unnamed || other.has_failed(&self.name)
    }

    pub(super) fn is_early_exit(&self) -> bool {
        self.ending == Some(Ending::Succeeded)
    }

    pub(super) fn has_hung(&self) -> bool {
        matches!(self.ending, Some(Ending::Hung(_)))
    }

    pub(super) fn signature(&self) -> &'static str {
        if self.has_hung() { TEST_HUNG } else { TEST_FAILED }
    }

    /// The claim omits the reason, so that all failures of one test are one finding.
    pub(super) fn violation(&self, outcome: &Outcome) -> sim::Finding {
        let (test, has_hung) = ((self.id != PartId::WHOLE).then(|| self.name.clone()), self.has_hung());
        let class = if has_hung { Class::Liveness } else { Class::Safety };
        sim::Finding::new(class, self.signature(), Claim::TestFailed { test, has_hung }, self.time, outcome.events)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// Each word is a test, and one in capitals has failed. `a2` is the second result of `a`.
    fn record(tests: &str, ending: &Ending) -> TestRecord {
        let mut record = TestRecord { ending: Some(ending.clone()), ..TestRecord::default() };
        for word in tests.split_whitespace() {
            let name = word.to_lowercase().replace('2', " (2)").replace('3', " (3)");
            record.ended.insert(PartId::of_name(&name));
            record.names_passes = true;
            record.periods.push(Some(name.clone()));
            match word.starts_with(char::is_uppercase) {
                true => {
                    record.failed.push(FailedTest { name, time: Time::ZERO, period: 0, line: 0, is_retried: false })
                }
                false => record.note_retry(first_name(&name)),
            }
        }
        record
    }

    #[test]
    fn only_a_proven_culprit_is_named() {
        let (ok, hung) = (&Ending::Succeeded, &Ending::Hung(Duration::ZERO));
        let (exit, crash) = (&Ending::Failed("exit".into()), &Ending::Failed("signal".into()));
        for (calm, run, expected) in [
            (("a b", ok), ("A b", ok), "a"),
            (("a b", ok), ("A A2 a3 b", ok), "a"),
            (("A a2 b", ok), ("A a2 b", ok), "a"),
            (("a a2", ok), ("A A2", exit), "a, a (2)"),
            (("X a b", ok), ("X a b", ok), ""),
            (("X a b", ok), ("Y a b", ok), ""),
            (("X a b", ok), ("X a B", exit), "b"),
            (("X a b", ok), ("X a b", exit), "the command"),
            (("a b", ok), ("A b", exit), "a"),
            (("a b", ok), ("a", crash), "b"),
            (("a b", ok), ("", crash), "the command"),
            (("a b", ok), ("", hung), "a"),
            (("a b", ok), ("a b", hung), "the command"),
            (("a b", ok), ("A b", hung), "a"),
            (("A b", exit), ("A b", exit), "a"),
            (("A b", exit), ("A", exit), "a, b"),
            (("A b", exit), ("A b", crash), "a, the command"),
        ] {
            let found = failures(&record(run.0, run.1), &record(calm.0, calm.1), Time::ZERO);
            assert_eq!(Vec::from_iter(found.into_iter().map(|it| it.name)).join(", "), expected, "{}", run.0);
        }
    }

    #[test]
    fn success_with_fewer_tests_is_an_early_exit() {
        let of = |tests| record(tests, &Ending::Succeeded);
        let printing = |tests, line: &str| TestRecord { lines: vec![line.into()], ..of(tests) };
        let running = |tests, name: &str, obedience| TestRecord {
            running: Some(name.into()),
            started: vec![name.into()],
            obedience,
            ..of(tests)
        };
        let in_go = |tests| TestRecord { obedience: Obedience::Go, ..of(tests) };
        let skipping = |tests, name| TestRecord { skipped: [PartId::of_name(name)].into(), ..of(tests) };
        let rows = [
            (of("a b c"), of("a"), Some("the command")),
            (of("a b"), of("a"), Some("b")),
            (of("a b c"), running("a", "b", Obedience::Plugin), Some("b")),
            (of("a"), running("a", "b", Obedience::Plugin), Some("b")),
            (of("a b c d"), TestRecord { running: None, ..running("a d", "b", Obedience::Listener) }, Some("b")),
            (TestRecord { summaries: 2, ..of("") }, TestRecord { summaries: 1, ..of("") }, Some("the command")),
            (of("a b c"), skipping("a b", "b"), Some("c")),
            (of("a b c"), of("c a b"), None),
            (of("a b[17]"), of("a b[45]"), None),
            (of("a a2 a3 b"), of("a b"), None),
            (of("a b c"), skipping("a group", "group"), None),
            (of("a b c"), printing("a", "[         1 containers aborted    ]"), None),
            (of("a b"), printing("a", "--- SKIP: b (0.00s)"), None),
            (in_go("a/x a/y a"), in_go("a/x a"), None),
            (TestRecord { counted: 2, ..of("a b") }, TestRecord { counted: 2, ..of("a") }, None),
            (of("a b"), record("a", &Ending::Early), None),
        ];
        for (row, (usual, run, expected)) in rows.into_iter().enumerate() {
            assert_eq!(early_exit(&run, &usual, None, Time::ZERO).map(|it| it.name).as_deref(), expected, "row {row}");
        }
        let own = early_exit(&of("a"), &of("a b c"), Some(PartId::of_name("c")), Time::ZERO);
        assert_eq!(own.unwrap().name, "c");
    }
}
