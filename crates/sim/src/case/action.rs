//! The meaning of a plan item.
//!
//! [`Item`] is the stored form, and its types cannot grow. So it encodes a newer action as a released fault with a reserved id. Only
//! this module knows that encoding: all other code matches on [`Action`], [`Aim`] and [`Cue`].

use std::ops::RangeInclusive;
use std::slice;

use crate::case::fault::Fault;
use crate::case::ids;
use crate::case::moment::Moment;
use crate::case::plan::{Item, Plan, Target, When};
use crate::vocabulary::{Domain, Hex, NodeId};

/// What a plan item does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Action {
    /// Injects a fault.
    Inject(Fault),
    /// Stops a node, and starts it with another version.
    ChangeVersion(VersionStep),
    /// Changes the salt of a domain. The cluster suffers nothing.
    Reseed(Domain, Hex),
}

/// A change of a node's version.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum VersionStep {
    /// To the next version.
    Upgrade,
    /// To the one before.
    Rollback,
}

/// What a plan item acts on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Aim<'a> {
    Processes(&'a [NodeId]),
    /// All nodes except these.
    OtherNodes(&'a [NodeId]),
    /// The links between two groups.
    Between(&'a [NodeId], &'a [NodeId]),
    /// The process that has set the item off.
    Subject,
    Link(NodeId, NodeId),
    Message {
        from: NodeId,
        to: NodeId,
        tag: Hex,
        occurrence: u32,
    },
}

/// What a plan item waits for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Cue {
    Time,
    Fact,
    Request(Moment),
}

/// The stored and printed forms of an action that no [`Fault`] names.
struct Encoding {
    action: Action,
    verb: &'static str,
    fault: Fault,
    ids: RangeInclusive<u32>,
}

/// A new action is one more row.
static ENCODINGS: [Encoding; 2] = [Encoding::of(VersionStep::Upgrade), Encoding::of(VersionStep::Rollback)];

impl Encoding {
    const fn of(step: VersionStep) -> Encoding {
        Encoding { action: Action::ChangeVersion(step), verb: step.verb(), fault: Fault::Stop, ids: step.ids() }
    }
}

impl VersionStep {
    /// Both directions.
    pub const ALL: [VersionStep; 2] = [VersionStep::Upgrade, VersionStep::Rollback];

    /// The ids of its plan items.
    pub const fn ids(self) -> RangeInclusive<u32> {
        match self {
            VersionStep::Upgrade => ids::UPGRADES,
            VersionStep::Rollback => ids::ROLLBACKS,
        }
    }

    /// Its words in a printed plan.
    pub const fn verb(self) -> &'static str {
        match self {
            VersionStep::Upgrade => "upgrade",
            VersionStep::Rollback => "roll back",
        }
    }
}

impl Action {
    /// Returns the actions that no [`Fault`] names, each with its words in a printed plan.
    pub fn verbs() -> impl Iterator<Item = (Action, &'static str)> {
        ENCODINGS.iter().map(|encoding| (encoding.action, encoding.verb))
    }

    /// Encodes the action. [`Plan::add`] gives the item an id of its own.
    pub fn item(self, when: When, target: Target, lasts_ns: Option<u64>) -> Item {
        let (id, fault) = match self {
            Action::Inject(fault) => (0, fault),
            Action::Reseed(domain, salt) => (0, Fault::Reseed { domain, salt }),
            _ => self.encoding().map(|it| (*it.ids.start(), it.fault)).expect("each other action has an encoding"),
        };
        Item { id, when, target, fault, lasts_ns, outlasts_heal: false }
    }

    pub(crate) fn verb(self) -> Option<&'static str> {
        self.encoding().map(|encoding| encoding.verb)
    }

    fn encoding(self) -> Option<&'static Encoding> {
        ENCODINGS.iter().find(|encoding| encoding.action == self)
    }

    fn decode(fault: Fault, id: u32) -> Action {
        match (ENCODINGS.iter().find(|it| it.ids.contains(&id) && it.fault == fault), fault) {
            (Some(encoding), _) => encoding.action,
            (None, Fault::Reseed { domain, salt }) => Action::Reseed(domain, salt),
            (None, fault) => Action::Inject(fault),
        }
    }
}

impl Item {
    /// What the item does.
    #[doc(hidden)]
    pub fn action(&self) -> Action {
        Action::decode(self.fault, self.id)
    }

    /// The change of the version, if this is its action.
    #[doc(hidden)]
    pub fn version_step(&self) -> Option<VersionStep> {
        if let Action::ChangeVersion(step) = self.action() { Some(step) } else { None }
    }

    pub(crate) fn aim(&self) -> Aim<'_> {
        match &self.target {
            Target::Node(id) => Aim::Processes(slice::from_ref(id)),
            Target::Nodes(ids) => Aim::Processes(ids),
            Target::AllBut(ids) => Aim::OtherNodes(ids),
            Target::All => Aim::OtherNodes(&[]),
            Target::Between { one, other } => Aim::Between(one, other),
            Target::Subject => Aim::Subject,
            &Target::Link { from, to } => Aim::Link(from, to),
            &Target::Message { from, to, tag, occurrence } => Aim::Message { from, to, tag, occurrence },
        }
    }

    pub(crate) fn cue(&self) -> Cue {
        match &self.when {
            When::At { .. } => Cue::Time,
            When::On { fact, .. } => Moment::labelled(fact).map_or(Cue::Fact, Cue::Request),
        }
    }
}

impl Plan {
    /// Adds an item under a free id that keeps its action. Returns this id, or none if no such id is left.
    #[doc(hidden)]
    pub fn add(&mut self, item: Item) -> Option<u32> {
        let (action, taken) = (item.action(), self.items.iter().map(|item| item.id));
        let id = match action.encoding() {
            Some(encoding) => encoding.ids.clone().find(|id| taken.clone().all(|taken| taken != *id)),
            // The next id could turn a stop into an upgrade.
            None => (taken.max().unwrap_or(0).checked_add(1)?..=u32::MAX)
                .find(|id| Action::decode(item.fault, *id) == action),
        }?;
        self.items.push(Item { id, ..item });
        Some(id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::case::plan::Heal;
    use crate::vocabulary::Time;

    #[test]
    fn each_action_survives_its_encoding_whatever_came_before() {
        let plain = [Action::Inject(Fault::Stop), Action::Reseed(Domain::Draw, Hex(7))];
        let actions: Vec<Action> = Action::verbs().map(|(action, _)| action).chain(plain).collect();
        for (first, second) in actions.iter().flat_map(|first| actions.iter().map(move |second| (*first, *second))) {
            let mut plan = Plan { heal: Heal { at_ns: Time::ZERO, core: None }, items: Vec::new() };
            let ids = [first, second].map(|it| plan.add(it.item(When::At { at_ns: Time::ZERO }, Target::All, None)));
            assert_ne!(ids[0], ids[1]);
            assert_eq!(plan.items.iter().map(Item::action).collect::<Vec<_>>(), [first, second]);
        }
    }
}
