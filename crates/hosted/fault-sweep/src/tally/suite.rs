//! Counts the tests of a project's own suite that a fault has reached.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

/// A suite can have any number of flaky tests.
const NOTES_MAX: usize = 16;

/// Why a failed test is no incident.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Excuse {
    /// A broken connection, its own timeout or a response has told it of the fault.
    Told,
    /// The traffic has shown that the program got over the fault, so its variant has ended without the result of the test.
    Noticed,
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
    /// A control run has ended without a result, or with one that proves nothing.
    Unproven,
}

impl Excuse {
    /// Whether nothing has shown the test to be right or wrong.
    fn is_undecided(self) -> bool {
        matches!(self, Excuse::Undecoded | Excuse::Unexamined | Excuse::Unproven)
    }

    fn words(self) -> &'static str {
        match self {
            Excuse::Told => "told of the fault",
            Excuse::Noticed => "ended early",
            Excuse::Leftovers => "failed by leftovers",
            Excuse::Time => "failed by time alone",
            Excuse::Loss => "failed by an allowed loss of data",
            Excuse::Flaky => "flaky",
            Excuse::Undecoded => "with undecoded responses",
            Excuse::Unexamined => "behind another failed test",
            Excuse::Unproven => "without proof",
        }
    }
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

    /// Returns the number of tests that faults have reached, if none of them has told anything about its service.
    pub(super) fn all_in_vain(&self) -> Option<u64> {
        let is_in_vain = |excuse: &Excuse| excuse.is_undecided() || *excuse == Excuse::Flaky;
        (self.judged == 0 && self.excused.keys().all(is_in_vain)).then(|| self.excused.values().sum())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.judged == 0 && self.excused.is_empty() && self.notes.is_empty()
    }

    pub(super) fn merge(&mut self, other: &TestTally) {
        self.judged += other.judged;
        for (excuse, count) in &other.excused {
            *self.excused.entry(*excuse).or_default() += count;
        }
        for line in &other.notes {
            self.note(line.clone());
        }
    }

    pub(super) fn lines(&self) -> impl Iterator<Item = String> {
        let part = |name: &str, is_undecided: bool| {
            let own = || self.excused.iter().filter(|(excuse, _)| excuse.is_undecided() == is_undecided);
            let reasons = Vec::from_iter(own().map(|(excuse, count)| format!("{count} {}", excuse.words()))).join(", ");
            let reasons = if reasons.is_empty() { reasons } else { format!(" ({reasons})") };
            format!("{} {name}{reasons}", own().map(|(_, count)| count).sum::<u64>())
        };
        let (judged, excused, undecided) = (self.judged, part("excused", false), part("undecided", true));
        let has_tests = judged > 0 || !self.excused.is_empty();
        let counts = has_tests.then(|| format!("tests under faults: {judged} judged, {excused}, {undecided}"));
        counts.into_iter().chain(self.notes.iter().cloned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_test_that_has_told_anything_makes_the_faults_worthwhile() {
        let in_vain = |last: Option<Excuse>| {
            let mut tally = TestTally::default();
            [Some(Excuse::Flaky), Some(Excuse::Undecoded), last].into_iter().for_each(|it| tally.count(it));
            tally.all_in_vain()
        };
        assert_eq!([Some(Excuse::Unproven), Some(Excuse::Told), None].map(in_vain), [Some(3), None, None]);
    }
}
