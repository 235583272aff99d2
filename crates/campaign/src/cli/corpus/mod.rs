//! The commands `corpus …` maintain the stored cases.

mod migrate;
mod prune;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use shrink::Size;
use sim::Time;

use super::args::Ignored;
use super::replay::ignoring;
use super::{CommandResult, Context, Error, Exit};
use crate::corpus::search::{ACCEPTED, PassedCase, Verdict};
use crate::corpus::{self, CaseStatus};
use crate::environment::wall::Stopwatch;
use crate::parts::PartId;
use crate::run::Runs;
use crate::scenario::Scenario;
use crate::stored::{Found, StoredCase};
use crate::story::FailureReport;

impl Context<'_> {
    /// Runs all stored cases and prints their status.
    pub(super) fn corpus_check(&self, ignored: &Ignored) -> CommandResult {
        let ignored = self.ignored(ignored, &self.scenarios.iter().collect::<Vec<&Scenario>>())?;
        let mut exit = Exit::Clean;
        let mut cases = 0;
        for scenario in self.scenarios {
            corpus::read_known_findings(&self.place.corpus, scenario);
            for path in self.stored(scenario)? {
                cases += 1;
                exit = exit.and(self.check_case(scenario, &path, &scenario.own(&ignored)));
            }
        }
        print_line!("{cases} {} in {}", if cases == 1 { "case" } else { "cases" }, self.place.corpus.display());
        Ok(exit.and(self.unclaimed()?))
    }

    /// Lists the cases without a scenario here.
    fn unclaimed(&self) -> CommandResult {
        // A test knows only its own scenario. `cargo squall` knows all of them, and runs `corpus unclaimed`.
        if self.program.host.is_some() {
            return Ok(Exit::Clean);
        }
        self.unclaimed_by(&self.scenarios.iter().map(|scenario| scenario.name().to_owned()).collect::<Vec<String>>())
    }

    /// Lists the cases of other scenarios, so a renamed scenario does not silently lose its cases. `cargo squall` knows all scenarios in
    /// Rust. For any other program, the cases of an unknown family may belong to a neighbour, so they do not change the exit code.
    pub(super) fn unclaimed_by(&self, names: &[String]) -> CommandResult {
        let mut unclaimed: BTreeMap<PathBuf, (u64, bool)> = BTreeMap::new();
        for path in corpus::list_all(&self.place.corpus).map_err(|error| self.unlisted("", error))? {
            let stored = corpus::read(&path).ok();
            // `corpus check` without a scenario file runs such a case.
            if stored.as_ref().is_some_and(|it| it.case.scenario == "tests" && PartId::of_case(&it.case).is_some()) {
                continue;
            }
            let directory = path.parent().unwrap_or(&self.place.corpus);
            let (cases, is_of_rust) = unclaimed.entry(directory.to_owned()).or_default();
            *cases += 1;
            // The case of a scenario file has its command. If it is too old for that, it has the versions of executables.
            let may_lack_command =
                |stored: &StoredCase| !stored.files.versions.is_empty() && corpus::has_older_format(&path);
            *is_of_rust |= stored.is_some_and(|stored| stored.command.is_none() && !may_lack_command(&stored));
        }
        let mut exit = Exit::Clean;
        for (directory, (cases, is_of_rust)) in unclaimed {
            let name = directory.strip_prefix(&self.place.corpus).unwrap_or(Path::new("")).to_string_lossy();
            if names.iter().any(|known| *known == name) {
                continue;
            }
            let never = if cases == 1 { "1 case never runs".to_owned() } else { format!("{cases} cases never run") };
            eprintln!(
                "sim: {}: no scenario here is called `{name}`, so {never}",
                self.place.shown(&directory).display()
            );
            let family = |name: &str| name.split('/').next().unwrap_or_default().to_owned();
            if (is_of_rust && self.program.host.is_some()) || names.iter().any(|known| family(known) == family(&name)) {
                exit = Exit::Corpus;
            }
        }
        Ok(exit)
    }

    fn check_case(&self, scenario: &Scenario, path: &Path, ignored: &BTreeSet<String>) -> Exit {
        let shown = self.place.shown(path).display();
        let mut stored = match corpus::read(path) {
            Ok(stored) => stored,
            Err(unreadable) => {
                eprintln!("sim: {unreadable}");
                return Exit::Corpus;
            }
        };
        let stale = |reason: String| {
            eprintln!("sim: STALE {shown}: {reason}");
            Exit::Corpus
        };
        let scenario = match corpus::scenario_of(&self.place.corpus, scenario, &stored) {
            Ok(scenario) => scenario,
            Err(error) => return stale(error.to_string()),
        };
        stored.case.ignored_properties.extend(ignored.iter().cloned());
        let runs = Runs::new(scenario, &self.watchdog);
        let phase = self.watchdog.progress().main_phase(format!("running {shown}"));
        let started = Stopwatch::start();
        let (status, outcome) = corpus::judge(&runs, &mut stored);
        drop(phase);
        match status {
            CaseStatus::NoLongerFails => {
                let (outcome, took) = (outcome.expect("the case has run"), started.elapsed());
                self.check_passed(&PassedCase { runs, path: path.to_owned(), stored, outcome, took })
            }
            CaseStatus::AsExpected { known } => {
                print_line!("{shown}: {}", if known { "known failure" } else { "as expected" });
                Exit::Clean
            }
            CaseStatus::Failed(failure) => {
                let replay = self.replay_line(path).with_options(&ignoring(ignored));
                let failure = failure.confirmed(&runs);
                let found = Some(corpus::history(&stored));
                eprintln!("{}", FailureReport::of(&runs, &failure, found, &replay));
                failure.class.into()
            }
            CaseStatus::Stale(reason) => stale(reason),
            CaseStatus::Undecided(reason) => {
                eprintln!("sim: UNDECIDED {shown}: {reason}");
                Exit::Undecided
            }
            CaseStatus::Error(error) => {
                eprintln!("sim: {shown}: {error}");
                Exit::of_error(&error)
            }
        }
    }

    fn check_passed(&self, case: &PassedCase<'_>) -> Exit {
        let shown = self.place.shown(&case.path).display();
        match self.search().run(case) {
            Verdict::NotFound(tried) => print_line!("{shown}: this case now passes: {tried}"),
            Verdict::Accepted => print_line!("{shown}: {ACCEPTED}"),
            Verdict::Found(again) if again.is_expected => print_line!("{}, as expected", again.origin()),
            Verdict::Found(again) => return self.offer(&case.runs, &again),
            Verdict::Undecided(reason) => {
                eprintln!("sim: UNDECIDED {shown}: {reason}");
                return Exit::Undecided;
            }
        }
        Exit::Clean
    }

    /// Prints the failure, size and origin of all stored cases.
    pub(super) fn corpus_list(&self) -> CommandResult {
        let mut exit = Exit::Clean;
        for scenario in self.scenarios {
            for path in self.stored(scenario)? {
                match corpus::read(&path) {
                    Ok(stored) => {
                        print_line!("{}: {}", self.place.shown(&path).display(), summary(&stored));
                    }
                    Err(unreadable) => {
                        eprintln!("sim: {unreadable}");
                        exit = exit.and(Exit::Corpus);
                    }
                }
            }
        }
        Ok(exit)
    }

    fn stored(&self, scenario: &Scenario) -> Result<Vec<PathBuf>, Error> {
        corpus::list(&self.place.corpus, scenario.name()).map_err(|error| self.unlisted(scenario.name(), error))
    }

    fn unlisted(&self, directory: &str, error: io::Error) -> Error {
        Error::io(&self.place.corpus.join(directory), error)
    }
}

