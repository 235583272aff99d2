//! `cargo squall COMMAND` runs the commands of `campaign::cli` for the scenarios in a project's tests.
//!
//! It builds the tests, and finds those that call `check()`. Then it starts each of them with the command. `check()` carries it
//! out in place of its own campaign.
//!
//! # Map
//!
//! Each module uses only those below it:
//!
//! | module | content |
//! |---|---|
//! | `reference` | the test that generates the reference of commands |
//! | `squall` | the program `squall`, for scenario files |
//! | `workload` | the scenario for the command of a project's tests |
//! | `test_command` | that command, as a case stores it |
//! | `flaky` | the command `test` of both programs |
//! | `merge_base` | the comparison with the merge base |
//! | `bundle` | the programs that `campaign` ships to a cluster |
//! | `coverage` | the lines that a campaign has run |
//! | `session` | a command for all tests |
//! | `finding` | the tests that call `check()` |
//! | `sources` | the ignored tests that can call it |
//! | `test` | one test with a command |
//! | `project` | the test programs of a project |
//! | `users` | the packages with simulations |
//! | `line` | the clap tree of `cargo squall` |
//! | `words` | a parsed command as words, for a test |
//! | `options` | the options for cargo |
//! | `instrument` | the build with probes |
//! | `child` | child processes that a signal ends |
//! | `error` | the one error of both programs |
//! | `fake` | shell scripts in place of test programs, for this crate's tests |

mod bundle;
mod child;
mod coverage;
mod error;
#[cfg(test)]
mod fake;
mod finding;
mod flaky;
mod instrument;
mod line;
mod merge_base;
mod options;
mod project;
#[cfg(test)]
mod reference;
mod session;
mod sources;
mod squall;
mod test;
mod test_command;
mod users;
mod words;
mod workload;

use std::collections::btree_map::{BTreeMap, Entry};
use std::env;
use std::ffi::OsString;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use campaign::cli::results::Results;
use campaign::cli::{self, Command, Exit, is_interrupted};
use campaign::{Base, Expected, Place, outputs};

use self::coverage::{Blocks, Coverage};
use self::error::Error;
use self::flaky::TestOptions;
use self::line::Line;
use self::options::CargoOptions;
use self::session::Session;
use self::test::{Output, Test};
use self::test_command::TestCommand;
use self::words::Words;
use self::workload::Workload;

pub use self::squall::main as squall;

/// The exit code that ends `git bisect run`.
const ENDS_BISECTION: u8 = 128;

/// The options of `fuzz` and `merge` with files that this program writes, for all tests together.
const REPORTS: [&str; 4] = ["json", "junit", "markdown", "coverage"];

/// Runs the program with the arguments of the process.
pub fn main() -> ExitCode {
    let mut arguments = env::args_os().skip(1).peekable();
    if arguments.peek().is_some_and(|first| first != project::RECORDS)
        && let Some(exit) = instrument::wrap()
    {
        return exit;
    }
    // `cargo squall fuzz` starts this program with the arguments `squall fuzz`.
    arguments.next_if(|word| word == "squall");
    let arguments: Vec<OsString> = arguments.collect();
    if let Some(exit) = project::record(&arguments) {
        return exit;
    }
    let (mut cargo, arguments) = match CargoOptions::split(arguments) {
        Ok(parts) => parts,
        Err(error) => return refuse(error).into(),
    };
    // The build can take minutes, so look for mistakes first.
    let (command, words) = match Line::parse(arguments.clone()) {
        Ok((Line { command: line::Command::History(history), .. }, _)) => return history.run().into(),
        Ok((Line { command: line::Command::Test { mut fuzz, arguments }, delays, .. }, _)) => {
            let filter = cli::shell_line(&[fuzz.take_operands(), arguments].concat());
            return run_tests(Command::Fuzz(*fuzz), filter, delays, &cargo).unwrap_or_else(refuse).into();
        }
        Ok((Line { command: line::Command::Common(command), filter: Some(filter), delays, .. }, _)) => {
            return run_tests(*command, filter, delays, &cargo).unwrap_or_else(refuse).into();
        }
        Ok((Line { delays, .. }, _)) if delays != TestOptions::default() => {
            return refuse(Error::expected("the options of `test`", "--filter beside them")).into();
        }
        Ok((Line { command: line::Command::Common(command), instrument, .. }, words)) => {
            let has_instrumented_input = || command.inputs().iter().any(|file| instrument::is_needed_by(file));
            let runs_corpus =
                (matches!(*command, Command::Fuzz(_)) || command.takes_whole_corpus()) && !words.has("shard");
            let has_instrumented_case =
                || runs_corpus && stored_cases().iter().any(|file| instrument::is_needed_by(file));
            cargo.instruments =
                instrument || words.has("coverage") || has_instrumented_input() || has_instrumented_case();
            (command, words)
        }
        // Even a line that clap refuses must not mark a commit as bad.
        Err(error) if error.use_stderr() && arguments.iter().any(|word| word == "--bisect") => {
            return bisect(&arguments, || cli::refuse(&error));
        }
        Err(error) => return cli::refuse(&error).into(),
    };
    let of_case = |case: &PathBuf| Some((case.clone(), workload::command_of(case)?));
    if let Some((case, tests @ (TestCommand::Test { .. } | TestCommand::Cargo { .. }))) =
        command.inputs().first().and_then(of_case)
    {
        let workload = Workload::default();
        let run = || match workload.scenario_of_case(&case, &tests) {
            Ok((scenario, shown)) => workload.run(*command, &cargo.program(), &shown, &[scenario]),
            Err(exit) => exit,
        };
        return if words.has("bisect") { bisect(&[&case], run) } else { run().into() };
    }
    if matches!(*command, Command::Corpus(_)) {
        return corpus(&command, &words, &cargo, arguments).unwrap_or_else(refuse).into();
    }
    let run = || run(&command, &words, &cargo).unwrap_or_else(refuse);
    if words.has("bisect") { bisect(command.inputs(), run) } else { run().into() }
}

