//! Messages with a checksum, so that the receiver detects damage. The checksums of UDP and TCP have only 16 bits, and
//! devices compute them anew when they rewrite a packet. The cores have no protection of their own, and a damaged message
//! can break their guarantees.

use std::fmt;
use std::hash::{Hash, Hasher};

use sim::{Channel, Payload, content_hash};

use super::{Damage, Message, Origin, Output, Peer};

/// A message, and the checksum of its original content.
#[derive(Clone)]
pub struct Packet<O, M> {
    message: Message<O, M>,
    /// The checksum computed by the sender. `None` while the message is unchanged: the receiver would compute the same
    /// one, and this takes time.
    checksum: Option<u64>,
    /// The `Debug` text counts terms and indices from here.
    origin: Origin,
}

impl<O, M> From<Message<O, M>> for Packet<O, M> {
    fn from(message: Message<O, M>) -> Packet<O, M> {
        Packet { message, checksum: None, origin: Origin::default() }
    }
}

impl<O: Output, M: Peer> Packet<O, M> {
    /// Sets the origin from which the `Debug` text counts terms and indices.
    #[must_use]
    pub fn with_origin(self, origin: Origin) -> Packet<O, M> {
        Packet { origin, ..self }
    }

    /// Returns the message if it is undamaged.
    pub fn open(self) -> Option<Message<O, M>> {
        self.is_whole().then_some(self.message)
    }

    /// Returns the message, even if it is damaged.
    pub fn message(&self) -> &Message<O, M> {
        &self.message
    }

    fn is_whole(&self) -> bool {
        self.checksum.is_none_or(|checksum| checksum == content_hash(&self.message))
    }
}

/// An undamaged packet has the hash of its message.
impl<O: Output, M: Peer> Hash for Packet<O, M> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.message.hash(state);
        if let Some(checksum) = self.checksum {
            checksum.hash(state);
        }
    }
}

impl<O: Output, M: Peer> fmt::Debug for Packet<O, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let damaged = if self.is_whole() { "" } else { " (damaged)" };
        match &self.message {
            Message::Peer(message) => write!(f, "{}{damaged}", message.clone().counted_from(self.origin)),
            message => write!(f, "{message:?}{damaged}"),
        }
    }
}

impl<O: Output, M: Peer> Payload for Packet<O, M> {
    const CHANNELS: &'static [Channel] = M::CHANNELS;

    fn tag(&self) -> u64 {
        self.message.tag()
    }

    fn len(&self) -> u32 {
        self.message.len()
    }

    /// Changes one field of the message, and keeps the original checksum.
    fn corrupted(&self, draw: u64) -> Option<Packet<O, M>> {
        let checksum = Some(self.checksum.unwrap_or_else(|| content_hash(&self.message)));
        Some(Packet { message: self.message.clone().damaged(Damage(draw)), checksum, origin: self.origin })
    }
}
