//! The numbers of records, segments and syncs.

use std::fmt;
use std::num::NonZeroU64;

/// The number of a record, counted from 1 without gaps. 0 is the position before the first record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Sequence(pub u64);

impl Sequence {
    /// Returns the next number.
    pub(crate) fn next(self) -> Sequence {
        Sequence(self.0.checked_add(1).expect("fewer than 2^64 records"))
    }

    /// Returns the previous number; 0 stays 0.
    pub(crate) fn previous(self) -> Sequence {
        Sequence(self.0.saturating_sub(1))
    }
}

impl fmt::Display for Sequence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "record {}", self.0)
    }
}

/// The number of a segment, from 1. Later segments have higher numbers, possibly with gaps.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SegmentNumber(NonZeroU64);

impl SegmentNumber {
    /// The lowest number: 1.
    pub const FIRST: SegmentNumber = SegmentNumber(NonZeroU64::MIN);

    /// Returns the segment number, or `None` for 0.
    #[must_use]
    pub fn new(number: u64) -> Option<SegmentNumber> {
        NonZeroU64::new(number).map(SegmentNumber)
    }

    /// Parses the name of a segment file, such as `wal-00000001`. Returns `None` for other names.
    #[must_use]
    pub fn named(name: &str) -> Option<SegmentNumber> {
        let digits = name.strip_prefix("wal-")?;
        // `parse` also accepts a sign, and any number of zeros.
        let is_padded = digits.len() == 8 || (digits.len() > 8 && !digits.starts_with('0'));
        SegmentNumber::new(digits.parse().ok().filter(|_| is_padded && !digits.starts_with('+'))?)
    }

    /// Returns the plain number.
    #[must_use]
    pub fn get(self) -> u64 {
        self.0.get()
    }

    /// Returns the next number, or `None` after the highest.
    pub(crate) fn next(self) -> Option<SegmentNumber> {
        self.0.checked_add(1).map(SegmentNumber)
    }
}

/// Prints the name of the segment's file, such as `wal-00000007`.
impl fmt::Display for SegmentNumber {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "wal-{:08}", self.0)
    }
}

/// The identifier of one sync of a file or of the directory. A [`Log`](crate::Log) never reuses one, but the next
/// instance starts counting again. So the host must not report a sync to a later instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SyncId(pub(crate) u64);
