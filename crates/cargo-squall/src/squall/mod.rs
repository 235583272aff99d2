//! The program `squall` runs the commands for a scenario file. It needs no Rust project.

pub mod line;

use std::ffi::OsString;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{self, ExitCode};
use std::{env, fs};

use campaign::cli::Exit;
use campaign::{CaseCommand, Expected, cli, with_other_commands};
use scenario_file::{Init, SUITE, ScenarioFile};

use self::line::{Command, Line, OnFile};
use crate::error::Error;
use crate::flaky::{TestOptions, replace_by};
use crate::project;
use crate::test_command::TestCommand;
use crate::workload::{Workload, command_of, shippable, test_here};

/// The variable with the path of the scenario file. `twin` starts this program again with other arguments, and so do the nodes.
/// The command for a debugger passes on each variable with this prefix.
const FILE: &str = "SIM_FILE";

/// The variables with the command and the options of `test`, for the same reason.
const TESTS: &str = "SIM_COMMAND";
const MAX_STALL: &str = "SIM_MAX_STALL";
const RARE: &str = "SIM_RARE";
const FAILED_IN: &str = "SIM_FAILED_IN";
const CHANGED_SINCE: &str = "SIM_CHANGED_SINCE";

/// The scenario of a bundle, beside its program `sim`.
const PACKED: &str = "scenario";

const NO_FILE: &str = "a scenario file, as in `squall fuzz etcd.toml`, or --command for the tests of `test`";

/// Runs the program with the arguments of the process.
#[expect(clippy::disallowed_methods, reason = "the variable selects the scenario")]
pub fn main() -> ExitCode {
    let inherited = env::var_os(FILE).map(PathBuf::from);
    let arguments = Vec::from_iter(env::args_os().skip(1));
    // Cargo starts this program for a case of `cargo squall test`.
    if let Some(exit) = project::record(&arguments) {
        return exit;
    }
    let bisects = arguments.iter().take_while(|word| *word != "--").any(|word| word == "--bisect");
    let exit = match Line::parse(arguments, inherited.is_some()) {
        Ok(line) => run(line, inherited.as_deref()).unwrap_or_else(|error| {
            eprintln!("sim: {}", campaign::inert(&error.to_string()));
            Exit::Usage.into()
        }),
        Err(error) => return cli::refuse(&error).into(),
    };
    // `git bisect` would take a commit for bad if its scenario file or its tests cannot run.
    if bisects && [Exit::Usage, Exit::Corpus].map(ExitCode::from).contains(&exit) {
        Exit::Untestable.into()
    } else {
        exit
    }
}

#[expect(clippy::disallowed_methods, reason = "the variables belong to the scenario")]
fn run(
    Line { command, file, suite, tests, delays, others }: Line,
    inherited: Option<&Path>,
) -> Result<ExitCode, Error> {
    let of_tests = Vec::from_iter(tests.iter().flat_map(|tests| variables_of(tests, &delays)));
    let has_news = of_tests.iter().any(|(name, value)| env::var_os(name).as_ref() != Some(value));
    match (command, file) {
        (Command::Init { file, nodes, client, migrate, suite, words }, _) => {
            let init = Init { file, words, nodes, client, migration: migrate, suite };
            eprintln!("{}", campaign::inert(&init.run().map_err(Error::Init)?));
            Ok(ExitCode::SUCCESS)
        }
        (Command::Skill, _) => {
            drop(io::stdout().write_all(include_bytes!("SKILL.md")));
            Ok(ExitCode::SUCCESS)
        }
        (Command::OnFile(_), _) if suite.is_some() && tests.is_some() => {
            Err(Error::expected("--suite", "no further command for the tests"))
        }
        (Command::OnFile(_), _) if tests.is_none() && delays != TestOptions::default() => {
            Err(Error::expected("the options of `test`", format!("--{} beside them", line::COMMAND)))
        }
        (Command::OnFile(_), None) if suite.is_some() => {
            Err(Error::expected("--suite", "a scenario file or a Compose file beside it; `squall test` needs none"))
        }
        (Command::OnFile(_), file) if file.is_some() || has_news => {
            let mut again = process::Command::new(env::current_exe()?);
            again.args(others).envs(file.map(|path| (FILE, path))).envs(suite.map(|suite| (SUITE, suite)));
            Err(replace_by(again.envs(of_tests)))
        }
        (Command::OnFile(command), _) => run_on_scenario(*command, inherited),
        (Command::History(arguments), _) => Ok(arguments.run().into()),
        (Command::Completions { shell }, _) => {
            // The pipe may be closed, such as that of `head`.
            drop(io::stdout().write_all(&line::completions(shell)));
            Ok(ExitCode::SUCCESS)
        }
    }
}

