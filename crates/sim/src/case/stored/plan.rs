//! The planned faults of a case, as data: their times, targets and durations.
//!
//! The outcome of an item is fired, withheld or never. A plan contains no random choices for the run, so the shrinker
//! can remove any item without changing the others.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::onset::{self, Names, When};
use super::{action, ids};
use crate::case::model::{self, Action, VersionStep};
use crate::case::parts::{Fault, Heal, Target};
use crate::vocabulary::{NodeId, Time};

/// The planned faults of a run, and its heal.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// The end of the safety phase.
    pub heal: Heal,
    /// The faults, in the order of their ids.
    pub items: Vec<Item>,
}

/// A planned fault with its time and target.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Item {
    /// The id within the plan. It does not change if other items are removed.
    pub id: u32,
    /// The time or the trigger.
    pub when: When,
    /// The target.
    pub target: Target,
    /// The fault.
    pub fault: Fault,
    /// The duration, for example until a restart or the end of a partition. Without it the fault lasts until the heal,
    /// or [even longer](Self::outlasts_heal). Only faults that [last](Fault::lasts) have a duration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lasts_ns: Option<u64>,
    /// Whether the links of an endless partition stay cut after the heal, even between healed nodes. Progress is
    /// demanded in the remaining topology, so the scenario must promise it there.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub outlasts_heal: bool,
}

impl Plan {
    /// The first id for items of [`Spec::arrange`](crate::Spec::arrange). Lower ids belong to the expansion of the
    /// seed.
    pub const ARRANGED_IDS: u32 = ids::FIRST_ARRANGED;

    /// Adds an item under a free id. Returns this id, or none if no id is left.
    pub fn add(&mut self, item: Item) -> Option<u32> {
        let action = item.action();
        let id = action::free_id(action, self.items.iter().map(|item| item.id))?;
        self.items.push(Item { id, fault: action::encode(action, id), ..item });
        Some(id)
    }

    /// Returns the period of each item that takes a process or a link out of service, if it strikes as early as it can.
    pub fn outages(&self) -> impl Iterator<Item = Range<Time>> {
        Vec::from_iter(model::Plan::decode(self).outages()).into_iter()
    }

    /// Returns the reason if the plan contradicts itself, or does not fit a cluster of these processes.
    pub(crate) fn refusal(&self, nodes: &[NodeId], clients: &[NodeId]) -> Option<String> {
        let stranger = self.heal.core.iter().flatten().find(|id| !nodes.contains(id));
        let mut seen = BTreeSet::new();
        let twice = self.items.iter().find(|item| !seen.insert(item.id));
        let mut addresses = BTreeSet::new();
        let is_message = |item: &&Item| matches!(item.target, Target::Message { .. });
        let same_message = self.items.iter().filter(is_message).find(|item| !addresses.insert(&item.target));
        let nobody = self.heal.core.as_ref().is_some_and(Vec::is_empty);
        stranger
            .map(|id| format!("plan.heal.core names {id}, which is not a node of the case"))
            .or_else(|| nobody.then(|| "plan.heal.core is empty: expected at least one node".into()))
            .or_else(|| same_message.map(|item| format!("item {} has the same message as another item", item.id)))
            .or_else(|| twice.map(|item| format!("plan.items: two items have the id {}", item.id)))
            .or_else(|| self.items.iter().find_map(|item| item.refusal(nodes, clients)))
    }
}

impl Item {
    /// What the item does.
    pub fn action(&self) -> Action {
        action::decode(self.fault, self.id, &self.target)
    }

    /// The change of the version, if this is its action.
    pub fn version_step(&self) -> Option<VersionStep> {
        if let Action::ChangeVersion(step) = self.action() { Some(step) } else { None }
    }

    /// The time at which it is due, unless it waits for a trigger.
    pub fn time(&self) -> Option<Time> {
        let (onset, _) = onset::decode(&self.when);
        onset.trigger.is_none().then_some(onset.time)
    }

    /// Prints an item with the text of its message: `at 1.250s lose n1->n2 "vote granted"`.
    pub fn with_message(&self, sent: Time, message: &str) -> String {
        model::Item::decode(self).with_message(sent, message)
    }

    /// The command that it runs.
    pub(crate) fn command(&self) -> Option<&str> {
        onset::decode(&self.when).1.command.filter(|_| self.action() == Action::Run)
    }

