//! The behaviours among which Linux may choose. A case decides about each of them.

/// A legal behaviour of Linux that a program seldom sees on a developer's machine. The value 0 turns it off.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Choice {
    /// The chance that TCP sends bytes to another host in several segments.
    Split,
    /// The chance that a socket under memory pressure accepts only a part of a write that must not wait.
    ShortWrite,
    /// The chance that a futex wait ends for a wake-up that was meant for an earlier user of the word.
    SpuriousWake,
    /// The chance that a futex wakes another thread than the one that has waited longest.
    WakeOrder,
    /// The longest time by which a timeout ends late, in nanoseconds.
    TimerSlack,
}

impl Choice {
    /// All choices.
    pub const ALL: [Choice; 5] =
        [Choice::Split, Choice::ShortWrite, Choice::SpuriousWake, Choice::WakeOrder, Choice::TimerSlack];
}
