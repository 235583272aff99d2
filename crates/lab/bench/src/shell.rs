//! Files and other programs. Each error is one line with the name of the file or program.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

/// Returns the root of the repository.
pub(crate) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(3).expect("this package is in `crates/lab`")
}

/// Returns the path of this program.
pub(crate) fn program() -> Result<PathBuf, String> {
    env::current_exe().map_err(|error| format!("the path of this program: {error}"))
}

/// Returns a folder in `target/bench`, and creates it if necessary.
pub(crate) fn folder(name: &str) -> Result<PathBuf, String> {
    let path = root().join("target/bench").join(name);
    fs::create_dir_all(&path).map_err(|error| format!("{}: {error}", path.display()))?;
    Ok(path)
}

/// Returns an empty folder in `target/bench`.
pub(crate) fn empty_folder(name: &str) -> Result<PathBuf, String> {
    let path = folder(name)?;
    fs::remove_dir_all(&path).map_err(|error| format!("{}: {error}", path.display()))?;
    folder(name)
}

/// Returns a folder with the files of a commit. Neither the clone nor its list of worktrees changes.
pub(crate) fn sources_of(commit: &str) -> Result<PathBuf, String> {
    let sources = folder(&format!("before/{commit}"))?;
    let mut git = Command::new("git");
    git.current_dir(root()).env("GIT_INDEX_FILE", sources.join("index")).arg("--work-tree").arg(&sources);
    run(git.args(["read-tree", "--reset", "-u", commit])).map(|()| sources)
}

pub(crate) fn read(path: &Path) -> Result<String, String> {
    fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()))
}

pub(crate) fn write(path: &Path, text: &str) -> Result<(), String> {
    fs::write(path, text).map_err(|error| format!("{}: {error}", path.display()))
}

/// Runs a program that must succeed.
pub(crate) fn run(command: &mut Command) -> Result<(), String> {
    run_to_exit(command, 0)
}

/// Runs a program that must end with this exit code.
pub(crate) fn run_to_exit(command: &mut Command, expected: i32) -> Result<(), String> {
    let name = command.get_program().display().to_string();
    let output = command.output().map_err(|error| format!("cannot run {name}: {error}"))?;
    if output.status.code() == Some(expected) {
        return Ok(());
    }
    let errors = String::from_utf8_lossy(&output.stderr);
    Err(format!(
        "{name}: expected exit {expected}, received {}: {}",
        output.status,
        errors.lines().last().unwrap_or("")
    ))
}
