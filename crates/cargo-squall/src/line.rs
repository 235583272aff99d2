//! The command line of `cargo squall`.

use std::ffi::OsString;

use campaign::cli;
use clap::{Arg, ArgAction, CommandFactory, Parser, Subcommand};

use crate::flaky::TestOptions;
use crate::words::Words;

const FILTER: &str = "filter";

const TEST_EXAMPLE: &str = "test server --time 5m";

const CARGO_OPTIONS: &str = "\
Options before the command go to `cargo test`, such as `-p NAME`, `--release` and `--features F`.
A scenario is a test that calls `check()`. A seed selects the faults and the operations of one run.
A case is one run as a file.

`cargo squall <COMMAND> --help` shows the options of a command, and an example.";

/// Run, replay and shrink the simulations in a project's tests
#[derive(Parser)]
#[command(override_usage = "cargo squall [CARGO_OPTIONS] <COMMAND>", after_help = CARGO_OPTIONS, disable_help_subcommand = true)]
pub struct Line {
    /// Build with probes, so that threads also switch between system calls
    #[arg(long, global = true, overrides_with = "instrument", display_order = 100)]
    pub instrument: bool,
    #[command(subcommand)]
    pub command: Command,
    /// The value of `--filter`.
    #[arg(skip)]
    pub filter: Option<String>,
    #[arg(skip)]
    pub delays: TestOptions,
}

#[derive(Subcommand)]
pub enum Command {
    #[command(flatten)]
    Common(Box<cli::Command>),
    /// Find flaky tests: run the project's own tests under the delays of a loaded machine
    Test {
        #[command(flatten)]
        fuzz: Box<cli::Fuzz>,
        /// Arguments for each test program, such as --exact
        #[arg(last = true, value_name = "ARGUMENTS")]
        arguments: Vec<String>,
    },
    History(history::Arguments),
}

impl Line {
    /// Parses the words behind the options of cargo. It also returns the command as words, for the tests.
    pub fn parse(arguments: Vec<OsString>) -> Result<(Line, Words), clap::Error> {
        let tree = tree();
        let (line, matches) = cli::parse(tree.clone(), arguments)?;
        let own = matches.subcommand().map_or(&matches, |(_, own)| own);
        let filter = own.try_get_one(FILTER).ok().flatten().cloned();
        Ok((Line { filter, delays: TestOptions::of(own), ..line }, Words::of(&tree, &matches)))
    }
}

pub fn tree() -> clap::Command {
    let against = Arg::new("against")
        .long("against")
        .value_name("REV")
        .help("Compare with the merge base of REV, whose failures do not change the exit code")
        .help_heading("Failures")
        .conflicts_with_all(["shard", "previous"])
        .overrides_with("against");
    let tree = Line::command()
        .mut_subcommand("fuzz", |fuzz| with_reports(fuzz).arg(against))
        .mut_subcommand("merge", with_reports)
        .mut_subcommand("test", |test| TestOptions::add_to(test.mut_args(as_filter)))
        .mut_subcommands(|it| {
            if ["replay", "view", "shrink", "merge"].contains(&it.get_name()) { with_filter(it) } else { it }
        })
        // The bundle of a project has no sources.
        .mut_subcommand("campaign", |campaign| campaign.mut_arg("coverage", |coverage| coverage.hide(true)))
        // It builds nothing, so its help omits the global flag.
        .mut_subcommand("history", |history| history.arg(hidden_flag("instrument", ArgAction::SetTrue)));
    let examples = [cli::examples(&[]), [TEST_EXAMPLE, history::EXAMPLE].map(String::from).into()].concat();
    cli::with_examples(with_version(tree, "cargo-squall"), "cargo squall", &examples)
}

fn as_filter(operand: Arg) -> Arg {
    let help = "Run only the tests whose names contain this text, as `cargo test` does";
    if operand.get_id() == "scenarios" { operand.value_name("FILTER").help(help) } else { operand }
}

fn with_filter(command: clap::Command) -> clap::Command {
    let filter = Arg::new(FILTER).long(FILTER).value_name("WORDS").allow_hyphen_values(true);
    TestOptions::add_to(command.arg(filter.help("For a case of `test`: its filter and its arguments, in quotes")))
}

/// This program handles these options for all tests together. If one is repeated, the last one counts.
fn with_reports(command: clap::Command) -> clap::Command {
    command.mut_args(|option| match option.get_id().clone() {
        id if id == "coverage" => {
            option.overrides_with(id).help("Write the lines that have run as LCOV; implies --instrument")
        }
        id if ["out", "json", "junit", "markdown"].contains(&id.as_str()) => {
            option.overrides_with(id).allow_hyphen_values(true)
        }
        _ => option,
    })
}

/// Lets the program and each of its commands answer `--version`. Only the help of the program lists it.
pub fn with_version(tree: clap::Command, name: &'static str) -> clap::Command {
    let flag = hidden_flag("version", ArgAction::Version).short('V');
    let tree = tree.display_name(name).version(env!("CARGO_PKG_VERSION")).long_version(env!("SQUALL_VERSION"));
    tree.mut_subcommands(|command| with_version(command, name).disable_version_flag(true).arg(&flag))
}

fn hidden_flag(name: &'static str, action: ArgAction) -> Arg {
    Arg::new(name).long(name).action(action).hide(true)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<(Line, Words), clap::Error> {
        Line::parse(line.split(' ').map(OsString::from).collect())
    }

    #[test]
    fn each_command_of_the_manual_parses() {
        manual::assert_commands_parse(&["cargo", "squall"], |words| -> Result<_, Box<dyn std::error::Error>> {
            Ok(Line::parse(crate::options::CargoOptions::split(words)?.1)?)
        });
    }

    #[test]
    fn each_command_has_an_example_that_parses() {
        cli::assert_examples(&tree());
    }

    #[test]
    fn tests_receive_the_typed_arguments_and_no_default() {
        for (line, expected) in [
            ("list", "list"),
            (
                "--instrument corpus check --ignore-property a,b --instrument",
                "corpus check --ignore-property=a --ignore-property=b",
            ),
            (
                "fuzz lock --without crash loss --keep-going queue",
                "fuzz --keep-going --without=crash --without=loss -- lock queue",
            ),
            ("fuzz --json a.json --against main --json b.json", "fuzz --against=main --json=b.json"),
            ("fuzz --out -x", "fuzz --out=-x"),
            ("shrink --instrument -- -a.json", "shrink -- -a.json"),
            ("campaign slurm --seeds 2 lock --shards=2", "campaign --seeds=2 --shards=2 -- slurm lock"),
        ] {
            let (parsed, words) = parse(line).unwrap_or_else(|error| panic!("{line}: {error}"));
            assert_eq!(words.to_vec().join(" "), expected);
            assert_eq!(parsed.instrument, line.contains("--instrument"), "{line}");
            let words = words.without(&["against"]).to_vec();
            assert_eq!(campaign::cli::refusal("test", words.into_iter().map(Into::into)), None, "{line}");
        }
    }

    #[test]
    fn merge_base_needs_a_whole_campaign() {
        for line in ["fuzz --against a --shard 1/2", "fuzz --against a --previous b", "merge b --against a"] {
            assert!(parse(line).is_err_and(|error| error.use_stderr()), "{line}");
        }
    }
}
