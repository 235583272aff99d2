//! The reasons why a test or a command cannot do what the user asked for.

use std::path::{Path, PathBuf};
use std::{fmt, io};

use crate::corpus::Unreadable;
use crate::environment::shell_quoted;
use crate::run::RunError;
use crate::scenario::Scenario;

/// A wrong argument, variable or file. Its text is one line.
#[derive(Debug)]
pub(crate) enum Error {
    /// With `panic = "abort"`, a panic of hosted code would end the program.
    PanicsAbort,
    /// An option has a wrong value, or needs another option.
    Argument { option: &'static str, problem: String },
    /// No scenario has this name.
    NoScenario { name: String, similar: Option<String> },
    /// No campaign can show the expected failure of this scenario. A test has no `program` to name.
    NeedsTwin { scenario: String, program: Option<String> },
    /// A file cannot be read or written.
    Io { path: PathBuf, error: io::Error },
    /// A file has the wrong content.
    Content { path: PathBuf, problem: String },
    /// A file is not a case.
    Case(Unreadable),
    /// A case has no outcome.
    Run(RunError),
    /// The results cannot be JSON, because a path is not UTF-8.
    Json(serde_json::Error),
    /// An error in the file that this option or variable names.
    Of(&'static str, Box<Error>),
    /// A finished line, such as that of a public function.
    Line(String),
}

impl Error {
    pub(crate) fn io(path: &Path, error: io::Error) -> Error {
        Error::Io { path: path.to_owned(), error }
    }

    /// Refuses a scenario whose seeds can expand to cases that are too large.
    pub(crate) fn if_oversize(scenario: &Scenario) -> Result<(), Error> {
        let refuse = |reason| Err(Error::Line(format!("scenario `{}`: {reason}", scenario.name())));
        scenario.spec().oversize().map_or(Ok(()), refuse)
    }

    /// Names the option or variable behind the error.
    pub(crate) fn of(self, source: &'static str) -> Error {
        Error::Of(source, Box::new(self))
    }
}

/// Checks that a panic of hosted code does not end the program.
pub(crate) fn catches_panics() -> Result<(), Error> {
    if cfg!(panic = "abort") { Err(Error::PanicsAbort) } else { Ok(()) }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::PanicsAbort => {
                f.write_str("this profile has panic = \"abort\": use \"unwind\", because the harness must catch panics")
            }
            Error::Argument { option, problem } => write!(f, "{option}: {problem}"),
            Error::NoScenario { name, similar: None } => write!(f, "no scenario matches `{name}` (see `list`)"),
            Error::NoScenario { name, similar: Some(similar) } => {
                write!(f, "no scenario matches `{name}`: did you mean `{similar}`? (see `list`)")
            }
            Error::NeedsTwin { scenario, program: None } => {
                write!(f, "{scenario} differs only between two processes: use the command `twin`")
            }
            Error::NeedsTwin { scenario, program: Some(program) } => {
                let word = shell_quoted(scenario.as_ref());
                write!(f, "`{scenario}` differs only between two processes: run `{program} twin {word}`")
            }
            Error::Io { path, error } => write!(f, "{}: {error}", path.display()),
            Error::Content { path, problem } => write!(f, "{}: {problem}", path.display()),
            Error::Case(unreadable) => unreadable.fmt(f),
            Error::Run(error) => error.fmt(f),
            Error::Json(error) => write!(f, "the report: {error}"),
            Error::Of(option, error) if option.starts_with("--") => write!(f, "{option} {error}"),
            Error::Of(variable, error) => write!(f, "{variable}: {error}"),
            Error::Line(line) => f.write_str(line),
        }
    }
}

impl std::error::Error for Error {}

impl From<String> for Error {
    fn from(line: String) -> Error {
        Error::Line(line)
    }
}

impl From<Unreadable> for Error {
    fn from(unreadable: Unreadable) -> Error {
        Error::Case(unreadable)
    }
}
