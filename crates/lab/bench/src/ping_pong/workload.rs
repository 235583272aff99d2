//! Ping-pong with losses and deadlines, independent of an engine.
//!
//! Five hosts own equal shares of slots. Each slot pings a random other host, and pings again after the pong. Every 10
//! ms, a host repeats all pings without a pong after 20 ms. A message takes 1 to 10 ms, uniformly distributed, and one
//! in a hundred is lost. So nearly every slot always has a message in flight, and the number of slots is the length of
//! the event queue.

use std::array;
use std::ops::Range;

/// The number of hosts.
pub(super) const HOSTS: u16 = 5;
/// The shortest latency of a message.
pub(super) const LATENCY_MIN_NS: u64 = 1_000_000;
/// The longest latency of a message.
pub(super) const LATENCY_MAX_NS: u64 = 9_999_999;
/// The number of lost messages in a million.
pub(super) const LOSS_PPM: u32 = 10_000;
/// The interval between two scans for unanswered pings.
pub(super) const SCAN_EVERY_NS: u64 = 10_000_000;
/// The time allowed for a pong.
pub(super) const PATIENCE_NS: u64 = 20_000_000;

/// The direction of a packet.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(super) enum Direction {
    /// From a slot to another host.
    Ping,
    /// Back to the slot.
    Pong,
}

/// The content of a message: 64 bytes.
#[derive(Clone, Copy, Debug, Hash)]
pub(super) struct Packet {
    /// The slot of the pinging host.
    pub(super) slot: u32,
    /// The number of the ping, counted for each slot.
    pub(super) sequence: u32,
    /// Padding, for a size of 64 bytes.
    pub(super) filler: [u8; 56],
}

/// The state of one host.
#[derive(Clone, Debug)]
pub(super) struct Host {
    slots: Vec<Slot>,
    counts: Counts,
}

#[derive(Clone, Copy, Debug)]
struct Slot {
    sequence: u32,
    deadline_ns: u64,
}

/// Counts for one host, or for all hosts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Hash)]
pub(super) struct Counts {
    /// Messages delivered.
    pub(super) delivered: u64,
    /// Late pongs among them.
    pub(super) stale: u64,
    /// Pings repeated after their deadline.
    pub(super) repeated: u64,
}

impl Host {
    /// Returns a host without any ping so far.
    pub(super) fn new(slots: u32) -> Host {
        Host { slots: vec![Slot { sequence: 0, deadline_ns: 0 }; slots as usize], counts: Counts::default() }
    }

    /// Returns the number of slots.
    pub(super) fn slots(&self) -> u32 {
        self.slots.len() as u32
    }

    /// Returns the next ping of a slot.
    #[inline]
    pub(super) fn ping(&mut self, slot: u32, now_ns: u64) -> Packet {
        let state = &mut self.slots[slot as usize];
        state.sequence += 1;
        state.deadline_ns = now_ns + PATIENCE_NS;
        Packet { slot, sequence: state.sequence, filler: array::from_fn(|index| index as u8) }
    }

    /// Takes a packet, and returns the reaction to it.
    #[inline]
    pub(super) fn receive(&mut self, direction: Direction, packet: &Packet) -> Answer {
        self.counts.delivered += 1;
        match direction {
            Direction::Ping => Answer::Pong,
            Direction::Pong if self.slots[packet.slot as usize].sequence == packet.sequence => Answer::Ping,
            Direction::Pong => {
                self.counts.stale += 1;
                Answer::Nothing
            }
        }
    }

    /// Whether the ping of a slot has waited too long. If so, counts a repetition.
    #[inline]
    pub(super) fn is_overdue(&mut self, slot: u32, now_ns: u64) -> bool {
        let overdue = self.slots[slot as usize].deadline_ns <= now_ns;
        self.counts.repeated += u64::from(overdue);
        overdue
    }

    /// Returns the counts since the last call.
    pub(super) fn take_counts(&mut self) -> Counts {
        std::mem::take(&mut self.counts)
    }
}

/// The reaction to a packet.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Answer {
    /// The same packet goes back to its sender.
    Pong,
    /// The slot sends its next ping.
    Ping,
    /// Nothing.
    Nothing,
}

impl std::ops::AddAssign for Counts {
    fn add_assign(&mut self, more: Counts) {
        self.delivered += more.delivered;
        self.stale += more.stale;
        self.repeated += more.repeated;
    }
}

/// Returns the number of scans of all hosts in a period.
pub(super) fn scans(hosts: u16, period_ns: Range<u64>) -> u64 {
    u64::from(hosts) * (period_ns.end / SCAN_EVERY_NS - period_ns.start / SCAN_EVERY_NS)
}

/// An implementation of the workload.
pub(super) trait Runs {
    /// Fires about this number of events: deliveries and scans. Returns the number of deliveries.
    fn fire(&mut self, events: u64) -> u64;

    /// Returns the elapsed virtual time.
    #[cfg(test)]
    fn now_ns(&self) -> u64;

    /// Returns the counts of all hosts, up to their last scans.
    #[cfg(test)]
    fn counts(&self) -> Counts;
}
