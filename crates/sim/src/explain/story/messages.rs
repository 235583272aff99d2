//! A message as one of its ends sees it.

use crate::case::stored::labels::{RETRANSMISSION, tcp};
use crate::event::{Event, Input, Record, Taken};
use crate::vocabulary::NodeId;

/// The sending of a message, or its delivery.
#[derive(Clone, Copy)]
pub(super) struct Message<'a> {
    pub(super) peer: NodeId,
    pub(super) is_sent: bool,
    pub(super) text: &'a str,
}

/// What a message means for a reader.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// It needs no connection.
    Datagram,
    /// It opens a TCP connection.
    Connect,
    /// It has bytes of a program.
    Data,
    /// It ends a connection.
    Close,
    /// It concerns only the kernels, as an acknowledgement does.
    Control,
}

impl<'a> Message<'a> {
    /// A message that waits in an inbox counts when the process takes it.
    pub(super) fn of(record: &'a Record) -> Option<Message<'a>> {
        match &record.what {
            Event::Sent { to, message, .. } => Some(Message { peer: *to, is_sent: true, text: message }),
            Event::Arrived { taken: Taken::Waits, .. } => None,
            Event::Arrived { from, message, .. } | Event::Took(Input::Message { from, message }) => {
                Some(Message { peer: *from, is_sent: false, text: message })
            }
            _ => None,
        }
    }

    pub(super) fn kind(self) -> Kind {
        let Some((_port, content)) = self.text.strip_prefix(tcp::PREFIX).and_then(|rest| rest.split_once(' ')) else {
            return Kind::Datagram;
        };
        match content.strip_suffix(RETRANSMISSION).unwrap_or(content) {
            tcp::CONNECTS => Kind::Connect,
            tcp::FINISHES | tcp::RESETS => Kind::Close,
            bytes if bytes.starts_with(['"', '`']) => Kind::Data,
            _ => Kind::Control,
        }
    }

    pub(super) fn is_retransmission(self) -> bool {
        self.text.ends_with(RETRANSMISSION)
    }
}
