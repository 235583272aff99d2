//! What libc does for threads, and the calls of an allocator.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;
use std::time::{Duration, Instant};
use std::{mem, ptr, thread};

use super::run::{Run, now, on_both};

/// libc makes these calls with the real id of the thread.
#[test]
fn thread_knows_its_stack_and_its_processors() {
    on_both("attributes", || {
        let ask = || unsafe {
            let (own, mut attributes, mut set) = (libc::pthread_self(), mem::zeroed(), mem::zeroed());
            assert_eq!(libc::pthread_getattr_np(own, &mut attributes), 0);
            assert_eq!(libc::pthread_getaffinity_np(own, size_of::<libc::cpu_set_t>(), &mut set), 0);
            assert_eq!(libc::pthread_setaffinity_np(own, size_of::<libc::cpu_set_t>(), &set), 0);
        };
        thread::spawn(ask).join().unwrap();
    });
}

/// A pool does this by mistake if its last owner is one of its own threads.
#[test]
fn thread_cannot_join_itself() {
    on_both("own_join", || {
        let join = || unsafe { libc::pthread_join(libc::pthread_self(), ptr::null_mut()) };
        assert_eq!(thread::spawn(join).join().unwrap(), libc::EDEADLK);
    });
}

thread_local! {
    /// Whether the allocator reads the clock and random numbers in this thread, as jemalloc and mimalloc do.
    static IS_CURIOUS: Cell<bool> = const { Cell::new(false) };
    static IS_ALLOCATING: Cell<bool> = const { Cell::new(false) };
    /// The allocations within another one, and the sum of all that the allocator has read.
    static SEEN: Cell<(u32, u64)> = const { Cell::new((0, 0)) };
}

struct Curious;

#[global_allocator]
static ALLOCATOR: Curious = Curious;

unsafe impl GlobalAlloc for Curious {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        if IS_CURIOUS.get() && IS_ALLOCATING.replace(true) {
            SEEN.set((SEEN.get().0 + 1, SEEN.get().1));
        } else if IS_CURIOUS.get() {
            let mut random = 0u64;
            unsafe { libc::getrandom((&raw mut random).cast(), 8, 0) };
            let read = random ^ now(libc::CLOCK_MONOTONIC).as_nanos() as u64;
            SEEN.set((SEEN.get().0, SEEN.get().1.wrapping_add(read)));
            IS_ALLOCATING.set(false);
        }
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, start: *mut u8, layout: Layout) {
        unsafe { System.dealloc(start, layout) }
    }
}

#[test]
fn allocator_is_not_entered_twice_and_reads_nothing_real() {
    let work = || {
        IS_CURIOUS.set(true);
        let start = Instant::now();
        while start.elapsed() < Duration::from_millis(5) {
            thread::spawn(|| std::fs::write("/file", "text").unwrap()).join().unwrap();
            (0..20).for_each(|number| drop(std::hint::black_box(Box::new(number))));
        }
        IS_CURIOUS.set(false);
        assert_eq!(SEEN.get().0, 0);
        println!("{}", SEEN.get().1);
    };
    let run = Run::new("allocator", move || thread::scope(|scope| (0..3).for_each(|_| drop(scope.spawn(work)))));
    assert_eq!(run.to_end(), run.to_end());
}
