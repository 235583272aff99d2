//! A quorum confirms the leader between the arrival of a read and its answer (dissertation §6.4).

use std::collections::BTreeMap;

use sim::{Case, Checker, Fact, Flaw, Judgement, NodeId, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};
use crate::consensus::voters::Nodes;

/// The cause of invariant 33: each read waits for confirmations that were sent after it arrived. A node confirms only
/// the leader of its own term.
///
/// A stale read also needs a partition and a new leader, so this checker fails much earlier. All nodes of the case must
/// be voters, and none may use leases.
#[derive(Clone, Debug, Default)]
pub struct ReadQuorum {
    /// The followers that make a quorum together with their leader.
    needed: usize,
    leaders: BTreeMap<u64, NodeId>,
    /// The step of each node's last confirmation.
    confirmed: ByNode<Option<u64>>,
    /// The arrival of each unanswered read.
    asked: BTreeMap<(NodeId, u64), Witness>,
}

impl<P: Replicated> Checker<P> for ReadQuorum {
    fn begin(&mut self, case: &Case) {
        self.needed = case.nodes.len() / 2;
    }

    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let Some(fact) = log_fact(observed) else { return Judgement::Irrelevant };
        let (node, here) = (observed.node, || observed.witness(fact.subject()));
        match *fact {
            LogFact::Elected { term } => _ = self.leaders.insert(term, node),
            LogFact::ReadAsked { read } => _ = self.asked.insert((node, read), here()),
            LogFact::Confirmed { term, leader } => {
                *self.confirmed.get_mut(node) = Some(observed.event);
                return Judgement::holds_if(self.leaders.get(&term) == Some(&leader), || Flaw {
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
        let since = self.confirmed.iter().filter(|(_, step)| *step >= Some(asked.event));
        let found: Nodes = since.map(|(node, _)| *node).collect();
        Judgement::holds_if(found.len() as usize >= self.needed, || Flaw {
            explanation: format!(
                "{} answers read {read}, but too few followers have confirmed a leader since it arrived (needed: {}, found: \
                 {found:?})",
                here.node, self.needed
            ),
            witnesses: vec![asked, here],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::story::{accepts, refuses};

    #[test]
    fn confirmation_from_before_a_read_does_not_count() {
        accepts(ReadQuorum::default(), "n1 elected 1\nn1 asked 7\nn2 confirms 1 n1\nn1 serves 7");
        let flaw =
            "n1 answers read 7, but too few followers have confirmed a leader since it arrived (needed: 1, found: [])";
        refuses(ReadQuorum::default(), "n1 elected 1\nn2 confirms 1 n1\nn1 asked 7\nn1 serves 7", flaw);
    }

    #[test]
    fn leader_of_an_earlier_term_gets_no_confirmation() {
        let flaw = "n2 confirms n1 in term 2, but n1 was not elected in it";
        refuses(ReadQuorum::default(), "n1 elected 1\nn2 confirms 2 n1", flaw);
    }
}
