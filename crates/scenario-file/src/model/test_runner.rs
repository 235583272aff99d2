//! The command of `squall test`, with all that it gets from the user's shell.

use std::collections::BTreeMap;
use std::env;
use std::path::PathBuf;
use std::time::Duration;

use programs::internal::launch::fingerprints::find;

/// Four periods of a CPU quota and a few time slices. Tests often wait for one second, and must pass with that.
pub const MAX_STALL: Duration = Duration::from_millis(800);

/// A longer stall would look like a hang.
const MAX_STALL_MAX: Duration = Duration::from_secs(60);

/// A shell changes these with each command, and a case must replay in another one.
const VOLATILE: [&str; 3] = ["_", "OLDPWD", "SHLVL"];

/// A command that runs a project's tests.
pub struct TestRunner {
    pub(crate) text: String,
    pub(crate) executable: PathBuf,
    pub(crate) arguments: Vec<String>,
    pub(crate) variables: BTreeMap<String, String>,
    pub(crate) folder: String,
    pub(crate) is_root: bool,
    pub(crate) max_stall: Duration,
    pub(crate) has_rare: bool,
}

impl TestRunner {
    /// Splits a command as a shell does. Words such as `NAME=value` at its beginning set variables.
    ///
    /// # Errors
    /// Returns one line if the command has no program, or if `max_stall` is too long.
    #[expect(clippy::disallowed_methods, reason = "the command runs as it does in the user's shell")]
    pub fn new(text: &str, max_stall: Duration, has_rare: bool) -> Result<TestRunner, String> {
        if max_stall > MAX_STALL_MAX {
            return Err(format!("--max-stall: expected at most {MAX_STALL_MAX:?}"));
        }
        let words = shlex::split(text).ok_or_else(|| format!("expected quotes in pairs; received {text:?}"))?;
        let of_shell = env::vars_os().filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
        let is_kept = |name: &str| !VOLATILE.contains(&name) && !name.starts_with("SIM_") && !name.contains('=');
        let mut variables = BTreeMap::from_iter(of_shell.filter(|(name, _)| is_kept(name)));
        let assignments = Vec::from_iter(words.iter().map_while(|word| assignment(word)));
        variables.extend(assignments.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
        let [program, arguments @ ..] = &words[assignments.len()..] else {
            return Err("expected the command of the tests, as in `squall test -- pytest tests`".into());
        };
        let folder = env::current_dir().ok().and_then(|folder| folder.into_os_string().into_string().ok());
        let folder = folder.ok_or("expected a current directory whose path is UTF-8")?;
        let path = variables.get("PATH").map_or("", String::as_str);
        let executable = find(program.as_ref(), path.as_ref()).and_then(|found| std::path::absolute(found).ok());
        let executable = executable.ok_or_else(|| match program.contains('/') {
            true => format!("{program:?}: no such file"),
            false => format!("{program:?}: no such program in PATH"),
        })?;
        let (text, arguments) = (text.to_owned(), arguments.to_vec());
        Ok(TestRunner { text, executable, arguments, variables, folder, is_root: is_root(), max_stall, has_rare })
    }
}

fn assignment(word: &str) -> Option<(&str, &str)> {
    let is_name = |name: &str| !name.is_empty() && name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_');
    word.split_once('=').filter(|(name, _)| is_name(name))
}

fn is_root() -> bool {
    #[cfg(unix)]
    return std::fs::metadata("/proc/self").is_ok_and(|it| std::os::unix::fs::MetadataExt::uid(&it) == 0);
    #[cfg(not(unix))]
    return false;
}
