//! The node that a client asks about each range.
//!
//! The choice belongs to the range, and not to one operation. Otherwise callers that give up early would never get past a dead node.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::id::{GroupId, NodeId};
use crate::placement::{Epoch, Placement};

#[derive(Debug)]
pub(crate) struct Router {
    contacts: Vec<NodeId>,
    placement: Arc<Placement>,
    /// The key is `None` until the client knows a placement.
    routes: BTreeMap<Option<GroupId>, Route>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Route {
    leader: Option<NodeId>,
    /// The number of nodes that have failed to answer.
    turn: usize,
}

impl Router {
    pub(crate) fn new(contacts: Vec<NodeId>) -> Self {
        Self { contacts, placement: Arc::default(), routes: BTreeMap::new() }
    }

    pub(crate) fn epoch(&self) -> Epoch {
        self.placement.epoch
    }

    pub(crate) fn learn(&mut self, placement: &Arc<Placement>) {
        if self.epoch().is_before(placement.epoch) {
            self.placement = Arc::clone(placement);
        }
    }

    /// Returns the presumed leader, or else the replicas in turn. After each round it returns any node, because the range
    /// may have left all its known ones.
    pub(crate) fn node(&self, position: u64) -> NodeId {
        let group = self.placement.route(position);
        let Route { leader, turn } = self.routes.get(&group).copied().unwrap_or_default();
        leader.unwrap_or_else(|| {
            let replicas: Vec<NodeId> = group.into_iter().flat_map(|group| self.placement.nodes(group)).collect();
            let all: Vec<NodeId> = self.contacts.iter().chain(self.placement.members.keys()).copied().collect();
            let (round, place) = (turn / (replicas.len() + 1), turn % (replicas.len() + 1));
            replicas.get(place).copied().unwrap_or(all[round % all.len()])
        })
    }

    pub(crate) fn presume_leader(&mut self, position: u64, leader: NodeId) {
        self.route(position).leader = Some(leader);
    }

    /// Turns to the next node, unless another operation has done so already.
    pub(crate) fn give_up_on(&mut self, position: u64, node: NodeId) {
        if self.node(position) == node {
            let route = self.route(position);
            *route = Route { leader: None, turn: route.turn + 1 };
        }
    }

    fn route(&mut self, position: u64) -> &mut Route {
        self.routes.entry(self.placement.route(position)).or_default()
    }
}
