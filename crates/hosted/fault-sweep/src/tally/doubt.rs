//! Why the further runs of an operation prove nothing.

use serde::{Deserialize, Serialize};

/// The reason why an operation is not judged.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Doubt {
    /// It has made a write that it usually does not make, which may leave the work to somebody else.
    OtherWrite,
    /// It has written other values than usual, which may be random.
    OtherValues,
    /// Nothing tells what a request to another service has changed.
    UnknownEffect,
    /// Its table also changes without any request.
    Background,
    /// Its service has worked for another request meanwhile.
    Overlap,
    /// The fault has struck a connection without a decoder.
    Undecoded,
    /// A store has refused to show its data, or no service has logged in to it.
    Unreadable,
    /// A store, or a change of it, is beyond the limits.
    TooLarge,
    /// The same request again was refused.
    RetryRefused,
    /// It gets no response without the fault either.
    NoResponse,
    /// A further run has ended early, or has gone another way.
    NoReference,
    /// The campaign has ended before its further runs.
    OutOfTime,
}

impl Doubt {
    /// They follow a number of requests.
    pub(super) fn words(self) -> &'static str {
        match self {
            Doubt::OtherWrite => "with an unusual write",
            Doubt::OtherValues => "with other values",
            Doubt::UnknownEffect => "with a call of unknown effect",
            Doubt::Background => "beside background writes",
            Doubt::Overlap => "beside another request",
            Doubt::Undecoded => "on an undecoded connection",
            Doubt::Unreadable => "with unreadable data",
            Doubt::TooLarge => "with too much data",
            Doubt::RetryRefused => "with a refused retry",
            Doubt::NoResponse => "without a usual response",
            Doubt::NoReference => "without a reference run",
            Doubt::OutOfTime => "for lack of time",
        }
    }
}
