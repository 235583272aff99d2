//! The hints for a script that misses the `PATH` of its user.
//!
//! A node does not inherit that variable, or its run would depend on the shell. A hint is a note, so it is no part of a digest.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{env, fs};

use crate::launch::fingerprints::find;
use crate::launch::setup;

/// The ends of the lines by which shells, `env` and `timeout` name a missing program.
const AFTER_NAME: [&str; 4] =
    [": not found", ": command not found", ": No such file or directory", "\": executable file not found in $PATH"];
/// Python has the name last.
const BEFORE_NAME: &str = "No such file or directory: ";

const ADVICE: &str = "nodes do not inherit PATH, so use the full path, or set `env.PATH`";

/// Watches one boot of an executable that sees the real files.
#[derive(Default)]
pub(super) struct MissingProgramWatch {
    /// The programs that it has started by their names.
    started: BTreeSet<PathBuf>,
    /// The names that have had their hint.
    missed: BTreeSet<String>,
    /// The last line, before it ends.
    line: Vec<u8>,
}

impl MissingProgramWatch {
    pub(super) fn on_start(&mut self, path: String) {
        self.started.insert(path.into());
    }

    /// Returns a hint for each program that the output calls missing, although the user has it.
    pub(super) fn hear(&mut self, text: &[u8]) -> Vec<String> {
        let mut hints = Vec::new();
        for part in text.split_inclusive(|byte| *byte == b'\n') {
            self.line.extend_from_slice(part);
            if part.ends_with(b"\n") {
                let line = std::mem::take(&mut self.line);
                hints.extend(missing_name(&String::from_utf8_lossy(&line)).and_then(|name| self.hint(name)));
            }
        }
        hints
    }

    fn hint(&mut self, name: &str) -> Option<String> {
        let is_new = self.missed.insert(name.to_owned()) && find(name.as_ref(), setup::PATH.as_ref()).is_none();
        let own = is_new.then(|| of_user(name.as_ref()))??;
        Some(format!("your PATH has {own:?}; {ADVICE}"))
    }

    /// Returns a hint for each program of which the user's shell would have started another version.
    pub(super) fn explain_failure(&self) -> impl Iterator<Item = String> {
        let is_default = |path: &&PathBuf| env::split_paths(setup::PATH).any(|folder| path.parent() == Some(&folder));
        self.started.iter().filter(is_default).filter_map(|path| {
            let own = of_user(path.file_name()?.as_ref())?;
            // The interpreter of a virtual environment is a link, and still has other packages.
            let folder = |path: &Path| fs::canonicalize(path.parent()?).ok();
            let is_other = env::split_paths(setup::PATH).all(|default| fs::canonicalize(default).ok() != folder(&own));
            is_other.then(|| format!("it has run {path:?}, and your PATH has {own:?}; {ADVICE}"))
        })
    }
}

#[expect(clippy::disallowed_methods, reason = "only a hint depends on it")]
fn of_user(name: &Path) -> Option<PathBuf> {
    find(name, &env::var_os("PATH")?)
}

fn missing_name(line: &str) -> Option<&str> {
    let line = line.trim_end();
    let start = AFTER_NAME.iter().find_map(|end| line.strip_suffix(end));
    let word = start.or_else(|| Some(line.split_once(BEFORE_NAME)?.1))?.rsplit(' ').next()?;
    Some(word.trim_matches(['\'', '"', '‘', '’'])).filter(|name| !name.is_empty() && !name.contains('/'))
}
