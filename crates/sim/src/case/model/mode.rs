//! How Squall has derived a case from that of its seed.

use serde::{Deserialize, Serialize};

use super::is_default;
use crate::vocabulary::{NodeId, content_hash};

/// How Squall has derived a case from that of its seed. The expansion of a seed has the default.
///
/// The parts combine: a calm run can be brief, and its variant can be examined.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Mode {
    /// The case comes from the dense variant of its seed. This does not change a run.
    #[serde(skip_serializing_if = "is_default")]
    pub dense: Option<Attack>,
    /// Whether the case comes from the calm run of a sweep. A suite may then end early.
    #[serde(rename = "from_calm_run", skip_serializing_if = "is_default")]
    pub is_calm: bool,
    /// Whether a suite has no pass after the heal, and may end early.
    #[serde(rename = "brief", skip_serializing_if = "is_default")]
    pub is_brief: bool,
    /// The run goes on after the heal until a node makes this periodic request again.
    #[serde(skip_serializing_if = "is_default")]
    pub awaited_request: Option<RequestId>,
    /// Further runs examine what the only fault has done.
    #[serde(skip_serializing_if = "is_default")]
    pub examination: Option<Examination>,
    /// Further runs send these two requests of the load at the same time.
    #[serde(skip_serializing_if = "is_default")]
    pub overlap: Option<Box<[LoadRequest; 2]>>,
    /// A run of `squall test` has only these tests. Some runners also keep to their order.
    #[serde(skip_serializing_if = "is_default")]
    pub tests: Option<Vec<String>>,
    /// A run of `squall test` has only these delays, and not those that its seed draws.
    #[serde(skip_serializing_if = "is_default")]
    pub delays: Option<Vec<Delay>>,
    /// Above 0, this number draws new delays for the case's test, and for the others in which it lists any.
    #[serde(skip_serializing_if = "is_default")]
    pub delay_variation: u64,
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

/// The further runs that a variant can ask for.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Examination {
    /// They compare the disturbed operation with the same one without the fault.
    Operation,
    /// They repeat the fault, and look for a leak.
    Leak,
}

/// One HTTP request of the load. It names no statement, so it still fits after a fix.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LoadRequest {
    /// Such as `POST /accounts/#`.
    pub route: String,
    /// The number of earlier requests of that route.
    pub earlier: u32,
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

/// One departure from the calm order of threads.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Delay {
    /// What happens, by the name that the simulated Linux has for it, such as `wait`.
    pub kind: String,
    /// How long, or with which random numbers.
    pub amount: DelayAmount,
    /// A hash of the test during which it happens. If the runner names none, it is the number of earlier results.
    pub test_hash: u64,
    /// A hash of the thread, its place, and the number of its earlier visits there.
    pub place_hash: u32,
}

/// The size of a delay.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DelayAmount {
    /// Its time.
    TimeNs(u64),
    /// The seed of a kind without a time.
    Seed(u64),
}

impl DelayAmount {
    /// The time or the seed.
    pub fn value(self) -> u64 {
        let (DelayAmount::TimeNs(value) | DelayAmount::Seed(value)) = self;
        value
    }
}
