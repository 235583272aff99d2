//! The commands that a failed test prints.

use std::collections::BTreeSet;
use std::path::Path;
use std::thread;

use sim::Case;
use sim::sweep::is_variant;

use crate::environment::cargo::Build;
use crate::environment::{Place, date, replay_command, shell_quoted};
use crate::pipeline::Printer;
use crate::report::{Failed, Report};
use crate::runner::Campaign;
use crate::scenario::Scenario;
use crate::story::ReplayCommand;

/// The printer of a test. Its commands run this test again.
pub(super) struct Test<'a> {
    pub(super) scenario: &'a Scenario,
    pub(super) place: &'a Place,
    pub(super) package: Option<String>,
    /// `None` if the test does not run in its own thread.
    pub(super) name: Option<String>,
}

impl Test<'_> {
    /// Returns a command that runs this test. One that matches no test, or skips an ignored one, would pass.
    pub(super) fn replay(&self, variable: &str) -> String {
        let Build { target, options, flags } = self.build();
        let mut words: Vec<&str> = self.package.iter().flat_map(|package| ["-p", package]).collect();
        words.extend(target.iter().chain(&options).map(String::as_str));
        match self.name() {
            Some(name) => words.extend([name, "--", "--exact", "--include-ignored"]),
            // An example in documentation, or a program without a test runner.
            None if thread::current().name() == Some("main") => {}
            None => words.extend(["--", "--include-ignored"]),
        }
        let flags = flags.map(|flags| format!(" RUSTFLAGS={}", shell_quoted(flags.as_ref())));
        format!("{variable}{} cargo test{}", flags.unwrap_or_default(), quoted(words))
    }

    /// Returns the command of `cargo squall` with the options that build this test.
    fn with_options(&self, command: String) -> String {
        let (Build { mut target, options, .. }, Some(package)) = (self.build(), &self.package) else { return command };
        // It builds the other kinds of target by itself.
        if !target.first().is_some_and(|kind| kind == "--example" || kind == "--bench") {
            target.clear();
        }
        let words: Vec<&str> = target.iter().chain(&options).map(String::as_str).collect();
        if words.is_empty() || command != "cargo squall replay" {
            return command;
        }
        format!("cargo squall{} replay", quoted(["-p", package].into_iter().chain(words)))
    }

    fn build(&self) -> Build {
        self.package.as_deref().map(Build::of_this_test).unwrap_or_default()
    }

    /// Returns the name of the test. That of another thread, such as `tokio-rt-worker`, would match no test.
    fn name(&self) -> Option<&str> {
        let is_in_path = |character: char| character.is_alphanumeric() || "_:#".contains(character);
        self.name.as_deref().filter(|name| name.chars().all(is_in_path))
    }
}

/// Returns each word after a space.
fn quoted<'a>(words: impl IntoIterator<Item = &'a str>) -> String {
    words.into_iter().map(|word| format!(" {}", shell_quoted(word.as_ref()))).collect()
}

impl Printer for Test<'_> {
    fn replay_case(&self, path: &Path, _: &BTreeSet<String>) -> ReplayCommand {
        let case = shell_quoted(self.place.shown(path));
        match replay_command() {
            // `cargo squall` finds only tests, and no examples in documentation.
            Some(command) if self.name().is_some() => ReplayCommand::of_user(&self.with_options(command), &case),
            _ => ReplayCommand::Test { line: self.replay(&format!("SIM_CASE={case}")), is_stored: true },
        }
    }

    fn replay_seed(&self, case: &Case) -> ReplayCommand {
        // No seed expands to a variant. The test has printed its case.
        if is_variant(case) {
            let line = self.replay("SIM_CASE=case.json") + "  # first save the case above as case.json";
            return ReplayCommand::Test { line, is_stored: true };
        }
        let date = date::assignment(case).map_or(String::new(), |date| format!(" {date}"));
        ReplayCommand::Test { line: self.replay(&format!("SIM_SEED={}{date}", case.seed)), is_stored: false }
    }

    fn origin(&self, campaign: &Campaign, _: &Report, failed: &Failed) -> Option<String> {
        let origin = format!("seed {} of base {}", failed.index + 1, campaign.base);
        self.scenario.expected.must_fail.is_none().then(|| failed.origin(origin))
    }
}
