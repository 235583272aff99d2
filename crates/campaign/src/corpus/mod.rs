//! The stored cases and their current status.
//!
//! | module | holds |
//! |---|---|
//! | here | cases as files |
//! | `format1` | the migration of older files |
//! | `status` | the current result of a stored case |
//! | `similar` | the similarity of stored cases |
//! | `store` | storage of new failures |
//! | `search` | the search for the failure of a case that no longer fails |
//! | `known` | the findings and gaps that the user has accepted |
//! | `migrate`, `prune` | feature `cli`: updates of old cases, and removal of useless ones |

pub(crate) mod format1;
mod known;
#[cfg(feature = "cli")]
pub(crate) mod migrate;
#[cfg(feature = "cli")]
pub(crate) mod prune;
pub(crate) mod renamed;
pub(crate) mod search;
mod similar;
pub(crate) mod status;
pub(crate) mod store;

use std::cmp::Ordering;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{fs, io};

use serde::{Deserialize, Deserializer, de};
use serde_json::Value;

pub(crate) use self::known::{KnownGaps, gaps_path, is_known, read_gaps, read_known_findings, scenario_of};
pub(crate) use self::status::{CaseStatus, judge};
use crate::environment::outputs::Form;
use crate::environment::{file, wall};
use crate::run::Failure;
use crate::secrets::{home, masked, masked_json, restored_json};
use crate::stored::{CASE_FORMAT, Expect, Found, StoredCase};
use crate::story::FailureReport;

/// The folder for the cases of a scenario's incidents. They are no stored cases, even within a corpus.
pub(crate) const INCIDENTS: &str = "incidents";

/// The file with a scenario's accepted gaps. The glob `*.json` for its cases does not match it.
const GAPS: &str = "known/gaps.json";

/// The reason why a file cannot be used as a case.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{}{}: {reason}", path.display(), line.map_or(String::new(), |line| format!(":{line}")))]
pub struct Unreadable {
    /// The file.
    pub path: PathBuf,
    /// The line of the mistake, if known.
    pub line: Option<usize>,
    /// The mistake.
    pub reason: String,
}

/// Reads a case.
///
/// # Errors
/// Returns [`Unreadable`] if the file is missing, is not a case, or has a newer format.
pub fn read(path: &Path) -> Result<StoredCase, Unreadable> {
    let unreadable = |line, reason| Unreadable { path: path.to_owned(), line, reason };
    let text = file::read(path, file::CASE_MAX_MIB).map_err(|error| unreadable(None, error.to_string()))?;
    let stored = parse(&restored_json(&text)).map_err(|(line, reason)| unreadable(line, reason))?;
    stored.case.oversize().map_or(Ok(stored), |reason| Err(unreadable(None, reason)))
}

/// Returns the command that the case in a file holds. A pipe has none, because a second reader would find it empty.
#[cfg(feature = "cli")]
pub fn command_of(path: &Path) -> Option<crate::stored::CaseCommand> {
    read(Some(path).filter(|path| path.is_file())?).ok()?.command
}

/// Whether a file is a case of an older format.
pub(crate) fn has_older_format(path: &Path) -> bool {
    let header = fs::read(path).ok().and_then(|text| serde_json::from_slice::<Header>(&text).ok());
    header.is_some_and(|header| header.format < CASE_FORMAT)
}

#[derive(Deserialize)]
struct Header {
    format: u32,
}

