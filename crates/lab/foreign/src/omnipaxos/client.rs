//! The workload of a client: it appends one command after the other, until each is decided, and reads what is decided.

use adapters::{Next, Pending, Workload, any_node};
use oracle::consensus::{Acknowledged, Read};
use sim::{Io, NodeId, OperationId, content_hash, sample};

use super::command::Command;
use super::message::{Answer, Message, Operation, Protocol, Reply, Stretch, Wanted};

/// A client with at most one operation at a time.
pub type Client<const S: bool> = adapters::Client<AppendsAndReads<S>>;

/// Commands for the log, and reads of it.
#[derive(Clone, Default)]
pub struct AppendsAndReads<const S: bool> {
    /// The node for appends. Any node will do, as it forwards commands to the leader.
    appender: Option<NodeId>,
    /// The highest index known to be decided.
    known: u64,
}

impl<const S: bool> Workload for AppendsAndReads<S> {
    type Protocol = Protocol<S>;

    fn operation(id: OperationId, io: &Io<'_, Protocol<S>>) -> Operation {
        if sample::below(io.operation_draw(id, "read"), 100) >= io.knob("reads_percent") {
            return Operation::Append(id.number());
        }
        match sample::below(io.operation_draw(id, "again"), 16) {
            0..4 => Operation::ReadAll,
            again => Operation::ReadNew { again: again - 4 },
        }
    }

    fn request(&mut self, id: OperationId, operation: &Operation) -> Message<S> {
        let first = match operation {
            Operation::Append(name) => return Message::Append(Command::new(*name)),
            Operation::ReadAll => 1,
            Operation::ReadNew { again } => (self.known + 1).saturating_sub(*again).max(1),
        };
        Message::Read(Wanted { name: id.number(), first })
    }

    fn read(
        &mut self,
        from: NodeId,
        message: Message<S>,
        pending: Pending<'_, Operation>,
        io: &mut Io<'_, Protocol<S>>,
    ) -> Option<(u32, Next<Reply>)> {
        match message {
            Message::Answer(Answer { name, index }) => {
                pending.get(name as u32)?;
                self.known = self.known.max(index);
                let acknowledged = Acknowledged { index, payload: content_hash(&name) };
                Some((name as u32, Next::Done(Reply::Appended(acknowledged))))
            }
            Message::Stretch(Stretch { name, through, first, commands }) => {
                pending.get(name as u32)?;
                if through < self.known {
                    io.reached("read_stale");
                }
                self.known = self.known.max(through);
                let payloads = commands.iter().map(content_hash).collect();
                Some((name as u32, Next::Done(Reply::Read(Read { server: from, through, first, payloads }))))
            }
            _ => None,
        }
    }

    /// Returns the same node for each append, until it is silent. Each read goes to any node, even one with an old
    /// state or just after a restart.
    fn node(
        &mut self,
        _: OperationId,
        operation: &Operation,
        known: Option<NodeId>,
        io: &mut Io<'_, Protocol<S>>,
    ) -> NodeId {
        let Operation::Append(_) = operation else { return any_node(io.draw("reader"), io) };
        let appender = self.appender.filter(|_| known.is_some());
        *self.appender.insert(appender.unwrap_or_else(|| any_node(io.draw("target"), io)))
    }
}
