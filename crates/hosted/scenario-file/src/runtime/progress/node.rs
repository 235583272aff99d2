//! How far a node has come.

use std::collections::BTreeSet;

use crate::model::nodes::ExitExpectation;

/// What outlasts the programs of a node.
#[derive(Clone, Default)]
pub(crate) struct NodeState {
    pub(crate) stage: NodeStage,
    /// Whether it has come by a change of members.
    pub(crate) is_newcomer: bool,
    /// The positions of the versions whose server has started on its present disk.
    pub(crate) started_versions: BTreeSet<usize>,
    /// Whether the check runs inside it, and whether that has ended.
    pub(crate) has_check: bool,
    pub(super) is_checked: bool,
}

/// A node never goes back to an earlier stage: after a wipe it runs `init` again, but stays `Started` for those that depend on it.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum NodeStage {
    /// It waits for its first boot or for other nodes, or runs `init`.
    #[default]
    Preparing,
    /// Its server has run.
    Started {
        life: ExitExpectation,
        /// Whether it must pass its health check again after the heal.
        is_checked_again: bool,
    },
    /// Its server has exited for good.
    Completed(ExitExpectation),
}

impl NodeState {
    pub(crate) fn has_started(&self) -> bool {
        matches!(self.stage, NodeStage::Started { .. } | NodeStage::Completed(_))
    }

    pub(crate) fn has_completed(&self) -> bool {
        matches!(self.stage, NodeStage::Completed(_))
    }
}
