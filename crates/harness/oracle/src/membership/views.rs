//! The real members of the group, and the list of each.

use sim::{Event, NodeId, Observed, PlanEvent, ProcessEvent, Time};

use super::fact::{Gossiping, Identity, MembershipFact, membership_fact};
use super::lists::Lists;
use crate::by_node::ByNode;

/// The real members at one moment, and the list of each member.
#[derive(Clone, Debug, Default)]
pub(crate) struct Views {
    presences: ByNode<Presence>,
    lists: Lists,
    /// The healed nodes.
    core: Option<Vec<NodeId>>,
}

/// The membership of a node, now and before.
#[derive(Clone, Debug, Default)]
struct Presence {
    part: Part,
    /// The time since which the node has its current identity, or none.
    since: Time,
    /// All earlier identities with the times of their ends, in order.
    ended: Vec<(Identity, Time)>,
}

/// The membership of a node.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Part {
    /// It has not joined since its last boot.
    #[default]
    None,
    /// It has crashed.
    Dead,
    /// It is a member with this identity.
    As(Identity),
    /// It runs, but has left on purpose.
    Left,
}

impl Views {
    pub(crate) fn observe<P: Gossiping>(&mut self, observed: &Observed<'_, P>) {
        self.lists.observe(observed);
        if let Event::Plan(PlanEvent::Healed { core }) = observed.what {
            self.core = Some(core.to_vec());
        }
        let presence = self.presences.get_mut(observed.node);
        match observed.what {
            Event::Process(ProcessEvent::Died(_)) => presence.turn(Part::Dead, observed.time),
            Event::Process(ProcessEvent::Booted { .. }) => presence.turn(Part::None, observed.time),
            _ => {}
        }
        match membership_fact(observed) {
            // The facts of the last step before a crash follow the crash.
            _ if presence.part == Part::Dead => {}
            Some(MembershipFact::Joined(identity)) => presence.turn(Part::As(*identity), observed.time),
            Some(MembershipFact::Left(_)) => presence.turn(Part::Left, observed.time),
            _ => {}
        }
    }

    /// The healed nodes, or `None` before the heal.
    pub(crate) fn core(&self) -> Option<&[NodeId]> {
        self.core.as_deref()
    }

    pub(crate) fn part(&self, node: NodeId) -> Part {
        self.presences.get(node).map(|presence| presence.part).unwrap_or_default()
    }

    /// The time since which a node has its current identity, or none.
    pub(crate) fn since(&self, node: NodeId) -> Time {
        self.presences.get(node).map(|presence| presence.since).unwrap_or_default()
    }

    /// The time at which an unused identity ended. If it never existed, the time of its node's last change.
    pub(crate) fn gone_since(&self, gone: Identity) -> Time {
        let ended = self.presences.get(gone.node).map(|presence| presence.ended.as_slice()).unwrap_or_default();
        // An identity may be used again, so its last end counts.
        ended.iter().rfind(|(identity, _)| *identity == gone).map_or_else(|| self.since(gone.node), |(_, at)| *at)
    }

    /// Returns the members among the healed nodes.
    pub(crate) fn members(&self) -> impl Iterator<Item = Identity> + '_ {
        self.core.iter().flatten().filter_map(|node| match self.part(*node) {
            Part::As(identity) => Some(identity),
            Part::None | Part::Dead | Part::Left => None,
        })
    }

    /// Returns the healed nodes that still have to join.
    pub(crate) fn awaited(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.core.iter().flatten().copied().filter(|node| matches!(self.part(*node), Part::None | Part::Dead))
    }

    /// Returns the active members in a node's list, without the node itself.
    pub(crate) fn active(&self, node: NodeId) -> impl Iterator<Item = Identity> + '_ {
        self.lists.active(node)
    }
}

impl Presence {
    /// Changes the membership. Only the start or end of an identity changes the time: a node that crashed at 5 s and booted at
    /// 9 s is no member since 5 s.
    fn turn(&mut self, part: Part, now: Time) {
        let before = std::mem::replace(&mut self.part, part);
        if part == before {
            return;
        }
        if let Part::As(identity) = before {
            self.ended.push((identity, now));
        }
        if let (Part::As(_), _) | (_, Part::As(_)) = (before, part) {
            self.since = now;
        }
    }
}
