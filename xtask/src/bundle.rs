//! The program in the bundle of `campaign`. It runs for nights, so it is worth a full optimisation.

use std::path::Path;
use std::process::{Command, ExitCode};
use std::{env, fs, io};

/// Replaces this program in the bundle by a release build, if it has the profile `dev`.
pub(crate) fn optimise(programs: &Path) -> ExitCode {
    match replace(&programs.join("sim")) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("sim: the bundle keeps its slower program: {error}");
            ExitCode::from(70)
        }
    }
}

fn replace(bundled: &Path) -> io::Result<()> {
    let own = env::current_exe()?;
    let Some(target) = own.parent().filter(|folder| folder.ends_with("debug")).and_then(Path::parent) else {
        return Ok(());
    };
    eprintln!("sim: building the fully optimised program for the bundle");
    let mut cargo = Command::new("cargo");
    cargo.args(["build", "--profile=full", "--locked", "--package", "xtask", "--target-dir"]).arg(target);
    if !cargo.current_dir(env!("CARGO_MANIFEST_DIR")).status()?.success() {
        return Err(io::Error::other("the release build failed"));
    }
    fs::copy(target.join("full").join("xtask").with_extension(env::consts::EXE_EXTENSION), bundled).map(drop)
}
