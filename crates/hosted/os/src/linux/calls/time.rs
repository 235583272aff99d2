//! Clocks, sleep and `timerfd`.

use std::ffi::c_int;

use super::descriptors::check_flags;
use super::memory::{Pointer, duration};
use super::waiting::object;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::{Deadline, SECOND_NS};
use crate::linux::kernel::counters::Timer;
use crate::linux::kernel::error::{EINTR, EINVAL, EOPNOTSUPP, EPERM, Error};
use crate::linux::kernel::identity::UPTIME_NS;
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::process::Process;
use crate::linux::kernel::process::threads::{Awaited, Breaks, Ending, Wait};
use crate::linux::kernel::process::timers::Clock;
use crate::linux::kernel::unsupported::Limit;
use crate::linux::node::{lack, wait, with};

impl Clock {
    pub fn of(id: c_int, process: &Process) -> Result<Clock, Error> {
        let (own, running) = (process.ties.id, process.threads.running());
        Ok(match id {
            libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI => Clock::Wall,
            libc::CLOCK_MONOTONIC | libc::CLOCK_MONOTONIC_RAW | libc::CLOCK_MONOTONIC_COARSE | libc::CLOCK_BOOTTIME => {
                Clock::Monotonic
            }
            libc::CLOCK_PROCESS_CPUTIME_ID => Clock::Process,
            libc::CLOCK_THREAD_CPUTIME_ID => Clock::Thread(running),
            // The ids of `clock_getcpuclockid` and `pthread_getcpuclockid` contain the owner and the kind.
            ..0 if id & 7 < 3 && [0, own].contains(&(!(id >> 3) as u32)) => Clock::Process,
            ..0 if (4..7).contains(&(id & 7)) => Clock::Thread(if id >> 3 == -1 { running } else { !(id >> 3) as u32 }),
            _ => return Err(EINVAL),
        })
    }

    fn read(self, kernel: &mut Kernel) -> Result<u64, Error> {
        let now = kernel.now();
        Ok(match self {
            Clock::Monotonic => UPTIME_NS + now.monotonic_ns,
            Clock::Wall => now.wall_ns,
            Clock::Process => kernel.process.busy_ns,

            Clock::Thread(thread) => kernel.process.threads.alive.get(&thread).ok_or(EINVAL)?.busy_ns,
        })
    }

    /// The deadline for a time on this clock, or for a duration. A jump of the wall clock does not change a duration.
    pub fn deadline(self, time_ns: u64, is_absolute: bool) -> Deadline {
        match self {
            _ if !is_absolute => {
                let now = with(|kernel| kernel.process.time_on(self, kernel.machine.base.time));
                Deadline::Monotonic(now.monotonic_ns.saturating_add(time_ns))
            }
            Clock::Process | Clock::Thread(_) => Deadline::Monotonic(time_ns),
            Clock::Wall => Deadline::Wall(time_ns),
            Clock::Monotonic => Deadline::Monotonic(time_ns.saturating_sub(UPTIME_NS)),
        }
    }
}

pub fn read_clock(clock: c_int, out: Pointer) -> Result<(), Error> {
    out.write(duration(with(|kernel| Clock::of(clock, &kernel.process)?.read(kernel))?, 1))
}

/// Even the coarse clocks are exact here.
pub fn resolution(clock: c_int, out: Pointer) -> Result<(), Error> {
    with(|kernel| Clock::of(clock, &kernel.process)?.read(kernel)).and_then(|_| out.write_optional(duration(1, 1)))
}

pub fn read_time_of_day(out: Pointer, zone: Pointer) -> Result<(), Error> {
    out.write_optional(duration(with(Kernel::now).wall_ns, 1_000)).and(zone.write_optional([0, 0]))
}

pub fn read_seconds(out: Pointer) -> Result<usize, Error> {
    let seconds = (with(Kernel::now).wall_ns / SECOND_NS) as usize;
    out.write_optional(seconds).and(Ok(seconds))
}

