//! A read includes everything that was applied before it (dissertation §6.4).

use std::collections::BTreeMap;

use sim::{Checker, Fact, Flaw, Judgement, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{Entry, LogFact, Replicated, log_fact};

/// When a node answers a read from its state machine, it has applied at least the entries that any node
/// had applied when the read arrived.
///
/// A deposed leader that still answers is detected at its first such read, even if the entries it lacks do not concern
/// the client.
#[derive(Clone, Debug, Default)]
pub struct ReadFloor {
    /// The last index applied by any node, and the first event that applied it.
    last: u64,
    witness: Option<Witness>,
    nodes: ByNode<Node>,
}

#[derive(Clone, Debug, Default)]
struct Node {
    applied: u64,
    /// The unanswered reads, each with the last index applied by any node at its arrival.
    reads: BTreeMap<u64, (u64, Option<Witness>)>,
}

impl<P: Replicated> Checker<P> for ReadFloor {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let node = self.nodes.get_mut(observed.node);
        if observed.is_boot() {
            *node = Node::default();
        }
        match log_fact(observed) {
            Some(fact @ LogFact::Applied(Entry { index, .. })) => {
                node.applied = *index;
                if *index > self.last {
                    (self.last, self.witness) = (*index, Some(observed.witness(fact.subject())));
                }
            }
            Some(LogFact::ReadAsked { read }) => _ = node.reads.insert(*read, (self.last, self.witness)),
            Some(fact @ LogFact::ReadServed { read }) => {
                let (floor, witness) = node.reads.remove(read).unwrap_or_default();
                let applied = node.applied;
                return Judgement::holds_if(applied >= floor, || Flaw {
                    explanation: format!(
                        "{} answers read {read} after entry {applied}, but entry {floor} was applied before the read arrived",
                        observed.node
                    ),
                    witnesses: witness.into_iter().chain([observed.witness(fact.subject())]).collect(),
                });
            }
            _ => {}
        }
        Judgement::Irrelevant
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn only_entries_applied_before_the_read_are_needed() {
        let history = "n2 applies 1/1 a\nn1 applies 1/1 a\nn1 asked 1\nn2 applies 1/2 b\nn1 serves 1";
        accepts(ReadFloor::default(), history);
        let late = "n1 answers read 2 after entry 1, but entry 2 was applied before the read arrived";
        refuses(ReadFloor::default(), &format!("{history}\nn1 asked 2\nn1 serves 2"), late);
    }

    #[test]
    fn restarted_node_has_applied_nothing() {
        let history = "n1 applies 1/1 a\nn1 boots\nn1 asked 1\nn1 serves 1";
        let late = "n1 answers read 1 after entry 0, but entry 1 was applied before the read arrived";
        refuses(ReadFloor::default(), history, late);
    }
}
