//! The process of a node: its kernel, and the switches between its threads and the engine.

use std::backtrace::Backtrace;
use std::cell::UnsafeCell;
use std::ffi::c_void;
use std::sync::atomic::{AtomicBool, AtomicI32, AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use crate::linux::kernel::threads::Wait;
use crate::linux::kernel::{Errno, Kernel};
use crate::linux::memory::{Place, Turn};
use crate::linux::real::{self, Scope};
use crate::message::{Boot, Output, Panic, Step};

/// Whether this is the process of a node. In all others, the functions of libc act as always.
static INSIDE: AtomicBool = AtomicBool::new(false);

static KERNEL: Shared = Shared { kernel: UnsafeCell::new(None), is_used: AtomicBool::new(false) };

static PLACE: OnceLock<&'static Place> = OnceLock::new();

/// The kernel thread id of a thread that is about to exit; 0 for none.
static LEAVING: AtomicI32 = AtomicI32::new(0);

struct Shared {
    kernel: UnsafeCell<Option<Kernel>>,
    is_used: AtomicBool,
}

// SAFETY: only the running thread uses the kernel, and threads take turns. `with` checks it.
unsafe impl Sync for Shared {}

/// Whether this is the process of a node, outside of its kernel. The kernel allocates memory, and an allocator may read a clock.
#[inline]
pub fn is_inside() -> bool {
    INSIDE.load(Ordering::Relaxed) && !KERNEL.is_used.load(Ordering::Relaxed)
}

/// Whether the running code is that of the kernel.
pub fn is_in_kernel() -> bool {
    KERNEL.is_used.load(Ordering::Relaxed)
}

/// Uses the kernel. The closure must neither wait nor call the program.
pub fn with<R>(act: impl FnOnce(&mut Kernel) -> R) -> R {
    if KERNEL.is_used.swap(true, Ordering::Acquire) {
        abort("a function inside of the simulated kernel called it again");
    }
    // SAFETY: the flag excludes a second reference.
    let kernel = unsafe { &mut *KERNEL.kernel.get() };
    let result = act(kernel.as_mut().expect("the kernel exists before the program runs"));
    KERNEL.is_used.store(false, Ordering::Release);
    result
}

/// Ends the process with a message on the real stderr.
pub fn abort(message: &str) -> ! {
    let line = format!("squall: {message}\n");
    // SAFETY: the line lives during the call, and the process ends.
    unsafe {
        real::call(libc::SYS_write, [2, line.as_ptr() as usize, line.len(), 0, 0, 0]);
        real::call(libc::SYS_exit_group, [70, 0, 0, 0, 0, 0]);
    }
    unreachable!("the process has ended")
}

/// Runs a program in this process, which the nursery has just forked. `trap` begins to catch its system calls.
pub fn run(place: &'static Place, trap: fn() -> Result<(), Errno>, main: impl FnOnce(Vec<u8>) -> String + Send) {
    let mut message = Vec::new();
    place.receive(Turn::Node, &mut message, || None).expect("the engine waits for this process");
    let mut boot: Boot = postcard::from_bytes(&message).expect("the engine sends a boot first");
    drop(message);
    PLACE.set(place).unwrap_or_else(|_| unreachable!("a process has one place"));
    let argument = std::mem::take(&mut boot.argument);
    // SAFETY: no other thread exists.
    unsafe { *KERNEL.kernel.get() = Some(Kernel::boot(&mut boot)) };
    with(|kernel| {
        let (main, _) = kernel.threads.add();
        kernel.threads.start(main, 0);
        kernel.next_thread();
    });
    // The program gets a thread of its own: the thread-locals of this one contain random numbers that all boots share.
    let is_alone = AtomicU32::new(0);
    std::thread::scope(|scope| {
        let program = std::thread::Builder::new().name("main".into()).stack_size(8 << 20);
        let program = program.spawn_scoped(scope, || {
            while is_alone.load(Ordering::Acquire) == 0 {
                real::wait_on(&is_alone, 0, None, Scope::Process);
            }
            let is_caught = trap();
            INSIDE.store(true, Ordering::Relaxed);
            if let Err(error) = is_caught {
                let limit = format!("needs seccomp, which this machine refuses with error {error}");
                give_up(limit, "in Docker, use `--security-opt seccomp=unconfined`");
            }
            let reason = main(argument);
            exit(reason);
        });
        program.expect("a process can have a second thread");
        is_alone.store(1, Ordering::Release);
        real::wake(&is_alone, Scope::Process);
        loop {
            // SAFETY: the call has no arguments.
            unsafe { real::call(libc::SYS_pause, [0; 6]) };
        }
    });
}

/// Sends bytes of the program to its host. Does nothing outside of a node's process.
pub fn tell(bytes: &[u8]) {
    if is_inside() {
        with(|kernel| kernel.outputs.push(Output::Tell(bytes.to_vec())));
    }
}

/// The time since the boot of this node, by its monotonic clock.
pub fn uptime() -> Duration {
    Duration::from_nanos(with(|kernel| kernel.now()).monotonic_ns)
}

/// Ends the program for the engine. `reason` is part of a sentence.
pub fn exit(reason: String) -> ! {
    with(|kernel| kernel.outputs.push(Output::Exited { reason }));
    pause_for_ever()
}

/// Ends the program for a mistake of its own.
pub fn fail(message: &str) -> ! {
    end_with_backtrace(Output::Panicked(Panic { message: message.to_owned(), ..Panic::default() }))
}

/// Ends the program, because it has called a function that is not simulated. `way_out` tells the user what to do.
pub fn refuse(call: &str, way_out: &str) -> ! {
    give_up(format!("called {call}, which is not simulated"), way_out)
}

/// Ends the program at a limit of the harness. `limit` is a sentence without its subject.
pub fn give_up(limit: String, way_out: &str) -> ! {
    end_with_backtrace(Output::Unsupported { limit, way_out: way_out.to_owned() })
}

/// The names in a backtrace cost more time than most runs, so the engine has to ask for it with one more step.
pub fn end_with_backtrace(end: Output) -> ! {
    with(|kernel| kernel.outputs.push(end));
    exchange();
    // The backtrace reads real files, and no other thread may run in between.
    INSIDE.store(false, Ordering::Relaxed);
    let backtrace = Backtrace::force_capture().to_string();
    with(|kernel| kernel.outputs.push(Output::Backtrace(backtrace)));
    pause_for_ever()
}

/// Lets the engine see the last outputs. It ends this process.
pub fn pause_for_ever() -> ! {
    loop {
        exchange();
    }
}

/// Calls a function, and returns a copy of the text that it has printed. Other threads can print at the same time.
pub fn printed_by<T>(function: impl FnOnce() -> T) -> (T, String) {
    with(|kernel| kernel.copied = Some((kernel.threads.running(), Vec::new())));
    let result = function();
    let (_, text) = with(|kernel| kernel.copied.take()).unwrap_or_default();
    (result, String::from_utf8_lossy(&text).into_owned())
}

/// Lets the running thread wait. Returns whether its time was over first.
pub fn wait(on: Wait, until: Option<u64>) -> bool {
    let is_patient = with(|kernel| {
        kernel.threads.wait(on, until);
        until.is_none_or(|until| until > kernel.monotonic_ns()) || kernel.lose_patience()
    });
    if !is_patient {
        fail("the program has waited for no time at all, a million times in a row");
    }
    switch();
    with(|kernel| kernel.threads.timed_out())
}

/// Lets the other threads run before this one continues.
pub fn give_way() {
    if !with(|kernel| kernel.lose_patience()) {
        fail("the program has called sched_yield a million times without waiting");
    }
    with(|kernel| kernel.threads.give_way());
    switch();
}

/// Sometimes lets another thread run before a call. Otherwise no seed would show a race between two calls.
pub fn interrupt() {
    if with(Kernel::interrupt) {
        switch();
    }
}

/// Repeats an operation until it no longer returns `EAGAIN`, if `on` returns a reason to wait.
pub fn retry<T>(
    until: Option<u64>,
    mut operation: impl FnMut(&mut Kernel) -> Result<T, Errno>,
    on: impl Fn(&mut Kernel) -> Option<Wait>,
) -> Result<T, Errno> {
    loop {
        let (result, reason) = with(|kernel| {
            let result = operation(kernel);
            let reason = matches!(result, Err(libc::EAGAIN)).then(|| on(kernel)).flatten();
            (result, reason)
        });
        match reason {
            Some(reason) if !wait(reason, until) => {}
            _ => return result,
        }
    }
}

/// Hands over to the next thread that can run, or to the engine if all wait. Returns when this thread can run again.
fn switch() {
    let me = with(|kernel| kernel.threads.running());
    let own_turn = hand_over(me);
    if let Some(own_turn) = own_turn {
        await_turn(&own_turn);
    }
}

/// Lets the next thread run. Returns the turn to wait for, or none if this thread is the next one.
fn hand_over(me: usize) -> Option<Arc<AtomicU32>> {
    loop {
        let own_turn = with(|kernel| kernel.threads.turn(me));
        match with(Kernel::next_thread) {
            Some((next, _)) if next == me => return None,
            Some((_, turn)) => {
                turn.store(1, Ordering::Release);
                real::wake(&turn, Scope::Process);
                return Some(own_turn);
            }
            None => exchange(),
        }
    }
}

fn await_turn(turn: &AtomicU32) {
    while turn.swap(0, Ordering::Acquire) == 0 {
        real::wait_on(turn, 0, None, Scope::Process);
    }
    // A thread that exits returns its memory. This must not happen at the same time as anything else.
    let leaving = LEAVING.swap(0, Ordering::Relaxed);
    // SAFETY: signal 0 only asks whether the thread exists.
    while leaving != 0 && unsafe { real::call(libc::SYS_tkill, [leaving as usize, 0, 0, 0, 0, 0]) } == 0 {
        // SAFETY: the call has no arguments.
        unsafe { real::call(libc::SYS_sched_yield, [0; 6]) };
    }
}

/// Gives the engine the actions of this process, and continues with its answer.
fn exchange() {
    let place = PLACE.get().expect("a process has a place before it runs");
    let pause = with(|kernel| kernel.pause());
    let pause = postcard::to_allocvec(&pause).expect("messages are plain data");
    let mut step = Vec::new();
    place.exchange(Turn::Node, &pause, &mut step, || None).expect("only the engine ends this process");
    let step: Step = postcard::from_bytes(&step).expect("the engine sends steps");
    with(|kernel| kernel.step(step));
}

/// The function that a new thread runs.
pub type Function = extern "C" fn(*mut c_void) -> *mut c_void;

/// The start of a new thread.
pub struct Start {
    pub function: Function,
    pub argument: *mut c_void,
    pub turn: Arc<AtomicU32>,
}

/// Runs a new thread.
pub extern "C" fn begin_thread(start: *mut c_void) -> *mut c_void {
    // SAFETY: `pthread_create` has passed ownership of a `Start`.
    let start = unsafe { Box::from_raw(start.cast::<Start>()) };
    await_turn(&start.turn);
    end_with_destructors();
    let Start { function, argument, turn } = *start;
    drop(turn);
    function(argument)
}

/// The key whose destructor ends a thread.
static KEY: OnceLock<libc::pthread_key_t> = OnceLock::new();

/// The rounds in which libc calls the destructors of keys. In the last one, those of the program have run.
const ROUNDS: usize = 4;

/// Ends this thread's turn after its destructors, which belong to the program.
fn end_with_destructors() {
    let key = *KEY.get_or_init(|| {
        let mut key = 0;
        // SAFETY: the key lives during the call.
        unsafe { libc::pthread_key_create(&mut key, Some(end_of_round)) };
        key
    });
    // SAFETY: the key exists.
    unsafe { libc::pthread_setspecific(key, std::ptr::without_provenance(1)) };
}

unsafe extern "C" fn end_of_round(round: *mut c_void) {
    let round = round as usize;
    if round < ROUNDS {
        let key = *KEY.get().expect("the destructor belongs to the key");
        // SAFETY: the key exists.
        unsafe { libc::pthread_setspecific(key, std::ptr::without_provenance(round + 1)) };
        return;
    }
    let me = with(|kernel| {
        kernel.threads.end();
        kernel.threads.running()
    });
    // SAFETY: the call has no arguments.
    let id = unsafe { real::call(libc::SYS_gettid, [0; 6]) };
    LEAVING.store(id as i32, Ordering::Relaxed);
    hand_over(me);
}
