//! Two logs with a common entry are equal up to it (Raft figure 3, log matching).

use sim::{Checker, Flaw, Judgement, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{Entry, LogFact, Replicated, log_fact};
use crate::consensus::model::chain::{ByPosition, Chain};

/// If two logs have an entry with the same index and term, its payload and all earlier entries are equal too.
/// This applies to logs in memory and to logs read at a boot.
///
/// Each log is a chain of prefix hashes. One comparison covers all logs that ever existed.
#[derive(Clone, Debug, Default)]
pub struct LogMatching {
    logs: ByNode<Chain>,
    /// The first prefix hash for each index and term, with its witness.
    seen: ByPosition<Option<(u64, Witness)>>,
}

impl<P: Replicated> Checker<P> for LogMatching {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        if observed.is_boot() {
            self.logs.get_mut(observed.node).clear();
        }
        match log_fact(observed) {
            Some(LogFact::Truncated { from }) => {
                self.logs.get_mut(observed.node).truncate(*from);
                Judgement::Irrelevant
            }
            Some(LogFact::Recovered(entry) | LogFact::Appended(entry)) => {
                self.compare(entry, observed.witness(entry.subject()))
            }
            _ => Judgement::Irrelevant,
        }
    }
}

impl LogMatching {
    fn compare(&mut self, entry: &Entry, here: Witness) -> Judgement {
        let log = self.logs.get_mut(here.node);
        let last = log.last();
        let Some(link) = log.append(entry) else {
            let explanation = format!("{} added {entry} to its log, expected entry {}", here.node, last + 1);
            return Judgement::Violated(Box::new(Flaw { explanation, witnesses: vec![here] }));
        };
        let seen = self.seen.get_or_insert_with(entry.index, entry.term, || None);
        let (prefix, first) = *seen.get_or_insert((link.prefix, here));
        Judgement::holds_if(prefix == link.prefix, || Flaw {
            explanation: format!(
                "{} and {} both have {entry}, but their logs up to it differ ({} has it since {}, {} since {})",
                first.node, here.node, first.node, first.time, here.node, here.time
            ),
            witnesses: vec![first, here],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn logs_may_differ_if_the_terms_differ() {
        let history = "n1 n2 appends 1/1 a
            n1 appends 1/2 b
            n2 appends 2/2 c
            n1 truncates 2
            n1 appends 2/2 c
            n2 boots
            n2 recovered 1/1 a
            n2 recovered 2/2 c";
        accepts(LogMatching::default(), history);
    }

    #[test]
    fn different_payloads_for_one_index_and_term_are_refused() {
        let both = "n1 and n2 both have entry 1 of term 1, but their logs up to it differ (n1 has it since 0.001s, n2 since 0.002s)";
        refuses(LogMatching::default(), "n1 appends 1/1 a\nn2 appends 1/1 b", both);
    }

    #[test]
    fn different_entries_before_a_common_one_are_refused() {
        let history = "n1 appends 1/1 a\nn2 appends 2/1 a\nn1 appends 3/2 b\nn2 appends 3/2 b";
        let both = "n1 and n2 both have entry 2 of term 3, but their logs up to it differ (n1 has it since 0.003s, n2 since 0.004s)";
        refuses(LogMatching::default(), history, both);
    }

    #[test]
    fn a_log_with_a_gap_is_refused() {
        refuses(LogMatching::default(), "n1 appends 1/2 a", "n1 added entry 2 of term 1 to its log, expected entry 1");
    }
}
