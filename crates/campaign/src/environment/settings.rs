//! The `SIM_*` variables. An invalid value is an error.

use std::ffi::OsString;
use std::num::{NonZeroU64, NonZeroUsize};
use std::path::PathBuf;
use std::time::Duration;

use sim::Seed;

use crate::environment::{Base, parse_seed};
use crate::expected::Expected;

/// The number of fresh seeds without `SIM_SEEDS`.
pub const DEFAULT_SEEDS: u64 = 200;

/// The budget without `SIM_SNAPSHOT_MIB`.
const SNAPSHOT_BYTES: u64 = 2 << 30;

/// The values of the `SIM_*` variables.
#[derive(Debug, Default)]
pub(crate) struct Settings {
    /// `SIM_SEED`, `SIM_CASE`, or neither.
    pub(crate) only: Only,
    /// `SIM_SEEDS`: the number of fresh seeds, in place of the scenario's budget.
    pub(crate) seeds: Option<u64>,
    /// `SIM_JOBS`: the number of threads for the seeds of each `check()`. The default is 1, because test runners already
    /// run tests in parallel. Without the variable, a slow hosted program also uses idle cores, and shrinking all cores.
    pub(crate) jobs: Option<NonZeroUsize>,
    /// `SIM_SHRINK`: the time for shrinking a failure. Without it, the case of a stored failure stays as it is. The value 0 turns
    /// shrinking off.
    pub(crate) shrink: Option<Duration>,
    /// `SIM_BASE`: the source of the fresh seeds. By default it is random, but the same in all tries of one run of nextest.
    pub(crate) base: Option<Base>,
    /// `SIM_PERSIST`: whether new cases are stored in the corpus. The default is no if `CI` is set, and yes otherwise.
    pub(crate) persist: bool,
    /// `SIM_DIR`: the folder of the corpus.
    pub(crate) dir: Option<PathBuf>,
    /// `SIM_BREAK`: the event at which a debugger stops the run of `SIM_SEED` or `SIM_CASE`.
    pub(crate) break_at: Option<NonZeroU64>,
    /// `SIM_VIEW`: the file for a page that shows that run.
    pub(crate) view: Option<PathBuf>,
    /// `SIM_EXPORT_DISK`: the folder for the files that the restarts of that run have found.
    pub(crate) export: Option<PathBuf>,
    /// `SIM_TRACE`.
    pub(crate) wants_trace: bool,
    /// `SIM_VERBOSE`.
    pub(crate) is_verbose: bool,
    /// `SIM_SNAPSHOT_MIB`.
    snapshot_bytes: Option<u64>,
}

/// The selection of runs.
#[derive(PartialEq, Eq, Debug, Default)]
pub(crate) enum Only {
    /// The corpus, then fresh seeds.
    #[default]
    Everything,
    /// Only this seed.
    Seed(Seed),
    /// Only the case in this file.
    Case(PathBuf),
}

/// A `SIM_*` variable that cannot be used.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum WrongVariable {
    /// This variable has a wrong value, or needs another one.
    #[error("{0}: {1}")]
    Value(&'static str, Expected),
    /// Two variables select the run.
    #[error("SIM_SEED and SIM_CASE are both set: expected one of them")]
    SeedAndCase,
}

/// Looks a variable up. An empty value counts as unset.
struct Variables<'a>(&'a dyn Fn(&str) -> Option<OsString>);

impl Settings {
    #[expect(clippy::disallowed_methods, reason = "only this module reads the `SIM_*` variables")]
    pub(crate) fn from_env() -> Result<Settings, WrongVariable> {
        Settings::read(&Variables(&|name| std::env::var_os(name)))
    }

    /// For code that refuses no variable, and whose verdict none changes. `check()` and the commands report a wrong one.
    pub(crate) fn from_env_or_default() -> Settings {
        Settings::from_env().unwrap_or_default()
    }

    /// Returns the memory for snapshots.
    pub(crate) fn snapshot_bytes(&self) -> u64 {
        self.snapshot_bytes.unwrap_or(SNAPSHOT_BYTES)
    }

    fn read(variables: &Variables<'_>) -> Result<Settings, WrongVariable> {
        let only = match (variables.path("SIM_CASE"), variables.parsed("SIM_SEED", parse_seed)?) {
            (Some(_), Some(_)) => return Err(WrongVariable::SeedAndCase),
            (Some(case), None) => Only::Case(case),
            (None, Some(seed)) => Only::Seed(seed),
            (None, None) => Only::Everything,
        };
        let settings = Settings {
            only,
            seeds: variables.parsed("SIM_SEEDS", count)?,
            jobs: variables.parsed("SIM_JOBS", count)?,
            shrink: variables.parsed("SIM_SHRINK", seconds)?,
            base: variables.parsed("SIM_BASE", Base::parse)?.or_else(|| variables.base_of_nextest()),
            persist: variables.parsed("SIM_PERSIST", switch)?.unwrap_or_else(|| variables.path("CI").is_none()),
            dir: variables.path("SIM_DIR"),
            break_at: variables.parsed("SIM_BREAK", count)?,
            view: variables.path("SIM_VIEW"),
            export: variables.path("SIM_EXPORT_DISK"),
            wants_trace: variables.parsed("SIM_TRACE", switch)?.unwrap_or(false),
            is_verbose: variables.parsed("SIM_VERBOSE", switch)?.unwrap_or(false),
            snapshot_bytes: variables.parsed("SIM_SNAPSHOT_MIB", mebibytes)?,
        };
        for (name, reason) in [
            ("SIM_BREAK", "each run has its own events"),
            ("SIM_VIEW", "a page shows one run"),
            ("SIM_EXPORT_DISK", "each run has its own files"),
        ] {
            if settings.only == Only::Everything && variables.path(name).is_some() {
                let expected = Expected::new(format!("SIM_CASE or SIM_SEED too, because {reason}"));
                return Err(WrongVariable::Value(name, expected));
            }
        }
        Ok(settings)
    }
}

