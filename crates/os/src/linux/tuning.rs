//! The settings of the real kernel that make a handover cheap.
//!
//! Nodes have a [short time slice](shorten_slice). A thread of the engine has two settings while it talks to them:
//!
//! - It has the policy `SCHED_BATCH`. Otherwise its wake-up preempts a node that is about to sleep, and that node needs two more
//!   context switches to get there.
//! - It traps `rdtsc`, as its nodes do. Otherwise Linux writes CR4 at each context switch, which leaves a virtual machine on AMD.
//!
//! The code of the test runs on this thread too. So the functions of libc that read a clock, or start a thread or a process, [`undo`]
//! the settings first; only `vfork` cannot. Any other `rdtsc` does that by its fault.

use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::sync::OnceLock;

use libc::{PR_TSC_ENABLE, PR_TSC_SIGSEGV, SCHED_BATCH, SCHED_OTHER, SIGSEGV, siginfo_t};

use crate::linux::real;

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
    // SAFETY: all zeros is a valid value, and the structure lives during the calls.
    unsafe {
        let mut own: libc::sched_attr = std::mem::zeroed();
        let is_known = real::call(libc::SYS_sched_getattr, [0, &raw mut own as usize, size_of_val(&own), 0, 0, 0]) == 0;
        if is_known && own.sched_policy == SCHED_OTHER as u32 {
            own.sched_runtime = SLICE_NS;
            real::call(libc::SYS_sched_setattr, [0, &raw const own as usize, 0, 0, 0, 0]);
        }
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
        CHANGED.set(Some(changed));
        changed.set(SCHED_BATCH, PR_TSC_SIGSEGV);
    }
}

/// Gives this thread its own settings back, until its next handover. A process that inherited the trap would die in its dynamic linker.
pub fn undo() {
    if let Some(changed) = CHANGED.take() {
        changed.set(SCHED_OTHER, PR_TSC_ENABLE);
    }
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
