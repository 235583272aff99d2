//! After the heal, all members have the same list.

use std::collections::BTreeSet;

use sim::{Liveness, NodeId, Observed};

use super::fact::{Gossiping, Identity};
use super::views::Views;

/// After the heal, all members of the core have the same active members, with the same identities.
#[derive(Clone, Debug, Default)]
pub struct Agreement {
    views: Views,
}

impl Agreement {
    fn group(&self, member: Identity) -> BTreeSet<Identity> {
        self.views.active(member.node).chain([member]).collect()
    }

    /// Returns two members with different lists.
    fn split(&self) -> Option<[(NodeId, BTreeSet<Identity>); 2]> {
        let mut groups = self.views.members().map(|member| (member.node, self.group(member)));
        let first = groups.next()?;
        let other = groups.find(|(_, group)| *group != first.1)?;
        Some([first, other])
    }
}

impl<P: Gossiping> Liveness<P> for Agreement {
    fn observe(&mut self, observed: &Observed<'_, P>) {
        self.views.observe(observed);
    }

    fn met(&self) -> bool {
        self.views.core().is_some() && self.split().is_none()
    }

    fn missing(&self) -> String {
        let Some([(one, group), (other, differs)]) = self.split() else { return "there was no heal".into() };
        format!("{one} and {other} did not agree on the members ({one} has {group:?} and {other} has {differs:?})")
    }
}

#[cfg(test)]
mod tests {
    use super::super::story::missing;
    use super::*;

    #[track_caller]
    fn assert_missing(history: &str, expected: Option<&str>) {
        let history = format!("n1 joins 1\nn2 joins 1\nhealed n1 n2\n{history}");
        assert_eq!(missing(&mut Agreement::default(), &history).as_deref(), expected);
    }

    #[test]
    fn equal_lists_are_enough() {
        assert_missing("n1 holds n2.1 alive\nn2 holds n1.1 suspected", None);
        assert_missing("n1 holds n2.1 alive\nn2 joins 2\nn1 holds n2.2 alive\nn2 holds n1.1 alive", None);
        // `accuracy` and `detection` check whether the lists are right.
        assert_missing("n1 holds n2.1 alive\nn2 holds n1.1 alive\nn1 n2 holds n3.1 alive", None);
    }

    #[test]
    fn a_different_member_or_identity_is_reported() {
        let history = "n1 holds n2.1 alive\nn2 holds n1.1 alive\nn1 holds n3.1 alive";
        assert_missing(
            history,
            Some("n1 and n2 did not agree on the members (n1 has {n1.1, n2.1, n3.1} and n2 has {n1.1, n2.1})"),
        );
        let history = "n1 holds n2.1 alive\nn2 holds n1.1 alive\nn2 joins 2";
        assert_missing(
            history,
            Some("n1 and n2 did not agree on the members (n1 has {n1.1, n2.1} and n2 has {n1.1, n2.2})"),
        );
    }
}
