//! Counts the tests of a project's own suite that have run under faults.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

/// A suite can have any number of flaky tests.
const NOTES_MAX: usize = 16;

/// Why a failed test shows no bug.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Excuse {
    /// A broken connection, its own timeout or a response has told it of the fault.
    Told,
    /// It fails alike after an earlier test was interrupted without faults.
    Leftovers,
    /// It fails alike when only the time moves.
    Time,
    /// A stock database has lost data, as its settings allow.
    Loss,
    /// It also fails without faults.
    Flaky,
    /// A response that Squall cannot decode may have told it of the fault.
    Undecoded,
    /// Its run has an incident already, or too many failed tests for control runs.
    Unexamined,
}

/// The tests of some runs.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
pub struct TestTally {
    judged: u64,
    excused: BTreeMap<Excuse, u64>,
    /// Each of these lines stands once in the summary. The lowest ones are kept, so that the order of the runs does not matter.
    notes: BTreeSet<String>,
}

impl TestTally {
    /// Counts a test.
    pub fn count(&mut self, excuse: Option<Excuse>) {
        *excuse.map_or(&mut self.judged, |excuse| self.excused.entry(excuse).or_default()) += 1;
    }

    /// Adds a line for the summary.
    pub fn note(&mut self, line: String) {
        self.notes.insert(line);
        if self.notes.len() > NOTES_MAX {
            self.notes.pop_last();
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.judged == 0 && self.excused.is_empty()
    }

    pub(crate) fn merge(&mut self, other: TestTally) {
        self.judged += other.judged;
        for (excuse, count) in other.excused {
            *self.excused.entry(excuse).or_default() += count;
        }
        for line in other.notes {
            self.note(line);
        }
    }

    #[cfg(feature = "cli")]
    pub(crate) fn lines(&self) -> impl Iterator<Item = String> {
        let reason = |(excuse, count): (&Excuse, &u64)| {
            let words = match excuse {
                Excuse::Told => "told of the fault",
                Excuse::Leftovers => "failed by leftovers",
                Excuse::Time => "failed by time alone",
                Excuse::Loss => "failed by an allowed loss of data",
                Excuse::Flaky => "flaky",
                Excuse::Undecoded => "with undecoded responses",
                Excuse::Unexamined => "behind another failed test",
            };
            format!("{count} {words}")
        };
        let reasons = Vec::from_iter(self.excused.iter().map(reason)).join(", ");
        let reasons = if reasons.is_empty() { reasons } else { format!(" ({reasons})") };
        let (judged, excused) = (self.judged, self.excused.values().sum::<u64>());
        let counts =
            (!self.is_empty()).then(|| format!("tests under faults: {judged} judged, {excused} excused{reasons}"));
        counts.into_iter().chain(self.notes.iter().cloned())
    }
}