/// Carries out `adjtimex`, which may only ask. The clock claims to be synchronised, as a real one does when it goes wrong.
pub fn describe_discipline(clock: c_int, settings: Pointer) -> Result<(), Error> {
    if settings.read::<u32>()? != 0 || clock != libc::CLOCK_REALTIME {
        return Err(lack("adjtimex", EPERM));
    }
    let ([seconds, micros], mut timex) = (duration(with(Kernel::now).wall_ns, 1_000), [0u64; 26]);
    // The status, the time constant, the precision, a tolerance of 500 ppm, the time, and the length of a tick.
    timex[5..12].copy_from_slice(&[libc::STA_PLL as u64, 2, 1, 500 << 16, seconds, micros, 10_000]);
    settings.write(timex)
}

/// Waits for a duration, or until a time. `flags` are those of `clock_nanosleep`.
pub fn sleep(id: c_int, flags: c_int, request: Pointer, rest: Pointer) -> Result<(), Error> {
    let (clock, is_absolute) = (with(|kernel| Clock::of(id, &kernel.process))?, flags & libc::TIMER_ABSTIME != 0);
    match id {
        libc::CLOCK_REALTIME | libc::CLOCK_MONOTONIC | libc::CLOCK_BOOTTIME | libc::CLOCK_TAI => {}
        libc::CLOCK_PROCESS_CPUTIME_ID | ..0 => return request.duration_ns(1).and(Err(Limit::ProcessorSleep.into())),
        _ => return Err(EOPNOTSUPP),
    }
    let until = clock.deadline(request.duration_ns(1)?, is_absolute);
    let until = with(|kernel| kernel.end_of_sleep(until));
    if wait(Wait { on: Awaited::Time, until: Some(until), breaks: Breaks::ForHandlers }) == Ending::TimedOut {
        return Ok(());
    }
    if !is_absolute {
        rest.write_optional(duration(with(|kernel| kernel.machine.base.until(until)), 1))?;
    }
    Err(EINTR)
}

pub fn open_timer(clock: c_int, flags: c_int) -> Result<c_int, Error> {
    check_flags(flags, libc::O_CLOEXEC | libc::O_NONBLOCK)?;
    let is_wall = match clock {
        libc::CLOCK_REALTIME => true,
        libc::CLOCK_MONOTONIC | libc::CLOCK_BOOTTIME => false,
        libc::CLOCK_REALTIME_ALARM | libc::CLOCK_BOOTTIME_ALARM => return Err(EPERM),
        _ => return Err(EINVAL),
    };
    with(|kernel| kernel.open(Kind::Timer(Timer::default(), is_wall), libc::O_RDWR | flags))
}

/// Returns the setting of a `timerfd`, and whether it runs on the wall clock. Then it replaces the timer, if there is a new one.
fn swap_timer(descriptor: c_int, new: Option<Timer>) -> Result<([u64; 2], bool), Error> {
    with(|kernel| {
        let id = object(kernel, descriptor)?;
        // Otherwise `setting` could count an expiration, and nobody would wake the reader.
        kernel.machine.expire();
        let (Kind::Timer(timer, is_wall), _, base) = kernel.machine.parts(id) else { return Err(EINVAL) };
        let before = (timer.setting(base.time), *is_wall);
        new.into_iter().for_each(|new| *timer = new);
        Ok(before)
    })
}

pub fn read_timer(descriptor: c_int, out: Pointer) -> Result<(), Error> {
    out.write(swap_timer(descriptor, None)?.0.map(|ns| duration(ns, 1)))
}

pub fn set_timer(descriptor: c_int, flags: c_int, setting: Pointer, before: Pointer) -> Result<(), Error> {
    setting.read::<[u64; 4]>()?;
    let (interval_ns, time_ns) = (setting.duration_ns(1)?, setting.at(16).duration_ns(1)?);
    check_flags(flags, libc::TFD_TIMER_ABSTIME | libc::TFD_TIMER_CANCEL_ON_SET)?;
    let clock = if swap_timer(descriptor, None)?.1 { Clock::Wall } else { Clock::Monotonic };
    if clock == Clock::Wall && flags == libc::TFD_TIMER_ABSTIME | libc::TFD_TIMER_CANCEL_ON_SET {
        return Err(Limit::CancelOnSet.into());
    }
    let next = (time_ns > 0).then(|| clock.deadline(time_ns, flags & libc::TFD_TIMER_ABSTIME != 0));
    let (old, _) = swap_timer(descriptor, Some(Timer { next, interval_ns, count: 0 }))?;
    before.write_optional(old.map(|ns| duration(ns, 1)))
}