impl Variables<'_> {
    fn path(&self, name: &str) -> Option<PathBuf> {
        self.0(name).filter(|value| !value.is_empty()).map(PathBuf::from)
    }

    /// Under `CI`, no stored case repeats a failure. So a retry with other seeds would pass, and nextest would report success.
    fn base_of_nextest(&self) -> Option<Base> {
        let (run, iteration) = (self.path("NEXTEST_RUN_ID")?, self.path("NEXTEST_STRESS_CURRENT"));
        Some(Base::new(sim::content_hash(&(run, iteration))))
    }

    fn parsed<T>(
        &self,
        name: &'static str,
        parse: fn(&str) -> Result<T, Expected>,
    ) -> Result<Option<T>, WrongVariable> {
        let Some(value) = self.path(name) else { return Ok(None) };
        let text = value.to_str().ok_or_else(|| Expected::new("text").received_value(format_args!("{value:?}")));
        text.and_then(parse).map(Some).map_err(|expected| WrongVariable::Value(name, expected))
    }
}

/// Whether the variable `CI` is set.
#[expect(clippy::disallowed_methods, reason = "the variable changes no run")]
pub(crate) fn is_ci() -> bool {
    Variables(&|name| std::env::var_os(name)).path("CI").is_some()
}

/// Whether `RUST_BACKTRACE` asks for backtraces. The rule is that of the standard library.
#[expect(clippy::disallowed_methods, reason = "the variable changes only a report")]
pub(crate) fn wants_backtraces() -> bool {
    std::env::var_os("RUST_BACKTRACE").is_some_and(|value| value != "0")
}

fn switch(text: &str) -> Result<bool, Expected> {
    match text {
        "0" => Ok(false),
        "1" => Ok(true),
        _ => Err(Expected::new("0 or 1").received(text)),
    }
}

fn seconds(text: &str) -> Result<Duration, Expected> {
    let time = text.parse().ok().filter(|_| !text.starts_with('+')).map(Duration::from_secs);
    time.ok_or_else(|| Expected::new("a whole number of seconds, or 0 for no shrinking").received(text))
}

/// Parses a number of MiB, and returns it in bytes.
fn mebibytes(text: &str) -> Result<u64, Expected> {
    let bytes = text.parse::<u32>().map(|count| u64::from(count) << 20);
    bytes.map_err(|_| Expected::new("a whole number of MiB, or 0 for no snapshots").received(text))
}

/// Parses a count of at least 1.
pub(crate) fn count<T: TryFrom<NonZeroU64>>(text: &str) -> Result<T, Expected> {
    let refused = || Expected::new("a whole number of at least 1").received(text);
    let number = text.parse().ok().filter(|_| !text.starts_with('+'));
    number.and_then(|number: NonZeroU64| T::try_from(number).ok()).ok_or_else(refused)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(set: &[(&str, &str)]) -> Result<Settings, WrongVariable> {
        Settings::read(&Variables(&|name| set.iter().find(|(known, _)| *known == name).map(|(_, value)| value.into())))
    }

    #[test]
    fn empty_variables_are_unset() {
        let settings = read(&[("SIM_SEEDS", ""), ("SIM_CASE", "")]).unwrap();
        assert_eq!((settings.seeds, settings.jobs, settings.base), (None, None, None));
        assert_eq!((settings.only, settings.persist), (Only::Everything, true));
    }

    #[test]
    fn ci_does_not_store_cases_by_default() {
        assert!(!read(&[("CI", "true")]).unwrap().persist);
        assert!(read(&[("CI", "true"), ("SIM_PERSIST", "1")]).unwrap().persist);
        assert!(!read(&[("SIM_PERSIST", "0")]).unwrap().persist);
    }

    #[test]
    fn a_retry_of_nextest_has_the_seeds_of_the_first_try() {
        let base = |run, other| read(&[("NEXTEST_RUN_ID", run), other]).unwrap().base.expect("nextest gives a base");
        let first = base("0f3c", ("NEXTEST_ATTEMPT", "1"));
        assert_eq!(base("0f3c", ("NEXTEST_ATTEMPT", "2")), first);
        assert_ne!(base("91ab", ("NEXTEST_ATTEMPT", "1")), first);
        assert_ne!(base("0f3c", ("NEXTEST_STRESS_CURRENT", "1")), base("0f3c", ("NEXTEST_STRESS_CURRENT", "2")));
        assert_eq!(base("0f3c", ("SIM_BASE", "7")), Base::new(7));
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
            assert_eq!(read(&[(name, value)]).unwrap_err().to_string(), expected);
        }
        assert!(read(&[("SIM_BASE", "main")]).unwrap_err().to_string().starts_with("SIM_BASE: expected 0x…"));
        assert!(read(&[("SIM_SEED", "1"), ("SIM_CASE", "a.json")]).is_err());
        assert!(
            read(&[("SIM_BREAK", "963")])
                .unwrap_err()
                .to_string()
                .starts_with("SIM_BREAK: expected SIM_CASE or SIM_SEED")
        );
    }
}
