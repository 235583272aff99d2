//! Finds the requests and answers in the bytes of a TCP connection. It knows no protocol, only who has written last.

use std::mem;

use serde::{Deserialize, Serialize};

use super::transport::Transport;
use crate::linux::kernel::base::{Base, MILLISECOND_NS};
use crate::message::{Message, Output, Turn};

/// The bytes that tell one kind of message from another.
const HEAD_MAX: usize = 128;

/// Writes that follow each other more closely are one message, such as a header and its body.
const GAP_NS: u64 = MILLISECOND_NS;

#[derive(Default, Serialize, Deserialize)]
pub struct Dialogue {
    /// What has arrived since the last write.
    heard: Head,
    /// A message whose head a short write has cut. A part of a head would look like a new kind of message.
    unfinished: Option<(Turn, Head)>,
    /// The time from which a write begins a message, even if nothing has arrived.
    silent_from_ns: u64,
    /// Whether the last write has left bytes behind.
    is_cut: bool,
}

/// The first bytes of a message, and the number of all.
#[derive(Default, Serialize, Deserialize)]
struct Head {
    bytes: Vec<u8>,
    len: usize,
}

impl Head {
    fn add(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(&bytes[..bytes.len().min(HEAD_MAX - self.bytes.len())]);
        self.len += bytes.len();
    }
}

impl Dialogue {
    pub fn hear(&mut self, bytes: &[u8]) {
        self.heard.add(bytes);
    }

    /// Takes the accepted bytes of a write, and tells the engine if they complete the head of a message.
    pub fn say(&mut self, bytes: &[u8], left: usize, transport: &Transport, base: &mut Base) {
        let (heard, (connection, is_opener)) = (mem::take(&mut self.heard), transport.side);
        let begins = !self.is_cut && (heard.len > 0 || base.now() >= self.silent_from_ns);
        (self.silent_from_ns, self.is_cut) = (base.now() + GAP_NS, left > 0);
        let (turn, mut head) = match self.unfinished.take() {
            Some(unfinished) => unfinished,
            None if !begins || bytes.is_empty() || transport.is_local() => return,
            None if is_opener => (Turn::Request, Head::default()),
            None if heard.len == 0 => (Turn::Push, Head::default()),
            None => (Turn::Answer, heard),
        };
        if turn != Turn::Answer {
            head.add(bytes);
            if left > 0 && head.len < HEAD_MAX {
                return self.unfinished = Some((turn, head));
            }
            head.len += left;
        }
        let (peer, len) = (transport.peer, head.len.try_into().unwrap_or(u32::MAX));
        base.outputs.push(Output::Message(Message { peer, connection, turn, head: head.bytes, len }));
    }
}
