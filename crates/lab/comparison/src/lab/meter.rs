//! Counts the messages and syncs of a node.

use all_scenarios::Mixed;
use raft_ring_scenarios::replicated::{Message, Packet, Peer, encoded_size};
use serde::Serialize;
use sim::{DiskError, Io, Link, NodeId, Process, Refusal, Request, Time};

use super::client::{is_load, name};
use super::{Fact, Lab};

/// A message of a core.
pub(crate) trait Measured: Peer + Serialize {
    /// Returns the names of the commands in it.
    fn names(&self) -> Vec<u64>;
}

/// The node `N`, with a fact for each message of another node and for each completed sync.
pub(super) struct Meter<N>(N);

impl<M: Measured, N: Process<Protocol = Lab<M>>> Process for Meter<N> {
    type Protocol = Lab<M>;

    fn boot(io: &mut Io<'_, Lab<M>>) -> Result<Meter<N>, Refusal> {
        N::boot(io).map(Meter)
    }

    fn on_message(&mut self, from: NodeId, packet: Packet<u64, M>, io: &mut Io<'_, Lab<M>>) {
        if let Message::Peer(message) = packet.message() {
            let entries = message.names().into_iter().filter(|name| is_load(*name)).count() as u64;
            io.fact(Fact::Received { from, bytes: encoded_size(message) as u64, entries });
        }
        self.0.on_message(from, packet, io);
    }

    fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, Lab<M>>) {
        io.fact(Fact::Synced);
        self.0.on_disk(request, result, io);
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Lab<M>>) {
        self.0.on_deadline(io);
    }

    fn next_deadline(&self) -> Option<Time> {
        self.0.next_deadline()
    }

    fn on_link(&mut self, peer: NodeId, link: Link, io: &mut Io<'_, Lab<M>>) {
        self.0.on_link(peer, link, io);
    }
}

impl Measured for raft::Message {
    fn names(&self) -> Vec<u64> {
        let raft::Body::Append { entries, .. } = &self.body else { return Vec::new() };
        entries.iter().filter_map(super::raft::command).map(|command| name(command)).collect()
    }
}

impl Measured for Mixed<paxos::Message> {
    fn names(&self) -> Vec<u64> {
        let named =
            |value: &paxos::Value| if let paxos::Value::Command(command) = value { Some(name(command)) } else { None };
        let Mixed::Core(message) = self else { return Vec::new() };
        match &message.body {
            paxos::Body::Promise { accepted, .. } => {
                accepted.iter().filter_map(|proposal| named(&proposal.value)).collect()
            }
            paxos::Body::Accept { values, .. } => values.iter().filter_map(named).collect(),
            _ => Vec::new(),
        }
    }
}

impl Measured for Mixed<zab::Message> {
    fn names(&self) -> Vec<u64> {
        let Mixed::Core(message) = self else { return Vec::new() };
        let transactions = match &message.body {
            zab::Body::AckEpoch { diff: Some(diff), .. } | zab::Body::NewLeader(diff) => &diff.transactions,
            zab::Body::Proposal { transactions, .. } => transactions,
            _ => return Vec::new(),
        };
        transactions.iter().map(|transaction| name(&transaction.command)).collect()
    }
}
