//! The command `accept` marks failing cases and gaps as known.

use std::fs;
use std::path::{Path, PathBuf};

use super::args::Accept;
use super::{CommandResult, Context, Error, Exit};
use crate::corpus::search::{PassedCase, Verdict};
use crate::corpus::store::unused;
use crate::corpus::{self, CaseStatus};
use crate::environment::file;
use crate::environment::wall::Stopwatch;
use crate::expected::Expected;
use crate::health_check::HealthCheck;
use crate::report::Warning;
use crate::run::{Failure, Runs};
use crate::scenario::Scenario;
use crate::secrets::masked;
use crate::stored::Expect;
use crate::text::plain;

impl Context<'_> {
    pub(super) fn accept(&self, arguments: &Accept) -> CommandResult {
        // Run the cases first, so that a wrong argument changes no file.
        let failing = match (&arguments.cases[..], &arguments.gaps[..]) {
            ([], []) => self.failing_stored_cases()?,
            (cases, _) => self.failing_cases(cases)?,
        };
        if !arguments.gaps.is_empty() {
            self.accept_gaps(arguments)?;
        }
        for (path, failure) in failing {
            self.accept_case(&path, failure, &arguments.reason)?;
        }
        Ok(Exit::Clean)
    }

    /// Whether the arguments name a case or a gap of this test program. Without names, each program is meant.
    pub(super) fn accept_concerns(&self, Accept { cases, gaps, scenario, .. }: &Accept) -> bool {
        let has_gaps = !gaps.is_empty() && scenario.as_ref().is_none_or(|name| self.scenario(name).is_ok());
        has_gaps || cases.iter().any(|case| !self.is_elsewhere(case)) || cases.len() + gaps.len() == 0
    }

    fn is_elsewhere(&self, case: &Path) -> bool {
        let is_foreign = corpus::read(&self.resolve(case)).is_ok_and(|it| self.scenario(&it.case.scenario).is_err());
        is_foreign && self.program.host.is_some()
    }

    fn failing_stored_cases(&self) -> Result<Vec<(PathBuf, Failure)>, Error> {
        let mut failing = Vec::new();
        for scenario in self.scenarios {
            let paths = corpus::list(&self.place.corpus, scenario.name());
            for path in paths.map_err(|error| Error::io(&self.place.corpus, error))? {
                let reason = match self.status(&path)? {
                    CaseStatus::Failed(failure) => {
                        failing.push((path, *failure));
                        continue;
                    }
                    CaseStatus::AsExpected { .. } | CaseStatus::NoLongerFails => continue,
                    CaseStatus::Stale(reason) | CaseStatus::Undecided(reason) => reason,
                    CaseStatus::Error(error) => error.to_string(),
                };
                self.watchdog
                    .progress()
                    .print(&format!("{} is left as it is: {reason}", self.place.shown(&path).display()));
            }
        }
        // Another test of the project may have one.
        if failing.is_empty() && self.program.host.is_none() {
            return Err(Error::NoFailingCase(self.place.shown(&self.place.corpus).to_owned()));
        }
        Ok(failing)
    }

    /// A glob also matches the cases of fixed bugs. To accept one of these would hide the return of its bug.
    fn failing_cases(&self, cases: &[PathBuf]) -> Result<Vec<(PathBuf, Failure)>, Error> {
        let failing = |case: &PathBuf| {
            let path = self.resolve(case);
            let problem = match self.status(&path)? {
                CaseStatus::Failed(failure) => return Ok((path, *failure)),
                CaseStatus::AsExpected { known: true } => "it is known already".to_owned(),
                CaseStatus::AsExpected { known: false } | CaseStatus::NoLongerFails => {
                    "it fails no campaign".to_owned()
                }
                CaseStatus::Stale(reason) | CaseStatus::Undecided(reason) => reason,
                CaseStatus::Error(error) => error.to_string(),
            };
            Err(Error::expected(case.display(), format!("a case that fails, but {problem}")))
        };
        cases.iter().filter(|case| !self.is_elsewhere(case)).map(failing).collect()
    }

    /// A campaign also fails for a case whose bug has moved. The user then accepts the new case in its place.
    fn status(&self, path: &Path) -> Result<CaseStatus, Error> {
        let mut stored = corpus::read(path)?;
        let scenario = match self.scenario(&stored.case.scenario)?.for_command(stored.command.as_ref()) {
            Ok(scenario) => scenario,
            Err(error) => return Ok(CaseStatus::Stale(error.to_string())),
        };
        let _phase = self.watchdog.progress().main_phase(format!("running {}", self.place.shown(path).display()));
        let (runs, started) = (Runs::new(scenario, &self.watchdog), Stopwatch::start());
        let outcome = match corpus::judge(&runs, &mut stored) {
            (CaseStatus::NoLongerFails, Some(outcome)) if stored.expect == Expect::Pass => outcome,
            (status, _) => return Ok(status),
        };
        let passed = PassedCase { runs, path: path.to_owned(), stored, outcome, took: started.elapsed() };
        Ok(match self.search().finish(&passed, None) {
            Some(Verdict::Found(again)) if !again.is_expected => CaseStatus::Failed(Box::new(again.failure)),
            _ => CaseStatus::NoLongerFails,
        })
    }

    /// Only a case in the corpus counts, so any other one gets a copy there.
    fn accept_case(&self, path: &Path, failure: Failure, reason: &str) -> Result<(), Error> {
        let mut stored = corpus::with_origin(&failure.clone().keeping_message(), "accept");
        stored.expect = Expect::Known { known: failure.finding.signature.clone(), finding: reason.to_owned() };
        let default = corpus::path(&self.place.corpus, &failure);
        let folder = |file: &Path| fs::canonicalize(file.with_file_name(".")).ok();
        let file = match folder(path) {
            own @ Some(_) if own == folder(&default) => path.to_owned(),
            _ => unused(&default),
        };
        corpus::write(&file, &stored).map_err(|error| Error::io(&file, error))?;
        let hosts = &self.scenario(&stored.case.scenario)?.context().wording;
        let finding = hosts.explanation(&failure.finding.message());
        let finding = finding.lines().next().unwrap_or_default();
        print_line!("{}", plain(&format!("accepted {}: {finding}", self.place.shown(&file).display())));
        Ok(())
    }

    fn accept_gaps(&self, Accept { gaps, scenario, reason, .. }: &Accept) -> Result<(), Error> {
        let scenario = match scenario {
            Some(name) if self.program.host.is_some() && self.scenario(name).is_err() => return Ok(()),
            Some(name) => self.scenario(name)?,
            None => self.only_scenario().ok_or_else(|| Error::expected("--gap", "--scenario too"))?,
        };
        let path = corpus::gaps_path(&self.place.corpus, scenario.name());
        let (mut all, mut names) = (corpus::read_gaps(&path)?, Vec::new());
        for gap in gaps {
            names.extend(names_of(gap, scenario)?);
        }
        // The tests that were accepted before keep their reasons.
        names.retain(|name| gaps.contains(name) || !all.contains_key(name));
        all.extend(names.iter().map(|name| (name.clone(), masked(reason))));
        let text = serde_json::to_string_pretty(&all).expect("a map of texts is plain data") + "\n";
        let written = fs::create_dir_all(path.with_file_name("")).and_then(|()| file::write(&path, &text));
        written.map_err(|error| Error::io(&path, error))?;
        names.iter().for_each(|name| print_line!("accepted `{name}` in {}", self.place.shown(&path).display()));
        Ok(())
    }
}

/// `always_fails` stands for the tests that fail today, and not for those that break later.
fn names_of(gap: &str, scenario: &Scenario) -> Result<Vec<String>, Error> {
    let (check, subject) = Warning::parts_of(gap);
    if check == HealthCheck::MissedGoal.name() && !scenario.expected.goals.iter().any(|it| Some(it.label) == subject) {
        let expected = Expected::new("a goal of the scenario, as in `missed_goal: output:elected`").received(gap);
        return Err(Error::about("--gap", expected));
    }
    let all =
        scenario.search().tally().possible_gaps().into_iter().map(Warning::from).map(|it| (it.check.name(), it.name()));
    let names = Vec::from_iter(all.filter(|(kind, name)| gap == *kind || gap == name).map(|(_, name)| name));
    if names.is_empty() && !gap.starts_with(HealthCheck::AlwaysFails.name()) {
        return Ok(vec![gap.to_owned()]);
    }
    let expected = Expected::new("a test that fails without delays").received(gap);
    if names.is_empty() { Err(Error::about("--gap", expected)) } else { Ok(names) }
}
