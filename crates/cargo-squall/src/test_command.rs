//! The command of a project's tests. A case holds the one that has found it, and runs with that one.

use std::convert::Infallible;

use campaign::{CaseCommand, MissingSecret, Scenario, filled, unnamed, with_placeholders};
use serde::{Deserialize, Serialize};

/// The tests that a command line has chosen. In a case, each secret is a placeholder such as `[secret:API_TOKEN]`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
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

impl TestCommand {
    /// Reads the command of a case.
    pub fn of_case(command: &CaseCommand) -> serde_json::Result<TestCommand> {
        TestCommand::deserialize(&command.0)
    }

    /// Lets the cases of a scenario hold this command.
    pub fn attach_to(&self, scenario: Scenario) -> Scenario {
        let own = self.with_placeholders();
        let stored = CaseCommand(serde_json::to_value(&own).expect("a command has only texts"));
        let has_same_parts =
            move |other: &CaseCommand| TestCommand::of_case(other).is_ok_and(|it| it.has_operands_of(&own));
        campaign::with_command(scenario, stored, has_same_parts)
    }

    /// Replaces each secret by a placeholder. From now on, all output masks these secrets.
    #[must_use]
    pub fn with_placeholders(&self) -> TestCommand {
        let Ok(command) = self.edited(|text| Ok::<_, Infallible>(with_placeholders(text)));
        command
    }

    /// Replaces each placeholder by its secret.
    ///
    /// # Errors
    /// Returns the variable that is missing.
    pub fn with_secrets(&self) -> Result<TestCommand, MissingSecret> {
        self.edited(filled)
    }

    /// Whether both name the same files and directories, so that a name such as `test_add` means one test in both.
    fn has_operands_of(&self, other: &TestCommand) -> bool {
        let operands = |command: &TestCommand| match command {
            TestCommand::Test { line, directory } => {
                let words = unnamed(line);
                let words = words.split_whitespace().filter(|word| !word.starts_with('-') && !word.contains('='));
                words.chain([directory.as_str()]).map(str::to_owned).collect()
            }
            _ => Vec::new(),
        };
        operands(self) == operands(other)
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