fn parse(text: &str) -> Result<StoredCase, (Option<usize>, String)> {
    let broken = |error: serde_json::Error| {
        let reason = error.to_string();
        let place = format!(" at line {} column {}", error.line(), error.column());
        let line = Some(error.line()).filter(|line| *line > 0);
        (line, format!("not a case: {}", reason.strip_suffix(&place).unwrap_or(&reason)))
    };
    // Check the format first: fields of a newer format would cause misleading errors.
    // All JSON of this crate is read from bytes, because `from_str` would compile each deserializer a second time.
    let Header { format } = serde_json::from_slice(text.as_bytes()).map_err(broken)?;
    match format.cmp(&CASE_FORMAT) {
        Ordering::Equal if !renamed::is_needed_in(text) => serde_json::from_slice(text.as_bytes()).map_err(broken),
        Ordering::Less | Ordering::Equal => {
            serde_json::from_slice(text.as_bytes()).and_then(of_any_format::<Value>).map_err(broken)
        }
        Ordering::Greater => Err((None, format!("format {format} is too new: expected at most {CASE_FORMAT}"))),
    }
}

/// Reads a case that may have an older format, such as one within a report.
pub(crate) fn of_any_format<'de, D: Deserializer<'de>>(deserializer: D) -> Result<StoredCase, D::Error> {
    let mut case = Value::deserialize(deserializer)?;
    if case["format"].as_u64().is_some_and(|format| format < CASE_FORMAT.into()) {
        format1::migrate(&mut case);
    }
    renamed::migrate(&mut case);
    serde_json::from_value(case).map_err(de::Error::custom)
}

/// Formats a case as the text of its file, without its secrets and the user's home directory.
pub fn render(stored: &StoredCase) -> String {
    let json = serde_json::to_string_pretty(stored).expect("a case is plain data");
    crate::inert::inert_json(&home::hidden_in_json(&masked_json(&json))) + "\n"
}

/// Writes a case atomically.
///
/// # Errors
/// Returns the error of the file system.
pub fn write(path: &Path, stored: &StoredCase) -> io::Result<()> {
    if let Some(directory) = path.parent() {
        fs::create_dir_all(directory)?;
    }
    file::write(path, &render(stored))
}

/// Returns the default path for the case of a failure.
pub fn path(directory: &Path, failure: &Failure) -> PathBuf {
    named_path(directory, failure, failure.file_number())
}

/// Returns the path for a case with another number than its seed. The variants of a sweep share their seed.
pub(crate) fn named_path(directory: &Path, failure: &Failure, name: u64) -> PathBuf {
    directory.join(&failure.stored.case.scenario).join(format!("{}-{name:016x}.json", failure.finding.property()))
}

/// Writes the report of a failure beside its case, and returns that file. Errors are ignored, because a replay prints the report again.
pub(crate) fn write_report(case: &Path, report: &FailureReport) -> Option<PathBuf> {
    let text = home::abbreviated(&masked(&format!("{report:#}\n")));
    Some(case.with_extension("txt")).filter(|path| !Form::Story.would_destroy(path) && fs::write(path, text).is_ok())
}

/// Returns the case of a failure with its origin. An earlier date and finder of the same signature are kept.
pub(crate) fn with_origin(failure: &Failure, by: &str) -> StoredCase {
    let mut stored = (*failure.stored).clone();
    // The case would outlive its pattern, and excuse similar failures that do not match.
    if failure.accepted.is_some() {
        stored.expect = Expect::Pass;
    }
    let earlier = stored.found.take().filter(|found| found.signature == failure.finding.signature);
    let (date, by) = match earlier {
        Some(found) if found.by.is_empty() => (found.date, by.to_owned()),
        Some(found) => (found.date, found.by),
        None => (wall::today(), by.to_owned()),
    };
    stored.found = Some(Found {
        signature: failure.finding.signature.clone(),
        identity: crate::triage::words::storable(failure.finding.identity()),
        causes: failure.finding.causes.clone(),
        digest: failure.digest.to_string(),
        event: failure.finding.event,
        commit: commit(),
        rustc: RUSTC.into(),
        date,
        by,
    });
    stored
}

