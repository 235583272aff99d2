//! Why a file cannot be judged.

use std::borrow::Cow;
use std::path::PathBuf;
use std::{fmt, io};

use campaign::outputs;

use crate::place::Place;
use crate::quote::quoted;

/// The most bytes of an event.
pub(crate) const SIZE_MAX: usize = 64 << 20;

/// The most levels of brackets in an event, with its own. It is the limit of `serde_json`.
pub(crate) const NESTING_MAX: usize = 127;

/// A cause, and the event that has it.
#[derive(Debug)]
pub(crate) struct Error {
    pub(crate) place: Option<Place>,
    pub(crate) cause: Cause,
}

/// Each text from the file is [`quoted`], so that a message stays short.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Cause {
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    Syntax(#[from] Syntax),
    #[error("the file is cut short: this list has no end")]
    OpenList,
    #[error("the line is cut short: expected {0}")]
    CutLine(&'static str),
    #[error("expected {0}")]
    Missing(&'static str),
    #[error("expected {expected}, received {received}")]
    Unexpected { expected: Cow<'static, str>, received: String },
    #[error("format {format} is too new: expected at most {newest}")]
    TooNew { format: u64, newest: u64 },
    #[error("client {client} has no response yet to its operation in {invoked}")]
    StillOpen { client: String, invoked: Place },
    #[error("expected the response to {invoked}, received one to {answered}")]
    OtherResponse { invoked: String, answered: String },
    #[error("client {0} has no open operation")]
    NotInvoked(String),
    #[error("expected an operation of a client, received none ({skipped_lines} lines skipped)")]
    NoOperation { skipped_lines: u64 },
    #[error("`{0}` needs a value")]
    NoArgument(String),
    /// The checker of transactions refuses the history, and has named the transactions.
    #[error("{0}")]
    Misuse(String),
    #[error("the model {model} has no option {option}")]
    ForeignOption { model: String, option: &'static str },
    #[error("--initial: {0}")]
    Initial(Box<Cause>),
    #[error("--level: expected invocations, which show the order of real time, received none")]
    NoRealTime,
    #[error(transparent)]
    Output(#[from] outputs::Refusal),
    #[error("{}: {error}; --out names another file", path.display())]
    Page { path: PathBuf, error: io::Error },
}

/// The reason why a record has no fields.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum Syntax {
    #[error("the event is cut short")]
    Cut,
    /// The event lacks its end, and the next line has another one.
    #[error("the line is cut short")]
    CutAtLineEnd,
    #[error("expected an event of at most {} MiB", SIZE_MAX >> 20)]
    Large,
    #[error("expected at most {NESTING_MAX} levels of brackets")]
    Deep,
    #[error("expected a map after {0}")]
    NoMap(String),
    #[error("expected a value, received {0}")]
    NoValue(String),
    #[error("expected each field once, received a second value after {0}")]
    RepeatedField(String),
    #[error("invalid JSON: {0}")]
    Json(String),
}

impl Cause {
    pub(crate) fn unexpected(expected: impl Into<Cow<'static, str>>, received: impl fmt::Display) -> Cause {
        Cause::Unexpected { expected: expected.into(), received: quoted(received) }
    }

    pub(crate) fn at(self, place: Place) -> Error {
        Error { place: Some(place), cause: self }
    }
}

impl From<Cause> for Error {
    fn from(cause: Cause) -> Error {
        Error { place: None, cause }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.place.iter().try_for_each(|place| write!(f, "{place}: "))?;
        self.cause.fmt(f)
    }
}
