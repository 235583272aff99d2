//! Writes the results of the tests and the end of each pass into the log.

use std::sync::atomic::Ordering;
use std::time::Duration;

use programs::supervision::reported::state;
use programs::vocabulary::Vocabulary;
use sim::{Io, content_hash};

use super::{SuiteSupervisor, refuse};
use crate::runners::Timing;
use crate::runners::result::TestResult;
use crate::suite::SUITE_FACT;
use crate::suite::SuiteContext;
use crate::suite::baseline::Baseline;
use crate::suite::connections::PATIENCE_MIN;
use crate::suite::early_end::has_shown_recovery;
use crate::suite::exchange::{Turn, describe};
use crate::suite::pass::{PassEnd, SuitePass, Test};
use crate::suite::trial::{self, Trial, TrialRun, TrialStep};

/// A runner prints the reason of a failure right after its name.
const REASON_WITHIN: Duration = Duration::from_millis(10);

impl SuiteSupervisor {
    pub(super) fn ending(&self, failure: Option<String>, is_killed: bool, io: &Io<'_, Vocabulary>) -> PassEnd {
        let (took, silence, last_lines) = (io.now().as_duration(), self.connections.silence, self.reader.last_lines());
        PassEnd { failure, is_killed, is_cut_short: false, took, silence, last_lines }
    }

    /// Takes the tests whose results the runner has printed.
    pub(super) fn take_tests(&mut self, io: &Io<'_, Vocabulary>) {
        for (name, result) in self.reader.take_results() {
            self.add_test(Some(name), result, Timing::AtOnce, io);
        }
        self.reason_until = self.reader.awaits_reason().then(|| io.now() + REASON_WITHIN);
        self.report_due(io);
    }

    /// Ends the wait for the reason of a failed test.
    pub(super) fn flush_tests(&mut self, io: &Io<'_, Vocabulary>) {
        if self.reason_until.is_some() {
            self.reader.flush();
            self.take_tests(io);
        }
    }

    /// Takes a test that has just ended.
    fn add_test(&mut self, name: Option<String>, result: TestResult, timing: Timing, io: &Io<'_, Vocabulary>) {
        let is_late = timing == Timing::Late;
        let (at, baseline, open) =
            (self.at.expect("a pass runs"), self.baseline.passed(), self.connections.open_since());
        let mut log = self.log.lock();
        let pass = &mut log.passes[at];
        pass.exchanges.extend_from_slice(self.connections.exchanges.get(pass.exchanges.len()..).unwrap_or_default());
        let (position, before) = (pass.tests.len(), pass.tests.last());
        let (first, start) =
            before.filter(|_| !is_late).map_or((0, Duration::ZERO), |it| (it.exchanges.end, it.time.end));
        let (exchanges, began) = (first..pass.exchanges.len(), pass.began);
        // A test without requests has no need of the server, or its runner prints several results at once. A stuck one is neither.
        let usual = baseline.as_ref().and_then(|it| Some((&it.first, *it.first.positions.get(&name)?)));
        let overlaps = usual.map_or(exchanges.is_empty(), |(calm, at)| calm.tests[at].first_overlapping < at);
        let overlapping = before.filter(|before| is_late || overlaps || before.leaves_request_open);
        let is_last = self.control.as_ref().is_some_and(|it| name.is_some() && it.until == Some((at, name.clone())));
        let test = Test {
            name,
            result,
            exchanges,
            time: start..io.now().as_duration(),
            first_overlapping: overlapping.map_or(position, |before| before.first_overlapping),
            leaves_request_open: open.iter().any(|since| since.as_duration() > start),
            abandoned: open.iter().filter(|since| io.now() - **since >= PATIENCE_MIN).count(),
            is_undisturbed: log.is_quiet_since(began + start),
        };
        log.passes[at].add(test);
        self.trial.iter().for_each(|trial| _ = trial.tests.fetch_add(1, Ordering::Relaxed));
        self.transcript.lock().tests += 1;
        // The migrations are over.
        if (at, position) == (0, 0) {
            SuiteSupervisor::request_snapshots(io);
        }
        let has_own_code = self.application.has_own_code();
        let may_leave = !is_late && self.control.is_none() && self.watch.is_none();
        self.has_verdict |= may_leave && baseline.is_some_and(|it| has_shown_recovery(&log, &it, has_own_code));
        drop(log);
        self.connections.turn = Turn { tests: position + 1, earlier: 0 };
        let incident = SuiteContext::of(io.shared()).incident.clone().filter(|it| (it.pass, it.test) == (at, position));
        self.due = self.due.take().or(incident);
        if is_last {
            sim::halt();
        }
    }

