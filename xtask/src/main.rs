//! The commands of this repository: those of `campaign`, and [`COMMANDS`].
//!
//! `bench`, `compare` and `foreign` are in the workspace `crates/lab`. Their programs receive the arguments unchanged.

use std::env;
use std::ffi::{OsStr, OsString};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{self, ExitCode};

/// Each run builds and drops a whole cluster. The allocator of glibc would take a tenth of a campaign for that.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// A command of this repository only.
struct Command {
    name: &'static str,
    /// One line for `--help`.
    purpose: &'static str,
    /// Runs the command with the arguments after its name.
    run: fn(Vec<OsString>) -> ExitCode,
}

const COMMANDS: [Command; 9] = [
    Command {
        name: "against",
        purpose: "Run the same cases on another commit, and compare elections, messages and answers",
        run: |arguments| xtask::against::main(&scenarios::registry(), arguments.into_iter()),
    },
    Command {
        name: "availability",
        purpose: "Measure the service of the store during each kind of fault",
        run: |arguments| xtask::availability::main(&scenarios::registry(), arguments.into_iter()),
    },
    Command {
        name: "history",
        purpose: history::PURPOSE,
        run: |arguments| history::main("cargo xtask", arguments.into_iter()).into(),
    },
    Command {
        name: "movement",
        purpose: "Count the keys that move when a cluster grows, with plain and consistent hashes",
        run: |arguments| xtask::movement::main(arguments.into_iter()),
    },
    Command {
        name: "mutants",
        purpose: "Plant known bugs, and measure how fast campaigns find them",
        run: |arguments| xtask::mutants::main(&scenarios::registry(), arguments.into_iter()),
    },
    Command {
        name: "novelty",
        purpose: "Compare the predicted chance of a new behaviour with the observed one",
        run: |arguments| xtask::novelty::main(&scenarios::registry(), arguments.into_iter()),
    },
    Command {
        name: "bench",
        purpose: "Measure campaigns, the engine and the cores beside other code, and write docs/results/performance.md",
        run: |arguments| run_in_lab("bench", "release", &arguments),
    },
    Command {
        name: "compare",
        purpose: "Measure Raft, Multi-Paxos, Zab and omnipaxos side by side, and write docs/systems/comparison.md",
        run: |arguments| run_in_lab("comparison", "release", &arguments),
    },
    Command {
        name: "foreign",
        purpose: "Run a command for the scenarios of third-party crates, such as `foreign list`",
        run: |arguments| run_in_lab("foreign", "quick", &arguments),
    },
];

fn main() -> ExitCode {
    let mut arguments: Vec<OsString> = env::args_os().skip(1).collect();
    if arguments.first().is_some_and(|first| first == "help") {
        // `help fuzz` is `fuzz --help`.
        arguments.remove(0);
        arguments.push("--help".into());
    }
    let is_named = |command: &&Command| arguments.first().is_some_and(|first| first == command.name);
    if let Some(command) = COMMANDS.iter().find(is_named) {
        return (command.run)(arguments.split_off(1));
    }
    if arguments.iter().any(|argument| names_foreign(&argument.to_string_lossy())) {
        return run_in_lab("foreign", "quick", &arguments);
    }
    let asks_for_help = arguments.first().is_some_and(|first| first == "--help" || first == "-h");
    #[expect(clippy::disallowed_methods, reason = "only `mutants --run` sets it, and any text is valid")]
    let program = env::var(xtask::PROGRAM_NAME).unwrap_or_else(|_| "cargo xtask".to_owned());
    let exit = campaign::cli::main(&program, &scenarios::registry(), arguments.iter().cloned());
    if exit == ExitCode::SUCCESS && arguments.first().is_some_and(|first| first == "campaign") {
        return xtask::bundle::optimise(&arguments);
    }
    if asks_for_help {
        let commands = COMMANDS.iter().map(|Command { name, purpose, .. }| format!("  {name:<12} {purpose}\n"));
        drop(write!(io::stdout(), "\nOnly in this repository:\n{}", commands.collect::<String>()));
    }
    exit
}

/// Whether an argument is a scenario or a stored case of `foreign`.
fn names_foreign(argument: &str) -> bool {
    argument.split('=').any(|part| part.starts_with("foreign/")) || argument.contains("sim-seeds/foreign/")
}

/// Runs the program of a package in the lab.
fn run_in_lab(package: &str, profile: &str, arguments: &[OsString]) -> ExitCode {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("this package is in the repository");
    let folder = format!("crates/lab/{package}");
    let manifest = root.join(&folder).join("Cargo.toml");
    if !manifest.is_file() {
        eprintln!("sim: {folder}: this repository has no such package");
        return ExitCode::from(64);
    }
    let mut command = process::Command::new("cargo");
    command
        .args(["run", "--quiet", "--profile", profile, "--locked", "--manifest-path"])
        .arg(manifest)
        .args(target_directory().iter().flat_map(|directory| [OsStr::new("--target-dir"), directory.as_os_str()]))
        .arg("--")
        .args(arguments);
    match command.status() {
        Ok(status) => ExitCode::from(status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(70)),
        Err(error) => {
            eprintln!("sim: cargo: {error}");
            ExitCode::from(70)
        }
    }
}

/// Returns the target directory of this program. With a common directory, cargo builds shared crates only once.
fn target_directory() -> Option<PathBuf> {
    let program = env::current_exe().ok()?;
    program.parent()?.parent().map(Path::to_owned)
}
