//! The threads of a loaded executable. All of them share one real thread.
//!
//! Each has the registers of its guest, and a stack on which the kernel serves its calls. So a call that waits is straight code, as
//! for a linked program, and a switch needs no real call. The guest owns the register FS, which points to the thread-locals of this
//! program everywhere else.

use std::arch::{asm, global_asm};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ffi::c_long;
use std::ops::{Index, IndexMut};
use std::sync::atomic::{AtomicBool, AtomicPtr, AtomicUsize, Ordering};

use crate::linux::host::{debugger, real};
use crate::linux::kernel::error::Error;
use crate::linux::kernel::process::signals::Action;
use crate::linux::kernel::process::threads::ThreadId;
use crate::linux::kernel::unsupported::Limit;

const STACK_LEN: usize = 256 << 10;
const GUARD_LEN: usize = 4_096;

/// The parts of the vector state that a guest keeps: x87, SSE, AVX and AVX-512. They end before this length.
pub const FEATURES: u64 = 0xe7;
pub const VECTORS_LEN: usize = 2_752;

/// The operations of `arch_prctl` for the registers FS and GS.
pub const SET_GS: usize = 0x1001;
pub const SET_FS: usize = 0x1002;
pub const GET_FS: usize = 0x1003;
pub const GET_GS: usize = 0x1004;

/// Positions in the area of `xsave`.
const CONTROL: usize = 24;
pub const HEADER: usize = 512;

// `squall_swap(save, load)` leaves one kernel stack for another. `squall_enter(stack, function)` begins anew on a stack.
// `squall_resume(registers, vectors)` goes on in the guest. Only `iretq` sets the flags, the stack and the instruction at once.
global_asm!(
    ".globl squall_swap, squall_enter, squall_resume",
    ".hidden squall_swap, squall_enter, squall_resume",
    "squall_swap:",
    "push rbx; push rbp; push r12; push r13; push r14; push r15",
    "mov [rdi], rsp",
    "mov rsp, rsi",
    "pop r15; pop r14; pop r13; pop r12; pop rbp; pop rbx",
    "ret",
    "squall_enter:",
    "mov rsp, rdi",
    "push 0",
    "jmp rsi",
    "squall_resume:",
    "mov eax, {features}",
    "xor edx, edx",
    "xrstor64 [rsi]",
    "mov eax, ss; push rax",
    "push [rdi + 120]; push [rdi + 136]",
    "mov eax, cs; push rax",
    "push [rdi + 128]",
    "mov r8, [rdi]; mov r9, [rdi + 8]; mov r10, [rdi + 16]; mov r11, [rdi + 24]",
    "mov r12, [rdi + 32]; mov r13, [rdi + 40]; mov r14, [rdi + 48]; mov r15, [rdi + 56]",
    "mov rsi, [rdi + 72]; mov rbp, [rdi + 80]; mov rbx, [rdi + 88]; mov rdx, [rdi + 96]",
    "mov rax, [rdi + 104]; mov rcx, [rdi + 112]; mov rdi, [rdi + 64]",
    "iretq",
    features = const FEATURES,
);

unsafe extern "C" {
    fn squall_swap(save: *mut usize, load: usize);
    fn squall_enter(stack: usize, function: Entry) -> !;
    fn squall_resume(registers: *const Registers, vectors: *const Vectors) -> !;
}

/// The first function on a kernel stack.
pub type Entry = extern "C" fn() -> !;

/// The general registers, in the order of `mcontext_t`.
#[derive(Clone, Copy, Default)]
#[repr(C)]
pub struct Registers(pub [usize; 23]);

/// The registers for floats and vectors, as `xsave` stores them.
#[derive(Clone)]
#[repr(C, align(64))]
pub struct Vectors(pub [u8; VECTORS_LEN]);

