//! The threads of a linked program. They take turns on one real thread, because a switch by the real kernel takes microseconds.
//!
//! libc prepares the stack and the thread-locals of a new thread as always. Its `clone` and its `exit` trap, and end here. A switch
//! exchanges what Linux keeps for each thread: the registers, FS, the controls of floats, and the stack for signals.

use std::arch::{asm, global_asm};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use libc::{REG_R8, REG_R10, REG_RAX, REG_RDX, REG_RSI, REG_RSP};

use super::coroutines::{self, Registers};
use super::signal_stack;
use crate::linux::host::{debugger, real};
use crate::linux::kernel::process::threads::ThreadId;

// `squall_switch(save, load)` stores the registers that a function must keep. It loads those that a system call keeps, for a new thread.
global_asm!(
    ".globl squall_switch",
    ".hidden squall_switch",
    "squall_switch:",
    "pop [rdi + 128]; mov [rdi + 120], rsp; mov [rdi + 80], rbp; mov [rdi + 88], rbx",
    "mov [rdi + 32], r12; mov [rdi + 40], r13; mov [rdi + 48], r14; mov [rdi + 56], r15",
    "mov rsp, [rsi + 120]; push [rsi + 128]; mov rbp, [rsi + 80]; mov rbx, [rsi + 88]",
    "mov r12, [rsi + 32]; mov r13, [rsi + 40]; mov r14, [rsi + 48]; mov r15, [rsi + 56]",
    "mov r8, [rsi]; mov r9, [rsi + 8]; mov r10, [rsi + 16]",
    "mov rax, [rsi + 104]; mov rdx, [rsi + 96]; mov rdi, [rsi + 64]; mov rsi, [rsi + 72]",
    "ret",
);

unsafe extern "C" {
    fn squall_switch(save: *mut Registers, load: *const Registers);
}

/// A thread, as it was at the end of its last turn.
struct Thread {
    registers: Registers,
    /// The address of its thread-locals, which is also its id in libc.
    fs: usize,
    floats: FloatControls,
    signal_stack: signal_stack::Setting,
    /// The address of the word that tells libc of its end.
    cleared_at_end: usize,
}

/// The rounding and the exceptions of SSE and x87.
#[derive(Clone, Copy, PartialEq, Eq)]
#[repr(C)]
struct FloatControls([u32; 2]);

struct Threads {
    alive: BTreeMap<ThreadId, Box<Thread>>,
    running: ThreadId,
    previous: ThreadId,
    shown: Vec<debugger::Thread>,
}

/// Only the running thread takes this lock.
static THREADS: Mutex<Threads> =
    Mutex::new(Threads { alive: BTreeMap::new(), running: 0, previous: 0, shown: Vec::new() });

static HAS_SEVERAL: AtomicBool = AtomicBool::new(false);

thread_local! {
    /// The thread that the next `clone` of this one starts.
    static CHILD: Cell<Option<ThreadId>> = const { Cell::new(None) };
    /// The head of the list of its robust mutexes.
    static ROBUST_LIST: Cell<usize> = const { Cell::new(0) };
    /// The word to clear at its `exit`, and the thread that runs then.
    static LEGACY: Cell<Option<(usize, ThreadId)>> = const { Cell::new(None) };
}

/// The position of the thread's id in the structure of glibc for a thread.
const ID_IN_LIBC: usize = 0x2d0;

/// Whether the program has ever started a thread.
pub fn has_several() -> bool {
    HAS_SEVERAL.load(Ordering::Relaxed)
}

/// Makes the calling real thread the first one, and tells libc its simulated id. libc would store the real one in each mutex, and LMDB
/// keeps its mutexes in a file.
pub fn start(thread: ThreadId) {
    // SAFETY: the structure is larger, and lives as long as its thread.
    let fs = unsafe {
        let fs = libc::pthread_self() as usize;
        let id = (fs + ID_IN_LIBC) as *mut ThreadId;
        if *id as isize == real::call(libc::SYS_gettid, [0; 6]) {
            *id = thread;
        }
        fs
    };
    add(thread);
    let mut threads = threads();
    (threads.running, threads.get(thread).fs) = (thread, fs);
}

/// Only the kernel may call this: elsewhere the allocator could make a call, and let another thread run while the lock is held.
pub fn add(thread: ThreadId) {
    let (registers, floats, signal_stack) = (Registers::default(), FloatControls::read(), signal_stack::NONE);
    let mut threads = threads();
    HAS_SEVERAL.store(!threads.alive.is_empty(), Ordering::Relaxed);
    threads.alive.insert(thread, Box::new(Thread { registers, fs: 0, floats, signal_stack, cleared_at_end: 0 }));
    threads.show();
}

/// Calls the `pthread_create` of libc for an [added](add) thread.
pub fn creating<T>(thread: ThreadId, create: impl FnOnce() -> T) -> T {
    // It allocates, and an allocator may start a thread of its own.
    let outer = CHILD.replace(Some(thread));
    let result = create();
    CHILD.set(outer);
    result
}

