//! Damaged files and refused calls.

use std::error;
use std::fmt;

use crate::id::{SegmentNumber, Sequence, SyncId};

/// The reason why files were refused. No crash leaves such files. They were damaged later, or belong to another log, so
/// the host must not use their records.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Damage {
    /// The file does not begin like a segment.
    NotAWal {
        /// The file.
        segment: SegmentNumber,
        /// The first bytes of every segment.
        expected: [u8; 8],
        /// The file's first bytes.
        received: [u8; 8],
    },
    /// A later version of this crate wrote the file.
    NewerFormat {
        /// The file.
        segment: SegmentNumber,
        /// The newest readable format.
        expected: u16,
        /// The file's format.
        received: u16,
    },
    /// The file contains a different segment.
    Misnamed {
        /// The number in the file's name.
        segment: SegmentNumber,
        /// The number in the file's header.
        received: u64,
    },
    /// The file contains bytes that no crash leaves.
    Bytes {
        /// The file.
        segment: SegmentNumber,
        /// The position of the damaged header or fragment.
        offset: u64,
        /// The flaw.
        flaw: Flaw,
    },
    /// Synced records are missing.
    Middle {
        /// The file with the last readable record.
        segment: SegmentNumber,
        /// The end of that record in the file.
        offset: u64,
        /// The last readable record.
        received: Sequence,
        /// The last record known to be synced.
        expected: Sequence,
        /// The file and the position of the header or fragment with that information.
        witness: (SegmentNumber, u64),
    },
    /// A file is missing.
    MissingSegment {
        /// The missing file.
        segment: SegmentNumber,
        /// The file that follows it.
        witness: SegmentNumber,
    },
    /// A segment does not continue the log before it.
    Fork {
        /// The segment.
        segment: SegmentNumber,
        /// The end of the log before it: the previous segment (0 for none), the next record, and the last checksum.
        expected: (u64, Sequence, u32),
        /// The same values in the segment's header.
        received: (u64, Sequence, u32),
    },
    /// The host passed a segment twice.
    Twice {
        /// The segment.
        segment: SegmentNumber,
    },
    /// There is no number left for another segment.
    NumbersExhausted {
        /// The last segment.
        segment: SegmentNumber,
    },
}

/// The flaw of a damaged header or fragment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Flaw {
    /// Length and kind, or the format version, are invalid or do not match their check.
    Shape {
        /// The value received.
        received: u16,
        /// The check received.
        check: u16,
    },
    /// The content does not match its checksum.
    Checksum {
        /// The checksum of the content.
        expected: u32,
        /// The checksum received.
        received: u32,
    },
    /// A byte at the end of a header or fragment is neither correct nor missing.
    EndMark {
        /// The expected end mark.
        expected: u8,
        /// The byte received.
        received: u8,
    },
    /// There is data in the padding of a sector.
    Padding {
        /// The byte received.
        received: u8,
    },
    /// Two adjacent fragments of a sector were not written one after the other.
    Unlinked {
        /// The checksum of the first fragment.
        expected: u32,
        /// The previous checksum according to the second fragment.
        received: u32,
    },
    /// An unfinished fragment, although the next sector continues the log without it.
    Stray,
    /// The header contains impossible numbers: it follows itself or a later segment, or claims synced records beyond
    /// its beginning.
    Header,
}

impl fmt::Display for Damage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Damage::NotAWal { segment, expected, received } => write!(
                f,
                "{segment} is not a log segment: expected first bytes {}, received {}",
                expected.escape_ascii(),
                received.escape_ascii()
            ),
            Damage::NewerFormat { segment, expected, received } => {
                write!(f, "{segment} has a newer format: expected version {expected} or earlier, received {received}")
            }
            Damage::Misnamed { segment, received } => {
                write!(f, "{segment} contains another segment: received number {received}")
            }
            Damage::Bytes { segment, offset, flaw } => write!(f, "{segment} is damaged at byte {offset}: {flaw}"),
            Damage::Middle { segment, offset, received, expected, witness: (by, at) } => write!(
                f,
                "{segment} ends at byte {offset} with {received}, expected {expected}, \
                 synced according to {by} at byte {at}"
            ),
            Damage::MissingSegment { segment, witness } => write!(f, "{segment} is missing: {witness} follows it"),
            Damage::Fork { segment, expected, received } => write!(
                f,
                "{segment} continues another log: expected previous segment {}, first {}, previous checksum {:08x}; \
                 received {}, {}, {:08x}",
                expected.0, expected.1, expected.2, received.0, received.1, received.2
            ),
            Damage::Twice { segment } => write!(f, "expected each segment once, received {segment} twice"),
            Damage::NumbersExhausted { segment } => {
                write!(f, "{segment} has the highest possible number, so no segment can follow it")
            }
        }
    }
}

impl fmt::Display for Flaw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Flaw::Shape { received, check } => {
                write!(f, "expected a valid length and kind, received {received:04x} with check {check:04x}")
            }
            Flaw::Checksum { expected, received } => {
                write!(f, "expected checksum {expected:08x}, received {received:08x}")
            }
            Flaw::EndMark { expected, received } => {
                write!(f, "expected end mark {expected:02x}, received {received:02x}")
            }
            Flaw::Padding { received } => write!(f, "expected padding, received {received:02x}"),
            Flaw::Unlinked { expected, received } => {
                write!(f, "expected a fragment after checksum {expected:08x}, received one after {received:08x}")
            }
            Flaw::Stray => f.write_str("an unfinished fragment that the next sector does not continue"),
            Flaw::Header => f.write_str("a header with impossible numbers"),
        }
    }
}

impl error::Error for Damage {}

/// The reason why a call was refused. A refused call changes nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refused {
    /// The log has stopped permanently.
    Stopped(Stopped),
    /// This sync is not pending.
    UnknownSync {
        /// The id received.
        received: SyncId,
    },
}

/// The reason why a log has stopped.
///
/// The contents of the files are now unknown. They may even be older than a new read shows: after a failed sync, the
/// system may mark lost pages as clean (Rebello et al., *Can Applications Recover from fsync Failures?*, USENIX ATC
/// 2020). So do not retry. End the instance; [`recover`](crate::recover) says what the next one must do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stopped {
    /// A sync failed.
    Sync(SyncId),
    /// A segment could not be created, written or removed.
    File(SegmentNumber),
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Refused::Stopped(Stopped::Sync(sync)) => write!(f, "the log has stopped: sync {} failed", sync.0),
            Refused::Stopped(Stopped::File(segment)) => {
                write!(f, "the log has stopped: an operation on {segment} failed")
            }
            Refused::UnknownSync { received } => write!(f, "sync {} is not pending", received.0),
        }
    }
}

impl error::Error for Refused {}
