//! Adds to the text of a segment what a reader of a trace cannot see: its connection, and whether the kernel has sent it before.

use std::collections::BTreeMap;

use sim::{Caption, Io};

use crate::vocabulary::Vocabulary;
use crate::vocabulary::packet::{Connection, Content, Packet, Segment};

/// The number of the last segment on each side of a connection. Only a run with a trace has them.
#[derive(Default)]
pub(super) struct SegmentAnnotator(BTreeMap<(Connection, bool), u32>);

impl SegmentAnnotator {
    /// Takes a packet right before it is sent.
    pub(super) fn on_send(&mut self, packet: &Packet, io: &mut Io<'_, Vocabulary>) {
        let Packet::Segment(segment) = packet else { return };
        if !sim::takes_notes() {
            return;
        }
        // Users keep snapshots of the other traces.
        let is_named = io.context().is_live;
        if is_named {
            io.caption(Caption::Connection(name(segment.connection)));
        }
        if self.is_retransmission(segment) {
            io.caption(Caption::Retransmission);
        }
    }

    /// Without a mark, it would look like a retry of the program.
    fn is_retransmission(&mut self, Segment { connection, from_opener, number, content, .. }: &Segment) -> bool {
        if matches!(content, Content::Consumed(_) | Content::Nothing | Content::Reset) {
            return false;
        }
        let last = self.0.entry((*connection, *from_opener)).or_default();
        let is_old = *number <= *last;
        *last = (*last).max(*number);
        is_old
    }
}

/// All connections of a pool have the same hosts and port. Each boot counts its own from 1.
fn name(Connection { opener, boot, number, .. }: Connection) -> String {
    let boot = if boot > 1 { format!(", boot {boot}") } else { String::new() };
    format!("connection {number} of {opener}{boot}")
}
