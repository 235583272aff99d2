//! The command `test` of both programs, which finds the flaky tests of an unchanged project.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{env, fs, process};

use applications::flaky::{MAX_STALL, Suspects};
use campaign::cli;
use campaign::cli::shell_line;
use clap::{Arg, ArgAction, ArgMatches, ValueHint};

use crate::error::Error;
use crate::merge_base::git;
use crate::options::CargoOptions;
use crate::project;

/// The ids of the options.
const MAX_STALL_OPTION: &str = "max-stall";
const RARE_OPTION: &str = "rare";
const FAILED_OPTION: &str = "failed-in";
const CHANGED_OPTION: &str = "changed-since";

/// The variable with the script that runs the test programs of a project. Each node starts this program again, and must not build them.
const SCRIPT: &str = "SIM_TEST_PROGRAMS";

/// The options of `fuzz` that concern faults. `test` has no use for them.
const OF_FAULTS: [&str; 6] = ["sweep", "no_sweep", "without", "unbounded", "allow", "properties"];

/// The delays and the tests of fresh seeds.
#[derive(Clone, PartialEq, Eq, Default)]
pub struct TestOptions {
    pub max_stall: Option<Duration>,
    pub has_rare: bool,
    /// The path of a JUnit report, and a commit.
    pub failed_in: Option<String>,
    pub changed_since: Option<String>,
}

impl TestOptions {
    /// Adds them to a command. Another one than `test` needs them only to repeat a seed.
    pub fn add_to(command: clap::Command) -> clap::Command {
        let is_test = command.get_name() == "test";
        let option = |name| Arg::new(name).long(name).hide(!is_test).help_heading("Delays");
        let max_stall = option(MAX_STALL_OPTION).value_name("DURATION").value_parser(cli::duration);
        let command = command
            .arg(max_stall.help(format!("Limit for the sum of the delays in one test [default: {MAX_STALL:?}]")))
            .arg(
                option(RARE_OPTION)
                    .action(ArgAction::SetTrue)
                    .help("Also do what Linux hardly ever does: split writes, and wake threads spuriously"),
            );
        let of_tests = |name, value, help| option(name).value_name(value).help(help).help_heading("Tests");
        let failed = of_tests(FAILED_OPTION, "FILE", "Run only the tests that have failed in this JUnit report");
        let changed = of_tests(CHANGED_OPTION, "REV", "Run only the tests whose files have changed since this commit");
        let command = command.arg(failed.value_hint(ValueHint::FilePath)).arg(changed.conflicts_with(FAILED_OPTION));
        command.mut_args(|it| match it.get_id().as_str() {
            id if is_test && OF_FAULTS.contains(&id) => it.hide(true),
            // Clap would give a list of operands some of the words behind `--`.
            "scenarios" if is_test => it.action(ArgAction::Set).num_args(1),
            _ => it,
        })
    }

    /// Reads them from the matches of a command, which may lack them.
    pub fn of(matches: &ArgMatches) -> TestOptions {
        TestOptions {
            max_stall: matches.try_get_one(MAX_STALL_OPTION).ok().flatten().copied(),
            has_rare: matches!(matches.try_get_one(RARE_OPTION), Ok(Some(true))),
            failed_in: matches.try_get_one(FAILED_OPTION).ok().flatten().cloned(),
            changed_since: matches.try_get_one(CHANGED_OPTION).ok().flatten().cloned(),
        }
    }

    /// Returns them for a printed command, each after a space.
    pub fn words(&self) -> String {
        let stall =
            self.max_stall.map(|time| format!(" --{MAX_STALL_OPTION} {}us", time.as_micros()).replace("000us", "ms"));
        let rare = self.has_rare.then(|| format!(" --{RARE_OPTION}"));
        let of_tests = [(FAILED_OPTION, &self.failed_in), (CHANGED_OPTION, &self.changed_since)]
            .map(|(name, value)| value.as_ref().map(|value| format!(" --{name}={}", shell_line(&[value]))));
        [stall, rare].into_iter().chain(of_tests).flatten().collect()
    }

