//! Scenario `raft/members`: nodes join and leave under load, and return after the faults.

use campaign::Builder;
use oracle::consensus::{self, AtRest, Replicated};
use raft::{Members, NodeId};
use sim::{AllReturn, Checks, DurableMajority, FaultKind, Process};

use super::{Client, Log, Node, PROGRESS_BOUND, cluster, core_checks, with_frequent_snapshots};

/// Returns the scenario `raft/members`.
pub fn scenario() -> Builder<Node, Client, impl Checks<Log>, AllReturn> {
    changing(cluster::<Node, Client>("raft/members"))
        .about("raft with changing members: nodes join as learners, become voters, and leave")
        .goals(&["overloaded"])
        .liveness("liveness", PROGRESS_BOUND, consensus::Progress::default())
        .liveness("at_rest", PROGRESS_BOUND, AtRest::default())
}

/// Lets the members of a cluster change, and adds the safety properties of the core.
pub(crate) fn changing<N, C, K>(
    cluster: Builder<N, C, K, DurableMajority>,
) -> Builder<N, C, impl Checks<N::Protocol>, AllReturn>
where
    N: Process<Protocol: Replicated>,
    C: Process<Protocol = N::Protocol>,
    K: Checks<N::Protocol>,
{
    with_frequent_snapshots(cluster)
        .nodes(2..=6)
        .knob("founders", 1..=6)
        // Removed nodes keep running here. Without PreVote they may never get back in: see `Config::pre_vote`.
        .knob("pre_vote", 1..=1)
        // The cluster may need any node, because the last voters decide.
        .survival(AllReturn)
        .without(FaultKind::BitRot)
        .triggers(&["configured"])
        .goals(&["members_changed", "change_begun", "leader_removed", "change_inherited"])
        .goals(&["snapshot_for_learner", "snapshot_during_change", "promoting_leader_crashed"])
        .checks(consensus::raft_safety_with_changes())
        .checks(core_checks())
}

/// Returns the members as bytes: three lists, each after its length.
pub(super) fn encode(members: &Members) -> Vec<u8> {
    let lists = [members.voters(), members.outgoing(), members.learners()];
    let words =
        lists.into_iter().flat_map(|list| [list.len() as u64].into_iter().chain(list.iter().map(|node| node.0)));
    words.flat_map(u64::to_le_bytes).collect()
}

/// Reads members, and returns them with the remaining bytes.
pub(super) fn decode(mut bytes: &[u8]) -> Option<(Members, &[u8])> {
    let mut word = || {
        let (word, rest) = bytes.split_first_chunk()?;
        bytes = rest;
        Some(u64::from_le_bytes(*word))
    };
    let mut list = || (0..word()?).map(|_| word().map(NodeId)).collect::<Option<Vec<NodeId>>>();
    let (voters, outgoing, learners) = (list()?, list()?, list()?);
    Some((Members::new(voters, learners).ok()?.with_outgoing(outgoing).ok()?, bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_are_read_back() {
        let nodes = |ids: &[u64]| ids.iter().copied().map(NodeId).collect::<Vec<NodeId>>();
        let members = Members::new(nodes(&[3, 4]), nodes(&[5])).and_then(|members| members.with_outgoing(nodes(&[1])));
        let members = members.expect("different nodes");
        let mut bytes = encode(&members);
        bytes.push(7);
        assert_eq!(decode(&bytes), Some((members, &[7][..])));
        assert_eq!(decode(&bytes[..20]), None);
    }
}