#[expect(clippy::needless_pass_by_value, reason = "`unwrap_or_else` passes it")]
fn refuse(error: Error) -> Exit {
    eprintln!("sim: {}", campaign::inert(&error.to_string()));
    Exit::Usage
}

/// Carries out a command for the test programs of the project. `filter` has their arguments, as a shell takes them.
fn run_tests(command: Command, filter: String, delays: TestOptions, cargo: &CargoOptions) -> Result<Exit, Error> {
    workload::shippable(&command)?;
    command.limit_runs();
    let workload = Workload { file: None, delays, out: command.out().map(Path::to_owned) };
    let (scenario, shown) = workload.scenario(&TestCommand::Cargo { options: cargo.typed.clone(), filter })?;
    Ok(workload.run(command, &cargo.program(), &shown, &[scenario]))
}

/// Carries out `corpus` for the cases of `test`, and then for those of the scenarios. A project may have only the former.
fn corpus(command: &Command, words: &Words, cargo: &CargoOptions, arguments: Vec<OsString>) -> Result<Exit, Error> {
    let workload = Workload::default();
    let Some(tests) = workload.scenario_of_corpus()? else { return run(command, words, cargo) };
    let Ok((Line { command: line::Command::Common(again), .. }, _)) = Line::parse(arguments) else {
        unreachable!("the line has been parsed before");
    };
    let has_others = stored_cases().iter().any(|case| !case.parent().is_some_and(|it| it.ends_with(tests.name())));
    let exit = workload.run(*again, &cargo.program(), &TestCommand::File, &[tests]);
    Ok(if has_others { exit.and(run(command, words, cargo)?) } else { exit })
}

/// Returns all stored cases. The command itself reports a corpus that it cannot read.
fn stored_cases() -> Vec<PathBuf> {
    Place::from_env().ok().and_then(|place| cli::all_cases(&place.corpus).ok()).unwrap_or_default()
}

/// Runs a case for `git bisect`, which would take most exit codes for a failure.
fn bisect(files: &[impl AsRef<Path>], run: impl FnOnce() -> Exit) -> ExitCode {
    if !files.iter().any(|file| file.as_ref().is_file()) {
        eprintln!(
            "sim: --bisect: expected the file of a case; keep it outside of the repository, because older commits lack it"
        );
        return ExitCode::from(ENDS_BISECTION);
    }
    match run() {
        exit @ (Exit::Clean | Exit::Safety | Exit::Interrupted) => exit.into(),
        _ => Exit::Untestable.into(),
    }
}

