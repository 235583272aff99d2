//! The files that a user asks for. One rule protects all others: an output replaces an input only if that is an earlier output of its form.
//!
//! So `replay CASE --save CASE` works, and so does a second report within a folder that the scenario copies. A file whose name Squall
//! has chosen gets the same care as an input.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use serde::de::IgnoredAny;

use super::file;

/// The files and folders that this process reads.
static INPUTS: Mutex<BTreeSet<PathBuf>> = Mutex::new(BTreeSet::new());

/// Linux follows no more links in one path.
const LINKS_MAX: usize = 40;

/// What Squall writes.
#[derive(Clone, Copy, Debug)]
pub enum Form {
    /// A stored case.
    Case,
    /// The report of a failure, beside its case.
    Story,
    /// The report of a campaign, as JSON.
    Json,
    /// The same as JUnit XML.
    Junit,
    /// The same as Markdown.
    Markdown,
    /// Code coverage.
    Lcov,
    /// A page for a browser.
    Page,
    /// The output of a process.
    Log,
}

impl Form {
    /// Whether a text has this form, in any release.
    fn fits(self, text: &str) -> bool {
        let has_fields = |names: &[&str]| {
            let object = serde_json::from_slice::<BTreeMap<String, IgnoredAny>>(text.as_bytes());
            object.is_ok_and(|object| names.iter().all(|name| object.contains_key(*name)))
        };
        match self {
            Form::Case => has_fields(&["format", "scenario", "seed"]),
            Form::Story => text.starts_with("sim: "),
            Form::Json => has_fields(&["format", "scenarios"]),
            Form::Junit => text.starts_with("<?xml") && text.contains("<testsuite"),
            Form::Markdown => text.contains("| simulation | seeds |"),
            Form::Lcov => text.starts_with("TN:"),
            Form::Page => text.contains("content=\"default-src 'none'; style-src 'unsafe-inline'"),
            Form::Log => {
                text.split_once("s  ").is_some_and(|(time, _)| time.bytes().all(|it| b".0123456789".contains(&it)))
            }
        }
    }

    /// Whether an output of this form would replace other content.
    pub(crate) fn would_destroy(self, path: &Path) -> bool {
        let has_content =
            fs::metadata(path).is_ok_and(|status| status.is_file() && status.len() > 0 && !is_stdout(&status));
        has_content && !file::read(path, file::REPORT_MAX_MIB).is_ok_and(|text| self.fits(&text))
    }
}

/// A file that a command is going to write.
pub struct Output {
    /// The option or the variable that asks for it.
    pub option: &'static str,
    /// Where it goes.
    pub path: PathBuf,
    /// What it has.
    pub form: Form,
    /// Whether the user has chosen its name.
    pub is_named: bool,
}

/// Protects a file, or all files below a folder.
pub fn note_input(path: &Path) {
    INPUTS.lock().unwrap_or_else(PoisonError::into_inner).insert(path.to_owned());
}

/// An output that must not be written.
#[derive(Debug, thiserror::Error)]
#[error("{option} {}: {conflict}", path.display())]
pub struct Refusal {
    option: &'static str,
    path: PathBuf,
    conflict: Conflict,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum Conflict {
    #[error("this would replace a file that Squall has not written; choose another place")]
    ForeignFile,
    #[error("this would replace an input; name another file")]
    Input,
    #[error("{0} writes this file too; name another one")]
    Output(&'static str),
    #[cfg(feature = "cli")]
    #[error("this would replace a shard; name another file")]
    Shard,
    #[cfg(feature = "cli")]
    #[error(transparent)]
    Unwritable(io::Error),
}

impl Output {
    pub(crate) fn refuse(&self, conflict: Conflict) -> Result<(), Refusal> {
        Err(Refusal { option: self.option, path: self.path.clone(), conflict })
    }
}

/// Checks the outputs of a command before it begins.
///
/// # Errors
/// If an output would replace an input, or another output.
pub fn check(outputs: &[Output]) -> Result<(), Refusal> {
    for (position, output @ Output { path, form, is_named, .. }) in outputs.iter().enumerate() {
        // A writer would create the missing folder of `new/../input`.
        if form.would_destroy(&resolved(path, LINKS_MAX)) {
            if !is_named {
                return output.refuse(Conflict::ForeignFile);
            } else if is_input(path) {
                return output.refuse(Conflict::Input);
            }
        }
        if let Some(other) = outputs[..position].iter().find(|other| is_same_file(&other.path, path)) {
            return output.refuse(Conflict::Output(other.option));
        }
    }
    Ok(())
}

/// Writes an output, atomically unless it is a link or a device. A rename would replace these.
///
/// # Errors
/// Returns the error of the file system.
pub fn write(path: &Path, text: &str) -> io::Result<()> {
    if fs::metadata(path).is_ok_and(|status| is_stdout(&status)) {
        // A second descriptor for a redirected output would have a position of its own.
        io::stdout().write_all(text.as_bytes())
    } else if is_plain(path) {
        file::write(path, text)
    } else {
        fs::write(path, text)
    }
}

/// Whether a path is free, or names a file without a link.
pub(crate) fn is_plain(path: &Path) -> bool {
    fs::symlink_metadata(path).map_or(true, |status| status.is_file())
}

/// Whether two paths lead to one file, which need not exist yet. Any number of outputs can share a stream.
pub(crate) fn is_same_file(one: &Path, other: &Path) -> bool {
    match (fs::metadata(one), fs::metadata(other)) {
        (Ok(status), _) if !status.is_file() || is_stdout(&status) => false,
        (Ok(one), Ok(other)) if identity(&one).is_some() => identity(&one) == identity(&other),
        _ => resolved(one, LINKS_MAX) == resolved(other, LINKS_MAX),
    }
}

fn is_input(path: &Path) -> bool {
    let real = resolved(path, LINKS_MAX);
    let inputs = INPUTS.lock().unwrap_or_else(PoisonError::into_inner);
    inputs.iter().any(|input| real.starts_with(resolved(input, LINKS_MAX)) || is_same_file(input, path))
}

/// Returns the absolute path without links, even if its end does not exist.
fn resolved(path: &Path, links_max: usize) -> PathBuf {
    let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let Some(parent) = path.parent() else { return path };
    match (fs::read_link(&path), path.file_name()) {
        (Ok(target), _) if links_max > 0 => resolved(&parent.join(target), links_max - 1),
        (_, Some(name)) => resolved(parent, links_max).join(name),
        (_, None) => {
            let below = resolved(parent, links_max);
            below.parent().unwrap_or(&below).to_owned()
        }
    }
}

fn is_stdout(status: &Metadata) -> bool {
    identity(status).is_some() && fs::metadata("/dev/stdout").is_ok_and(|stdout| identity(&stdout) == identity(status))
}

#[cfg(unix)]
fn identity(status: &Metadata) -> Option<(u64, u64)> {
    use std::os::unix::fs::MetadataExt;
    Some((status.dev(), status.ino()))
}

#[cfg(not(unix))]
fn identity(_: &Metadata) -> Option<(u64, u64)> {
    None
}
