//! The command of a project's tests. A case holds the one that has found it, and runs with that one.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::error::Error;
use std::sync::{Arc, Mutex, PoisonError};

use serde::{Deserialize, Serialize};

use crate::environment::within;
use crate::scenario::Scenario;
use crate::secrets::{self, MissingSecret};

/// The tests that a command line has chosen. In a case, each secret is a placeholder such as `[secret:API_TOKEN]`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
#[non_exhaustive]
pub enum TestCommand {
    /// The clients or the suite of the scenario file.
    File,
    /// The value of `--suite`.
    Suite(String),
    /// The command of `squall test`.
    Test {
        /// Its words, as a shell takes them.
        line: String,
        /// Its directory, relative to the root of the project.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        directory: String,
    },
    /// The tests of `cargo squall test`.
    Cargo {
        /// The options for cargo.
        options: Vec<String>,
        /// The arguments of the test programs, as a shell takes them.
        filter: String,
    },
}

type Build = dyn Fn(&TestCommand) -> Result<Scenario, Unrunnable> + Send + Sync;

/// The reason why the command of a case gives no scenario.
#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum Unrunnable {
    #[error("it is too old to hold its command: pass that with --command")]
    NoCommand,
    #[error("the first run of its command was {0}")]
    Abandoned(String),
    #[error(transparent)]
    Build(Arc<dyn Error + Send + Sync>),
}

/// The constant of a scenario that can be built again for the command of a case.
struct OtherCommands {
    build: Box<Build>,
    /// Each build runs the tests once, so its result serves all cases of the process.
    built: Mutex<BTreeMap<TestCommand, Result<&'static Scenario, Unrunnable>>>,
}

impl TestCommand {
    /// Replaces each secret by a placeholder. From now on, all output masks these secrets.
    #[must_use]
    pub fn with_placeholders(&self) -> TestCommand {
        let Ok(command) = self.edited(|text| Ok::<_, Infallible>(secrets::with_placeholders(text)));
        command
    }

    /// Replaces each placeholder by its secret.
    ///
    /// # Errors
    /// Returns the variable that is missing.
    pub fn with_secrets(&self) -> Result<TestCommand, MissingSecret> {
        self.edited(secrets::filled)
    }

    /// Whether both name the same files and directories, so that a name such as `test_add` means one test in both.
    pub(crate) fn has_operands_of(&self, other: &TestCommand) -> bool {
        let operands = |command: &TestCommand| match command {
            TestCommand::Test { line, directory } => {
                let words = secrets::unnamed(line);
                let words = words.split_whitespace().filter(|word| !word.starts_with('-') && !word.contains('='));
                words.chain([directory.as_str()]).map(str::to_owned).collect()
            }
            _ => Vec::new(),
        };
        operands(self) == operands(other)
    }

    /// Whether both differ at most in their secrets, which have other names on another machine.
    fn is_like(&self, other: &TestCommand) -> bool {
        let [own, other] = [self, other].map(|it| it.edited(|text| Ok::<_, Infallible>(secrets::unnamed(text))));
        own == other
    }

    fn edited<E>(&self, edit: impl Fn(&str) -> Result<String, E>) -> Result<TestCommand, E> {
        Ok(match self {
            TestCommand::File => TestCommand::File,
            TestCommand::Suite(text) => TestCommand::Suite(edit(text)?),
            TestCommand::Test { line, directory } => {
                TestCommand::Test { line: edit(line)?, directory: directory.clone() }
            }
            TestCommand::Cargo { options, filter } => TestCommand::Cargo {
                options: options.iter().map(|option| edit(option)).collect::<Result<_, E>>()?,
                filter: edit(filter)?,
            },
        })
    }
}

/// Lets the cases of a scenario hold the command with which it was built.
pub fn with_command(scenario: Scenario, command: &TestCommand) -> Scenario {
    scenario.with_constant(Arc::new(command.with_placeholders()))
}

/// Lets a scenario run the stored cases of other commands. If it has no [own one](with_command), it runs no case itself.
pub fn with_other_commands<E: Error + Send + Sync + 'static>(
    scenario: Scenario,
    build: impl Fn(&TestCommand) -> Result<Scenario, E> + Send + Sync + 'static,
) -> Scenario {
    let build = move |command: &TestCommand| build(command).map_err(|error| Unrunnable::Build(Arc::new(error)));
    scenario.with_constant(Arc::new(OtherCommands { build: Box::new(build), built: Mutex::default() }))
}

impl Scenario {
    /// Returns the command for its cases, with placeholders.
    pub(crate) fn command(&self) -> Option<TestCommand> {
        self.constant::<TestCommand>().as_deref().cloned()
    }

    /// Whether a stored case has chosen its command, and not the user.
    pub(crate) fn is_of_a_case(&self) -> bool {
        self.command().is_some() && self.constant::<OtherCommands>().is_none()
    }

    /// Returns this scenario with the command of a case. An older case has none, and takes the present one.
    pub(crate) fn for_command(&self, of_case: Option<&TestCommand>) -> Result<&Scenario, Unrunnable> {
        let Some(others) = self.constant::<OtherCommands>() else { return Ok(self) };
        let command = match (of_case, self.command()) {
            (None, None) => return Err(Unrunnable::NoCommand),
            (None, Some(_)) => return Ok(self),
            (Some(command), Some(own)) if command.is_like(&own) => return Ok(self),
            (Some(command), _) => command,
        };
        let build = || {
            let built = within(|_| false, || (others.build)(command));
            let scenario = built.map_err(|abandoned| Unrunnable::Abandoned(abandoned.reason))??;
            Ok(&*Box::leak(Box::new(scenario)))
        };
        let mut built = others.built.lock().unwrap_or_else(PoisonError::into_inner);
        built.entry(command.clone()).or_insert_with(build).clone()
    }
}