    /// Reads the report, or the files that differ from the merge base.
    pub fn suspects(&self) -> Result<Suspects, Error> {
        if let Some(path) = &self.failed_in {
            let bytes = fs::read(path).map_err(|error| Error::file(path.as_ref(), error))?;
            return Suspects::failed_in(&String::from_utf8_lossy(&bytes)).map_err(|error| Error::about(path, error));
        }
        let Some(revision) = &self.changed_since else { return Ok(Suspects::None) };
        let changed = ["diff", "-z", "--name-only", "--relative", "--merge-base", "--end-of-options", revision, "--"];
        let changed =
            git(Path::new("."), &changed).map_err(|error| Error::about(format!("--{CHANGED_OPTION}"), error))?;
        let new = git(Path::new("."), &["ls-files", "-z", "--others", "--exclude-standard"])?;
        let text = |path: &str| Some((path.to_owned(), fs::read_to_string(path).ok()?));
        Ok(Suspects::InFiles(changed.split('\0').chain(new.split('\0')).filter_map(text).collect()))
    }
}

/// Returns the [`script`] for the tests of the command line. The process starts again with it, so that no node builds the tests.
#[expect(clippy::disallowed_methods, reason = "the variable selects the scenario")]
pub fn own_script(filter: &str, cargo: &CargoOptions) -> Result<String, Error> {
    env::var(SCRIPT).or_else(|_| {
        let mut again = process::Command::new(env::current_exe()?);
        Err(replace_by(again.args(env::args_os().skip(1)).env(SCRIPT, script(filter, cargo)?)))
    })
}

/// Builds the tests, and returns a script that runs each program as cargo does.
#[expect(clippy::disallowed_methods, reason = "the script sets only the variables that cargo adds")]
pub fn script(filter: &str, cargo: &CargoOptions) -> Result<String, Error> {
    let line = |(program, mut variables): (PathBuf, BTreeMap<String, String>)| {
        let [folder, package] = ["CARGO_MANIFEST_DIR", "CARGO_PKG_NAME"].map(|name| variables.get(name).cloned());
        let title = format!("# program {}", program_name(&program, &package.unwrap_or_default()));
        variables.retain(|name, value| env::var(name).ok().as_ref() != Some(value));
        let assignments = variables.iter().map(|(name, value)| format!("{name}={value}"));
        let words = shell_line(&Vec::from_iter(assignments.chain([program.display().to_string()])));
        let [title, folder] = [title, folder.unwrap_or_else(|| ".".into())].map(|word| shell_line(&[word]));
        format!("echo {title} && cd {folder} && exec env {words} {filter} \"$@\"")
    };
    Ok(match &Vec::from_iter(project::test_programs(cargo)?.into_iter().map(line))[..] {
        // A debugger sees only the first process.
        [only] => only.clone(),
        all => {
            all.iter().fold("failed=0\n".to_owned(), |script, line| format!("{script}({line}) || failed=$?\n"))
                + "exit $failed"
        }
    })
}

/// Names a test program as nextest does: by its package, and by its target unless that is the library.
fn program_name(path: &Path, package: &str) -> String {
    let file = path.file_name().unwrap_or_default().to_string_lossy();
    let target = file.rsplit_once('-').map_or(&*file, |(target, _hash)| target);
    if target == package.replace('-', "_") { package.to_owned() } else { format!("{package}::{target}") }
}

/// Replaces this process. Returns only the reason why it cannot.
#[cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
pub fn replace_by(command: &mut process::Command) -> Error {
    Error::about("cannot start again", std::os::unix::process::CommandExt::exec(command))
}

#[cfg(not(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu")))]
pub fn replace_by(_: &mut process::Command) -> Error {
    Error::OtherMachine
}
