//! The complete log of the storage, as if never compacted, and its changes as facts.

use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::storage::StorageOp;
use oracle::consensus::{Entry, LogFact, prefix};
use sim::content_hash;

use super::command::Command;

/// The complete log, and the promise.
///
/// The mirror draws no conclusions. For example, the storage receives a snapshot through index 7 with only two
/// commands. The other five entries then become [holes](Slot::Hole) here, and the checkers find them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Mirror {
    slots: Vec<Slot>,
    compacted: usize,
    term: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Slot {
    Command(u64),
    /// An entry of unknown content: the storage claims a longer log than it was given.
    Hole,
}

impl Mirror {
    /// Returns the entries, from index 1 on.
    pub(crate) fn entries(&self) -> impl Iterator<Item = Entry> {
        (1..).zip(&self.slots).map(|(index, slot)| entry(index, *slot))
    }

    /// Applies one operation, and adds the resulting facts.
    pub(crate) fn apply<const S: bool>(&mut self, operation: &StorageOp<Command<S>>, facts: &mut Vec<LogFact>) {
        match operation {
            StorageOp::AppendEntry(command) => self.replace(self.slots.len(), &slots([command.0]), facts),
            StorageOp::AppendEntries(commands) => self.replace(self.slots.len(), &slots(names(commands)), facts),
            StorageOp::AppendOnPrefix(from, commands) => self.replace(*from, &slots(names(commands)), facts),
            StorageOp::SetCompactedIdx(index) => {
                self.compacted = *index;
                if !S {
                    // The user has applied the trimmed entries, and keeps the resulting state.
                    let kept = self.entries().take(*index).map(|entry| entry.payload);
                    facts.push(LogFact::Snapshotted { index: *index as u64, prefix: prefix(kept) });
                }
            }
            StorageOp::SetSnapshot(Some(snapshot)) => self.snapshot(&snapshot.0, facts),
            StorageOp::SetPromise(ballot) => {
                // The crate sets the stored promise again at every start.
                let term = term(*ballot);
                if term != self.term {
                    self.term = term;
                    facts.push(LogFact::Entered { term });
                }
            }
            StorageOp::SetDecidedIndex(_)
            | StorageOp::SetAcceptedRound(_)
            | StorageOp::Trim(_)
            | StorageOp::SetStopsign(_)
            | StorageOp::SetSnapshot(None) => {}
        }
    }

    /// Replaces the compacted entries by a snapshot. Later entries stay.
    fn snapshot(&mut self, names: &[u64], facts: &mut Vec<LogFact>) {
        let prefix = prefix(names.iter().map(content_hash));
        facts.push(LogFact::Snapshotted { index: self.compacted as u64, prefix });
        let mut slots = slots(names.iter().copied());
        slots.resize(self.compacted, Slot::Hole);
        slots.extend(self.slots.get(self.compacted..).unwrap_or_default());
        self.replace(0, &slots, facts);
    }

    /// Replaces the log from offset `from` on. Equal entries at the front stay.
    fn replace(&mut self, from: usize, slots: &[Slot], facts: &mut Vec<LogFact>) {
        let holes = from.saturating_sub(self.slots.len());
        let new: Vec<Slot> = std::iter::repeat_n(Slot::Hole, holes).chain(slots.iter().copied()).collect();
        let from = from - holes;
        let same = self.slots[from..].iter().zip(&new).take_while(|(old, new)| old == new).count();
        let (kept, new) = (from + same, &new[same..]);
        if kept < self.slots.len() {
            self.slots.truncate(kept);
            let from = kept as u64 + 1;
            facts.extend([LogFact::Truncated { from }, LogFact::DurablyTruncated { from }]);
        }
        for slot in new {
            self.slots.push(*slot);
            let entry = entry(self.slots.len() as u64, *slot);
            facts.extend([LogFact::Appended(entry), LogFact::Durable(entry)]);
        }
    }
}

fn names<const S: bool>(commands: &[Command<S>]) -> impl Iterator<Item = u64> {
    commands.iter().map(|command| command.0)
}

