//! The reviews of the survivors, from `tests/survivors.toml`.

use std::path::Path;
use std::{fs, io};

use serde::Deserialize;

/// The path of the reviews, relative to the root of the workspace.
const PATH: &str = "tests/survivors.toml";

/// The reviews of the repository.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(in super::super) struct Reviews {
    #[serde(default)]
    survivor: Vec<Review>,
}

/// The review of one survivor.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Review {
    /// The name of the change.
    change: String,
    pub(super) verdict: Verdict,
    pub(super) reason: String,
    /// A test that fails with the change.
    pub(super) guard: Option<String>,
}

/// The effect of a survivor.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Verdict {
    /// No caller can tell the difference.
    Equivalent,
    /// The change costs time or memory, but breaks no promise.
    Slower,
    /// No scenario needs the changed behaviour.
    Unused,
    /// Campaigns should find it.
    Gap,
}

impl Reviews {
    /// Reads the reviews of the workspace at `root`. A workspace without the file has none.
    ///
    /// # Errors
    /// Returns one line with the reason if the file is invalid.
    pub(in super::super) fn read(root: &Path) -> Result<Reviews, String> {
        match fs::read_to_string(root.join(PATH)) {
            Ok(text) => toml::from_str(&text).map_err(|error| format!("{PATH}: {}", error.message())),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Reviews::default()),
            Err(error) => Err(format!("{PATH}: {error}")),
        }
    }

    /// Whether this change needs no further test.
    pub(in super::super) fn excuse(&self, change: &str) -> bool {
        self.of(change).is_some_and(|review| review.verdict != Verdict::Gap || review.guard.is_some())
    }

    /// Returns the review of a change.
    pub(super) fn of(&self, change: &str) -> Option<&Review> {
        self.survivor.iter().find(|review| review.change == change)
    }
}
