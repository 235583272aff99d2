//! A log has no gap, and its terms never fall (dissertation §3.6.1, `log` and `currentTerm`).

use sim::{Checker, Flaw, Judgement, NodeId, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{Entry, LogFact, Replicated, log_fact};
use crate::consensus::model::terms::Terms;

/// In a log, each entry has the next index and at least the term of the entry before. No entry has a later
/// term than its node. This applies to the log in memory and to the log read at a boot.
#[derive(Clone, Debug, Default)]
pub struct LogOrder {
    nodes: ByNode<Log>,
}

#[derive(Clone, Debug, Default)]
struct Log {
    entries: Terms,
    /// The last addition.
    added: Option<Witness>,
    /// The node's term.
    term: u64,
}

impl<P: Replicated> Checker<P> for LogOrder {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let node = observed.node;
        if observed.is_boot() {
            // A boot reports the term after all entries. Until then, entries of any term are allowed.
            *self.nodes.get_mut(node) = Log { term: u64::MAX, ..Log::default() };
        }
        match log_fact(observed) {
            Some(LogFact::Entered { term }) => self.nodes.get_mut(node).term = *term,
            Some(LogFact::Recovered(entry) | LogFact::Appended(entry)) => {
                return self.nodes.get_mut(node).append(node, entry, observed.witness(entry.subject()));
            }
            Some(LogFact::Truncated { from }) => {
                _ = self.nodes.get_mut(node).entries.truncate(*from);
            }
            Some(LogFact::Restarted { term, .. }) => {
                return self.nodes.get_mut(node).restart(node, *term, observed.witness(*term));
            }
            _ => {}
        }
        Judgement::Irrelevant
    }
}

impl Log {
    fn append(&mut self, node: NodeId, entry: &Entry, here: Witness) -> Judgement {
        let (last, last_term) = self.last();
        self.entries.append(entry);
        let added = self.added.replace(here);
        let holds = entry.index == last + 1 && last_term <= entry.term && entry.term <= self.term;
        Judgement::holds_if(holds, || {
            let explanation = match last {
                _ if entry.index == last + 1 && entry.term >= last_term => {
                    format!("{node} added {entry} to its log, but was still in term {}", self.term)
                }
                0 => format!("{node} added {entry} to its empty log, expected entry 1"),
                _ => format!("{node} added {entry} to its log directly after entry {last} of term {last_term}"),
            };
            Flaw { explanation, witnesses: added.into_iter().chain([here]).collect() }
        })
    }

    fn restart(&mut self, node: NodeId, term: u64, here: Witness) -> Judgement {
        self.term = term;
        let (last, last_term) = self.last();
        Judgement::holds_if(last_term <= term, || Flaw {
            explanation: format!(
                "{node} restarted in term {term}, but its log ends with entry {last} of term {last_term}"
            ),
            witnesses: self.added.into_iter().chain([here]).collect(),
        })
    }

    /// The last index and its term.
    fn last(&self) -> (u64, u64) {
        let last = self.entries.last();
        (last, self.entries.at(last).unwrap_or(0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn a_log_may_continue_after_a_truncation_and_a_restart() {
        let history = "n1 enters 4
            n1 appends 1/1 a
            n1 appends 3/2 b
            n1 truncates 2
            n1 appends 2/2 c
            n1 appends 4/3 d
            n1 crashes
            n1 boots
            n1 recovered 1/1 a
            n1 recovered 2/2 c
            n1 restarted 2
            n1 enters 5
            n1 appends 5/3 e";
        accepts(LogOrder::default(), history);
    }

    #[test]
    fn a_gap_a_repeated_index_and_a_lower_term_are_refused() {
        let history = "n1 enters 3\nn1 appends 3/1 a\nn1 appends 3/3 b";
        refuses(LogOrder::default(), history, "n1 added entry 3 of term 3 to its log directly after entry 1 of term 3");
        let history = "n1 enters 3\nn1 appends 3/1 a\nn1 appends 3/1 a";
        refuses(LogOrder::default(), history, "n1 added entry 1 of term 3 to its log directly after entry 1 of term 3");
        refuses(
            LogOrder::default(),
            "n1 enters 3\nn1 appends 3/2 a",
            "n1 added entry 2 of term 3 to its empty log, expected entry 1",
        );
        let history = "n1 boots\nn1 recovered 3/1 a\nn1 recovered 2/2 b";
        refuses(LogOrder::default(), history, "n1 added entry 2 of term 2 to its log directly after entry 1 of term 3");
    }

    #[test]
    fn an_entry_of_a_later_term_than_its_node_is_refused() {
        let history = "n1 enters 3\nn1 appends 4/1 a";
        refuses(LogOrder::default(), history, "n1 added entry 1 of term 4 to its log, but was still in term 3");
        let history = "n1 boots\nn1 recovered 4/1 a\nn1 restarted 3";
        refuses(LogOrder::default(), history, "n1 restarted in term 3, but its log ends with entry 1 of term 4");
    }
}
