//! Runs the stored cases of a campaign.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::Duration;

use sim::{INSTRUMENTED, Outcome, is_instrumented};

use super::effort::Effort;
use super::lines::found_line;
use super::seeds::run_time;
use super::{Cause, Findings, HandledFailure, Pipeline, Problem, Rules, Standing, share};
use crate::corpus::search::{ACCEPTED, FoundAgain, PassedCase, Search, Verdict};
use crate::corpus::{self, CaseStatus};
use crate::environment::wall::Stopwatch;
use crate::environment::{Abandoned, within};
use crate::run::Failure;
use crate::run::failure::accepted;
use crate::scenario::Scenario;
use crate::stored::{Expect, StoredCase};

/// A quick round has no `--time`. Its searches may take the time of the round, divided by this number.
const QUICK_SHARE: u32 = 4;

/// A test runs after each edit, and most edits change the digests. So its searches share these events, of which each gets a minimum.
const TEST_EVENTS: u64 = 500_000;
const TEST_EVENTS_MIN: u64 = 100_000;

/// The result of a stored case.
pub(crate) struct StoredResult {
    pub(crate) scenario: String,
    pub(crate) path: PathBuf,
    pub(crate) should_pass: bool,
    /// The signature of its known failure, if it shows that, and only a shrunk case can be compared with it.
    pub(crate) known: Option<String>,
    /// Its accepted finding, if it has one.
    pub(crate) accepted: Option<Accepted>,
    /// An unexpected failure.
    pub(crate) failure: Option<HandledFailure>,
}

/// The finding of a stored case that the user has accepted.
pub(crate) struct Accepted {
    pub(crate) reason: String,
    /// Whether the case has run to its end without the failure.
    pub(crate) has_passed: bool,
}

