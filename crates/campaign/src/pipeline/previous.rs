//! The file of `--previous`.

use std::cmp::Ordering;
use std::io;
use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::history::History;
use crate::corpus::format1;
use crate::corpus::renamed;
use crate::environment::file::{self, FileError};
use crate::points::SweptPoint;
use crate::secrets::restored_json;

/// The format number of new reports, and the newest readable one.
pub(crate) const REPORT_FORMAT: u32 = 2;

#[derive(Deserialize)]
struct Header {
    format: u32,
}

/// The parts of the last report that concern the next campaign.
#[derive(Default, Deserialize)]
pub(crate) struct Previous {
    scenarios: Vec<Scenario>,
    stored_cases: Vec<Stored>,
    /// Whether it had an older format. A case that has failed there may pass only because the rules have changed.
    #[serde(default)]
    pub(crate) is_migrated: bool,
}

#[derive(Deserialize)]
struct Scenario {
    name: String,
    failures: Vec<Failure>,
    histories: Vec<History>,
    #[serde(default)]
    incidents: Vec<Incident>,
    sweep: Option<Sweep>,
}

#[derive(Deserialize)]
struct Sweep {
    points: Vec<SweptPoint>,
}

#[derive(Deserialize)]
struct Incident {
    key: String,
}

#[derive(Deserialize)]
struct Stored {
    scenario: String,
    failure: Option<Failure>,
}

#[derive(Deserialize)]
struct Failure {
    case: Option<PathBuf>,
    first_seen: String,
    #[serde(default)]
    triggers: Vec<Failure>,
}

impl Previous {
    pub(crate) fn read(path: &Path) -> Result<Previous, FileError> {
        let refuse = |problem: String| FileError::new(path, io::Error::other(problem));
        let text = file::read(path, file::REPORT_MAX_MIB).map_err(|error| FileError::new(path, error))?;
        let broken = |error| refuse(format!("expected the file of `fuzz --json` or `merge --json`: {error}"));
        let text = restored_json(&text);
        let Header { format } = serde_json::from_slice(text.as_bytes()).map_err(broken)?;
        let previous: Previous = match format.cmp(&REPORT_FORMAT) {
            Ordering::Equal if !renamed::is_needed_in(&text) => {
                serde_json::from_slice(text.as_bytes()).map_err(broken)?
            }
            Ordering::Less | Ordering::Equal => {
                let mut report = serde_json::from_slice(text.as_bytes()).map_err(broken)?;
                if format < REPORT_FORMAT {
                    format1::report::migrate(&mut report);
                }
                renamed::migrate(&mut report);
                serde_json::from_value(report).map_err(broken)?
            }
            Ordering::Greater => {
                return Err(refuse(format!("format {format} is too new: expected at most {REPORT_FORMAT}")));
            }
        };
        for History { case: stored, .. } in previous.scenarios.iter().flat_map(|scenario| &scenario.histories) {
            if let Some(reason) = stored.case.oversize() {
                return Err(refuse(format!("the case of seed {}: {reason}", stored.case.seed)));
            }
        }
        Ok(previous)
    }

    /// Keeps only the sweeps. The merge compares the findings of a shard with the last campaign.
    #[cfg(feature = "cli")]
    pub(crate) fn without_findings(self) -> Previous {
        let bare = |Scenario { name, sweep, .. }| Scenario {
            name,
            sweep,
            failures: Vec::new(),
            histories: Vec::new(),
            incidents: Vec::new(),
        };
        Previous { scenarios: self.scenarios.into_iter().map(bare).collect(), ..Previous::default() }
    }

    pub(crate) fn histories(&self, scenario: &str) -> impl Iterator<Item = &History> {
        self.scenarios.iter().filter(move |it| it.name == scenario).flat_map(|it| &it.histories)
    }

    pub(crate) fn swept_points(&self, scenario: &str) -> &[SweptPoint] {
        let sweep = self.scenarios.iter().find(|it| it.name == scenario).and_then(|it| it.sweep.as_ref());
        sweep.map_or(&[], |sweep| &sweep.points)
    }

    pub(crate) fn has_incident(&self, scenario: &str, key: &str) -> bool {
        self.scenarios.iter().filter(|it| it.name == scenario).flat_map(|it| &it.incidents).any(|it| it.key == key)
    }

    /// Returns the range in which the failure of this case was new, if the case failed in the last campaign. It may have been in another folder.
    pub(crate) fn first_seen(&self, scenario: &str, case: &Path) -> Option<&str> {
        let fresh = self.scenarios.iter().filter(|it| it.name == scenario).flat_map(|it| &it.failures);
        let fresh = fresh.flat_map(|failure| failure.triggers.iter().chain([failure]));
        let stored = self.stored_cases.iter().filter(|it| it.scenario == scenario).filter_map(|it| it.failure.as_ref());
        let has_case =
            |failure: &&Failure| failure.case.as_ref().is_some_and(|old| old.file_name() == case.file_name());
        stored.chain(fresh).find(has_case).map(|failure| failure.first_seen.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_released_report_opens_with_all_its_histories() {
        for (folder, name, count) in [
            ("", "canary", 1),
            ("42ff58bf/counter", "lossy", 2),
            ("51900de0/counter", "operated", 1),
            ("b6068290/redis", "redis", 2),
            ("2b1b3309/suite", "visits", 1),
            ("605ddbae/suite", "notes", 1),
            ("ff8a4bd4/writes", "s", 0),
            ("ff8a4bd4/flaky", "tests", 1),
        ] {
            let path = format!("{}/../../tests/released/{folder}/report.json", env!("CARGO_MANIFEST_DIR"));
            let previous = Previous::read(path.as_ref()).unwrap_or_else(|error| panic!("{error}"));
            assert_eq!(previous.histories(name).filter(|history| history.is_migrated).count(), count, "{folder}");
        }
    }
}
