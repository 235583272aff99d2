//! The timers that send signals: those of `setitimer` and `timer_create`, and the limit on processor time.

use std::ffi::c_int;

use super::Process;
use super::signals::{BY_KERNEL, BY_TIMER, Signal};
use super::threads::ThreadId;
use crate::linux::kernel::base::{Deadline, SECOND_NS};
use crate::linux::kernel::counters::Timer;
use crate::message::Time;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Clock {
    Monotonic,
    Wall,
    /// The processor time of the process.
    Process,
    /// That of one of its threads.
    Thread(ThreadId),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum TimerId {
    /// One of the three of `setitimer`. It outlasts `execve`.
    Interval(c_int),
    Posix(u32),
}

pub struct SignalTimer {
    pub id: TimerId,
    pub clock: Clock,
    pub timer: Timer,
    /// None for `SIGEV_NONE`.
    pub signal: Option<Signal>,
    /// The expirations that had no signal of their own: those of the last signal, and of the one before it.
    pub overruns: [u32; 2],
}

impl Process {
    /// The time by which a timer on this clock runs. Processor time takes the place of the monotonic one.
    pub fn time_on(&self, clock: Clock, now: Time) -> Time {
        match clock {
            Clock::Monotonic | Clock::Wall => now,
            Clock::Process => Time { monotonic_ns: self.busy_ns, ..now },
            Clock::Thread(id) => Time { monotonic_ns: self.threads.alive.get(&id).map_or(0, |it| it.busy_ns), ..now },
        }
    }

    /// The times at which a timer sends a signal, even if all threads wait.
    pub fn alarms(&self) -> impl Iterator<Item = Deadline> {
        // While its signal is pending, a timer only counts overruns, and can do that later.
        let is_pending =
            |id| self.signals.queued().iter().any(|it| it.code == BY_TIMER && TimerId::Posix(it.sender) == id);
        let rings = move |it: &&SignalTimer| {
            it.signal.is_some() && !is_pending(it.id) && matches!(it.clock, Clock::Monotonic | Clock::Wall)
        };
        self.timers.iter().filter(rings).filter_map(|it| it.timer.next)
    }

    /// Sends the signals that are due. Returns whether there were any.
    pub fn expire_timers(&mut self, now: Time) -> bool {
        let mut has_sent = self.enforce_processor_limit();
        for index in 0..self.timers.len() {
            let now = self.time_on(self.timers[index].clock, now);
            let SignalTimer { id, timer, signal, overruns, .. } = &mut self.timers[index];
            let Some(mut signal) = signal.filter(|_| timer.advance(now)) else { continue };
            let count = std::mem::take(&mut timer.count).min(i32::MAX as u64) as u32;
            if let TimerId::Posix(id) = *id {
                if let Some(pending) = self.signals.of_timer(id) {
                    pending.user = pending.user.saturating_add(count).min(i32::MAX as u32);
                    overruns[0] = pending.user;
                    continue;
                }
                (signal.user, *overruns) = (count - 1, [count - 1, overruns[0]]);
            }
            self.signals.send(signal, &mut self.threads);
            has_sent = true;
        }
        has_sent
    }

    /// Linux raises the soft limit with each `SIGXCPU`, so that the next one comes a second later.
    fn enforce_processor_limit(&mut self) -> bool {
        let [soft, hard] = &mut self.limits[libc::RLIMIT_CPU as usize];
        let is_over = self.busy_ns / SECOND_NS >= *soft;
        if is_over {
            let number = if soft == hard { libc::SIGKILL } else { libc::SIGXCPU };
            *soft = (*soft + 1).min(*hard);
            self.signals.send(Signal::new(number, BY_KERNEL), &mut self.threads);
        }
        is_over
    }
}
