//! With PreVote and CheckQuorum, a minority cannot depose a leader (dissertation §4.2.3, §9.6).
//!
//! The pre-votes of followers are not judged, because they depend on the time since the last heartbeat, by the follower's clock.

use std::collections::BTreeMap;

use sim::{Case, Checker, Fact, Flaw, Judgement, NodeId, Observed};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};
use crate::consensus::voters::Nodes;

/// A node stands for election only with the pre-votes of a quorum, or at the request of its leader. A
/// leader grants no pre-vote.
///
/// All nodes of the case must be voters, and must use both PreVote and CheckQuorum.
#[derive(Clone, Debug, Default)]
pub struct NoDisruption {
    voters: Nodes,
    /// The term that each node leads.
    leads: ByNode<Option<u64>>,
    /// The nodes that allow each candidate to stand for a term.
    support: BTreeMap<(u64, NodeId), Nodes>,
}

impl<P: Replicated> Checker<P> for NoDisruption {
    fn begin(&mut self, case: &Case) {
        self.voters = case.nodes.iter().copied().collect();
    }

    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let Some(fact) = log_fact(observed) else { return Judgement::Irrelevant };
        let node = observed.node;
        let flaw = |explanation| Flaw { explanation, witnesses: vec![observed.witness(fact.subject())] };
        match *fact {
            LogFact::Elected { term } => *self.leads.get_mut(node) = Some(term),
            LogFact::Deposed { .. } | LogFact::Restarted { .. } => *self.leads.get_mut(node) = None,
            LogFact::Nominated { term, candidate } => _ = self.support.insert((term, candidate), self.voters),
            LogFact::PreVoted { term, candidate } => {
                self.support.entry((term, candidate)).or_default().insert(node);
                let explain = || flaw(format!("{node} leads, but grants {candidate} a pre-vote for term {term}"));
                return Judgement::holds_if(self.leads.get_mut(node).is_none(), explain);
            }
            LogFact::Cast { term, candidate } if candidate == node => {
                let support = self.support.entry((term, node)).or_default();
                support.insert(node);
                let needed = self.voters.majority();
                return Judgement::holds_if(support.len() >= needed, || {
                    flaw(format!(
                        "{node} stands for term {term} with too few pre-votes (needed: {needed}, found: {support:?})"
                    ))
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
    fn candidate_needs_pre_votes_or_a_request_of_its_leader() {
        accepts(NoDisruption::default(), "n2 pre-votes 2 n3\nn3 casts 2 n3");
        accepts(NoDisruption::default(), "n1 elected 1\nn1 nominates 2 n3\nn3 casts 2 n3");
        let flaw = "n3 stands for term 3 with too few pre-votes (needed: 2, found: [n3])";
        refuses(NoDisruption::default(), "n2 pre-votes 2 n3\nn3 casts 3 n3", flaw);
    }

    #[test]
    fn leader_grants_no_pre_vote() {
        accepts(NoDisruption::default(), "n1 elected 1\nn1 deposed 1\nn1 pre-votes 2 n3");
        let flaw = "n1 leads, but grants n3 a pre-vote for term 2";
        refuses(NoDisruption::default(), "n1 elected 1\nn1 pre-votes 2 n3", flaw);
    }
}
