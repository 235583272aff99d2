//! A quorum confirms one leader between the arrival of a read and its answer (dissertation §6.4).

use std::collections::BTreeMap;

use sim::{Case, Checker, Fact, Flaw, Judgement, NodeId, Observed, Witness};

use crate::by_node::ByNode;
use crate::consensus::fact::{LogFact, Replicated, log_fact};
use crate::consensus::voters::{Nodes, Voters};

/// The rule that ensures `read_floor`: each read waits for a quorum of confirmations in one term, sent after it arrived. A
/// node confirms only the leader of its own term.
///
/// A missing confirmation causes a stale read only if there is also a new leader. This checker finds the bug without one.
/// It does not know whether the confirmations reached the answering node, so use it beside `read_floor`.
///
/// The quorum is one of the voters that the leader has had since the read arrived. Until a node reports [`LogFact::Adopted`], all nodes
/// are its voters. No node may use leases.
#[derive(Clone, Debug, Default)]
pub struct ReadQuorum {
    all: Voters,
    /// The voters of each node, in the order of their adoption.
    adopted: ByNode<Vec<(Witness, Voters)>>,
    terms: BTreeMap<u64, Term>,
    /// The arrival of each unanswered read.
    asked: BTreeMap<(NodeId, u64), Witness>,
}

#[derive(Clone, Debug)]
struct Term {
    leader: NodeId,
    /// The last confirmation of each node.
    confirmed: ByNode<Option<Witness>>,
    /// The step in which the leader stepped down, or booted again.
    ended: Option<u64>,
}

impl<P: Replicated> Checker<P> for ReadQuorum {
    fn begin(&mut self, case: &Case) {
        self.all = Voters::new(case.nodes.iter().copied(), []);
    }

