//! The workload of a client: it proposes one command after the other, until each is applied.
//!
//! A command is done when a node reports its index in the log. This report can be late or lost. The client then proposes the same
//! command to another node, so the log may contain it twice.

use std::marker::PhantomData;
use std::sync::Arc;

use adapters::{Next, Pending, Workload};
use oracle::consensus::Acknowledged;
use sim::{Io, NodeId, OperationId, sample};

use super::{Answer, Command, Log, Message, Packet, Peer, payload};

/// A client with one operation at a time, or up to `client_window`.
pub type Client<M> = adapters::Client<Proposals<M>>;

/// Commands for the log.
#[derive(Clone)]
pub struct Proposals<M>(PhantomData<M>);

impl<M> Default for Proposals<M> {
    fn default() -> Proposals<M> {
        Proposals(PhantomData)
    }
}

impl<M: Peer> Workload for Proposals<M> {
    type Protocol = Log<M>;

    /// Returns the operation's name, so that no two commands are alike, and up to 64 bytes more. One command in 16 is longer, and
    /// fills several sectors.
    fn operation(id: OperationId, io: &Io<'_, Log<M>>) -> Command {
        let is_long = sample::below(io.operation_draw(id, "long"), 16) == 0;
        let extra = sample::below(io.operation_draw(id, "length"), if is_long { 2_049 } else { 65 }) as usize;
        let fill = io.operation_draw(id, "fill").to_le_bytes();
        let mut words = vec![fill; 1 + extra.div_ceil(fill.len())];
        words[0] = id.number().to_le_bytes();
        words.as_flattened()[..fill.len() + extra].into()
    }

    fn request(&mut self, id: OperationId, command: &Command) -> Packet<u64, M> {
        Message::Propose { ordinal: id.ordinal, command: Arc::clone(command) }.into()
    }

    /// Gives one client in four a wide window. More of them would double the events of a run.
    fn window(io: &mut Io<'_, Log<M>>) -> usize {
        if sample::below(io.draw("window"), 4) == 0 { io.knob("client_window") as usize } else { 1 }
    }

    fn read(
        &mut self,
        _: NodeId,
        packet: Packet<u64, M>,
        pending: Pending<'_, Command>,
        io: &mut Io<'_, Log<M>>,
    ) -> Option<(u32, Next<Acknowledged>)> {
        let Some(message) = packet.open() else {
            io.reached("corrupted_dropped");
            return None;
        };
        let Message::Answer { ordinal, answer } = message else { return None };
        let command = pending.get(ordinal)?;
        let next = match answer {
            Answer::Applied(index) => Next::Done(Acknowledged { index, payload: payload(Some(command)) }),
            Answer::NotLeader { leader } => Next::Ask(leader?),
            Answer::Superseded => return None,
        };
        Some((ordinal, next))
    }
}
