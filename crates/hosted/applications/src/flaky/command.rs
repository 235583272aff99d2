//! The command of `squall test`, with all that it gets from the user's shell.

use std::collections::BTreeMap;
use std::fs::DirEntry;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{env, fs, io};

use programs::host::choices;
use programs::launch::fingerprints::find;
use sim::knobs::{MAX_STALL_NS, RARE_DELAYS};
use sim::{THREAD_SCHEDULE, ThreadSchedule};

use super::record::TestRecord;
use crate::runners::arguments::Arguments;
use crate::runners::selection::Obedience;
use crate::runners::{go, rust};

/// Four periods of a CPU quota and a few time slices. Tests often wait for one second, and must pass with that.
pub const MAX_STALL: Duration = Duration::from_millis(800);

/// A longer stall would look like a hang.
const MAX_STALL_MAX: Duration = Duration::from_secs(60);

/// A shell or gdb changes these with each command, and a case must replay in another one.
const VOLATILE: [&str; 5] = ["_", "COLUMNS", "LINES", "OLDPWD", "SHLVL"];

/// A command that runs a project's tests.
pub struct TestRunner {
    /// Stands for the command in its cases, on any machine.
    pub(crate) name: String,
    pub(crate) executable: PathBuf,
    pub(crate) arguments: Vec<String>,
    /// How they select tests.
    pub(crate) selecting: Arguments,
    pub(crate) variables: BTreeMap<String, String>,
    pub(crate) folder: String,
    /// The folder for new cases, which the tests must not see.
    pub(crate) cases: Option<String>,
    pub(crate) is_root: bool,
    pub(crate) max_stall: Duration,
    pub(crate) has_rare: bool,
}

/// Why a command cannot start.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CommandError {
    /// The limit for the delays is too high.
    #[error("--max-stall: expected at most {MAX_STALL_MAX:?}")]
    LongStall,
    /// No shell could split this text.
    #[error("expected quotes in pairs; received {0:?}")]
    OpenQuote(String),
    /// The command has only assignments.
    #[error("expected the command of the tests, as in `squall test -- pytest tests`")]
    NoProgram,
    /// A case cannot hold the directory.
    #[error("expected a current directory whose path is UTF-8")]
    DirectoryNotUtf8,
    /// Nothing is at this path.
    #[error("{0:?}: no such file")]
    NoSuchFile(String),
    /// No directory of `PATH` has a program with this name.
    #[error("{0:?}: no such program in PATH")]
    NotInPath(String),
}

