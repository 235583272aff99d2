//! The settings of the real kernel that make a handover cheap.
//!
//! Nodes have a [short time slice](shorten_slice). A thread of the engine has two settings while it talks to them:
//!
//! - It has the policy `SCHED_BATCH`. Otherwise its wake-up preempts a node that is about to sleep, and that node needs two more
//!   context switches to get there.
//! - It traps `rdtsc`, as its nodes do. Otherwise Linux writes CR4 at each context switch, which leaves a virtual machine on AMD.
//!
//! The code of the test runs on this thread too. So the functions of libc that read a clock, or start a thread or a process, [`undo`]
//! the settings first. Any other `rdtsc` does that by its fault. `vfork`, `clone` and the threads that glibc starts by itself keep the trap.

use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::sync::OnceLock;

use libc::{PR_TSC_ENABLE, PR_TSC_SIGSEGV, SCHED_BATCH, SCHED_OTHER, SIGSEGV, siginfo_t};

use super::real;

/// The settings that were changed. A user's own choice stays.
#[derive(Clone, Copy)]
struct Changed {
    policy: bool,
    counter: bool,
}

thread_local! {
    static CHANGED: Cell<Option<Changed>> = const { Cell::new(None) };
}

/// The action for `SIGSEGV` before ours.
static PREVIOUS: OnceLock<libc::sigaction> = OnceLock::new();

/// Lets this process and its forks preempt the engine at each wake-up, from Linux 6.12 on. The engine then never sleeps, which saves
/// two of the four calls of a handover.
pub fn shorten_slice() {
    /// Linux begins with at least 700 µs.
    const SLICE_NS: u64 = 500_000;
    if let Some(own) = attributes().filter(|own| own.sched_policy == SCHED_OTHER as u32) {
        let shorter = libc::sched_attr { sched_runtime: SLICE_NS, ..own };
        // SAFETY: the structure lives during the call.
        unsafe { real::call(libc::SYS_sched_setattr, [0, &raw const shorter as usize, 0, 0, 0, 0]) };
    }
}

fn attributes() -> Option<libc::sched_attr> {
    // SAFETY: all zeros is a valid value, and the structure lives during the call.
    unsafe {
        let mut own: libc::sched_attr = std::mem::zeroed();
        let result = real::call(libc::SYS_sched_getattr, [0, &raw mut own as usize, size_of_val(&own), 0, 0, 0]);
        (result == 0).then_some(own)
    }
}

/// Gives this thread of the engine both settings.
pub fn apply() {
    if CHANGED.get().is_none() {
        let mut mode: c_int = 0;
        // SAFETY: the mode lives during the call.
        let policy = unsafe {
            real::call(libc::SYS_prctl, [libc::PR_GET_TSC as usize, &raw mut mode as usize, 0, 0, 0, 0]);
            real::call(libc::SYS_sched_getscheduler, [0; 6]) as c_int
        };
        let changed = Changed { policy: policy == SCHED_OTHER, counter: mode == PR_TSC_ENABLE && handles_faults() };
        without_signals(|| {
            CHANGED.set(Some(changed));
            changed.set(SCHED_BATCH, PR_TSC_SIGSEGV);
        });
    }
}

/// Gives this thread its own settings back, until its next handover. A process that inherited the trap would die in its dynamic linker.
pub fn undo() {
    if CHANGED.get().is_some() {
        without_signals(|| CHANGED.take().into_iter().for_each(|changed| changed.set(SCHED_OTHER, PR_TSC_ENABLE)));
    }
}

/// The handler of a profiler reads a clock. In the middle of a change, it would meet a trap that [`undo`] does not know.
fn without_signals(change: impl FnOnce()) {
    let swap = |mask: u64| {
        let mut before = 0_u64;
        let arguments = [libc::SIG_SETMASK as usize, &raw const mask as usize, &raw mut before as usize, 8, 0, 0];
        // SAFETY: both masks live during the call.
        unsafe { real::call(libc::SYS_rt_sigprocmask, arguments) };
        before
    };
    let before = swap(u64::MAX);
    change();
    swap(before);
}

impl Changed {
    /// If Linux refuses a setting, all is only slower.
    fn set(self, policy: c_int, counter: c_int) {
        let priority: c_int = 0;
        // SAFETY: the priority lives during the call, and the other arguments are numbers.
        unsafe {
            if self.policy {
                real::call(libc::SYS_sched_setscheduler, [0, policy as usize, &raw const priority as usize, 0, 0, 0]);
            }
            if self.counter {
                real::call(libc::SYS_prctl, [libc::PR_SET_TSC as usize, counter as usize, 0, 0, 0, 0]);
            }
        }
    }
}

