//! A leader has the votes of a quorum (Raft §5.2).

use std::collections::BTreeMap;

use sim::{Flaw, Judgement, NodeId, Observed, Witness};

use crate::consensus::fact::{LogFact, Replicated, log_fact};
use crate::consensus::model::Cluster;
use crate::consensus::rule::Rule;
use crate::consensus::voters::Nodes;

/// An elected node has the votes of a quorum of different voters in that term, according to its own log.
///
/// Only votes reported by the voters count. A leader that counts a repeated vote twice is detected at its election,
/// long before the term gets a second leader.
#[derive(Clone, Debug, Default)]
pub(crate) struct VoteQuorum {
    /// The votes for each term and candidate.
    votes: BTreeMap<(u64, NodeId), Vec<Witness>>,
}

impl Rule for VoteQuorum {
    const NAME: &str = "vote_quorum";

    #[inline(always)]
    fn judge<P: Replicated>(&mut self, cluster: &Cluster, observed: &Observed<'_, P>) -> Judgement {
        match log_fact(observed) {
            Some(LogFact::Voted { term, candidate }) => {
                let votes = self.votes.entry((*term, *candidate)).or_default();
                if !votes.iter().any(|vote| vote.node == observed.node) {
                    votes.push(observed.witness(*term));
                }
                Judgement::Irrelevant
            }
            Some(LogFact::Elected { term }) => {
                let leader = observed.node;
                let votes = self.votes.get(&(*term, leader)).map_or(&[][..], Vec::as_slice);
                let found: Nodes = votes.iter().map(|vote| vote.node).collect();
                let without_majority = cluster.configurations.in_force(leader).without_majority(found);
                Judgement::holds_if(without_majority.is_none(), || {
                    let group = without_majority.unwrap_or_default();
                    Flaw {
                        explanation: format!(
                            "{leader} was elected in term {term} without a quorum (needed: {} of {} votes, found: {:?})",
                            group.majority(),
                            group.len(),
                            group.common(found)
                        ),
                        witnesses: votes.iter().copied().chain([observed.witness(*term)]).collect(),
                    }
                })
            }
            _ => Judgement::Irrelevant,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, alone, refuses};

    #[test]
    fn two_of_three_votes_are_a_quorum() {
        accepts(alone::<VoteQuorum>(), "n1 voted 2 n1\nn3 voted 2 n1\nn1 elected 2");
    }

    #[test]
    fn repeated_votes_and_votes_of_other_terms_do_not_count() {
        let history = "n1 n1 voted 2 n1
            n3 voted 1 n1
            n3 voted 2 n3
            n1 elected 2";
        refuses(
            alone::<VoteQuorum>(),
            history,
            "n1 was elected in term 2 without a quorum (needed: 2 of 3 votes, found: [n1])",
        );
    }

    #[test]
    fn votes_of_other_nodes_than_the_voters_do_not_count() {
        let history = "n1 n4 voted 2 n1\nn1 elected 2";
        refuses(
            alone::<VoteQuorum>(),
            history,
            "n1 was elected in term 2 without a quorum (needed: 2 of 3 votes, found: [n1])",
        );
    }

    /// n1 is the only voter according to its own log, but not according to the log of n2.
    #[test]
    fn the_log_of_a_candidate_names_its_voters() {
        let history = "n1 configures 1/1 n1\nn1 appends 1/1 a\nn1 voted 2 n1\nn1 elected 2";
        accepts(alone::<VoteQuorum>(), history);
        let none = "n1 was elected in term 3 without a quorum (needed: 2 of 3 votes, found: [n1])";
        let undone = format!("{history}\nn1 truncates 1\nn1 voted 3 n1\nn1 elected 3");
        refuses(alone::<VoteQuorum>(), &undone, none);
    }

    #[test]
    fn both_groups_of_voters_are_needed_during_a_change() {
        let history = "n1 configures 1/1 n1 and n2 n3\nn1 appends 1/1 a\nn1 n2 n3 voted 2 n1\nn1 elected 2";
        accepts(alone::<VoteQuorum>(), history);
        let one = "n1 was elected in term 2 without a quorum (needed: 2 of 2 votes, found: [n2])";
        refuses(alone::<VoteQuorum>(), &history.replace("n1 n2 n3 voted", "n1 n2 voted"), one);
    }
}
