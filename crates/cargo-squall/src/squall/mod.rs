//! The program `squall` runs the commands for a scenario file. It needs no Rust project.

pub mod line;

use std::ffi::OsString;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{self, ExitCode};
use std::{env, fs};

use campaign::cli::{Exit, shell_quoted};
use campaign::internal::cli;
use scenario_file::internal::{Init, SUITE, ScenarioFile};

use self::line::{Command, Line, OnFile};
use crate::flaky::{DelayOptions, Tests, replace_by, shell_line};

/// The variable with the path of the scenario file. `twin` starts this program again with other arguments, and so do the nodes.
/// The command for a debugger passes on each variable with this prefix.
const FILE: &str = "SIM_FILE";

/// The variables with the command and the options of `test`, for the same reason.
const TESTS: &str = "SIM_COMMAND";
const MAX_STALL: &str = "SIM_MAX_STALL";
const RARE: &str = "SIM_RARE";

/// The scenario of a bundle, beside its program `sim`.
const PACKED: &str = "scenario";

/// Runs the program with the arguments of the process.
#[expect(clippy::disallowed_methods, reason = "the variable selects the scenario")]
pub fn main() -> ExitCode {
    let inherited = env::var_os(FILE).map(PathBuf::from);
    match Line::parse(env::args_os().skip(1).collect(), inherited.is_some()) {
        Ok(line) => run(line, inherited.as_deref()).unwrap_or_else(|line| {
            eprintln!("sim: {}", campaign::internal::inert(&line));
            Exit::Usage.into()
        }),
        Err(error) => cli::refuse(&error).into(),
    }
}

#[expect(clippy::disallowed_methods, reason = "the variables belong to the scenario")]
fn run(
    Line { command, file, suite, tests, delays, others }: Line,
    inherited: Option<&Path>,
) -> Result<ExitCode, String> {
    let of_tests = Vec::from_iter(tests.iter().flat_map(|tests| variables_of(tests, delays)));
    let has_news = of_tests.iter().any(|(name, value)| env::var_os(name).as_ref() != Some(value));
    match (command, file) {
        (Command::Init { file, nodes, client, words }, _) => {
            eprintln!("{}", campaign::internal::inert(&Init { file, words, nodes, client }.run()?));
            Ok(ExitCode::SUCCESS)
        }
        (Command::OnFile(_), _) if suite.is_some() && tests.is_some() => {
            Err("--suite: expected no further command for the tests".into())
        }
        (Command::OnFile(_), _) if tests.is_none() && delays != DelayOptions::default() => {
            Err(format!("--max-stall and --rare: expected --{} beside them", line::COMMAND))
        }
        (Command::OnFile(_), None) if suite.is_some() => {
            Err("--suite: expected a scenario file or a Compose file beside it; `squall test` needs none".into())
        }
        (Command::OnFile(_), file) if file.is_some() || has_news => {
            let mut again = process::Command::new(env::current_exe().map_err(|error| error.to_string())?);
            again.args(others).envs(file.map(|path| (FILE, path))).envs(suite.map(|suite| (SUITE, suite)));
            Err(replace_by(again.envs(of_tests)))
        }
        (Command::OnFile(command), _) => match env::var(TESTS) {
            Ok(tests) => run_on_tests(*command, &tests, inherited).map(Into::into),
            Err(_) => run_on_file(*command, inherited),
        },
        (Command::History(arguments), _) => Ok(arguments.run().into()),
        (Command::Completions { shell }, _) => {
            // The pipe may be closed, such as that of `head`.
            drop(io::stdout().write_all(&line::completions(shell)));
            Ok(ExitCode::SUCCESS)
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "the variable belongs to the scenario")]
fn run_on_file(command: OnFile, inherited: Option<&Path>) -> Result<ExitCode, String> {
    let (file, path) = scenario_file(inherited)?;
    let suite = env::var_os(SUITE).map(|suite| format!(" --{} {}", line::SUITE, shell_quoted(suite.as_ref())));
    let operands = format!("{}{}", shell_quoted(&path), suite.unwrap_or_default());
    match command {
        OnFile::Run { calls, seed } => Ok(file.run_aloud(seed, calls).into()),
        OnFile::Test { .. } => unreachable!("its command is in a variable"),
        OnFile::Exec(exec) => Ok(exec.main("squall", file.build())),
        OnFile::Common(command) => {
            let bundle = command.bundled_programs().map(|programs| (programs, scenario_file(inherited)));
            let exit = command.run_with_operands("squall", &operands, &[file.build()]);
            if let Some((programs, read)) = bundle.filter(|_| exit == Exit::Clean) {
                let (file, _) = read?;
                fs::write(programs.join(PACKED), file.pack())
                    .and_then(|()| file.copy_executables(&programs))
                    .map_err(|error| format!("{}: {error}", programs.display()))?;
            }
            Ok(exit.into())
        }
    }
}

fn variables_of(tests: &str, DelayOptions { max_stall, has_rare }: DelayOptions) -> [(&'static str, OsString); 3] {
    let stall = max_stall.map(|time| format!("{}ns", time.as_nanos())).unwrap_or_default();
    [(TESTS, tests.into()), (MAX_STALL, stall.into()), (RARE, u8::from(has_rare).to_string().into())]
}

#[expect(clippy::disallowed_methods, reason = "the variables belong to the scenario")]
fn run_on_tests(command: OnFile, tests: &str, path: Option<&Path>) -> Result<Exit, String> {
    let command = match command {
        OnFile::Common(command) => command,
        OnFile::Test { mut fuzz, .. } => match &fuzz.take_operands()[..] {
            [] => cli::Command::Fuzz(fuzz),
            [word, ..] => return Err(format!("expected a scenario file before `--`; received {word:?}")),
        },
        OnFile::Run { .. } | OnFile::Exec(_) => {
            return Err(format!("--{}: expected another command, such as `replay`", line::COMMAND));
        }
    };
    let max_stall = env::var(MAX_STALL).ok().and_then(|text| cli::duration(&text).ok());
    let delays = DelayOptions { max_stall, has_rare: env::var(RARE).is_ok_and(|value| value == "1") };
    let file = path.map(ScenarioFile::read).transpose().map_err(|error| error.to_string())?;
    let path = path.map(|path| shell_quoted(path) + " ").unwrap_or_default();
    let operands = format!("{path}--{} {}", line::COMMAND, shell_line(&[tests]));
    Tests { command: tests, name: tests, delays, file }.run(command, "squall", &operands)
}

/// Returns the scenario of this process, and its path for printed commands.
fn scenario_file(inherited: Option<&Path>) -> Result<(ScenarioFile, PathBuf), String> {
    if let Some(path) = inherited {
        return Ok((ScenarioFile::read(path).map_err(|error| error.to_string())?, path.into()));
    }
    let bundled = env::current_exe().ok().filter(|program| program.ends_with("bin/sim"));
    let packed = bundled.as_ref().and_then(|program| fs::read(program.with_file_name(PACKED)).ok());
    let packed =
        packed.ok_or("expected a scenario file, as in `squall fuzz etcd.toml`, or --command for a case of `test`")?;
    let file = ScenarioFile::unpack_in(&packed, bundled.as_deref().and_then(Path::parent))
        .map_err(|error| error.to_string())?;
    let path = file.file_name().to_owned();
    Ok((file, path.into()))
}
