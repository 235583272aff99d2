//! The workload for brokers, streams and job queues: clients send numbered messages to a few keys, and receive them in batches.
//!
//! Unlike the linearizable [`Queue`](crate::linearizability::Queue), it demands only what the system promises, and needs no search.
//!
//! ```
//! use oracle::messages::{Delivery, Messages};
//!
//! // A scenario adds this by `.checker("messages", checker)`.
//! let checker = Messages::new(Delivery::AtLeastOnce).ordered();
//! ```

mod checker;
#[cfg(test)]
mod examples;

use std::fmt;

use serde::{Deserialize, Serialize};
use sim::Protocol;

pub use self::checker::Messages;
use crate::draw::Draw;
use crate::linearizability::Answer;

/// The ready workload has the keys from 0 up to this number. A key is a queue, a subject or a partition.
pub const KEYS: u32 = 3;

/// How often a system delivers a message that it has acknowledged.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Delivery {
    /// It may repeat one, and loses none.
    AtLeastOnce,
    /// It may lose one, and repeats none.
    AtMostOnce,
    /// It neither loses nor repeats one.
    ExactlyOnce,
}

/// An operation on a broker.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Operation {
    /// Returns [`Output::Sent`] once the system has taken the message over.
    Send {
        /// Where it goes.
        key: u32,
        /// A number that no other message of the run has.
        message: u64,
    },
    /// Returns [`Output::Received`]. Without an answer it must consume nothing, so a client acknowledges a batch only afterwards.
    Receive {
        /// Where they come from.
        key: u32,
    },
}

/// The result of an [`Operation`].
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Output {
    /// The acknowledgement of a message.
    Sent,
    /// Some messages in the order of their delivery, or none if the system has none to deliver.
    Received(Vec<u64>),
}

/// The end of an [`Operation`].
pub type Reply = Answer<Output>;

/// A protocol whose clients send and receive messages.
pub trait Messaging: Protocol {
    /// Returns the operation on the broker, or `None` if this one does not concern it.
    fn operation(operation: &Self::Operation) -> Option<Operation>;

    /// Returns the end of such an operation.
    fn reply(reply: &Self::Reply) -> Reply;
}

impl Operation {
    /// Selects an operation. Most are sends, so that a fault meets waiting messages. Final draws receive from each key in turn.
    pub fn drawn(draw: Draw) -> Operation {
        let (id, key) = (draw.id(), draw.below(KEYS.into(), "key", 0) as u32);
        match draw.below(4, "action", 0) {
            _ if draw.is_final() => Operation::Receive { key: id.ordinal % KEYS },
            0 => Operation::Receive { key },
            // The last five digits name the client.
            _ => Operation::Send { key, message: u64::from(id.ordinal) * 100_000 + u64::from(id.client.number()) },
        }
    }
}

impl fmt::Debug for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Operation::Send { key, message } => write!(f, "send {message} to key {key}"),
            Operation::Receive { key } => write!(f, "receive from key {key}"),
        }
    }
}

impl fmt::Debug for Output {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Output::Sent => f.write_str("ok"),
            Output::Received(messages) => messages.fmt(f),
        }
    }
}
