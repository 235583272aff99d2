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
//! | `merge_base` | the comparison with the merge base |
//! | `bundle` | the programs that `campaign` ships to a cluster |
//! | `coverage` | the lines that a campaign has run |
//! | `session` | a command for all tests |
//! | `finding` | the tests that call `check()` |
//! | `test` | one test with a command |
//! | `project` | the test programs of a project |
//! | `users` | the packages with simulations |
//! | `options` | options that concern all tests |
//! | `instrument` | the build with probes |
//! | `fake` | shell scripts in place of test programs, for this crate's tests |

mod bundle;
mod coverage;
#[cfg(test)]
mod fake;
mod finding;
mod instrument;
mod merge_base;
mod options;
mod project;
mod session;
mod test;
mod users;

use std::collections::btree_map::{BTreeMap, Entry};
use std::ffi::OsString;
use std::io::{self, Write};
use std::path::Path;
use std::process::ExitCode;
use std::sync::atomic::Ordering;
use std::{env, fs};

use campaign::Base;
use campaign::cli::results::Results;
use campaign::cli::{Exit, interruption, refusal};

use self::coverage::{Blocks, Coverage};
use self::options::{CargoOptions, FuzzOptions};
use self::session::Session;
use self::test::{Output, Test};

/// The exit code that ends `git bisect run`.
const ENDS_BISECTION: u8 = 128;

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
    // It needs no project.
    if arguments.next_if(|word| word == "history").is_some() {
        return history::main("cargo squall", arguments).into();
    }
    let arguments: Result<Vec<String>, _> = arguments.map(OsString::into_string).collect();
    let Ok(arguments) = arguments else {
        eprintln!("squall: expected arguments in UTF-8");
        return Exit::Usage.into();
    };
    if let Some(exit) = project::record(&arguments) {
        return exit;
    }
    let has = |name: &str| arguments.iter().any(|argument| argument == name);
    if has("--version") || has("-V") {
        println!("cargo-squall {}", env!("CARGO_PKG_VERSION"));
        ExitCode::SUCCESS
    } else if has("--help") || has("-h") {
        let lists_commands = arguments[0].starts_with('-');
        let exit = campaign::cli::main("cargo squall", &[], arguments.into_iter().map(Into::into));
        if lists_commands {
            drop(writeln!(io::stdout(), "\nIn any folder:\n  history   {}", history::PURPOSE));
        }
        drop(writeln!(io::stdout(), "{}", options::HELP));
        exit
    } else if has("--bisect") {
        bisect(arguments)
    } else {
        run_or_refuse(arguments).into()
    }
}

/// Runs a case for `git bisect`, which would take most exit codes for a failure.
fn bisect(arguments: Vec<String>) -> ExitCode {
    if !arguments.iter().any(|argument| Path::new(argument).is_file()) {
        eprintln!(
            "squall: --bisect: expected the file of a case; keep it outside of the repository, because older commits lack it"
        );
        return ExitCode::from(ENDS_BISECTION);
    }
    match run_or_refuse(arguments) {
        exit @ (Exit::Clean | Exit::Safety) => exit.into(),
        _ => Exit::Untestable.into(),
    }
}

fn run_or_refuse(arguments: Vec<String>) -> Exit {
    run(arguments).unwrap_or_else(|line| {
        eprintln!("squall: {line}");
        Exit::Usage
    })
}

