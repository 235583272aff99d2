//! The command line of `squall`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use campaign::cli;
use campaign::cli::Exec;
use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Arg, CommandFactory, Parser, ValueHint, value_parser};
use clap_complete::Shell;
use scenario_file::{Language, NODES_MAX, ScenarioFile};
use sim::Seed;

use crate::flaky::TestOptions;
use crate::line::with_version;

/// The id of the scenario file in the tree.
const FILE: &str = "scenario_file";

/// The option belongs to the scenario file, so it may stand anywhere too.
pub const SUITE: &str = "suite";

/// The option by which any command gets the tests of `test`.
pub const COMMAND: &str = "command";

const EXAMPLES: [&str; 22] = [
    "test --time 5m -- pytest tests/test_server.py",
    "init -- redis-server --appendonly yes",
    "run redis.toml",
    "fuzz redis.toml --time 5m",
    "replay redis.toml sim-seeds/redis/check-3a7f.json --logs logs",
    "view redis.toml sim-seeds/redis/check-3a7f.json",
    "exec redis.toml sim-seeds/redis/check-3a7f.json --at 3.4s --node redis1 -- redis-cli role",
    "accept redis.toml sim-seeds/redis/check-3a7f.json --reason https://example.com/bugs/7",
    "why redis.toml sim-seeds/redis/check-3a7f.json",
    "shrink redis.toml sim-seeds/redis/check-3a7f.json --time 5m",
    "explain redis.toml --seed 7",
    "list redis.toml",
    "twin redis.toml --seeds 100",
    "corpus check redis.toml",
    "corpus list redis.toml",
    "corpus migrate redis.toml",
    "corpus prune redis.toml",
    "campaign redis.toml slurm --seeds 100000 --shards 100",
    "merge redis.toml shard-1.json shard-2.json --html report",
    history::EXAMPLE,
    "skill",
    "completions bash",
];

const FIRST_STEPS: &str = "\
A scenario file describes the servers and their clients, in TOML or as a Compose file.
A seed selects the faults and the operations of one run. A case is one run as a file.

First steps:
  squall init -- redis-server --appendonly yes
  squall run redis.toml
  squall fuzz redis.toml --time 5m

A web application, with the requests that a browser has saved:
  squall init --migrate 'python manage.py migrate' --suite load.har -- gunicorn shop.wsgi
  squall fuzz app.toml --quick

Flaky tests need no file:
  squall test -- pytest tests

`squall <COMMAND> --help` shows the options of a command, and an example.";

/// Test servers under simulated faults, and replay each failure exactly
#[derive(Parser)]
#[command(after_help = FIRST_STEPS, disable_help_subcommand = true)]
pub enum Command {
    /// Boot a server or an application, and write a scenario file for it
    Init {
        /// The new scenario file [default: named after the server]
        #[arg(value_name = "SCENARIO_FILE", value_parser = new_file)]
        file: Option<PathBuf>,
        /// Number of nodes; Redis and PostgreSQL get one primary, and replicas
        #[arg(long, value_name = "N", default_value = "1", value_parser = value_parser!(u16).range(1..=i64::from(NODES_MAX)))]
        nodes: u16,
        /// Write a client to fill in [default: shell, unless the protocol has a built-in client]
        #[arg(long, value_name = "LANGUAGE", value_parser = language())]
        client: Option<Language>,
        /// Command that prepares the database of an application, in quotes
        #[arg(long, value_name = "COMMAND", conflicts_with_all = ["nodes", "client"])]
        migrate: Option<String>,
        /// The workload of an application: a HAR file, or the command of its tests in quotes
        #[arg(long, value_name = "FILE|COMMAND", conflicts_with_all = ["nodes", "client"])]
        suite: Option<String>,
        /// Command of the server, which must stay in the foreground; it can begin with NAME=VALUE
        #[arg(last = true, required = true, value_name = "COMMAND")]
        words: Vec<String>,
    },
    #[command(flatten)]
    OnFile(Box<OnFile>),
    History(history::Arguments),
    /// Print a skill that teaches a coding agent to set up Squall, and to handle a finding
    ///
    /// Save it where your agent looks for skills, such as .agents/skills/squall/SKILL.md.
    Skill,
    /// Print a script that completes commands and options in a shell
    ///
    /// For bash, add `source <(squall completions bash)` to ~/.bashrc.
    Completions {
        /// The shell that will load the script
        shell: Shell,
    },
}

