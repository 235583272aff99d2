//! The committed entries, derived from the disks and not from any node's claim.

use std::collections::{BTreeMap, VecDeque};

use sim::{Event, NodeId, Observed, ProcessEvent, Witness};

use super::chain::{ByPosition, Chain, Link};
use super::configurations::Configurations;
use crate::consensus::fact::{Entry, LogFact, Replicated, log_fact};
use crate::consensus::voters::Nodes;

/// The committed part of the log.
///
/// An entry is committed as soon as a quorum of voters has it on disk, and each of them received it in the entry's own
/// term. Such a voter gives its next vote in a later term, and compares the candidate's log with its own, which
/// includes the entry. All earlier entries are committed too.
///
/// If the voters change, several configurations may decide about an entry. `through` needs a quorum in one of them, and
/// `terms` in each.
///
/// A quorum of disks alone is not enough. Voters that received the entry in a later term can be outvoted by a log that
/// ends in a term between the two (Raft figure 8).
#[derive(Clone, Debug, Default)]
pub(crate) struct Commitment {
    nodes: Vec<Node>,
    /// For each entry, the nodes that have it on disk and received it in its own term.
    support: ByPosition<Nodes>,
    /// The last committed entry of each term.
    terms: BTreeMap<u64, Committed>,
    /// The last index that a leader may consider committed.
    through: u64,
    /// The latest term of such an entry.
    latest_term: u64,
}

/// A committed entry.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Committed {
    pub(crate) index: u64,
    pub(crate) prefix: u64,
    /// The event that completed its quorum.
    pub(crate) witness: Witness,
}

#[derive(Clone, Debug)]
struct Node {
    id: NodeId,
    term: u64,
    /// The change to that term.
    entered: Option<Witness>,
    /// The entries on its disk, in order.
    disk: Vec<Stored>,
    /// The same entries as a chain of prefix hashes.
    log: Chain,
    /// For each entry in memory and not yet on disk, in order: whether it was received in its own term.
    unsynced: VecDeque<bool>,
    /// The entries on disk before the current boot, until the boot has read the whole log.
    previous: Vec<Stored>,
}

/// An entry on disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Stored {
    link: Link,
    /// Whether the voter received it in the entry's own term.
    in_own_term: bool,
    /// The write, or the read at a boot.
    witness: Witness,
}

impl Commitment {
    /// A cluster with these nodes.
    pub(crate) fn new(nodes: &[NodeId]) -> Commitment {
        let node = |id: &NodeId| Node {
            id: *id,
            term: 0,
            entered: None,
            disk: Vec::new(),
            log: Chain::default(),
            unsynced: VecDeque::new(),
            previous: Vec::new(),
        };
        Commitment {
            nodes: nodes.iter().map(node).collect(),
            support: ByPosition::default(),
            terms: BTreeMap::new(),
            through: 0,
            latest_term: 0,
        }
    }

    /// The last committed index.
    pub(crate) fn through(&self) -> u64 {
        self.through
    }

    /// The latest term with a committed entry.
    pub(crate) fn latest_term(&self) -> u64 {
        self.latest_term
    }

    /// The last entry committed in a term before `term`.
    pub(crate) fn before(&self, term: u64) -> Option<Committed> {
        self.terms.range(..term).map(|(_, committed)| *committed).max_by_key(|committed| committed.index)
    }

    /// Returns the witnesses for the voters that received their entry at `index` after the entry's own term: the change
    /// to their current term, and the write of the entry.
    pub(crate) fn received_late(&self, index: u64) -> impl Iterator<Item = Witness> {
        let at = usize::try_from(index).unwrap_or(usize::MAX).wrapping_sub(1);
        let stored = self.nodes.iter().filter_map(move |voter| Some((voter, voter.disk.get(at)?)));
        let late = stored.filter(|(_, stored)| !stored.in_own_term);
        late.flat_map(|(voter, stored)| voter.entered.into_iter().chain([stored.witness]))
    }

