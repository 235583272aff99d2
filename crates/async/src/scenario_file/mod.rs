//! Scenarios of executables from a TOML file or a Compose file, as the program `squall` runs them.
//!
//! ```no_run
//! use squall_async::scenario_file::ScenarioFile;
//!
//! // In a project, put this into a `#[test]`.
//! ScenarioFile::read("tests/etcd.toml")?.build().check();
//! # Ok::<(), squall_async::scenario_file::Error>(())
//! ```
//!
//! The reference `docs/reference/scenario-files.md` has the format, and `docs/reference/keys.md` each key.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | here | the file, and its errors |
//! | `commands` | `squall init` and `squall run` |
//! | `rehearsal` | the runs without faults, for those commands and for a suite |
//! | `scenario` | the groups, knobs, goals, plans and properties of the model |
//! | `runtime` | the supervisors of nodes and clients, and the state of a run |
//! | `workload` | the operations of clients with a model |
//! | `toml`, `compose` | the two readers |
//! | `keys` | the keys that both readers share |
//! | `model` | what both readers produce |
//! | `inputs` | the files, images and variables that a scenario names |
//! | `mistake` | what is wrong with a file, and where |
//! | `manual` | the test that generates the schema and the reference of keys |

#[cfg(feature = "cli")]
mod commands;
mod compose;
mod inputs;
mod keys;
#[cfg(test)]
mod manual;
mod mistake;
mod model;
mod rehearsal;
mod runtime;
mod scenario;
mod toml;
mod workload;

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use campaign::Scenario;
use serde::{Deserialize, Serialize};

use self::compose::Variables;
use self::inputs::Inputs;
use self::mistake::{Mistake, Problem};
use self::model::Description;

/// What the program `squall` needs. It can change in any release.
#[cfg(feature = "cli")]
#[doc(hidden)]
pub mod internal {
    pub use super::commands::init::{Init, Language, NODES_MAX};
    pub use super::keys::suite::VARIABLE as SUITE;
    pub use os::OTHER_MACHINES;
}

/// The knob with the time between two operations of a client.
const INTERVAL_MS: &str = "client_interval_ms";

/// The knob with the number of such intervals for which transactions use one set of keys.
const KEY_SET_INTERVALS: &str = "operations_per_key_set";

/// A valid scenario file, with the files that it names.
pub struct ScenarioFile {
    source: Source,
    description: Description,
}

/// All that a scenario needs from the machine, apart from installed files.
#[derive(Serialize, Deserialize)]
struct Source {
    name: String,
    file_name: String,
    text: String,
    inputs: Inputs,
}

/// The reason why a file describes no scenario. It is one line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Error {
    /// None where the cause names its own subject.
    path: Option<PathBuf>,
    cause: Box<Cause>,
}

#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
enum Cause {
    #[error("{0}")]
    AtKey(Mistake),
    /// The file or its `.env` does not open, so no key is to blame.
    #[error(transparent)]
    WholeFile(#[from] Problem),
    #[error("the packed scenario is damaged")]
    DamagedBundle,
    #[cfg(feature = "cli")]
    #[error(transparent)]
    Init(#[from] commands::init::InitError),
}

impl Error {
    fn new(cause: impl Into<Cause>) -> Error {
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

impl ScenarioFile {
    /// Reads a file. Its name, without the ending, is that of the scenario. With `.yaml` or `.yml` it is a Compose file.
    ///
    /// # Errors
    /// Returns the first mistake in the file, such as an unknown key or a missing executable.
    pub fn read(path: impl AsRef<Path>) -> Result<ScenarioFile, Error> {
        ScenarioFile::of_text(path.as_ref(), inputs::read_text(path.as_ref()))
    }

    fn of_text(path: &Path, text: Result<String, Problem>) -> Result<ScenarioFile, Error> {
        let read = || {
            let text = text?;
            let path = std::path::absolute(path).map_err(Problem::from)?;
            let name = path.file_stem().and_then(|stem| stem.to_str()).unwrap_or_default().to_owned();
            let is_plain = |letter: char| letter.is_alphanumeric() || "-_. ".contains(letter);
            if !name.starts_with(char::is_alphanumeric) || !name.chars().all(is_plain) {
                return Err(
                    Problem::expected("a file name of letters, digits, and inner `-`, `_`, `.` and spaces").into()
                );
            }
            let inputs = Inputs::in_folder(path.parent().map(PathBuf::from).unwrap_or_default());
            let file_name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            ScenarioFile::parse(Source { name, file_name, text, inputs })
        };
        read().map_err(|mut cause| {
            let file = if let Cause::AtKey(mistake) = &mut cause { mistake.at.file.take() } else { None };
            Error { path: Some(file.map_or(path.to_owned(), |file| path.with_file_name(&*file))), ..Error::new(cause) }
        })
    }

    /// The name of the scenario.
    pub fn name(&self) -> &str {
        &self.source.name
    }

    /// The name of its file.
    #[doc(hidden)]
    pub fn file_name(&self) -> &str {
        &self.source.file_name
    }

    /// Whether a path has the ending of a Compose file.
    #[doc(hidden)]
    pub fn is_compose(path: &Path) -> bool {
        path.extension().is_some_and(|end| end.eq_ignore_ascii_case("yaml") || end.eq_ignore_ascii_case("yml"))
    }

    /// Returns the file with all that it copies to the nodes, for another process of this same build.
    #[doc(hidden)]
    pub fn pack(&self) -> Vec<u8> {
        postcard::to_allocvec(&self.source).expect("a source is plain data")
    }

    /// Opens the result of [`pack`](Self::pack).
    #[doc(hidden)]
    pub fn unpack(packed: &[u8]) -> Result<ScenarioFile, Error> {
        ScenarioFile::unpack_in(packed, None)
    }

    /// Copies the executables that lie beside the file into the folder `bin` of a bundle.
    #[doc(hidden)]
    pub fn copy_executables(&self, bin: &Path) -> std::io::Result<()> {
        self.source.inputs.copy_to(bin)
    }

    /// Like [`unpack`](Self::unpack), with the folder of the [copied executables](Self::copy_executables).
    #[doc(hidden)]
    pub fn unpack_in(packed: &[u8], bin: Option<&Path>) -> Result<ScenarioFile, Error> {
        let mut source: Source = postcard::from_bytes(packed).map_err(|_| Error::new(Cause::DamagedBundle))?;
        bin.into_iter().try_for_each(|bin| source.inputs.prefer(bin)).map_err(Error::new)?;
        ScenarioFile::parse(source).map_err(Error::new)
    }

    fn parse(mut source: Source) -> Result<ScenarioFile, Cause> {
        let Source { file_name, text, inputs, .. } = &mut source;
        let description = if ScenarioFile::is_compose(file_name.as_ref()) {
            compose::read(file_name, text, Variables::new(inputs)?)
        } else {
            toml::read(text, inputs)
        };
        Ok(ScenarioFile { description: description.map_err(Cause::AtKey)?, source })
    }

    /// Returns the scenario. As with [`Program::build`](crate::Program::build), a copy of this program never returns from this call.
    ///
    /// A file with a suite first runs that without faults.
    pub fn build(self) -> Scenario {
        let try_released = self.try_suite();
        let description = Arc::new(self.description);
        let scenario = scenario::build(&self.source.name, Arc::clone(&description), self.source.inputs);
        let scenario = match try_released {
            Some(try_released) => runtime::suite::with_judge(scenario, Arc::clone(&description), try_released),
            None => scenario,
        };
        runtime::periodic::with_judge(scenario, description)
    }
}
