//! One run of a suite, with the result of each test.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use sim::Time;

use super::exchange::Exchange;
use crate::runners::JunitError;
use crate::runners::result::{TestError, TestResult};

#[derive(Clone, Default)]
pub(crate) struct SuitePass {
    /// The time of the run at its start.
    pub(crate) began: Time,
    /// Whether it has begun after the heal.
    pub(crate) is_final: bool,
    /// In the order of their ends. A runner that names no failed test has one result without a name for the whole pass.
    pub(crate) tests: Vec<Test>,
    /// The position of each of these tests.
    pub(crate) positions: BTreeMap<Option<String>, usize>,
    /// The requests up to the end of the last test, in the order of their results.
    pub(crate) exchanges: Vec<Exchange>,
    /// The [marks](TestError::marks) of all lines that it has printed, and of its exit.
    pub(crate) marks: BTreeSet<u64>,
    /// Whether it has exchanged data with a node.
    pub(crate) has_data: bool,
    /// Why Squall cannot read the file with its results, if the tests have no names for that reason.
    pub(crate) unreadable: Option<JunitError>,
    /// None while it runs.
    pub(crate) end: Option<PassEnd>,
}

#[derive(Clone)]
pub(crate) struct PassEnd {
    /// How the runner has failed, as a sentence without its subject.
    pub(crate) failure: Option<String>,
    pub(crate) is_killed: bool,
    /// Whether Squall has ended it, because its further tests had nothing to tell.
    pub(crate) is_cut_short: bool,
    pub(crate) took: Duration,
    /// Its longest time without data from a server.
    pub(crate) silence: Duration,
    pub(crate) last_lines: Vec<String>,
}

#[derive(Clone, Debug)]
pub(crate) struct Test {
    pub(crate) name: Option<String>,
    pub(crate) result: TestResult,
    /// The positions of the requests since the last result, and the times of both results since the start of the pass.
    pub(crate) exchanges: Range<usize>,
    pub(crate) time: Range<Duration>,
    /// The position of the first test that may have overlapped with it, or else its own. See [`SuitePass::requests_of`].
    pub(crate) first_overlapping: usize,
    /// Whether a request since the last result was still open at its end, so that it may belong to a later test.
    pub(crate) leaves_request_open: bool,
    /// The requests for whose responses it was still waiting at its end.
    pub(crate) abandoned: usize,
    /// Whether no fault was in force at any time of it.
    pub(crate) is_undisturbed: bool,
}

impl SuitePass {
    pub(crate) fn failed_tests(&self) -> impl Iterator<Item = (usize, &Test)> {
        self.tests.iter().enumerate().filter(|(_, test)| test.error().is_some())
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.end.as_ref().is_some_and(|end| end.failure.is_some())
    }

    pub(crate) fn test_named(&self, name: Option<&str>) -> Option<&Test> {
        self.positions.get(&name.map(str::to_owned)).map(|position| &self.tests[*position])
    }

    pub(crate) fn add(&mut self, test: Test) {
        self.positions.entry(test.name.clone()).or_insert(self.tests.len());
        self.tests.push(test);
    }

    /// Returns the positions of all requests that may belong to a test. Jest prints the results of a whole file at once, and concurrent
    /// tests take turns, so such tests share their requests.
    pub(crate) fn requests_of(&self, test: &Test) -> Range<usize> {
        self.tests[test.first_overlapping].exchanges.start.min(test.exchanges.start)..test.exchanges.end
    }

    /// Returns the position of the last test that shares requests with the one at this position.
    pub(crate) fn last_overlapping(&self, position: usize) -> usize {
        let later = self.tests.iter().skip(position + 1).take_while(|test| test.first_overlapping <= position);
        position + later.count()
    }

    /// Whether this pass has the failure that a test has in another one. Without names, further tests may have failed here first.
    pub(crate) fn fails_like(&self, other: &Test) -> bool {
        let Some(TestError { marks, .. }) = other.error() else { return false };
        if other.name.is_none() {
            return self.has_failed() && marks.iter().any(|mark| self.marks.contains(mark));
        }
        let own = self.test_named(other.name.as_deref()).and_then(Test::error);
        own.is_some_and(|own| own.marks.iter().any(|mark| marks.contains(mark)))
    }