/// The commands that need a scenario file.
#[derive(clap::Subcommand)]
pub enum OnFile {
    /// Run once without faults, and print the output of each node
    Run {
        /// Print the system calls too
        #[arg(long)]
        calls: bool,
        /// Seed for the numbers of nodes and clients, the knobs and the operations
        #[arg(long, value_name = "X", value_parser = campaign::parse_seed, default_value = "1")]
        seed: Seed,
    },
    /// Find flaky tests: run a project's own tests under the delays of a loaded machine
    Test {
        #[command(flatten)]
        fuzz: cli::Fuzz,
        /// Command that runs the tests
        #[arg(last = true, required = true, value_name = "COMMAND")]
        words: Vec<String>,
    },
    Exec(Exec),
    #[command(flatten)]
    Common(cli::Command),
}

/// A parsed command line.
pub struct Line {
    pub command: Command,
    /// The scenario file, if the line has one.
    pub file: Option<PathBuf>,
    /// The value of `--suite`.
    pub suite: Option<OsString>,
    /// The command of `test`, or the value of `--command`.
    pub tests: Option<String>,
    pub delays: TestOptions,
    /// All other words.
    pub others: Vec<OsString>,
}

pub fn tree() -> clap::Command {
    let needs_file = |command: &clap::Command| <OnFile as clap::Subcommand>::has_subcommand(command.get_name());
    let tree = Command::command().mut_subcommands(|it| if needs_file(&it) { with_file(it) } else { it });
    cli::with_examples(with_version(tree, "squall"), "squall", &EXAMPLES)
}

/// Makes the scenario file the first operand. It has one scenario, so help omits the arguments that select one.
fn with_file(command: clap::Command) -> clap::Command {
    if command.has_subcommands() {
        return command.mut_subcommands(with_file);
    }
    let mut index = 1;
    let command = command.mut_args(|argument| {
        let is_hidden = argument.is_hide_set() || ["scenario", "scenarios"].contains(&argument.get_id().as_str());
        index += usize::from(argument.is_positional());
        let index = argument.is_positional().then_some(index);
        argument.hide(is_hidden).index(index.map_or(clap::builder::Resettable::Reset, Into::into))
    });
    let file = Arg::new(FILE).value_name("SCENARIO_FILE").index(1).required(true).allow_hyphen_values(true);
    let file = file.value_parser(value_parser!(OsString)).value_hint(ValueHint::FilePath);
    let suite = Arg::new(SUITE).long(SUITE).value_name("SERVICE|COMMAND");
    let suite = suite
        .help("Use the project's tests as the workload: their command in quotes, their Compose service, or a HAR file");
    let file = file.help("A scenario file (.toml), or a Compose file (.yaml or .yml)").help_heading(None);
    if command.get_name() == "test" {
        let file = file
            .required(false)
            .allow_hyphen_values(false)
            .help("A file whose servers run beside the tests, without faults");
        return TestOptions::add_to(command.arg(file));
    }
    let tests = Arg::new(COMMAND).long(COMMAND).value_name("COMMAND");
    let tests =
        tests.help("The command of `test`, in quotes [default: that of the case]; the scenario file is then optional");
    TestOptions::add_to(command.arg(file).arg(suite).arg(tests))
}

impl Line {
    /// Parses the words behind the name of the program. A process that `has_file` from its parent may lack it here.
    ///
    /// The scenario file may stand anywhere, also between the values of an option, which clap cannot express. So it first moves to
    /// its place in the tree.
    pub fn parse(mut others: Vec<OsString>, has_file: bool) -> Result<Line, clap::Error> {
        let (tree, suite) = (tree(), take_suite(&mut others));
        let (command, mut place) = named_command(&tree, &others);
        let needs_file = command.get_positionals().any(|argument| argument.get_id() == FILE);
        let position = position_of_file(command, if needs_file { &others } else { &others[..place] }, has_file);
        let file = position.map(|position| PathBuf::from(others.remove(position)));
        place -= usize::from(position.is_some_and(|position| position < place));
        let mut words = others.clone();
        if needs_file {
            words.insert(place, file.clone().unwrap_or_default().into());
        }
        // Clap refuses it for any other command.
        if let Some(suite) = suite.as_ref().filter(|_| !needs_file) {
            words.splice(place..place, [format!("--{SUITE}").into(), suite.clone()]);
        }
        let (command, matches) = cli::parse(tree, words)?;
        let own = std::iter::successors(Some(&matches), |it| Some(it.subcommand()?.1)).last().unwrap_or(&matches);
        let tests = match &command {
            Command::OnFile(command) if let OnFile::Test { words, .. } = &**command => Some(cli::shell_line(words)),
            _ => own.try_get_one(COMMAND).ok().flatten().cloned(),
        };
        Ok(Line { command, file, suite, tests, delays: TestOptions::of(own), others })
    }
}

