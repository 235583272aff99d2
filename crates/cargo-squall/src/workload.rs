//! Builds the scenario for the command of a project's tests, whether the command line or a stored case names it.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use applications::flaky::{MAX_STALL, Suspects, TestRunner, with_judge};
use campaign::cli::{Exit, shell_line, shell_quoted};
use campaign::{Expected, Place, Scenario, cli, inert, note_dotenv, outputs, resolve_date, with_other_commands};
use scenario_file::{ScenarioFile, name_of_tests, scenario_of_tests};

use crate::error::Error;
use crate::flaky::{TestOptions, own_script, script};
use crate::options::CargoOptions;
use crate::test_command::TestCommand;

/// The options with which cargo runs any program natively. No file gets to choose them.
const UNTRUSTED: [&str; 2] = ["--config", "-Z"];

/// All that a scenario needs besides the command of its tests.
#[derive(Clone, Default)]
pub struct Workload {
    pub file: Option<PathBuf>,
    pub delays: TestOptions,
    /// The folder for new cases.
    pub out: Option<PathBuf>,
}

/// Who has named a command.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Chooser<'a> {
    /// The command line.
    Line,
    /// The case that it names.
    Case(&'a Path),
    /// Another case of the corpus.
    Corpus,
}

impl Workload {
    /// Returns the scenario of the command line, and its command with placeholders. It runs each stored case with the command of that.
    pub fn scenario(&self, command: &TestCommand) -> Result<(Scenario, TestCommand), Error> {
        self.scenario_for(command, Chooser::Line)
    }

    fn scenario_for(&self, command: &TestCommand, chooser: Chooser<'_>) -> Result<(Scenario, TestCommand), Error> {
        Ok((self.with_other_commands(self.build(command, chooser)?), command.with_placeholders()))
    }

    /// The same for the command of a case, which is stale if that cannot run.
    pub fn scenario_of_case(&self, case: &Path, command: &TestCommand) -> Result<(Scenario, TestCommand), Exit> {
        trusted(command).and_then(|()| self.scenario_for(command, Chooser::Case(case))).map_err(|reason| {
            eprintln!("sim: {}", inert(&format!("STALE {}: {reason}", case.display())));
            Exit::Corpus
        })
    }

    /// Returns a scenario for the stored cases of `test`, if there are any. Each runs with its own command.
    pub fn scenario_of_corpus(&self) -> Result<Option<Scenario>, Error> {
        let servers = self.file.as_ref().and_then(|file| file.file_stem()?.to_str());
        if cli::cases_of_scenario(&Place::from_env()?.corpus, &name_of_tests(servers))
            .is_ok_and(|cases| cases.is_empty())
        {
            return Ok(None);
        }
        // Without its judge it cannot run a case, but it has the name, and a copy of this program serves it.
        let runner = Arc::new(self.runner("/bin/sh", &root()?.0)?);
        let idle = scenario_of_tests(&runner, self.read(None)?, resolve_date("today")?);
        Ok(Some(self.with_other_commands(idle)))
    }

    /// Carries out a command for a scenario. Printed commands begin with `program`.
    pub fn run(&self, command: cli::Command, program: &str, tests: &TestCommand, scenarios: &[Scenario]) -> Exit {
        let options = match tests {
            TestCommand::Suite(suite) => format!("--suite {}", shell_line(&[suite])),
            TestCommand::Test { line, .. } => format!("--command {}{}", shell_line(&[line]), self.delays.words()),
            TestCommand::Cargo { filter, .. } => format!("--filter={}{}", shell_line(&[filter]), self.delays.words()),
            TestCommand::File => String::new(),
        };
        let file = self.file.as_deref().map(shell_quoted).unwrap_or_default();
        command.run_with_operands(program, &file, &options, scenarios)
    }

    /// Returns the scenario file, if there is one.
    pub fn read(&self, suite: Option<String>) -> Result<Option<ScenarioFile>, Error> {
        let read = |path| ScenarioFile::read_with_suite(path, suite);
        Ok(self.file.as_deref().map(read).transpose()?)
    }

    fn with_other_commands(&self, scenario: Scenario) -> Scenario {
        let workload = self.clone();
        with_other_commands(scenario, move |command| {
            let command = TestCommand::of_case(command).map_err(Error::UnknownCommand)?;
            trusted(&command).and_then(|()| workload.build(&command, Chooser::Corpus))
        })
    }

