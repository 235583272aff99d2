//! After the heal, no list contains a former member as active: the completeness of a failure detector.

use sim::{Liveness, NodeId, Observed};

use super::fact::{Gossiping, Identity};
use super::views::{Part, Views};

/// After the heal, the members of the core list no node as active that has crashed or left.
///
/// There is a bound for this. If each member probes the others in rounds, it reaches all of them within two rounds (SWIM,
/// section 4.3).
#[derive(Clone, Debug, Default)]
pub struct Detection {
    views: Views,
}

impl Detection {
    /// Returns pairs of a member and a former member still active in its list.
    fn undetected(&self) -> impl Iterator<Item = (NodeId, Identity)> + '_ {
        let is_gone = |identity: &Identity| !matches!(self.views.part(identity.node), Part::As(_));
        self.views
            .members()
            .flat_map(move |member| self.views.active(member.node).filter(is_gone).map(move |gone| (member.node, gone)))
    }
}

impl<P: Gossiping> Liveness<P> for Detection {
    fn observe(&mut self, observed: &Observed<'_, P>) {
        self.views.observe(observed);
    }

    fn met(&self) -> bool {
        self.views.core().is_some() && self.undetected().next().is_none()
    }

    fn missing(&self) -> String {
        if self.views.core().is_none() {
            return "there was no heal".into();
        }
        let undetected = self.undetected().map(|(node, gone)| {
            format!("{node} did not detect that {gone} is gone (since {})", self.views.gone_since(gone))
        });
        undetected.collect::<Vec<_>>().join(", ")
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::missing;
    use super::*;

    const HEALED: &str = "n1 joins 1\nn2 joins 1\nn3 joins 1
        n1 holds n2.1 alive
        n1 holds n3.1 alive
        n2 holds n3.1 alive
        n3 crashes
        healed n1 n2
        ";

    #[track_caller]
    fn assert_missing(history: &str, expected: Option<&str>) {
        assert_eq!(missing(&mut Detection::default(), &format!("{HEALED}{history}")).as_deref(), expected);
    }

    #[test]
    fn former_members_may_be_down_or_removed() {
        assert_missing("n1 holds n3.1 down\nn2 forgets n3.1", None);
        assert_missing("n1 n2 holds n3.1 down\nn2 leaves 1\nn1 holds n2.1 down", None);
    }

    #[test]
    fn a_join_reported_after_the_crash_does_not_count() {
        let history = "n1 holds n3.1 down\nn2 crashes\nn2 joins 1";
        assert_missing(history, Some("n1 did not detect that n2.1 is gone (since 0.010s)"));
    }

    #[test]
    fn a_suspicion_is_not_enough() {
        let undetected = "n2 did not detect that n3.1 is gone (since 0.007s)";
        assert_missing("n1 holds n3.1 down\nn2 holds n3.1 suspected", Some(undetected));
        let left = "n1 did not detect that n2.1 is gone (since 0.010s)";
        assert_missing("n1 n2 holds n3.1 down\nn2 leaves 1", Some(left));
    }

    /// Later boots, joins and crashes of the node do not change the time.
    #[test]
    fn the_time_is_the_end_of_the_identity() {
        let undetected = Some("n2 did not detect that n3.1 is gone (since 0.007s)");
        assert_missing("n1 holds n3.1 down\nn3 boots", undetected);
        assert_missing("n1 holds n3.1 down\nn3 boots\nn3 joins 2\nn3 crashes", undetected);
        assert_missing("n1 holds n3.1 down\nn3 boots\nn3 joins 2\nn3 joins 3\nn3 leaves 3", undetected);
    }

    #[test]
    fn an_identity_ends_when_its_node_gets_another() {
        let history = "n1 n2 holds n3.1 down\nn2 joins 2\nn2 crashes";
        assert_missing(history, Some("n1 did not detect that n2.1 is gone (since 0.010s)"));
    }

    /// A reused identity ends with its last use. An identity that never existed has the time of its node's last change.
    #[test]
    fn reused_and_unknown_identities_are_reported() {
        let again = "n1 n2 holds n3.1 down\nn2 crashes\nn2 boots\nn2 joins 1\nn2 crashes";
        assert_missing(again, Some("n1 did not detect that n2.1 is gone (since 0.013s)"));
        let never = "n1 holds n3.9 alive\nn2 holds n3.1 down";
        assert_missing(never, Some("n1 did not detect that n3.9 is gone (since 0.007s)"));
    }

    #[test]
    fn the_goal_is_not_met_without_a_heal() {
        assert_eq!(missing(&mut Detection::default(), "n1 joins 1").as_deref(), Some("there was no heal"));
    }
}
