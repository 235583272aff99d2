//! The file of `--previous`.

use std::path::{Path, PathBuf};

use serde::Deserialize;

use super::Error;
use super::history::History;
use crate::environment::file;
use crate::secrets::restored_json;
use crate::sweep::SweptPoint;

/// The parts of the last report that concern the next campaign.
#[derive(Default, Deserialize)]
pub(crate) struct Previous {
    scenarios: Vec<Scenario>,
    stored_cases: Vec<Stored>,
}

#[derive(Deserialize)]
struct Scenario {
    name: String,
    failures: Vec<Failure>,
    histories: Vec<History>,
    /// The reports of the releases lack them.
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
    /// The reports of the releases lack them.
    #[serde(default)]
    triggers: Vec<Failure>,
}

impl Previous {
    pub(crate) fn read(path: &Path) -> Result<Previous, Error> {
        let refuse = |problem: String| Error::Content { path: path.to_owned(), problem };
        let text = file::read(path, file::REPORT_MAX_MIB).map_err(|error| Error::io(path, error))?;
        let previous: Previous = serde_json::from_slice(restored_json(&text).as_bytes())
            .map_err(|error| refuse(format!("expected the file of `fuzz --json` or `merge --json`: {error}")))?;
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
        Previous { scenarios: self.scenarios.into_iter().map(bare).collect(), stored_cases: Vec::new() }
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
