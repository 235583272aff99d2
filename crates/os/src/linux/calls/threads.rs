//! Futexes, on which all locks wait.

use std::ffi::c_int;
use std::sync::atomic::{AtomicU32, Ordering};

use libc::timespec;

use super::time;
use crate::linux::kernel::Errno;
use crate::linux::kernel::threads::Wait;
use crate::linux::process::{self, refuse, wait, with};

pub fn give_way() -> usize {
    process::give_way();
    0
}

/// Waits on a word, or wakes the threads that do.
///
/// # Safety
/// The arguments must be valid for this call.
pub unsafe fn futex(word: usize, operation: c_int, value: u32, timeout: *const timespec) -> Result<usize, Errno> {
    match operation & !(libc::FUTEX_PRIVATE_FLAG | libc::FUTEX_CLOCK_REALTIME) {
        command @ (libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET) => {
            // SAFETY: the program waits on a word that exists.
            if unsafe { &*(word as *const AtomicU32) }.load(Ordering::SeqCst) != value {
                return Err(libc::EAGAIN);
            }
            // SAFETY: the timeout is null or exists during the call.
            let until = unsafe { timeout.as_ref() };
            // The first one waits for a duration, as in parking_lot. The second one waits until a time, as in std.
            let until =
                until.map(|time| if command == libc::FUTEX_WAIT { time::after(time) } else { time::deadline(time) });
            if wait(Wait::Address(word), until) { Err(libc::ETIMEDOUT) } else { Ok(0) }
        }
        libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET => {
            Ok(with(|kernel| kernel.threads.wake(Wait::Address(word), value as usize)))
        }
        other => refuse(
            &format!("futex({word:#x}, {other}, {value})"),
            "use a lock that only waits and wakes, such as those of `std`",
        ),
    }
}