fn run(arguments: Vec<String>) -> Result<Exit, String> {
    let (cargo, arguments) = CargoOptions::split(arguments)?;
    let is_fuzz = arguments.first().is_some_and(|command| command == "fuzz" || command == "merge");
    let (fuzzing, arguments) =
        if is_fuzz { FuzzOptions::split(arguments)? } else { (FuzzOptions::default(), arguments) };
    // The build can take minutes, so look for mistakes first.
    if let Some(exit) = refusal("cargo squall", arguments.iter().map(Into::into)) {
        return Ok(exit);
    }
    fuzzing.check_files()?;
    if has(&arguments, "--coverage") {
        return Err("--coverage: the bundle of a project has no sources; use `fuzz --shard` and `merge`".into());
    }
    if fuzzing.against.is_some()
        && (arguments[0] == "merge" || has(&arguments, "--shard") || has(&arguments, "--previous"))
    {
        return Err("--against: expected a campaign without shards and without --previous".into());
    }
    let session = match bundle::shipped()? {
        Some(_) if fuzzing.coverage.is_some() => return Err("--coverage: expected a project, and not a bundle".into()),
        Some(session) if cargo.instruments && !session.is_instrumented() => {
            return Err(format!("expected a bundle of `cargo squall {} campaign`", instrument::OPTION));
        }
        Some(session) => session,
        None => Session::start(cargo.directory(), &cargo.variables()?, &cargo)?,
    };
    let exit = match arguments.first().map(String::as_str) {
        Some("fuzz" | "merge") => return fuzz(&session, arguments, &fuzzing, &cargo),
        Some("campaign") => bundle::write(&session, &arguments)?,
        Some("list") if arguments.iter().any(|argument| argument == "--json") => list_json(&session, &arguments)?,
        Some("corpus") => run_all(&session, &arguments)?.and(print_unclaimed(&session, &cargo)?),
        _ => run_all(&session, &arguments)?,
    };
    Ok(if session.missed_by(&arguments).is_empty() { exit } else { exit.and(Exit::Incomplete) })
}

/// Runs a command in all tests that it concerns, and combines the results.
fn run_all(session: &Session, arguments: &[String]) -> Result<Exit, String> {
    let tests = session.concerned(arguments)?;
    Ok(run_each(&tests, |test| session.run(test, arguments, tests.len(), Output::Shown)))
}

