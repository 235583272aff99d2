//! The workload of a client: it writes and reads one key after the other.

use adapters::{Next, Pending, Workload};
use oracle::ring::{Access, Answered};
use sim::{Io, NodeId, OperationId, sample};

use super::{Answer, Keys, Message, Request};

/// A client with at most one operation at a time.
pub type Client = adapters::Client<Accesses>;

/// Writes and reads of single keys.
#[derive(Clone, Default)]
pub struct Accesses;

impl Workload for Accesses {
    type Protocol = Keys;

    /// Returns a write three times out of four, otherwise a read.
    fn operation(id: OperationId, io: &Io<'_, Keys>) -> Request {
        let access = match sample::below(io.operation_draw(id, "access"), 4) {
            0 => Access::Read,
            _ => Access::Write,
        };
        Request { access, key: sample::below(io.operation_draw(id, "key"), io.knob("keys")) }
    }

    fn request(&mut self, id: OperationId, request: &Request) -> Message {
        Message::Ask { ordinal: id.ordinal, request: *request }
    }

    fn read(
        &mut self,
        _: NodeId,
        message: Message,
        pending: Pending<'_, Request>,
        _: &mut Io<'_, Keys>,
    ) -> Option<(u32, Next<Answered>)> {
        let Message::Answer { ordinal, answer } = message else { return None };
        let Request { access, key } = *pending.get(ordinal)?;
        let next = match answer {
            Answer::Done { version } => Next::Done(Answered { access, key, version }),
            Answer::Elsewhere { owner } => Next::Ask(owner?),
            Answer::NotYet => return None,
        };
        Some((ordinal, next))
    }

    fn redirected(&mut self, io: &mut Io<'_, Keys>) {
        io.reached("redirected");
    }
}
