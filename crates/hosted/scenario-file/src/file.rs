//! A scenario file with the files that it names.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use applications::{operations, periodic};
use campaign::{Scenario, with_search};
use fault_sweep::SweepSearch;
use serde::{Deserialize, Serialize};

use crate::compose::{self, Variables};
use crate::error::{Error, ErrorCause};
use crate::inputs::{self, InputFiles};
use crate::keys::suite;
use crate::mistake::Problem;
use crate::model::ScenarioDescription;
use crate::{scenario, toml};

/// A valid scenario file, with the files that it names.
pub struct ScenarioFile {
    pub(crate) source: Source,
    pub(crate) description: ScenarioDescription,
}

/// All that a scenario needs from the machine, apart from installed files.
#[derive(Serialize, Deserialize)]
pub(crate) struct Source {
    pub(crate) name: String,
    pub(crate) file_name: String,
    pub(crate) text: String,
    pub(crate) inputs: InputFiles,
}

impl ScenarioFile {
    /// Reads a file. Its name, without the ending, is that of the scenario. With `.yaml` or `.yml` it is a Compose file.
    ///
    /// # Errors
    /// Returns the first mistake in the file, such as an unknown key or a missing executable.
    pub fn read(path: impl AsRef<Path>) -> Result<ScenarioFile, Error> {
        ScenarioFile::of_text(path.as_ref(), inputs::read_text(path.as_ref()))
    }

    /// The same with this value of `--suite`, in place of its variable.
    pub fn read_with_suite(path: &Path, suite: Option<String>) -> Result<ScenarioFile, Error> {
        ScenarioFile::of_parts(path, inputs::read_text(path), suite)
    }

    /// The value of `--suite` with which it was read.
    pub fn suite_option(&self) -> Option<&str> {
        self.source.inputs.suite.as_deref()
    }

    #[expect(clippy::disallowed_methods, reason = "the variable belongs to the scenario")]
    pub(crate) fn of_text(path: &Path, text: Result<String, Problem>) -> Result<ScenarioFile, Error> {
        ScenarioFile::of_parts(path, text, std::env::var(suite::VARIABLE).ok())
    }

    fn of_parts(path: &Path, text: Result<String, Problem>, suite: Option<String>) -> Result<ScenarioFile, Error> {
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
            let mut inputs = InputFiles::in_folder(path.parent().map(PathBuf::from).unwrap_or_default());
            inputs.suite = suite;
            let file_name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            ScenarioFile::parse(Source { name, file_name, text, inputs })
        };
        read().map_err(|mut cause| {
            let file = if let ErrorCause::AtKey(mistake) = &mut cause { mistake.at.file.take() } else { None };
            Error { path: Some(file.map_or(path.to_owned(), |file| path.with_file_name(&*file))), ..Error::new(cause) }
        })
    }

    /// The name of the scenario.
    pub fn name(&self) -> &str {
        &self.source.name
    }

    /// The name of its file.
    pub fn file_name(&self) -> &str {
        &self.source.file_name
    }

    /// Whether a path has the ending of a Compose file.
    pub fn is_compose(path: &Path) -> bool {
        path.extension().is_some_and(|end| end.eq_ignore_ascii_case("yaml") || end.eq_ignore_ascii_case("yml"))
    }

    /// Returns the file with all that it copies to the nodes, for another process of this same build.
    pub fn pack(&self) -> Vec<u8> {
        postcard::to_allocvec(&self.source).expect("a source is plain data")
    }

    /// Opens the result of [`pack`](Self::pack).
    pub fn unpack(packed: &[u8]) -> Result<ScenarioFile, Error> {
        ScenarioFile::unpack_in(packed, None)
    }

    /// Copies the executables that lie beside the file into the folder `bin` of a bundle.
    pub fn copy_executables(&self, bin: &Path) -> std::io::Result<()> {
        self.source.inputs.copy_to(bin)
    }

    /// Like [`unpack`](Self::unpack), with the folder of the [copied executables](Self::copy_executables).
    pub fn unpack_in(packed: &[u8], bin: Option<&Path>) -> Result<ScenarioFile, Error> {
        let mut source: Source = postcard::from_bytes(packed).map_err(|_| Error::new(ErrorCause::DamagedBundle))?;
        bin.into_iter().try_for_each(|bin| source.inputs.prefer(bin)).map_err(Error::new)?;
        ScenarioFile::parse(source).map_err(Error::new)
    }

    pub(crate) fn parse(mut source: Source) -> Result<ScenarioFile, ErrorCause> {
        let Source { file_name, text, inputs, .. } = &mut source;
        let description = if ScenarioFile::is_compose(file_name.as_ref()) {
            compose::read(file_name, text, Variables::new(inputs)?)
        } else {
            toml::read(text, inputs)
        };
        inputs.find_local_data();
        Ok(ScenarioFile { description: description.map_err(ErrorCause::AtKey)?, source })
    }

    /// Returns the scenario. As with [`Program::build`](programs::builder::program::Program::build), a copy of this program never returns from this call.
    ///
    /// A file with a suite first runs that without faults.
    pub fn build(self) -> Scenario {
        let baselines = self.try_suite();
        let description = Arc::new(self.description);
        let scenario = scenario::build(&self.source.name, Arc::clone(&description), self.source.inputs);
        let application = Arc::new(description.application());
        let scenario = match baselines {
            Some(baselines) => applications::suite::with_judge(scenario, Arc::clone(&application), baselines),
            None => scenario,
        };
        let scenario = with_search(scenario, SweepSearch { has_http_load: application.has_http_load });
        operations::with_judge(periodic::with_judge(scenario, Arc::clone(&application)), application)
    }
}
