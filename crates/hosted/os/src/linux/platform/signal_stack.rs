//! The stack on which a thread handles a fault.
//!
//! The standard library would give it a few pages. But a handler makes simulated calls, and one that ends the program also needs room
//! for the exchange with the engine and for a backtrace.

use std::cell::Cell;

use crate::linux::host::real;

/// Pages that nobody uses cost nothing.
const LEN: usize = 1 << 20;

/// A `stack_t`: the start, the flags and the length.
pub type Setting = [usize; 3];

pub const NONE: Setting = [0, libc::SS_DISABLE as usize, 0];

thread_local! {
    static START: Cell<usize> = const { Cell::new(0) };
}

/// Gives this thread its stack. The standard library then adds none.
pub fn open() {
    let (access, flags) =
        (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_STACK);
    // SAFETY: the kernel chooses a free range of addresses.
    let mapped = unsafe { real::call(libc::SYS_mmap, [0, LEN, access as usize, flags as usize, usize::MAX, 0]) };
    if let Ok(start) = real::result(mapped) {
        START.set(start);
        // SAFETY: the range is mapped until `close`.
        unsafe { real::call(libc::SYS_sigaltstack, [[start, 0, LEN].as_ptr() as usize, 0, 0, 0, 0, 0]) };
    }
}

/// The end of the stack of this thread.
pub fn top() -> usize {
    START.get() + LEN
}

/// Gives the real thread a setting that it has had before. Returns its present one.
pub fn replace(setting: Setting) -> Setting {
    let mut before = NONE;
    // SAFETY: both live during the call.
    unsafe { real::call(libc::SYS_sigaltstack, [setting.as_ptr() as usize, before.as_mut_ptr() as usize, 0, 0, 0, 0]) };
    before
}

/// Returns the stack of a thread that ends.
pub fn close() {
    let start = START.take();
    // SAFETY: the range belongs to this thread, and the first call fails while a handler runs on it.
    unsafe {
        if start != 0 && real::call(libc::SYS_sigaltstack, [NONE.as_ptr() as usize, 0, 0, 0, 0, 0]) == 0 {
            real::call(libc::SYS_munmap, [start, LEN, 0, 0, 0, 0]);
        }
    }
}
