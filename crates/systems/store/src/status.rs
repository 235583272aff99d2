//! The state of a node for operators.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::id::{GroupId, NodeId};
use crate::placement::Placement;

/// A copy of a node's state.
#[derive(Clone, Debug)]
pub struct Status {
    /// The node.
    pub id: NodeId,
    /// The latest placement that it knows.
    pub placement: Arc<Placement>,
    /// The number of its replicas.
    pub replica_count: usize,
    /// Its leaderships.
    pub leaderships: Vec<Leadership>,
}

/// A leader's view of its group.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Leadership {
    /// The group.
    pub group: GroupId,
    /// The term.
    pub term: u64,
    /// The bytes of all keys and values.
    pub bytes: usize,
    /// The number of committed entries that the slowest replica has not acknowledged to this leader.
    pub lag: u64,
}
