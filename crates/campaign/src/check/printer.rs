//! The commands that a failed test prints.

use std::collections::BTreeSet;
use std::path::Path;

use sim::Case;

use crate::environment::{Place, replay_command, shell_quoted};
use crate::pipeline::Printer;
use crate::report::{Failed, Report};
use crate::runner::Campaign;
use crate::scenario::Scenario;

/// The printer of a test. Its commands run this test again.
pub(super) struct Test<'a> {
    pub(super) scenario: &'a Scenario,
    pub(super) place: &'a Place,
    pub(super) package: Option<String>,
    /// `None` if the test does not run in its own thread.
    pub(super) name: Option<String>,
}

impl Test<'_> {
    fn replay(&self, variable: &str) -> String {
        let package = self.package.as_ref().map_or(String::new(), |package| format!(" -p {package}"));
        match &self.name {
            Some(name) => format!("{variable} cargo test{package} {name} -- --exact"),
            None => format!("{variable} cargo test{package}"),
        }
    }
}

impl Printer for Test<'_> {
    fn replay_case(&self, path: &Path, _: &BTreeSet<String>) -> String {
        let case = shell_quoted(self.place.shown(path));
        match replay_command() {
            // `cargo squall` finds only tests, and no examples in documentation.
            Some(command) if self.name.is_some() => format!("{command} {case}"),
            _ => self.replay(&format!("SIM_CASE={case}")),
        }
    }

    fn replay_seed(&self, case: &Case) -> String {
        self.replay(&format!("SIM_SEED={}", case.seed))
    }

    fn origin(&self, campaign: &Campaign, _: &Report, failed: &Failed) -> Option<String> {
        let origin = format!("seed {} of base {}", failed.index + 1, campaign.base);
        self.scenario.expected.must_fail.is_none().then_some(origin)
    }
}