/// Removes the option [`SUITE`], and returns its value. The words behind `--` belong to another program.
fn take_suite(words: &mut Vec<OsString>) -> Option<OsString> {
    let mut own = words.iter().map(|word| word.to_str()?.strip_prefix("--")).take_while(|rest| *rest != Some(""));
    let position = own.position(|rest| rest.is_some_and(|rest| rest.split('=').next() == Some(SUITE)))?;
    let (value, count) = match words[position].to_str()?.split_once('=') {
        Some((_, value)) => (value.into(), 1),
        None => (words.get(position + 1).filter(|next| !next.as_encoded_bytes().starts_with(b"-"))?.clone(), 2),
    };
    words.drain(position..position + count);
    Some(value)
}

/// Returns the command that the first words name, and the number of these words. The file may be among them.
fn named_command<'a>(mut command: &'a clap::Command, words: &[OsString]) -> (&'a clap::Command, usize) {
    for (index, word) in words.iter().enumerate() {
        match command.find_subcommand(word) {
            Some(inner) => command = inner,
            None if command.has_subcommands() && is_scenario_file(word) => {}
            None => return (command, index),
        }
    }
    (command, words.len())
}

/// Finds the scenario file by its extension. An operand wins over the value of an option, and then TOML wins over YAML.
fn position_of_file(command: &clap::Command, words: &[OsString], has_file: bool) -> Option<usize> {
    // The words behind the `--` of `exec` belong to another program.
    let starts_program = command.get_positionals().any(Arg::is_last_set);
    let own = words.iter().enumerate().take_while(|(_, word)| !(starts_program && *word == "--"));
    let options = command.get_arguments().filter(|argument| argument.get_action().takes_values());
    let options: Vec<String> = options.filter_map(|option| Some(format!("--{}", option.get_long()?))).collect();
    let is_value = |index: usize| {
        words[index].as_encoded_bytes().starts_with(b"--")
            || words[..index].last().is_some_and(|before| options.iter().any(|option| **option == *before))
    };
    // The command of the tests can end with a file of its own, as `pytest -c pyproject.toml` does.
    let is_command = |index: usize| {
        let option = format!("--{COMMAND}");
        words[..index].last().is_some_and(|it| *it == *option)
            || words[index].to_string_lossy().starts_with(&(option + "="))
    };
    let files = own.filter(|(index, word)| is_scenario_file(word) && !is_command(*index));
    let (is_value, is_yaml, index) = files.map(|(index, word)| (is_value(index), !is_toml(word), index)).min()?;
    (!has_file || !(is_value || is_yaml)).then_some(index)
}

fn is_scenario_file(word: &OsString) -> bool {
    is_toml(word) || ScenarioFile::is_compose(word.as_ref())
}

fn is_toml(word: impl AsRef<Path>) -> bool {
    word.as_ref().extension().is_some_and(|end| end.eq_ignore_ascii_case("toml"))
}

fn new_file(word: &str) -> Result<PathBuf, &'static str> {
    if is_toml(word) { Ok(word.into()) } else { Err("expected a name with `.toml`, and the server behind `--`") }
}

fn language() -> impl TypedValueParser<Value = Language> {
    PossibleValuesParser::new(["python", "shell"])
        .map(|name| if name == "python" { Language::Python } else { Language::Shell })
}

/// Returns the script for a shell.
pub fn completions(shell: Shell) -> Vec<u8> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut without_hidden_commands(&tree()), "squall", &mut script);
    script
}

