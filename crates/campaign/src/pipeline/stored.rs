//! Runs the stored cases of a campaign.

use std::io::{self, Write};
use std::path::{Path, PathBuf};

use super::{Cause, Findings, HandledFailure, Pipeline, Problem, Progress, Rules, Standing};
use crate::corpus::{self, CaseStatus};
use crate::run::{Expect, Failure, StoredCase};
use crate::scenario::Scenario;
use crate::story::FailureReport;

/// The result of a stored case.
pub(crate) struct StoredResult {
    pub(crate) scenario: String,
    pub(crate) path: PathBuf,
    pub(crate) should_pass: bool,
    /// Whether it shows its known failure.
    pub(crate) is_known: bool,
    /// An unexpected failure.
    pub(crate) failure: Option<HandledFailure>,
}

impl Pipeline<'_> {
    pub(super) fn run_corpus(&self, scenario: &Scenario, findings: &mut Findings<'_>) {
        let paths = corpus::list(&self.place.corpus, scenario.name()).unwrap_or_else(|error| {
            let folder = self.place.corpus.join(scenario.name());
            self.add(Problem::of(scenario, Cause::Unlisted { folder, error }), findings);
            Vec::new()
        });
        let all = paths.len();
        for (done, path) in paths.into_iter().enumerate() {
            // The display ends at once, because the run may print a line.
            self.printer.progress()(Progress::Stored { scenario: scenario.name(), done, all });
            match corpus::read(&path) {
                Ok(stored) => match corpus::skipped(scenario, &stored) {
                    // A test runner would hide the line of `eprintln!`, because the test passes.
                    Some(reason) => _ = writeln!(io::stderr(), "sim: {}: {reason}", self.place.shown(&path).display()),
                    None => self.run_stored(scenario, &path, stored, findings),
                },
                Err(unreadable) => self.add(Problem::of(scenario, Cause::Unreadable(unreadable)), findings),
            }
            if self.is_test() && self.is_over(scenario, findings) {
                break;
            }
        }
    }

    /// Runs one stored case, and adds its result or its problem.
    pub(crate) fn run_stored(
        &self,
        scenario: &Scenario,
        path: &Path,
        mut stored: StoredCase,
        findings: &mut Findings<'_>,
    ) {
        stored.case.ignored_properties.extend(scenario.own(&self.campaign.ignored_properties));
        let (case, should_pass) = (self.place.shown(path).to_owned(), stored.expect == Expect::Pass);
        let judged = match corpus::judge(&self.runs(scenario), &stored) {
            CaseStatus::AsExpected { known } => Ok((known, None)),
            CaseStatus::Failed(failure) => Ok((false, Some(self.stored_failure(scenario, path, &stored, *failure)))),
            CaseStatus::Stale(reason) => Err(Cause::Stale { case, reason }),
            CaseStatus::Undecided(reason) => Err(Cause::UndecidedCase { case, reason }),
            CaseStatus::Bug(reason) => Err(Cause::BugInCase { case, reason }),
        };
        match judged {
            Ok((is_known, failure)) => {
                // A case with an accepted failure neither passes nor documents anything.
                let (should_pass, is_known) = (should_pass && !is_known, is_known && !should_pass);
                let (scenario, path) = (scenario.name().to_owned(), path.to_owned());
                findings.stored.push(StoredResult { scenario, path, should_pass, is_known, failure });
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
            is_same.then(|| self.stored_failure(scenario, &path, &stored, today))
        };
        let earlier = [&self.place.corpus, &self.place.scratch].into_iter().find_map(shrunk_before);
        earlier.unwrap_or_else(|| self.store(scenario, failure, None, self.shrink_time))
    }

    fn stored_failure(
        &self,
        scenario: &Scenario,
        path: &Path,
        stored: &StoredCase,
        failure: Failure,
    ) -> HandledFailure {
        let found = Some(corpus::history(stored));
        if let Rules::Test { shrinks_stored: true, .. } = self.rules {
            // The case should pass, so no document excuses its failure.
            return HandledFailure {
                standing: Standing::New,
                ..self.store(scenario, failure, found, self.shrink_time)
            };
        }
        let runs = self.runs(scenario);
        let replay = self.printer.replay_case(path, &scenario.own(&self.campaign.ignored_properties));
        let failure = failure.confirmed(&runs);
        let report = FailureReport::of(&runs, &failure, found.clone(), &replay);
        let mut handled = self.handled(failure, Ok(path.to_owned()), replay, found, report).with_needs(&runs, None);
        if let Some(first_seen) = self.previous.first_seen(scenario.name(), path) {
            handled.date_back(first_seen);
        }
        handled
    }
}
