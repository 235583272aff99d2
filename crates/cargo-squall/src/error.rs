//! The reasons why either program cannot do what the user asked for.

use std::borrow::Cow;
use std::path::Path;
use std::process::ExitStatus;
use std::{fmt, io};

use applications::flaky::{CalmRunError, CommandError, JunitError};
use campaign::file::FileError;
use campaign::outputs::Refusal;
use campaign::{Expected, MissingSecret, WrongDate, WrongVariable};

#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// An error with its subject, such as an option or a tool.
    #[error("{0}: {1}")]
    About(String, Box<Error>),

    #[error("found no project here: see the error of cargo above")]
    NoProject,
    #[error("no package here depends on `squall`: add it to the dev-dependencies, and call `check()` in a test")]
    NoPackage,
    #[error("the tests do not build: see the errors above")]
    TestsDoNotBuild,
    #[error("--instrument: the runtime does not build: see the errors above")]
    RuntimeDoesNotBuild,
    #[error("no test here calls `check()`: see the documentation of `squall` for an example")]
    NoTest,
    #[error("scenario `{scenario}` is in two tests, `{one}` and `{other}`: rename it in one of them")]
    TwoTests { scenario: String, one: String, other: String },
    /// All tests have this complaint about the command line.
    #[error("{complaint}; the tests have {}", scenarios.join(", "))]
    NoMatch { complaint: String, scenarios: Vec<String> },
    #[error("test `{test}` ended with {status}, and has no results")]
    TestDied { test: String, status: ExitStatus },
    #[error(
        "test `{0}` did not reach its `check()`: fix the test, or install the `cargo-squall` of the project's `squall`"
    )]
    NoCheck(String),
    #[error(
        "--against {revision}: found no merge base; fetch the whole history, for example with `fetch-depth: 0` ({cause})"
    )]
    NoMergeBase { revision: String, cause: Box<Error> },
    #[error("git: {0}")]
    Git(String),

    #[error("`campaign` cannot ship a project's tests; run `test --shard` in each job")]
    Unshippable,
    #[error("--coverage: the bundle of a project has no sources; use `fuzz --shard` and `merge`")]
    BundleWithoutSources,
    #[error("it needs another --suite than that of this bundle")]
    OtherSuite,
    /// A stored case has a command that this version does not know.
    #[error("its command is invalid: {0}")]
    UnknownCommand(serde_json::Error),
    /// A stored case has this option for cargo.
    #[error("its command has {0}: pass the options of cargo, and --filter")]
    Untrusted(&'static str),
    #[cfg(not(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu")))]
    #[error("only Linux on x86-64 with glibc can run executables; {}", scenario_file::OTHER_MACHINES)]
    OtherMachine,
    /// The report of `squall init` about its failure.
    #[error("{0}")]
    Init(String),

    #[error(transparent)]
    CalmRun(#[from] CalmRunError),
    #[error(transparent)]
    Command(#[from] CommandError),
    #[error(transparent)]
    Date(#[from] WrongDate),
    #[error(transparent)]
    Expected(#[from] Expected),
    #[error(transparent)]
    File(#[from] FileError),
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    Json(#[from] serde_json::Error),
    #[error(transparent)]
    Junit(#[from] JunitError),
    #[error(transparent)]
    Output(#[from] Refusal),
    #[error(transparent)]
    Scenario(#[from] scenario_file::Error),
    #[error(transparent)]
    Secret(#[from] MissingSecret),
    #[error(transparent)]
    Variable(#[from] WrongVariable),
}

impl Error {
    pub fn about(subject: impl fmt::Display, error: impl Into<Error>) -> Error {
        Error::About(subject.to_string(), Box::new(error.into()))
    }

    /// Tells what an option or a file should have.
    pub fn expected(subject: impl fmt::Display, what: impl Into<Cow<'static, str>>) -> Error {
        Error::about(subject, Expected::new(what))
    }

    pub fn file(path: &Path, error: impl Into<io::Error>) -> Error {
        FileError::new(path, error).into()
    }

    pub fn current_directory(error: io::Error) -> Error {
        Error::about("the current directory", error)
    }
}
