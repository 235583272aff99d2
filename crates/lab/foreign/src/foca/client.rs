//! The workload of a client: it tells one node after the other to leave, for a while or for good.

use adapters::{Next, Pending, Workload, any_node};
use sim::{Io, NodeId, OperationId, Time, sample};

use super::message::{Leave, Message, Protocol};

/// A client with at most one operation at a time.
pub type Client = adapters::Client<Leaves>;

/// Orders to leave the group.
#[derive(Clone, Default)]
pub struct Leaves;

impl Workload for Leaves {
    type Protocol = Protocol;

    const TIMEOUT: &'static str = "announce_ms";

    /// The group can be at rest only when nobody is told to leave any more.
    const END: Time = Time::from_nanos(20_000_000_000);

    fn operation(id: OperationId, io: &Io<'_, Protocol>) -> Leave {
        let away_ms = sample::octaves(io.operation_draw(id, "away"), &(1..=2_000));
        let for_good = sample::below(io.operation_draw(id, "for_good"), 8) == 0;
        Leave { name: id.number(), away_ms: (!for_good).then_some(away_ms) }
    }

    fn request(&mut self, _: OperationId, leave: &Leave) -> Message {
        Message::Leave(*leave)
    }

    fn read(
        &mut self,
        _: NodeId,
        message: Message,
        _: Pending<'_, Leave>,
        _: &mut Io<'_, Protocol>,
    ) -> Option<(u32, Next<()>)> {
        let Message::HasLeft(name) = message else { return None };
        Some((name as u32, Next::Done(())))
    }

    /// Returns the node that is to leave: the same each time.
    fn node(&mut self, id: OperationId, _: &Leave, _: Option<NodeId>, io: &mut Io<'_, Protocol>) -> NodeId {
        any_node(io.operation_draw(id, "node"), io)
    }
}
