//! The planned faults of a case, as data: their times, targets and durations.
//!
//! The outcome of an item is fired, withheld or never. A plan contains no random choices for the run, so the shrinker
//! can remove any item without changing the others.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::case::fault::{Fault, TargetShape};
use crate::case::ids;
use crate::vocabulary::{Hex, NodeId, Time};

/// The planned faults of a run, and its heal.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Plan {
    /// The end of the safety phase.
    pub heal: Heal,
    /// The faults, in the order of their ids.
    pub items: Vec<Item>,
}

/// The end of the safety phase. A sufficient core of nodes is healed, all other nodes stay as they are, and progress is
/// demanded.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Heal {
    /// The time.
    pub at_ns: Time,
    /// The nodes to heal. If the case does not name them, the scenario's [`Survival`](crate::Survival) chooses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub core: Option<Vec<NodeId>>,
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

/// The time or the trigger of an item.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum When {
    /// At a point in virtual time.
    At {
        /// The time.
        at_ns: Time,
    },
    /// On a fact, or on a disk request: [`ON_WRITE`](crate::ON_WRITE), [`ON_RESIZE`](crate::ON_RESIZE),
    /// [`ON_SYNC`](crate::ON_SYNC), [`ON_RENAME`](crate::ON_RENAME)
    /// or [`ON_RECOVERY`](crate::ON_RECOVERY).
    On {
        /// The fact's label.
        fact: String,
        /// If present, only facts of this process count. Otherwise the facts of all processes count, or the disk requests of all nodes.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<NodeId>,
        /// Facts before this time do not count.
        #[serde(default, skip_serializing_if = "is_start")]
        from_ns: Time,
        /// The number of the fact among those that count, starting at 1.
        nth: u32,
        /// The exact moment in the step of the fact, or after it.
        point: Point,
    },
}

fn is_start(time: &Time) -> bool {
    *time == Time::ZERO
}

/// The moment of a strike, relative to the step of its trigger fact.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Point {
    /// After this number of messages and disk requests of the step. 0 is before all of them.
    ///
    /// If a disk request is the trigger, only the disk requests of its process count, from that one on, and also in later steps. So 0
    /// is just before the request, and 1 is just after it: a sync is then under way.
    Effects(u32),
    /// This many nanoseconds after the step.
    AfterNs(u64),
}

/// The target of an item.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Target {
    /// One node.
    Node(NodeId),
    /// Several nodes. For a partition they are one side.
    Nodes(Vec<NodeId>),
    /// Two groups. All other processes reach both.
    Between {
        /// One group.
        one: Vec<NodeId>,
        /// The other group. The groups have no common member.
        other: Vec<NodeId>,
    },
    /// All nodes except these.
    AllBut(Vec<NodeId>),
    /// The process of the trigger fact.
    Subject,
    /// The whole run, for a reseed.
    All,
    /// The session or the links between two processes. The order of the two does not matter.
    Link {
        /// One end.
        from: NodeId,
        /// The other end.
        to: NodeId,
    },
    /// One message, by its address.
    Message {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// [`Payload::tag`](crate::Payload::tag).
        tag: Hex,
        /// The number of earlier messages with this tag on this link.
        occurrence: u32,
    },
}

/// The outcome of an item.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ItemOutcome {
    /// It struck. For a kind that [strikes at a boot](crate::FaultKind::strikes_at_boot), the trap was set, and may never take
    /// effect.
    Fired(Time),
    /// It was due, but was withheld.
    Withheld(&'static str),
    /// It was never due.
    Never,
}

impl Plan {
    /// The first id for items of [`Spec::arrange`](crate::Spec::arrange). Lower ids belong to the expansion of the
    /// seed.
    pub const ARRANGED_IDS: u32 = ids::FIRST_ARRANGED;

    /// Returns the reason if a cluster of these processes cannot carry out the plan.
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
    /// Returns the reason if a cluster of these processes cannot carry out the item.
    pub(crate) fn refusal(&self, nodes: &[NodeId], clients: &[NodeId]) -> Option<String> {
        let known = |id: &NodeId| nodes.contains(id) || clients.contains(id);
        let absent = self.processes().find(|id| !known(id));
        if let Some(id) = absent {
            return Some(format!("item {} names {id}, which is not in the case", self.id));
        }
        if matches!(self.when, When::On { nth: 0, .. }) {
            return Some(format!("item {}: nth is 0: expected at least 1", self.id));
        }
        if let Fault::ClockRate { error_ppm: ..-1_000_000 } = self.fault {
            return Some(format!(
                "item {}: a clock cannot run backwards: expected error_ppm of at least -1000000",
                self.id
            ));
        }
        if self.outlasts_heal && (!self.fault.cuts_links() || self.lasts_ns.is_some()) {
            return Some(format!("item {}: only a partition without an end outlasts the heal", self.id));
        }
        let triggered = matches!(self.when, When::On { .. });
        let fits = match (self.fault.target_shape(), &self.target) {
            (Some(TargetShape::Groups), Target::Between { one, other }) => !one.iter().any(|id| other.contains(id)),
            (Some(TargetShape::Session | TargetShape::Links), Target::Link { from, to }) => from != to,
            (Some(TargetShape::Groups | TargetShape::Session), _) => false,
            (Some(_), Target::Node(_) | Target::Nodes(_) | Target::AllBut(_)) => true,
            (Some(_), Target::Subject) => triggered,
            (None, Target::All) => matches!(self.fault, Fault::Reseed { .. }),
            (None, Target::Message { .. }) => matches!(self.fault, Fault::Message(_)) && !triggered,
            _ => false,
        };
        match self.fits_operator().unwrap_or(fits) {
            true => None,
            false if self.action().is_of_operator() => {
                Some(format!("item {}: expected a time, one process or role, and no duration", self.id))
            }
            false => Some(format!("item {}: {:?} of {:?} is not supported", self.id, self.fault, self.target)),
        }
    }

    fn processes(&self) -> Box<dyn Iterator<Item = NodeId> + '_> {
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::case::fault::Fate;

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
        assert!(item(at(1), overlapping, Fault::PartialPartition).refusal(&nodes, &[]).is_some());
    }

    #[test]
    fn impossible_items_are_rejected() {
        let nodes = [NodeId::node(1)];
        let absent = item(at(1), Target::Node(NodeId::node(2)), Fault::Crash);
        assert_eq!(absent.refusal(&nodes, &[]).unwrap(), "item 1 names n2, which is not in the case");
        assert!(
            item(at(1), Target::Subject, Fault::Crash).refusal(&nodes, &[]).is_some(),
            "a timed item has no trigger fact"
        );
        let mut crash = item(at(1), Target::Node(nodes[0]), Fault::Crash);
        assert!(crash.refusal(&nodes, &[]).is_none());
        crash.outlasts_heal = true;
        assert_eq!(crash.refusal(&nodes, &[]).unwrap(), "item 1: only a partition without an end outlasts the heal");
    }
}