fn run(command: &Command, words: &Words, cargo: &CargoOptions) -> Result<Exit, Error> {
    if !words.is_utf8() {
        return Err(Expected::new("arguments in UTF-8").into());
    }
    let place = Place::from_env()?;
    // The build reads the project, and so do the tests.
    outputs::note_input(&place.root);
    command.check_outputs(Path::new(""), &place, &[])?;
    if matches!(command, Command::Campaign(_)) && words.has("coverage") {
        return Err(Error::BundleWithoutSources);
    }
    let session = match bundle::shipped()? {
        Some(_) if words.has("coverage") => return Err(Error::expected("--coverage", "a project, and not a bundle")),
        Some(session) if cargo.instruments && !session.is_instrumented() => {
            return Err(Expected::new(format!("a bundle of `cargo squall {} campaign`", instrument::OPTION)).into());
        }
        Some(session) => session,
        None => Session::start(cargo.directory(), &cargo.variables()?, cargo)?,
    };
    let arguments = words.to_vec();
    let exit = match command {
        Command::Fuzz(_) | Command::Merge(_) => return fuzz(&session, command, words, cargo),
        Command::Campaign(_) => bundle::write(&session, &arguments, command.bundled_programs())?,
        Command::List(_) if words.has("json") => list_json(&session, &arguments)?,
        Command::Corpus(_) => run_all(&session, &arguments)?.and(print_unclaimed(&session, cargo)?),
        _ => run_all(&session, &arguments)?,
    };
    Ok(if session.missed_by(command).is_empty() { exit } else { exit.and(Exit::Incomplete) })
}

/// Runs a command in all tests that it concerns, and combines the results.
fn run_all(session: &Session, arguments: &[String]) -> Result<Exit, Error> {
    let tests = session.concerned(arguments)?;
    Ok(run_each(&tests, is_interrupted, |test| session.run(test, arguments, tests.len(), Output::Shown)))
}

fn run_each(
    tests: &[&Test],
    is_interrupted: impl Fn() -> bool,
    mut run: impl FnMut(&Test) -> Result<Exit, Error>,
) -> Exit {
    // After Ctrl-C, the running test still prints its results.
    campaign::cli::interruption();
    let mut exit = Exit::Clean;
    for test in tests {
        if is_interrupted() {
            return exit.and(Exit::Interrupted);
        }
        // One test can die, for example because its stack overflows. The others still run.
        exit = exit.and(run(test).unwrap_or_else(|error| {
            eprintln!("sim: {error}");
            Exit::Bug
        }));
        // The command line is wrong for all tests.
        if exit == Exit::Usage {
            break;
        }
    }
    exit
}

/// Prints the stored cases that no test runs.
fn print_unclaimed(session: &Session, cargo: &CargoOptions) -> Result<Exit, Error> {
    // Other tests can have stored cases too.
    if cargo.select_everything() { session.print_unclaimed() } else { Ok(Exit::Clean) }
}

/// Prints one list for all tests.
fn list_json(session: &Session, arguments: &[String]) -> Result<Exit, Error> {
    let mut scenarios: Vec<serde_json::Value> = Vec::new();
    for test in session.concerned(arguments)? {
        let mut text = Vec::new();
        session.run(test, arguments, 1, Output::Kept(&mut text))?;
        let listed: Vec<serde_json::Value> =
            serde_json::from_slice(&text).map_err(|error| Error::about("list", error))?;
        scenarios.extend(listed);
    }
    println!("{}", serde_json::to_string_pretty(&scenarios).expect("a list is plain data"));
    Ok(Exit::Clean)
}

