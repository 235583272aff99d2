//! Marks the segments that a kernel sends again. In a trace they would look like the retries of its program.
//!
//! The mark is a note, because the released type `Packet` cannot grow. The trace merges the note into the next message.

use std::collections::BTreeMap;

use sim::internal::labels::RETRANSMISSION_NOTE;
use sim::{Io, NodeId};

use crate::vocabulary::Vocabulary;
use crate::vocabulary::packet::{Connection, Content, Packet, Segment};

/// The number of the last segment on each side of a connection. Only a run with a trace has them.
#[derive(Default)]
pub(super) struct Retransmissions(BTreeMap<(Connection, bool), u32>);

impl Retransmissions {
    /// Takes a packet right before it is sent.
    pub(super) fn on_send(&mut self, to: NodeId, packet: &Packet, io: &mut Io<'_, Vocabulary>) {
        let Packet::Segment(Segment { connection, from_opener, number, content, .. }) = packet else { return };
        if !sim::takes_notes() || matches!(content, Content::Consumed(_) | Content::Nothing | Content::Reset) {
            return;
        }
        let last = self.0.entry((*connection, *from_opener)).or_default();
        if *number <= *last {
            io.note(format_args!("{RETRANSMISSION_NOTE}{to}"));
        }
        *last = (*last).max(*number);
    }
}