/// What a guest has of the processor, and what it has told the kernel about its thread.
#[derive(Clone)]
pub struct Guest {
    pub registers: Registers,
    pub vectors: Vectors,
    pub fs: usize,
    pub gs: usize,
    /// The start and the length of the stack for signals.
    pub signal_stack: Option<(usize, usize)>,
    /// The address of a word that becomes 0 at the end of the thread, or 0.
    pub cleared_at_end: usize,
    /// The handlers that begin when the guest goes on.
    pub due: Vec<Delivery>,
}

/// A signal for its handler.
#[derive(Clone, Copy)]
pub struct Delivery {
    pub info: [u64; 16],
    pub action: Action,
    /// The mask after the handler.
    pub mask: u64,
}

struct Coroutine {
    guest: Guest,
    stack: Stack,
    /// The stack pointer while another one runs.
    suspended: usize,
}

/// The lowest address of a mapped stack.
struct Stack(usize);

struct Coroutines {
    all: BTreeMap<ThreadId, Box<Coroutine>>,
    running: ThreadId,
    /// The last one that has ended. It was still on its stack then.
    ended: Option<Box<Coroutine>>,
    shown: Vec<debugger::Thread>,
}

thread_local! {
    static COROUTINES: RefCell<Coroutines> =
        const { RefCell::new(Coroutines { all: BTreeMap::new(), running: 0, ended: None, shown: Vec::new() }) };
}

/// The register FS of this program, or 0 while it has loaded no executable.
static OWN_FS: AtomicUsize = AtomicUsize::new(0);

/// The guest that has run last in this real process.
pub static RESUMED: AtomicPtr<Guest> = AtomicPtr::new(std::ptr::null_mut());

static IS_IN_GUEST: AtomicBool = AtomicBool::new(false);

/// Whether this process runs a loaded executable.
#[inline]
pub(super) fn is_active() -> bool {
    OWN_FS.load(Ordering::Relaxed) != 0
}

/// Makes the caller the first coroutine.
pub fn start(thread: ThreadId, guest: Guest, entry: Entry) -> Result<(), Error> {
    add(thread, guest, entry)?;
    COROUTINES.with_borrow_mut(|coroutines| coroutines.running = thread);
    OWN_FS.store(read_fs(), Ordering::Relaxed);
    Ok(())
}

/// Adds a coroutine. It begins with `entry` at its first turn.
pub fn add(thread: ThreadId, guest: Guest, entry: Entry) -> Result<(), Error> {
    let stack = Stack::new()?;
    // `squall_swap` takes six registers and the entry from here, and leaves an empty return address.
    let suspended = stack.top() - size_of::<[usize; 8]>();
    // SAFETY: the word lies within the new stack.
    unsafe { (suspended as *mut usize).add(6).write(entry as usize) };
    COROUTINES.with_borrow_mut(|coroutines| {
        coroutines.all.insert(thread, Box::new(Coroutine { guest, stack, suspended }));
        coroutines.show();
    });
    Ok(())
}

/// Uses the guest of the running thread. The closure must not switch.
pub fn own<R>(act: impl FnOnce(&mut Guest) -> R) -> R {
    COROUTINES.with_borrow_mut(|coroutines| act(&mut coroutines.own().guest))
}

/// The registers with which a thread has entered the kernel, and its thread pointer.
pub fn registers_of(thread: ThreadId) -> Option<(Registers, usize)> {
    COROUTINES.with_borrow(|coroutines| coroutines.all.get(&thread).map(|it| (it.guest.registers, it.guest.fs)))
}

/// Lets another coroutine run. Returns at the next turn of this one.
pub fn switch_to(next: ThreadId) {
    let (save, load) = COROUTINES.with_borrow_mut(|coroutines| {
        let save = &raw mut coroutines.own().suspended;
        coroutines.running = next;
        (save, coroutines.own().suspended)
    });
    // SAFETY: the box keeps the first word in place. The second is where `add` or this function left a stack.
    unsafe { squall_swap(save, load) }
}

/// Ends the other coroutines among these threads, in the middle of their calls. The running one gets a new id.
pub fn outlive(threads: impl Iterator<Item = ThreadId>, id: ThreadId) {
    COROUTINES.with_borrow_mut(|coroutines| {
        let own = coroutines.all.remove(&coroutines.running).expect("each thread has a coroutine");
        threads.for_each(|thread| _ = coroutines.all.remove(&thread));
        coroutines.all.insert(id, own);
        coroutines.running = id;
        coroutines.show();
    });
}