    #[inline(always)]
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        if observed.is_boot() {
            self.depose(observed.node, observed.event);
        }
        let Some(fact) = log_fact(observed) else { return Judgement::Irrelevant };
        let (node, here) = (observed.node, || observed.witness(fact.subject()));
        match *fact {
            LogFact::Elected { term } => {
                _ = self.terms.insert(term, Term { leader: node, confirmed: ByNode::default(), ended: None })
            }
            LogFact::Deposed { .. } => self.depose(node, observed.event),
            LogFact::Adopted { voters, .. } => self.adopted.get_mut(node).push((here(), voters)),
            LogFact::ReadAsked { read } => _ = self.asked.insert((node, read), here()),
            LogFact::Confirmed { term, leader } => {
                let elected = self.terms.get_mut(&term).filter(|elected| elected.leader == leader);
                let recorded = elected.map(|elected| *elected.confirmed.get_mut(node) = Some(here()));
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
    fn depose(&mut self, node: NodeId, event: u64) {
        if let Some(term) = self.terms.values_mut().rfind(|term| term.leader == node) {
            term.ended.get_or_insert(event);
        }
    }

    /// Returns the terms whose leaders were in office at an event or later. An earlier leader may have been a quorum by itself.
    fn terms_since(&self, first: Witness) -> impl DoubleEndedIterator<Item = &Term> {
        self.terms.values().filter(move |term| term.ended.is_none_or(|ended| ended >= first.event))
    }

    fn judge(&mut self, read: u64, here: Witness) -> Judgement {
        let Some(asked) = self.asked.remove(&(here.node, read)) else { return Judgement::Irrelevant };
        let is_confirmed = |term: &Term| {
            let support = term.support_since(asked);
            self.voters_since(term.leader, asked).any(|(_, voters)| voters.without_majority(support).is_none())
        };
        Judgement::holds_if(self.terms_since(asked).rev().any(is_confirmed), || self.flaw(read, asked, here))
    }

    /// Explains the failure by the leader with the most confirmations. Among equal ones, it prefers the answering node.
    fn flaw(&self, read: u64, asked: Witness, here: Witness) -> Flaw {
        let node = here.node;
        let rank = |term: &&Term| (term.support_since(asked).len(), term.leader == node);
        let Some(term) = self.terms_since(asked).max_by_key(rank) else {
            let explanation = format!("{node} answers read {read}, but no node has led since the read arrived");
            return Flaw { explanation, witnesses: vec![asked, here] };
        };
        let (leader, support) = (term.leader, term.support_since(asked));
        let (adoption, voters) = self.voters_since(leader, asked).next().expect("a node always has voters");
        Flaw {
            explanation: format!(
                "{node} answers read {read}, but no quorum has confirmed the leader {leader} since the read arrived (voters: {voters:?}, confirmed: {support:?})"
            ),
            witnesses: adoption
                .into_iter()
                .chain([asked])
                .chain(term.confirmations_since(asked))
                .chain([here])
                .collect(),
        }
    }

    /// Returns the voters that a node has had at an event and later, each with its adoption. The latest ones come first.
    fn voters_since(&self, node: NodeId, first: Witness) -> impl Iterator<Item = (Option<Witness>, Voters)> {
        let adopted = self.adopted.get(node).map_or(&[][..], Vec::as_slice);
        let later = adopted.iter().rev().take_while(|(adoption, _)| adoption.event >= first.event).count();
        let latest_first = adopted.iter().rev().map(|(adoption, voters)| (Some(*adoption), *voters));
        latest_first.chain([(None, self.all)]).take(later + 1)
    }
}

impl Term {
    fn confirmations_since(&self, first: Witness) -> impl Iterator<Item = Witness> {
        self.confirmed.values().flatten().copied().filter(move |confirmation| confirmation.event >= first.event)
    }

    /// Returns the leader, and the nodes that have confirmed it since an event.
    fn support_since(&self, first: Witness) -> Nodes {
        self.confirmations_since(first).map(|confirmation| confirmation.node).chain([self.leader]).collect()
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

    fn flaw(voters: &str, confirmed: &str) -> String {
        format!(
            "n1 answers read 7, but no quorum has confirmed the leader n1 since the read arrived (voters: {voters}, confirmed: {confirmed})"
        )
    }

    #[test]
    fn only_the_confirmations_of_voters_count() {
        let story = |voters| format!("n1 elected 1\nn1 adopts {voters}\nn1 asked 7\nn3 confirms 1 n1\nn1 serves 7");
        accepts(ReadQuorum::default(), &story("n1 n3"));
        accepts(ReadQuorum::default(), &story("n3"));
        refuses(ReadQuorum::default(), &story("n1 n2"), &flaw("[n1, n2]", "[n1, n3]"));
        refuses(ReadQuorum::default(), &story("n2"), &flaw("[n2]", "[n1, n3]"));
        refuses(
            ReadQuorum::default(),
            &story("n3 and n1 n2"),
            &flaw("[n3] together with the outgoing [n1, n2]", "[n1, n3]"),
        );
    }

    #[test]
    fn voters_count_if_the_leader_had_them_during_the_read() {
        let story = |lines| format!("n1 elected 1\nn1 adopts n1\n{lines}\nn1 serves 7");
        accepts(ReadQuorum::default(), &story("n1 asked 7\nn1 adopts n1 n2"));
        refuses(ReadQuorum::default(), &story("n1 adopts n1 n2\nn1 asked 7"), &flaw("[n1, n2]", "[n1]"));
    }

    #[test]
    fn a_former_leader_confirms_nothing() {
        for end in ["n2 deposed 1", "n2 crashes\nn2 boots"] {
            let story = format!("n2 elected 1\nn2 adopts n2\n{end}\nn1 elected 2\nn1 asked 7\nn1 serves 7");
            refuses(ReadQuorum::default(), &story, &flaw("[n1, n2, n3]", "[n1]"));
        }
    }

    #[test]
    fn confirmation_from_before_a_read_does_not_count() {
        accepts(ReadQuorum::default(), "n1 elected 1\nn1 asked 7\nn2 confirms 1 n1\nn1 serves 7");
        let flaw = flaw("[n1, n2, n3]", "[n1]");
        refuses(ReadQuorum::default(), "n1 elected 1\nn2 confirms 1 n1\nn1 asked 7\nn1 serves 7", &flaw);
    }

    #[test]
    fn four_nodes_need_two_followers_of_one_leader() {
        let story = |second| format!("n1 elected 1\nn2 elected 2\nn1 asked 7\nn3 confirms 1 n1\n{second}\nn1 serves 7");
        accepts(FourNodes::default(), &story("n4 confirms 1 n1"));
        let flaw = flaw("[n1, n2, n3, n4]", "[n1, n3]");
        for useless in ["n3 confirms 1 n1", "n1 confirms 1 n1", "n4 confirms 2 n2"] {
            refuses(FourNodes::default(), &story(useless), &flaw);
        }
    }

    #[test]
    fn leader_of_an_earlier_term_gets_no_confirmation() {
        let flaw = "n2 confirms n1 in term 2, but n1 was not elected in it";
        refuses(ReadQuorum::default(), "n1 elected 1\nn2 confirms 2 n1", flaw);
    }
}
