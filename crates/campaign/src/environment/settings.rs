//! The `SIM_*` variables for `check()`. An invalid value is an error.

use std::ffi::OsString;
use std::num::{NonZeroU64, NonZeroUsize};
use std::path::PathBuf;
use std::time::Duration;

use sim::Seed;

use crate::environment::{Base, parse_seed};

/// The number of fresh seeds without `SIM_SEEDS`.
pub const DEFAULT_SEEDS: u64 = 200;

/// The budget without `SIM_SNAPSHOT_MIB`.
const SNAPSHOT_BYTES: u64 = 2 << 30;

/// The values of the `SIM_*` variables.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Settings {
    /// `SIM_SEED`, `SIM_CASE`, or neither.
    pub only: Only,
    /// `SIM_SEEDS`: the number of fresh seeds.
    pub seeds: u64,
    /// `SIM_JOBS`: the number of threads for the seeds of each `check()`. The default is 1, because test runners already
    /// run tests in parallel. Without the variable, a slow hosted program also uses idle cores, and shrinking all cores.
    pub jobs: NonZeroUsize,
    /// `SIM_SHRINK`: the time for shrinking a failure, in seconds. Without it, the case of a stored failure stays as it is.
    /// The value 0 turns shrinking off, and is `None` here.
    pub shrink: Option<NonZeroU64>,
    /// `SIM_BASE`: the source of the fresh seeds; random by default.
    pub base: Option<Base>,
    /// `SIM_PERSIST`: whether new cases are stored in the corpus. The default is no if `CI` is set, and yes otherwise.
    pub persist: bool,
    /// `SIM_DIR`: the folder of the corpus.
    pub dir: Option<PathBuf>,
    /// `SIM_BREAK`: the event at which a debugger stops the run of `SIM_SEED` or `SIM_CASE`.
    pub break_at: Option<NonZeroU64>,
    /// `SIM_VIEW`: the file for a page that shows the run of `SIM_SEED` or `SIM_CASE`.
    pub view: Option<PathBuf>,
}

/// The selection of runs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Only {
    /// The corpus, then fresh seeds.
    Everything,
    /// Only this seed.
    Seed(Seed),
    /// Only the case in this file.
    Case(PathBuf),
}

impl Settings {
    /// Reads the variables of the process.
    ///
    /// # Errors
    /// Returns one line with the variable and the expected form.
    #[expect(clippy::disallowed_methods, reason = "only this module reads the `SIM_*` variables")]
    pub fn from_env() -> Result<Settings, String> {
        Settings::read(|name| std::env::var_os(name))
    }

    /// Reads the variables through a function. An empty value counts as unset.
    ///
    /// # Errors
    /// Returns one line with the variable and the expected form.
    pub fn read(variable: impl Fn(&str) -> Option<OsString>) -> Result<Settings, String> {
        let path = |name: &str| variable(name).filter(|value| !value.is_empty()).map(PathBuf::from);
        let text = |name: &str| match path(name).map(|value| value.into_os_string().into_string()) {
            None => Ok(None),
            Some(Ok(text)) => Ok(Some(text)),
            Some(Err(value)) => Err(format!("{name}: expected text; received {value:?}")),
        };
        let only = match (path("SIM_CASE"), parsed(text("SIM_SEED")?, "SIM_SEED", parse_seed)?) {
            (Some(_), Some(_)) => return Err("SIM_SEED and SIM_CASE are both set: expected one of them".into()),
            (Some(case), None) => Only::Case(case),
            (None, Some(seed)) => Only::Seed(seed),
            (None, None) => Only::Everything,
        };
        let persist = parsed(text("SIM_PERSIST")?, "SIM_PERSIST", switch)?;
        let break_at = parsed(text("SIM_BREAK")?, "SIM_BREAK", count)?;
        if break_at.is_some() && only == Only::Everything {
            return Err("SIM_BREAK: expected SIM_CASE or SIM_SEED too, because each run has its own events".into());
        }
        parsed(text("SIM_SNAPSHOT_MIB")?, "SIM_SNAPSHOT_MIB", mebibytes)?;
        let view = path("SIM_VIEW");
        if view.is_some() && only == Only::Everything {
            return Err("SIM_VIEW: expected SIM_CASE or SIM_SEED too, because a page shows one run".into());
        }
        Ok(Settings {
            only,
            seeds: parsed(text("SIM_SEEDS")?, "SIM_SEEDS", count)?.unwrap_or(DEFAULT_SEEDS),
            jobs: parsed(text("SIM_JOBS")?, "SIM_JOBS", count)?.unwrap_or(NonZeroUsize::MIN),
            shrink: parsed(text("SIM_SHRINK")?, "SIM_SHRINK", seconds)?.and_then(NonZeroU64::new),
            base: parsed(text("SIM_BASE")?, "SIM_BASE", Base::parse)?,
            persist: persist.unwrap_or_else(|| path("CI").is_none()),
            dir: path("SIM_DIR"),
            break_at,
            view,
        })
    }
}

