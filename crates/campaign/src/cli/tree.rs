//! The clap tree of a program: the order of its commands, their examples, and the text of a mistake.
//!
//! Each program has one tree. It flattens [`Command`](super::args::Command) into an enum with its own commands.

use std::ffi::OsString;

use clap::error::ErrorKind;
use clap::{ArgMatches, Command, FromArgMatches};

use super::{Exit, color};
use crate::scenario::Scenario;

const EXAMPLE: &str = "Example:\n  ";

/// Returns an example of each common command, in the order in which a user meets them.
pub fn examples(scenarios: &[Scenario]) -> Vec<String> {
    let ordinary = scenarios.iter().find(|scenario| scenario.expected.must_fail.is_none());
    let name = ordinary.or(scenarios.first()).map_or("lock", Scenario::name);
    let case = format!("sim-seeds/{name}/progress-3a7f.json");
    vec![
        format!("fuzz {name} --time 5m"),
        format!("replay {case} --trace text"),
        format!("view {case}"),
        format!("accept {case} --reason https://example.com/bugs/7"),
        format!("why {case}"),
        format!("shrink {case} --time 5m"),
        format!("explain --scenario {name} --seed 7"),
        "list".to_owned(),
        format!("twin {name} --seeds 100"),
        "corpus check".to_owned(),
        "corpus list".to_owned(),
        "corpus migrate".to_owned(),
        "corpus prune".to_owned(),
        "campaign slurm --seeds 1000000 --shards 100".to_owned(),
        "merge shard-1.json shard-2.json --html report".to_owned(),
    ]
}

/// Names the program, and adds each example to the help of its command. Help lists the commands in the order of their examples.
pub fn with_examples(tree: Command, program: &str, examples: &[impl AsRef<str>]) -> Command {
    let tree = tree.bin_name(program).arg(color::option());
    // A group such as `corpus` keeps the first example of its commands.
    examples.iter().map(AsRef::as_ref).enumerate().rev().fold(tree, |tree, (order, example)| {
        with_example(tree, example, order, &format!("{EXAMPLE}{program} {example}"))
    })
}

fn with_example(parent: Command, words: &str, order: usize, help: &str) -> Command {
    if !parent.has_subcommands() {
        return parent;
    }
    let (name, rest) = words.split_once(' ').unwrap_or((words, ""));
    parent.mut_subcommand(name, |command| {
        with_example(command, rest, order, help).display_order(order).after_help(help.to_owned())
    })
}

/// Parses the words behind the name of the program.
///
/// # Errors
/// Returns a mistake or the requested help, for [`refuse`].
pub fn parse<C: FromArgMatches>(
    tree: Command,
    words: impl IntoIterator<Item = OsString>,
) -> Result<(C, ArgMatches), clap::Error> {
    let matches = tree.no_binary_name(true).try_get_matches_from(Vec::from_iter(words))?;
    color::choose(&matches);
    Ok((C::from_arg_matches(&matches)?, matches))
}

/// Prints a message of clap: help in full, errors in one line.
pub fn refuse(error: &clap::Error) -> Exit {
    if !error.use_stderr() {
        // The pipe may be closed, such as that of `head`.
        drop(error.print());
        return Exit::Clean;
    }
    let text = error.to_string();
    let is_hint = |line: &&str| line.starts_with("Usage:") || line.starts_with("For more information");
    let mistake: Vec<&str> = text.lines().map(str::trim).take_while(|line| !is_hint(line)).collect();
    let mistake = mistake.join(" ");
    let mistake = match error.kind() {
        // Here clap would print the whole help, or the hidden commands.
        ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand | ErrorKind::MissingSubcommand => "expected a command",
        _ => mistake.strip_prefix("error: ").unwrap_or(&mistake).trim(),
    };
    eprintln!("sim: {mistake} (see --help)");
    Exit::Usage
}

/// For the test of each program, like [`Command::debug_assert`].
///
/// # Panics
/// If the tree is inconsistent, if a listed command has no example, or if the tree refuses one.
pub fn assert_examples(tree: &Command) {
    tree.clone().debug_assert();
    let start = format!("{EXAMPLE}{} ", tree.get_bin_name().unwrap_or_default());
    let mut commands: Vec<&Command> = tree.get_subcommands().collect();
    while let Some(command) = commands.pop() {
        commands.extend(command.get_subcommands());
        if !command.is_hide_set() {
            let help = command.get_after_help().unwrap_or_default().to_string();
            let example = help.strip_prefix(&start).unwrap_or_else(|| panic!("`{command}` has no example"));
            let parsed = tree.clone().no_binary_name(true).try_get_matches_from(example.split(' '));
            parsed.unwrap_or_else(|error| panic!("{example}: {error}"));
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::cli::args;

    #[test]
    fn each_command_has_an_example_that_parses() {
        assert_examples(&with_examples(args::Command::command(), "cargo run --", &examples(&[])));
    }
}
