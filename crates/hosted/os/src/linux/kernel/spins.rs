//! The threads that wait in a loop without calls. After each time slice they sleep, because a mere yield would stop the clock.

use super::base::{MILLISECOND_NS, SECOND_NS};
use super::process::Process;
use super::process::threads::{Awaited, Breaks, Wait};
use super::{Kernel, Spin};

/// A sleep takes this part of the time that the thread has spun, so a short wait ends soon and a long one costs little.
const GROWTH: u64 = 8;
const SLEEP_MIN_NS: u64 = 16_000;
/// The longest sleep, and that of a loop which has been stuck for a second.
const SLEEPS_MAX_NS: [u64; 2] = [MILLISECOND_NS, 10 * MILLISECOND_NS];
/// A loop with the same state is endless after this time without faults. During faults, the holder of a lock can wait for its disk for minutes.
const STUCK_MAX_NS: u64 = 10 * SECOND_NS;
/// The same if its state changes. It may count its rounds, or do work and only pass through the head, as at a free spin lock.
const CALM_MAX_NS: u64 = 60 * SECOND_NS;
/// The same if nothing can end it. An interpreter runs its finite loops through the same instructions.
const LONELY_SLICES_MAX: u32 = 1 << 16;

impl Kernel {
    /// Whether only the running thread can ever change the memory of the node. A restart does so too.
    pub fn is_alone(&self) -> bool {
        let can_end = |wait: &Wait| {
            wait.until.is_some()
                || !matches!(wait.on, Awaited::Futex(..) | Awaited::Child | Awaited::Memory(_) | Awaited::Time)
        };
        let can_act = |process: &Process| {
            process.threads.any_waits(can_end) || process.timers.iter().any(|it| it.timer.next.is_some())
        };
        let has_news = self.may_hang || self.aio.is_busy() || !self.machine.notices.is_empty();
        !has_news && self.runnable() == 0 && !self.processes().any(can_act)
    }

    /// Ends a time slice of the running thread in a spin loop.
    pub fn end_slice(&mut self, place: &str, state: u64) -> Spin {
        self.has_spun = true;
        let is_alone = self.is_alone();
        let spin = self.process.threads.own().spin.get_or_insert_default();
        place.clone_into(&mut spin.place);
        if std::mem::replace(&mut spin.state, state) != state {
            (spin.stuck_ns, spin.changed_ns) = (0, spin.slept_ns);
        }
        if spin.stuck_ns >= STUCK_MAX_NS || spin.calm_ns >= CALM_MAX_NS || spin.lonely_slices >= LONELY_SLICES_MAX {
            return Spin::Hangs;
        }
        if is_alone {
            spin.lonely_slices += 1;
            // The program may measure this loop, and repeat it with more rounds until the clock has moved.
            self.spend(SLEEP_MIN_NS);
            return Spin::Continues;
        }
        let time_ns = (spin.slept_ns / GROWTH)
            .clamp(SLEEP_MIN_NS, SLEEPS_MAX_NS[usize::from(spin.slept_ns - spin.changed_ns >= SECOND_NS)]);
        spin.slept_ns += time_ns;
        if !self.has_faults && !self.may_hang {
            spin.calm_ns += time_ns;
            spin.stuck_ns += time_ns;
        }
        // On a real machine it would use the processor meanwhile, and a timer or a limit can depend on that.
        self.process.busy_ns += time_ns;
        self.process.threads.own().busy_ns += time_ns;
        Spin::Rests(self.sleep_in_loop(time_ns))
    }

    /// Notes that the running thread is in no spin loop. Returns whether it has been in one.
    #[inline]
    pub fn end_spin(&mut self) -> bool {
        let has_left = self.has_spun && self.process.threads.own().spin.take().is_some();
        if has_left && self.is_healed {
            self.process.threads.own().has_left_spin = true;
        }
        has_left
    }

    /// The shortest sleep of a spin loop.
    pub fn brief_sleep(&mut self) -> Wait {
        self.sleep_in_loop(SLEEP_MIN_NS)
    }

    fn sleep_in_loop(&self, time_ns: u64) -> Wait {
        Wait { on: Awaited::Slice, until: Some(self.machine.base.after(time_ns)), breaks: Breaks::ForHandlers }
    }

    /// The place of a spin loop that has yet to show that it ends.
    pub(super) fn spins_in(&self) -> Option<String> {
        let processes = self.processes().filter(|_| self.has_spun);
        processes
            .flat_map(|process| process.threads.alive.values())
            .filter(|thread| !thread.has_left_spin)
            .find_map(|thread| Some(thread.spin.as_ref()?.place.clone()))
    }
}
