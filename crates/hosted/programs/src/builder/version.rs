//! The versions of a group's program.

use std::path::PathBuf;
use std::process::Termination;

use super::program::{EntryPoint, block_on, main_of_node};
use crate::context::ProgramContext;

const NAME_BYTES_MAX: usize = 40;

/// One release of a program, for [`Group::with_versions`](crate::builder::group::Group::with_versions). Reports show its name, such as `1.4.2`.
#[must_use]
pub struct Version {
    pub(crate) name: String,
    pub(crate) main: EntryPoint,
}

impl Version {
    /// Creates a version that runs an async function, as a [`program`](crate::builder::program::program()) does.
    pub fn new<F>(name: &str, main: impl Fn(ProgramContext) -> F + Send + Sync + 'static) -> Version
    where
        F: Future<Output: Termination>,
    {
        Version::blocking(name, move |place| block_on(main(place)))
    }

    /// Creates a version that runs an ordinary function, as a [`blocking_program`](crate::builder::program::blocking_program) does.
    pub fn blocking<T: Termination>(name: &str, main: impl Fn(ProgramContext) -> T + Send + Sync + 'static) -> Version {
        Version { name: name.to_owned(), main: main_of_node(main) }
    }

    /// Creates a version that runs an [`executable`](crate::builder::program::executable).
    pub fn executable(name: &str, path: impl Into<PathBuf>) -> Version {
        Version { name: name.to_owned(), main: EntryPoint::Executable(path.into()) }
    }
}

/// Creates a version of an [idle group](super::group::idle_group).
pub fn idle_version(name: &str) -> Version {
    Version { name: name.to_owned(), main: EntryPoint::Idle }
}

/// A mistake in the name of a version.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum VersionError {
    /// The name is empty, too long or has other characters.
    #[error("version {0:?}: expected 1 to {NAME_BYTES_MAX} letters, digits, `.`, `_`, `+` and `-`")]
    Invalid(String),
    /// An earlier version has the name.
    #[error("two versions are called {0:?}")]
    Repeated(String),
}

/// Checks the name of a group's next version.
pub fn check_next(name: &str, earlier: &[String]) -> Result<(), VersionError> {
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._+-".contains(&byte));
    if !is_plain || !(1..=NAME_BYTES_MAX).contains(&name.len()) {
        Err(VersionError::Invalid(name.to_owned()))
    } else if earlier.iter().any(|other| other == name) {
        Err(VersionError::Repeated(name.to_owned()))
    } else {
        Ok(())
    }
}