    /// `failure` is a sentence without its subject.
    pub(super) fn end(&mut self, failure: Option<String>, is_killed: bool, io: &mut Io<'_, Vocabulary>) {
        self.connections.finish(io.now());
        let (tests, timing) = self.reader.finish();
        for (name, result) in tests {
            self.add_test(Some(name), result, timing, io);
        }
        self.reason_until = None;
        let failure = failure.or_else(|| self.early_exit());
        let (is_empty, failed) =
            self.with_pass(|it| (it.tests.is_empty(), it.failed_tests().next().map(|it| it.1.clone())));
        let quote = match (&failure, failed.as_ref().and_then(Test::error)) {
            (Some(_), Some(error)) if !is_killed => error.quote(),
            (Some(failure), _) => {
                self.marks.insert(content_hash(failure));
                let error = self.reader.error_of_command(failure);
                let quote = if is_killed { String::new() } else { error.quote() };
                self.add_test(None, TestResult::Failed(error), Timing::AtOnce, io);
                quote
            }
            (None, _) if is_empty => {
                self.add_test(None, TestResult::Passed, Timing::Late, io);
                String::new()
            }
            (None, _) => String::new(),
        };
        let (end, marks) = (self.ending(failure.map(|it| it + &quote), is_killed, io), std::mem::take(&mut self.marks));
        let unreadable = self.reader.unreadable.take();
        self.with_pass(|pass| (pass.end, pass.marks, pass.unreadable) = (Some(end), marks, unreadable));
        let at = self.at.take().expect("a pass runs");
        if self.control.as_ref().and_then(|control| control.until.as_ref()).is_some_and(|(last, _)| *last <= at) {
            sim::halt();
        }
        match &self.trial {
            Some(trial) => self.conclude_trial(trial, io),
            None => {
                self.conclude(at, io);
                self.end_early(true, io);
            }
        }
    }

    /// Returns the failure of a pass that has exited with 0 before its last test, as a sentence without its subject.
    fn early_exit(&self) -> Option<String> {
        let baseline = self.baseline.passed().filter(|_| self.trial.is_none())?;
        let missing = self.with_pass(|pass| baseline.missing_test(pass))?;
        Some(format!("exited with 0, but without a result for {missing:?}"))
    }

    fn conclude_trial(&self, trial: &TrialRun, io: &mut Io<'_, Vocabulary>) {
        SuiteSupervisor::request_snapshots(io);
        let log = self.log.lock();
        if let [first] = &log.passes[..]
            && self.has_run_no_test(first)
        {
            let output = first.end.clone().expect("the pass has ended").last_lines;
            drop(log);
            refuse(&self.suite, &trial.result, "ran no test", output)
        }
        let baseline = match trial::step(&log.passes, trial.is_short) {
            TrialStep::Repeat | TrialStep::RepeatOnNewDisk => return,
            TrialStep::Accept(repetition) => {
                Baseline::new(log.passes[0].clone(), &self.transcript.lock().calls, repetition.map(|it| *it))
            }
            TrialStep::Refuse => {
                let end = log.passes[0].end.clone().expect("the pass has ended");
                drop(log);
                refuse(&self.suite, &trial.result, &end.failure.unwrap_or_default(), end.last_lines)
            }
        };
        drop(log);
        for line in trial::describe(&baseline) {
            state(SUITE_FACT, 0, format_args!("{line}"), io);
        }
        trial.result.set(Trial::Passed(baseline.into()));
        self.surroundings.finish(io);
    }

    /// Whether a pass has succeeded without a test.
    fn has_run_no_test(&self, pass: &SuitePass) -> bool {
        // Requests prove that a runner has tests which it does not count, as cargo has with `harness = false`.
        let is_idle = self.reader.has_counted_none() && pass.exchanges.is_empty();
        !pass.has_failed() && (is_idle || pass.tests.iter().all(|it| it.result == TestResult::Skipped))
    }

    fn conclude(&self, at: usize, io: &mut Io<'_, Vocabulary>) {
        let (baseline, mut log) = (self.baseline(), self.log.lock());
        let (pass, tries) = (&log.passes[at], log.final_passes().count());
        let failure = pass.end.as_ref().and_then(|end| end.failure.clone());
        if !pass.is_final {
            let words = failure.map_or("passed the suite".to_owned(), |it| format!("ran the suite, which {it}"));
            drop(log);
            return state(SUITE_FACT, 0, format_args!("{words}"), io);
        }
        let regression = baseline.regressions(pass).first().copied();
        let problem = match regression {
            None if !baseline.skips_most_requests(pass) => None,
            None => Some("it last skipped most of its requests".to_owned()),
            Some(test) => {
                let unusual = baseline.first_unusual(pass, test).map(describe).unwrap_or_default();
                let own = match (&test.name, test.error()) {
                    (Some(name), None) => format!("skipped {name:?}"),
                    (Some(_), Some(error)) => format!("failed{}", error.quote()),
                    (None, _) => failure.clone().unwrap_or_default(),
                };
                Some(format!("{unusual}it last {own}"))
            }
        };
        log.is_suite_missing = problem.is_some();
        drop(log);
        match problem {
            None if failure.is_some() => self.finish("failed only as it does without faults", io),
            None => self.finish("passed after the heal", io),
            Some(problem) => {
                let text =
                    format!("the suite on {} passed without faults, but failed {tries} times ({problem})", io.id());
                self.surroundings.set_missing(text, io);
            }
        }
    }

    /// Lets the host end the run at the incident that its case waits for.
    pub(super) fn report_due(&mut self, io: &Io<'_, Vocabulary>) {
        if let Some(incident) = self.due.take() {
            programs::host::errors::report_of_suite(incident.error.clone(), io);
        }
    }
}