/// Whether `SIM_SEEDS` is set. [`Settings`] cannot tell `SIM_SEEDS=200` from the default.
#[expect(clippy::disallowed_methods, reason = "a `SIM_*` variable")]
pub(crate) fn has_seed_count() -> bool {
    std::env::var_os("SIM_SEEDS").is_some_and(|value| !value.is_empty())
}

/// Returns `SIM_EXPORT_DISK`, for which [`Settings`] has no field.
#[expect(clippy::disallowed_methods, reason = "a `SIM_*` variable")]
pub(crate) fn export_folder(only: &Only) -> Result<Option<PathBuf>, String> {
    let folder = std::env::var_os("SIM_EXPORT_DISK").filter(|value| !value.is_empty());
    if folder.is_some() && *only == Only::Everything {
        return Err("SIM_EXPORT_DISK: expected SIM_CASE or SIM_SEED too, because each run has its own files".into());
    }
    Ok(folder.map(PathBuf::from))
}

/// Returns a switch such as `SIM_TRACE`, for which [`Settings`] has no field.
#[expect(clippy::disallowed_methods, reason = "a `SIM_*` variable")]
pub(crate) fn is_on(name: &'static str) -> Result<bool, String> {
    let value = std::env::var_os(name).filter(|value| !value.is_empty());
    let wanted = parsed(value.map(|value| value.to_string_lossy().into_owned()), name, switch)?;
    Ok(wanted == Some(true))
}

/// Returns the memory for snapshots, for which [`Settings`] has no field.
#[expect(clippy::disallowed_methods, reason = "the variable changes no run")]
pub(crate) fn snapshot_bytes() -> u64 {
    mebibytes(&std::env::var("SIM_SNAPSHOT_MIB").unwrap_or_default()).unwrap_or(SNAPSHOT_BYTES)
}

/// Checks the variables of a command, which reads no [`Settings`].
#[cfg(feature = "cli")]
#[expect(clippy::disallowed_methods, reason = "the variables change no run")]
pub(crate) fn check_budgets() -> Result<(), String> {
    Settings::read(|name| std::env::var_os(name).filter(|_| ["SIM_SHRINK", "SIM_SNAPSHOT_MIB"].contains(&name)))
        .map(drop)
}

/// The variables for shrinking. [`Settings`] refuses invalid values, but cannot tell these from the defaults.
pub(crate) struct ShrinkVariables {
    /// `SIM_SHRINK`.
    pub(crate) time: Option<Duration>,
    /// `SIM_JOBS`.
    pub(crate) jobs: Option<NonZeroUsize>,
}

impl ShrinkVariables {
    #[expect(clippy::disallowed_methods, reason = "the variables change no run")]
    pub(crate) fn from_env() -> ShrinkVariables {
        let text = |name| std::env::var(name).unwrap_or_default();
        let time = seconds(&text("SIM_SHRINK")).ok().map(Duration::from_secs);
        ShrinkVariables { time, jobs: count(&text("SIM_JOBS")).ok() }
    }
}

