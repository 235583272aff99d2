//! The parts of a plan: its heal, and the point, the target and the outcome of an item.

use serde::{Deserialize, Serialize};

use crate::vocabulary::{Hex, NodeId, Time};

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

/// The moment of a strike, relative to the step of its trigger fact.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Point {
    /// After this number of messages and disk requests of the step. 0 is before all of them.
    ///
    /// If a disk request is the trigger, only the disk requests of its process count, from that one on, and also in later steps. So 0
    /// is just before the request, and 1 is just after it: a sync is then under way.
    #[serde(rename = "after_effects")]
    Effects(u32),
    /// This many nanoseconds after the step.
    AfterNs(u64),
}

/// The target of an item.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
#[non_exhaustive]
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
    /// The node that has this role when the item is due.
    Role(String),
    /// The whole run for a reseed, and all machines for a jump of the wall clock.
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

impl From<NodeId> for Target {
    fn from(node: NodeId) -> Target {
        Target::Node(node)
    }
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
