//! The next step of a group towards its place and size.
//!
//! A step depends only on the group's state and on the placement. So a new leader continues the work of the old one.

use raft::{FollowerStatus, Members, Mode, Raft};

use crate::id::{GroupId, NodeId, ReplicaId};
use crate::machine::{Command, Machine};
use crate::placement::Placement;

/// An entry for the log. A leader applies each step before it asks for the next one.
pub(crate) enum Step {
    Propose(Command),
    /// Adds or removes learners.
    Reconfigure(Members),
    /// Changes the voters.
    Promote(Members),
}

/// The most committed entries that the next leader may lack. The group takes no writes while it catches up.
const SUCCESSOR_LAG_MAX: u64 = 64;

pub(crate) fn next_step(group: GroupId, machine: &Machine, placement: &Placement, range_bytes: usize) -> Option<Step> {
    let members = &*machine.roster.members;
    // Raft itself ends a joint configuration.
    if !members.outgoing().is_empty() {
        return None;
    }
    // The group must not move now: the voters of the new range may still need their copy.
    if let Some((new, _)) = machine.shard().and_then(|shard| shard.handover.as_ref()) {
        return placement.groups.contains_key(new).then_some(Step::Propose(Command::Release));
    }
    let wanted = machine.roster.moved_to(&placement.groups.get(&group)?.target);
    if wanted != *members {
        let next = members.step_towards(&wanted);
        return Some(if next.voters() == members.voters() { Step::Reconfigure(next) } else { Step::Promote(next) });
    }
    let shard = machine.shard().filter(|shard| shard.range.bytes() > range_bytes)?;
    Some(Step::Propose(Command::Split(shard.range.middle()?)))
}

/// Returns a voter that should lead instead, if one is ready. Usually that is one which the ring prefers.
///
/// During a move, the leader stays unless it `is_blocked`. Then the next voter tries, because only the link between this leader and
/// the learner may be broken.
pub(crate) fn successor(raft: &Raft, target: &[NodeId], is_blocked: bool) -> Option<raft::NodeId> {
    let ready = || raft.followers().filter(|follower| is_ready(raft, follower)).map(|follower| follower.id);
    if raft.members().learners().is_empty() {
        let mut preferred = target.iter().take_while(|node| **node != node_of(raft.id()));
        return preferred.find_map(|node| ready().find(|id| node_of(*id) == *node));
    }
    ready().filter(|_| is_blocked).min_by_key(|id| (*id < raft.id(), *id))
}

/// Whether this node leads, and a learner within the target does not answer it.
pub(crate) fn misses_learner(raft: &Raft, target: &[NodeId]) -> bool {
    let mut needed = raft.members().learners().iter().filter(|id| target.contains(&node_of(**id)));
    needed.any(|id| raft.followers().any(|follower| follower.id == *id && !follower.is_responsive))
}

fn node_of(id: raft::NodeId) -> NodeId {
    ReplicaId::from(id).node
}

/// Whether any follower could take over.
pub(crate) fn has_heir(raft: &Raft) -> bool {
    raft.followers().any(|follower| may_lead(raft, &follower))
}

/// Whether this follower could take over now.
pub(crate) fn is_ready(raft: &Raft, follower: &FollowerStatus) -> bool {
    may_lead(raft, follower) && follower.progress.mode() == Mode::Replicate && lag(raft, follower) <= SUCCESSOR_LAG_MAX
}

fn may_lead(raft: &Raft, follower: &FollowerStatus) -> bool {
    follower.is_responsive && raft.members().voters().contains(&follower.id)
}

/// Returns the number of committed entries that a follower has not acknowledged.
pub(crate) fn lag(raft: &Raft, follower: &FollowerStatus) -> u64 {
    raft.commit_index().0.saturating_sub(follower.progress.matched().0)
}
