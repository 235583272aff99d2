//! The messages between nodes and clients.

use std::fmt;
use std::hash::Hash;

use serde::Serialize;
use sim::{Channel, Payload, content_hash};

use super::{Command, Origin, Output};

/// The message type of a core.
pub trait Peer: Clone + fmt::Display + Hash + Send + 'static {
    /// The transport that the core is made for.
    const CHANNELS: &'static [Channel] = &[Channel::Datagram];

    /// See [`Payload::tag`].
    fn tag(&self) -> u64;

    /// Returns the number of bytes after the header.
    fn size(&self) -> usize;

    /// Returns the message with one changed field.
    fn damaged(self, damage: Damage) -> Self;

    /// Returns the message with its terms and indices counted from an origin. Only a core that begins at one needs this.
    fn counted_from(self, _: Origin) -> Self {
        self
    }
}

/// A random choice of damage.
#[derive(Clone, Copy)]
pub struct Damage(pub(crate) u64);

/// The bytes of a message without content.
pub(crate) const HEADER: usize = 32;

/// Returns the number of bytes that `postcard` needs for a value.
pub fn encoded_size(value: &impl Serialize) -> usize {
    postcard::serialize_with_flavor(value, postcard::ser_flavors::Size::default()).expect("counting cannot fail")
}

/// A message between processes.
#[derive(Clone, Hash)]
pub enum Message<O, M> {
    /// A message of the core, between nodes.
    Peer(M),
    /// A client's command.
    Propose {
        /// The ordinal of the client's operation. The answer repeats it.
        ordinal: u32,
        /// The command.
        command: Command,
    },
    /// The answer to a client.
    Answer {
        /// The ordinal of the client's operation.
        ordinal: u32,
        /// The result.
        answer: Answer<O>,
    },
}

/// Formats the message for traces, such as `term 7: vote granted`.
impl<O: fmt::Debug, M: Peer> fmt::Debug for Message<O, M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Peer(message) => write!(f, "{message}"),
            Message::Propose { ordinal, .. } => write!(f, "proposes its operation {ordinal}"),
            Message::Answer { ordinal, answer } => match answer {
                Answer::Applied(output) => write!(f, "operation {ordinal} returned {output:?}"),
                Answer::Superseded => write!(f, "operation {ordinal} was superseded"),
                Answer::NotLeader { leader: Some(leader) } => {
                    write!(f, "cannot take operation {ordinal}: {leader} leads")
                }
                Answer::NotLeader { leader: None } => write!(f, "cannot take operation {ordinal}: knows no leader"),
            },
        }
    }
}

/// The answer to a command.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Answer<O = u64> {
    /// The command was applied, with this result.
    Applied(O),
    /// Another entry was applied at the index of the proposal.
    Superseded,
    /// The asked node is not the leader.
    NotLeader {
        /// The leader, if the node knows one.
        leader: Option<sim::NodeId>,
    },
}

impl<O: Output, M: Peer> Payload for Message<O, M> {
    fn tag(&self) -> u64 {
        match self {
            Message::Peer(message) => message.tag(),
            Message::Propose { ordinal, .. } => content_hash(&("propose", ordinal)),
            Message::Answer { ordinal, answer } => content_hash(&("answer", ordinal, std::mem::discriminant(answer))),
        }
    }

    fn len(&self) -> u32 {
        let payload = match self {
            Message::Peer(message) => message.size(),
            Message::Propose { command, .. } => command.len(),
            Message::Answer { .. } => 0,
        };
        u32::try_from(HEADER + payload).unwrap_or(u32::MAX)
    }
}

impl<O, M: Peer> Message<O, M> {
    pub(super) fn damaged(self, damage: Damage) -> Message<O, M> {
        match self {
            Message::Peer(message) => Message::Peer(message.damaged(damage)),
            Message::Propose { ordinal, command } => Message::Propose { ordinal, command: damage.of_command(&command) },
            Message::Answer { ordinal, answer } => Message::Answer { ordinal: ordinal ^ 1, answer },
        }
    }
}

impl Damage {
    /// Chooses one of `of` fields.
    pub(crate) fn field(self, of: u64) -> u64 {
        self.0 % of
    }

    /// Flips one of the four lowest bits. Small numbers differ mostly in these.
    pub fn flipped(self, number: u64) -> u64 {
        number ^ 1 << (self.0 >> 8 & 3)
    }

    pub(crate) fn of_command(self, command: &Command) -> Command {
        let mut bytes = command.to_vec();
        if let Some(byte) = bytes.get_mut(0) {
            *byte ^= 1 << (self.0 >> 8 & 7);
        }
        bytes.into()
    }
}
