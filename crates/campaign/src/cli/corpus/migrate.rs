//! The command `corpus migrate` updates old cases.

use std::fs;
use std::path::Path;

use super::super::{CommandResult, Context, Exit};
use crate::cli::Error;
use crate::corpus::migrate::{Migration, migrate};
use crate::corpus::{self, CaseStatus};
use crate::run::{Expect, Runs};
use crate::scenario::Scenario;

impl Context<'_> {
    /// Rewrites the cases that still test the same failure, and lists the others.
    pub(in crate::cli) fn corpus_migrate(&self) -> CommandResult {
        let mut exit = Exit::Clean;
        for scenario in self.scenarios {
            for path in self.stored(scenario)? {
                exit = exit.and(self.migrate_case(scenario, &path)?);
            }
        }
        Ok(exit.and(self.unclaimed()?))
    }

    fn migrate_case(&self, scenario: &Scenario, path: &Path) -> CommandResult {
        let shown = self.place.shown(path).display();
        let stored = match corpus::read(path) {
            Ok(stored) => stored,
            Err(unreadable) => {
                eprintln!("sim: UNCHANGED {unreadable}");
                return Ok(Exit::Corpus);
            }
        };
        let migration = match scenario.for_command(stored.command.as_ref()) {
            Ok(scenario) => {
                migrate(&Runs { scenario, watchdog: &self.watchdog }, &stored, corpus::has_older_format(path))
            }
            Err(error) => Migration::Unchanged(CaseStatus::Stale(error.to_string())),
        };
        match migration {
            Migration::Updated { stored, mut changes, fails } => {
                let still = if fails && stored.expect == Expect::Pass { "; it still fails" } else { "" };
                if fs::read_to_string(path).is_ok_and(|text| text == corpus::render(&stored)) {
                    print_line!("{shown}: up to date{still}");
                    return Ok(Exit::Clean);
                }
                corpus::write(path, &stored).map_err(|error| Error::about(&shown, error))?;
                if changes.is_empty() {
                    changes.push("updated the recorded results".into());
                }
                print_line!("{shown}: {}{still}", changes.join(", "));
                Ok(Exit::Clean)
            }
            Migration::Unchanged(status) => {
                let (reason, exit) = match status {
                    CaseStatus::Stale(reason) => (reason, Exit::Corpus),
                    CaseStatus::Failed(failure) => {
                        (format!("it fails with {}", failure.finding.signature), Exit::Corpus)
                    }
                    CaseStatus::Undecided(reason) => (format!("undecided: {reason}"), Exit::Undecided),
                    CaseStatus::Error(error) => (error.to_string(), Exit::of_error(&error)),
                    CaseStatus::AsExpected { .. } => unreachable!("a case with the expected result was updated"),
                };
                eprintln!("sim: UNCHANGED {shown}: {reason}");
                Ok(exit)
            }
        }
    }
}