/// Returns why a command leaves a case with this status as it is, and the result of that command.
fn obstacle(status: CaseStatus) -> (String, Exit) {
    match status {
        CaseStatus::Stale(reason) => (reason, Exit::Corpus),
        CaseStatus::Failed(failure) => (format!("it fails with {}", failure.finding.signature), failure.class.into()),
        CaseStatus::Undecided(reason) => (format!("undecided: {reason}"), Exit::Undecided),
        CaseStatus::Error(error) => (error.to_string(), Exit::of_error(&error)),
        CaseStatus::AsExpected { .. } | CaseStatus::NoLongerFails => unreachable!("a case with a result was left out"),
    }
}

/// For example `raft::log_matching  2 faults, 3 nodes, 1 operations  found by fuzz, 2026-11-24`.
fn summary(stored: &StoredCase) -> String {
    let showed = stored.found.as_ref().map_or("nothing", |found| &found.signature);
    let Size { faults, nodes, operations, .. } =
        stored.shrunk.as_ref().map_or_else(|| Size::of(&stored.case, Time::ZERO), |shrunk| shrunk.to);
    let whole = if stored.shrunk.is_none() { ", not shrunk" } else { "" };
    let origin = match &stored.found {
        Some(Found { by, date, .. }) if !by.is_empty() => format!("  found by {by}, {date}"),
        Some(Found { date, .. }) => format!("  {date}"),
        None => String::new(),
    };
    format!("{showed}  {faults} faults, {nodes} nodes, {operations} operations{whole}{origin}")
}
