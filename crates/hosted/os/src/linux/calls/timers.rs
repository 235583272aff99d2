//! The timers that send signals: `alarm`, `setitimer` and POSIX timers.

use std::ffi::c_int;

use super::memory::{Pointer, duration};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::SECOND_NS;
use crate::linux::kernel::counters::Timer;
use crate::linux::kernel::error::{EAGAIN, EINVAL, EOPNOTSUPP, EPERM, Error};
use crate::linux::kernel::process::Process;
use crate::linux::kernel::process::signals::{BY_KERNEL, BY_TIMER, SIGNAL_MAX, Signal};
use crate::linux::kernel::process::timers::{Clock, SignalTimer, TimerId};
use crate::linux::node::with;

/// The interval of a timer, and the time of its next expiration. A time of 0 stops it.
type Setting = [u64; 2];

fn find(process: &mut Process, id: TimerId) -> Result<&mut SignalTimer, Error> {
    process.timers.iter_mut().find(|timer| timer.id == id).ok_or(EINVAL)
}

fn read_setting(setting: Pointer, unit_ns: u64) -> Result<Setting, Error> {
    setting.read::<[u64; 4]>()?;
    Ok([setting.duration_ns(unit_ns)?, setting.at(16).duration_ns(unit_ns)?])
}

/// Returns the setting of a timer. Then it takes the new one, if there is any.
fn swap(id: TimerId, new: Option<Setting>, is_absolute: bool) -> Result<Setting, Error> {
    let clock = with(|kernel| find(&mut kernel.process, id).map(|timer| timer.clock))?;
    let new = new.map(|[interval_ns, time_ns]| match time_ns {
        0 => Timer::default(),
        _ => Timer { next: Some(clock.deadline(time_ns, is_absolute)), interval_ns, count: 0 },
    });
    with(|kernel| {
        // Otherwise `setting` could count an expiration without its signal.
        expire(kernel);
        let now = kernel.process.time_on(clock, kernel.machine.base.time);
        let SignalTimer { timer, overruns, .. } = find(&mut kernel.process, id)?;
        let before = timer.setting(now);
        if let Some(new) = new {
            (*timer, *overruns) = (new, [0; 2]);
        }
        expire(kernel);
        Ok(before)
    })
}

fn expire(kernel: &mut Kernel) {
    if kernel.process.expire_timers(kernel.machine.base.time) {
        kernel.machine.announce_signal();
    }
}

fn swap_interval(which: c_int, new: Option<Setting>) -> Result<Setting, Error> {
    let (clock, number) = match which {
        libc::ITIMER_REAL => (Clock::Monotonic, libc::SIGALRM),
        libc::ITIMER_VIRTUAL => (Clock::Process, libc::SIGVTALRM),
        libc::ITIMER_PROF => (Clock::Process, libc::SIGPROF),
        _ => return Err(EINVAL),
    };
    let (id, signal) = (TimerId::Interval(which), Some(Signal::new(number, BY_KERNEL)));
    with(|kernel| {
        if find(&mut kernel.process, id).is_err() {
            kernel.process.timers.push(SignalTimer { id, clock, timer: Timer::default(), signal, overruns: [0; 2] });
        }
    });
    swap(id, new, false)
}

/// Returns the seconds that were left, rounded, and at least 1.
pub fn alarm(seconds: u32) -> Result<u64, Error> {
    let [_, left_ns] = swap_interval(libc::ITIMER_REAL, Some([0, u64::from(seconds) * SECOND_NS]))?;
    Ok((left_ns.saturating_add(SECOND_NS / 2) / SECOND_NS).max((left_ns > 0).into()))
}

/// Carries out `setitimer`, or `getitimer` without a setting.
pub fn change_interval(which: c_int, setting: Option<Pointer>, before: Pointer) -> Result<(), Error> {
    let new = setting.map(|it| if it.is_null() { Ok([0; 2]) } else { read_setting(it, 1_000) }).transpose()?;
    // A timer with less than a microsecond left must not look stopped.
    before.write_optional(swap_interval(which, new)?.map(|ns| duration(if ns > 0 { ns.max(1_000) } else { 0 }, 1_000)))
}

/// Carries out `timer_create`.
pub fn create(clock: c_int, event: Pointer, out: Pointer) -> Result<(), Error> {
    let event = event.read_optional::<[c_int; 16]>()?;
    with(|kernel| {
        let process = &mut kernel.process;
        let clock = match clock {
            libc::CLOCK_MONOTONIC_RAW..=libc::CLOCK_MONOTONIC_COARSE => return Err(EOPNOTSUPP),
            libc::CLOCK_REALTIME_ALARM | libc::CLOCK_BOOTTIME_ALARM => return Err(EPERM),
            _ => Clock::of(clock, process)?,
        };
        if (process.timers.len() + process.signals.queued().len()) as u64 >= process.limit(libc::RLIMIT_SIGPENDING) {
            return Err(EAGAIN);
        }
        let id = process.next_timer;
        process.next_timer += 1;
        let signal = signal_of(process, id, event)?;
        out.write(id)?;
        process.timers.push(SignalTimer {
            id: TimerId::Posix(id),
            clock,
            timer: Timer::default(),
            signal,
            overruns: [0; 2],
        });
        Ok(())
    })
}

/// Reads a `sigevent`.
fn signal_of(process: &Process, id: u32, event: Option<[c_int; 16]>) -> Result<Option<Signal>, Error> {
    let default = Signal { sender: id, value: id.into(), ..Signal::new(libc::SIGALRM, BY_TIMER) };
    let Some([low, high, number, how, thread, ..]) = event else { return Ok(Some(default)) };
    let thread = match how {
        libc::SIGEV_NONE => return Ok(None),
        _ if !(1..=SIGNAL_MAX).contains(&number) => return Err(EINVAL),
        libc::SIGEV_SIGNAL | libc::SIGEV_THREAD => None,
        libc::SIGEV_THREAD_ID if process.threads.alive.contains_key(&(thread as u32)) => Some(thread as u32),
        _ => return Err(EINVAL),
    };
    Ok(Some(Signal { number, thread, value: u64::from(high as u32) << 32 | u64::from(low as u32), ..default }))
}

pub fn set(id: u32, flags: c_int, setting: Pointer, before: Pointer) -> Result<(), Error> {
    let new = if setting.is_null() { Err(EINVAL) } else { read_setting(setting, 1) }?;
    let old = swap(TimerId::Posix(id), Some(new), flags & libc::TIMER_ABSTIME != 0)?;
    before.write_optional(old.map(|ns| duration(ns, 1)))
}

pub fn read(id: u32, out: Pointer) -> Result<(), Error> {
    out.write(swap(TimerId::Posix(id), None, false)?.map(|ns| duration(ns, 1)))
}

/// Returns those of the last signal that a thread has taken.
pub fn overruns(id: u32) -> Result<u32, Error> {
    with(|kernel| {
        let is_pending = kernel.process.signals.of_timer(id).is_some();
        Ok(find(&mut kernel.process, TimerId::Posix(id))?.overruns[usize::from(is_pending)])
    })
}

pub fn delete(id: u32) -> Result<(), Error> {
    with(|kernel| kernel.process.timers.extract_if(.., |it| it.id == TimerId::Posix(id)).next().map(drop).ok_or(EINVAL))
}
