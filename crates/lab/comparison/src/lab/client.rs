//! The workload. A command is the name of its operation, in 8 bytes.

use std::marker::PhantomData;

use adapters::{Next, Pending, Workload};
use raft_ring_scenarios::replicated::{self, Answer, Command, Message, Packet, Peer};
use sim::{Io, NodeId, OperationId};

use super::Lab;

/// The client that loads the cluster.
pub(crate) const LOAD: NodeId = NodeId::client(1);

/// The client that tests the cluster after a fault.
pub(crate) const PROBE: NodeId = NodeId::client(2);

pub(super) type Client<M> = adapters::Client<Names<M>>;

pub(super) struct Names<M>(PhantomData<M>);

/// Returns the payload of facts about an operation.
pub(crate) fn payload(id: OperationId) -> u64 {
    replicated::payload(Some(&command(id.number())))
}

pub(super) fn command(name: u64) -> Command {
    name.to_le_bytes().into()
}

pub(super) fn name(command: &[u8]) -> u64 {
    u64::from_le_bytes(command.try_into().expect("a command has 8 bytes"))
}

/// Whether this is the name of an operation of [`LOAD`].
pub(super) fn is_load(name: u64) -> bool {
    name == OperationId { client: LOAD, ordinal: name as u32 }.number()
}

impl<M> Default for Names<M> {
    fn default() -> Names<M> {
        Names(PhantomData)
    }
}

impl<M: Peer> Workload for Names<M> {
    type Protocol = Lab<M>;

    fn operation(_: OperationId, _: &Io<'_, Lab<M>>) {}

    fn request(&mut self, id: OperationId, (): &()) -> Packet<u64, M> {
        Message::Propose { ordinal: id.ordinal, command: command(id.number()) }.into()
    }

    fn window(io: &mut Io<'_, Lab<M>>) -> usize {
        io.knob("client_window") as usize
    }

    fn read(
        &mut self,
        _: NodeId,
        packet: Packet<u64, M>,
        _: Pending<'_, ()>,
        _: &mut Io<'_, Lab<M>>,
    ) -> Option<(u32, Next<()>)> {
        let Message::Answer { ordinal, answer } = packet.open()? else { return None };
        match answer {
            Answer::Applied(_) => Some((ordinal, Next::Done(()))),
            Answer::NotLeader { leader } => Some((ordinal, Next::Ask(leader?))),
            Answer::Superseded => None,
        }
    }
}