fn fuzz(session: &Session, command: &Command, typed: &Words, cargo: &CargoOptions) -> Result<Exit, Error> {
    let mut words = typed.clone().without(&REPORTS).without(&["against"]);
    let tests = session.concerned(&words.to_vec())?;
    let has_lost_cases = print_unclaimed(session, cargo)? == Exit::Corpus && !words.has("shard");
    let against = typed.value("against").map(Path::to_string_lossy);
    let commit = against.map(|revision| merge_base::find(&revision, &session.project)).transpose()?;
    let is_merge = matches!(command, Command::Merge(_));
    if !is_merge && !["base", "night", "shard"].iter().any(|option| words.has(option)) {
        let base = Base::from_os().to_string();
        // A test that dies does not print it.
        eprintln!("sim: the seeds have the base {base}");
        words = words.with("base", base);
    }
    // An old failure must not hide a new one.
    if commit.is_some() {
        words = words.with_flag("keep-going");
    }
    let mut report = Results::default();
    let scratch = &session.project.scratch;
    let coverage = typed.has("coverage").then(|| coverage_of_shards(command.inputs())).transpose()?;
    let mut blocks: BTreeMap<&Path, Blocks> = BTreeMap::new();
    for test in tests.iter().filter(|_| coverage.is_some() && !is_merge) {
        if let Entry::Vacant(entry) = blocks.entry(&test.program.path) {
            entry.insert(Blocks::create(&test.program.path, scratch)?);
        }
    }
    run_each(&tests, is_interrupted, |test| {
        let mut test = test.clone();
        test.program.variables.extend(blocks.get(test.program.path.as_path()).map(Blocks::variable));
        session.fuzz(&test, &words, tests.len(), Output::Shown, &mut report)
    });
    if session.is_instrumented() {
        report.insert(instrument::FIELD, true.into());
    }
    for name in session.missed_by(command) {
        report.add(name, Ok(Exit::Incomplete), Path::new(""), &session.project.root);
    }
    let is_verbose = words.has("verbose");
    if let Some(commit) = &commit {
        // Nobody sees the output of the merge base, and its release may lack the option.
        let words = words.without(&["verbose"]).with_flag("no-shrink");
        merge_base::compare(&mut report, session, commit, cargo, &words);
        report.excuse();
    }
    if has_lost_cases {
        report.add("the stored cases without a scenario", Ok(Exit::Corpus), Path::new(""), &session.project.root);
    }
    // Ctrl-C between two tests is in no file of theirs.
    if is_interrupted() {
        report.exit = report.exit().and(Exit::Interrupted) as u8;
    }
    // A wrong command line has its one line already.
    let has_run = report.exit() != Exit::Usage || tests.iter().any(|test| report.has(&test.scenario));
    if !is_verbose && has_run {
        let summary = report.summary();
        campaign::cli::print(&if report.exit() == Exit::Clean { summary } else { summary.after_gap() });
    }
    // The exit code of a failure outranks that of a file.
    let refuse = |error: Error, report: &mut Results| {
        eprintln!("sim: {error}");
        report.exit = if report.exit() == Exit::Clean { Exit::Usage as u8 } else { report.exit };
    };
    if let (Some(coverage), Some(file)) = (coverage.filter(|_| has_run), typed.value("coverage"))
        && let Err(error) =
            write_coverage(coverage, blocks.values(), file, &session.project.root, is_verbose, &mut report)
    {
        refuse(error, &mut report);
    }
    report.add_tables(&|_, fields| fault_sweep::tally::route_table(fields));
    if let Err(error) = report.write(typed.value("json"), typed.value("junit"), typed.value("markdown")) {
        refuse(error.into(), &mut report);
    }
    let is_cut_short = typed.has("shard") && is_interrupted();
    Ok(if is_cut_short { Exit::Interrupted } else { report.exit() })
}

/// Adds the blocks of the tests to the coverage, and puts the result into the file, the summary and the report.
fn write_coverage<'a>(
    mut coverage: Coverage,
    mut blocks: impl Iterator<Item = &'a Blocks>,
    file: &Path,
    root: &Path,
    is_verbose: bool,
    report: &mut Results,
) -> Result<(), Error> {
    blocks.try_for_each(|blocks| blocks.read(root).map(|read| coverage.add(read)))?;
    drop(write!(io::stdout(), "\n{}", coverage.summary(root, is_verbose)));
    report.insert(coverage::FIELD, serde_json::to_value(&coverage).expect("coverage is plain data"));
    outputs::write(file, &coverage.lcov())
        .map_err(|error| Error::about(format!("--coverage {}", file.display()), error))
}

/// Adds up the coverage in the files of `merge`. That of `fuzz` begins empty.
fn coverage_of_shards(files: &[PathBuf]) -> Result<Coverage, Error> {
    // The merge reports a missing file.
    files.iter().filter(|file| file.is_file()).try_fold(Coverage::default(), |mut all, file| {
        all.add(Coverage::of_shard(file)?);
        Ok(all)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fake::Fake;

    #[test]
    fn report_in_a_missing_folder_is_refused_before_the_build() {
        let arguments = ["fuzz", "--markdown", "no/such/folder/a.md"].map(OsString::from);
        let Ok((Line { command: line::Command::Common(command), .. }, words)) = Line::parse(arguments.into()) else {
            panic!("expected a common command");
        };
        let expected = "--markdown no/such/folder/a.md: expected a file in an existing directory";
        assert_eq!(run(&command, &words, &CargoOptions::default()).expect_err("no folder").to_string(), expected);
    }

    #[test]
    fn interruption_between_two_tests_is_no_success() {
        let fake = Fake::new("interruption", "");
        let test = Test { scenario: "lock".to_owned(), name: "holds".to_owned(), program: fake.program.clone() };
        let has_run = std::cell::Cell::new(false);
        let exit = run_each(
            &[&test, &test],
            || has_run.get(),
            |_| {
                assert!(!has_run.replace(true), "the second test must not start");
                Ok(Exit::Clean)
            },
        );
        assert_eq!(exit, Exit::Interrupted);
    }
}
