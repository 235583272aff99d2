//! The command that replays a failure, and the commands that do something else with its case.

use std::fmt;

/// The command that replays a failure.
#[derive(Clone, Debug)]
pub(crate) enum ReplayCommand {
    /// `{program} replay {arguments}`. The other subcommands take the same arguments.
    Program { program: String, arguments: String },
    /// A command of `cargo test`, which variables steer. It can name a seed in place of a stored case.
    Test { line: String, is_stored: bool },
    /// A text from which no other command follows, such as a call in a test.
    Other(String),
}

impl ReplayCommand {
    /// Appends a case to the user's own command, such as `cargo xtask replay`.
    pub(crate) fn of_user(command: &str, case: &str) -> ReplayCommand {
        let line = format!("{command} {case}");
        match format!("{command} ").rsplit_once(" replay ") {
            Some((program, options)) => {
                ReplayCommand::Program { program: program.to_owned(), arguments: format!("{options}{case}") }
            }
            None => ReplayCommand::Other(line),
        }
    }

    /// Appends options, each of which follows a space.
    #[cfg(feature = "cli")]
    pub(crate) fn with_options(mut self, options: &str) -> ReplayCommand {
        let (ReplayCommand::Program { arguments: end, .. }
        | ReplayCommand::Test { line: end, .. }
        | ReplayCommand::Other(end)) = &mut self;
        end.push_str(options);
        self
    }

    /// Returns the command that shows the run in a browser.
    pub(super) fn view(&self) -> Option<String> {
        match self {
            ReplayCommand::Program { program, arguments } => Some(format!("{program} view {arguments}")),
            ReplayCommand::Test { line, .. } => Some(format!("SIM_VIEW=target/sim/run.html {line}")),
            ReplayCommand::Other(_) => None,
        }
    }

    /// Returns the command that continues to shrink the case.
    pub(super) fn shrink(&self) -> Option<String> {
        match self {
            ReplayCommand::Program { program, arguments } => Some(format!("{program} shrink {arguments} --time 5m")),
            ReplayCommand::Test { line, is_stored } => is_stored.then(|| format!("SIM_SHRINK=300 {line}")),
            ReplayCommand::Other(_) => None,
        }
    }

    /// Selects the form in which this command takes a setting.
    pub(super) fn setting<'a>(&self, option: &'a str, variable: &'a str) -> Option<&'a str> {
        match self {
            ReplayCommand::Program { .. } => Some(option),
            ReplayCommand::Test { .. } => Some(variable),
            ReplayCommand::Other(_) => None,
        }
    }
}

impl fmt::Display for ReplayCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ReplayCommand::Program { program, arguments } => write!(f, "{program} replay {arguments}"),
            ReplayCommand::Test { line, .. } | ReplayCommand::Other(line) => f.write_str(line),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn command_of_a_user_has_a_view_only_if_it_names_the_subcommand() {
        let case = "'a replay b.json'";
        for (command, view) in [
            ("cargo xtask replay", Some("cargo xtask view 'a replay b.json'")),
            ("cargo xtask replay --quiet", Some("cargo xtask view --quiet 'a replay b.json'")),
            ("./again.sh", None),
        ] {
            let replay = ReplayCommand::of_user(command, case);
            assert_eq!((replay.to_string(), replay.view().as_deref()), (format!("{command} {case}"), view));
        }
    }
}
