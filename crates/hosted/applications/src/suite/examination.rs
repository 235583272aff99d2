//! Examines each test that the faults of a run have reached, and makes the control runs that its verdict needs.

use std::sync::Arc;

use fault_sweep::tally::{Excuse, TestTally};
use sim::Time;

use super::baseline::{Baseline, flaky_note};
use super::controls::{Controls, Original};
use super::evidence::{Evidence, Suspect};
use super::incident::{SuiteIncident, Symptom};
use super::log::EarlyEnd;
use super::pass::{SuitePass, Test};
use super::recovery::{self, Recovery};
use super::verdict::{self, Circumstances, Control, ControlResult, Proof};
use crate::runners::result::TestResult;

/// The most control runs for the tests of one run.
const CONTROLS_MAX: usize = 8;

#[derive(Clone, Default)]
pub(super) struct SuiteVerdict {
    pub(super) tally: TestTally,
    pub(super) incident: Option<SuiteIncident>,
    pub(super) recovery: Recovery,
}

/// Judges the tests of one run.
pub(super) struct Examiner<'a> {
    pub(super) original: Original<'a>,
    pub(super) controls: Controls<'a>,
    /// Returns the baseline with further passes, which only a suspect is worth.
    pub(super) repeated: &'a dyn Fn() -> Option<Arc<Baseline>>,
    pub(super) first_fault: Time,
    /// The only incident that matters.
    pub(super) awaited: Option<u64>,
    pub(super) verdict: SuiteVerdict,
}

