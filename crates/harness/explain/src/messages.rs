//! A message as one of its ends sees it.

use sim::{Event, Input, NodeId, Record, SegmentKind, Taken};

/// The sending of a message, or its delivery.
#[derive(Clone, Copy)]
pub(super) struct Message<'a> {
    pub(super) peer: NodeId,
    pub(super) is_sent: bool,
    pub(super) text: &'a str,
    /// A message without it needs no connection.
    pub(super) segment: Option<SegmentKind>,
}

impl<'a> Message<'a> {
    /// A message that waits in an inbox counts when the process takes it.
    pub(super) fn of(record: &'a Record) -> Option<Message<'a>> {
        let segment = record.segment.as_ref().map(|segment| segment.kind);
        match &record.what {
            Event::Sent { to, message, .. } => Some(Message { peer: *to, is_sent: true, text: message, segment }),
            Event::Arrived { taken: Taken::Waits, .. } => None,
            Event::Arrived { from, message, .. } | Event::Took(Input::Message { from, message }) => {
                Some(Message { peer: *from, is_sent: false, text: message, segment })
            }
            _ => None,
        }
    }
}
