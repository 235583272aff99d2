//! How Squall has derived a case from that of its seed.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::is_default;
use crate::vocabulary::{NodeId, content_hash};

/// How Squall has derived a case from that of its seed. The expansion of a seed has the default.
///
/// The parts combine: a calm run can be brief, and its variant can be examined.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Mode {
    /// The case comes from the dense variant of its seed. This does not change a run.
    #[serde(skip_serializing_if = "is_default")]
    pub dense: Option<Attack>,
    /// Whether the case comes from the systematic search. This does not change a run.
    #[serde(rename = "systematic", skip_serializing_if = "is_default")]
    pub is_systematic: bool,
    /// Whether the case comes from the calm run of a sweep. Its load may then end early.
    #[serde(rename = "from_calm_run", skip_serializing_if = "is_default")]
    pub is_calm: bool,
    /// Whether the load is not repeated after the heal, and may end early.
    #[serde(rename = "brief", skip_serializing_if = "is_default")]
    pub is_brief: bool,
    /// The run goes on after the heal until a node makes this periodic request again.
    #[serde(skip_serializing_if = "is_default")]
    pub awaited_request: Option<RequestId>,
    /// Further runs begin these two operations of the load at the same time, which counts as a fault. The search names them.
    #[serde(skip_serializing_if = "is_default")]
    pub overlap: Option<Box<[Value; 2]>>,
    /// All other fields belong to the search of the scenario, which also refuses those that it does not know.
    #[serde(flatten)]
    pub of_search: Map<String, Value>,
}

/// What a dense variant has much of.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Attack {
    /// Link faults and restarts.
    #[default]
    Faults = 1,
    /// Messages that are held back.
    Reordering = 2,
}

/// One kind of request of one node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RequestId {
    node: NodeId,
    hash: u32,
}

impl RequestId {
    /// Takes the sender, and the object of the request's point.
    pub fn new(node: NodeId, object: &str) -> RequestId {
        RequestId { node, hash: (content_hash(object) >> 32) as u32 }
    }

    /// Whether two nodes make the same request.
    pub fn is_like(self, other: RequestId) -> bool {
        self.hash == other.hash
    }

    /// The sender.
    pub fn node(self) -> NodeId {
        self.node
    }
}