    /// Whether it also has the very same message. One assertion fails with `0 != 1` after a loss of data, and with `2 != 1` after a
    /// repeated write.
    pub(crate) fn fails_with_message_of(&self, other: &Test) -> bool {
        self.test_named(other.name.as_deref()).is_some_and(|own| own.error().is_some() && own.result == other.result)
    }

    /// Returns the number of different requests that got a response.
    pub(crate) fn variety(&self) -> usize {
        BTreeSet::from_iter(self.exchanges.iter().filter(|it| it.has_response()).map(|it| &it.name)).len()
    }

    /// Returns the time in which a test has waited for no response, from one of its moments on.
    pub(crate) fn idle_time(&self, test: &Test, since: Duration) -> Duration {
        let waits = self.exchanges[test.exchanges.clone()].iter().map(|it| it.took.min(it.ended.saturating_sub(since)));
        test.time.end.saturating_sub(since).saturating_sub(waits.sum())
    }
}

impl Test {
    pub(crate) fn error(&self) -> Option<&TestError> {
        if let TestResult::Failed(error) = &self.result { Some(error) } else { None }
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::super::exchange::Status;
    use super::*;

    #[test]
    fn one_assertion_can_fail_in_two_ways() {
        let failed = |line: &str| {
            let mut pass = pass("FAIL");
            pass.tests[0].result =
                TestResult::Failed(TestError { marks: vec![1], lines: vec![line.into()], is_of_fixture: false });
            pass
        };
        let lost = &failed("0 != 1").tests[0];
        for (line, is_same) in [("0 != 1", true), ("2 != 1", false)] {
            assert_eq!(
                (failed(line).fails_like(lost), failed(line).fails_with_message_of(lost)),
                (true, is_same),
                "{line}"
            );
        }
    }

    /// Reads requests such as `GET/a=200` and `PUT/a?body=200`, waits in seconds such as `+5`, and the ends of tests: `ok` and `FAIL`.
    /// With `&ok` and `&FAIL`, a test overlaps with the one before.
    pub(crate) fn pass(text: &str) -> SuitePass {
        let (mut pass, mut now, mut start) = (SuitePass::default(), Duration::ZERO, (0, Duration::ZERO));
        for word in text.split_whitespace() {
            let seconds = |text: &str| Duration::from_secs(text.parse().unwrap());
            if let Some(wait) = word.strip_prefix('+') {
                now += seconds(wait);
            } else if let Some((name, result)) = word.split_once('=') {
                let (result, took) =
                    result.split_once('+').map_or((result, Duration::ZERO), |(it, s)| (it, seconds(s)));
                let status = match result {
                    "reset" => Status::Missing,
                    "done" | "LOADING" => Status::Done,
                    "error" => Status::Error,
                    "errors" => Status::Http(200),
                    code => Status::Http(code.parse().unwrap()),
                };
                let (name, body) = name.split_once('?').map_or((name, 0), |(it, body)| (it, sim::content_hash(body)));
                let (name, port) = (name.replace('_', " "), if name.contains('/') { 80 } else { 6379 });
                let reports_outage = ["errors", "LOADING"].contains(&result);
                now += took;
                pass.exchanges.push(Exchange {
                    is_write: name == "INCR" || name.starts_with('P'),
                    body,
                    status,
                    reports_outage,
                    port,
                    ended: now,
                    took,
                    ..Exchange::new(&name, &name)
                });
            } else {
                let error = TestError { marks: vec![1], ..TestError::default() };
                let earlier = pass.tests.last().filter(|_| word.starts_with('&'));
                pass.add(Test {
                    first_overlapping: earlier.map_or(pass.tests.len(), |it| it.first_overlapping),
                    leaves_request_open: false,
                    name: Some(pass.tests.len().to_string()),
                    result: if word.ends_with("ok") { TestResult::Passed } else { TestResult::Failed(error) },
                    exchanges: start.0..pass.exchanges.len(),
                    time: start.1..now,
                    abandoned: 0,
                    is_undisturbed: true,
                });
                start = (pass.exchanges.len(), now);
            }
        }
        let failure = text.contains("FAIL").then(String::new);
        let end =
            PassEnd { failure, is_killed: false, is_cut_short: false, took: now, silence: now, last_lines: Vec::new() };
        SuitePass { end: Some(end), ..pass }
    }
}
