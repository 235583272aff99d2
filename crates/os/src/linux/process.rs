//! The process of a node: its kernel, and the switches between its threads and the engine.

use std::backtrace::Backtrace;
use std::cell::{Cell, UnsafeCell};
use std::ffi::{c_int, c_long, c_void};
use std::mem::MaybeUninit;
use std::sync::atomic::{AtomicBool, AtomicPtr, AtomicU32, Ordering, compiler_fence};
use std::sync::{Mutex, OnceLock, PoisonError};
use std::time::Duration;

use crate::linux::coroutines::{self, Delivery};
use crate::linux::kernel::base::Errno;
use crate::linux::kernel::family::Death;
use crate::linux::kernel::files::Folder;
use crate::linux::kernel::invented::PROCESS_ID;
use crate::linux::kernel::machine::Kind;
use crate::linux::kernel::process::signals::Action;
use crate::linux::kernel::process::threads::{Ending, ThreadId, Wait};
use crate::linux::kernel::scheduler;
use crate::linux::kernel::{Kernel, Spin};
use crate::linux::memory::{Place, Turn};
use crate::linux::real::Scope;
use crate::linux::{forks, mappings, probes, real, real_files, signal_stack, spaces, turns};
use crate::message::{Answer, Boot, Exit, Output, Panic, Step, encode};
use crate::schedule::{Point, Waiter};

/// What a thread is to the simulation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// Each thread outside of a node, and one in a node before its first turn.
    Stranger,
    /// It takes turns with the others, and its calls are simulated.
    Member,
    /// It has left, and its last calls are real: those of libc at its end, or those for a backtrace.
    Former,
}

thread_local! {
    static ROLE: Cell<Role> = const { Cell::new(Role::Stranger) };
}

static KERNEL: Shared = Shared { kernel: UnsafeCell::new(None), is_used: AtomicBool::new(false) };

static PLACE: AtomicPtr<Place> = AtomicPtr::new(std::ptr::null_mut());

struct Shared {
    kernel: UnsafeCell<Option<Kernel>>,
    is_used: AtomicBool,
}

// SAFETY: only the running thread uses the kernel, and threads take turns. `with` checks it.
unsafe impl Sync for Shared {}

fn place() -> &'static Place {
    // SAFETY: only `move_to` sets it.
    unsafe { PLACE.load(Ordering::Relaxed).as_ref() }.expect("a process has a place before it runs")
}

fn move_to(place: &'static Place) {
    PLACE.store(std::ptr::from_ref(place).cast_mut(), Ordering::Relaxed);
}

pub fn role() -> Role {
    ROLE.get()
}

/// Whether this is a thread of a linked program, outside of its kernel. The kernel allocates memory, and an allocator may read a clock.
#[inline]
pub fn is_inside() -> bool {
    role() == Role::Member && !is_in_kernel() && !coroutines::is_active()
}

/// Whether the running code is that of the kernel.
#[inline]
pub fn is_in_kernel() -> bool {
    KERNEL.is_used.load(Ordering::Relaxed)
}

