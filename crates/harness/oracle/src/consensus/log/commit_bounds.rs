//! A node's commit index only grows, between its last applied index and the end of its log (Raft figure 2, `commitIndex`,
//! `lastApplied`).

use sim::{Checker, Fact, Flaw, Judgement, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};
use crate::consensus::model::end::End;

/// Within an incarnation, the commit index never falls and never exceeds the log. No entry beyond it is
/// applied.
///
/// `committed_prefix` checks the opposite case: a log truncated below the commit index.
#[derive(Clone, Debug, Default)]
pub struct CommitBounds {
    nodes: ByNode<State>,
}

#[derive(Clone, Debug, Default)]
struct State {
    end: End,
    commit_index: u64,
    /// The last change of the commit index.
    since: Option<Witness>,
}

impl<P: Replicated> Checker<P> for CommitBounds {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let node = observed.node;
        if observed.is_boot() {
            *self.nodes.get_mut(node) = State::default();
        }
        let Some(fact) = log_fact(observed) else { return Judgement::Irrelevant };
        match fact {
            LogFact::Recovered(entry) | LogFact::Appended(entry) => self.nodes.get_mut(node).end.append(entry),
            LogFact::Truncated { from } => self.nodes.get_mut(node).end.truncate(*from),
            LogFact::Committed { index } => {
                return self.nodes.get_mut(node).commit(*index, observed.witness(fact.subject()));
            }
            LogFact::Applied(entry) => {
                let State { commit_index, since, .. } = *self.nodes.get_mut(node);
                return Judgement::holds_if(entry.index <= commit_index, || Flaw {
                    explanation: format!("{node} applied {entry}, but its commit index is {commit_index}"),
                    witnesses: since.into_iter().chain([observed.witness(fact.subject())]).collect(),
                });
            }
            _ => {}
        }
        Judgement::Irrelevant
    }
}

impl State {
    fn commit(&mut self, index: u64, here: Witness) -> Judgement {
        let (before, since) = (std::mem::replace(&mut self.commit_index, index), self.since.replace(here));
        Judgement::holds_if(before <= index && index <= self.end.last(), || Flaw {
            explanation: format!(
                "{} set its commit index to {index}, but {}",
                here.node,
                match since {
                    Some(since) if index < before => format!("had set it to {before} at {}", since.time),
                    _ => format!("its log ends at entry {}", self.end.last()),
                }
            ),
            witnesses: since.into_iter().chain([here]).collect(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn the_commit_index_may_start_again_after_a_restart() {
        let history = "n1 appends 1/1 a
            n1 appends 1/2 b
            n1 commits 2
            n1 applies 1/1 a
            n1 applies 1/2 b
            n1 crashes
            n1 boots
            n1 recovered 1/1 a
            n1 recovered 1/2 b
            n1 commits 1
            n1 applies 1/1 a";
        accepts(CommitBounds::default(), history);
    }

    #[test]
    fn a_lower_commit_index_is_refused() {
        let history = "n1 appends 1/1 a\nn1 appends 1/2 b\nn1 commits 2\nn1 commits 1";
        let back = "n1 set its commit index to 1, but had set it to 2 at 0.003s";
        refuses(CommitBounds::default(), history, back);
    }

    #[test]
    fn a_commit_index_beyond_the_log_is_refused() {
        let history = "n1 appends 1/1 a\nn1 appends 1/2 b\nn1 truncates 2\nn1 commits 2";
        let beyond = "n1 set its commit index to 2, but its log ends at entry 1";
        refuses(CommitBounds::default(), history, beyond);
        let truncated_beyond_its_end = "n1 appends 1/1 a\nn1 truncates 5\nn1 commits 2";
        refuses(CommitBounds::default(), truncated_beyond_its_end, beyond);
        let gap = "n1 appends 1/1 a\nn1 appends 1/3 c\nn1 commits 2";
        refuses(CommitBounds::default(), gap, beyond);
    }

    #[test]
    fn an_entry_applied_beyond_the_commit_index_is_refused() {
        let history = "n1 appends 1/1 a\nn1 appends 1/2 b\nn1 commits 1\nn1 applies 1/2 b";
        let early = "n1 applied entry 2 of term 1, but its commit index is 1";
        refuses(CommitBounds::default(), history, early);
    }
}
