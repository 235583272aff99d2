//! `cargo xtask`: the commands of `campaign` and `history` with our scenarios, and those that only this repository has.
//!
//! ```
//! let ended = xtask::main(vec!["mutants".into(), "--help".into()]);
//! assert_eq!(ended, std::process::ExitCode::SUCCESS);
//! ```
//!
//! # Map
//!
//! | module | command |
//! |---|---|
//! | here | the clap tree |
//! | `against` | `against` runs the same cases on another commit, and reports differences in speed and waste |
//! | `availability` | `availability` measures the service of the store during each kind of fault |
//! | `bundle` | `campaign` gets the fully optimised program for its bundle |
//! | `lab` | `bench`, `compare` and `foreign` start programs of the workspace `crates/lab` |
//! | `movement` | `movement` counts the keys that move when a cluster grows |
//! | [`mutants`] | `mutants` plants known bugs in a copy of the sources, and measures how fast campaigns find them |
//! | `novelty` | `novelty` compares the predicted chance of a new behaviour with the observed one |

mod against;
mod availability;
mod builder;
mod bundle;
mod lab;
mod movement;
pub mod mutants;
mod novelty;

use std::env;
use std::ffi::OsString;
use std::io::{self, Write};
use std::process::ExitCode;

use campaign::cli::Exit;
use campaign::{Scenario, cli};
use clap::{CommandFactory, Parser};

/// The variable with the command that started this program, for printed replay commands. `mutants --run` sets it.
pub const PROGRAM_NAME: &str = "XTASK_PROGRAM_NAME";

const EXAMPLES: [&str; 9] = [
    history::EXAMPLE,
    "mutants P01 control",
    "against main raft",
    "availability --seeds 3",
    "novelty raft",
    "movement",
    "bench engine raft",
    "compare",
    "foreign list",
];

/// Run the scenarios and the measurements of this repository
#[derive(Parser)]
enum Command {
    #[command(flatten)]
    Common(Box<cli::Command>),
    History(history::Arguments),
    Mutants(mutants::Arguments),
    Against(against::Arguments),
    Availability(availability::Arguments),
    Novelty(novelty::Arguments),
    Movement(movement::Arguments),
    /// Measure campaigns, the engine and the cores beside other code
    Bench(lab::Arguments),
    /// Measure Raft, Multi-Paxos, Zab and omnipaxos side by side
    Compare(lab::Arguments),
    /// Run a command for the scenarios of third-party crates
    Foreign(lab::Arguments),
}

/// Runs the program with the arguments behind its name.
pub fn main(arguments: Vec<OsString>) -> ExitCode {
    #[expect(
        clippy::disallowed_methods,
        reason = "only `mutants --run` and the alias `xtask-edit` set it, and any text is valid"
    )]
    let program = env::var(PROGRAM_NAME).unwrap_or_else(|_| "cargo xtask".to_owned());
    let scenarios = all_scenarios::registry();
    let command = match cli::parse(tree(&program, &scenarios), arguments.clone()) {
        Ok((command, _)) => command,
        Err(error) => return cli::refuse(&error).into(),
    };
    match command {
        // Without names, the command that repeats the campaign would run only the core.
        Command::Common(command) if matches!(*command, cli::Command::Fuzz(_)) && command.scenarios().is_empty() => {
            main([&arguments[..1], &["*".into()], &arguments[1..]].concat())
        }
        Command::Common(command) if lab::is_foreign(&command) => lab::run("foreign", "quick", &arguments),
        Command::Common(command) => match (command.bundled_programs(), command.run(&program, &scenarios)) {
            (Some(programs), Exit::Clean) => bundle::optimise(&programs),
            (_, exit) => exit.into(),
        },
        Command::History(arguments) => arguments.run().into(),
        Command::Mutants(arguments) => mutants::main(&scenarios, arguments),
        Command::Against(arguments) => against::main(&scenarios, arguments),
        Command::Availability(arguments) => availability::main(&scenarios, arguments),
        Command::Novelty(arguments) => novelty::main(&scenarios, arguments),
        Command::Movement(arguments) => movement::main(arguments),
        Command::Bench(arguments) => lab::run("bench", "release", &arguments.words),
        Command::Compare(arguments) => lab::run("comparison", "release", &arguments.words),
        Command::Foreign(arguments) => lab::run("foreign", "quick", &arguments.words),
    }
}

fn tree(program: &str, scenarios: &[Scenario]) -> clap::Command {
    let examples = [cli::examples(scenarios), EXAMPLES.map(String::from).into()].concat();
    cli::with_examples(Command::command(), program, &examples)
}

/// Prints a line about the command itself.
fn print_status(line: &str) {
    // If stderr is closed, only the exit code remains.
    let _ = writeln!(io::stderr(), "sim: {line}");
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Command {
        cli::parse(tree("xtask", &[]), line.split(' ').map(OsString::from)).expect("a valid line").0
    }

    #[test]
    fn each_command_of_the_manual_parses() {
        manual::assert_commands_parse(&["cargo", "xtask"], |words| {
            cli::parse::<Command>(tree("cargo xtask", &[]), words)
        });
    }

    #[test]
    fn each_command_has_an_example_that_parses() {
        cli::assert_examples(&tree("cargo xtask", &all_scenarios::registry()));
    }

    #[test]
    fn lab_receives_its_arguments_and_its_scenarios() {
        let Command::Foreign(arguments) = parse("foreign --help fuzz -h") else { panic!("expected `foreign`") };
        assert_eq!(arguments.words, ["--help", "fuzz", "-h"]);
        let is_foreign = |line| matches!(parse(line), Command::Common(command) if lab::is_foreign(&command));
        for line in ["fuzz foreign/*", "replay --scenario=foreign/foca --seed 1", "view ./sim-seeds/foreign/a.json"] {
            assert!(is_foreign(line), "{line}");
        }
        assert!(!is_foreign("fuzz raft --out foreign/cases"));
    }

    #[test]
    fn both_forms_of_the_option_name_the_bundle() {
        let programs = |options: &str| match parse(&format!("campaign {options} --seeds 2 --shards 2")) {
            Command::Common(command) => command.bundled_programs(),
            _ => None,
        };
        assert_eq!(programs("slurm --dir github"), Some("github/bin".into()));
        assert_eq!(programs("slurm --dir=b"), Some("b/bin".into()));
        assert_eq!(programs("slurm"), Some("sim-campaign/bin".into()));
        assert_eq!(programs("github"), None);
    }
}
