//! The functions of libc that this crate defines.
//!
//! A program can have only one definition of each, and the simulated Linux needs them too. So it [redirects](Next::redirect) the calls
//! that this crate passes on.
#![cfg_attr(
    any(target_feature = "crt-static", miri),
    expect(dead_code, reason = "such a program keeps the functions of libc")
)]

use std::ffi::{CStr, c_char, c_int, c_void};
use std::sync::atomic::{AtomicPtr, Ordering};
use std::{mem, ptr};

use crate::{CLOCKS, Clocks, HAS_STARTED_THREAD, IS_ENABLED};

/// The function that gets the calls which this crate passes on. By default it is that of libc.
pub struct Next {
    name: &'static CStr,
    address: AtomicPtr<c_void>,
}

/// The successor of `clock_gettime`.
pub static CLOCK_GETTIME: Next = Next::new(c"clock_gettime");
/// The successor of `gettimeofday`.
pub static GETTIMEOFDAY: Next = Next::new(c"gettimeofday");
/// The successor of `time`.
pub static TIME: Next = Next::new(c"time");
/// The successor of `pthread_create`.
pub static PTHREAD_CREATE: Next = Next::new(c"pthread_create");

const SECOND_NS: u64 = 1_000_000_000;

/// The monotonic clock begins after any real uptime. Otherwise no time would elapse since an `Instant` from before the run.
const MONOTONIC_START_NS: u64 = (1 << 30) * SECOND_NS;

/// The ids of `CLOCK_REALTIME`, `CLOCK_REALTIME_COARSE` and `CLOCK_TAI`.
const WALL_CLOCKS: [c_int; 3] = [0, 5, 11];

/// The ids of `CLOCK_MONOTONIC`, `CLOCK_MONOTONIC_RAW`, `CLOCK_MONOTONIC_COARSE` and `CLOCK_BOOTTIME`.
const MONOTONIC_CLOCKS: [c_int; 4] = [1, 4, 6, 7];

const RTLD_NEXT: *mut c_void = ptr::without_provenance_mut(usize::MAX);

/// A `timespec` or a `timeval`: the seconds, and their fraction.
type TimeParts = [u64; 2];

unsafe extern "C" {
    fn dlsym(library: *mut c_void, name: *const c_char) -> *mut c_void;
}

impl Next {
    const fn new(name: &'static CStr) -> Next {
        Next { name, address: AtomicPtr::new(ptr::null_mut()) }
    }

    /// Passes the calls to this function from now on.
    ///
    /// # Safety
    /// The function must have the signature and the contract of the one in libc.
    pub unsafe fn redirect(&self, function: *const ()) {
        self.address.store(function.cast_mut().cast(), Ordering::Relaxed);
    }

    fn address(&self) -> *mut c_void {
        let known = self.address.load(Ordering::Relaxed);
        if !known.is_null() {
            return known;
        }
        // SAFETY: the name ends with a zero.
        let found = unsafe { dlsym(RTLD_NEXT, self.name.as_ptr()) };
        assert!(!found.is_null(), "libc has no function {:?}", self.name);
        self.address.store(found, Ordering::Relaxed);
        found
    }
}

/// Defines functions of libc. Each passes its call on, unless the thread has virtual time and the block returns a result.
macro_rules! define {
    ($(fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty, $next:ident, |$clocks:pat_param| $answer:block)*) => {$(
        // A static program has no other definition to pass a call to, and Miri has its own.
        #[cfg_attr(not(any(target_feature = "crt-static", miri)), unsafe(no_mangle))]
        unsafe extern "C" fn $name($($argument: $type),*) -> $result {
            // SAFETY: the successor has this signature, and the caller has promised libc valid arguments.
            unsafe {
                let answer = IS_ENABLED.get().then(|| CLOCKS.get()).and_then(|$clocks| $answer);
                answer.unwrap_or_else(|| {
                    let next: unsafe extern "C" fn($($type),*) -> $result = mem::transmute($next.address());
                    next($($argument),*)
                })
            }
        }
    )*};
}

define! {
    fn clock_gettime(clock: c_int, time: *mut TimeParts) -> c_int, CLOCK_GETTIME, |clocks| {
        let now_ns = reading(clock, clocks)?;
        *time.as_mut()? = [now_ns / SECOND_NS, now_ns % SECOND_NS];
        Some(0)
    }

    fn gettimeofday(time: *mut TimeParts, zone: *mut [c_int; 2]) -> c_int, GETTIMEOFDAY, |Clocks { wall_ns, .. }| {
        *time.as_mut()? = [wall_ns / SECOND_NS, wall_ns % SECOND_NS / 1_000];
        if let Some(zone) = zone.as_mut() {
            *zone = [0, 0];
        }
        Some(0)
    }

    fn time(seconds: *mut u64) -> u64, TIME, |Clocks { wall_ns, .. }| {
        if let Some(seconds) = seconds.as_mut() {
            *seconds = wall_ns / SECOND_NS;
        }
        Some(wall_ns / SECOND_NS)
    }

    // The thread starts anyway. An error could poison a global pool for the other tests of this process.
    fn pthread_create(
        thread: *mut c_void, attributes: *const c_void, function: *const c_void, argument: *mut c_void
    ) -> c_int, PTHREAD_CREATE, |_| {
        HAS_STARTED_THREAD.set(true);
        None
    }
}

/// Returns `None` for a clock of processor time.
fn reading(clock: c_int, Clocks { monotonic_ns, wall_ns }: Clocks) -> Option<u64> {
    if MONOTONIC_CLOCKS.contains(&clock) {
        Some(MONOTONIC_START_NS.saturating_add(monotonic_ns))
    } else {
        WALL_CLOCKS.contains(&clock).then_some(wall_ns)
    }
}
