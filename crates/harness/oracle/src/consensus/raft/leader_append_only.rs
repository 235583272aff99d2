//! A leader only appends to its log (Raft figure 3, leader append-only).

use sim::{Checker, Flaw, Judgement, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};
use crate::consensus::model::end::End;

/// A leader removes no entries from its log, and adds only entries of its own term at the end. Its leadership
/// lasts until it is deposed or crashes.
#[derive(Clone, Debug, Default)]
pub struct LeaderAppendOnly {
    nodes: ByNode<State>,
}

#[derive(Clone, Debug, Default)]
struct State {
    leads: Option<(u64, Witness)>,
    end: End,
}

impl<P: Replicated> Checker<P> for LeaderAppendOnly {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let node = observed.node;
        if observed.is_boot() {
            *self.nodes.get_mut(node) = State::default();
        }
        let Some(fact) = log_fact(observed) else { return Judgement::Irrelevant };
        match *fact {
            LogFact::Elected { term } => self.nodes.get_mut(node).leads = Some((term, observed.witness(term))),
            LogFact::Deposed { .. } => self.nodes.get_mut(node).leads = None,
            LogFact::Recovered(entry) => self.nodes.get_mut(node).end.append(&entry),
            LogFact::Appended(entry) => {
                let state = self.nodes.get_mut(node);
                let expected = state.end.next();
                state.end.append(&entry);
                let Some((term, elected)) = state.leads else { return Judgement::Irrelevant };
                return Judgement::holds_if(entry.index == expected && entry.term == term, || Flaw {
                    explanation: format!(
                        "{node}, the leader of term {term}, appended {entry}, expected entry {expected} of term {term}"
                    ),
                    witnesses: vec![elected, observed.witness(entry.subject())],
                });
            }
            LogFact::Truncated { from } => {
                let state = self.nodes.get_mut(node);
                let last = state.end.last();
                state.end.truncate(from);
                let Some((term, elected)) = state.leads else { return Judgement::Irrelevant };
                let at = elected.time;
                return Judgement::Violated(Box::new(Flaw {
                    explanation: format!(
                        "{node}, the leader of term {term} since {at}, removed entries {from} to {last}: a leader may only append"
                    ),
                    witnesses: vec![elected, observed.witness(sim::Fact::subject(fact))],
                }));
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
    fn a_leader_may_append_and_a_follower_may_truncate() {
        let history = "n1 boots
            n1 recovered 1/1 a
            n1 elected 2
            n1 appends 2/2 b
            n1 deposed 2
            n1 truncates 2
            n1 appends 3/2 c";
        accepts(LeaderAppendOnly::default(), history);
    }

    #[test]
    fn a_truncation_beyond_the_end_has_no_effect() {
        let history = "n1 appends 1/1 a\nn1 truncates 9\nn1 elected 2\nn1 appends 2/2 b";
        accepts(LeaderAppendOnly::default(), history);
    }

    #[test]
    fn a_leader_that_removes_entries_is_refused() {
        let history = "n1 elected 2\nn1 appends 2/1 a\nn1 truncates 1";
        let removed = "n1, the leader of term 2 since 0.001s, removed entries 1 to 1: a leader may only append";
        refuses(LeaderAppendOnly::default(), history, removed);
    }

    #[test]
    fn a_leader_that_appends_another_term_or_index_is_refused() {
        let foreign = "n1, the leader of term 2, appended entry 1 of term 1, expected entry 1 of term 2";
        refuses(LeaderAppendOnly::default(), "n1 elected 2\nn1 appends 1/1 a", foreign);
        let gap = "n1, the leader of term 2, appended entry 3 of term 2, expected entry 1 of term 2";
        refuses(LeaderAppendOnly::default(), "n1 elected 2\nn1 appends 2/3 a", gap);
    }

    #[test]
    fn a_crash_ends_leadership() {
        let history = "n1 elected 2
            n1 appends 2/1 a
            n1 crashes
            n1 boots
            n1 recovered 2/1 a
            n1 truncates 1
            n1 elected 4
            n1 appends 4/1 b";
        accepts(LeaderAppendOnly::default(), history);
    }
}