/// Uses the kernel. The closure must neither wait nor call the program.
pub fn with<R>(act: impl FnOnce(&mut Kernel) -> R) -> R {
    if is_in_kernel() {
        abort("a function inside of the simulated kernel called it again");
    }
    // One real thread uses the kernel, so only its signal handlers must see the flag.
    KERNEL.is_used.store(true, Ordering::Relaxed);
    compiler_fence(Ordering::SeqCst);
    // SAFETY: the flag excludes a second reference.
    let kernel = unsafe { &mut *KERNEL.kernel.get() };
    let kernel = kernel.as_mut().expect("the kernel exists before the program runs");
    let result = act(kernel);
    kernel.settle();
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
pub fn run(
    place: &'static Place,
    actions: &[(c_int, Action)],
    trap: fn() -> Result<(), Errno>,
    main: impl FnOnce(Vec<u8>) -> String + Send,
) {
    let mut message = Vec::new();
    place.receive(Turn::Node, &mut message, || None).expect("the engine waits for this process");
    let mut boot: Boot<'_> = postcard::from_bytes(message.leak()).expect("the engine sends a boot first");
    move_to(place);
    let argument = std::mem::take(&mut boot.argument);
    let heritage = real_files::heritage();
    // SAFETY: no other thread exists.
    unsafe { *KERNEL.kernel.get() = Some(Kernel::boot(&mut boot, &real_files::Host)) };
    with(|kernel| {
        // If an earlier process has removed the folder of the test, this one starts in the root.
        if let Some(folder) = kernel.machine.files.find_folder(&heritage.folder) {
            kernel.enter(Folder::Own(folder));
        }
        actions.iter().for_each(|(signal, action)| kernel.process.signals.set_action(*signal, *action));
        for (number, name, position, flags) in heritage.descriptors.iter().cloned() {
            let object = kernel.machine.open(Kind::Inherited { name, position }, flags);
            // One beyond the limit is closed for the program.
            let _ = kernel.describe(object, libc::O_CLOEXEC, number);
        }
    });
    let is_alone = AtomicU32::new(0);
    // The program gets a thread of its own: the thread-locals of this one contain random numbers that all boots share.
    std::thread::scope(|scope| {
        let program = std::thread::Builder::new().name("main".into()).stack_size(8 << 20);
        let program = program.spawn_scoped(scope, || {
            while is_alone.load(Ordering::Acquire) == 0 {
                real::wait_on(&is_alone, 0, None, Scope::Process);
            }
            with(|_| turns::start(PROCESS_ID));
            signal_stack::open();
            let is_caught = trap();
            ROLE.set(Role::Member);
            if boot.schedule.is_some_and(|schedule| schedule.uses_probes) {
                probes::start(on_probe);
            }
            if let Err(error) = is_caught {
                let limit = format!("needs seccomp, which this machine refuses with error {error}");
                give_up(limit, "use a kernel and a container that allow filters of seccomp");
            }
            exit(Exit::failed(main(argument)));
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

/// Adds an action of the program that is no system call.
pub fn output(output: Output) {
    with(|kernel| {
        mappings::take_stores(kernel);
        kernel.output(output);
    });
}

/// Sends bytes of the program to its host. Does nothing outside of a node's process.
pub fn tell(bytes: &[u8]) {
    if is_inside() {
        output(Output::Tell(bytes.to_vec()));
    }
}

/// The time since the start of this process, by its monotonic clock.
pub fn uptime() -> Duration {
    Duration::from_nanos(with(|kernel| kernel.now().monotonic_ns - kernel.process.started_ns))
}

/// Whether a fault of the disk has failed or shortened a call of this process.
pub fn has_disk_error() -> bool {
    with(|kernel| kernel.machine.files.has_failed)
}

/// Ends the program for the engine.
pub fn exit(exit: Exit) -> ! {
    output(Output::Exited(exit));
    pause_for_ever()
}

/// Carries out `exit_group`.
pub fn end(code: c_int) {
    // Linux keeps only the lowest byte of the code.
    end_child(Death::Exited(code as u8));
    exit(Exit { reason: format!("called exit({code})"), code: code as u8 })
}

/// Ends the running process by a signal.
pub fn kill(signal: c_int) -> ! {
    end_child(Death::Killed(signal));
    end_with_backtrace(Output::Killed { signal })
}

/// Ends the running process. Returns for the first one, whose end is that of the node.
fn end_child(death: Death) {
    let is_child = with(|kernel| {
        let id = kernel.process.ties.id;
        if id != PROCESS_ID {
            coroutines::outlive(kernel.process.threads.alive.keys().copied(), id);
            spaces::leave(kernel);
            kernel.exit(death);
        }
        id != PROCESS_ID
    });
    if is_child {
        coroutines::end(next_thread());
    }
}

/// Lets the engine watch the processor time of a stub, while a function runs.
pub fn watched<T>(stub: u32, function: impl FnOnce() -> T) -> T {
    place().delegate(stub);
    let result = function();
    place().delegate(0);
    result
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
    output(end);
    if !exchange(false) {
        pause_for_ever();
    }
    // The backtrace reads real files, and no other thread may run in between.
    ROLE.set(Role::Former);
    let backtrace = if coroutines::is_active() {
        format!("   0: the instruction at {:#x}\n", coroutines::own(|guest| guest.registers[libc::REG_RIP]))
    } else {
        Backtrace::force_capture().to_string()
    };
    with(|kernel| kernel.output(Output::Backtrace(backtrace)));
    pause_for_ever()
}

/// Lets the engine see the last outputs. This thread then serves the machine, until the engine ends the real process.
pub fn pause_for_ever() -> ! {
    ROLE.set(Role::Former);
    with(Kernel::end_process);
    loop {
        exchange(false);
    }
}

/// Calls a function, and returns a copy of the text that it has printed. Other threads can print at the same time.
pub fn printed_by<T>(function: impl FnOnce() -> T) -> (T, String) {
    with(|kernel| kernel.copied = Some((kernel.process.threads.running(), Vec::new())));
    let result = function();
    let (_, text) = with(|kernel| kernel.copied.take()).unwrap_or_default();
    (result, String::from_utf8_lossy(&text).into_owned())
}

/// What may happen before a call.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Prelude {
    /// Only its time passes. The caller may hold a lock of libc.
    Time,
    /// Another thread may run first: otherwise no seed would show a race between two calls. The caller may be an allocator in the
    /// middle of its work, so the kernel puts off all that needs memory.
    Threads,
    /// Also, timers expire and the engine catches up.
    All,
}

/// Lets the time of a call pass.
pub fn begin_call(number: c_long, prelude: Prelude) {
    let (is_ahead, turn) = with(|kernel| {
        if probes::refill() {
            kernel.process.threads.own().loops = 0;
        }
        let is_ahead = kernel.charge(prelude != Prelude::All);
        match prelude {
            Prelude::Time => (false, scheduler::Turn::Continues),
            _ => (is_ahead, kernel.preempt(Point::Call(number), prelude == Prelude::All, is_ahead)),
        }
    });
    go_on(is_ahead, turn);
    if prelude == Prelude::All && mappings::is_dirty() {
        with(mappings::take_stores);
    }
}

/// The blocks without a call after which a loop counts as endless. Each takes a nanosecond.
const BLOCKS_MAX: u32 = 1_000_000_000;

/// Lets threads switch within the code of an instrumented program.
extern "C" fn on_probe(index: usize) {
    let point = probes::POINTS[index];
    let is_loop = point == Point::Loop && probes::refill();
    // Most programs have one thread, and millions of atomic operations.
    if !(is_loop || turns::has_several()) || !is_inside() || probes::Unprobed::is_active() {
        return;
    }
    let _unprobed = probes::Unprobed::begin();
    let (is_ahead, turn) = with(|kernel| {
        if is_loop {
            kernel.spend(probes::SLICE_BLOCKS.into());
            kernel.end_starvation();
            kernel.process.threads.own().loops += 1;
            if kernel.process.threads.own().loops == BLOCKS_MAX / probes::SLICE_BLOCKS {
                return None;
            }
        }
        let is_ahead = is_loop && kernel.is_ahead();
        let turn = kernel.preempt(point, true, is_ahead);
        if let (scheduler::Turn::Ends, Some(scheduler)) = (turn, &mut kernel.scheduler) {
            scheduler.locate(probes::frames());
        }
        Some((is_ahead, turn))
    })
    .unwrap_or_else(|| fail("a thread has run a billion basic blocks without a system call"));
    // SAFETY: the address belongs to this thread. The program may be about to read the error of its last call.
    unsafe {
        let errno = *libc::__errno_location();
        go_on(is_ahead, turn);
        *libc::__errno_location() = errno;
    }
}

/// Lets the engine catch up, and other threads run, as the kernel has decided.
fn go_on(is_ahead: bool, turn: scheduler::Turn) {
    if is_ahead && !exchange(true) {
        pause_for_ever();
    }
    if turn == scheduler::Turn::Ends {
        switch();
    }
}

/// Lets the running thread wait.
pub fn wait(wait: Wait) -> Ending {
    if let Some(ending) = with(|kernel| kernel.wait(wait)) {
        spin();
        return ending;
    }
    switch();
    with(|kernel| kernel.process.threads.own().ending)
}

/// Notes a call that has neither waited nor found anything. Returns 0, as most of them do.
pub fn spin() -> usize {
    match with(Kernel::spin) {
        Spin::Continues => {}
        Spin::Rests(rest) => _ = with(|kernel| kernel.wait(rest)).is_none().then(switch),
        Spin::Hangs => fail("the program has polled or yielded a million times without waiting"),
    }
    0
}

/// Lets the other threads run before this one continues.
pub fn give_way() {
    spin();
    with(Kernel::give_way);
    switch();
}

/// The type of a handler with `SA_SIGINFO`. One without ignores the last two arguments.
pub type Handler = extern "C" fn(c_int, *mut libc::siginfo_t, *mut c_void);

/// Runs the handlers of the signals that are due. Returns whether all of them let an interrupted call begin again.
///
/// Those of an executable run later, when its call has returned.
pub fn handle_signals() -> bool {
    with(|kernel| kernel.process.signals.is_quiet()) || handle_signals_and_block(None)
}

/// The same, and the first handler returns to this mask in place of the present one.
pub fn handle_signals_and_block(mut after: Option<u64>) -> bool {
    let mut restarts = true;
    loop {
        let (mask, due) = with(|kernel| {
            (kernel.process.threads.own().mask, kernel.process.signals.deliver(&mut kernel.process.threads))
        });
        let Some((signal, action)) = due else { return restarts };
        if action.handler == libc::SIG_DFL {
            kill(signal.number);
        }
        restarts &= action.has(libc::SA_RESTART);
        if coroutines::is_active() {
            let delivery = Delivery { info: signal.info(), action, mask: after.take().unwrap_or(mask) };
            coroutines::own(|guest| guest.due.push(delivery));
            continue;
        }
        // Linux puts the frames of all due signals on the stack, so the last one runs first.
        handle_signals();
        // The thread is within a call, so its registers tell nothing about the program.
        let (mut info, mut context) = (signal.info(), MaybeUninit::<libc::ucontext_t>::zeroed());
        // SAFETY: the program has registered this address as a handler.
        let handler = unsafe { std::mem::transmute::<usize, Handler>(action.handler) };
        handler(signal.number, info.as_mut_ptr().cast(), context.as_mut_ptr().cast());
        with(|kernel| kernel.process.threads.own().mask = after.take().unwrap_or(mask));
    }
}

/// Hands over to the next thread that can run, or to the engine if all wait. Returns when this thread can run again.
fn switch() {
    let (me, next) = (with(|kernel| kernel.process.threads.running()), next_thread());
    if next != me && coroutines::is_active() {
        coroutines::switch_to(next);
    } else if next != me {
        turns::pass_to(next);
        if with(|kernel| kernel.is_asked) {
            describe_threads(Some(me));
        }
    }
}

/// Tells the engine what each thread waits for. A thread can capture only its own backtrace, so they take turns. `own` is the caller.
fn describe_threads(own: Option<ThreadId>) -> ! {
    static BACKTRACES: Mutex<Vec<(ThreadId, String)>> = Mutex::new(Vec::new());
    // The backtrace reads real files.
    ROLE.set(Role::Former);
    let waits = with(|kernel| kernel.waits());
    let has_backtraces = !coroutines::is_active() && waits.len() > 1;
    let mut backtraces = BACKTRACES.lock().unwrap_or_else(PoisonError::into_inner);
    backtraces.extend(own.filter(|_| has_backtraces).map(|own| (own, Backtrace::force_capture().to_string())));
    let backtrace = |thread: ThreadId| backtraces.iter().find(|(known, _)| *known == thread).map(|(_, it)| it.clone());
    if let Some((next, ..)) = waits.iter().find(|(it, waits, _)| has_backtraces && *waits && backtrace(*it).is_none()) {
        drop(backtraces);
        turns::pass_for_ever(*next);
    }
    let waiters = waits.into_iter().map(|(it, _, wait)| Waiter { wait, backtrace: backtrace(it).unwrap_or_default() });
    let waiters = waiters.collect();
    with(|kernel| {
        kernel.is_asked = false;
        kernel.output(Output::Threads(waiters));
    });
    pause_for_ever()
}

/// Returns the next thread that can run. The engine runs until there is one.
pub fn next_thread() -> ThreadId {
    loop {
        if let Some(next) = with(Kernel::next_thread) {
            if coroutines::is_active() {
                with(|kernel| spaces::activate(kernel.process.ties.id, kernel));
            }
            return next;
        }
        with(|kernel| kernel.deadlock().map(|verdict| kernel.output(verdict)));
        // Naps would change the stored cases of linked programs.
        let has_napped = coroutines::is_active() && with(Kernel::nap);
        if !has_napped && !exchange(false) {
            pause_for_ever();
        }
    }
}

/// Gives the engine the actions of this process, and continues with its answer. Returns false once the process has ended.
///
/// All of it happens within the kernel, so that the calls of an allocator cannot start a second exchange.
fn exchange(is_busy: bool) -> bool {
    static BUFFERS: Mutex<[Vec<u8>; 2]> = Mutex::new([Vec::new(), Vec::new()]);
    let (is_alive, is_asked) = with(|kernel| {
        loop {
            mappings::take_stores(kernel);
            let answer = Answer { pause: kernel.pause(is_busy), monotonic_ns: kernel.machine.base.now() };
            let [sent, step] = &mut *BUFFERS.lock().unwrap_or_else(PoisonError::into_inner);
            encode(&answer, sent);
            place().send(Turn::Node, sent, || None).expect("only the engine ends this process");
            move_to(forks::serve(place(), kernel));
            place().receive(Turn::Node, step, || None).expect("only the engine ends this process");
            let is_alive = kernel.step(postcard::from_bytes::<Step>(step).expect("the engine sends steps"));
            if !kernel.is_suspended {
                break (is_alive, kernel.is_asked);
            }
        }
    });
    if is_asked && is_alive {
        describe_threads((role() == Role::Member).then(|| with(|kernel| kernel.process.threads.running())));
    }
    is_alive
}

/// The function that a new thread runs.
pub type Function = extern "C" fn(*mut c_void) -> *mut c_void;

/// The start of a new thread.
pub struct Start {
    pub function: Function,
    pub argument: *mut c_void,
}

/// Runs a new thread.
pub extern "C" fn begin_thread(start: *mut c_void) -> *mut c_void {
    // SAFETY: `pthread_create` has passed ownership of a `Start`.
    let start = unsafe { Box::from_raw(start.cast::<Start>()) };
    turns::begin();
    signal_stack::open();
    ROLE.set(Role::Member);
    end_with_destructors();
    let Start { function, argument } = *start;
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
    ROLE.set(Role::Former);
    signal_stack::close();
    with(|kernel| {
        for word in turns::abandon_mutexes(kernel.process.threads.running()) {
            kernel.process.threads.wake_futex(word, u32::MAX, 1, &mut kernel.machine.base);
        }
        kernel.process.threads.end();
        kernel.process.signals.interrupt_receivers(&mut kernel.process.threads);
    });
    turns::leave_to(next_thread());
}
