//! How far a node has come.

use std::collections::BTreeSet;
use std::time::Duration;

use os::message::Port;

use crate::scenario_file::model::nodes::Life;
use crate::scenario_file::runtime::restarts::Restarts;

/// What outlasts the programs of a node.
#[derive(Clone, Default)]
pub(crate) struct Node {
    pub(crate) stage: NodeStage,
    /// Whether it has come by a change of members.
    pub(crate) is_newcomer: bool,
    /// The exit after which a service restarts, as a sentence without its subject.
    pub(crate) last_exit: Option<String>,
    pub(crate) restarts: Restarts,
    /// The uptime that shows that such a service is in no crash loop.
    pub(crate) probation: Duration,
    pub(crate) has_been_ready: bool,
    /// The ports on which it has served.
    pub(crate) ports: BTreeSet<Port>,
    /// The time that it must stay up after a relapse.
    pub(crate) trial: Duration,
    /// The end of its last try, as a sentence without its subject, until it has passed its trial.
    pub(crate) relapse: Option<String>,
    /// Why it has not recovered for good, as such a sentence.
    pub(crate) unstable: Option<String>,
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
        life: Life,
        /// Whether it must pass its health check again after the heal.
        is_checked_again: bool,
    },
    /// Its server has exited for good.
    Completed(Life),
}

impl Node {
    /// Says why it has not recovered for good. At each moment of a crash loop something else is missing.
    pub(super) fn shortfall(&self) -> Option<&str> {
        self.unstable.as_deref().or(self.relapse.as_deref())
    }

    pub(crate) fn has_started(&self) -> bool {
        matches!(self.stage, NodeStage::Started { .. } | NodeStage::Completed(_))
    }

    pub(crate) fn has_completed(&self) -> bool {
        matches!(self.stage, NodeStage::Completed(_))
    }
}