/// Carries out the `clone` within [`creating`], and returns its result. Returns none for any other one.
///
/// # Safety
/// The registers must be those of this call.
pub unsafe fn clone(call: &Registers) -> Option<usize> {
    let (id, mut threads) = (CHILD.take()?, threads());
    let thread = threads.get(id);
    (thread.registers, thread.fs, thread.cleared_at_end) = (*call, call[REG_R8], call[REG_R10]);
    (thread.registers[REG_RAX], thread.registers[REG_RSP]) = (0, call[REG_RSI]);
    // SAFETY: libc asks for the id here.
    unsafe { (call[REG_RDX] as *mut ThreadId).write(id) };
    Some(id as usize)
}

/// Begins the first turn of a new thread.
pub fn begin() {
    arrive();
    let (mut head, mut len) = (0usize, 0usize);
    // SAFETY: both words live during the call. libc has just registered the list of this thread.
    unsafe { real::call(libc::SYS_get_robust_list, [0, &raw mut head as usize, &raw mut len as usize, 0, 0, 0]) };
    ROBUST_LIST.set(head);
}

/// The address of the running thread's list of robust mutexes, or 0.
pub fn robust_list() -> usize {
    ROBUST_LIST.get()
}

/// Returns the thread with this id of libc, unless it has ended.
pub fn find(name: libc::pthread_t) -> Option<ThreadId> {
    threads().alive.iter().find(|(_, thread)| thread.fs == name as usize).map(|(id, _)| *id)
}

/// Forgets the calling thread. Another one runs once libc has made its [`exit`].
pub fn leave_to(next: ThreadId) {
    let threads = &mut *threads();
    let own = threads.alive.remove(&threads.running).expect("a thread leaves once");
    threads.show();
    LEGACY.set(Some((own.cleared_at_end, next)));
}

/// Carries out the `exit` of a thread that has [left](leave_to).
pub fn exit() -> ! {
    let (word, next) = LEGACY.take().expect("a thread leaves before its `exit`");
    // SAFETY: libc has asked for it in `clone`.
    unsafe { (word as *mut ThreadId).write(0) };
    pass_for_ever(next)
}

/// Lets another thread run. Returns at the next turn of this one.
pub fn pass_to(next: ThreadId) {
    let save = {
        let threads = &mut *threads();
        let own = threads.get(threads.running);
        own.floats = FloatControls::read();
        &raw mut own.registers
    };
    // SAFETY: the box keeps the registers in place.
    unsafe { switch(save, next) };
    arrive();
}

/// Passes the turn, and never takes it back.
pub fn pass_for_ever(next: ThreadId) -> ! {
    // SAFETY: the registers live during the call.
    unsafe { switch(&mut Registers::default(), next) };
    unreachable!("nobody has the registers of this thread")
}

/// It is a function of its own, because a compiler could move the use of a thread-local behind the change of FS.
///
/// # Safety
/// `save` must be writable.
#[inline(never)]
unsafe fn switch(save: *mut Registers, next: ThreadId) {
    let (load, fs) = {
        let mut threads = threads();
        (threads.previous, threads.running) = (threads.running, next);
        let next = threads.get(next);
        (&raw const next.registers, next.fs)
    };
    // SAFETY: `clone` or an earlier switch has stored both values, and the next thread is the first to use its thread-locals.
    unsafe {
        coroutines::set_fs(fs);
        squall_switch(save, load);
    }
}

/// Completes a switch. The previous thread may have been on its stack for signals, and Linux refuses a change from there.
fn arrive() {
    let threads = &mut *threads();
    let own = threads.get(threads.running);
    own.floats.restore();
    // This tells a debugger that the thread runs.
    own.registers[libc::REG_RIP] = 0;
    let setting = signal_stack::replace(own.signal_stack);
    if let Some(previous) = threads.alive.get_mut(&threads.previous) {
        previous.signal_stack = setting;
    }
}

fn threads() -> MutexGuard<'static, Threads> {
    THREADS.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Threads {
    fn get(&mut self, thread: ThreadId) -> &mut Thread {
        self.alive.get_mut(&thread).expect("each thread of the kernel was added")
    }

    fn show(&mut self) {
        self.shown = self.alive.iter().map(|(id, it)| [*id as usize, &raw const it.registers as usize]).collect();
        debugger::show_threads(&self.shown);
    }
}

impl FloatControls {
    fn read() -> FloatControls {
        let mut controls = FloatControls([0; 2]);
        // SAFETY: each instruction writes within its word.
        unsafe { asm!("stmxcsr [{0}]; fnstcw [{0} + 4]", in(reg) &mut controls, options(nostack, preserves_flags)) };
        controls
    }

    fn restore(&self) {
        if *self != FloatControls::read() {
            // SAFETY: this thread had these values before.
            unsafe { asm!("ldmxcsr [{0}]; fldcw [{0} + 4]", in(reg) self, options(nostack, readonly)) };
        }
    }
}