    #[inline(always)]
    pub(super) fn observe<P: Replicated>(&mut self, configurations: &Configurations, observed: &Observed<'_, P>) {
        let Some(slot) = self.nodes.iter().position(|voter| voter.id == observed.node) else { return };
        let voter = &mut self.nodes[slot];
        match observed.what {
            Event::Process(ProcessEvent::Died(_)) => voter.unsynced.clear(),
            Event::Process(ProcessEvent::Booted { .. }) => voter.boot(),
            _ => {}
        }
        match log_fact(observed) {
            Some(LogFact::Entered { term }) => {
                (voter.term, voter.entered) = (*term, Some(observed.witness(*term)));
            }
            Some(LogFact::Appended(entry)) => voter.unsynced.push_back(entry.term == voter.term),
            Some(LogFact::Durable(entry)) => {
                let in_own_term = voter.unsynced.pop_front().unwrap_or(false);
                self.store(configurations, slot, entry, in_own_term, observed.witness(entry.subject()));
            }
            Some(LogFact::DurablyTruncated { from }) => self.truncate(slot, *from),
            Some(LogFact::Recovered(entry)) => voter.recover(entry, observed.witness(entry.subject())),
            Some(LogFact::Restarted { term, .. }) => self.restart(configurations, slot, *term, observed),
            Some(LogFact::Configured { .. }) => self.reconsider(configurations),
            _ => {}
        }
    }

    fn store(
        &mut self,
        configurations: &Configurations,
        slot: usize,
        entry: &Entry,
        in_own_term: bool,
        witness: Witness,
    ) {
        let voter = &mut self.nodes[slot];
        let Some(link) = voter.log.append(entry) else { return };
        voter.disk.push(Stored { link, in_own_term, witness });
        if in_own_term {
            self.add_support(configurations, slot, entry.index, link, witness);
        }
    }

    fn truncate(&mut self, slot: usize, from: u64) {
        let voter = &mut self.nodes[slot];
        voter.log.truncate(from);
        let kept = voter.log.last() as usize;
        let gone = voter.disk.split_off(kept);
        self.drop_support(slot, kept, &gone);
    }

    /// Updates the support after a boot has read the whole log. Entries lost since the last incarnation no longer
    /// count. Entries of the voter's current term do count, because it will acknowledge them like new ones.
    fn restart(
        &mut self,
        configurations: &Configurations,
        slot: usize,
        term: u64,
        observed: &Observed<'_, impl Replicated>,
    ) {
        let voter = &mut self.nodes[slot];
        voter.term = term;
        let previous = std::mem::take(&mut voter.previous);
        let same = previous.iter().zip(&voter.disk).take_while(|(previous, now)| previous.link == now.link).count();
        for (previous, now) in previous.iter().zip(&mut voter.disk).take(same) {
            now.in_own_term |= previous.in_own_term;
        }
        self.drop_support(slot, same, &previous[same..]);
        let held = self.nodes[slot].disk.len();
        let of_term = self.nodes[slot].disk.iter().rev().take_while(|stored| stored.link.term == term).count();
        for at in held - of_term..held {
            let stored = &mut self.nodes[slot].disk[at];
            stored.in_own_term = true;
            let (index, link) = (at as u64 + 1, stored.link);
            self.add_support(configurations, slot, index, link, observed.witness(term));
        }
    }

    fn add_support(&mut self, configurations: &Configurations, slot: usize, index: u64, link: Link, witness: Witness) {
        let support = self.support.get_or_insert_with(index, link.term, Nodes::default);
        support.insert(self.nodes[slot].id);
        let support = *support;
        if configurations.uncommitted(index, || link.term, support).is_none() {
            self.through = self.through.max(index);
            self.latest_term = self.latest_term.max(link.term);
        }
        if configurations.is_certain(index, support) {
            let committed = Committed { index, prefix: link.prefix, witness };
            let of_term = self.terms.entry(link.term).or_insert(committed);
            if of_term.index < index {
                *of_term = committed;
            }
        }
    }

    /// Looks for entries that a new configuration commits. It may need fewer nodes than the one before.
    fn reconsider(&mut self, configurations: &Configurations) {
        for voter in &self.nodes {
            for (stored, index) in voter.disk.iter().zip(1..).skip(self.through as usize) {
                let support = *self.support.get_or_insert_with(index, stored.link.term, Nodes::default);
                if configurations.uncommitted(index, || stored.link.term, support).is_none() {
                    self.through = self.through.max(index);
                    self.latest_term = self.latest_term.max(stored.link.term);
                }
            }
        }
    }

