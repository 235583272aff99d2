//! The program `squall` runs the commands of `campaign::cli` for a scenario file. It needs no Rust project.

use std::ffi::OsString;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::{env, fs};

use campaign::cli::{self, BUNDLE, Exec, Exit, shell_quoted};
use clap::{CommandFactory, Parser, Subcommand};
use squall_async::Seed;
use squall_async::scenario_file::ScenarioFile;

/// The variable with the path of the scenario file. `twin` starts this program again with other arguments, and so do the nodes.
/// The command for a debugger passes on each variable with this prefix.
const FILE: &str = "SIM_FILE";

/// The scenario of a bundle, beside its program `sim`.
const PACKED: &str = "scenario";

const HELP: &str = "Each command but `init` and `history` also needs a scenario file, as in `squall fuzz etcd.toml --time 5m`, or a Compose file.";

/// The commands that only this program has.
#[derive(Parser)]
enum Own {
    /// Boot a server, and write a scenario and a client for it
    Init {
        /// The new scenario file [default: named after the server]
        #[arg(value_name = "FILE", value_parser = new_file)]
        file: Option<PathBuf>,
        /// The server and its arguments; it must stay in the foreground
        #[arg(last = true, required = true, value_name = "COMMAND")]
        words: Vec<String>,
    },
    /// Run once without faults, and print the output of each node
    Run {
        /// Print the system calls too
        #[arg(long)]
        calls: bool,
        /// Seed for the numbers of nodes and clients, the knobs and the operations
        #[arg(long, value_name = "X", value_parser = campaign::parse_seed, default_value = "1")]
        seed: Seed,
    },
    Exec(Box<Exec>),
}

fn main() -> ExitCode {
    run(env::args_os().skip(1).collect()).unwrap_or_else(|line| {
        eprintln!("squall: {line}");
        Exit::Usage.into()
    })
}

fn run(mut arguments: Vec<OsString>) -> Result<ExitCode, String> {
    // The words behind `--` belong to another program.
    let options = arguments.split(|word| word == "--").next().unwrap_or_default();
    let has = |names: &[&str]| options.iter().any(|word| names.iter().any(|name| word == name));
    let is = |command: &str| options.first().is_some_and(|first| first == command);
    if is("history") {
        return Ok(history::main("squall", arguments.into_iter().skip(1)).into());
    } else if has(&["--version", "-V"]) {
        println!("squall {}", env!("CARGO_PKG_VERSION"));
        return Ok(ExitCode::SUCCESS);
    }
    let asks_for_help = has(&["--help", "-h"]);
    let searched = if is("init") {
        &[]
    } else if has(&["exec"]) {
        options
    } else {
        &arguments
    };
    // A released command line can have a scenario file and some other YAML file.
    let compose = || searched.iter().position(|word| ScenarioFile::is_compose(word.as_ref()));
    let path = searched
        .iter()
        .position(is_file)
        .or_else(|| compose().filter(|_| env::vars_os().all(|(name, _)| name != FILE)))
        .map(|position| PathBuf::from(arguments.remove(position)));
    let own = match parse(&arguments) {
        Ok(Some(Own::Init { file, words })) => {
            eprintln!("{}", ScenarioFile::init(file, words).map_err(|error| error.to_string())?);
            return Ok(ExitCode::SUCCESS);
        }
        Ok(own) => own,
        Err(exit) => {
            if asks_for_help {
                drop(print_more_help());
            }
            return Ok(exit.into());
        }
    };
    if let Some(path) = path {
        return restart(&path, &arguments);
    }
    let (file, path) = scenario_file()?;
    let program = format!("squall {}", shell_quoted(&path));
    match own {
        Some(Own::Run { calls, seed }) => Ok(file.run_aloud(seed, calls).into()),
        Some(Own::Exec(exec)) => Ok(exec.main(&program, file.build())),
        _ => run_common(&program, file, &arguments),
    }
}

/// Returns none for a command that each project has. It prints a mistake, or the requested help.
fn parse(arguments: &[OsString]) -> Result<Option<Own>, Exit> {
    if arguments.first().and_then(|command| command.to_str()).is_some_and(Own::has_subcommand) {
        return cli::parse_or_refuse("squall", arguments.iter().cloned()).map(Some);
    }
    cli::refusal("squall", arguments.iter().cloned()).map_or(Ok(None), Err)
}

fn print_more_help() -> io::Result<()> {
    let mut out = io::stdout();
    writeln!(out, "\nFurther commands:")?;
    for command in Own::command().get_subcommands() {
        writeln!(out, "  {:9} {}", command.get_name(), command.get_about().unwrap_or_default())?;
    }
    writeln!(out, "  history   {}\n\n{HELP}", history::PURPOSE)
}

fn is_file(word: impl AsRef<Path>) -> bool {
    word.as_ref().extension().is_some_and(|end| end.eq_ignore_ascii_case("toml"))
}

fn new_file(word: &str) -> Result<PathBuf, &'static str> {
    if is_file(word) { Ok(word.into()) } else { Err("expected a name with `.toml`, and the server behind `--`") }
}

fn run_common(program: &str, file: ScenarioFile, arguments: &[OsString]) -> Result<ExitCode, String> {
    let bundled = (arguments[0] == "campaign").then(scenario_file).transpose()?;
    let exit = cli::main(program, &[file.build()], arguments.iter().cloned());
    // A workflow for GitHub has no bundle.
    if let Some((file, _)) =
        bundled.filter(|_| exit == ExitCode::SUCCESS && arguments.iter().all(|word| word != "github"))
    {
        let bin = bundle(arguments).join("bin");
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
    let path = file.file_name().to_owned();
    Ok((file, path.into()))
}

/// Returns the value of `--dir`, or its default.
fn bundle(arguments: &[OsString]) -> PathBuf {
    let joined = arguments.iter().find_map(|argument| argument.to_str()?.strip_prefix("--dir=")).map(PathBuf::from);
    let separate = arguments.iter().skip_while(|argument| *argument != "--dir").nth(1).map(PathBuf::from);
    joined.or(separate).unwrap_or_else(|| BUNDLE.into())
}
