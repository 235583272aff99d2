//! The workload of the clients: operations on a few keys.

use adapters::{Next, Pending, Workload};
use oracle::linearizability::model::map::{Action, Operation};
use sim::{Io, NodeId, OperationId, sample};

use super::message::{Message, Protocol, Reply, Request};

/// Reads and writes of short texts.
#[derive(Clone, Default)]
pub struct Operations;

impl Workload for Operations {
    type Protocol = Protocol;

    fn operation(id: OperationId, io: &Io<'_, Protocol>) -> Operation {
        let one_of = |label, among: &[&str]| {
            let at = sample::below(io.operation_draw(id, label), among.len() as u64);
            among[at as usize].to_owned()
        };
        let text = |label| one_of(label, &["a", "b", "c", "d", "e", "f"]);
        let action = match sample::below(io.operation_draw(id, "write"), 5) {
            _ if sample::below(io.operation_draw(id, "read"), 100) < io.knob("reads_percent") => Action::Get,
            0 | 1 => Action::Put(text("text")),
            2 => Action::Append(text("text")),
            3 => Action::Delete,
            _ => Action::Swap { from: text("from"), to: text("text") },
        };
        Operation { key: one_of("key", &["x", "y"]), action }
    }

    fn request(&mut self, id: OperationId, operation: &Operation) -> Message {
        Message::Request(Request { client: id.client, ordinal: id.ordinal, operation: operation.clone() })
    }

    fn read(
        &mut self,
        _: NodeId,
        message: Message,
        _: Pending<'_, Operation>,
        _: &mut Io<'_, Protocol>,
    ) -> Option<(u32, Next<Reply>)> {
        let Message::Answer(ordinal, reply) = message else { return None };
        Some((ordinal, Next::Done(reply)))
    }
}
