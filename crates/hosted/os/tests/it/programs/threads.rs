//! What libc does for threads, and the calls of an allocator.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;
use std::hint::black_box;
use std::sync::Barrier;
use std::time::{Duration, Instant};
use std::{mem, ptr, thread};

use super::run::{Run, checked, handle, now, on_both};

/// libc makes these calls with the id that it has stored for the thread.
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

unsafe extern "C" {
    safe fn fegetround() -> i32;
    fn fesetround(mode: i32) -> i32;
    fn thrd_create(thread: *mut libc::pthread_t, function: extern "C" fn(usize) -> i32, argument: usize) -> i32;
}

fn own_name() -> [u8; 16] {
    let mut name = [0; 16];
    assert_eq!(unsafe { libc::prctl(libc::PR_GET_NAME, name.as_mut_ptr()) }, 0);
    name
}

fn signal_stack() -> libc::stack_t {
    let mut stack = unsafe { mem::zeroed() };
    assert_eq!(unsafe { libc::sigaltstack(ptr::null(), &mut stack) }, 0);
    stack
}

/// All of them share one real thread.
#[test]
fn each_thread_keeps_its_name_its_rounding_and_its_stack_for_signals() {
    on_both("own_state", || {
        let work = |number: u8| unsafe {
            let (mut name, rounding) = ([0; 16], i32::from(number) << 10);
            let stack = libc::stack_t { ss_sp: libc::malloc(1 << 16), ss_flags: 0, ss_size: 1 << 16 };
            name[0] = b'a' + number;
            assert_eq!([libc::prctl(libc::PR_SET_NAME, name.as_ptr()), fesetround(rounding)], [0; 2]);
            assert_eq!(libc::sigaltstack(&stack, ptr::null_mut()), 0);
            for _ in 0..5 {
                assert_eq!(thread::spawn(|| (own_name(), fegetround())).join().unwrap(), (name, rounding));
                assert_eq!((own_name(), fegetround(), signal_stack().ss_sp), (name, rounding, stack.ss_sp));
            }
        };
        thread::scope(|scope| (0..4).for_each(|number| drop(scope.spawn(move || work(number)))));
    });
}

#[test]
fn threads_can_wait_for_each_other_within_the_handler_of_a_fault() {
    static ALL_INSIDE: Barrier = Barrier::new(3);
    extern "C" fn meet(_: i32) {
        let local = black_box([unsafe { libc::gettid() }; 8]);
        black_box(&local);
        ALL_INSIDE.wait();
        assert_eq!(*black_box(&local), [unsafe { libc::gettid() }; 8]);
    }
    on_both("handlers", || {
        handle(libc::SIGTRAP, meet, 0);
        let fault = || (0..3).for_each(|_| unsafe { std::arch::asm!("int3") });
        thread::scope(|scope| (0..3).for_each(|_| drop(scope.spawn(fault))));
    });
}

#[test]
fn process_can_set_its_group_while_a_thread_starts() {
    on_both("own_group", || {
        let sleeper = thread::spawn(|| thread::sleep(Duration::from_millis(10)));
        assert_eq!(unsafe { libc::setgid(libc::getgid()) }, 0);
        sleeper.join().unwrap();
    });
}

#[test]
fn first_thread_is_called_main_and_has_no_restartable_sequences() {
    let ask = || {
        assert!(own_name().starts_with(b"main\0"));
        assert_eq!(checked(unsafe { libc::syscall(libc::SYS_rseq, 0, 32, 0, 0) }), Err(libc::ENOSYS));
    };
    Run::new("first", ask).to_end();
}

#[test]
fn thread_that_bypasses_pthread_create_is_refused_by_name() {
    extern "C" fn nothing(_: usize) -> i32 {
        0
    }
    let (explanation, _) = Run::new("c11", || _ = unsafe { thrd_create(&mut 0, nothing, 0) }).to_failure();
    assert!(explanation.contains("started a thread without `pthread_create`"), "{explanation}");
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
            (0..20).for_each(|number| drop(black_box(Box::new(number))));
        }
        IS_CURIOUS.set(false);
        assert_eq!(SEEN.get().0, 0);
        println!("{}", SEEN.get().1);
    };
    let run = Run::new("allocator", move || thread::scope(|scope| (0..3).for_each(|_| drop(scope.spawn(work)))));
    assert_eq!(run.to_end(), run.to_end());
}