impl Pipeline<'_> {
    /// Runs the stored cases of a scenario. Returns those that no longer fail.
    pub(super) fn run_corpus<'a>(&'a self, scenario: &'a Scenario, findings: &mut Findings<'_>) -> Vec<PassedCase<'a>> {
        let paths = corpus::list(&self.place.corpus, scenario.name()).unwrap_or_else(|error| {
            let folder = self.place.corpus.join(scenario.name());
            self.add(Problem::of(scenario, Cause::Unlisted { folder, error }), findings);
            Vec::new()
        });
        let (all, progress) = (paths.len(), self.watchdog.progress());
        let text = |done| format!("{}: {done} of {all} stored cases", scenario.name());
        let (phase, mut passing) = (progress.phase(text(0)), Vec::new());
        for (done, path) in paths.into_iter().enumerate().take_while(|_| !self.stop.load(Ordering::Relaxed)) {
            phase.update(|| text(done));
            match corpus::read(&path) {
                Ok(stored) if self.is_test() && needs_probes(scenario, &stored) => {
                    let case = self.place.shown(&path).display();
                    progress.print(&format!(
                        "{case}: `cargo test` builds no probes, so `cargo squall fuzz` runs this case"
                    ));
                }
                Ok(stored) => passing.extend(self.judge_stored(scenario, &path, stored, findings)),
                Err(unreadable) => self.add(Problem::of(scenario, Cause::Unreadable(unreadable)), findings),
            }
            if self.is_test() && self.is_over(scenario, findings) {
                break;
            }
        }
        passing
    }

    /// Runs one stored case, with the whole search if it no longer fails, and adds its result or its problem.
    pub(crate) fn run_stored(&self, scenario: &Scenario, path: &Path, stored: StoredCase, findings: &mut Findings<'_>) {
        if let Some(case) = self.judge_stored(scenario, path, stored, findings) {
            self.add_verdict(&case, self.search(None).run(&case), findings);
        }
    }

    /// Searches for the failures of these cases. The searches have their own time budget, so they take no time from the fresh seeds.
    pub(super) fn search_for_failures(&self, mut cases: Vec<PassedCase<'_>>, findings: &mut Findings<'_>) {
        // An expected or accepted failure changes no verdict, wherever it is now.
        cases.retain(|case| case.stored.expect == Expect::Pass);
        let of_round =
            || findings.scenarios.iter().map(|result| result.report.wall_time).sum::<Duration>() / QUICK_SHARE;
        let (time, started) = (self.campaign.time.or(self.campaign.is_quick.then(of_round)), Stopwatch::start());
        let events = self.is_test().then(|| (TEST_EVENTS / cases.len().max(1) as u64).max(TEST_EVENTS_MIN));
        for (left, case) in (1..=cases.len()).rev().zip(cases) {
            if self.is_over(case.runs.scenario, findings) {
                continue;
            }
            // The case of another command has a scenario of its own, about which the campaign says nothing.
            let own = findings.scenarios.iter().find(|result| std::ptr::eq(result.scenario, case.runs.scenario));
            // A campaign without some kinds of fault may lack those of the case.
            let own = own.filter(|_| self.campaign.expansion.without.is_empty());
            let search = Search { events, ..self.search(share(time, started.elapsed(), left)) };
            if let Some(verdict) = search.finish(&case, own.map(|result| &result.report)) {
                self.add_verdict(&case, verdict, findings);
            }
        }
    }

    fn search(&self, time: Option<Duration>) -> Search<'_> {
        let Pipeline { place, seed_time, stop, shrink_time, .. } = *self;
        Search { place, jobs: self.campaign.jobs, shrinking: shrink_time, seed_time, time, events: None, stop }
    }

    fn add_verdict(
        &self,
        PassedCase { runs, path, .. }: &PassedCase<'_>,
        verdict: Verdict,
        findings: &mut Findings<'_>,
    ) {
        let (case, progress) = (self.place.shown(path).to_owned(), self.watchdog.progress());
        let at =
            findings.stored.iter().position(|result| result.path == *path).expect("a case that passes has a result");
        match verdict {
            Verdict::NotFound(tried) => progress.print(&format!("{}: this case now passes: {tried}", case.display())),
            Verdict::Accepted => progress.print(&format!("{}: {ACCEPTED}", case.display())),
            Verdict::Found(again) if again.is_expected => progress.print(&format!("{}, as expected", again.origin())),
            Verdict::Found(again) => findings.stored[at].failure = Some(self.moved_failure(runs.scenario, *again)),
            Verdict::Undecided(reason) => {
                findings.stored.remove(at);
                self.add(Problem::of(runs.scenario, Cause::UndecidedCase { case, reason }), findings);
            }
        }
    }

    /// Runs one stored case, and adds its result or its problem. Returns it if it no longer fails.
    fn judge_stored<'a>(
        &'a self,
        scenario: &'a Scenario,
        path: &Path,
        mut stored: StoredCase,
        findings: &mut Findings<'_>,
    ) -> Option<PassedCase<'a>> {
        stored.case.ignored_properties.extend(scenario.own(&self.campaign.ignored_properties));
        let (case, should_pass) = (self.place.shown(path).to_owned(), stored.expect == Expect::Pass);
        let scenario = match corpus::scenario_of(&self.place.corpus, scenario, &stored) {
            Ok(scenario) => scenario,
            Err(_) if self.stop.load(Ordering::Relaxed) => return None,
            Err(error) => {
                self.add(Problem::of(scenario, Cause::Stale { case, reason: error.to_string() }), findings);
                return None;
            }
        };
        let (runs, run_time) = (self.runs(scenario), run_time(self.seed_time, self.campaign.time));
        let started = Stopwatch::start();
        let (status, outcome) = match within(move |age| age >= run_time, || corpus::judge(&runs, &mut stored)) {
            Ok(judged) => judged,
            Err(Abandoned { is_interrupted: true, .. }) => return None,
            Err(Abandoned { reason, .. }) => (CaseStatus::Undecided(reason), None),
        };
        let violation = outcome.as_ref().and_then(Outcome::violation).map(|violation| violation.signature.clone());
        let is_covered = outcome
            .as_ref()
            .is_some_and(|outcome| accepted(scenario, &stored.case, stored.swept_fault, outcome).is_some());
        let has_passed = outcome.is_some() && violation.is_none() && !matches!(status, CaseStatus::AsExpected { .. });
        let reason = stored.expect.finding().filter(|_| !matches!(status, CaseStatus::Failed(_)));
        let accepted = reason.map(|reason| Accepted { reason: reason.to_owned(), has_passed });
        let passed = outcome.filter(|_| status == CaseStatus::NoLongerFails).map(|outcome| PassedCase {
            runs,
            path: path.to_owned(),
            stored: stored.clone(),
            outcome,
            took: started.elapsed(),
        });
        let judged = match status {
            CaseStatus::NoLongerFails => Ok((false, None)),
            CaseStatus::AsExpected { known } => Ok((known, None)),
            CaseStatus::Failed(failure) => {
                self.announce(scenario, &failure, path);
                let key = failure.key();
                let own = findings.failures().filter(|it| it.failure.stored.case.scenario == scenario.name());
                let mut alike = own.filter(|it| {
                    it.standing == Standing::New && (it.key.is_alike(&key) || it.failure.digest == failure.digest)
                });
                let effort = match self.effort(self.shrink_time) {
                    effort if !key.is_of_server() => effort.after_alike(alike.next().is_some()),
                    _ if alike.any(|it| it.key == key) => Effort::NoRun,
                    effort => effort,
                };
                Ok((false, Some(self.stored_failure(scenario, path, &stored, *failure, effort))))
            }
            // The fix of an accepted bug must not turn a campaign red.
            CaseStatus::Undecided(_) if has_passed && accepted.is_some() => Ok((false, None)),
            CaseStatus::Stale(reason) => Err(Cause::Stale { case, reason }),
            CaseStatus::Undecided(reason) => Err(Cause::UndecidedCase { case, reason }),
            CaseStatus::Error(error) => Err(Cause::BugInCase { case, error }),
        };
        match judged {
            Ok((is_known, failure)) => {
                // A case with an accepted failure neither passes nor documents anything.
                let (should_pass, is_known) = (should_pass && !is_known, is_known && !should_pass);
                let known = violation.filter(|_| is_known && !is_covered);
                let (scenario, path) = (scenario.name().to_owned(), path.to_owned());
                findings.stored.push(StoredResult { scenario, path, should_pass, known, accepted, failure });
            }
            Err(cause) => self.add(Problem::of(scenario, cause), findings),
        }
        passed
    }

    /// Handles the failure of a replayed seed. It is shrunk only if no shrunk case of this seed shows it.
    pub(crate) fn seed_failure(&self, scenario: &Scenario, failure: Failure) -> HandledFailure {
        let shrunk_before = |directory: &PathBuf| {
            let path = corpus::path(directory, &failure);
            let stored = corpus::read(&path).ok().filter(|stored| stored.shrunk.is_some())?;
            let today = self.runs(scenario).today(&stored)?;
            let is_same = today.seed() == failure.seed() && today.has_identity_of(&failure);
            is_same.then(|| self.stored_failure(scenario, &path, &stored, today, Effort::Full(None)))
        };
        let earlier = [&self.place.corpus, &self.place.scratch].into_iter().find_map(shrunk_before);
        earlier.unwrap_or_else(|| self.store(scenario, failure, None, self.effort(self.shrink_time), None))
    }

    /// Tells of a failure whose report waits for all seeds.
    fn announce(&self, scenario: &Scenario, failure: &Failure, path: &Path) {
        if self.goes_on(scenario) {
            self.watchdog.progress().print(&found_line(failure, self.place.shown(path).display()));
        }
    }

    fn moved_failure(&self, scenario: &Scenario, again: FoundAgain) -> HandledFailure {
        let (case, found, failure) = (again.write(self.folder_outside_of_corpus()), again.origin(), again.failure);
        case.iter().for_each(|path| self.announce(scenario, &failure, path));
        let replay = self.printer.replay_case(case.as_deref().unwrap_or(Path::new("case.json")), &BTreeSet::new());
        let explanation =
            Effort::Full(None).explain(&self.runs(scenario), &failure, None, None, Some(found.clone()), &replay);
        HandledFailure { was_stored: true, ..self.handled(failure, case, replay.to_string(), Some(found), explanation) }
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
                was_stored: true,
                ..self.store(scenario, failure, found, self.effort(self.shrink_time), None)
            };
        }
        let runs = self.runs(scenario);
        let replay = self.printer.replay_case(path, &scenario.own(&self.campaign.ignored_properties));
        let (failure, rerun) = effort.confirm(&runs, failure);
        let explanation = effort.explain(&runs, &failure, rerun, None, found.clone(), &replay);
        let mut handled = self.handled(failure, Ok(path.to_owned()), replay.to_string(), found, explanation);
        if let Some(first_seen) = self.previous.first_seen(scenario.name(), path) {
            handled.date_back(first_seen);
        }
        HandledFailure { was_stored: true, ..handled }
    }
}

/// Whether a case needs another build. As a stale case it would keep `cargo test` red for ever, even after the fix of its bug.
fn needs_probes(scenario: &Scenario, stored: &StoredCase) -> bool {
    stored.case.choices().any(|(name, _)| name == INSTRUMENTED) && !is_instrumented(scenario.spec())
}