    fn refusal(&self, nodes: &[NodeId], clients: &[NodeId]) -> Option<String> {
        let known = |id: &NodeId| nodes.contains(id) || clients.contains(id);
        let absent = self.processes().find(|id| !known(id));
        if let Some(id) = absent {
            return Some(format!("item {} names {id}, which is not in the case", self.id));
        }
        matches!(self.when, When::On { nth: 0, .. }).then(|| format!("item {}: nth is 0: expected at least 1", self.id))
    }

    pub(crate) fn processes(&self) -> Box<dyn Iterator<Item = NodeId> + '_> {
        let trigger = match &self.when {
            When::On { node, .. } => *node,
            When::At { .. } => None,
        };
        let (pair, many): ([Option<NodeId>; 2], &[NodeId]) = match &self.target {
            Target::Node(id) => ([Some(*id), None], &[]),
            Target::Nodes(ids) | Target::AllBut(ids) => ([None; 2], ids),
            Target::Between { one, other } => {
                return Box::new(trigger.into_iter().chain(one.iter().chain(other).copied()));
            }
            Target::Link { from, to } | Target::Message { from, to, .. } => ([Some(*from), Some(*to)], &[]),
            Target::Subject | Target::All => ([None; 2], &[]),
        };
        Box::new(trigger.into_iter().chain(pair.into_iter().flatten()).chain(many.iter().copied()))
    }
}

/// Prints `at 1.250s crash n2 for 43ms`, `on elected(n3)#1 crash n2 before effects` or `in the 3rd sync of n1 crash it`. All reports
/// use this form.
impl fmt::Display for Item {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        model::Item::decode(self).fmt(f)
    }
}

impl Action {
    /// Encodes the action. [`Plan::add`] gives the item an id of its own.
    pub fn item(self, when: When, target: Target, lasts_ns: Option<u64>) -> Item {
        let id = action::first_id(self);
        Item { id, when, target, fault: action::encode(self, id), lasts_ns, outlasts_heal: false }
    }
}

impl model::Plan {
    /// Decodes each item.
    pub fn decode(plan: &Plan) -> model::Plan {
        model::Plan { heal: plan.heal.clone(), items: plan.items.iter().map(model::Item::decode).collect() }
    }

    /// Encodes each item.
    pub fn encode(self) -> Plan {
        Plan { heal: self.heal, items: self.items.into_iter().map(model::Item::encode).collect() }
    }

    /// Adds an item under a free id, unless no id is left.
    pub(crate) fn add(&mut self, item: model::Item) {
        let id = action::free_id(item.action, self.items.iter().map(|item| item.id));
        self.items.extend(id.map(|id| model::Item { id, ..item }));
    }
}

impl model::Item {
    /// Decodes any item, even one that no case may have.
    pub fn decode(item: &Item) -> model::Item {
        let (onset, Names { command, role }) = onset::decode(&item.when);
        model::Item {
            id: item.id,
            onset,
            action: item.action(),
            command: command.map(str::to_owned),
            target: item.target.clone(),
            role: role.map(str::to_owned),
            lasts_ns: item.lasts_ns,
            outlasts_heal: item.outlasts_heal,
        }
    }

