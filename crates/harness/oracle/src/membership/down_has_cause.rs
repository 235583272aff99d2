//! No member is declared down without an earlier suspicion.

use std::time::Duration;

use sim::{Case, Checker, Flaw, Judgement, Observed};

use super::fact::{Gossiping, Identity, MembershipFact, Standing, membership_fact};
use super::lists::{Change, Entry, Lists};
use crate::by_node::ByNode;

/// The first member to list an identity as down has suspected it until then: long enough, and at the same incarnation. All
/// others may follow. An identity that left, or has been replaced by its node, needs no suspicion.
///
/// SWIM, section 4.2: between alive and down, a running member has time to refute the suspicion. A suspicion by another member,
/// or an earlier one, is not enough, because it may have been refuted since.
#[derive(Clone, Debug)]
pub struct DownHasCause {
    suspicion_min_of: fn(&Case) -> Duration,
    /// The shortest time from a suspicion to the confirmed failure.
    suspicion_min: Duration,
    lists: Lists,
    nodes: ByNode<Known>,
}

/// The identities of a node.
#[derive(Clone, Debug, Default)]
struct Known {
    /// The current or last identity.
    last: Option<Identity>,
    /// The identities that left. Each one may be listed as down at any time, even if the node uses it again.
    left: Vec<Identity>,
    /// The incarnations at which `last` was already declared down.
    confirmed: Vec<u64>,
}

impl DownHasCause {
    /// Demands suspicions of at least `suspicion_min_of(case)`, in virtual time. A member with a fast clock waits a shorter time,
    /// so this must be the time of the fastest clock.
    pub fn new(suspicion_min_of: fn(&Case) -> Duration) -> DownHasCause {
        let (lists, nodes) = (Lists::default(), ByNode::default());
        DownHasCause { suspicion_min_of, suspicion_min: Duration::ZERO, lists, nodes }
    }

    fn judge_down(&mut self, Change { before, now }: Change) -> Judgement {
        let Entry { identity, incarnation, since: here, .. } = now;
        let known = self.nodes.get_mut(identity.node);
        let is_past = known.last.is_none_or(|last| last != identity);
        if is_past || known.left.contains(&identity) || known.confirmed.contains(&incarnation) {
            return Judgement::Holds;
        }
        let is_cause = |entry: &Entry| {
            (entry.identity, entry.incarnation, entry.standing) == (identity, incarnation, Standing::Suspected)
        };
        let (reason, suspected) = match before.filter(is_cause) {
            None => (format!("did not suspect it at incarnation {incarnation} before"), None),
            Some(Entry { since, .. }) => {
                let lasted = here.time.since(since.time);
                if lasted >= self.suspicion_min {
                    known.confirmed.push(incarnation);
                    return Judgement::Holds;
                }
                (
                    format!("had suspected it for only {lasted:?}, expected at least {:?}", self.suspicion_min),
                    Some(since),
                )
            }
        };
        let explanation = format!("{} was the first to list {identity} as down, but {reason}", here.node);
        let witnesses = suspected.into_iter().chain([here]).collect();
        Judgement::Violated(Box::new(Flaw { explanation, witnesses }))
    }
}

impl<P: Gossiping> Checker<P> for DownHasCause {
    fn begin(&mut self, case: &Case) {
        self.suspicion_min = (self.suspicion_min_of)(case);
    }

    fn observe(&mut self, observed: &Observed<'_, P>) -> Judgement {
        let change = self.lists.observe(observed);
        match membership_fact(observed) {
            Some(MembershipFact::Joined(identity)) => {
                let known = self.nodes.get_mut(identity.node);
                if known.last.replace(*identity) != Some(*identity) {
                    known.confirmed.clear();
                }
            }
            Some(MembershipFact::Left(identity)) => self.nodes.get_mut(identity.node).left.push(*identity),
            _ => {}
        }
        match change {
            Some(change) if change.now.standing == Standing::Down => self.judge_down(change),
            _ => Judgement::Irrelevant,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::{accepts, refuses};
    use super::*;

    const TWO_LINES: Duration = Duration::from_millis(2);
    const FIRST: &str = "was the first to list n2.1 as down, but";

    #[test]
    fn suspected_left_and_replaced_identities_may_go_down() {
        let history = "n2 joins 1
            n1 holds n2.1 suspected
            n1 holds n2.1 suspected
            n1 holds n2.1 down
            n3 holds n2.1 down
            n2 joins 2
            n2 leaves 2
            n1 holds n2.2 down
            n2 joins 4
            n1 holds n2.3 down";
        accepts(DownHasCause::new(|_| TWO_LINES), history);
    }

    /// n1 has not received the refutation. n3 has, but follows n1.
    #[test]
    fn a_confirmed_failure_overrides_an_unknown_refutation() {
        let history = "n2 joins 1
            n1 holds n2.1 suspected
            n2 refutes n2.1 1
            n3 holds n2.1 alive 1
            n1 holds n2.1 down
            n3 holds n2.1 down";
        accepts(DownHasCause::new(|_| TWO_LINES), history);
    }

    /// Identities derived from a clock may repeat. n1 learns of the first leave while n2 uses n2.1 for the second time.
    #[test]
    fn an_identity_that_left_once_may_go_down_later() {
        let history = "n2 joins 1\nn2 leaves 1\nn2 joins 2\nn2 leaves 2\nn2 joins 1\nn1 holds n2.1 down";
        accepts(DownHasCause::new(|_| TWO_LINES), history);
    }

    #[test]
    fn down_without_a_suspicion_is_refused() {
        let history = "n2 joins 0\nn1 holds n2.0 suspected\nn2 joins 1\nn1 holds n2.1 alive\nn1 holds n2.1 down";
        let explanation = format!("n1 {FIRST} did not suspect it at incarnation 0 before");
        refuses(DownHasCause::new(|_| TWO_LINES), history, &explanation);
    }

    #[test]
    fn a_suspicion_by_another_member_is_not_enough() {
        let history = "n2 joins 1\nn1 holds n2.1 suspected\nn2 settles\nn3 holds n2.1 down";
        let explanation = format!("n3 {FIRST} did not suspect it at incarnation 0 before");
        refuses(DownHasCause::new(|_| TWO_LINES), history, &explanation);
    }

    #[test]
    fn a_refuted_suspicion_is_not_enough() {
        let history = "n2 joins 1\nn1 holds n2.1 suspected\nn2 refutes n2.1 1\nn1 holds n2.1 alive 1\n";
        for incarnation in ["0", "1"] {
            let explanation = format!("n1 {FIRST} did not suspect it at incarnation {incarnation} before");
            let history = format!("{history}n1 holds n2.1 down {incarnation}");
            refuses(DownHasCause::new(|_| TWO_LINES), &history, &explanation);
        }
    }

    #[test]
    fn a_short_suspicion_is_refused() {
        let history = "n2 joins 1\nn1 holds n2.1 suspected\nn1 holds n2.1 down";
        let explanation = format!("n1 {FIRST} had suspected it for only 1ms, expected at least 2ms");
        refuses(DownHasCause::new(|_| TWO_LINES), history, &explanation);
    }
}
