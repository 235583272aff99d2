//! The messages between electors. Only PreVote needs any.

use std::fmt;

/// A message between two electors. It may be lost, repeated or delayed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Message {
    /// Asks whether the receiver would vote for the sender.
    Poll(Rank),
    /// The sender would vote for the receiver.
    Support,
}

/// The standing of a node, such as the epoch and length of its log. No node supports a candidate with a lower rank than its own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Rank(pub [u64; 3]);

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Message::Poll(_) => "asks for a pre-vote",
            Message::Support => "pre-vote granted",
        })
    }
}
