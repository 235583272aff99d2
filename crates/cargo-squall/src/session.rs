//! One command for all tests of a project.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{env, fs, process};

use campaign::cli::{Command, Exit, Handover, Request};

use crate::error::Error;
use crate::finding;
use crate::options::{CargoOptions, Variables};
use crate::project::Project;
use crate::test::{Output, Test};
use crate::words::Words;
use campaign::cli::results::{Failure, Results, Verdict};

/// A built project with its tests.
pub struct Session {
    pub project: Project,
    pub tests: Vec<Test>,
    /// The scenarios and programs that cannot take a command.
    pub left_out: Vec<String>,
    /// The command that the user typed.
    pub program: String,
    /// The directory of the user.
    pub directory: PathBuf,
}

impl Session {
    /// Builds the tests in a directory.
    pub fn start(directory: &Path, variables: &Variables, options: &CargoOptions) -> Result<Session, Error> {
        Session::of(Project::build(directory, variables, options)?, options.program())
    }

    /// Finds the tests of a built project.
    pub fn of(project: Project, program: String) -> Result<Session, Error> {
        let (tests, left_out) = finding::tests(&project)?;
        let directory = env::current_dir().map_err(Error::current_directory)?;
        Ok(Session { project, tests, left_out, program, directory })
    }

    /// Returns the tests that the command concerns. Each scenario belongs to one of them.
    pub fn concerned(&self, arguments: &[String]) -> Result<Vec<&Test>, Error> {
        let mut concerned: Vec<&Test> = Vec::new();
        let mut complaints: Option<BTreeSet<String>> = None;
        for test in &self.tests {
            let mut answer = Vec::new();
            let exit = test.run(&Handover::Ask(self.request(test, arguments, 1)), Output::Kept(&mut answer))?;
            let own: BTreeSet<String> = String::from_utf8_lossy(&answer).lines().map(str::to_owned).collect();
            complaints = Some(match complaints {
                Some(others) => &others & &own,
                None => own,
            });
            if exit == Exit::Elsewhere {
                continue;
            }
            if let Some(other) = concerned.iter().find(|other| other.scenario == test.scenario) {
                let [scenario, one, other] = [&test.scenario, &other.name, &test.name].map(String::clone);
                return Err(Error::TwoTests { scenario, one, other });
            }
            concerned.push(test);
        }
        // A name is a mistake if no test knows it.
        let complaint = complaints.and_then(|complaints| complaints.into_iter().next());
        let complaint = complaint.or_else(|| concerned.is_empty().then(|| "no scenario matches".to_owned()));
        match complaint {
            Some(complaint) => Err(Error::NoMatch { complaint, scenarios: self.scenarios() }),
            None => Ok(concerned),
        }
    }

    /// Returns what a command would leave out. It has all that it needs if it names its scenarios without a glob.
    pub fn missed_by(&self, command: &Command) -> &[String] {
        let names = command.scenarios();
        let is_exact = !names.is_empty() && names.iter().all(|name| self.test(name).is_some());
        match command {
            Command::Corpus(_) => &self.left_out,
            Command::Fuzz(_) | Command::Twin(_) | Command::Campaign(_) if !is_exact => &self.left_out,
            _ => &[],
        }
    }

    /// Runs a command in one of the tests that share the time of a campaign.
    pub fn run(&self, test: &Test, arguments: &[String], sharing: usize, output: Output<'_>) -> Result<Exit, Error> {
        test.run(&Handover::Run(self.request(test, arguments, sharing)), output)
    }

    /// Runs a campaign in one of the tests that share its time, and adds the results to the report.
    pub fn fuzz(
        &self,
        test: &Test,
        words: &Words,
        sharing: usize,
        output: Output<'_>,
        report: &mut Results,
    ) -> Result<Exit, Error> {
        let file = self.project.scratch.join(format!("report-{}.json", process::id()));
        let arguments = words.clone().with("json", &file).to_vec();
        let exit = self.run(test, &arguments, sharing, output);
        report.add(&test.scenario, exit.as_ref().copied().map_err(|error| error as _), &file, &self.project.root);
        // Without results there is no file.
        let _ = fs::remove_file(&file);
        exit
    }

    /// Runs a stored case of a scenario, and looks for this failure, or for the recorded one.
    pub fn judge(&self, scenario: &str, case: &Path, sought: Option<&Failure>) -> Verdict {
        let mut arguments = vec!["replay".to_owned(), "--bisect".to_owned(), case.display().to_string()];
        if let Some(Failure { signature, identity, .. }) = sought {
            arguments.extend([format!("--signature={signature}"), format!("--identity={identity}")]);
        }
        match self.test(scenario).map(|test| self.run(test, &arguments, 1, Output::Hidden)) {
            Some(Ok(Exit::Clean)) => Verdict::Passes,
            Some(Ok(Exit::Safety)) => Verdict::Fails,
            _ => Verdict::Unknown,
        }
    }

    /// Whether the tests have probes. A bundle keeps the command that has built it.
    pub fn is_instrumented(&self) -> bool {
        self.program.split(' ').any(|word| word == crate::instrument::OPTION)
    }

    /// Returns the test of a scenario.
    pub fn test(&self, scenario: &str) -> Option<&Test> {
        self.tests.iter().find(|test| test.scenario == scenario)
    }

    /// Prints the stored cases without a test, for example because somebody renamed their scenario.
    pub fn print_unclaimed(&self) -> Result<Exit, Error> {
        let Some(test) = self.tests.first() else { return Ok(Exit::Clean) };
        let arguments = [vec!["corpus".to_owned(), "unclaimed".to_owned()], self.scenarios()].concat();
        self.run(test, &arguments, 1, Output::Shown)
    }

    fn scenarios(&self) -> Vec<String> {
        self.tests.iter().map(|test| test.scenario.clone()).collect()
    }

    fn request(&self, test: &Test, arguments: &[String], sharing: usize) -> Request {
        Request {
            scenario: test.scenario.clone(),
            program: self.program.clone(),
            directory: self.directory.clone(),
            arguments: arguments.to_vec(),
            sharing: u32::try_from(sharing).unwrap_or(u32::MAX),
        }
    }
}
