//! The command `shrink` searches for a smaller case with the same failure.

use std::path::{Path, PathBuf};

use sim::End;

use super::args::Shrink;
use super::progress::interruption;
use super::{CommandResult, Context, Error, Exit, in_time, jobs};
use crate::corpus::store::CaseStore;
use crate::corpus::{self, CaseStatus};
use crate::environment::unless_slow;
use crate::run::ext4::{self, NotOnExt4};
use crate::run::needs::Needs;
use crate::run::shrinking::ShrinkLimits;
use crate::run::{Failure, RunError, Runs, SHRINK_EVENTS_MAX, Shrinking};
use crate::story::FailureReport;

/// The finder recorded in a new case.
const BY: &str = "shrink";

impl Context<'_> {
    pub(super) fn shrink(&self, arguments: &Shrink) -> CommandResult {
        let (stored, scenario) = self.case("shrink", &arguments.which)?;
        let name = arguments.which.name();
        let case = &stored.case;
        let runs = Runs::new(scenario, &self.watchdog);
        let Some(ran) = in_time(case, || runs.run(case)) else { return Ok(Exit::Undecided) };
        let outcome = match ran {
            Ok(outcome) => outcome,
            Err(error @ RunError::Case(_)) => return Err(Error::about(name, error)),
            Err(error) => {
                eprintln!("sim: {}  seed {}: {error}", case.scenario, case.seed);
                return Ok(Exit::of_error(&error));
            }
        };
        let Some(failure) = Failure::of(scenario, &stored, &outcome) else {
            if let CaseStatus::Stale(reason) = corpus::status::status_of(scenario, &stored, &outcome) {
                eprintln!("sim: STALE {name}: {reason}");
                return Ok(Exit::Corpus);
            }
            if let End::Undecided(reason) = &outcome.end {
                eprintln!("sim: UNDECIDED {name}: {reason}");
                return Ok(Exit::Undecided);
            }
            print_line!("{}  seed {}: the case does not fail, so there is nothing to shrink", case.scenario, case.seed);
            return Ok(Exit::Clean);
        };
        let interrupted = interruption();
        let shrinking = Shrinking { jobs: jobs(arguments.jobs), time: arguments.time, events_max: SHRINK_EVENTS_MAX };
        let (failure, tried) = ShrinkLimits::from(shrinking).shrink(&runs, failure.confirmed(&runs), &interrupted);
        if let Some(other) = tried.as_ref().and_then(|tried| tried.other.clone()) {
            let (other, corpus) = (other.confirmed(&runs), &self.place.corpus);
            let path = match &arguments.save {
                Some(path) => self.program.path(path).with_extension("ext4.json"),
                None => CaseStore { directory: corpus, corpus, runs, by: BY, file: None }.file(&other, None),
            };
            self.write_shrunk(&path, &other, None, Some(ext4::FOUND.to_owned()), &runs);
            eprintln!();
        }
        self.keep_shrunk(arguments, &failure, tried, &runs)
    }

    fn keep_shrunk(
        &self,
        arguments: &Shrink,
        failure: &Failure,
        tried: Option<NotOnExt4>,
        runs: &Runs<'_>,
    ) -> CommandResult {
        let exit = Exit::of_failure(failure);
        let path: PathBuf = match &arguments.save {
            Some(path) => self.program.path(path),
            // An incident enters no corpus.
            None if let Some(path) = arguments.which.case.as_ref().filter(|_| failure.is_incident()) => {
                self.resolve(path)
            }
            None => {
                let named = arguments.which.case.as_ref().map(|path| self.resolve(path));
                let corpus = &self.place.corpus;
                CaseStore { directory: corpus, corpus, runs: *runs, by: BY, file: None }.file(failure, named)
            }
        };
        self.write_shrunk(&path, failure, tried, None, runs);
        Ok(exit)
    }

    /// Writes a case, and prints its report.
    fn write_shrunk(
        &self,
        path: &Path,
        failure: &Failure,
        tried: Option<NotOnExt4>,
        found: Option<String>,
        runs: &Runs<'_>,
    ) {
        let case = corpus::with_origin(failure, BY);
        if let Err(error) = corpus::write(path, &case) {
            eprint!("sim: cannot write the case: {error}\n{}", corpus::render(&case));
            return;
        }
        let replay = self.replay_line(path);
        let needs = unless_slow(|| Needs::of(runs, failure, tried.as_ref())).flatten();
        let report = FailureReport::after_shrinking(runs, failure, tried, found, &replay).with_needs(needs.as_ref());
        corpus::write_report(path, &report);
        eprintln!("{report}");
    }
}
