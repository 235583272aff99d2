//! A member's notices add up to its list.

use std::collections::BTreeSet;

use sim::{Checker, Flaw, Judgement, Observed};

use super::fact::{Gossiping, Identity, MembershipFact, Notice, membership_fact, starts_again, subject};
use super::lists::Lists;
use crate::by_node::ByNode;

/// The notices of a member determine its active members. No identity comes up twice, or goes down without having been up. After
/// each step, the notices and the list agree.
#[derive(Clone, Debug, Default)]
pub struct Notices {
    lists: Lists,
    /// The active members, according to the notices of each member.
    reported: ByNode<BTreeSet<Identity>>,
}

impl<P: Gossiping> Checker<P> for Notices {
    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        self.lists.observe(observed);
        let (node, reported) = (observed.node, self.reported.get_mut(observed.node));
        if starts_again(observed) {
            reported.clear();
        }
        let Some(fact) = membership_fact(observed) else { return Judgement::Irrelevant };
        let here = |identity: &Identity| observed.witness(subject(identity.node));
        match fact {
            MembershipFact::Told(Notice::Up(identity)) => Judgement::holds_if(reported.insert(*identity), || Flaw {
                explanation: format!("{node} reported {identity} as up, but had already done so"),
                witnesses: vec![here(identity)],
            }),
            MembershipFact::Told(Notice::Down(identity)) => Judgement::holds_if(reported.remove(identity), || Flaw {
                explanation: format!("{node} reported {identity} as down, but had not reported it as up"),
                witnesses: vec![here(identity)],
            }),
            MembershipFact::Told(Notice::Renamed { from, to }) => {
                if reported.remove(from) {
                    reported.insert(*to);
                }
                Judgement::Irrelevant
            }
            MembershipFact::Settled => {
                let listed: BTreeSet<Identity> = self.lists.active(node).collect();
                Judgement::holds_if(*reported == listed, || Flaw {
                    explanation: format!("{node} has reported {reported:?} as up, but its list contains {listed:?}"),
                    witnesses: vec![observed.witness(0)],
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
    fn notices_may_follow_the_list() {
        let history = "n1 holds n2.1 alive
            n1 tells n2.1 up
            n1 holds n3.1 down
            n1 settles
            n1 holds n2.2 alive
            n1 tells n2.1 n2.2
            n1 holds n3.2 down
            n1 tells n3.1 n3.2
            n1 settles
            n1 holds n2.2 down
            n1 tells n2.2 down
            n1 settles
            n1 crashes
            n1 boots
            n1 holds n2.2 suspected
            n1 tells n2.2 up
            n1 settles
            n1 empties
            n1 settles";
        accepts(Notices::default(), history);
    }

    #[test]
    fn facts_after_a_crash_belong_to_the_time_before() {
        let history = "n1 holds n2.1 alive\nn1 crashes\nn1 tells n2.1 up\nn1 settles\nn1 boots\nn1 settles";
        accepts(Notices::default(), history);
    }

    #[test]
    fn a_change_without_a_notice_is_refused() {
        let history = "n1 holds n2.1 alive\nn1 tells n2.1 up\nn1 settles\nn1 holds n2.1 down\nn1 settles";
        refuses(Notices::default(), history, "n1 has reported {n2.1} as up, but its list contains {}");
    }

    #[test]
    fn the_removal_of_an_active_member_is_refused() {
        let history = "n1 holds n2.1 alive\nn1 tells n2.1 up\nn1 settles\nn1 forgets n2.1\nn1 settles";
        refuses(Notices::default(), history, "n1 has reported {n2.1} as up, but its list contains {}");
    }

    #[test]
    fn repeated_and_unexpected_notices_are_refused() {
        let history = "n1 tells n2.1 up\nn1 tells n2.1 up";
        refuses(Notices::default(), history, "n1 reported n2.1 as up, but had already done so");
        let history = "n1 tells n2.1 up\nn1 tells n3.1 down";
        refuses(Notices::default(), history, "n1 reported n3.1 as down, but had not reported it as up");
    }
}
