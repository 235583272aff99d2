//! Objects that count: `eventfd` and timers.

use super::base::events::{BROKEN, when};
use super::base::{Base, Buffer, Deadline, Id};
use super::error::{EAGAIN, EINVAL, Error};
use crate::message::Time;

/// These objects do not report the events of normal data.
pub const READABLE: u32 = libc::EPOLLIN as u32;
const WRITABLE: u32 = libc::EPOLLOUT as u32;

pub struct EventCounter {
    pub count: u64,
    pub is_semaphore: bool,
}

impl EventCounter {
    pub fn readiness(&self) -> u32 {
        when(self.count > 0, READABLE)
            | when(self.count < u64::MAX - 1, WRITABLE)
            | when(self.count == u64::MAX, BROKEN)
    }

    pub fn read(&mut self, id: Id, into: &mut dyn Buffer, base: &mut Base) -> Result<usize, Error> {
        let taken = if self.is_semaphore { self.count.min(1) } else { self.count };
        check_read(into, taken)?;
        self.count -= taken;
        base.wake(id, WRITABLE);
        into.put(&taken.to_ne_bytes()).and(Ok(8))
    }

    pub fn write(&mut self, id: Id, from: &mut dyn Buffer, base: &mut Base) -> Result<usize, Error> {
        if from.left() != 8 {
            return Err(EINVAL);
        }
        let added = u64::from_ne_bytes(from.take(8)?.try_into().expect("eight bytes"));
        match self.count.checked_add(added).filter(|sum| *sum < u64::MAX) {
            Some(sum) => self.count = sum,
            None => return Err(if added == u64::MAX { EINVAL } else { EAGAIN }),
        }
        base.wake(id, READABLE);
        Ok(8)
    }

    /// Counts an event of the kernel, which never waits for room. Only this can overflow the counter.
    pub fn signal(&mut self, id: Id, base: &mut Base) {
        self.count = self.count.saturating_add(1);
        base.wake(id, READABLE);
    }
}

fn check_read(into: &dyn Buffer, count: u64) -> Result<(), Error> {
    match count {
        _ if into.left() < 8 => Err(EINVAL),
        0 => Err(EAGAIN),
        _ => Ok(()),
    }
}

/// A timer of `timerfd`, `setitimer` or `timer_create`.
#[derive(Default)]
pub struct Timer {
    pub next: Option<Deadline>,
    /// 0 for a timer that expires once.
    pub interval_ns: u64,
    /// The expirations that nobody has read.
    pub count: u64,
}

impl Timer {
    /// Counts the expirations so far. Returns whether there are new ones.
    pub fn advance(&mut self, time: Time) -> bool {
        let Some(next) = self.next.filter(|next| next.left_at(time) == 0) else { return false };
        let (at, now, on_clock): (_, _, fn(u64) -> Deadline) = match next {
            Deadline::Monotonic(at) => (at, time.monotonic_ns, Deadline::Monotonic),
            Deadline::Wall(at) => (at, time.wall_ns, Deadline::Wall),
        };
        let expirations = (now - at).checked_div(self.interval_ns).unwrap_or(0) + 1;
        self.count += expirations;
        self.next =
            (self.interval_ns > 0).then(|| on_clock(at.saturating_add(expirations.saturating_mul(self.interval_ns))));
        true
    }

    /// A timer with unread expirations has nobody to wake.
    pub fn deadline(&self) -> Option<Deadline> {
        self.next.filter(|_| self.count == 0)
    }

    /// The interval, and the time until the next expiration.
    pub fn setting(&mut self, time: Time) -> [u64; 2] {
        self.advance(time);
        [self.interval_ns, self.next.map_or(0, |next| next.left_at(time))]
    }

    pub fn read(&mut self, into: &mut dyn Buffer, base: &Base) -> Result<usize, Error> {
        self.advance(base.time);
        check_read(into, self.count)?;
        into.put(&std::mem::take(&mut self.count).to_ne_bytes()).and(Ok(8))
    }
}
