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

/// The variable with the path of the scenario file. `twin` starts this program again with other arguments, and so do the nodes.
/// The command for a debugger passes on each variable with this prefix.
const FILE: &str = "SIM_FILE";

/// The scenario of a bundle, beside its program `sim`.
const PACKED: &str = "scenario";

/// Runs the program with the arguments of the process.
#[expect(clippy::disallowed_methods, reason = "the variable selects the scenario")]
pub fn main() -> ExitCode {
    let inherited = env::var_os(FILE).map(PathBuf::from);
    match Line::parse(env::args_os().skip(1).collect(), inherited.is_some()) {
        Ok(line) => run(line, inherited.as_deref()).unwrap_or_else(|line| {
            eprintln!("squall: {}", campaign::internal::inert(&line));
            Exit::Usage.into()
        }),
        Err(error) => cli::refuse(&error).into(),
    }
}

fn run(Line { command, file, suite, others }: Line, inherited: Option<&Path>) -> Result<ExitCode, String> {
    match (command, file) {
        (Command::Init { file, nodes, client, words }, _) => {
            eprintln!("{}", campaign::internal::inert(&Init { file, words, nodes, client }.run()?));
            Ok(ExitCode::SUCCESS)
        }
        (Command::OnFile(_), None) if suite.is_some() => {
            Err("--suite: expected a scenario file or a Compose file beside it".into())
        }
        (Command::OnFile(_), Some(path)) => restart(&path, suite, &others),
        (Command::OnFile(command), None) => run_on_file(*command, inherited),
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

/// Replaces this process by one that has the file and the suite in its variables.
fn restart(path: &Path, suite: Option<OsString>, arguments: &[OsString]) -> Result<ExitCode, String> {
    let mut command = process::Command::new(env::current_exe().map_err(|error| error.to_string())?);
    command.args(arguments).env(FILE, path).envs(suite.map(|suite| (SUITE, suite)));
    #[cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
    return Err(format!("cannot start again: {}", std::os::unix::process::CommandExt::exec(&mut command)));
    #[cfg(not(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu")))]
    return Err(format!(
        "only Linux on x86-64 with glibc can run executables; {}",
        scenario_file::internal::OTHER_MACHINES
    ));
}

/// Returns the scenario of this process, and its path for printed commands.
fn scenario_file(inherited: Option<&Path>) -> Result<(ScenarioFile, PathBuf), String> {
    if let Some(path) = inherited {
        return Ok((ScenarioFile::read(path).map_err(|error| error.to_string())?, path.into()));
    }
    let bundled = env::current_exe().ok().filter(|program| program.ends_with("bin/sim"));
    let packed = bundled.as_ref().and_then(|program| fs::read(program.with_file_name(PACKED)).ok());
    let packed = packed.ok_or("expected a scenario file, as in `squall fuzz etcd.toml`")?;
    let file = ScenarioFile::unpack_in(&packed, bundled.as_deref().and_then(Path::parent))
        .map_err(|error| error.to_string())?;
    let path = file.file_name().to_owned();
    Ok((file, path.into()))
}
