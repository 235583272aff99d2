//! The requests of an operator to the leader. Most come at random moments.

use raft::{Input, Members, Raft, RequestId, Role};
use sim::{Io, NodeId, Protocol, sample};

use super::settings::raft_id;

/// Asks for another leader with a probability of 1 in `period`, but not after the faults.
pub(super) fn transfer(raft: &Raft, period: u64, io: &mut Io<'_, impl Protocol>) -> Option<Input> {
    let is_due = raft.role() == Role::Leader && !io.is_healed() && sample::below(io.draw("transfer"), period) == 0;
    if !is_due || io.knob("transfers") == 0 {
        return None;
    }
    let to = raft_id(adapters::any_node(io.draw("successor"), io));
    if raft.members().voters().contains(&to) && raft.followers().any(|peer| peer.id == to && !peer.is_responsive) {
        io.reached("transfer_to_unreachable");
    }
    Some(Input::Transfer { request: RequestId(0), to })
}

/// Reads to renew a lease that has ended. So even an idle cluster has leases, and in it any node can win an election.
pub(super) fn renewal(raft: &Raft, io: &Io<'_, impl Protocol>) -> Option<Input> {
    let wants_lease = raft.config().lease_drift_ppm.is_some() && raft.role() == Role::Leader && !io.is_healed();
    (wants_lease && !raft.has_lease(io.now().as_duration())).then_some(Input::Read { request: RequestId(0) })
}

/// Asks for other members now and then. After the faults, all nodes become voters.
pub(super) fn change(raft: &Raft, io: &mut Io<'_, impl Protocol>) -> Option<Input> {
    if raft.role() != Role::Leader || io.knob("founders") == 0 {
        return None;
    }
    if !io.is_healed() && sample::below(io.draw("change"), 8) > 0 {
        return None;
    }
    // Half of the nodes are voters, and a quarter are learners.
    let chosen = if io.is_healed() { u64::MAX } else { io.draw("members") };
    let is_chosen = |node: &NodeId, bits: u64| bits >> (node.number() % 32) & 1 > 0;
    let (voters, others): (Vec<NodeId>, _) = io.nodes().iter().partition(|node| is_chosen(node, chosen));
    let learners = others.into_iter().filter(|node| is_chosen(node, chosen >> 32));
    let target = Members::new(voters.into_iter().map(raft_id).collect(), learners.map(raft_id).collect()).ok()?;
    let members = raft.members().step_towards(&target);
    (members != *raft.members()).then_some(Input::Change { request: RequestId(0), members })
}
