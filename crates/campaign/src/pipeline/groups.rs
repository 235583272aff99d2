//! Groups the failures that seem to have one cause, for print.
//!
//! That is a guess. So a failure keeps its case and its entry in the files, and gets a line in the report of its group.

use super::HandledFailure;
use super::likeness::Likeness;
use crate::environment::Place;
use crate::run::needs::Needs;
use crate::sorting::sort_by_key;

/// Failures with the same signature, identity, symptom and needs.
pub(crate) struct Group<'a> {
    pub(crate) first: &'a HandledFailure,
    others: Vec<&'a HandledFailure>,
}

impl<'a> Group<'a> {
    /// Returns the groups, the most ordinary one first.
    pub(crate) fn all(mut failures: Vec<&'a HandledFailure>) -> Vec<Group<'a>> {
        sort_by_key(&mut failures, |handled| (handled.is_brief, handled.needs.as_ref().map(Needs::rank)));
        let mut groups: Vec<Group<'a>> = Vec::new();
        for handled in failures {
            match groups.iter_mut().find(|group| group.takes(handled)) {
                Some(group) => group.others.push(handled),
                None => groups.push(Group { first: handled, others: Vec::new() }),
            }
        }
        groups
    }

    /// Returns the report of the first failure, with the others.
    pub(crate) fn report(&self, place: &Place) -> String {
        let mut lines = Vec::new();
        for other in &self.others {
            let case = other.path().map(|path| place.shown(path).display().to_string()).unwrap_or_default();
            let found = other.found.as_deref().unwrap_or_default();
            lines.push(("alike", format!("{case}  {found}")));
        }
        self.first.report.with_lines(&lines)
    }

    /// A failure without a file needs its own report, for the command that replays it.
    fn takes(&self, other: &HandledFailure) -> bool {
        let needs = self.first.needs.as_ref().zip(other.needs.as_ref());
        other.path().is_some()
            && Likeness::of(&self.first.failure) == Likeness::of(&other.failure)
            && (other.is_brief || needs.is_some_and(|(own, new)| own.may_be_those_of(new)))
    }
}
