//! The scenario for the command of a stored case, which may differ from the command of the campaign.

use std::collections::BTreeMap;
use std::error::Error;
use std::sync::{Arc, Mutex, PoisonError};

use super::Scenario;
use crate::environment::within;
use crate::stored::CaseCommand;

type Build = dyn Fn(&CaseCommand) -> Result<Scenario, Unrunnable> + Send + Sync;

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

/// Builds a scenario again for the command of a case.
pub(super) struct OtherCommands {
    build: Box<Build>,
    /// Each build runs the tests once, so its result serves all cases of the process.
    built: Mutex<BTreeMap<String, Result<&'static Scenario, Unrunnable>>>,
}

/// The command with which a scenario was built.
pub(super) struct OwnCommand {
    command: CaseCommand,
    has_same_parts: Box<dyn Fn(&CaseCommand) -> bool + Send + Sync>,
}

/// Lets the cases of a scenario hold the command with which it was built. `has_same_parts` tells whether the name of a
/// [part](crate::parts) means the same under another command.
pub fn with_command(
    scenario: Scenario,
    command: CaseCommand,
    has_same_parts: impl Fn(&CaseCommand) -> bool + Send + Sync + 'static,
) -> Scenario {
    Scenario { command: Some(OwnCommand { command, has_same_parts: Box::new(has_same_parts) }), ..scenario }
}

/// Lets a scenario run the stored cases of other commands. If it has no [own one](with_command), it runs no case itself.
pub fn with_other_commands<E: Error + Send + Sync + 'static>(
    scenario: Scenario,
    build: impl Fn(&CaseCommand) -> Result<Scenario, E> + Send + Sync + 'static,
) -> Scenario {
    let build = move |command: &CaseCommand| build(command).map_err(|error| Unrunnable::Build(Arc::new(error)));
    Scenario { other_commands: Some(OtherCommands { build: Box::new(build), built: Mutex::default() }), ..scenario }
}

impl Scenario {
    /// Returns the command for its cases, with placeholders.
    pub(crate) fn command(&self) -> Option<CaseCommand> {
        self.command.as_ref().map(|own| own.command.clone())
    }

    /// Whether the name of a part means the same here as under the command of a case.
    pub(crate) fn has_parts_of(&self, command: &CaseCommand) -> bool {
        self.command.as_ref().is_none_or(|own| (own.has_same_parts)(command))
    }

    /// Whether a stored case has chosen its command, and not the user.
    pub(crate) fn is_of_a_case(&self) -> bool {
        self.command.is_some() && self.other_commands.is_none()
    }

    /// Returns this scenario with the command of a case. An older case has none, and takes the present one.
    pub(crate) fn for_command(&self, of_case: Option<&CaseCommand>) -> Result<&Scenario, Unrunnable> {
        let Some(others) = &self.other_commands else { return Ok(self) };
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
        built.entry(command.0.to_string()).or_insert_with(build).clone()
    }
}
