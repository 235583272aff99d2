//! After the heal, all lists contain all members: the accuracy of a failure detector.

use sim::{Liveness, NodeId, Observed};

use super::fact::{Gossiping, Identity};
use super::views::Views;

/// After the heal, each node of the core is a member, unless it left. All other members list its current identity as active. So
/// no reachable node stays down forever.
#[derive(Clone, Debug, Default)]
pub struct Accuracy {
    views: Views,
}

impl Accuracy {
    /// Returns pairs of a member and another one missing in its list.
    fn unlisted(&self) -> impl Iterator<Item = (NodeId, Identity)> + '_ {
        self.views.members().flat_map(move |member| {
            let is_known = move |other: &Identity| self.views.active(member.node).any(|held| held == *other);
            let others = self.views.members().filter(move |other| other.node != member.node);
            others.filter(move |other| !is_known(other)).map(move |other| (member.node, other))
        })
    }
}

impl<P: Gossiping> Liveness<P> for Accuracy {
    fn observe(&mut self, observed: &Observed<'_, P>) {
        self.views.observe(observed);
    }

    fn met(&self) -> bool {
        self.views.core().is_some() && self.views.awaited().next().is_none() && self.unlisted().next().is_none()
    }

    fn missing(&self) -> String {
        if self.views.core().is_none() {
            return "there was no heal".into();
        }
        let since = |node: NodeId| self.views.since(node);
        let awaited = self.views.awaited().map(|node| format!("{node} (no member since {}) did not join", since(node)));
        let unlisted = self.unlisted().map(|(node, other)| {
            format!("{node} did not list {other} (a member since {}) as active", since(other.node))
        });
        awaited.chain(unlisted).collect::<Vec<_>>().join(", ")
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::missing;
    use super::*;

    #[track_caller]
    fn assert_missing(history: &str, expected: Option<&str>) {
        let history = format!("n1 joins 1\nn2 joins 1\nhealed n1 n2\n{history}");
        assert_eq!(missing(&mut Accuracy::default(), &history).as_deref(), expected);
    }

    #[test]
    fn active_entries_for_all_other_members_are_enough() {
        assert_missing("n1 holds n2.1 alive\nn2 holds n1.1 suspected", None);
        assert_missing("n2 leaves 1", None);
    }

    #[test]
    fn a_member_that_is_unknown_or_down_is_reported() {
        let history = "n1 holds n2.1 alive\nn2 holds n1.1 down";
        assert_missing(history, Some("n2 did not list n1.1 (a member since 0.001s) as active"));
        assert_missing("n2 holds n1.1 alive", Some("n1 did not list n2.1 (a member since 0.002s) as active"));
        let history = "n1 holds n2.1 alive\nn2 holds n1.1 alive\nn2 joins 2";
        assert_missing(history, Some("n1 did not list n2.2 (a member since 0.006s) as active"));
    }

    #[test]
    fn a_healed_node_that_does_not_join_is_reported() {
        let history = "n1 holds n2.1 alive\nn2 holds n1.1 alive\nn2 crashes";
        assert_missing(history, Some("n2 (no member since 0.006s) did not join"));
    }

    /// Boots and crashes of a node that is no member do not change the time.
    #[test]
    fn the_time_is_the_end_of_the_last_identity() {
        let out = Some("n2 (no member since 0.004s) did not join");
        assert_missing("n2 crashes\nn2 boots", out);
        assert_missing("n2 crashes\nn2 boots\nn2 crashes", out);
        assert_missing("n2 leaves 1\nn2 crashes\nn2 boots", out);
        let back = "n2 crashes\nn2 boots\nn2 joins 2\nn2 holds n1.1 alive";
        assert_missing(back, Some("n1 did not list n2.2 (a member since 0.006s) as active"));
    }
}
