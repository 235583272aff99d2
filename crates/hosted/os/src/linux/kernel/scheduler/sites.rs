//! Preemption at the breakpoints of an executable.
//!
//! A race needs a second thread within a window of a few instructions. In a server most threads sleep until a packet comes, so the
//! preempted one often stalls, as on a busy machine.

use std::ops::Range;

use super::{Stream, Turn};
use crate::code::Location;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::{MILLISECOND_NS, Random, SECOND_NS};
use crate::schedule::{Point, Successor, ThreadName};

/// A stall takes from 2^16 to 2^26 ns: 66 µs to 67 ms.
const STALL_BITS: Range<u64> = 16..26;
/// A switch of threads switches no goroutine. The runtime preempts one only when it has run for 10 to 20 ms.
const GO_STALL_BITS: Range<u64> = 24..26;
/// The time for the first stalls of a boot. Later ones take at most one part in [`DUTY`] of the time.
const FIRST_CREDIT_NS: u64 = SECOND_NS;
const DUTY: u64 = 8;

/// A site traps once, and is armed again after about this time. It grows fourfold with each hit, so rare paths get most switches.
const REST_MIN_NS: u64 = 40 * MILLISECOND_NS;
const GROWTHS_MAX: u32 = 4;

/// The budget for stalls.
#[derive(Default)]
pub struct Stalls {
    spent_ns: u64,
    /// The monotonic time from which the next one is allowed.
    next_ns: u64,
}

impl Stalls {
    fn take(&mut self, time_ns: u64, now_ns: u64) -> bool {
        if self.spent_ns < FIRST_CREDIT_NS {
            self.spent_ns += time_ns;
            return true;
        }
        let is_due = self.next_ns <= now_ns;
        if is_due {
            self.next_ns = now_ns + DUTY * time_ns;
        }
        is_due
    }
}

impl Kernel {
    /// The time by which the rest of a site ends. None if no site can preempt a thread now.
    pub fn site_clock(&self) -> Option<u64> {
        match &self.delays {
            Some(delays) => delays.site_clock(),
            None => (self.breakpoints.preemption_ppm > 0).then(|| self.machine.base.now()),
        }
    }

    /// Decides whether the running thread goes on at a site with so many earlier hits. Also returns when to arm the site again.
    pub fn preempt_at(&mut self, site: Location, hits: u32, is_go: bool) -> (Turn, u64) {
        let next = self.favourite().map(|(id, thread)| ThreadName { id, name: thread.name });
        let (now_ns, may_stall) = (self.machine.base.now(), self.breakpoints.may_stall && !self.is_healed);
        let Some(scheduler) = &mut self.scheduler else { return (Turn::Continues, u64::MAX) };
        let key = scheduler.hash(Stream::Site, [site.offset.into(), hits.into(), self.process.ties.id.into()]);
        let mut random = Random(key);
        let armed_at_ns = now_ns + random.draw() % (2 * (REST_MIN_NS << (2 * hits.min(GROWTHS_MAX))));
        if random.draw() % 1_000_000 >= self.breakpoints.preemption_ppm {
            return (Turn::Continues, armed_at_ns);
        }
        let bits = if is_go { GO_STALL_BITS } else { STALL_BITS };
        let least_ns = 1 << (bits.start + random.draw() % (bits.end - bits.start));
        let (time_ns, prefers_stall) =
            (least_ns + random.draw() % least_ns, is_go || next.is_none() || random.below(2) == 0);
        // A dropped stall takes its time from the budget too, so that no new one comes in its place.
        let stalls = prefers_stall && may_stall && scheduler.stalls.take(time_ns, now_ns);
        let successor = if stalls { Some(Successor::Time(time_ns)) } else { next.map(Successor::Thread) };
        let successor = successor.filter(|_| !scheduler.is_dropped(key));
        (successor.map_or(Turn::Continues, |successor| self.switch(Point::Site(site), successor)), armed_at_ns)
    }
}
