//! After the heal, a group without changes becomes quiet.

use sim::{Case, Event, Liveness, Observed, PlanEvent};

use super::fact::{Gossiping, MembershipFact, membership_fact};
use super::views::Views;
use crate::by_node::ByNode;

/// After the heal, there is an interval without any change reported by a member of the core. In this interval, the members send
/// few messages.
///
/// The first interval of a member does not count, because it may have begun before the heal.
#[derive(Clone, Debug)]
pub struct Rest {
    sent_max_of: fn(&Case) -> u64,
    /// The allowed number of messages for each member in an interval, on average.
    sent_max: u64,
    views: Views,
    intervals: ByNode<Interval>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Interval {
    /// The number of intervals since the heal or the last join.
    count: u64,
    sent: u64,
    changes: u64,
}

impl Rest {
    /// Allows `sent_max_of(case)` messages for each member in an interval, on average.
    pub fn new(sent_max_of: fn(&Case) -> u64) -> Rest {
        Rest { sent_max_of, sent_max: 0, views: Views::default(), intervals: ByNode::default() }
    }

    /// The last interval of each member.
    fn last(&self) -> impl Iterator<Item = Interval> + '_ {
        self.views.members().map(|member| self.intervals.get(member.node).copied().unwrap_or_default())
    }
}

impl<P: Gossiping> Liveness<P> for Rest {
    fn begin(&mut self, case: &Case) {
        self.sent_max = (self.sent_max_of)(case);
    }

    fn observe(&mut self, observed: &Observed<'_, P>) {
        self.views.observe(observed);
        if let Event::Plan(PlanEvent::Healed { .. }) = observed.what {
            self.intervals = ByNode::default();
        }
        match membership_fact(observed) {
            Some(MembershipFact::Joined(_)) => *self.intervals.get_mut(observed.node) = Interval::default(),
            Some(MembershipFact::Passed { sent, changes }) => {
                let last = self.intervals.get_mut(observed.node);
                *last = Interval { count: last.count + 1, sent: *sent, changes: *changes };
            }
            _ => {}
        }
    }

    fn met(&self) -> bool {
        let members = self.last().count() as u64;
        let sent: u64 = self.last().map(|last| last.sent).sum();
        self.views.core().is_some()
            && self.last().all(|last| last.count >= 2 && last.changes == 0)
            && sent <= self.sent_max * members
    }

    fn missing(&self) -> String {
        let passed = self.last().map(|last| last.count).min().unwrap_or_default();
        let changes: u64 = self.last().map(|last| last.changes).sum();
        let sent: u64 = self.last().map(|last| last.sent).sum();
        let (members, sent_max) = (self.last().count(), self.sent_max);
        format!(
            "the {members} members did not become quiet (intervals: {passed}; in the last one {changes} changes and {sent} \
             messages; allowed {sent_max} messages each)"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::{History, missing};
    use super::*;
    use crate::story::case;

    #[track_caller]
    fn assert_missing(history: &str, expected: Option<&str>) {
        let history = format!("n1 joins 1\nn2 joins 1\nhealed n1 n2\n{history}");
        let mut rest = Rest::new(|_| 10);
        Liveness::<History>::begin(&mut rest, &case(2, Vec::new()));
        let expected = expected.map(|counts| {
            format!("the 2 members did not become quiet (intervals: {counts}; allowed 10 messages each)")
        });
        assert_eq!(missing(&mut rest, &history), expected);
    }

    #[test]
    fn one_quiet_interval_of_all_members_is_enough() {
        assert_missing("n1 n2 passed 99 3\nn1 passed 15 0\nn2 passed 5 0", None);
        assert_missing("n2 leaves 1\nn1 passed 0 0\nn1 passed 10 0", None);
    }

    #[test]
    fn the_first_interval_after_the_heal_does_not_count() {
        let early = "1; in the last one 0 changes and 2 messages";
        assert_missing("n1 n2 passed 1 0", Some(early));
        assert_missing("n1 n2 passed 1 0\nn1 passed 1 0", Some(early));
    }

    #[test]
    fn an_interval_with_a_change_or_too_many_messages_does_not_count() {
        let changes = "2; in the last one 1 changes and 2 messages";
        assert_missing("n1 n2 passed 1 0\nn1 passed 1 0\nn2 passed 1 1", Some(changes));
        let storm = "2; in the last one 0 changes and 21 messages";
        assert_missing("n1 n2 passed 1 0\nn1 passed 20 0\nn2 passed 1 0", Some(storm));
    }
}
