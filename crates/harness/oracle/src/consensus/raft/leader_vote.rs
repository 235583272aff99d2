//! A leader votes for itself, and for nobody else in its term (Raft §5.2).

use sim::{Checker, Flaw, Judgement, NodeId, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};

/// An elected node has voted for itself in that term, and votes for nobody else in it.
///
/// The leader's memory must contain the vote too. A leader without it would vote for the next candidate that asks.
#[derive(Clone, Debug, Default)]
pub struct LeaderVote {
    nodes: ByNode<State>,
}

#[derive(Clone, Debug, Default)]
struct State {
    /// The last vote in memory, with its term.
    cast: Option<(u64, NodeId)>,
    /// The last term with this node as leader.
    led: Option<(u64, Witness)>,
}

impl<P: Replicated> Checker<P> for LeaderVote {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let node = observed.node;
        match log_fact(observed) {
            Some(LogFact::Restarted { term, voted_for }) => {
                self.nodes.get_mut(node).cast = voted_for.map(|candidate| (*term, candidate));
                Judgement::Irrelevant
            }
            Some(LogFact::Elected { term }) => {
                let state = self.nodes.get_mut(node);
                state.led = Some((*term, observed.witness(*term)));
                let vote = state.cast.filter(|(cast_in, _)| cast_in == term).map(|(_, candidate)| candidate);
                Judgement::holds_if(vote == Some(node), || Flaw {
                    explanation: match vote {
                        Some(other) => format!("{node} was elected in term {term}, but voted for {other} in that term"),
                        None => format!("{node} was elected in term {term}, but has no vote of its own in that term"),
                    },
                    witnesses: vec![observed.witness(*term)],
                })
            }
            Some(LogFact::Cast { term, candidate }) => {
                let state = self.nodes.get_mut(node);
                state.cast = Some((*term, *candidate));
                state.judge(*term, *candidate, observed.witness(*term))
            }
            Some(LogFact::Voted { term, candidate }) => {
                self.nodes.get_mut(node).judge(*term, *candidate, observed.witness(*term))
            }
            _ => Judgement::Irrelevant,
        }
    }
}

impl State {
    fn judge(&self, term: u64, candidate: NodeId, here: Witness) -> Judgement {
        let Some((_, elected)) = self.led.filter(|(led, _)| *led == term) else { return Judgement::Irrelevant };
        let leader = here.node;
        Judgement::holds_if(candidate == leader, || Flaw {
            explanation: format!(
                "{leader} voted for {candidate} in term {term}, but was elected in that term itself at {}",
                elected.time
            ),
            witnesses: vec![elected, here],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn a_leader_may_vote_for_others_in_a_later_term() {
        let history = "n1 casts 3 n1
            n1 elected 3
            n1 voted 3 n1
            n1 deposed 3
            n1 casts 4 n2
            n1 voted 4 n2
            n1 crashes
            n1 boots
            n1 restarted 4 n2
            n1 casts 5 n1
            n1 elected 5";
        accepts(LeaderVote::default(), history);
    }

    #[test]
    fn a_leader_without_its_own_vote_is_refused() {
        let none = "n1 was elected in term 3, but has no vote of its own in that term";
        refuses(LeaderVote::default(), "n1 casts 2 n1\nn1 elected 3", none);
        refuses(LeaderVote::default(), "n1 casts 3 n1\nn1 boots\nn1 restarted 3\nn1 elected 3", none);
        let other = "n1 was elected in term 3, but voted for n2 in that term";
        refuses(LeaderVote::default(), "n1 casts 3 n2\nn1 elected 3", other);
    }

    #[test]
    fn a_vote_for_another_node_is_refused_even_after_the_leader_was_deposed() {
        let granted = "n1 voted for n2 in term 3, but was elected in that term itself at 0.002s";
        refuses(LeaderVote::default(), "n1 casts 3 n1\nn1 elected 3\nn1 voted 3 n2", granted);
        refuses(LeaderVote::default(), "n1 casts 3 n1\nn1 elected 3\nn1 deposed 3\nn1 casts 3 n2", granted);
    }
}
