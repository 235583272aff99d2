//! The proof that the next voters of a group are alive and caught up.
//!
//! Raft takes a follower for ready if it has answered within the last two election timeouts. That is not enough:
//!
//! 1. n1 leads n1, n2 and n3, with the learner n4. Then n2 and n4 die.
//! 2. A new placement moves the group to n1, n2 and n4. All of them have answered lately, so n1 appends the change.
//! 3. n1 and n3 could have served on. But now each commit needs n2 or n4, and so does an entry that takes the change back.
//!
//! So the leader first appends a barrier, an entry without an effect. A node that acknowledges it has the whole log, and could
//! write to its disk after the leader had decided to move.

use raft::{FollowerStatus, Index, Members, Mode, Raft};

use crate::config::ENTRIES_IN_FLIGHT;
use crate::steering::lag;

/// The entry that the voters of `wanted` must acknowledge.
#[derive(Debug)]
pub(crate) struct Barrier {
    pub(crate) wanted: Members,
    pub(crate) index: Index,
}

impl Barrier {
    pub(crate) fn is_passed(&self, raft: &Raft) -> bool {
        let has_entry = |follower: &FollowerStatus| follower.progress.matched() >= self.index;
        are_enough(raft, &self.wanted, raft.durable_index() >= self.index, has_entry)
    }
}

/// Whether the voters of `wanted` would acknowledge a barrier soon. If one lagged, the others could die while it catches up.
pub(crate) fn is_due(raft: &Raft, wanted: &Members) -> bool {
    are_enough(raft, wanted, true, |follower| {
        let is_close = follower.progress.mode() == Mode::Replicate && lag(raft, follower) <= ENTRIES_IN_FLIGHT as u64;
        is_close && follower.is_responsive
    })
}

/// Whether each new voter and a majority of all voters meet the condition `counts`.
fn are_enough(raft: &Raft, wanted: &Members, leader_counts: bool, counts: impl Fn(&FollowerStatus) -> bool) -> bool {
    let is_missing = |voter: &&raft::NodeId| {
        !raft.followers().find(|follower| follower.id == **voter).map_or(leader_counts, |follower| counts(&follower))
    };
    let missing = || wanted.voters().iter().filter(is_missing);
    2 * missing().count() < wanted.voters().len() && missing().all(|voter| raft.members().voters().contains(voter))
}