fn slots(names: impl IntoIterator<Item = u64>) -> Vec<Slot> {
    names.into_iter().map(Slot::Command).collect()
}

/// Returns the entry of a command, as used in facts.
pub(crate) fn applied(index: u64, name: u64) -> Entry {
    entry(index, Slot::Command(name))
}

fn entry(index: u64, slot: Slot) -> Entry {
    let payload = match slot {
        Slot::Command(name) => content_hash(&name),
        Slot::Hole => content_hash("a hole"),
    };
    Entry { index, term: 0, payload }
}

/// Returns a ballot as a readable number with the same order: ballot 7 of n2 with priority 3 is 7003002.
pub(crate) fn term(ballot: Ballot) -> u64 {
    let (priority, pid) = (u64::from(ballot.priority), ballot.pid);
    assert!(priority < 1_000 && pid < 1_000, "{ballot:?}");
    u64::from(ballot.n) * 1_000_000 + priority * 1_000 + pid
}

#[cfg(test)]
mod tests {
    use super::super::command::Snapshot;
    use super::*;

    fn commands(names: &[u64]) -> Vec<Command<true>> {
        names.iter().copied().map(Command::new).collect()
    }

    fn facts_of(mirror: &mut Mirror, operation: &StorageOp<Command<true>>) -> Vec<String> {
        let mut facts = Vec::new();
        mirror.apply(operation, &mut facts);
        facts.iter().map(|fact| format!("{} {}", sim::Fact::label(fact), sim::Fact::subject(fact) & 0xff)).collect()
    }

    #[test]
    fn ballot_numbers_keep_the_order_of_ballots() {
        let ballots = [Ballot::default(), Ballot::with(1, 1, 0, 5), Ballot::with(1, 1, 2, 1), Ballot::with(1, 2, 0, 3)];
        assert!(ballots.is_sorted());
        assert_eq!(ballots.map(term), [0, 1_000_005, 1_002_001, 2_000_003]);
    }

    #[test]
    fn rewrite_keeps_equal_entries_and_removes_the_others() {
        let mut mirror = Mirror::default();
        facts_of(&mut mirror, &StorageOp::AppendEntries(commands(&[1, 2, 3])));
        let same = facts_of(&mut mirror, &StorageOp::AppendOnPrefix(1, commands(&[2, 3])));
        assert_eq!(same, [] as [&str; 0]);
        let other = facts_of(&mut mirror, &StorageOp::AppendOnPrefix(1, commands(&[2, 4])));
        assert_eq!(other, ["truncated 3", "durably_truncated 3", "appended 3", "durable 3"]);
        let shorter = facts_of(&mut mirror, &StorageOp::AppendOnPrefix(1, commands(&[2])));
        assert_eq!(shorter, ["truncated 3", "durably_truncated 3"]);
    }

    #[test]
    fn gaps_and_short_snapshots_leave_holes() {
        let mut mirror = Mirror::default();
        let appended = facts_of(&mut mirror, &StorageOp::AppendOnPrefix(1, commands(&[2, 3])));
        assert_eq!(appended.len(), 6);
        assert_eq!(mirror.slots, [Slot::Hole, Slot::Command(2), Slot::Command(3)]);
        // A hole keeps its place. Without it, later entries would be applied at wrong indices.
        assert_eq!(mirror.entries().map(|entry| entry.index).collect::<Vec<_>>(), [1, 2, 3]);
        facts_of(&mut mirror, &StorageOp::SetCompactedIdx(2));
        facts_of(&mut mirror, &StorageOp::SetSnapshot(Some(Snapshot::new(vec![1, 2]))));
        assert_eq!(mirror.slots, [1, 2, 3].map(Slot::Command));
        let same = facts_of(&mut mirror, &StorageOp::SetSnapshot(Some(Snapshot::new(vec![1, 2]))));
        assert_eq!(same, ["snapshotted 2"]);
        facts_of(&mut mirror, &StorageOp::SetSnapshot(Some(Snapshot::new(vec![1]))));
        assert_eq!(mirror.slots, [Slot::Command(1), Slot::Hole, Slot::Command(3)]);
    }
}
