//! Runs the stored cases of a campaign.

use std::path::{Path, PathBuf};

use super::super::Exit;
use super::super::replay::ignoring;
use super::Fuzzing;
use super::handle::{HandledFailure, Standing};
use crate::corpus::{self, CaseStatus, Unreadable};
use crate::run::{Expect, Failure, StoredCase};
use crate::scenario::Scenario;
use crate::story::FailureReport;

/// A stored case that should pass.
pub(super) struct StoredResult {
    pub(super) scenario: String,
    pub(super) path: PathBuf,
    pub(super) failure: Option<HandledFailure>,
}

impl Fuzzing<'_> {
    pub(super) fn run_corpus(&mut self, scenario: &Scenario) {
        match corpus::list(&self.context.place.corpus, scenario.name()) {
            Ok(paths) => paths.into_iter().for_each(|path| self.run_stored(scenario, path)),
            Err(error) => self.corpus_problem(scenario, Exit::Corpus, format!("{}: {error}", scenario.name())),
        }
    }

    fn run_stored(&mut self, scenario: &Scenario, path: PathBuf) {
        let shown = self.context.place.shown(&path).to_owned();
        let mut stored = match corpus::read(&path) {
            Ok(stored) => stored,
            Err(unreadable) => {
                return self.corpus_problem(
                    scenario,
                    Exit::Corpus,
                    Unreadable { path: shown, ..unreadable }.to_string(),
                );
            }
        };
        stored.case.ignored_properties.extend(scenario.own(&self.campaign.ignored_properties));
        let (name, shown) = (scenario.name().to_owned(), shown.display());
        match corpus::judge(&self.runs(scenario), &stored) {
            CaseStatus::AsExpected { known: false } if stored.expect == Expect::Pass => {
                self.stored.push(StoredResult { scenario: name, path, failure: None });
            }
            CaseStatus::AsExpected { known: false } => {}
            CaseStatus::AsExpected { known: true } => drop(self.known_in.insert(name)),
            CaseStatus::Failed(failure) => {
                let failure = Some(self.stored_failure(scenario, &path, &stored, *failure));
                self.stored.push(StoredResult { scenario: name, path, failure });
            }
            CaseStatus::Stale(reason) => {
                self.corpus_problem(scenario, Exit::Corpus, format!("STALE {shown}: {reason}"))
            }
            CaseStatus::Undecided(reason) => {
                self.corpus_problem(scenario, Exit::Undecided, format!("UNDECIDED {shown}: {reason}"));
            }
            CaseStatus::Bug(message) => self.corpus_problem(scenario, Exit::Bug, format!("{shown}: {message}")),
        }
    }

    fn stored_failure(
        &self,
        scenario: &Scenario,
        path: &Path,
        stored: &StoredCase,
        failure: Failure,
    ) -> HandledFailure {
        let runs = self.runs(scenario);
        let replay = self.context.replay_line(path) + &ignoring(&scenario.own(&self.campaign.ignored_properties));
        let failure = failure.confirmed(&runs);
        let base = self.campaign.base.to_string();
        let first_seen = self.previous.first_seen(scenario.name(), path).unwrap_or(&base).to_owned();
        let report = FailureReport::of(&runs, &failure, Some(corpus::history(stored)), &replay);
        let mut handled = HandledFailure {
            seed: failure.seed(),
            failure,
            case: Some(path.to_owned()),
            replay,
            hits: 1,
            standing: Standing::New,
            first_seen,
            histories: Vec::new(),
            printed: format!("\n{report}"),
        };
        handled.age_in(&base);
        handled
    }

    fn corpus_problem(&mut self, scenario: &Scenario, exit: Exit, line: String) {
        eprintln!("sim: {line}");
        self.add_problem(scenario.name(), exit, line);
    }
}