    fn build(&self, command: &TestCommand, chooser: Chooser<'_>) -> Result<Scenario, Error> {
        let command = self.with_secrets(command)?;
        let of_file = |suite| Ok::<_, Error>(self.read(suite)?.ok_or(Expected::new("its scenario file"))?.build());
        let scenario = match &command {
            TestCommand::Suite(suite) => of_file(Some(suite.clone()))?,
            TestCommand::Test { line, directory } => {
                let folder = PathBuf::from_iter(root()?.0.join(directory).components());
                self.judged(self.runner(line, &folder)?, self.read(None)?, chooser)?
            }
            TestCommand::Cargo { options, filter } => {
                let (cargo, _) = CargoOptions::split(options.iter().map(OsString::from).collect())?;
                let script =
                    if chooser == Chooser::Corpus { script(filter, &cargo) } else { own_script(filter, &cargo) };
                let runner = self.runner(&shell_line(&["sh", "-c", &script?, "sh"]), &current_directory()?)?;
                self.judged(runner.of_rust_programs(&format!("{} {filter}", cargo.program())), None, chooser)?
            }
            TestCommand::File => of_file(None)?,
        };
        Ok(command.attach_to(scenario))
    }

    /// Returns the scenario of a command, after its run without delays.
    fn judged(&self, runner: TestRunner, file: Option<ScenarioFile>, chooser: Chooser<'_>) -> Result<Scenario, Error> {
        let runner = Arc::new(runner);
        let scenario = scenario_of_tests(&runner, file, resolve_date("today")?);
        let suspects = match chooser {
            Chooser::Line => self.delays.suspects()?,
            Chooser::Case(case) => {
                // A second reader would find a pipe empty.
                let file = Some(Place::from_env()?.resolve(case)).filter(|path| path.is_file());
                let stored = file.and_then(|path| campaign::read_case(&path).ok());
                stored.map_or(Suspects::None, |stored| Suspects::delayed_in(&stored.case))
            }
            Chooser::Corpus => Suspects::None,
        };
        Ok(with_judge(scenario, runner, &suspects)?)
    }

    /// Fills the placeholders of a command in. No message about the result shows one of its secrets.
    pub fn with_secrets(&self, command: &TestCommand) -> Result<TestCommand, Error> {
        let folder = self.file.as_deref().and_then(|file| std::path::absolute(file).ok());
        folder.as_deref().and_then(Path::parent).into_iter().for_each(note_dotenv);
        // The scenario file may have the variable.
        let command = command.with_secrets().or_else(|_| self.read(None).and_then(|_| Ok(command.with_secrets()?)))?;
        drop(command.with_placeholders());
        Ok(command)
    }

    fn runner(&self, line: &str, folder: &Path) -> Result<TestRunner, Error> {
        note_dotenv(folder);
        // Nothing tells which files of their project the tests read.
        outputs::note_input(folder);
        let TestOptions { max_stall, has_rare, .. } = self.delays;
        let runner = TestRunner::new(line, folder, max_stall.unwrap_or(MAX_STALL), has_rare)?;
        Ok(self.out.iter().fold(runner, |runner, out| runner.with_cases_in(out)))
    }
}

/// Returns the command of `squall test` for a line that runs in the current directory.
pub fn test_here(line: String) -> Result<TestCommand, Error> {
    Ok(TestCommand::Test { line, directory: root()?.1 })
}

/// Returns the command that the case on a command line holds.
pub fn command_of(case: &Path) -> Option<TestCommand> {
    TestCommand::of_case(&cli::command_of(&Place::from_env().ok()?.resolve(case))?).ok()
}

/// Refuses `campaign` for the tests of `test`.
pub fn shippable(command: &cli::Command) -> Result<(), Error> {
    match command {
        cli::Command::Campaign(_) => Err(Error::Unshippable),
        _ => Ok(()),
    }
}

fn trusted(command: &TestCommand) -> Result<(), Error> {
    let TestCommand::Cargo { options, .. } = command else { return Ok(()) };
    let refused = UNTRUSTED.iter().find(|name| options.iter().any(|option| option.starts_with(*name)));
    refused.map_or(Ok(()), |name| Err(Error::Untrusted(name)))
}

/// Returns the root of the project, and the way from there to the current directory.
fn root() -> Result<(PathBuf, String), Error> {
    let (root, current) = (Place::from_env()?.root, current_directory()?);
    Ok(match current.strip_prefix(&root).ok().and_then(Path::to_str) {
        Some(way) => (root, way.to_owned()),
        None => (current, String::new()),
    })
}

fn current_directory() -> Result<PathBuf, Error> {
    env::current_dir().map_err(Error::current_directory)
}
