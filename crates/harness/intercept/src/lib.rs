//! Gives state machines virtual time through the clock functions of libc, and notices the threads that they start.
//!
//! A state machine runs on the thread of the engine, so no simulated kernel sees its calls. This crate defines a few functions of
//! libc, and the linker prefers these definitions. They act as usual, except on a thread that has [`VirtualTime`].
//! Only 64-bit Linux with a shared glibc has them. Elsewhere, each thread reads the real clocks.
//!
//! ```
//! use std::time::{Duration, SystemTime, UNIX_EPOCH};
//!
//! use intercept::{Clocks, VirtualTime};
//!
//! let since_1970 = || SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
//! let time = VirtualTime::enabled(true);
//! intercept::set_clocks(Clocks { monotonic_ns: 0, wall_ns: 7_000 });
//! # #[cfg(all(target_os = "linux", target_env = "gnu"))]
//! assert_eq!(since_1970(), Duration::from_micros(7));
//! drop(time);
//! assert!(since_1970() > Duration::from_secs(1));
//! ```
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | `functions` | the definitions, and the functions to which they pass a call |

#[cfg(all(target_os = "linux", target_env = "gnu", target_pointer_width = "64"))]
pub mod functions;

use std::cell::Cell;

/// The readings of the virtual clocks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Clocks {
    /// The time for `Instant`, since the start of the run.
    pub monotonic_ns: u64,
    /// The time for `SystemTime`, since 1970.
    pub wall_ns: u64,
}

/// Decides whether this thread reads the virtual clocks, until it is dropped.
#[must_use]
pub struct VirtualTime {
    was_enabled: bool,
}

thread_local! {
    static IS_ENABLED: Cell<bool> = const { Cell::new(false) };
    static CLOCKS: Cell<Clocks> = const { Cell::new(Clocks { monotonic_ns: 0, wall_ns: 0 }) };
    static HAS_STARTED_THREAD: Cell<bool> = const { Cell::new(false) };
}

impl VirtualTime {
    /// Turns virtual time on or off.
    pub fn enabled(is_enabled: bool) -> VirtualTime {
        VirtualTime { was_enabled: IS_ENABLED.replace(is_enabled) }
    }

    /// Whether this thread had virtual time before.
    pub fn was_enabled(&self) -> bool {
        self.was_enabled
    }
}

impl Drop for VirtualTime {
    fn drop(&mut self) {
        IS_ENABLED.set(self.was_enabled);
    }
}

/// Sets the virtual clocks of this thread. They stand still until the next call.
#[inline(always)]
pub fn set_clocks(clocks: Clocks) {
    CLOCKS.set(clocks);
    HAS_STARTED_THREAD.set(false);
}

/// Whether this thread has started another one on virtual time, since the last [`set_clocks`].
#[inline(always)]
pub fn has_started_thread() -> bool {
    HAS_STARTED_THREAD.get()
}