    /// Removes the voter's support for the entries `gone`, which followed the first `kept`.
    fn drop_support(&mut self, slot: usize, kept: usize, gone: &[Stored]) {
        let node = self.nodes[slot].id;
        for (stored, index) in gone.iter().zip(kept as u64 + 1..) {
            self.support.get_or_insert_with(index, stored.link.term, Nodes::default).remove(node);
        }
    }
}

impl Node {
    fn boot(&mut self) {
        self.unsynced.clear();
        self.log.clear();
        let read = std::mem::take(&mut self.disk);
        // If the last boot never finished, it read only a part of the log. `previous` still has all of it.
        if self.previous.is_empty() {
            self.previous = read;
        }
    }

    fn recover(&mut self, entry: &Entry, witness: Witness) {
        if let Some(link) = self.log.append(entry) {
            self.disk.push(Stored { link, in_own_term: false, witness });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::model::Cluster;
    use crate::consensus::story::{History, run};

    /// Runs a history of n1, n2 and n3. Returns the last committed index after each event.
    fn committed(history: &str) -> Vec<u64> {
        #[derive(Clone)]
        struct Watch(Cluster, Vec<u64>);
        impl sim::Checker<History> for Watch {
            fn observe(&mut self, observed: &Observed<'_, History>) -> sim::Judgement {
                self.0.observe(observed);
                self.1.push(self.0.commitment.through());
                sim::Judgement::Irrelevant
            }
        }
        let mut watch = Watch(Cluster::new(&[1, 2, 3].map(NodeId::node)), Vec::new());
        run(&mut watch, history).expect("this checker reports no violation");
        watch.1
    }

    #[test]
    fn a_quorum_of_disks_commits_an_entry() {
        assert_eq!(
            committed("n1 n2 enters 1\nn1 n2 appends 1/1 a\nn1 durable 1/1 a\nn2 durable 1/1 a").last(),
            Some(&1)
        );
        assert_eq!(committed("n1 n2 enters 1\nn1 n2 appends 1/1 a\nn1 durable 1/1 a").last(), Some(&0));
    }

    /// Raft figure 8: n2 receives the entry of term 2 in term 4, so the quorum of disks does not commit it. An entry of
    /// term 4 commits both.
    #[test]
    fn an_entry_of_an_earlier_term_is_committed_by_one_of_the_current_term() {
        let history = "n1 enters 2
            n1 appends 2/1 a
            n1 durable 2/1 a
            n1 n2 enters 4
            n2 appends 2/1 a
            n2 durable 2/1 a
            n1 n2 appends 4/2 b
            n1 durable 4/2 b
            n2 durable 4/2 b";
        assert_eq!(committed(history), [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2]);
    }

    #[test]
    fn a_voter_that_lost_the_entry_does_not_count() {
        let history = "n1 n2 n3 enters 1
            n1 n2 n3 appends 1/1 a
            n1 durable 1/1 a
            n1 crashes
            n1 boots
            n1 restarted 1
            n2 durable 1/1 a
            n3 durable 1/1 a";
        assert_eq!(committed(history)[6..], [0, 0, 0, 0, 0, 1]);
    }

    #[test]
    fn a_voter_that_lost_the_entry_does_not_count_after_an_unfinished_boot() {
        let history = "n1 n2 enters 1
            n1 n2 appends 1/1 a
            n2 durable 1/1 a
            n2 boots
            n2 boots
            n2 restarted 1
            n1 durable 1/1 a";
        assert_eq!(committed(history).last(), Some(&0));
    }

    /// The entry was never reported as durable, but survived the crash. n2 will acknowledge it.
    #[test]
    fn a_recovered_entry_of_the_current_term_counts() {
        let history = "n1 n2 enters 1
            n1 n2 appends 1/1 a
            n1 durable 1/1 a
            n2 crashes
            n2 boots
            n2 recovered 1/1 a
            n2 restarted 1";
        assert_eq!(committed(history).last(), Some(&1));
        assert_eq!(committed(&history.replace("restarted 1", "restarted 2")).last(), Some(&0));
    }

    #[test]
    fn an_entry_received_again_in_a_later_term_does_not_count() {
        let history = "n1 n2 enters 1
            n1 n2 appends 1/1 a
            n2 crashes
            n2 boots
            n2 restarted 1
            n2 enters 2
            n2 appends 1/1 a
            n1 durable 1/1 a
            n2 durable 1/1 a";
        assert_eq!(committed(history).last(), Some(&0), "n2 received it in term 2");
    }
}
