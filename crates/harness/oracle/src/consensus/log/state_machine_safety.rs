//! All nodes apply the same entries, without gaps (Raft figure 3, state machine safety).

use sim::{Checker, Flaw, Judgement, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{Entry, LogFact, Replicated, log_fact};

/// All nodes apply the same entry at an index, and each incarnation applies 1, 2, 3, … without a gap.
#[derive(Clone, Debug, Default)]
pub struct StateMachineSafety {
    /// The first applied entry at each index.
    entries: Vec<(Entry, Witness)>,
    /// The last index applied by the current incarnation of each node.
    applied: ByNode<(u64, Option<Witness>)>,
}

impl<P: Replicated> Checker<P> for StateMachineSafety {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        if observed.is_boot() {
            *self.applied.get_mut(observed.node) = (0, None);
        }
        let Some(LogFact::Applied(entry)) = log_fact(observed) else { return Judgement::Irrelevant };
        let here = observed.witness(entry.subject());
        let applied = self.applied.get_mut(observed.node);
        let (before, last) = *applied;
        if entry.index != before + 1 {
            let explanation = format!("{} applied {entry}, expected entry {}", here.node, before + 1);
            let witnesses = last.into_iter().chain([here]).collect();
            return Judgement::Violated(Box::new(Flaw { explanation, witnesses }));
        }
        *applied = (entry.index, Some(here));
        // No node skips an index, so a new one always follows the last.
        if self.entries.len() as u64 == before {
            self.entries.push((*entry, here));
        }
        let (first, there) = self.entries[before as usize];
        Judgement::holds_if(first == *entry, || Flaw {
            explanation: format!(
                "{} applied {entry}, but {} had applied {} at {}",
                here.node,
                there.node,
                if first.term == entry.term { format!("another {first}") } else { first.to_string() },
                there.time
            ),
            witnesses: vec![there, here],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn each_incarnation_may_apply_the_same_entries_again() {
        let history = "n1 n2 applies 1/1 a\nn1 applies 3/2 b\nn1 crashes\nn1 boots\nn1 applies 1/1 a\nn1 applies 3/2 b";
        accepts(StateMachineSafety::default(), history);
    }

    #[test]
    fn a_different_entry_at_an_index_is_refused() {
        let history = "n1 applies 1/1 a\nn2 applies 2/1 a";
        let other = "n2 applied entry 1 of term 2, but n1 had applied entry 1 of term 1 at 0.001s";
        refuses(StateMachineSafety::default(), history, other);
        let payload = "n2 applied entry 1 of term 1, but n1 had applied another entry 1 of term 1 at 0.001s";
        refuses(StateMachineSafety::default(), "n1 applies 1/1 a\nn2 applies 1/1 b", payload);
    }

    #[test]
    fn a_gap_and_a_repeated_index_are_refused() {
        let history = "n1 applies 1/1 a\nn1 applies 1/3 c";
        refuses(StateMachineSafety::default(), history, "n1 applied entry 3 of term 1, expected entry 2");
        let history = "n1 applies 1/1 a\nn1 applies 1/1 a";
        refuses(StateMachineSafety::default(), history, "n1 applied entry 1 of term 1, expected entry 2");
    }
}
