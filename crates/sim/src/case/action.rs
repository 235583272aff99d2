//! The meaning of a plan item.
//!
//! [`Item`] is the stored form, and its types cannot grow. So it encodes a newer action as a released fault with a reserved id. Only
//! this module knows that encoding: all other code matches on [`Action`], [`Aim`] and [`Cue`].
//!
//! The only text in an item is the label of its trigger. So an item with the name of a command or a role has a reserved label, and
//! is due at the time from which that trigger would count.

use std::ops::RangeInclusive;
use std::slice;

use crate::case::fault::Fault;
use crate::case::ids;
use crate::case::moment::Moment;
use crate::case::plan::{Item, Plan, Point, Target, When};
use crate::vocabulary::{Domain, Hex, NodeId, Time};

/// The label is `sim.at:COMMAND@ROLE`. One of the names can be empty.
const NAMES_PREFIX: &str = "sim.at:";
/// The label is `sim.line:TEMPLATE`. Without a template, it stands for any rare line.
const LINE_PREFIX: &str = "sim.line:";
/// It stores the actions that harm nothing. It has no kind, so no report counts it as a fault.
const NO_FAULT: Fault = Fault::Reseed { domain: Domain::Heal, salt: Hex(0) };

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
    /// Runs the [named](Names) command of an operator.
    Run,
    /// Begins a change of a group's members.
    ChangeMember(MemberStep),
}

/// A change of a group's members.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum MemberStep {
    /// A spare node joins.
    Add,
    /// A member leaves, and becomes a spare node.
    Remove,
    /// A member leaves, and joins again with an empty disk.
    Replace,
}

/// The names in an item with a time.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Names<'a> {
    /// The command of [`Action::Run`].
    pub(crate) command: Option<&'a str>,
    /// The node with this role is the [subject](Target::Subject) of the item.
    pub(crate) role: Option<&'a str>,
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
    /// The process that has set the item off, or that has its role.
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
pub(crate) enum Cue<'a> {
    Time,
    Fact,
    Request(Moment),
    /// A line of output with this template, or else a rare one.
    Line(Option<&'a str>),
}

/// The stored and printed forms of an action that no [`Fault`] names.
struct Encoding {
    action: Action,
    verb: &'static str,
    fault: Fault,
    ids: RangeInclusive<u32>,
}

/// A new action is one more row.
static ENCODINGS: [Encoding; 6] = [
    Encoding::of(VersionStep::Upgrade),
    Encoding::of(VersionStep::Rollback),
    Encoding::harmless(Action::Run, "run", ids::COMMANDS),
    Encoding::harmless(Action::ChangeMember(MemberStep::Add), "add", ids::ADDITIONS),
    Encoding::harmless(Action::ChangeMember(MemberStep::Remove), "remove", ids::REMOVALS),
    Encoding::harmless(Action::ChangeMember(MemberStep::Replace), "replace", ids::REPLACEMENTS),
];

impl Encoding {
    const fn of(step: VersionStep) -> Encoding {
        Encoding { action: Action::ChangeVersion(step), verb: step.verb(), fault: Fault::Stop, ids: step.ids() }
    }

    const fn harmless(action: Action, verb: &'static str, ids: RangeInclusive<u32>) -> Encoding {
        Encoding { action, verb, fault: NO_FAULT, ids }
    }
}

impl<'a> Names<'a> {
    /// Names a command, a role, both or neither.
    pub fn new(command: Option<&'a str>, role: Option<&'a str>) -> Names<'a> {
        Names { command, role }
    }

    /// Encodes these names and a time.
    pub fn at(self, time: Time) -> When {
        if self == Names::default() {
            return When::At { at_ns: time };
        }
        let fact = format!("{NAMES_PREFIX}{}@{}", self.command.unwrap_or_default(), self.role.unwrap_or_default());
        When::On { fact, node: None, from_ns: time, nth: 1, point: Point::Effects(0) }
    }

    fn decode(label: &'a str) -> Option<Names<'a>> {
        let (command, role) = label.strip_prefix(NAMES_PREFIX)?.rsplit_once('@')?;
        Some(Names { command: unless_empty(command), role: unless_empty(role) })
    }
}

/// Encodes a [`Cue::Line`].
pub(crate) fn label_of_line(template: Option<&str>) -> String {
    format!("{LINE_PREFIX}{}", template.unwrap_or_default())
}

fn unless_empty(text: &str) -> Option<&str> {
    Some(text).filter(|text| !text.is_empty())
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

    /// Whether it is a command or a change of members.
    pub(crate) fn is_of_operator(self) -> bool {
        matches!(self, Action::Run | Action::ChangeMember(_))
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

    pub(crate) fn cue(&self) -> Cue<'_> {
        let When::On { fact, .. } = &self.when else { return Cue::Time };
        match fact.strip_prefix(LINE_PREFIX) {
            Some(template) => Cue::Line(unless_empty(template)),
            None if Names::decode(fact).is_some() => Cue::Time,
            None => Moment::labelled(fact).map_or(Cue::Fact, Cue::Request),
        }
    }

    /// The time at which it is due, unless it waits for a trigger.
    #[doc(hidden)]
    pub fn time(&self) -> Option<Time> {
        (self.cue() == Cue::Time).then(|| self.earliest())
    }

    pub(crate) fn names(&self) -> Names<'_> {
        match &self.when {
            When::On { fact, .. } => Names::decode(fact).unwrap_or_default(),
            When::At { .. } => Names::default(),
        }
    }

    /// Whether its cue, its names and its target fit an action of an operator, if it has one.
    pub(super) fn fits_operator(&self) -> Option<bool> {
        let (action, Names { command, role }) = (self.action(), self.names());
        let has_target =
            if role.is_some() { self.target == Target::Subject } else { matches!(self.target, Target::Node(_)) };
        action.is_of_operator().then(|| {
            self.cue() == Cue::Time
                && has_target
                && self.lasts_ns.is_none()
                && command.is_some() == (action == Action::Run)
        })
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