/// Carries out a command with the tests that its line names. Without any, it takes those of its case, or else of its file.
#[expect(clippy::disallowed_methods, reason = "the variables belong to the scenario")]
fn run_on_scenario(command: OnFile, file: Option<&Path>) -> Result<ExitCode, Error> {
    if let OnFile::Common(command) = &command {
        command.limit_runs();
    }
    let max_stall = env::var(MAX_STALL).ok().and_then(|text| cli::duration(&text).ok());
    let [failed_in, changed_since] =
        [FAILED_IN, CHANGED_SINCE].map(|name| env::var(name).ok().filter(|it| !it.is_empty()));
    let delays =
        TestOptions { max_stall, has_rare: env::var(RARE).is_ok_and(|value| value == "1"), failed_in, changed_since };
    let workload = Workload { file: file.map(Path::to_owned), delays, out: None };
    if let Ok(line) = env::var(TESTS) {
        return run_on_tests(command, workload, &test_here(line)?).map(Into::into);
    }
    if file.is_none()
        && let Some(bundle) = bundled_file()?
    {
        return Ok(run_in_bundle(command, bundle));
    }
    let suite = env::var(SUITE).ok();
    let case = match &command {
        OnFile::Common(command) => command.inputs().first().cloned(),
        OnFile::Exec(exec) => exec.case().map(Path::to_owned),
        OnFile::Run { .. } | OnFile::Test { .. } => None,
    };
    let stored = case.as_deref().filter(|_| suite.is_none()).and_then(command_of).filter(|tests| match tests {
        TestCommand::Test { .. } | TestCommand::Cargo { .. } => matches!(command, OnFile::Common(_)),
        tests => file.is_some() && *tests != TestCommand::File,
    });
    if let Some((case, tests)) = case.zip(stored) {
        return Ok(match (workload.scenario_of_case(&case, &tests), command) {
            (Err(exit), _) => exit.into(),
            (Ok((scenario, _)), OnFile::Exec(exec)) => exec.main("squall", scenario),
            (Ok((scenario, tests)), OnFile::Common(command)) => {
                workload.run(command, "squall", &tests, &[scenario]).into()
            }
            (Ok(_), OnFile::Run { .. } | OnFile::Test { .. }) => unreachable!("these take no case"),
        });
    }
    run_on_file(command, &workload, suite)
}

fn run_on_file(command: OnFile, workload: &Workload, suite: Option<String>) -> Result<ExitCode, Error> {
    let of_tests = match &command {
        OnFile::Common(command) if command.takes_whole_corpus() => workload.scenario_of_corpus()?,
        _ => None,
    };
    let tests = workload.with_secrets(&suite.map_or(TestCommand::File, TestCommand::Suite))?;
    let read = || {
        workload
            .read(if let TestCommand::Suite(suite) = &tests { Some(suite.clone()) } else { None })?
            .ok_or(Error::from(Expected::new(NO_FILE)))
    };
    match command {
        OnFile::Common(command) if workload.file.is_none() => {
            Ok(workload.run(command, "squall", &tests, &[of_tests.ok_or(Expected::new(NO_FILE))?]).into())
        }
        OnFile::Run { calls, seed } => Ok(read()?.run_aloud(seed, calls).into()),
        OnFile::Test { .. } => unreachable!("its command is in a variable"),
        OnFile::Exec(exec) => Ok(exec.main("squall", read()?.build())),
        OnFile::Common(command) => {
            let bundle = command.bundled_programs().map(|programs| (programs, read()));
            let (scenario, shown) = workload.scenario(&tests)?;
            let scenarios = Vec::from_iter([scenario].into_iter().chain(of_tests));
            let exit = workload.run(command, "squall", &shown, &scenarios);
            if let Some((programs, file)) = bundle.filter(|_| exit == Exit::Clean) {
                pack(&file?, &programs)?;
            }
            Ok(exit.into())
        }
    }
}