/// Ends the running coroutine, and lets another one run.
pub fn end(next: ThreadId) -> ! {
    let load = COROUTINES.with_borrow_mut(|coroutines| {
        coroutines.ended = coroutines.all.remove(&coroutines.running);
        coroutines.show();
        coroutines.running = next;
        coroutines.own().suspended
    });
    // SAFETY: as in `switch_to`.
    unsafe { squall_swap(&mut 0, load) };
    unreachable!("an ended coroutine gets no turn")
}

/// Gives this program its thread-locals back, at the start of a real signal handler. Returns the FS of the guest, if it was running.
#[inline(always)]
pub fn interrupt() -> Option<usize> {
    IS_IN_GUEST.swap(false, Ordering::Relaxed).then(|| {
        let fs = read_fs();
        write_fs(OWN_FS.load(Ordering::Relaxed));
        fs
    })
}

/// Undoes [`interrupt`].
///
/// # Safety
/// No code may use a thread-local until the guest runs.
#[inline(always)]
pub unsafe fn continue_with(fs: usize) {
    IS_IN_GUEST.store(true, Ordering::Relaxed);
    write_fs(fs);
}

/// Begins anew on the stack of the running coroutine. No frame of the caller is dropped.
pub fn enter(entry: Entry) -> ! {
    let top = COROUTINES.with_borrow_mut(|coroutines| coroutines.own().stack.top());
    // SAFETY: the guest was running, so nothing lives on this stack.
    unsafe { squall_enter(top, entry) }
}

/// Lets the guest of the running thread go on. No frame of the caller is dropped.
pub fn resume() -> ! {
    // SAFETY: the box keeps it in place.
    unsafe { jump_to(own(|guest| &raw mut *guest)) }
}

/// Lets a guest go on in this real process.
///
/// # Safety
/// The guest must stay in place, and `Vectors::repair` must have made its vectors valid.
pub unsafe fn jump_to(guest: *mut Guest) -> ! {
    RESUMED.store(guest, Ordering::Relaxed);
    // SAFETY: the caller vouches for the guest.
    unsafe {
        asm!("wrgsbase {}", in(reg) (*guest).gs, options(nostack, preserves_flags));
        continue_with((*guest).fs);
        squall_resume(&raw const (*guest).registers, &raw const (*guest).vectors)
    }
}

/// The bit of `AT_HWCAP2` for the instructions that read and write FS and GS.
pub const FSGSBASE: u64 = 2;

/// Whether a program may use the instructions for FS. Linux allows it since 5.9.
pub fn has_fs_instructions() -> bool {
    // SAFETY: the call has no requirements.
    unsafe { libc::getauxval(libc::AT_HWCAP2) & FSGSBASE != 0 }
}

/// Sets FS on any kernel.
///
/// # Safety
/// The next code that uses a thread-local must belong to this address.
#[inline(always)]
pub unsafe fn set_fs(fs: usize) {
    if has_fs_instructions() {
        write_fs(fs);
    } else {
        // SAFETY: the caller vouches for the address.
        unsafe { real::call(libc::SYS_arch_prctl, [SET_FS, fs, 0, 0, 0, 0]) };
    }
}

/// This program does not use GS, so it still has the value of the guest that has run last.
#[inline(always)]
pub fn read_gs() -> usize {
    let gs;
    // SAFETY: the loader has checked that the kernel allows this instruction.
    unsafe { asm!("rdgsbase {}", out(reg) gs, options(nostack, preserves_flags)) };
    gs
}

#[inline(always)]
fn read_fs() -> usize {
    let fs;
    // SAFETY: the loader has checked that the kernel allows this instruction.
    unsafe { asm!("rdfsbase {}", out(reg) fs, options(nostack, preserves_flags)) };
    fs
}

