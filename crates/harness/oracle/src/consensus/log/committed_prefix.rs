//! The committed logs of two nodes never differ, and committed entries stay (Raft §5.3, §5.4).

use sim::{Checker, Fact, Flaw, Judgement, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{Entry, LogFact, Replicated, log_fact};

/// All nodes commit the same entry at an index, and no incarnation removes an entry that it considered
/// committed.
///
/// A later incarnation may remove such an entry. This loses nothing, because its node was not part of the quorum:
///
/// 1. n2 has entry 2 of term 2 on disk. n3 lacks it. n4 and n5 elect n3 in term 3, then n3 is partitioned.
/// 2. n1 is elected in term 4. It commits entry 2, together with an entry of its own, on the disks of n4 and n5. n2 learns
///    of the commit, and crashes before it has stored term 4.
/// 3. n2 restarts in term 2. Only now the append of n3 arrives, so n2 enters term 3 and removes entry 2.
///
/// This checker only compares claims with each other: two different claims cannot both be right. `commit_rule` and
/// `acked_is_durable` verify each claim.
#[derive(Clone, Debug, Default)]
pub struct CommittedPrefix {
    nodes: ByNode<Node>,
    /// The first committed entry at each index.
    committed: Vec<(Entry, Witness)>,
}

/// The current incarnation of a node.
#[derive(Clone, Debug, Default)]
struct Node {
    /// Its log in memory.
    log: Vec<Entry>,
    /// The number of entries already compared with `committed`.
    compared: usize,
    /// The highest commit index, and its first use.
    claim: Option<(u64, Witness)>,
}

impl<P: Replicated> Checker<P> for CommittedPrefix {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        if observed.is_boot() {
            let node = self.nodes.get_mut(observed.node);
            node.log.clear();
            (node.compared, node.claim) = (0, None);
        }
        let Some(fact) = log_fact(observed) else { return Judgement::Irrelevant };
        match fact {
            LogFact::Recovered(entry) | LogFact::Appended(entry) => self.nodes.get_mut(observed.node).append(*entry),
            LogFact::Truncated { from } => {
                return self.nodes.get_mut(observed.node).truncate(*from, observed.witness(fact.subject()));
            }
            LogFact::Committed { index } => {
                let node = self.nodes.get_mut(observed.node);
                return node.commit(*index, &mut self.committed, observed.witness(fact.subject()));
            }
            _ => {}
        }
        Judgement::Irrelevant
    }
}

impl Node {
    fn append(&mut self, entry: Entry) {
        // `log_order` reports an entry with a wrong index.
        if entry.index == self.log.len() as u64 + 1 {
            self.log.push(entry);
        }
    }

    fn truncate(&mut self, from: u64, here: Witness) -> Judgement {
        self.log.truncate(usize::try_from(from.saturating_sub(1)).unwrap_or(usize::MAX));
        let Some((through, since)) = self.claim else { return Judgement::Irrelevant };
        Judgement::holds_if(from > through, || Flaw {
            explanation: format!(
                "{} removed entry {from} and all later ones from its log, but had set its commit index to {through} at {}",
                here.node, since.time
            ),
            witnesses: vec![since, here],
        })
    }

    /// Compares each newly committed entry with the first one committed at its index. `commit_bounds` reports a commit index
    /// beyond the log.
    fn commit(&mut self, index: u64, committed: &mut Vec<(Entry, Witness)>, here: Witness) -> Judgement {
        if self.claim.is_none_or(|(furthest, _)| furthest < index) {
            self.claim = Some((index, here));
        }
        let through = usize::try_from(index).unwrap_or(usize::MAX).min(self.log.len());
        while self.compared < through {
            let own = self.log[self.compared];
            if committed.len() == self.compared {
                committed.push((own, here));
            }
            let (first, there) = committed[self.compared];
            if first != own {
                return Judgement::Violated(Box::new(flaw(own, here, first, there)));
            }
            self.compared += 1;
        }
        Judgement::Holds
    }
}

fn flaw(own: Entry, here: Witness, other: Entry, there: Witness) -> Flaw {
    let another = if own.term == other.term { "another " } else { "" };
    Flaw {
        explanation: format!(
            "{} committed {own}, but {} had committed {another}{other} at {}",
            here.node, there.node, there.time
        ),
        witnesses: vec![there, here],
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn uncommitted_entries_may_be_removed() {
        let history = "n1 n2 appends 1/1 a
            n1 n2 appends 1/2 b
            n2 appends 1/3 c
            n1 commits 2
            n2 commits 1
            n2 truncates 3
            n2 appends 2/3 d
            n2 commits 3
            n1 crashes
            n1 boots
            n1 recovered 1/1 a
            n1 recovered 1/2 b
            n1 truncates 2
            n1 appends 1/2 b
            n1 commits 1";
        accepts(CommittedPrefix::default(), history);
    }

    #[test]
    fn a_different_committed_entry_is_refused_even_after_a_crash() {
        let history = "n1 n2 n3 appends 1/1 a
            n1 appends 1/2 b
            n1 commits 2
            n1 crashes
            n2 n3 appends 2/2 c
            n2 n3 appends 2/3 d
            n2 commits 1
            n2 commits 3";
        let other = "n2 committed entry 2 of term 2, but n1 had committed entry 2 of term 1 at 0.003s";
        refuses(CommittedPrefix::default(), history, other);
        let history = "n1 appends 1/1 a\nn1 commits 1\nn2 appends 1/1 b\nn2 commits 1";
        let another = "n2 committed entry 1 of term 1, but n1 had committed another entry 1 of term 1 at 0.002s";
        refuses(CommittedPrefix::default(), history, another);
    }

    #[test]
    fn the_removal_of_a_committed_entry_is_refused() {
        let history = "n1 appends 1/1 a\nn1 appends 1/2 b\nn1 commits 2\nn1 truncates 2";
        let removed = "n1 removed entry 2 and all later ones from its log, but had set its commit index to 2 at 0.003s";
        refuses(CommittedPrefix::default(), history, removed);
        let lowered_first = history.replace("n1 truncates", "n1 commits 1\nn1 truncates");
        refuses(CommittedPrefix::default(), &lowered_first, removed);
    }
}