fn pack(file: &ScenarioFile, programs: &Path) -> Result<(), Error> {
    fs::write(programs.join(PACKED), file.pack())
        .and_then(|()| file.copy_executables(programs))
        .map_err(|error| Error::file(programs, error))
}

/// A bundle has the files for one suite only.
fn run_in_bundle(command: OnFile, file: ScenarioFile) -> ExitCode {
    let tests = file.suite_option().map_or(TestCommand::File, |suite| TestCommand::Suite(suite.to_owned()));
    let workload = Workload { file: Some(file.file_name().into()), ..Workload::default() };
    let shown = tests.with_placeholders();
    match command {
        OnFile::Run { calls, seed } => file.run_aloud(seed, calls).into(),
        OnFile::Test { .. } => unreachable!("its command is in a variable"),
        OnFile::Exec(exec) => exec.main("squall", file.build()),
        OnFile::Common(command) => {
            let refuse = |_: &CaseCommand| Err(Error::OtherSuite);
            let scenario = with_other_commands(tests.attach_to(file.build()), refuse);
            workload.run(command, "squall", &shown, &[scenario]).into()
        }
    }
}

fn variables_of(tests: &str, options: &TestOptions) -> [(&'static str, OsString); 5] {
    let TestOptions { max_stall, has_rare, failed_in, changed_since } = options.clone();
    [
        (TESTS, tests.to_owned()),
        (MAX_STALL, max_stall.map(|time| format!("{}ns", time.as_nanos())).unwrap_or_default()),
        (RARE, u8::from(has_rare).to_string()),
        (FAILED_IN, failed_in.unwrap_or_default()),
        (CHANGED_SINCE, changed_since.unwrap_or_default()),
    ]
    .map(|(name, value)| (name, value.into()))
}

fn run_on_tests(command: OnFile, workload: Workload, tests: &TestCommand) -> Result<Exit, Error> {
    let command = match command {
        OnFile::Common(command) => command,
        OnFile::Test { mut fuzz, .. } => match &fuzz.take_operands()[..] {
            [] => cli::Command::Fuzz(fuzz),
            [word, ..] => {
                return Err(Expected::new("a scenario file before `--`")
                    .received_value(format_args!("{word:?}"))
                    .into());
            }
        },
        OnFile::Run { .. } | OnFile::Exec(_) => {
            return Err(Error::expected(format!("--{}", line::COMMAND), "another command, such as `replay`"));
        }
    };
    shippable(&command)?;
    command.limit_runs();
    let workload = Workload { out: command.out().map(Path::to_owned), ..workload };
    let (scenario, shown) = workload.scenario(tests)?;
    Ok(workload.run(command, "squall", &shown, &[scenario]))
}

/// Returns the scenario beside this program, if that is part of a bundle.
fn bundled_file() -> Result<Option<ScenarioFile>, Error> {
    let Some(program) = env::current_exe().ok().filter(|program| program.ends_with("bin/sim")) else { return Ok(None) };
    let unpack = |packed: Vec<u8>| ScenarioFile::unpack_in(&packed, program.parent());
    Ok(fs::read(program.with_file_name(PACKED)).ok().map(unpack).transpose()?)
}
