//! The command line. A project needs only a small binary for it:
//!
//! ```no_run
//! fn registry() -> Vec<campaign::Scenario> {
//!     Vec::new() // the scenarios of this project
//! }
//!
//! fn main() -> std::process::ExitCode {
//!     campaign::cli::main("cargo run --", &registry(), std::env::args_os().skip(1))
//! }
//! ```
//!
//! Progress and failures go to stderr. Tables and JSON go to stdout. [`Exit`] lists the exit codes.

/// Prints a line to stdout. Ignores a closed pipe, such as that of `head`, so the exit code stays correct.
macro_rules! print_line {
    ($($text:tt)*) => {{
        use std::io::Write as _;
        drop(writeln!(std::io::stdout(), "{}", $crate::inert::inert(&format!($($text)*))));
    }};
}

mod accept;
pub(crate) mod args;
mod bundle;
mod change;
pub(crate) mod color;
mod columns;
mod corpus;
mod coverage;
mod error;
mod exec;
mod exit;
mod explain;
mod fuzz;
pub(crate) mod handover;
mod list;
mod outputs;
pub(crate) mod progress;
mod replay;
pub mod results;
mod search;
mod select;
mod shrink;
mod trace;
pub(crate) mod tree;
mod twin;
mod values;
mod view;
mod why;

use std::ffi::{OsStr, OsString};
use std::num::NonZeroUsize;
use std::process::ExitCode;
use std::thread;

use clap::{CommandFactory, Parser};
use sim::Case;

pub use self::args::{
    BUNDLE, Command, Corpus, Explain, Fuzz, Ignored, Jobs, List, Merge, Replay, Shrink, Twin, TwinSeeds, View, Why,
};
pub use self::color::print;
use self::error::Error;
pub use self::exec::Exec;
use self::handover::Host;
pub(crate) use self::handover::take_over;
pub use self::handover::{Handover, MARKER, Request, skip_to_marker};
pub use self::progress::{deferring_signals, interruption, is_interrupted};
pub use self::results::cases_of;
pub use self::tree::{assert_examples, examples, parse, refuse, with_examples};
pub use self::values::duration;
pub use crate::corpus::{command_of, list as cases_of_scenario, list_all as all_cases};
use crate::environment::{Place, STEP_LIMIT, Settings, Watchdog, limit_runs, within};
pub use crate::environment::{shell_line, shell_quoted};
pub use crate::exit::Exit;
use crate::pipeline::{Unfit, catches_panics, run_time};
use crate::scenario::Scenario;

/// The inputs of all commands.
struct Context<'a> {
    program: Program<'a>,
    scenarios: &'a [Scenario],
    settings: Settings,
    place: Place,
    watchdog: Watchdog,
}

/// The running program.
#[derive(Clone, Copy)]
struct Program<'a> {
    /// The command that starts it, for printed replay commands.
    name: &'a str,
    /// The words that follow each subcommand, such as a scenario file.
    operands: &'a str,
    /// The options behind them that choose the tests, such as `--suite`. A case that holds its command needs none.
    tests: &'a str,
    /// The running test, if the program is a test runner.
    host: Option<&'a Host>,
}

impl Program<'_> {
    /// Returns the words to which a script appends a subcommand. The operands may stand there too.
    fn start(self) -> String {
        format!("{} {}", self.name, self.arguments("")).trim_end().to_owned()
    }

    /// Returns all words that follow a subcommand with these arguments.
    fn arguments(self, own: &str) -> String {
        Vec::from_iter([self.operands, self.tests, own].into_iter().filter(|words| !words.is_empty())).join(" ")
    }
}

/// The exit code of a command, or the reason why it cannot run.
type CommandResult = Result<Exit, Error>;

/// Runs one command with these scenarios. `program` is the command that starts this program, such as `cargo xtask`.
pub fn main(program: &str, scenarios: &[Scenario], arguments: impl Iterator<Item = OsString>) -> ExitCode {
    match parse_arguments(program, scenarios, arguments) {
        Ok(command) => command.run(program, scenarios).into(),
        Err(error) => refuse(&error).into(),
    }
}

/// Prints the mistake in a command line, or the requested help. Returns `None` if the command can run.
pub fn refusal(program: &str, arguments: impl Iterator<Item = OsString>) -> Option<Exit> {
    parse_arguments(program, &[], arguments).err().map(|error| refuse(&error))
}

/// Parses the arguments of another command. After a mistake or `--help`, it prints the text and returns the exit code.
pub fn parse_or_refuse<A: Parser>(command: &str, arguments: impl Iterator<Item = OsString>) -> Result<A, Exit> {
    A::try_parse_from([OsString::from(command)].into_iter().chain(arguments)).map_err(|error| refuse(&error))
}

/// Whether a word names one of the commands.
pub fn is_command(word: &OsStr) -> bool {
    Command::command().find_subcommand(word).is_some()
}

/// Parses the arguments behind the name of a program.
///
/// # Errors
/// Returns an error after a mistake or `--help`. [`refuse`] prints it.
pub fn parse_arguments(
    program: &str,
    scenarios: &[Scenario],
    arguments: impl Iterator<Item = OsString>,
) -> Result<Command, clap::Error> {
    let tree =
        tree::with_examples(Command::command().disable_help_subcommand(true), program, &tree::examples(scenarios));
    tree::parse(tree, arguments).map(|(command, _)| command)
}