/// Whether two unshrunk cases have recorded the same failed run.
pub(crate) fn is_same_run(one: &StoredCase, other: &StoredCase) -> bool {
    let [one, other] = [one, other].map(|stored| {
        let found = stored.found.as_ref().filter(|_| stored.shrunk.is_none())?;
        Some((stored.case.seed, &stored.case.plan, &found.signature, &found.identity, &found.digest))
    });
    one.is_some() && one == other
}

/// Describes a stored case that should pass and fails. It is a regression if the commit has changed.
pub(crate) fn history(stored: &StoredCase) -> String {
    const UNFIXED: &str = "a stored case, which passes once its bug is fixed";
    let Some(found) = &stored.found else { return UNFIXED.into() };
    let now = commit();
    let known = [&now, &found.commit].iter().all(|commit| **commit != UNKNOWN);
    let state = if known && now != found.commit { "REGRESSION: this case should pass" } else { UNFIXED };
    format!("{state}; {}", origin(found))
}

/// Describes a new failure equal to that of a stored case. `found` is the origin of the new one.
pub(crate) fn same_failure(found: Option<&str>, earlier: &Earlier) -> String {
    let found = found.map_or(String::new(), |found| format!("{found}; "));
    let known = earlier.finding.as_ref().map_or(String::new(), |finding| format!(", which is known: {finding}"));
    format!("{found}same failure as this stored case, {}{known}", origin(&earlier.found))
}

/// The origin of an earlier case.
pub(crate) struct Earlier {
    pub(crate) found: Found,
    /// The document of a known failure.
    pub(crate) finding: Option<String>,
}

impl Earlier {
    /// Returns `None` for a case without a recorded origin.
    fn of(stored: StoredCase) -> Option<Earlier> {
        let finding = stored.expect.finding().map(str::to_owned);
        Some(Earlier { found: stored.found?, finding })
    }
}

/// For example `found on 2026-11-24 by fuzz`.
fn origin(found: &Found) -> String {
    let Found { date, by, .. } = found;
    if by.is_empty() { format!("found on {date}") } else { format!("found on {date} by {by}") }
}

/// The version of the compiler.
pub(crate) const RUSTC: &str = env!("CAMPAIGN_RUSTC");

/// The name for an unknown commit.
pub(crate) const UNKNOWN: &str = "unknown";

/// Returns the current commit, or [`UNKNOWN`].
pub(crate) fn commit() -> String {
    let output = Command::new("git").args(["rev-parse", "HEAD"]).output().ok();
    let text = output.filter(|output| output.status.success()).and_then(|output| String::from_utf8(output.stdout).ok());
    text.map(|text| text.trim().to_owned()).filter(|commit| !commit.is_empty()).unwrap_or_else(|| UNKNOWN.into())
}

/// Returns the stored cases of a scenario, sorted by name. A missing directory is an empty corpus.
///
/// # Errors
/// Returns the error of the file system.
pub fn list(directory: &Path, scenario: &str) -> io::Result<Vec<PathBuf>> {
    let entries = match fs::read_dir(directory.join(scenario)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?,
    };
    let mut paths = Vec::new();
    for entry in entries {
        let path = entry?.path();
        if path.extension().is_some_and(|extension| extension == "json") && !path.ends_with(GAPS) {
            paths.push(path);
        }
    }
    paths.sort();
    Ok(paths)
}

/// Returns the stored cases of all scenarios, sorted by path.
///
/// # Errors
/// Returns the error of the file system.
pub fn list_all(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = list(directory, "")?;
    if directory.is_dir() {
        for entry in fs::read_dir(directory)? {
            let path = entry?.path();
            if path.is_dir() {
                let is_incident = |case: &PathBuf| {
                    case.parent().is_some_and(|it| it.ends_with(INCIDENTS))
                        && read(case)
                            .is_ok_and(|stored| !case.parent().is_some_and(|it| it.ends_with(&stored.case.scenario)))
                };
                paths.extend(list_all(&path)?.into_iter().filter(|case| !is_incident(case)));
            }
        }
    }
    paths.sort();
    Ok(paths)
}