impl TestRunner {
    /// Splits a command as a shell does. Words such as `NAME=value` at its beginning set variables. It runs in `folder`.
    ///
    /// # Errors
    /// Fails if the command has no program, or if `max_stall` is too long.
    pub fn new(text: &str, folder: &Path, max_stall: Duration, has_rare: bool) -> Result<TestRunner, CommandError> {
        if max_stall > MAX_STALL_MAX {
            return Err(CommandError::LongStall);
        }
        let words = shlex::split(text).ok_or_else(|| CommandError::OpenQuote(text.to_owned()))?;
        let of_shell = env::vars_os().filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
        let is_kept = |name: &str| !VOLATILE.contains(&name) && !name.starts_with("SIM_") && !name.contains('=');
        let mut variables = BTreeMap::from_iter(of_shell.filter(|(name, _)| is_kept(name)));
        let assignments = Vec::from_iter(words.iter().map_while(|word| assignment(word)));
        variables.extend(assignments.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
        variables.values().for_each(|value| campaign::note_given(value, campaign::Origin::Scenario));
        let read = |path: &str| fs::read_to_string(path).ok();
        let of_go = go::variables(&go::flags_for_delays(), |name| variables.get(name).cloned(), read);
        variables.extend(of_go.map(|(name, value)| (name.to_owned(), value)));
        let [program, arguments @ ..] = &words[assignments.len()..] else {
            return Err(CommandError::NoProgram);
        };
        let selecting = Arguments::of(&words[assignments.len()..], folder);
        let file = if program.contains('/') { folder.join(program) } else { program.into() };
        let is_current = env::current_dir().is_ok_and(|current| current == folder);
        let folder = folder.to_str().ok_or(CommandError::DirectoryNotUtf8)?.to_owned();
        variables.extend((!is_current).then(|| ("PWD".to_owned(), folder.clone())));
        let path = variables.get("PATH").map_or("", String::as_str);
        let executable = find(&file, path.as_ref()).and_then(|found| std::path::absolute(found).ok());
        let executable = executable.ok_or_else(|| match program.contains('/') {
            true => CommandError::NoSuchFile(program.clone()),
            false => CommandError::NotInPath(program.clone()),
        })?;
        let (name, arguments) = (text.to_owned(), arguments.to_vec());
        Ok(TestRunner {
            name,
            executable,
            arguments,
            selecting,
            variables,
            folder,
            cases: None,
            is_root: is_root(),
            max_stall,
            has_rare,
        })
    }

    /// Declares that the command is a script which passes its arguments on to test programs of Rust. Cases know it by this name.
    #[must_use]
    pub fn of_rust_programs(self, name: &str) -> TestRunner {
        let selecting = Arguments { selector: Some(rust::select), ..Arguments::default() };
        TestRunner { name: name.to_owned(), selecting, ..self }
    }

    /// Whether it can run only some of its tests, by its words or by the output of a run.
    pub(super) fn can_select(&self, record: &TestRecord) -> bool {
        self.selecting.selector.is_some() || record.obedience != Obedience::None
    }

    /// Hides the folder for new cases from the tests, unless it has other content. Otherwise the first case would change what pytest lists.
    #[must_use]
    pub fn with_cases_in(self, out: &Path) -> TestRunner {
        let out = fs::create_dir_all(out).and_then(|()| fs::canonicalize(out)).ok();
        let is_of_cases =
            |entry: io::Result<DirEntry>| entry.is_ok_and(|it| it.file_name().to_string_lossy().ends_with("tests"));
        let has_only_cases = |out: &PathBuf| fs::read_dir(out).is_ok_and(|mut entries| entries.all(is_of_cases));
        let out = out.filter(|out| !Path::new(&self.folder).starts_with(out) && has_only_cases(out));
        TestRunner { cases: out.and_then(|out| out.into_os_string().into_string().ok()), ..self }
    }

    /// The program that the command starts.
    pub fn executable(&self) -> &Path {
        &self.executable
    }

    /// The directory in which the command runs.
    pub fn folder(&self) -> &Path {
        Path::new(&self.folder)
    }

    /// Returns the paths that its words may name, also as the value of an option or a variable.
    pub fn named_paths(&self) -> Vec<PathBuf> {
        let words = shlex::split(&self.name).unwrap_or_default();
        words.iter().filter_map(|word| word.rsplit('=').next()).map(|name| self.folder().join(name)).collect()
    }

    /// Returns the knobs of its scenario. Each choice of Linux is off, because a case lists all that departs from the calm run.
    pub fn knobs(&self) -> impl Iterator<Item = (&'static str, RangeInclusive<u64>)> {
        let own = [
            (MAX_STALL_NS, self.max_stall.as_nanos() as u64),
            (RARE_DELAYS, self.has_rare.into()),
            (THREAD_SCHEDULE, ThreadSchedule::RandomWalk.to_knob()),
        ];
        choices::knobs().map(|(name, _)| (name, 0)).chain(own).map(|(name, value)| (name, value..=value))
    }
}

fn assignment(word: &str) -> Option<(&str, &str)> {
    let is_name = |name: &str| !name.is_empty() && name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_');
    word.split_once('=').filter(|(name, _)| is_name(name))
}

fn is_root() -> bool {
    #[cfg(unix)]
    return fs::metadata("/proc/self").is_ok_and(|it| std::os::unix::fs::MetadataExt::uid(&it) == 0);
    #[cfg(not(unix))]
    return false;
}
