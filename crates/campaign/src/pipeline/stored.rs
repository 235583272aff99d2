//! Runs the stored cases of a campaign.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::effort::Effort;
use super::likeness::Likeness;
use super::lines::found_line;
use super::provisional::Provisional;
use super::seeds::run_time;
use super::{Cause, Findings, HandledFailure, Pipeline, Problem, Rules, Standing, share};
use crate::corpus::variations::{Variations, Varied, Verdict};
use crate::corpus::{self, CaseStatus};
use crate::environment::wall::Stopwatch;
use crate::environment::{Abandoned, within};
use crate::run::{Expect, Failure, StoredCase};
use crate::scenario::Scenario;

/// The result of a stored case.
pub(crate) struct StoredResult {
    pub(crate) scenario: String,
    pub(crate) path: PathBuf,
    pub(crate) should_pass: bool,
    /// The signature of its known failure, if it shows that.
    pub(crate) known: Option<String>,
    /// An unexpected failure.
    pub(crate) failure: Option<HandledFailure>,
}

impl Pipeline<'_> {
    /// Runs the stored cases of a scenario. Their variations share the `time`.
    pub(super) fn run_corpus(&self, scenario: &Scenario, time: Option<Duration>, findings: &mut Findings<'_>) {
        let paths = corpus::list(&self.place.corpus, scenario.name()).unwrap_or_else(|error| {
            let folder = self.place.corpus.join(scenario.name());
            self.add(Problem::of(scenario, Cause::Unlisted { folder, error }), findings);
            Vec::new()
        });
        let (all, progress) = (paths.len(), self.watchdog.progress());
        let text = |done| format!("{}: {done} of {all} stored cases", scenario.name());
        let (phase, started) = (progress.phase(text(0)), Stopwatch::start());
        for (done, path) in paths.into_iter().enumerate().take_while(|_| !self.stop.load(Ordering::Relaxed)) {
            phase.update(|| text(done));
            match corpus::read(&path) {
                Ok(stored) => match corpus::skipped(scenario, &stored) {
                    Some(reason) => progress.print(&format!("{}: {reason}", self.place.shown(&path).display())),
                    None => {
                        self.run_stored(scenario, &path, stored, share(time, started.elapsed(), all - done), findings)
                    }
                },
                Err(unreadable) => self.add(Problem::of(scenario, Cause::Unreadable(unreadable)), findings),
            }
            if self.is_test() && self.is_over(scenario, findings) {
                break;
            }
        }
    }

    /// Runs one stored case, and adds its result or its problem. No variation starts after the `time`.
    pub(crate) fn run_stored(
        &self,
        scenario: &Scenario,
        path: &Path,
        mut stored: StoredCase,
        time: Option<Duration>,
        findings: &mut Findings<'_>,
    ) {
        stored.case.ignored_properties.extend(scenario.own(&self.campaign.ignored_properties));
        let (case, should_pass) = (self.place.shown(path).to_owned(), stored.expect == Expect::Pass);
        let (runs, run_time) = (self.runs(scenario), run_time(self.seed_time, self.campaign.time));
        let started = Stopwatch::start();
        let (status, outcome) = match within(move |age| age >= run_time, || corpus::judge(&runs, &stored)) {
            Ok(judged) => judged,
            Err(Abandoned { is_interrupted: true, .. }) => return,
            Err(Abandoned { reason, .. }) => (CaseStatus::Undecided(reason), None),
        };
        let (took, seed_time) = (started.elapsed(), self.seed_time);
        let vary = |outcome| Variations { runs, stored: &stored, outcome, took, seed_time, time, stop: self.stop };
        let verdict = outcome.as_ref().map_or(Verdict::Clean, |outcome| vary(outcome).search(path, self.place));
        let (status, varied) = verdict.with_status(status);
        let judged = match status {
            _ if let Some(varied) = varied => Ok((false, Some(self.varied_failure(scenario, varied)))),
            CaseStatus::AsExpected { known } => Ok((known, None)),
            CaseStatus::Failed(failure) => {
                self.announce(scenario, &failure, path);
                let likeness = Likeness::of(&failure);
                let has_report = findings.failures().any(|it| it.standing == Standing::New && it.likeness == likeness);
                let effort = self.effort(self.shrink_time).after_alike(has_report);
                Ok((false, Some(self.stored_failure(scenario, path, &stored, *failure, effort))))
            }
            CaseStatus::Stale(reason) => Err(Cause::Stale { case, reason }),
            CaseStatus::Undecided(reason) => Err(Cause::UndecidedCase { case, reason }),
            CaseStatus::Bug(reason) => Err(Cause::BugInCase { case, reason }),
        };
        match judged {
            Ok((is_known, failure)) => {
                // A case with an accepted failure neither passes nor documents anything.
                let (should_pass, is_known) = (should_pass && !is_known, is_known && !should_pass);
                let violation = outcome.as_ref().and_then(|outcome| outcome.violation());
                let known = violation.filter(|_| is_known).map(|violation| violation.signature.clone());
                let (scenario, path) = (scenario.name().to_owned(), path.to_owned());
                findings.stored.push(StoredResult { scenario, path, should_pass, known, failure });
            }
            Err(cause) => self.add(Problem::of(scenario, cause), findings),
        }
    }

    /// Handles the failure of a replayed seed. It is shrunk only if no shrunk case of this seed shows it.
    pub(crate) fn seed_failure(&self, scenario: &Scenario, failure: Failure) -> HandledFailure {
        let shrunk_before = |directory: &PathBuf| {
            let path = corpus::path(directory, &failure);
            let stored = corpus::read(&path).ok().filter(|stored| stored.shrunk.is_some())?;
            let today = self.runs(scenario).today(&stored)?;
            let is_same = today.seed() == failure.seed() && today.shows(&failure.signature, &failure.identity);
            is_same.then(|| self.stored_failure(scenario, &path, &stored, today, Effort::Full(None)))
        };
        let earlier = [&self.place.corpus, &self.place.scratch].into_iter().find_map(shrunk_before);
        earlier.unwrap_or_else(|| {
            self.store(scenario, failure, None, self.effort(self.shrink_time), &Provisional::default())
        })
    }

    /// Tells of a failure whose report waits for all seeds.
    fn announce(&self, scenario: &Scenario, failure: &Failure, path: &Path) {
        if self.goes_on(scenario) {
            self.watchdog.progress().print(&found_line(failure, self.place.shown(path).display()));
        }
    }

    fn varied_failure(&self, scenario: &Scenario, Varied { failure, found, case }: Varied) -> HandledFailure {
        case.iter().for_each(|path| self.announce(scenario, &failure, path));
        let replay = self.printer.replay_case(case.as_deref().unwrap_or(Path::new("case.json")), &BTreeSet::new());
        let explanation =
            Effort::Full(None).explain(&self.runs(scenario), &failure, None, None, Some(found.clone()), &replay);
        self.handled(failure, case, replay, Some(found), explanation)
    }

    fn stored_failure(
        &self,
        scenario: &Scenario,
        path: &Path,
        stored: &StoredCase,
        failure: Failure,
        effort: Effort,
    ) -> HandledFailure {
        let found = Some(corpus::history(stored));
        if let Rules::Test { shrinks_stored: true, .. } = self.rules {
            // The case should pass, so no document excuses its failure.
            return HandledFailure {
                standing: Standing::New,
                ..self.store(scenario, failure, found, self.effort(self.shrink_time), &Provisional::default())
            };
        }
        let runs = self.runs(scenario);
        let replay = self.printer.replay_case(path, &scenario.own(&self.campaign.ignored_properties));
        let (failure, rerun) = effort.confirm(&runs, failure);
        let explanation = effort.explain(&runs, &failure, rerun, None, found.clone(), &replay);
        let mut handled = self.handled(failure, Ok(path.to_owned()), replay, found, explanation);
        if let Some(first_seen) = self.previous.first_seen(scenario.name(), path) {
            handled.date_back(first_seen);
        }
        handled
    }
}
