//! A snapshot replaces committed entries, and no others (Raft §7).
//!
//! The bound is the commit index and not the applied one, because a follower applies a snapshot only once it is durable.

use sim::{Checker, Fact, Flaw, Judgement, Observed};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};
use crate::consensus::model::end::End;

/// A snapshot lies between the previous one and the commit index. The node removes only
/// entries that the snapshot covers, and keeps the later ones. If the snapshot has replaced its log, it keeps none.
#[derive(Clone, Debug, Default)]
pub struct CompactionBounds {
    nodes: ByNode<Node>,
}

#[derive(Clone, Debug, Default)]
struct Node {
    log: End,
    committed: u64,
    snapshot: u64,
}

impl<P: Replicated> Checker<P> for CompactionBounds {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let id = observed.node;
        match log_fact(observed) {
            Some(LogFact::Recovered(entry) | LogFact::Appended(entry)) => self.nodes.get_mut(id).log.append(entry),
            Some(LogFact::Truncated { from }) => self.nodes.get_mut(id).log.truncate(*from),
            Some(LogFact::Committed { index }) => self.nodes.get_mut(id).committed = *index,
            Some(fact @ LogFact::Compacted { snapshot, removed, last }) => {
                let problem = self.nodes.get_mut(id).compact(*snapshot, *removed, *last);
                return Judgement::holds_if(problem.is_none(), || Flaw {
                    explanation: format!(
                        "{id} has a snapshot through entry {snapshot}, but {}",
                        problem.unwrap_or_default()
                    ),
                    witnesses: vec![observed.witness(fact.subject())],
                });
            }
            None if observed.is_boot() => *self.nodes.get_mut(id) = Node::default(),
            _ => {}
        }
        Judgement::Irrelevant
    }
}

impl Node {
    /// Records a snapshot, and returns its problem.
    fn compact(&mut self, snapshot: u64, removed: u64, last: u64) -> Option<String> {
        let previous = std::mem::replace(&mut self.snapshot, snapshot);
        if snapshot < previous {
            Some(format!("its previous one reached entry {previous}"))
        } else if snapshot > self.committed {
            Some(format!("its commit index is {}", self.committed))
        } else if removed > snapshot {
            Some(format!("it removed the entries through {removed}"))
        } else if !(self.log.last()..=self.log.last().max(snapshot)).contains(&last) {
            Some(format!("its log now ends at entry {last}, expected entry {}", self.log.last().max(snapshot)))
        } else {
            None
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    const LOG: &str = "n1 appends 1/1 a\nn1 appends 1/2 b\nn1 appends 1/3 c\nn1 commits 2";

    #[test]
    fn node_may_keep_entries_that_its_snapshot_covers() {
        accepts(CompactionBounds::default(), &format!("{LOG}\nn1 compacts 1 0 3\nn1 compacts 2 2 3"));
    }

    #[test]
    fn snapshot_outside_of_its_bounds_is_refused() {
        for (lines, flaw) in [
            ("n1 compacts 2 0 3\nn1 compacts 1 0 3", "1, but its previous one reached entry 2"),
            ("n1 compacts 3 0 3", "3, but its commit index is 2"),
            ("n1 compacts 1 2 3", "1, but it removed the entries through 2"),
            ("n1 compacts 2 2 2", "2, but its log now ends at entry 2, expected entry 3"),
            ("n1 truncates 3\nn1 compacts 2 2 3", "2, but its log now ends at entry 3, expected entry 2"),
        ] {
            let flaw = format!("n1 has a snapshot through entry {flaw}");
            refuses(CompactionBounds::default(), &format!("{LOG}\n{lines}"), &flaw);
        }
    }
}
