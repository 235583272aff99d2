//! Finds the requests and answers in the bytes of a TCP connection. It knows no protocol, only who has written last.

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
    /// The first bytes that have arrived since the last write, and the number of all.
    heard: Vec<u8>,
    heard_len: usize,
    /// The time from which a write begins a message, even if nothing has arrived.
    silent_from_ns: u64,
    /// Whether the last write has left bytes behind.
    is_cut: bool,
}

impl Dialogue {
    pub fn hear(&mut self, bytes: &[u8]) {
        self.heard.extend(bytes.iter().take(HEAD_MAX - self.heard.len()));
        self.heard_len += bytes.len();
    }

    /// Takes the accepted bytes of a write, and tells the engine if they begin a message.
    pub fn say(&mut self, bytes: &[u8], left: usize, transport: &Transport, base: &mut Base) {
        let begins = !self.is_cut && (self.heard_len > 0 || base.now() >= self.silent_from_ns);
        if begins && !bytes.is_empty() && !transport.is_local() {
            let (connection, is_opener) = transport.side;
            let own = (&bytes[..bytes.len().min(HEAD_MAX)], bytes.len() + left);
            let (turn, (head, len)) = match (is_opener, self.heard_len) {
                (true, _) => (Turn::Request, own),
                (false, 0) => (Turn::Push, own),
                (false, _) => (Turn::Answer, (&self.heard[..], self.heard_len)),
            };
            let (peer, head, len) = (transport.peer, head.to_vec(), len.try_into().unwrap_or(u32::MAX));
            base.outputs.push(Output::Message(Message { peer, connection, turn, head, len }));
        }
        self.heard.clear();
        (self.heard_len, self.silent_from_ns, self.is_cut) = (0, base.now() + GAP_NS, left > 0);
    }
}