/// Whether `RUST_BACKTRACE` asks for backtraces. The rule is that of the standard library.
#[expect(clippy::disallowed_methods, reason = "the variable changes only a report")]
pub(crate) fn wants_backtraces() -> bool {
    std::env::var_os("RUST_BACKTRACE").is_some_and(|value| value != "0")
}

fn parsed<T>(
    text: Option<String>,
    name: &str,
    parse: impl FnOnce(&str) -> Result<T, String>,
) -> Result<Option<T>, String> {
    text.map(|text| parse(&text).map_err(|problem| format!("{name}: {problem}"))).transpose()
}

fn switch(text: &str) -> Result<bool, String> {
    match text {
        "0" => Ok(false),
        "1" => Ok(true),
        _ => Err(format!("expected 0 or 1; received `{text}`")),
    }
}

fn seconds(text: &str) -> Result<u64, String> {
    let number = text.parse().ok().filter(|_| !text.starts_with('+'));
    number.ok_or_else(|| format!("expected a whole number of seconds, or 0 for no shrinking; received `{text}`"))
}

/// Parses a number of MiB, and returns it in bytes.
fn mebibytes(text: &str) -> Result<u64, String> {
    let bytes = text.parse::<u32>().map(|count| u64::from(count) << 20);
    bytes.map_err(|_| format!("expected a whole number of MiB, or 0 for no snapshots; received `{text}`"))
}

/// Parses a count of at least 1.
pub(crate) fn count<T: TryFrom<NonZeroU64>>(text: &str) -> Result<T, String> {
    let refused = || format!("expected a whole number of at least 1; received `{text}`");
    let number = text.parse().ok().filter(|_| !text.starts_with('+'));
    number.and_then(|number: NonZeroU64| T::try_from(number).ok()).ok_or_else(refused)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(set: &[(&str, &str)]) -> Result<Settings, String> {
        let set: Vec<(String, String)> = set.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect();
        Settings::read(|name| set.iter().find(|(known, _)| known == name).map(|(_, value)| value.into()))
    }

    #[test]
    fn default_is_200_fresh_seeds_on_one_thread() {
        let settings = read(&[]).unwrap();
        assert_eq!((settings.seeds, settings.jobs.get(), settings.base), (200, 1, None));
        assert_eq!((settings.only, settings.persist), (Only::Everything, true));
        assert_eq!(read(&[("SIM_SEEDS", "")]).unwrap().seeds, 200);
    }

    #[test]
    fn ci_does_not_store_cases_by_default() {
        assert!(!read(&[("CI", "true")]).unwrap().persist);
        assert!(read(&[("CI", "true"), ("SIM_PERSIST", "1")]).unwrap().persist);
        assert!(!read(&[("SIM_PERSIST", "0")]).unwrap().persist);
    }

    #[test]
    fn errors_contain_the_variable_and_the_expected_form() {
        for (name, value, expected) in [
            ("SIM_SEED", "abc", "SIM_SEED: expected 0x… or decimal, of 64 bits; received `abc`"),
            ("SIM_SEEDS", "0", "SIM_SEEDS: expected a whole number of at least 1; received `0`"),
            ("SIM_JOBS", "-2", "SIM_JOBS: expected a whole number of at least 1; received `-2`"),
            (
                "SIM_SHRINK",
                "5m",
                "SIM_SHRINK: expected a whole number of seconds, or 0 for no shrinking; received `5m`",
            ),
            (
                "SIM_SNAPSHOT_MIB",
                "1G",
                "SIM_SNAPSHOT_MIB: expected a whole number of MiB, or 0 for no snapshots; received `1G`",
            ),
            ("SIM_PERSIST", "no", "SIM_PERSIST: expected 0 or 1; received `no`"),
        ] {
            assert_eq!(read(&[(name, value)]).unwrap_err(), expected);
        }
        assert!(read(&[("SIM_BASE", "main")]).unwrap_err().starts_with("SIM_BASE: expected 0x…"));
        assert!(read(&[("SIM_SEED", "1"), ("SIM_CASE", "a.json")]).is_err());
        assert!(read(&[("SIM_BREAK", "963")]).unwrap_err().starts_with("SIM_BREAK: expected SIM_CASE or SIM_SEED"));
    }
}
