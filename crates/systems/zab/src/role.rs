//! The data of each role.

use std::collections::{BTreeMap, BTreeSet};

use crate::effects::Role;
use crate::history::Diff;
use crate::id::{Epoch, NodeId, Position, Zxid};

#[derive(Clone, Debug)]
pub(crate) enum State {
    Follower {
        leader: Option<NodeId>,
    },
    /// The node collects CEPOCH.
    Announcing {
        answered: BTreeSet<NodeId>,
        highest: Epoch,
    },
    /// The node collects ACK-E.
    Discovering(Discovery),
    Leading(Leader),
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Discovery {
    /// The last transaction of each node that has accepted the epoch.
    pub(crate) ends: BTreeMap<NodeId, Zxid>,
    /// The newest history so far, unless it is the candidate's own.
    pub(crate) newest: Option<(Position, Diff)>,
}

#[derive(Clone, Debug)]
pub(crate) struct Leader {
    pub(crate) phase: Phase,
    /// The leader has sent the transactions through this one to all followers.
    pub(crate) sent: Zxid,
    /// The last acknowledgement of each node in this epoch, the leader included.
    pub(crate) acknowledged: BTreeMap<NodeId, Zxid>,
    /// The end of each NEWLEADER since the last heartbeat.
    pub(crate) offered: BTreeMap<NodeId, Zxid>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    /// No quorum has acknowledged NEWLEADER.
    Synchronizing,
    /// The initial history is committed, but not delivered here.
    Established,
    Broadcasting,
}

impl State {
    pub(crate) fn role(&self) -> Role {
        match self {
            State::Follower { .. } => Role::Follower,
            State::Announcing { .. } | State::Discovering(_) => Role::Candidate,
            State::Leading(Leader { phase: Phase::Broadcasting, .. }) => Role::Leader,
            State::Leading(_) => Role::Synchronizing,
        }
    }
}