    /// Returns the stored form. It depends on the id, so set that first.
    pub fn encode(self) -> Item {
        let model::Item { id, onset, action, command, target, role, lasts_ns, outlasts_heal } = self;
        let when = onset::encode(onset, Names::new(command.as_deref(), role.as_deref()));
        Item { id, when, target, fault: action::encode(action, id), lasts_ns, outlasts_heal }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::case::parts::{Fate, Point};
    use crate::vocabulary::{Domain, Hex};

    fn refusal(item: &Item, nodes: &[NodeId]) -> Option<String> {
        item.refusal(nodes, &[]).or_else(|| model::Item::decode(item).refusal())
    }

    fn item(when: When, target: Target, fault: Fault) -> Item {
        Item { id: 1, when, target, fault, lasts_ns: None, outlasts_heal: false }
    }

    fn at(millis: u64) -> When {
        When::At { at_ns: Time::from_nanos(millis * 1_000_000) }
    }

    #[test]
    fn items_are_printed_as_sentences() {
        let on = |from_ns| {
            let (fact, node) = ("elected".into(), Some(NodeId::node(3)));
            let when = When::On { fact, node, from_ns, nth: 1, point: Point::Effects(0) };
            item(when, Target::Node(NodeId::node(2)), Fault::Crash).to_string()
        };
        assert_eq!(on(Time::ZERO), "on elected(n3)#1 crash n2 before effects");
        assert_eq!(on(Time::from_nanos(1_250_000_000)), "on elected(n3)#1 from 1.250s crash n2 before effects");
        let mut timed = item(at(1250), Target::Nodes(vec![NodeId::node(1), NodeId::node(2)]), Fault::Partition);
        timed.lasts_ns = Some(43_000_000);
        assert_eq!(timed.to_string(), "at 1.250s cut off n1+n2 for 43ms");
        timed.lasts_ns = Some(1);
        assert_eq!(timed.to_string(), "at 1.250s cut off n1+n2 for an instant");
    }

    #[test]
    fn items_on_messages_are_printed_with_the_message() {
        let (from, to) = (NodeId::node(1), NodeId::node(2));
        let target = || Target::Message { from, to, tag: Hex(7), occurrence: 1 };
        let lost = item(at(0), target(), Fault::Message(Fate::Lose));
        assert_eq!(lost.to_string(), "lose n1->n2 0x0000000000000007#1");
        let sent = Time::from_nanos(1_250_000_000);
        assert_eq!(lost.with_message(sent, "vote granted"), "at 1.250s lose n1->n2 \"vote granted\"");
        let late = item(at(0), target(), Fault::Message(Fate::Deliver { latency_ns: 3_000_000 }));
        assert_eq!(late.to_string(), "deliver n1->n2 0x0000000000000007#1 after 3ms");
        let late = late.with_message(sent, "vote granted");
        assert_eq!(late, "at 1.250s deliver n1->n2 \"vote granted\" after 3ms");
        let crash = item(at(5), Target::Node(from), Fault::Crash);
        assert_eq!(crash.with_message(sent, "vote granted"), crash.to_string());
    }

    #[test]
    fn partitions_are_printed_with_their_groups() {
        let one = || vec![NodeId::node(1), NodeId::node(2)];
        let partial = Target::Between { one: one(), other: vec![NodeId::node(3)] };
        assert_eq!(item(at(1250), partial, Fault::PartialPartition).to_string(), "at 1.250s part n1+n2 from n3");
        assert_eq!(item(at(1250), Target::Nodes(one()), Fault::OneWayPartition).to_string(), "at 1.250s silence n1+n2");
        let mut kept = item(at(1250), Target::Nodes(one()), Fault::Partition);
        kept.outlasts_heal = true;
        assert_eq!(kept.to_string(), "at 1.250s cut off n1+n2 for good");
        let overlapping = Target::Between { one: one(), other: vec![NodeId::node(2)] };
        let nodes = [1, 2].map(NodeId::node);
        assert!(refusal(&item(at(1), overlapping, Fault::PartialPartition), &nodes).is_some());
    }

    #[test]
    fn each_action_survives_its_encoding_whatever_came_before() {
        let plain = [Action::Inject(Fault::Stop), Action::Reseed(Domain::Draw, Hex(7))];
        let actions: Vec<Action> = Action::verbs().map(|(action, _)| action).chain(plain).collect();
        for (first, second) in actions.iter().flat_map(|first| actions.iter().map(move |second| (*first, *second))) {
            let mut plan = Plan { heal: Heal { at_ns: Time::ZERO, core: None }, items: Vec::new() };
            // These have no reserved ids, so only their node tells them from a reseed.
            let target = |action| {
                if matches!(action, Action::Hold | Action::StopGracefully) {
                    Target::Node(NodeId::node(1))
                } else {
                    Target::All
                }
            };
            let ids = [first, second].map(|it| plan.add(it.item(When::At { at_ns: Time::ZERO }, target(it), None)));
            assert_ne!(ids[0], ids[1]);
            assert_eq!(plan.items.iter().map(Item::action).collect::<Vec<_>>(), [first, second]);
        }
    }

    #[test]
    fn impossible_items_are_rejected() {
        let nodes = [NodeId::node(1)];
        let absent = item(at(1), Target::Node(NodeId::node(2)), Fault::Crash);
        assert_eq!(refusal(&absent, &nodes).unwrap(), "item 1 names n2, which is not in the case");
        assert!(
            refusal(&item(at(1), Target::Subject, Fault::Crash), &nodes).is_some(),
            "a timed item has no trigger fact"
        );
        let mut crash = item(at(1), Target::Node(nodes[0]), Fault::Crash);
        assert!(refusal(&crash, &nodes).is_none());
        crash.outlasts_heal = true;
        assert_eq!(refusal(&crash, &nodes).unwrap(), "item 1: only a partition without an end outlasts the heal");
    }
}
