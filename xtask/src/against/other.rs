//! The other commit: its files, its build, and its runs.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, str};

use campaign::StoredCase;
use sim::Case;

use super::counters::Counters;
use crate::builder::{self, BuildError};
use crate::print_status;

/// The program of the other commit.
pub(super) struct Other {
    program: PathBuf,
    /// The file with the cases to run.
    cases: PathBuf,
}

impl Other {
    /// Builds the program of a commit, in `target/against`. Neither the clone nor its list of worktrees changes.
    pub(super) fn build(root: &Path, commit: &str) -> Result<Other, String> {
        let directory = root.join("target").join("against");
        let sources = directory.join("source");
        fs::create_dir_all(&sources).map_err(|error| format!("{}: {error}", sources.display()))?;
        check_out(root, commit, &sources, &directory.join("index"))?;
        print_status(&format!("building {commit}"));
        let program = builder::build(&sources, &directory.join("target")).map_err(|error| match error {
            BuildError::Cargo(error) => format!("cargo: {error}"),
            BuildError::Compiler(text) => format!("{commit} does not build\n{text}"),
        })?;
        Ok(Other { program, cases: directory.join("cases.jsonl") })
    }

    /// Runs the cases, and returns the counters of each.
    pub(super) fn run(&self, cases: &[Case]) -> Result<Vec<Option<Counters>>, String> {
        let line = |case: &Case| serde_json::to_string(&StoredCase::from(case.clone())).map(|line| line + "\n");
        let text: String = cases.iter().map(line).collect::<Result<_, _>>().map_err(|error| error.to_string())?;
        fs::write(&self.cases, text).map_err(|error| format!("{}: {error}", self.cases.display()))?;
        let output = Command::new(&self.program).args(["against", "--cases"]).arg(&self.cases).output();
        let output = output.map_err(|error| format!("{}: {error}", self.program.display()))?;
        let counters = str::from_utf8(&output.stdout).ok().map(|text| text.lines().map(serde_json::from_str));
        let counters: Option<Vec<Option<Counters>>> = counters.and_then(|lines| lines.collect::<Result<_, _>>().ok());
        counters.filter(|counters| counters.len() == cases.len()).ok_or_else(|| {
            let reason = String::from_utf8_lossy(&output.stderr);
            format!("the other commit did not run the cases; it may be older than this command: {}", reason.trim())
        })
    }
}

/// Writes the files of a commit to a directory, with an index of their own.
fn check_out(root: &Path, commit: &str, sources: &Path, index: &Path) -> Result<(), String> {
    let mut git = Command::new("git");
    git.current_dir(root).env("GIT_INDEX_FILE", index).arg("--work-tree").arg(sources);
    let output = git.args(["read-tree", "--reset", "-u", commit]).output().map_err(|error| format!("git: {error}"))?;
    match output.status.success() {
        true => Ok(()),
        false => Err(format!("{commit}: {}", String::from_utf8_lossy(&output.stderr).trim())),
    }
}
