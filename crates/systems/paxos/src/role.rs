//! The data of each role.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use crate::config::Config;
use crate::id::{NodeId, Slot};
use crate::tally::Tally;
use crate::value::Proposal;

#[derive(Clone, Debug)]
pub(crate) enum State {
    Follower { leader: Option<NodeId> },
    Candidate(Candidate),
    Leader(Leader),
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Candidate {
    pub(crate) promisers: BTreeSet<NodeId>,
    /// The proposal with the highest ballot in each slot.
    pub(crate) highest: BTreeMap<Slot, Proposal>,
}

#[derive(Clone, Debug)]
pub(crate) struct Leader {
    pub(crate) tally: Tally,
    /// The leader has sent the values through this slot to all acceptors.
    pub(crate) sent: Slot,
    /// The commands that wait for a slot within the window.
    pub(crate) waiting: VecDeque<Arc<[u8]>>,
    /// The progress of each member, in their order.
    pub(crate) acceptors: Vec<Progress>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Progress {
    /// The acceptor has all values through this slot.
    pub(crate) complete: Slot,
    /// The acceptor has answered a request that ended here. So it has missed the earlier values that it lacks.
    pub(crate) answered: Slot,
    /// The leader has repeated the values through this slot since its last heartbeat.
    pub(crate) repeated: Slot,
}

impl Leader {
    pub(crate) fn new(config: &Config, chosen: Slot) -> Leader {
        let acceptors = vec![Progress::default(); config.members.len()];
        Leader { tally: Tally::new(chosen), sent: chosen, waiting: VecDeque::new(), acceptors }
    }
}
