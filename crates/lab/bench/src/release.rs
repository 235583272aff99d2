//! Release builds of the program `squall`.

use std::env;
use std::path::{self, Path, PathBuf};
use std::process::Command;

use crate::shell;

/// Returns the program of this checkout. The variable `SQUALL` can name a finished build.
pub(crate) fn current() -> Result<PathBuf, String> {
    given("SQUALL").map_or_else(|| build(shell::root()), Ok)
}

/// Returns the program of a commit. The variable `SQUALL_BEFORE` can name a finished build.
pub(crate) fn of_commit(commit: &str) -> Result<PathBuf, String> {
    given("SQUALL_BEFORE").map_or_else(|| build(&shell::sources_of(commit)?), Ok)
}

#[expect(clippy::disallowed_methods, reason = "the variable only saves a build")]
fn given(variable: &str) -> Option<PathBuf> {
    path::absolute(env::var_os(variable)?).ok()
}

fn build(sources: &Path) -> Result<PathBuf, String> {
    let mut cargo = Command::new("cargo");
    cargo.args(["build", "--release", "--locked", "--package", "cargo-squall", "--bin", "squall"]);
    cargo.args(["--target-dir", "target"]).current_dir(sources);
    shell::run(&mut cargo).map(|()| sources.join("target/release/squall"))
}
