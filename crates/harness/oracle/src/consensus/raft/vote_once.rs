//! A node votes only once in a term, even if it crashes (Raft figure 2, `votedFor`).

use std::collections::BTreeMap;

use sim::{Checker, Flaw, Judgement, NodeId, Observed, Witness};

use crate::consensus::fact::{LogFact, Replicated, log_fact};

/// A node gives at most one vote in a term, and still has it after a restart in that term.
#[derive(Clone, Debug, Default)]
pub struct VoteOnce {
    /// The candidate for each voter and term.
    votes: BTreeMap<(NodeId, u64), (NodeId, Witness)>,
}

impl<P: Replicated> Checker<P> for VoteOnce {
    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let voter = observed.node;
        match log_fact(observed) {
            Some(LogFact::Voted { term, candidate }) => {
                let here = (*candidate, observed.witness(*term));
                let (first, witness) = *self.votes.entry((voter, *term)).or_insert(here);
                Judgement::holds_if(first == *candidate, || Flaw {
                    explanation: format!(
                        "{voter} voted for {candidate} in term {term}, but had voted for {first} in that term at {}",
                        witness.time
                    ),
                    witnesses: vec![witness, here.1],
                })
            }
            Some(LogFact::Restarted { term, voted_for }) => {
                let Some((given, witness)) = self.votes.get(&(voter, *term)) else { return Judgement::Irrelevant };
                Judgement::holds_if(*voted_for == Some(*given), || Flaw {
                    explanation: format!(
                        "{voter} restarted in term {term} {}, but had voted for {given} in that term at {}",
                        voted_for.map_or("without a vote".to_owned(), |vote| format!("with a vote for {vote}")),
                        witness.time
                    ),
                    witnesses: vec![*witness, observed.witness(*term)],
                })
            }
            _ => Judgement::Irrelevant,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn a_vote_may_be_repeated_and_survives_a_restart() {
        let history = "n1 voted 3 n2
            n1 voted 3 n2
            n1 crashes
            n1 boots
            n1 restarted 3 n2
            n1 voted 4 n3";
        accepts(VoteOnce::default(), history);
    }

    #[test]
    fn a_second_vote_in_a_term_is_refused() {
        let twice = "n1 voted for n3 in term 3, but had voted for n2 in that term at 0.001s";
        refuses(VoteOnce::default(), "n1 voted 3 n2\nn1 voted 3 n3", twice);
    }

    #[test]
    fn a_restart_with_a_lost_or_changed_vote_is_refused() {
        let forgotten = "n1 restarted in term 3 without a vote, but had voted for n2 in that term at 0.001s";
        refuses(VoteOnce::default(), "n1 voted 3 n2\nn1 crashes\nn1 boots\nn1 restarted 3", forgotten);
        let changed = "n1 restarted in term 3 with a vote for n3, but had voted for n2 in that term at 0.001s";
        refuses(VoteOnce::default(), "n1 voted 3 n2\nn1 boots\nn1 restarted 3 n3", changed);
    }
}
