//! How far a node has come.

use std::collections::BTreeSet;
use std::time::Duration;

use os::message::Port;

use crate::scenario_file::model::nodes::Life;

/// What outlasts the programs of a node.
#[derive(Clone, Default)]
pub(crate) struct Node {
    pub(crate) stage: NodeStage,
    /// Whether `init` has prepared its present disk.
    pub(crate) is_initialised: bool,
    /// Whether it has come by a change of members.
    pub(crate) is_newcomer: bool,
    /// The exit after which a service restarts, as a sentence without its subject.
    pub(crate) last_exit: Option<String>,
    /// The uptime that shows that such a service is in no crash loop.
    pub(crate) probation: Duration,
    /// Why it is not ready, as a sentence without its subject.
    pub(crate) missing: Option<String>,
    pub(crate) has_been_ready: bool,
    /// The ports on which it has served.
    pub(crate) ports: BTreeSet<Port>,
    /// The time that it must stay up after a relapse.
    pub(crate) trial: Duration,
    /// The end of its last try, as a sentence without its subject, until it has passed its trial.
    pub(crate) relapse: Option<String>,
    /// Why it has not recovered for good, as such a sentence.
    pub(crate) unstable: Option<String>,
}

/// A node never goes back to an earlier stage: after a wipe it runs `init` again, but stays `Started` for those that depend on it.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum NodeStage {
    /// For its first boot, or for other nodes.
    #[default]
    Waiting,
    Initialising,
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
    /// Notes a boot of `init`.
    pub(crate) fn initialise(&mut self, missing: &str) {
        if !self.has_started() {
            self.stage = NodeStage::Initialising;
        }
        self.missing = Some(missing.into());
    }

    /// Says why it is not ready, or has not recovered. At each moment of a crash loop something else is missing.
    pub(super) fn shortfall(&self) -> Option<&str> {
        self.unstable.as_ref().or(self.relapse.as_ref()).or(self.missing.as_ref()).map(String::as_str)
    }

    pub(crate) fn has_started(&self) -> bool {
        matches!(self.stage, NodeStage::Started { .. } | NodeStage::Completed(_))
    }

    pub(crate) fn has_completed(&self) -> bool {
        matches!(self.stage, NodeStage::Completed(_))
    }
}