/// Installs our handler, once. Returns whether a fault of this thread reaches it: the test may have replaced it, or blocked the signal.
fn handles_faults() -> bool {
    let handler = on_fault as extern "C" fn(c_int, *mut siginfo_t, *mut c_void) as usize;
    // SAFETY: all zeros is a valid value of both structures, and they live during the calls.
    unsafe {
        let (mut action, mut blocked): (libc::sigaction, libc::sigset_t) = (std::mem::zeroed(), std::mem::zeroed());
        PREVIOUS.get_or_init(|| {
            libc::sigaction(SIGSEGV, std::ptr::null(), &mut action);
            // The previous handler keeps its stack and its mask.
            let sa_flags = (action.sa_flags | libc::SA_SIGINFO) & !libc::SA_RESETHAND;
            libc::sigaction(
                SIGSEGV,
                &libc::sigaction { sa_sigaction: handler, sa_flags, ..action },
                std::ptr::null_mut(),
            );
            action
        });
        libc::sigaction(SIGSEGV, std::ptr::null(), &mut action);
        libc::pthread_sigmask(libc::SIG_BLOCK, std::ptr::null(), &mut blocked);
        action.sa_sigaction == handler && libc::sigismember(&blocked, SIGSEGV) == 0
    }
}

/// The instruction runs again after a return. If it was no `rdtsc`, its second fault goes to the previous handler.
extern "C" fn on_fault(signal: c_int, info: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: the kernel has passed the pointer.
    if unsafe { (*info).si_code } == libc::SI_KERNEL && CHANGED.get().is_some() {
        return undo();
    }
    let Some(previous) = PREVIOUS.get() else { return };
    // SAFETY: the action was valid before, and a handler without `SA_SIGINFO` ignores the last two arguments.
    unsafe {
        if previous.sa_sigaction <= libc::SIG_IGN || previous.sa_flags & libc::SA_RESETHAND != 0 {
            libc::sigaction(signal, previous, std::ptr::null_mut());
        } else {
            let handler: extern "C" fn(c_int, *mut siginfo_t, *mut c_void) = std::mem::transmute(previous.sa_sigaction);
            handler(signal, info, context);
        }
    }
}

#[cfg(test)]
#[expect(clippy::disallowed_methods, reason = "the settings belong to a real thread")]
mod tests {
    use std::os::unix::thread::JoinHandleExt;
    use std::sync::atomic::{AtomicU32, Ordering};
    use std::thread;

    use super::*;

    /// Returns the slice of a new thread with a policy, before and after [`shorten_slice`].
    fn slices(policy: c_int) -> [u64; 2] {
        let measure = move || {
            Changed { policy: true, counter: false }.set(policy, 0);
            let before = attributes().unwrap();
            shorten_slice();
            let after = attributes().unwrap();
            assert_eq!((after.sched_policy, after.sched_nice), (policy as u32, before.sched_nice));
            [before.sched_runtime, after.sched_runtime]
        };
        thread::spawn(measure).join().unwrap()
    }

    #[test]
    fn only_the_default_policy_gets_a_short_slice() {
        let [before, after] = slices(SCHED_OTHER);
        // Linux reports no slice before 6.12.
        assert_eq!(after, if before == 0 { 0 } else { 500_000 });
        let [before, after] = slices(SCHED_BATCH);
        assert_eq!(after, before);
    }

    #[test]
    fn handler_of_a_signal_reads_the_counter_at_any_moment() {
        static SIGNALS: AtomicU32 = AtomicU32::new(0);
        extern "C" fn profile(_: c_int) {
            // SAFETY: each processor of x86-64 has the instruction.
            std::hint::black_box(unsafe { std::arch::x86_64::_rdtsc() });
            SIGNALS.fetch_add(1, Ordering::Relaxed);
        }
        // SAFETY: the handler only counts.
        unsafe { libc::signal(libc::SIGPROF, profile as extern "C" fn(c_int) as usize) };
        let engine = thread::spawn(|| {
            while SIGNALS.load(Ordering::Relaxed) < 200 {
                apply();
                undo();
            }
        });
        while !engine.is_finished() {
            // SAFETY: the thread is not joined yet.
            unsafe { libc::pthread_kill(engine.as_pthread_t(), libc::SIGPROF) };
            thread::yield_now();
        }
        engine.join().unwrap();
    }
}
