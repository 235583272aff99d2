//! The signals of a sequence. Their handler only counts them.

use std::ffi::c_int;
use std::sync::atomic::{AtomicU32, Ordering};
use std::{mem, ptr};

use super::constants;

/// The signals that sequences send. The last one is a real-time signal, which queues.
const USED: [c_int; 8] =
    [libc::SIGUSR1, libc::SIGUSR2, libc::SIGPIPE, libc::SIGURG, libc::SIGWINCH, libc::SIGIO, libc::SIGXFSZ, 40];

static COUNTS: [AtomicU32; 65] = [const { AtomicU32::new(0) }; 65];

extern "C" fn count(signal: c_int) {
    COUNTS[signal as usize].fetch_add(1, Ordering::Relaxed);
}

/// The address of the handler.
pub fn handler() -> usize {
    // The optimizer can copy a function, so each mention of it could give another address.
    static HANDLER: extern "C" fn(c_int) = count;
    HANDLER as usize
}

/// Drops the pending signals, and lets all others reach the handler.
pub fn reset() {
    for signal in USED {
        act(signal, libc::SIG_IGN, 0);
        act(signal, handler(), 0);
        COUNTS[signal as usize].store(0, Ordering::Relaxed);
    }
    // SAFETY: the set lives during the call, and all zeros is an empty one.
    unsafe { libc::sigprocmask(libc::SIG_SETMASK, &mem::zeroed(), ptr::null_mut()) };
}

pub fn is_any_pending() -> bool {
    let mut set = 0_u64;
    // SAFETY: the set lives during the call, and has this length.
    unsafe { libc::syscall(libc::SYS_rt_sigpending, &raw mut set, 8) };
    set != 0
}

/// Calls `sigaction` of libc, because the system call needs code that returns from a handler. Describes the action before.
pub fn act(signal: c_int, action: usize, flags: c_int) -> Option<String> {
    assert!([libc::SIG_DFL, libc::SIG_IGN, handler()].contains(&action));
    // SAFETY: all zeros is a valid action, both live during the call, and the handler may run at any time.
    let (result, before) = unsafe {
        let (mut new, mut before): (libc::sigaction, libc::sigaction) = mem::zeroed();
        (new.sa_sigaction, new.sa_flags) = (action, flags);
        (libc::sigaction(signal, &new, &mut before), before)
    };
    let name = ["SIG_DFL", "SIG_IGN"].get(before.sa_sigaction).unwrap_or(&"handler");
    let flags = before.sa_flags & (libc::SA_RESTART | libc::SA_NODEFER | libc::SA_RESETHAND);
    (result == 0).then(|| format!("0 was {name} {flags:#x}"))
}

/// Describes the signals that were handled since the last call.
pub fn handled() -> String {
    let mut text = String::new();
    for signal in USED {
        for _ in 0..COUNTS[signal as usize].swap(0, Ordering::Relaxed) {
            text += &format!(" handled {}", constants::name(constants::SIGNALS, signal.into()));
        }
    }
    text
}
