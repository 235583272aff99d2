//! The build of another version of this program.

use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A release profile with short builds. Each version runs only for seconds, so cargo must not optimise unchanged code again.
/// Results and digests do not depend on the profile.
const PROFILE: [(&str, &str); 5] = [
    ("CARGO_PROFILE_RELEASE_OPT_LEVEL", "2"),
    ("CARGO_PROFILE_RELEASE_LTO", "off"),
    // With few units, each one has some code of the changed core, and all are compiled again.
    ("CARGO_PROFILE_RELEASE_CODEGEN_UNITS", "256"),
    ("CARGO_PROFILE_RELEASE_INCREMENTAL", "true"),
    ("CARGO_PROFILE_RELEASE_DEBUG", "false"),
];

/// The reason for a failed build.
pub(crate) enum BuildError {
    /// Cargo could not start.
    Cargo(io::Error),
    /// The compiler reported these errors.
    Compiler(String),
}

/// Builds the sources in this directory, and returns the path of the program.
pub(crate) fn build(sources: &Path, target: &Path) -> Result<PathBuf, BuildError> {
    let mut cargo = Command::new("cargo");
    cargo.args(["build", "--quiet", "--release", "--locked", "--package", "xtask", "--target-dir"]).arg(target);
    cargo.current_dir(sources).envs(PROFILE).env_remove("CARGO_INCREMENTAL");
    // A mutant may leave unused code behind.
    cargo.env("RUSTFLAGS", "--cap-lints=warn");
    let output = cargo.output().map_err(BuildError::Cargo)?;
    if !output.status.success() {
        return Err(BuildError::Compiler(String::from_utf8_lossy(&output.stderr).trim_end().to_owned()));
    }
    Ok(target.join("release").join(format!("xtask{}", std::env::consts::EXE_SUFFIX)))
}
