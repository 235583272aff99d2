//! The messages, facts and operations of a system.

use std::fmt::Debug;
use std::hash::Hash;

use super::content_hash;
use super::label::label_of;

/// The types of a system: its messages, facts, operations and replies.
///
/// ```
/// #[derive(Clone, Debug, Hash)]
/// enum Message { Acquire, Granted }
/// impl sim::Payload for Message {}
///
/// struct Lock;
/// impl sim::Protocol for Lock {
///     type Message = Message;
///     type Fact = sim::NoFact;
///     type Operation = ();
///     type Reply = bool;
/// }
/// ```
pub trait Protocol: 'static {
    /// A message between two processes.
    type Message: Payload;
    /// An observation by a process. Use [`NoFact`] if there are none.
    type Fact: Fact;
    /// An operation of a client.
    type Operation: Clone + Debug + Hash + Send + 'static;
    /// The reply to an operation.
    type Reply: Clone + Debug + Hash + Send + 'static;
}

/// The way in which a message travels. Datagrams and streams share links.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Channel {
    /// The message is independent. It can be lost, duplicated, reordered and damaged.
    Datagram,
    /// The message belongs to the session of its sender and its receiver. Streams arrive in order. None is lost until the
    /// session ends, which drops the messages in flight.
    Stream,
}

/// A message.
///
/// The network clones a message to duplicate it, so share large parts in an `Arc`. `Hash` is for the digest, and is
/// called once for each sent message. `Debug` is for traces.
///
/// [`Plain`](crate::Plain) implements it for a type of another crate.
#[diagnostic::on_unimplemented(
    note = "write `impl Payload for {Self} {{}}`, or use `Plain<{Self}>` for a type of another crate"
)]
pub trait Payload: Clone + Debug + Hash + Send + 'static {
    /// The channels of all messages of this type.
    const CHANNELS: &'static [Channel] = &[Channel::Datagram];

    /// The channel of this message. The default is the first of [`CHANNELS`](Self::CHANNELS).
    #[inline]
    fn channel(&self) -> Channel {
        Self::CHANNELS[0]
    }

    /// The kind and identity of the message, such as "append, term 3, previous 41", without the rest of its content.
    ///
    /// The fate of a message depends on its link, its tag, and the number of earlier messages with this tag on the
    /// link. With coarse tags, more messages keep their fate after an unrelated change. The default is a hash of the
    /// whole content.
    fn tag(&self) -> u64 {
        content_hash(self)
    }

    /// The size on the wire in bytes. A link with little bandwidth needs more time for a larger message.
    fn len(&self) -> u32 {
        u32::try_from(size_of_val(self)).unwrap_or(u32::MAX)
    }

    /// Whether the size is 0.
    fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the message after damage by the network. `None` means that the receiver cannot decode it, so it is lost.
    /// `draw` selects the damage.
    ///
    /// Real networks have weak checksums, so a damaged message sometimes arrives. If your messages have a checksum of
    /// their own, damage them here. The run then shows whether your code verifies it.
    fn corrupted(&self, draw: u64) -> Option<Self> {
        let _ = draw;
        None
    }

    /// The kind of the message, if it is a segment of TCP. A causal trace follows connections by it.
    fn segment(&self) -> Option<SegmentKind> {
        None
    }
}

/// What a segment of TCP means for a reader.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum SegmentKind {
    /// It opens a connection.
    Connect,
    /// It has bytes of a program.
    Data,
    /// It ends a connection.
    Close,
    /// It concerns only the kernels, as an acknowledgement does.
    Control,
}

/// An observation by a process about itself, such as "elected" or "entry is durable". Checkers rely on facts.
#[diagnostic::on_unimplemented(
    note = "write `impl Fact for {Self} {{}}`, or use `Plain<{Self}>` for a type of another crate"
)]
pub trait Fact: Clone + Debug + Hash + Send + 'static {
    /// The kind of the fact, in snake case. Plan items refer to it ("crash the node on `elected`"), and reports count
    /// it.
    ///
    /// The default is the name with which `Debug` begins, such as `vote_granted` for `VoteGranted(3)`. A `match` is faster.
    fn label(&self) -> &'static str {
        label_of(self)
    }

    /// The subject of the fact, such as a term or a log index. The story of a failure connects facts with the same
    /// subject.
    fn subject(&self) -> u64 {
        0
    }
}

/// The fact type of a system without facts.
#[derive(Clone, Copy, Debug, Hash)]
pub enum NoFact {}

impl Fact for NoFact {
    fn label(&self) -> &'static str {
        match *self {}
    }
}