#[inline(always)]
fn write_fs(fs: usize) {
    // SAFETY: as above. The callers know whose thread-locals come next.
    unsafe { asm!("wrfsbase {}", in(reg) fs, options(nostack, preserves_flags)) };
}

impl Coroutines {
    fn show(&mut self) {
        self.shown = self.all.iter().map(|(id, it)| [*id as usize, &raw const it.guest.registers as usize]).collect();
        debugger::show_threads(&self.shown);
    }

    fn own(&mut self) -> &mut Coroutine {
        self.all.get_mut(&self.running).expect("each thread has a coroutine")
    }
}

impl Guest {
    /// Returns a thread at the start of a program.
    pub fn new(instruction: usize, stack: usize) -> Guest {
        let mut registers = Registers::default();
        (registers[libc::REG_RIP], registers[libc::REG_RSP], registers[libc::REG_EFL]) = (instruction, stack, 0x202);
        Guest {
            registers,
            vectors: Vectors::initial(),
            fs: 0,
            gs: 0,
            signal_stack: None,
            cleared_at_end: 0,
            due: Vec::new(),
        }
    }
}

impl Vectors {
    pub fn initial() -> Vectors {
        let mut vectors = Vectors([0; VECTORS_LEN]);
        vectors.0[CONTROL..][..4].copy_from_slice(&0x1f80_u32.to_le_bytes());
        vectors
    }

    /// Clears the bits at which `xrstor` would fault. A guest can change the copy in the frame of a signal.
    pub fn repair(&mut self) {
        self.0[CONTROL + 2..][..2].fill(0);
        self.0[HEADER] &= FEATURES as u8;
        self.0[HEADER + 1..][..63].fill(0);
    }

    /// Clears what tells of the real processor or of real context switches, before a guest gets a copy.
    pub fn normalise(&mut self) {
        const AVX: u8 = 0x04;
        const AVX_512: u8 = 0xe0;
        // The last instruction of x87, the valid bits of `MXCSR`, and the notes of the real kernel.
        [6..CONTROL, CONTROL + 4..32, 416..HEADER].into_iter().for_each(|part| self.0[part].fill(0));
        // The processor may skip the registers that are all zero.
        for (features, part) in [(AVX, 576..832), (AVX_512, 832..VECTORS_LEN)] {
            if self.0[HEADER] & features == 0 || self.0[part.clone()].iter().all(|byte| *byte == 0) {
                self.0[HEADER] &= !features;
                self.0[part].fill(0);
            }
        }
    }
}

impl Registers {
    /// The number and the arguments of a system call.
    #[inline]
    pub fn call(&self) -> (c_long, [usize; 6]) {
        let [r8, r9, r10, _, _, _, _, _, rdi, rsi, _, _, rdx, rax, ..] = self.0;
        (rax as c_long, [rdi, rsi, rdx, r10, r8, r9])
    }
}

impl Index<i32> for Registers {
    type Output = usize;

    fn index(&self, register: i32) -> &usize {
        &self.0[register as usize]
    }
}

impl IndexMut<i32> for Registers {
    fn index_mut(&mut self, register: i32) -> &mut usize {
        &mut self.0[register as usize]
    }
}

impl Stack {
    fn new() -> Result<Stack, Error> {
        let (access, flags) =
            (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_STACK);
        // SAFETY: the kernel chooses a free range of addresses, whose first page then guards the others.
        unsafe {
            let start = real::result(real::call(
                libc::SYS_mmap,
                [0, STACK_LEN, access as usize, flags as usize, usize::MAX, 0],
            ))
            .or(Err(Limit::HostMemory))?;
            real::call(libc::SYS_mprotect, [start, GUARD_LEN, 0, 0, 0, 0]);
            Ok(Stack(start))
        }
    }

    fn top(&self) -> usize {
        self.0 + STACK_LEN
    }
}

impl Drop for Stack {
    fn drop(&mut self) {
        // SAFETY: its coroutine has ended, and another one runs.
        unsafe { real::call(libc::SYS_munmap, [self.0, STACK_LEN, 0, 0, 0, 0]) };
    }
}