impl Examiner<'_> {
    pub(super) fn judge(mut self, misses_recovery: bool) -> SuiteVerdict {
        let Original { log, baseline, .. } = self.original;
        baseline.limits_of_repetition().into_iter().for_each(|note| self.verdict.tally.note(note));
        (0..log.passes.len()).filter(|at| !log.passes[*at].is_final).for_each(|at| self.judge_pass(at));
        if log.early_end == Some(EarlyEnd::Noticed) {
            self.verdict.tally.count(Some(Excuse::Noticed));
        }
        if misses_recovery && log.is_suite_missing {
            self.judge_recovery();
        }
        self.verdict
    }

    /// Judges the tests of a pass that has begun before the heal.
    fn judge_pass(&mut self, at: usize) {
        let Original { log, baseline, .. } = self.original;
        let (pass, evidence) = (&log.passes[at], Evidence::new(&log.passes, at, baseline));
        let stuck = evidence.stuck_after();
        for (position, test) in pass.tests.iter().enumerate() {
            let (start, end) = (pass.began + test.time.start, pass.began + test.time.end);
            let is_struck = log.strikes.iter().any(|it| it.item.point().is_some() && (start..end).contains(&it.time));
            let excuse = match (&test.result, &stuck) {
                (TestResult::Passed, _) if is_struck || evidence.is_disturbed(test) => None,
                (TestResult::Passed | TestResult::Skipped, _) => continue,
                // The whole run of this variant will judge the tests that have not even tried.
                _ if log.early_end == Some(EarlyEnd::Doubtful)
                    && stuck.is_none()
                    && pass.requests_of(test).is_empty() =>
                {
                    continue;
                }
                (_, Some((broken, later))) if later[0] == position => {
                    let suspect = Suspect { pass: at, test: position, breakage: None, has_leftovers: false };
                    self.examine(&suspect, |_| Symptom::Stuck { broken: *broken, tests: later.len() })
                }
                _ => match evidence.read(position) {
                    Err(Excuse::Leftovers) if end < self.first_fault => continue,
                    _ if end < self.first_fault => Some(Excuse::Flaky),
                    Err(excuse) => Some(excuse),
                    Ok(_) if self.has_failed_page(pass, test) => Some(Excuse::Told),
                    Ok(suspect) => self.examine(&suspect, |proof| Symptom::WrongResult(suspect.breakage, proof)),
                },
            };
            self.count(excuse);
            if excuse == Some(Excuse::Flaky) {
                self.verdict.tally.note(flaky_note(test.name.as_deref()));
            }
        }
    }

    /// Whether a fault has struck during a request of a test, which has then failed as pages do: without an error status.
    fn has_failed_page(&self, pass: &SuitePass, test: &Test) -> bool {
        let Original { log, baseline, .. } = self.original;
        baseline.failed_pages(pass, test).any(|exchange| {
            let wait = pass.began + (exchange.ended - exchange.took)..=pass.began + exchange.ended;
            log.strikes.iter().any(|strike| wait.contains(&strike.time))
        })
    }

    fn judge_recovery(&mut self) {
        self.verdict.recovery = recovery::decide(&self.original, &mut self.controls);
        match (self.verdict.recovery, self.original.log.final_passes().next_back()) {
            (Recovery::Excused(excuse), _) => self.count(Some(excuse)),
            (Recovery::Unexplained { test }, Some((last, _))) => {
                self.verdict.incident = self.incident(Symptom::NoRecovery, last, test).or(self.verdict.incident.take());
            }
            _ => {}
        }
    }

    fn count(&mut self, excuse: Option<Excuse>) {
        self.verdict.tally.count(excuse);
        if excuse == Some(Excuse::Loss) {
            self.original.lossy_databases().into_values().for_each(|note| self.verdict.tally.note(note));
        }
    }

    /// Returns the incident for a test, unless the run has one or waits for another.
    fn incident(&self, symptom: Symptom, at: usize, position: usize) -> Option<SuiteIncident> {
        let Original { application, suite, log, baseline, .. } = self.original;
        let incident = SuiteIncident::new(symptom, (at, position), &log.passes[at], application, suite, baseline);
        (self.verdict.incident.is_none() && self.awaited.is_none_or(|key| incident.error.key.matches(key)))
            .then_some(incident)
    }

    /// Makes the control runs for a suspect. Without an excuse, it is the incident of the run.
    fn examine(&mut self, suspect: &Suspect, symptom: impl Fn(Proof) -> Symptom) -> Option<Excuse> {
        // The key of an incident does not depend on its proof.
        let is_awaited = || self.incident(symptom(Proof::HiddenByServer), suspect.pass, suspect.test).is_some();
        if self.verdict.incident.is_some() || (self.awaited.is_some() && !is_awaited()) {
            return Some(Excuse::Unexamined);
        }
        let is_stuck = matches!(symptom(Proof::HiddenByServer), Symptom::Stuck { .. });
        let has_service = self.original.application.has_own_code() || self.original.restarts().next().is_some();
        let at_suite = self.original.log.strike_at_suite();
        let circumstances = Circumstances {
            loss: at_suite.filter(|strike| strike.item.lasts_ns.is_none()).map(|strike| strike.loss),
            has_leftovers: suspect.has_leftovers,
            breakage: suspect.breakage,
            may_lose_data: !is_stuck && !self.original.lossy_databases().is_empty(),
            may_hide_fault: is_stuck || (has_service && at_suite.is_none()),
            has_moved_time: self.original.has_moved_time(suspect),
        };
        let mut is_over_limit = false;
        let verdict = verdict::decide(circumstances, &mut |control| {
            self.result_of(control, suspect).unwrap_or_else(|| {
                is_over_limit = true;
                ControlResult::Missing
            })
        });
        match verdict {
            Ok(proof) => self.verdict.incident = self.incident(symptom(proof), suspect.pass, suspect.test),
            Err(_) if is_over_limit => return Some(Excuse::Unexamined),
            Err(excuse) => return Some(excuse),
        }
        None
    }

    /// Returns what a suspect does in a control run, or none if its run has had too many.
    fn result_of(&mut self, control: Control, suspect: &Suspect) -> Option<ControlResult> {
        let original = &self.original;
        let (pass, test) = (&original.log.passes[suspect.pass], &original.log.passes[suspect.pass].tests[suspect.test]);
        let run = match control {
            Control::EarlierBreaks(loss) => original.breaks_of(suspect, false, loss),
            Control::SameBreaks(loss) => original.breaks_of(suspect, true, loss),
            Control::Outage => original.outage(suspect, suspect.breakage?.last),
            Control::KeptData => original.kept_data(Some(suspect)),
            Control::OnlyTime => original.only_time(suspect),
            Control::Repetition => {
                let result = |it: Arc<Baseline>| {
                    if it.is_flaky(test) { ControlResult::FailedAlike } else { ControlResult::Passed }
                };
                return Some((self.repeated)().map_or(ControlResult::Missing, result));
            }
        };
        if self.controls.count() >= CONTROLS_MAX && !self.controls.has_made(&run) {
            return None;
        }
        let copies = self.controls.run(run);
        let Some(copy) = copies.get(suspect.pass) else { return Some(ControlResult::Missing) };
        let passes = Vec::from_iter(0..=suspect.pass);
        // With a break of its own, the suspect may be the test that has failed first among those that share it.
        let earlier = if suspect.breakage.is_some() { test.first_overlapping } else { suspect.test };
        let mut group = pass.tests[test.first_overlapping..=pass.last_overlapping(suspect.test)].iter();
        let still_fails = |other: &Test| other.error().is_some() && result_in(copy, other) != ControlResult::Passed;
        Some(match (control, result_in(copy, test)) {
            (_, ControlResult::Missing) => ControlResult::Missing,
            (Control::EarlierBreaks(_), _) if original.baseline.repeats_failure(copy, pass, test) => {
                ControlResult::FailedAlike
            }
            (Control::EarlierBreaks(_), ControlResult::FailedAlike) => ControlResult::FailedOtherwise,
            (Control::EarlierBreaks(_), _) if !original.has_same_failures(&passes, earlier, &copies) => {
                ControlResult::Unrepeated
            }
            // The resets that stand in for a restart can fail the same assertion in a way of their own.
            (Control::KeptData, ControlResult::FailedAlike) if !copy.fails_with_message_of(test) => {
                ControlResult::FailedOtherwise
            }
            // Another test has reported the error, and the suspect has only missed its write or met its leftovers.
            (Control::SameBreaks(_), ControlResult::Passed) if group.any(still_fails) => ControlResult::FailedOtherwise,
            (_, result) => result,
        })
    }
}

/// Returns what a failed test does in another pass. A failed hook of Mocha has a name that no passing run prints.
fn result_in(pass: &SuitePass, test: &Test) -> ControlResult {
    let end = pass.end.as_ref().filter(|end| !end.is_killed && !end.is_cut_short);
    match pass.test_named(test.name.as_deref()).map(|same| &same.result) {
        _ if test.name.is_none() && end.is_none() => ControlResult::Missing,
        _ if pass.fails_like(test) => ControlResult::FailedAlike,
        Some(TestResult::Failed(_)) => ControlResult::FailedOtherwise,
        Some(TestResult::Passed) => ControlResult::Passed,
        None if end.is_some_and(|end| end.failure.is_none()) => ControlResult::Passed,
        Some(TestResult::Skipped) | None => ControlResult::Missing,
    }
}
