//! The one error type of the public interface.

use std::fmt;
use std::path::PathBuf;

use crate::mistake::{Mistake, Problem};

/// The reason why a file describes no scenario. It is one line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Error {
    /// None where the cause names its own subject.
    pub(crate) path: Option<PathBuf>,
    pub(crate) cause: Box<ErrorCause>,
}

#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum ErrorCause {
    #[error("{0}")]
    AtKey(Mistake),
    /// The file or its `.env` does not open, so no key is to blame.
    #[error(transparent)]
    WholeFile(#[from] Problem),
    #[error("the packed scenario is damaged")]
    DamagedBundle,
    #[error(transparent)]
    Init(#[from] InitError),
}

/// Why `squall init` has written no scenario.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum InitError {
    #[error("{0:?} exists: remove it, or name another file, as in `squall init other.toml -- …`")]
    Exists(PathBuf),
    /// `failure` is a sentence without its subject, and `clues` are further lines.
    #[error("{program} {failure}")]
    Boot { program: String, failure: String, clues: Vec<String> },
    #[error("{path:?}: {problem}")]
    Write { path: PathBuf, problem: Problem },
}

impl Error {
    pub(crate) fn new(cause: impl Into<ErrorCause>) -> Error {
        Error { path: None, cause: Box::new(cause.into()) }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = self.path.as_ref().map_or(String::new(), |path| format!("{}: ", path.display()));
        f.write_str(&format!("{path}{}", self.cause).replace(char::is_control, " "))
    }
}

impl std::error::Error for Error {}
