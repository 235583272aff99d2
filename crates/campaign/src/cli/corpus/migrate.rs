//! The command `corpus migrate` updates old cases.

use std::fs;
use std::path::Path;

use super::super::{CommandResult, Context, Exit};
use crate::cli::Error;
use crate::corpus::migrate::{Migration, Today, migrate};
use crate::corpus::{self, CaseStatus};
use crate::run::Runs;
use crate::scenario::Scenario;
use crate::stored::Expect;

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
            Ok(scenario) => migrate(Runs::new(scenario, &self.watchdog), &self.search(), path, stored),
            Err(error) => Migration::Unchanged(CaseStatus::Stale(error.to_string())),
        };
        let (stored, mut changes, today) = match migration {
            Migration::Updated { stored, changes, today } => (stored, changes, today),
            Migration::Unchanged(status) => {
                let (reason, exit) = super::obstacle(status);
                eprintln!("sim: UNCHANGED {shown}: {reason}");
                return Ok(exit);
            }
        };
        if fs::read_to_string(path).is_ok_and(|text| text == corpus::render(&stored)) {
            changes = vec!["up to date".into()];
        } else {
            corpus::write(path, &stored).map_err(|error| Error::about(&shown, error))?;
        }
        let changes = if changes.is_empty() { "updated the recorded results".into() } else { changes.join(", ") };
        match today {
            Today::Fails if stored.expect == Expect::Pass => print_line!("{shown}: {changes}; it still fails"),
            Today::Fails | Today::Passes => print_line!("{shown}: {changes}"),
            Today::Fixed(tried) => print_line!("{shown}: {changes}; this case now passes: {tried}"),
        }
        Ok(Exit::Clean)
    }
}
