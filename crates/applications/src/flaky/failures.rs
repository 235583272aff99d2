//! The failures that the record of a run proves.

use std::collections::BTreeSet;

use campaign::{TEST_FAILED, TEST_HUNG, TestId};
use sim::{Claim, Class, Outcome, Time};

use super::record::{Ending, FailedTest, TestRecord};
use crate::runners::first_name;
use crate::runners::selection::Obedience;

/// A test that has failed or hung, or the command itself.
#[derive(Clone)]
pub(super) struct TestFailure {
    pub(super) id: TestId,
    /// Such as "test `adds`".
    pub(super) subject: String,
    pub(super) name: String,
    /// None if it has failed by itself.
    pub(super) ending: Option<Ending>,
    time: Time,
    pub(super) period: usize,
    /// The position of the line at which its report begins.
    pub(super) line: Option<usize>,
}

/// Returns the tests that have failed in their first try, and then the failure that they do not explain.
pub(super) fn failures(record: &TestRecord, calm: &TestRecord, end: Time) -> Vec<TestFailure> {
    let test = |name: &str, time, period, line| TestFailure {
        id: TestId::of_name(name),
        subject: format!("test `{name}`"),
        name: name.to_owned(),
        ending: None,
        time,
        period,
        line,
    };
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
    let last = is_news.then(|| {
        let named = test(culprit.map_or("the command", String::as_str), end, record.periods.len(), None);
        let named = TestFailure { ending: record.ending.clone(), ..named };
        if culprit.is_some() {
            named
        } else {
            TestFailure { id: TestId::COMMAND, subject: named.name.clone(), ..named }
        }
    });
    failed.iter().map(|it| test(&it.name, it.time, it.period, Some(it.line))).chain(last).collect()
}

/// Whether a line such as `not ok` is the failure of a test, and of its first try.
fn counts(test: &FailedTest, record: &TestRecord, calm: &TestRecord, expects_failures: bool) -> bool {
    let (first, is_known) = (first_name(&test.name), calm.ended.contains(&TestId::of_name(&test.name)));
    let is_later_try = !is_known && first != test.name && record.has_failed(first);
    let is_expected = expects_failures && (!is_known || calm.has_failed(&test.name));
    test.is_retried || !(is_later_try || is_expected)
}

fn is_of_retry(test: &FailedTest, record: &TestRecord) -> bool {
    record.failed.iter().any(|first| first.is_retried && first.name == first_name(&test.name)) || test.is_retried
}

impl TestFailure {
    /// Whether another run has the same failure, or any that its runner does not name.
    pub(super) fn is_in(&self, other: &TestRecord) -> bool {
        let is_unnamed = self.ending.is_some() && matches!(other.ending, Some(Ending::Failed(_) | Ending::Hung(_)));
        is_unnamed || other.has_failed(&self.name)
    }

    pub(super) fn has_hung(&self) -> bool {
        matches!(self.ending, Some(Ending::Hung(_)))
    }

    pub(super) fn signature(&self) -> &'static str {
        if self.has_hung() { TEST_HUNG } else { TEST_FAILED }
    }

    /// The claim omits the reason, so that all failures of one test are one finding.
    pub(super) fn violation(&self, outcome: &Outcome) -> sim::Finding {
        let (test, has_hung) = ((self.id != TestId::COMMAND).then(|| self.name.clone()), self.has_hung());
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
            record.ended.insert(TestId::of_name(&name));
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
}