impl Command {
    /// Puts the limit for each run into force. A program calls it before it builds a scenario, which can take a first run.
    pub fn limit_runs(&self) {
        limit_runs(match self {
            Command::Fuzz(fuzz) => run_time(fuzz.definition.seed_time, fuzz.time()),
            Command::Campaign(jobs) => run_time(jobs.definition.seed_time, None),
            Command::Shrink(shrink) => run_time(None, Some(shrink.time)),
            Command::Why(why) => run_time(None, why.time),
            _ => return,
        });
    }

    /// Runs the command with these scenarios. `program` is the command that starts this program.
    pub fn run(self, program: &str, scenarios: &[Scenario]) -> Exit {
        self.run_with_operands(program, "", "", scenarios)
    }

    /// [Runs](Self::run) the command in a program whose subcommands take these words first, as in `squall replay db.toml`.
    /// `tests` has the options that choose the tests, with placeholders for their secrets.
    pub fn run_with_operands(self, program: &str, operands: &str, tests: &str, scenarios: &[Scenario]) -> Exit {
        crate::secrets::note_public(operands);
        crate::secrets::note_operands(tests);
        self.run_in(Program { name: program, operands, tests, host: None }, scenarios)
    }

    fn run_in(self, program: Program<'_>, scenarios: &[Scenario]) -> Exit {
        self.limit_runs();
        let ended = catches_panics().map_err(Error::from).and_then(|()| context(program, scenarios)?.carry_out(self));
        ended.unwrap_or_else(|error| {
            eprintln!("sim: {error}");
            Exit::Usage
        })
    }
}

fn context<'a>(program: Program<'a>, scenarios: &'a [Scenario]) -> Result<Context<'a>, Error> {
    let settings = Settings::from_env()?;
    let place = Place::find(settings.dir.as_deref())?;
    Ok(Context {
        program,
        scenarios,
        settings,
        place,
        watchdog: Watchdog::with_audience(STEP_LIMIT, progress::audience()),
    })
}

impl Context<'_> {
    /// Prints the names that match nothing here, and returns whether the command concerns this test.
    fn answer(&self, command: &Command) -> Exit {
        self.complaints(command).iter().for_each(|complaint| print_line!("{complaint}"));
        if self.concerns(command) { Exit::Clean } else { Exit::Elsewhere }
    }

    /// Whether the command names a scenario here. A command for another test's scenario is not an error.
    fn concerns(&self, command: &Command) -> bool {
        let is_here = |which: &args::WhichCase| match (&which.case, &which.scenario) {
            (Some(path), _) => crate::corpus::read(&self.resolve(path))
                .map_or(true, |stored| self.scenario(&stored.case.scenario).is_ok()),
            (None, Some(name)) => self.scenario(name).is_ok(),
            (None, None) => true,
        };
        match command {
            Command::Fuzz(args::Fuzz { definition, .. }) | Command::Campaign(args::Jobs { definition, .. }) => {
                self.select(&definition.scenarios).is_ok()
            }
            Command::Accept(accept) => self.accept_concerns(accept),
            Command::Merge(merge) => self.merge_concerns(merge),
            Command::Twin(twin) => self.select(&twin.scenarios).is_ok(),
            Command::Replay(replay) => is_here(&replay.which),
            Command::Shrink(shrink) => is_here(&shrink.which),
            Command::View(view) => is_here(&view.which),
            Command::Why(why) => is_here(&why.which),
            Command::Explain(explain) => explain.scenario.as_ref().is_none_or(|name| self.scenario(name).is_ok()),
            Command::List(_) | Command::Corpus(_) | Command::TwinSide(_) => true,
        }
    }

    fn carry_out(&self, command: Command) -> CommandResult {
        self.scenarios.iter().try_for_each(Unfit::if_oversize)?;
        self.scenarios.iter().for_each(|scenario| crate::secrets::note_public(scenario.name()));
        command.check_outputs(&self.program.path("".as_ref()), &self.place, self.scenarios)?;
        match command {
            Command::Fuzz(arguments) => self.fuzz(&arguments),
            Command::Merge(arguments) => self.merge(&arguments),
            Command::Campaign(arguments) => self.write_jobs(&arguments),
            Command::Replay(arguments) => self.replay(arguments),
            Command::Shrink(arguments) => self.shrink(&arguments),
            Command::View(arguments) => self.view(&arguments),
            Command::Accept(arguments) => self.accept(&arguments),
            Command::Why(arguments) => self.why(&arguments),
            Command::Explain(arguments) => self.explain(&arguments),
            Command::Twin(arguments) => self.twin(&arguments),
            Command::TwinSide(arguments) => self.twin_side(&arguments),
            Command::List(arguments) => self.list(&arguments),
            Command::Corpus(args::Corpus::Check(ignored)) => self.corpus_check(&ignored),
            Command::Corpus(args::Corpus::List) => self.corpus_list(),
            Command::Corpus(args::Corpus::Migrate) => self.corpus_migrate(),
            Command::Corpus(args::Corpus::Prune) => self.corpus_prune(),
            Command::Corpus(args::Corpus::Unclaimed { scenarios }) => self.unclaimed_by(&scenarios),
        }
    }
}

/// Makes the run with which a search begins. Prints the reason if a limit ends it.
fn in_time<T>(case: &Case, run: impl FnOnce() -> T) -> Option<T> {
    let ended = within(|_| false, run);
    ended.map_err(|it| eprintln!("sim: UNDECIDED {}  seed {}: {}", case.scenario, case.seed, it.reason)).ok()
}

/// Returns the requested number of threads, or one for each core.
fn jobs(asked: Option<NonZeroUsize>) -> NonZeroUsize {
    asked.or_else(|| thread::available_parallelism().ok()).unwrap_or(NonZeroUsize::MIN)
}
