//! Only a member itself can raise its incarnation.

use sim::{Checker, Flaw, Judgement, Observed};

use super::fact::{Gossiping, Identity, MembershipFact, membership_fact, subject};
use crate::by_node::ByNode;

/// An identity starts at incarnation 0 and only raises it. No member lists it at a higher incarnation than it has used itself.
///
/// See SWIM, section 4.2. A refutation needs a higher incarnation than before, because members ignore the same or a lower one.
#[derive(Clone, Debug, Default)]
pub struct Incarnations {
    /// The identities of each node that have raised their incarnation.
    raised: ByNode<Vec<Raised>>,
}

#[derive(Clone, Debug)]
struct Raised {
    identity: Identity,
    /// The current incarnation. It starts again at each join, because a node may join several times with the same identity.
    current: u64,
    /// The highest incarnation ever used.
    highest: u64,
}

impl<P: Gossiping> Checker<P> for Incarnations {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        match membership_fact(observed) {
            Some(MembershipFact::Joined(identity)) => {
                let raised = self.raised.get_mut(identity.node);
                raised.iter_mut().filter(|raised| raised.identity == *identity).for_each(|raised| raised.current = 0);
                Judgement::Irrelevant
            }
            Some(MembershipFact::Refuted { identity, incarnation }) => {
                let raised = self.raised.get_mut(identity.node);
                let at = raised.iter().position(|raised| raised.identity == *identity).unwrap_or_else(|| {
                    raised.push(Raised { identity: *identity, current: 0, highest: 0 });
                    raised.len() - 1
                });
                let Raised { current, highest, .. } = &mut raised[at];
                let before = std::mem::replace(current, *incarnation);
                *highest = (*highest).max(*incarnation);
                Judgement::holds_if(*incarnation > before, || Flaw {
                    explanation: format!(
                        "{identity} set its incarnation to {incarnation}, but had already used {before}"
                    ),
                    witnesses: vec![observed.witness(subject(identity.node))],
                })
            }
            Some(MembershipFact::Holds { identity, incarnation, .. }) => {
                let raised = self.raised.get(identity.node);
                let own = raised.and_then(|raised| raised.iter().rev().find(|raised| raised.identity == *identity));
                let highest = own.map_or(0, |raised| raised.highest);
                Judgement::holds_if(*incarnation <= highest, || Flaw {
                    explanation: format!(
                        "{} lists {identity} at incarnation {incarnation}, but {identity} itself only reached {highest}",
                        observed.node
                    ),
                    witnesses: vec![observed.witness(subject(identity.node))],
                })
            }
            _ => Judgement::Irrelevant,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::{accepts, refuses};
    use super::*;

    #[test]
    fn members_may_list_any_used_incarnation() {
        let history = "n1 holds n2.1 suspected
            n2 refutes n2.1 1
            n1 holds n2.1 alive 1
            n1 holds n2.1 suspected 1
            n2 refutes n2.1 2
            n3 holds n2.1 alive 1
            n1 holds n2.2 alive 0";
        accepts(Incarnations::default(), history);
    }

    #[test]
    fn an_incarnation_never_used_by_its_owner_is_refused() {
        let history = "n2 refutes n2.1 1\nn1 holds n2.1 alive 2";
        refuses(Incarnations::default(), history, "n1 lists n2.1 at incarnation 2, but n2.1 itself only reached 1");
        let history = "n2 refutes n2.1 1\nn1 holds n2.2 suspected 1";
        refuses(Incarnations::default(), history, "n1 lists n2.2 at incarnation 1, but n2.2 itself only reached 0");
    }

    #[test]
    fn a_second_join_with_the_same_identity_starts_at_incarnation_0() {
        let history = "n2 joins 1\nn2 refutes n2.1 2\nn2 joins 1\nn2 refutes n2.1 1\nn1 holds n2.1 alive 2";
        accepts(Incarnations::default(), history);
    }

    #[test]
    fn a_refutation_without_a_higher_incarnation_is_refused() {
        for incarnation in ["0", "1", "2"] {
            let history = format!("n2 joins 1\nn2 refutes n2.1 2\nn2 refutes n2.1 {incarnation}");
            let explanation = format!("n2.1 set its incarnation to {incarnation}, but had already used 2");
            refuses(Incarnations::default(), &history, &explanation);
        }
    }
}
