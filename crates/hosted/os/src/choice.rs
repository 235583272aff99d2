//! The behaviours among which Linux may choose. A case decides about each of them.

/// A legal behaviour of Linux that a program seldom sees on a developer's machine. The value 0 turns it off.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Choice {
    /// The chance that TCP sends bytes to another host in several segments.
    Split,
    /// The chance that a socket under memory pressure accepts only a part of a write that must not wait. Its queue still
    /// takes the first 2,816 bytes.
    ShortWrite,
    /// The chance that a futex wait ends for a wake-up that was meant for an earlier user of the word.
    SpuriousWake,
    /// The chance that a futex wakes another thread than the one that has waited longest.
    WakeOrder,
    /// The longest time by which a timeout ends late, in nanoseconds.
    TimerSlack,
    /// The chance that the names in a folder come in a random order, which each listing of one boot repeats.
    Listing,
    /// The chance that a call fails or is short while the disk is failing or full. Otherwise only syncs fail.
    DiskError,
    /// The chance that such a disk works again after an error.
    DiskRecovery,
}

impl Choice {
    /// All choices.
    pub const ALL: [Choice; 8] = [
        Choice::Split,
        Choice::ShortWrite,
        Choice::SpuriousWake,
        Choice::WakeOrder,
        Choice::TimerSlack,
        Choice::Listing,
        Choice::DiskError,
        Choice::DiskRecovery,
    ];
}
