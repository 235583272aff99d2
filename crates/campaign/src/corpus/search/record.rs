//! The progress of the search for one case, which a file keeps between commands.
//!
//! A record holds while the case and the digest of its run stay the same. A bug can return in code that this run does not reach, so only
//! campaigns rely on a record: their fresh seeds test that code anyway.

use std::fs;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use sim::{Hex, Outcome, content_hash};

use super::{PassedCase, outside_of_corpus};
use crate::environment::{Place, file};

#[derive(Serialize, Deserialize)]
pub(super) struct Record {
    #[serde(skip)]
    path: PathBuf,
    key: Hex,
    /// The variations that have run without the failure.
    pub(super) variations: u64,
    pub(super) is_complete: bool,
}

/// Returns the field of a stored case that records a complete search for all machines: the first 12 digits of the digest.
pub(crate) fn accepted_digest(outcome: &Outcome) -> String {
    format!("{:012x}", outcome.digest.as_u64() >> 16)
}

impl Record {
    /// Returns the record of a search that has not begun.
    pub(super) fn new(place: &Place, passed: &PassedCase<'_>) -> Record {
        let PassedCase { stored, outcome, .. } = passed;
        let path = outside_of_corpus(&place.scratch, &stored.case, &passed.path, "searched");
        let key = content_hash(&(stored.case.clone().with_learned(outcome), &stored.found, outcome.digest.as_u64()));
        Record { path, key: Hex(key), variations: 0, is_complete: false }
    }

    /// Returns the record of the earlier searches, or `None` if one of them was complete.
    pub(super) fn read(place: &Place, passed: &PassedCase<'_>) -> Option<Record> {
        if passed.stored.accepted_digest == Some(accepted_digest(&passed.outcome)) {
            return None;
        }
        let new = Record::new(place, passed);
        let earlier = fs::read(&new.path).ok().and_then(|text| serde_json::from_slice::<Record>(&text).ok());
        match earlier.filter(|earlier| earlier.key == new.key) {
            Some(earlier) => (!earlier.is_complete).then_some(Record { path: new.path, ..earlier }),
            None => Some(new),
        }
    }

    /// Errors are ignored, because they only cost time.
    pub(super) fn write(&self) {
        _ = self.path.parent().map(fs::create_dir_all);
        _ = file::write(&self.path, &serde_json::to_string(self).expect("a record is plain data"));
    }
}