/// A script would offer the hidden commands too.
fn without_hidden_commands(command: &clap::Command) -> clap::Command {
    let listed = command.get_subcommands().filter(|inner| !inner.is_hide_set());
    clap::Command::new(&*command.get_name().to_owned().leak())
        .about(command.get_about().cloned().unwrap_or_default())
        .version(env!("CARGO_PKG_VERSION"))
        .disable_version_flag(command.is_disable_version_flag_set())
        .disable_help_subcommand(true)
        .args(command.get_arguments())
        .subcommands(listed.map(without_hidden_commands))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str, has_file: bool) -> Result<Line, clap::Error> {
        Line::parse(line.split_whitespace().map(OsString::from).collect(), has_file)
    }

    /// Returns the file and the other words.
    fn parts(line: &str, has_file: bool) -> (Option<String>, String) {
        let Line { file, others, .. } = parse(line, has_file).unwrap_or_else(|error| panic!("{line}: {error}"));
        (file.map(|file| file.display().to_string()), others.join(" ".as_ref()).display().to_string())
    }

    #[test]
    fn each_command_of_the_manual_parses() {
        manual::assert_commands_parse(&["squall"], |words| Line::parse(words, false));
    }

    #[test]
    fn each_command_has_an_example_that_parses() {
        cli::assert_examples(&tree());
    }

    #[test]
    fn released_lines_take_the_file_at_any_position() {
        for line in [
            "run --calls --seed 2",
            "fuzz s* --without crash loss --seeds 5 --json=report.json",
            "fuzz --seeds 5 -- s",
            "replay case.json --trace text",
            "replay --scenario s --seed 1",
            "view case.json --no-open",
            "why case.json",
            "shrink --seed 1 --save small.json",
            "explain --seed 1",
            "list --json",
            "twin s --seeds 2",
            "twin-side s --seed 1",
            "corpus check --ignore-property a",
            "corpus list",
            "corpus migrate",
            "corpus prune",
            "campaign slurm s --dir github --seeds 2 --shards 2",
            "merge 1.json 2.json --html report",
            "exec case.json --at 1s --node n1 -- cat other.toml --help",
        ] {
            let words: Vec<&str> = line.split(' ').collect();
            let end = if words[0] == "exec" { words.len() - 4 } else { words.len() };
            for file in ["s.toml", "a/S.TOML", "-s.toml", "compose.yaml", "compose.yml"] {
                for position in 0..=end {
                    let typed = [&words[..position], &[file], &words[position..]].concat().join(" ");
                    assert_eq!(parts(&typed, false), (Some(file.into()), line.into()), "{typed}");
                }
            }
            // The program starts again with the file in a variable.
            assert_eq!(parts(line, true), (None, line.into()));
        }
    }

    #[test]
    fn other_files_are_not_taken_for_the_scenario() {
        for (line, file, others) in [
            ("replay case.yaml s.toml", Some("s.toml"), "replay case.yaml"),
            ("fuzz --json report.yaml compose.yaml", Some("compose.yaml"), "fuzz --json report.yaml"),
            ("fuzz --out cases.toml s.toml", Some("s.toml"), "fuzz --out cases.toml"),
            ("fuzz --out=cases.toml s.toml", Some("s.toml"), "fuzz --out=cases.toml"),
            ("init new.toml -- server a.toml", None, "init new.toml -- server a.toml"),
            ("s.toml init -- server", Some("s.toml"), "init -- server"),
            ("history a.yaml b.toml", None, "history a.yaml b.toml"),
        ] {
            assert_eq!(parts(line, false), (file.map(String::from), others.into()));
            assert!(file.is_none() || parts(others, true).0.is_none(), "{line}");
        }
    }

    #[test]
    fn help_and_version_work_with_and_without_a_file() {
        let shown = |line: &str| parse(line, false).err().expect("a text").to_string();
        for line in ["--version", "-V", "s.toml --version", "fuzz s.toml -V", "corpus check --version", "init -V"] {
            // Only `--version` of a release build adds the commit.
            let version = shown(line);
            let rest = version.strip_prefix(concat!("squall ", env!("CARGO_PKG_VERSION"))).expect(line);
            assert!(rest == "\n" || line.ends_with("--version") && rest.starts_with(" ("), "{version}");
        }
        for line in ["fuzz --help", "fuzz s.toml -h", "s.toml fuzz --help"] {
            assert!(shown(line).contains("Usage: squall fuzz [OPTIONS] <SCENARIO_FILE>\n"), "{}", shown(line));
        }
        assert_eq!(shown("s.toml --help"), shown("--help"));
    }
}
