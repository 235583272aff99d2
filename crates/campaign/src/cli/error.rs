//! The reasons why a command cannot do what the user asked for.

use std::borrow::Cow;
use std::path::{Path, PathBuf};
use std::{fmt, io};

use sim::Time;

use crate::corpus::Unreadable;
use crate::environment::file::FileError;
use crate::environment::outputs::Refusal;
use crate::environment::{WrongVariable, shell_quoted};
use crate::expected::Expected;
use crate::export::ExportError;
use crate::halt::HaltError;
use crate::pipeline::Unfit;
use crate::run::RunError;
use crate::scenario::UnknownProperty;

/// A wrong argument, variable or file. Its text is one line.
#[derive(Debug, thiserror::Error)]
pub(super) enum Error {
    /// An error with its subject, such as an option or a case.
    #[error("{0}: {1}")]
    About(String, Box<Error>),
    /// The same for the file that an option names.
    #[error("{0} {1}")]
    FileOf(&'static str, Box<Error>),
    #[error(
        "no scenario matches `{name}`{} (see `list`)",
        similar.as_ref().map_or(String::new(), |similar| format!(": did you mean `{similar}`?"))
    )]
    NoScenario { name: String, similar: Option<String> },
    #[error("no case in {} fails: expected the file of a failing case, or --gap", .0.display())]
    NoFailingCase(PathBuf),
    /// A shard has results that this program would not merge.
    #[error("{0}")]
    LeftOut(String),
    #[error("this run does not fail")]
    NoFailure,
    /// The node of `exec` cannot run the command.
    #[error("{node} {reason}")]
    NodeRefuses { node: String, reason: String },
    #[error("{node} has stopped at {time}, before the end of the command")]
    NodeStopped { node: String, time: Time },
    /// A path is not UTF-8.
    #[error("the report: {0}")]
    Json(serde_json::Error),
    #[error("--export-disk {0}")]
    Export(#[from] ExportError),
    #[error("--ignore-property: {0}")]
    Property(#[from] UnknownProperty),
    #[error(transparent)]
    Bundle(#[from] BundleError),
    #[error(transparent)]
    Case(#[from] Unreadable),
    #[error(transparent)]
    Change(#[from] ChangeError),
    #[error(transparent)]
    Expected(#[from] Expected),
    #[error(transparent)]
    File(#[from] FileError),
    #[error(transparent)]
    Halt(#[from] HaltError),
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    Output(#[from] Refusal),
    #[error(transparent)]
    Run(#[from] RunError),
    #[error(transparent)]
    Unfit(#[from] Unfit),
    #[error(transparent)]
    Variable(#[from] WrongVariable),
}

/// A change that does not fit its case.
#[derive(Debug, thiserror::Error)]
pub(super) enum ChangeError {
    #[error("--without-item {id}: the case has no such item; its items are: {}", if ids.is_empty() { "none".into() } else { ids.join(", ") })]
    NoItem { id: u32, ids: Vec<String> },
    #[error("--with: no id is left after that of item {0}")]
    NoId(u32),
    #[error("the printed plan lacks these items, so replay its case")]
    Abridged,
    #[error("only an item that waits for something can be repeated, and this one has a time")]
    RepeatedTime,
    #[error("the run sends no such message")]
    NoMessage,
}

/// A place to which the jobs must not go.
#[derive(Debug, thiserror::Error)]
pub(super) enum BundleError {
    #[error("{}: this would replace a file that may have your edits; move it away first", shell_quoted(.0))]
    Edited(PathBuf),
    #[error("--dir: the workflow always uses {0}")]
    WorkflowElsewhere(&'static str),
    #[error("--dir {}: this would replace the stored cases; name another directory", shell_quoted(.0))]
    HasCorpus(PathBuf),
}

impl Error {
    pub(super) fn about(subject: impl fmt::Display, error: impl Into<Error>) -> Error {
        Error::About(subject.to_string(), Box::new(error.into()))
    }

    /// Tells what an option, a command or a file should have.
    pub(super) fn expected(subject: impl fmt::Display, what: impl Into<Cow<'static, str>>) -> Error {
        Error::about(subject, Expected::new(what))
    }

    pub(super) fn io(path: &Path, error: io::Error) -> Error {
        FileError::new(path, error).into()
    }

    /// Names the option behind an error that begins with a path.
    pub(super) fn of(self, option: &'static str) -> Error {
        Error::FileOf(option, Box::new(self))
    }
}
