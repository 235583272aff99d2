//! The state of one node, as `GET /status` returns it.

use serde::{Deserialize, Serialize};
use store::{GroupId, Leadership, MemberState, NodeId, Status};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Report {
    pub(crate) id: NodeId,
    pub(crate) epoch: u64,
    pub(crate) members: Vec<Member>,
    pub(crate) groups: Vec<Group>,
    pub(crate) leaderships: Vec<Leadership>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Member {
    pub(crate) id: NodeId,
    pub(crate) zone: String,
    pub(crate) http_address: String,
    pub(crate) state: MemberState,
    pub(crate) replica_count: usize,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Group {
    pub(crate) id: GroupId,
    pub(crate) replicas: String,
}

impl Report {
    pub(crate) fn new(Status { id, placement, leaderships, .. }: &Status) -> Self {
        let members = placement.members.iter().map(|(&id, member)| Member {
            id,
            zone: member.profile.zone.clone(),
            http_address: member.profile.client_address.clone(),
            state: member.state,
            replica_count: placement.groups.values().filter_map(|assignment| assignment.roster.on(id)).count(),
        });
        let groups =
            placement.groups.iter().map(|(&id, assignment)| Group { id, replicas: assignment.roster.to_string() });
        Self {
            id: *id,
            epoch: placement.epoch.number,
            members: members.collect(),
            groups: groups.collect(),
            leaderships: leaderships.clone(),
        }
    }
}