fn run_each(tests: &[&Test], mut run: impl FnMut(&Test) -> Result<Exit, String>) -> Exit {
    // After Ctrl-C, the running test still prints its results.
    let interrupted = interruption();
    let mut exit = Exit::Clean;
    for test in tests {
        if interrupted.load(Ordering::Relaxed) {
            return exit.and(Exit::Interrupted);
        }
        // One test can die, for example because its stack overflows. The others still run.
        exit = exit.and(run(test).unwrap_or_else(|line| {
            eprintln!("squall: {line}");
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
fn print_unclaimed(session: &Session, cargo: &CargoOptions) -> Result<Exit, String> {
    // Other tests can have stored cases too.
    if cargo.select_everything() { session.print_unclaimed() } else { Ok(Exit::Clean) }
}

/// Prints one list for all tests.
fn list_json(session: &Session, arguments: &[String]) -> Result<Exit, String> {
    let mut scenarios: Vec<serde_json::Value> = Vec::new();
    for test in session.concerned(arguments)? {
        let mut text = Vec::new();
        session.run(test, arguments, 1, Output::Kept(&mut text))?;
        let listed: Vec<serde_json::Value> = serde_json::from_slice(&text).map_err(|error| format!("list: {error}"))?;
        scenarios.extend(listed);
    }
    println!("{}", serde_json::to_string_pretty(&scenarios).expect("a list is plain data"));
    Ok(Exit::Clean)
}

fn fuzz(
    session: &Session,
    mut arguments: Vec<String>,
    options: &FuzzOptions,
    cargo: &CargoOptions,
) -> Result<Exit, String> {
    let tests = session.concerned(&arguments)?;
    print_unclaimed(session, cargo)?;
    let against = options.against.as_ref();
    let commit = against.map(|revision| merge_base::find(revision, &session.project)).transpose()?;
    if arguments[0] == "fuzz" && !["--base", "--night", "--shard"].iter().any(|name| has(&arguments, name)) {
        let base = Base::from_os().to_string();
        // A test that dies does not print it.
        eprintln!("squall: the seeds have the base {base}");
        arguments.extend(["--base".to_owned(), base]);
    }
    // An old failure must not hide a new one.
    if commit.is_some() && !has(&arguments, "--keep-going") {
        arguments.push("--keep-going".to_owned());
    }
    let out = options.out.iter().map(|out| format!("--out={out}"));
    let here: Vec<String> = arguments.iter().cloned().chain(out).collect();
    let mut report = Results::default();
    let (is_merge, scratch) = (arguments[0] == "merge", &session.project.scratch);
    let coverage = options.coverage.as_ref().map(|_| coverage_of_shards(&arguments)).transpose()?;
    let mut blocks: BTreeMap<&Path, Blocks> = BTreeMap::new();
    for test in tests.iter().filter(|_| coverage.is_some() && !is_merge) {
        if let Entry::Vacant(entry) = blocks.entry(&test.program.path) {
            entry.insert(Blocks::create(&test.program.path, scratch)?);
        }
    }
    run_each(&tests, |test| {
        let mut test = test.clone();
        test.program.variables.extend(blocks.get(test.program.path.as_path()).map(Blocks::variable));
        session.fuzz(&test, &here, tests.len(), Output::Shown, &mut report)
    });
    if session.is_instrumented() {
        report.insert(instrument::FIELD, true.into());
    }
    for name in session.missed_by(&arguments) {
        report.add(name, &Ok(Exit::Incomplete), Path::new(""), &session.project.root);
    }
    let is_verbose = has(&arguments, "--verbose");
    if let Some(commit) = &commit {
        // Nobody sees the output of the merge base, and its release may lack the option.
        arguments.retain(|argument| argument != "--verbose");
        if !has(&arguments, "--no-shrink") {
            arguments.push("--no-shrink".to_owned());
        }
        merge_base::compare(&mut report, session, commit, cargo, &arguments);
        report.excuse();
    }
    // Ctrl-C between two tests is in no file of theirs.
    if interruption().load(Ordering::Relaxed) {
        report.exit = report.exit().and(Exit::Interrupted) as u8;
    }
    // A wrong command line has its one line already.
    let has_run = report.exit() != Exit::Usage || tests.iter().any(|test| report.has(&test.scenario));
    if !is_verbose && has_run {
        let below_tables = if report.exit() == Exit::Clean { "" } else { "\n" };
        drop(write!(io::stdout(), "{below_tables}{}", report.summary()));
    }
    if let (Some(coverage), Some(file)) = (coverage.filter(|_| has_run), &options.coverage)
        && let Err(line) =
            write_coverage(coverage, blocks.values(), file, &session.project.root, is_verbose, &mut report)
    {
        // The results of the campaign are worth more.
        eprintln!("squall: {line}");
        report.exit = if report.exit() == Exit::Clean { Exit::Usage as u8 } else { report.exit };
    }
    report.write(options.json.as_deref(), options.junit.as_deref(), options.markdown.as_deref())?;
    let is_cut_short = has(&arguments, "--shard") && interruption().load(Ordering::Relaxed);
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
) -> Result<(), String> {
    blocks.try_for_each(|blocks| blocks.read(root).map(|read| coverage.add(read)))?;
    drop(write!(io::stdout(), "\n{}", coverage.summary(root, is_verbose)));
    report.insert(coverage::FIELD, serde_json::to_value(&coverage).expect("coverage is plain data"));
    fs::write(file, coverage.lcov()).map_err(|error| format!("--coverage {}: {error}", file.display()))
}

/// Adds up the coverage in the files of `merge`. That of `fuzz` begins empty.
fn coverage_of_shards(arguments: &[String]) -> Result<Coverage, String> {
    let is_shard =
        |pair: &&[String]| arguments[0] == "merge" && pair[0] != "--previous" && Path::new(&pair[1]).is_file();
    arguments.windows(2).filter(is_shard).try_fold(Coverage::default(), |mut all, pair| {
        all.add(Coverage::of_shard(pair[1].as_ref())?);
        Ok(all)
    })
}

fn has(arguments: &[String], name: &str) -> bool {
    arguments.iter().any(|word| word.split('=').next() == Some(name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fake::Fake;

    #[test]
    fn interruption_between_two_tests_is_no_success() {
        let fake = Fake::new("interruption", "");
        let test = Test { scenario: "lock".to_owned(), name: "holds".to_owned(), program: fake.program.clone() };
        let exit = run_each(&[&test, &test], |_| {
            assert!(!interruption().swap(true, Ordering::Relaxed), "the second test must not start");
            Ok(Exit::Clean)
        });
        assert_eq!(exit, Exit::Interrupted);
    }
}
