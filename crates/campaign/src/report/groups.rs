//! Groups the failures of servers by their causes.
//!
//! An error names a cause. Failures without one are told apart by their faults, of which a seed has many:
//!
//! 1. Three runs lose a message. They have a restart and a pause, a restart and a partition, and only a pause.
//! 2. The third run proves that a pause is enough. That explains the first run too.
//! 3. The second run needs another cause, so there are two groups, and not three.

use std::cmp::Reverse;

use super::{Failed, Report};
use crate::run::cause::{Cause, Class, Suspects};
use crate::run::{Failure, FailureKey};
use crate::sorting::sort_by_key;

/// The most groups of one property that get a case. The seeds of further ones count for the first.
pub(crate) const GROUPS_MAX: usize = 8;

/// The most different failures of one property that a report keeps until it groups them. An error can have a random word.
const KEPT_MAX: usize = 64;

/// The failures with one cause.
pub(crate) struct CauseGroup {
    /// The cheapest one, with the hits of all.
    pub(crate) failed: Failed,
    /// What separates it from other groups without an error, such as `restart at SET key`.
    pub(crate) fault: Option<String>,
}

impl Report {
    /// Adds a failure of `hits` seeds. Call this in the order of the indexes.
    pub(crate) fn take_failure(&mut self, failure: Failure, index: u64, hits: u64) {
        let (key, suspects) = (FailureKey::of(&failure), failure.suspects());
        let new = Failed { seed: failure.seed(), failure, index, hits };
        let is_same = |known: &Failed| FailureKey::of(&known.failure) == key && known.failure.suspects() == suspects;
        if let Some(known) = self.failures.iter_mut().find(|known| is_same(known)) {
            let hits = known.hits + hits;
            if key.has_cause() && new.failure.cost() < known.failure.cost() {
                *known = new;
            }
            known.hits = hits;
            return;
        }
        let rivals = self.failures.iter_mut().filter(|known| compete(&known.failure, &new.failure));
        match &mut rivals.collect::<Vec<_>>()[..] {
            rivals if rivals.len() >= KEPT_MAX => rivals[0].hits += hits,
            _ => self.failures.push(new),
        }
    }

    /// Returns the groups, in the order of their seeds. Each accepted failure and each one of a state machine is a group of its own.
    pub(crate) fn groups(&self) -> Vec<CauseGroup> {
        let mut groups = Vec::new();
        let mut rest: Vec<_> = self.failures.iter().map(|failed| (FailureKey::of(&failed.failure), failed)).collect();
        while let Some(key) = rest.first().map(|(key, _)| key.clone()) {
            groups.extend(by_faults(rest.extract_if(.., |(own, _)| *own == key).map(|(_, failed)| failed).collect()));
        }
        sort_by_key(&mut groups, |group| (Reverse(group.failed.hits), group.failed.index));
        let mut kept: Vec<CauseGroup> = Vec::new();
        for group in groups {
            let rivals = kept.iter_mut().filter(|it| compete(&it.failed.failure, &group.failed.failure));
            match &mut rivals.collect::<Vec<_>>()[..] {
                rivals if rivals.len() >= GROUPS_MAX => rivals[0].failed.hits += group.failed.hits,
                _ => kept.push(group),
            }
        }
        sort_by_key(&mut kept, |group| group.failed.index);
        kept
    }
}

/// Whether two failures count against the same bound.
fn compete(one: &Failure, other: &Failure) -> bool {
    one.signature == other.signature
        && [one, other].iter().all(|it| Cause::of(&it.stored.case).is_some() && it.accepted().is_none())
}

/// Divides the failures with one key.
fn by_faults(failures: Vec<&Failed>) -> Vec<CauseGroup> {
    let mut rest: Vec<(Suspects, &Failed)> =
        failures.into_iter().map(|failed| (failed.failure.suspects().unwrap_or_default(), failed)).collect();
    // A failure without a fault explains all others.
    if rest.iter().any(|(suspects, _)| suspects.classes.is_empty()) {
        return vec![joined(&rest, None)];
    }
    let mut groups = Vec::new();
    while let Some(class) = likeliest(&rest) {
        let mut members: Vec<_> = rest.extract_if(.., |(suspects, _)| suspects.classes.contains(&class)).collect();
        // If a fault at a random time shows the failure, its point does not matter.
        if members.iter().any(|(suspects, _)| suspects.point.is_none()) {
            groups.push(joined(&members, Some(class.to_string())));
            continue;
        }
        while let Some(point) = members.first().and_then(|(suspects, _)| suspects.point.clone()) {
            let at_point: Vec<_> = members.extract_if(.., |(it, _)| it.point.as_ref() == Some(&point)).collect();
            groups.push(joined(&at_point, Some(format!("{class} at {point}"))));
        }
    }
    groups
}

/// Returns the class that explains most failures. One that has been enough on its own comes first.
fn likeliest(failures: &[(Suspects, &Failed)]) -> Option<Class> {
    let with = |class: Class| failures.iter().filter(move |(suspects, _)| suspects.classes.contains(&class));
    let is_enough = |class| with(class).any(|(suspects, _)| suspects.classes.len() == 1);
    let hits = |class| with(class).map(|(_, failed)| failed.hits).sum::<u64>();
    let all = failures.iter().flat_map(|(suspects, _)| suspects.classes.iter().copied());
    all.max_by_key(|class| (is_enough(*class), hits(*class), Reverse(*class)))
}

/// A failure with further classes of fault may have the cause of another group, so it is a worse example than a costly one.
fn joined(members: &[(Suspects, &Failed)], fault: Option<String>) -> CauseGroup {
    let best = members.iter().min_by_key(|(suspects, it)| (suspects.classes.len(), it.failure.cost(), it.index));
    let (_, best) = best.expect("a group has a member");
    CauseGroup { failed: Failed { hits: members.iter().map(|(_, it)| it.hits).sum(), ..(*best).clone() }, fault }
}
