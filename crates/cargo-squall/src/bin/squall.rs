//! The program `squall` runs the commands of `campaign::cli` for a scenario file. It needs no Rust project.

use std::ffi::OsString;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::{env, fs};

use campaign::cli::{self, BUNDLE, Exit, shell_quoted};
use squall_async::scenario_file::ScenarioFile;

/// The variable with the path of the scenario file. `twin` starts this program again with other arguments, and so do the nodes.
/// The command for a debugger passes on each variable with this prefix.
const FILE: &str = "SIM_FILE";

/// The scenario of a bundle, beside its program `sim`.
const PACKED: &str = "scenario";

const HELP: &str = "Each command but `history` also needs a scenario file, as in `squall fuzz etcd.toml --time 5m`.";

fn main() -> ExitCode {
    run(env::args_os().skip(1).collect()).unwrap_or_else(|line| {
        eprintln!("squall: {line}");
        Exit::Usage.into()
    })
}

fn run(mut arguments: Vec<OsString>) -> Result<ExitCode, String> {
    let has = |names: [&str; 2]| arguments.iter().any(|word| names.iter().any(|name| word == name));
    if arguments.first().is_some_and(|command| command == "history") {
        return Ok(history::main("squall", arguments.into_iter().skip(1)).into());
    } else if has(["--version", "-V"]) {
        println!("squall {}", env!("CARGO_PKG_VERSION"));
        return Ok(ExitCode::SUCCESS);
    }
    let asks_for_help = has(["--help", "-h"]);
    let is_file = |word: &OsString| Path::new(word).extension().is_some_and(|end| end.eq_ignore_ascii_case("toml"));
    let path = arguments.iter().position(is_file).map(|position| PathBuf::from(arguments.remove(position)));
    if let Some(exit) = cli::refusal("squall", arguments.iter().cloned()) {
        if asks_for_help {
            drop(writeln!(io::stdout(), "\nWithout a scenario:\n  history   {}\n\n{HELP}", history::PURPOSE));
        }
        return Ok(exit.into());
    }
    if let Some(path) = path {
        return restart(&path, &arguments);
    }
    let (file, path) = scenario_file()?;
    let bundled = (arguments[0] == "campaign").then(scenario_file).transpose()?;
    let program = format!("squall {}", shell_quoted(&path));
    let exit = cli::main(&program, &[file.build()], arguments.iter().cloned());
    // A workflow for GitHub has no bundle.
    if let Some((file, _)) =
        bundled.filter(|_| exit == ExitCode::SUCCESS && arguments.iter().all(|word| word != "github"))
    {
        let bin = bundle(&arguments).join("bin");
        let written = fs::write(bin.join(PACKED), file.pack()).and_then(|()| file.copy_executables(&bin));
        written.map_err(|error| format!("{}: {error}", bin.display()))?;
    }
    Ok(exit)
}

/// Replaces this process by one that has the file in its variable.
fn restart(path: &Path, arguments: &[OsString]) -> Result<ExitCode, String> {
    let mut command = Command::new(env::current_exe().map_err(|error| error.to_string())?);
    command.args(arguments).env(FILE, path);
    #[cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
    return Err(format!("cannot start again: {}", std::os::unix::process::CommandExt::exec(&mut command)));
    #[cfg(not(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu")))]
    return Err("only Linux on x86-64 with glibc can run executables".into());
}

/// Returns the scenario of this process, and its path for printed commands.
#[expect(clippy::disallowed_methods, reason = "the variable selects the scenario")]
fn scenario_file() -> Result<(ScenarioFile, PathBuf), String> {
    if let Some(path) = env::var_os(FILE) {
        return Ok((ScenarioFile::read(&path).map_err(|error| error.to_string())?, path.into()));
    }
    let bundled = env::current_exe().ok().filter(|program| program.ends_with("bin/sim"));
    let packed = bundled.as_ref().and_then(|program| fs::read(program.with_file_name(PACKED)).ok());
    let packed = packed.ok_or("expected a scenario file, as in `squall fuzz etcd.toml`")?;
    let file = ScenarioFile::unpack_in(&packed, bundled.as_deref().and_then(Path::parent))
        .map_err(|error| error.to_string())?;
    let path = format!("{}.toml", file.name());
    Ok((file, path.into()))
}

/// Returns the value of `--dir`, or its default.
fn bundle(arguments: &[OsString]) -> PathBuf {
    let joined = arguments.iter().find_map(|argument| argument.to_str()?.strip_prefix("--dir=")).map(PathBuf::from);
    let separate = arguments.iter().skip_while(|argument| *argument != "--dir").nth(1).map(PathBuf::from);
    joined.or(separate).unwrap_or_else(|| BUNDLE.into())
}
