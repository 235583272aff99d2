//! A quorum confirms one leader between the arrival of a read and its answer (dissertation §6.4).

use std::collections::BTreeMap;

use sim::{Case, Checker, Fact, Flaw, Judgement, NodeId, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};

/// The rule that ensures `read_floor`: each read waits for a quorum of confirmations in one term, sent after it arrived. A
/// node confirms only the leader of its own term.
///
/// A missing confirmation causes a stale read only if there is also a new leader. This checker finds the bug without one.
/// It does not know whether the confirmations reached the answering node, so use it beside `read_floor`.
///
/// All nodes of the case must be voters, and none may use leases.
#[derive(Clone, Debug, Default)]
pub struct ReadQuorum {
    /// The number of followers that make a quorum together with their leader.
    needed: usize,
    terms: BTreeMap<u64, Term>,
    /// The arrival of each unanswered read.
    asked: BTreeMap<(NodeId, u64), Witness>,
}

#[derive(Clone, Debug)]
struct Term {
    leader: NodeId,
    /// The step of each node's last confirmation.
    confirmed: ByNode<Option<u64>>,
}

impl<P: Replicated> Checker<P> for ReadQuorum {
    fn begin(&mut self, case: &Case) {
        self.needed = case.nodes.len() / 2;
    }

    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let Some(fact) = log_fact(observed) else { return Judgement::Irrelevant };
        let (node, here) = (observed.node, || observed.witness(fact.subject()));
        match *fact {
            LogFact::Elected { term } => {
                _ = self.terms.insert(term, Term { leader: node, confirmed: ByNode::default() })
            }
            LogFact::ReadAsked { read } => _ = self.asked.insert((node, read), here()),
            LogFact::Confirmed { term, leader } => {
                let elected = self.terms.get_mut(&term).filter(|elected| elected.leader == leader);
                let recorded = elected.map(|elected| *elected.confirmed.get_mut(node) = Some(observed.event));
                return Judgement::holds_if(recorded.is_some(), || Flaw {
                    explanation: format!("{node} confirms {leader} in term {term}, but {leader} was not elected in it"),
                    witnesses: vec![here()],
                });
            }
            LogFact::ReadServed { read } => return self.judge(read, here()),
            _ => {}
        }
        Judgement::Irrelevant
    }
}

impl ReadQuorum {
    fn judge(&mut self, read: u64, here: Witness) -> Judgement {
        let Some(asked) = self.asked.remove(&(here.node, read)) else { return Judgement::Irrelevant };
        let counts = self.terms.values().rev().map(|term| term.followers_since(asked.event));
        Judgement::holds_if(counts.clone().any(|count| count >= self.needed), || Flaw {
            explanation: format!(
                "{} answers read {read}, but too few followers have confirmed one leader since it arrived (needed: {}, found: {})",
                here.node,
                self.needed,
                counts.max().unwrap_or(0)
            ),
            witnesses: vec![asked, here],
        })
    }
}

impl Term {
    fn followers_since(&self, first: u64) -> usize {
        let is_later = |step: &&Option<u64>| **step >= Some(first);
        self.confirmed.values().filter(is_later).count()
            - usize::from(self.confirmed.get(self.leader).filter(is_later).is_some())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[derive(Clone, Default)]
    struct FourNodes(ReadQuorum);

    impl<P: Replicated> Checker<P> for FourNodes {
        fn begin(&mut self, _: &Case) {
            Checker::<P>::begin(&mut self.0, &crate::story::case(4, Vec::new()));
        }

        fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
            self.0.observe(observed)
        }
    }

    #[test]
    fn confirmation_from_before_a_read_does_not_count() {
        accepts(ReadQuorum::default(), "n1 elected 1\nn1 asked 7\nn2 confirms 1 n1\nn1 serves 7");
        let flaw =
            "n1 answers read 7, but too few followers have confirmed one leader since it arrived (needed: 1, found: 0)";
        refuses(ReadQuorum::default(), "n1 elected 1\nn2 confirms 1 n1\nn1 asked 7\nn1 serves 7", flaw);
    }

    #[test]
    fn four_nodes_need_two_followers_of_one_leader() {
        let story = |second| format!("n1 elected 1\nn2 elected 2\nn1 asked 7\nn3 confirms 1 n1\n{second}\nn1 serves 7");
        accepts(FourNodes::default(), &story("n4 confirms 1 n1"));
        let flaw =
            "n1 answers read 7, but too few followers have confirmed one leader since it arrived (needed: 2, found: 1)";
        for useless in ["n3 confirms 1 n1", "n1 confirms 1 n1", "n4 confirms 2 n2"] {
            refuses(FourNodes::default(), &story(useless), flaw);
        }
    }

    #[test]
    fn leader_of_an_earlier_term_gets_no_confirmation() {
        let flaw = "n2 confirms n1 in term 2, but n1 was not elected in it";
        refuses(ReadQuorum::default(), "n1 elected 1\nn2 confirms 2 n1", flaw);
    }
}
