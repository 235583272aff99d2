//! A snapshot contains exactly the entries applied through its index (dissertation §5.1).

use std::collections::BTreeMap;

use sim::{Checker, Flaw, Judgement, Observed, Witness, content_hash};

use crate::consensus::fact::{Entry, LogFact, Replicated, log_fact, subject};

/// The content of a snapshot is equal to the applied entries, no matter which node or method created it.
///
/// A snapshot may cover entries that no node has applied yet. It is checked as soon as one has.
#[derive(Clone, Debug, Default)]
pub struct SnapshotContent {
    /// The hash of all applied payloads through each index, with the first application of that index.
    applied: Vec<(u64, Witness)>,
    /// Snapshots beyond the applied entries.
    ahead: BTreeMap<u64, Vec<(u64, Witness)>>,
}

/// Combines applied payloads, in the order of their indices, into one hash. [`LogFact::Snapshotted`] contains it.
pub fn prefix(payloads: impl IntoIterator<Item = u64>) -> u64 {
    payloads.into_iter().fold(0, extend)
}

fn extend(prefix: u64, payload: u64) -> u64 {
    content_hash(&(prefix, payload))
}

impl<P: Replicated> Checker<P> for SnapshotContent {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        match log_fact(observed) {
            Some(LogFact::Applied(entry)) => self.apply(entry, observed.witness(entry.subject())),
            Some(LogFact::Snapshotted { index, prefix }) => {
                self.check(*index, *prefix, observed.witness(subject(*index)))
            }
            _ => Judgement::Irrelevant,
        }
    }
}

impl SnapshotContent {
    fn apply(&mut self, entry: &Entry, here: Witness) -> Judgement {
        let (through, before) = (self.applied.len() as u64, self.applied.last().map_or(0, |(prefix, _)| *prefix));
        if entry.index != through + 1 {
            return Judgement::Irrelevant;
        }
        let prefix = extend(before, entry.payload);
        self.applied.push((prefix, here));
        let waiting = self.ahead.remove(&entry.index).unwrap_or_default();
        match waiting.iter().find(|(other, _)| *other != prefix) {
            Some((_, snapshot)) => Judgement::Violated(Box::new(flaw(entry.index, *snapshot, here))),
            None if waiting.is_empty() => Judgement::Irrelevant,
            None => Judgement::Holds,
        }
    }

    fn check(&mut self, index: u64, prefix: u64, here: Witness) -> Judgement {
        let applied = usize::try_from(index.wrapping_sub(1)).ok().and_then(|at| self.applied.get(at));
        match applied {
            Some((applied, there)) => Judgement::holds_if(*applied == prefix, || flaw(index, here, *there)),
            None if index == 0 => Judgement::Irrelevant,
            None => {
                self.ahead.entry(index).or_default().push((prefix, here));
                Judgement::Irrelevant
            }
        }
    }
}

fn flaw(index: u64, snapshot: Witness, applied: Witness) -> Flaw {
    let mut witnesses = vec![snapshot, applied];
    witnesses.sort_by_key(|witness| witness.event);
    Flaw {
        explanation: format!(
            "{} has a snapshot through entry {index} since {}, but its content differs from the applied entries ({} applied \
             entry {index} at {})",
            snapshot.node, snapshot.time, applied.node, applied.time
        ),
        witnesses,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn a_snapshot_may_come_before_or_after_its_entries_are_applied() {
        let history = "n1 applies 0/1 a
            n2 snapshot 2 a b
            n1 applies 0/2 b
            n1 snapshot 1 a
            n3 snapshot 2 a b";
        accepts(SnapshotContent::default(), history);
    }

    #[test]
    fn a_snapshot_with_missing_or_different_entries_is_refused() {
        let explanation = |snapshot, applied| {
            format!(
                "n2 has a snapshot through entry 2 since {snapshot}, but its content differs from the applied entries (n1 \
                 applied entry 2 at {applied})"
            )
        };
        let missing = "n1 applies 0/1 a\nn1 applies 0/2 b\nn2 snapshot 2 b";
        refuses(SnapshotContent::default(), missing, &explanation("0.003s", "0.002s"));
        let different = "n2 snapshot 2 b a\nn1 applies 0/1 a\nn1 applies 0/2 b";
        refuses(SnapshotContent::default(), different, &explanation("0.001s", "0.003s"));
    }
}
