//! The commands whose programs are in the workspace `crates/lab`.

use std::env;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{self, ExitCode};

use campaign::cli::Command;
use clap::Args;

/// The program of the lab receives all arguments, also `--help`.
#[derive(Args)]
#[command(disable_help_flag = true)]
pub(crate) struct Arguments {
    /// The arguments; `--help` lists them
    #[arg(value_name = "ARGUMENT", trailing_var_arg = true, allow_hyphen_values = true)]
    pub(crate) words: Vec<OsString>,
}

/// Whether a command names a scenario or a stored case of `foreign`.
pub(crate) fn is_foreign(command: &Command) -> bool {
    let is_case = |file: &PathBuf| file.starts_with("foreign") || file.to_string_lossy().contains("sim-seeds/foreign/");
    command.scenarios().iter().any(|name| name.starts_with("foreign/")) || command.inputs().iter().any(is_case)
}

/// Runs the program of a package in the lab.
pub(crate) fn run(package: &str, profile: &str, arguments: &[OsString]) -> ExitCode {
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
