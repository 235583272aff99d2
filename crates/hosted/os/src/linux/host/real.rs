//! The real operating system: system calls without libc, and the functions of libc that this crate replaces.

use std::arch::global_asm;
use std::ffi::{CStr, c_int, c_long, c_void};
use std::fs::File;
use std::io::Read;
use std::sync::atomic::{AtomicPtr, AtomicU32, Ordering};

use crate::linux::kernel::error::{EMFILE, ENFILE, Error};
use crate::linux::kernel::unsupported::Limit;

// The only place from which this crate calls the kernel, so that a filter can recognise its calls.
//
// As a function of C: the first six arguments are those of the call, and the last one, on the stack, is its number.
global_asm!(
    ".globl squall_call",
    ".hidden squall_call",
    ".type squall_call, @function",
    "squall_call:",
    "mov r10, rcx",
    "mov rax, [rsp + 8]",
    "syscall",
    ".globl squall_called",
    ".hidden squall_called",
    "squall_called:",
    "ret",
    ".size squall_call, . - squall_call",
);

// Copies like `memcpy`, and returns 1. At a fault, the handler continues behind the first `ret`.
global_asm!(
    ".globl squall_copy, squall_copying, squall_copy_failed",
    ".hidden squall_copy, squall_copying, squall_copy_failed",
    ".type squall_copy, @function",
    "squall_copy:",
    "mov rcx, rdx",
    "squall_copying:",
    "rep movsb",
    "mov eax, 1",
    "ret",
    "squall_copy_failed:",
    "xor eax, eax",
    "ret",
    ".size squall_copy, . - squall_copy",
);

unsafe extern "C" {
    fn squall_copy(to: usize, from: usize, len: usize) -> bool;
    static squall_copying: u8;
    static squall_copy_failed: u8;
    fn squall_call(a: usize, b: usize, c: usize, d: usize, e: usize, f: usize, number: c_long) -> isize;
    /// The address after the instruction.
    static squall_called: u8;
}

/// The address from which all calls of this crate come, as the kernel sees it.
pub fn call_address() -> usize {
    &raw const squall_called as usize
}

/// Calls the kernel. Returns its answer, which is a negated error number if it is between -4095 and -1.
///
/// # Safety
/// The arguments must be valid for this call.
pub unsafe fn call(number: c_long, [a, b, c, d, e, f]: [usize; 6]) -> isize {
    // SAFETY: the caller vouches for the arguments.
    unsafe { squall_call(a, b, c, d, e, f, number) }
}

/// Makes a call that returns a descriptor. The program must not see the limit of the host, whose soft value is often 1024.
///
/// # Safety
/// The arguments must be valid for this call.
pub unsafe fn open(number: c_long, arguments: [usize; 6]) -> Result<c_int, Error> {
    let mut limit = [0u64; 2];
    // SAFETY: the caller vouches for the arguments, and the limit lives during the calls.
    unsafe {
        match result(call(number, arguments)) {
            Err(EMFILE | ENFILE) => {}
            other => return other.map(|descriptor| descriptor as c_int),
        }
        call(libc::SYS_getrlimit, [libc::RLIMIT_NOFILE as usize, limit.as_mut_ptr() as usize, 0, 0, 0, 0]);
        limit[0] = limit[1];
        call(libc::SYS_setrlimit, [libc::RLIMIT_NOFILE as usize, limit.as_ptr() as usize, 0, 0, 0, 0]);
        Ok(result(call(number, arguments)).or(Err(Limit::HostDescriptors))? as c_int)
    }
}

/// Copies bytes, and returns false if an address does not allow it. Only the process of a node survives that.
///
/// # Safety
/// If the destination is writable, the write must be allowed.
pub unsafe fn copy(to: usize, from: usize, len: usize) -> bool {
    // SAFETY: the caller vouches for the destination, and a read of any address is harmless.
    unsafe { squall_copy(to, from, len) }
}

/// Returns where to continue after a fault at this instruction, if it belongs to [`copy`].
pub fn after_failed_copy(instruction: usize) -> Option<usize> {
    (instruction == &raw const squall_copying as usize).then_some(&raw const squall_copy_failed as usize)
}

/// Returns the answer of a call as a value or an error.
pub fn result(answer: isize) -> Result<usize, Error> {
    if (-4095..0).contains(&answer) { Err(Error::Errno(-answer as i32)) } else { Ok(answer as usize) }
}

/// The address of a replaced function in the real libc, looked up once.
pub struct Original {
    name: &'static CStr,
    address: AtomicPtr<c_void>,
}

impl Original {
    pub const fn new(name: &'static CStr) -> Original {
        Original { name, address: AtomicPtr::new(std::ptr::null_mut()) }
    }

    /// Returns the address.
    ///
    /// # Panics
    /// If libc has no such function.
    pub fn address(&self) -> *mut c_void {
        let known = self.address.load(Ordering::Relaxed);
        if !known.is_null() {
            return known;
        }
        // SAFETY: the name ends with a zero.
        let found = unsafe { libc::dlsym(libc::RTLD_NEXT, self.name.as_ptr()) };
        assert!(!found.is_null(), "libc has no function {:?}", self.name);
        self.address.store(found, Ordering::Relaxed);
        found
    }
}

/// Waits until the word no longer has this value, or for at most `timeout_ms`. It can also return earlier.
pub fn wait_on(word: &AtomicU32, value: u32, timeout_ms: Option<u64>, scope: Scope) {
    let timeout =
        timeout_ms.map(|ms| libc::timespec { tv_sec: (ms / 1_000) as i64, tv_nsec: (ms % 1_000 * 1_000_000) as i64 });
    let timeout = timeout.as_ref().map_or(0, |timeout| std::ptr::from_ref(timeout) as usize);
    let operation = libc::FUTEX_WAIT | scope as c_int;
    // SAFETY: the word and the timeout live during the call.
    unsafe { call(libc::SYS_futex, [word.as_ptr() as usize, operation as usize, value as usize, timeout, 0, 0]) };
}

/// Wakes a thread that [waits](wait_on) on this word.
pub fn wake(word: *const AtomicU32, scope: Scope) {
    let operation = libc::FUTEX_WAKE | scope as c_int;
    // SAFETY: the kernel only compares the address.
    unsafe { call(libc::SYS_futex, [word as usize, operation as usize, 1, 0, 0, 0]) };
}

/// Starts a copy of this thread's process as its sibling, which ends with their parent. Returns what the call does. `pid` gets the id before the copy runs.
///
/// libc knows nothing of it, so the locks of other threads stay locked there.
pub fn fork(pid: &AtomicU32) -> isize {
    let flags = (libc::CLONE_PARENT | libc::CLONE_PARENT_SETTID | libc::SIGCHLD) as usize;
    // SAFETY: the word lives during the call, and the other arguments are numbers.
    unsafe {
        let parent = call(libc::SYS_getppid, [0; 6]);
        let result = call(libc::SYS_clone, [flags, 0, pid.as_ptr() as usize, 0, 0, 0]);
        if result == 0 {
            call(libc::SYS_prctl, [libc::PR_SET_PDEATHSIG as usize, libc::SIGKILL as usize, 0, 0, 0, 0]);
            // If the parent has ended since the fork, that signal never comes.
            if call(libc::SYS_getppid, [0; 6]) != parent {
                exit(0);
            }
        }
        result
    }
}

/// The id of this real process.
pub fn own_id() -> u32 {
    // SAFETY: the call has no arguments.
    unsafe { call(libc::SYS_getpid, [0; 6]) as u32 }
}

/// Moves this process to the group of a leader, or founds its own. Returns false if that group has ended.
pub fn join_group(leader: u32) -> bool {
    // SAFETY: the arguments are numbers.
    unsafe { call(libc::SYS_setpgid, [0, leader as usize, 0, 0, 0, 0]) == 0 }
}

pub fn exit(code: u8) -> ! {
    // SAFETY: the argument is a number.
    unsafe { call(libc::SYS_exit_group, [code.into(), 0, 0, 0, 0, 0]) };
    unreachable!("the process has ended")
}

/// Waits until the first thread of this process sleeps, for at most two seconds. It allocates nothing.
pub fn let_main_thread_settle() {
    for _ in 0..2_000 {
        let mut line = [0; 64];
        _ = File::open("/proc/self/stat").and_then(|mut file| file.read(&mut line));
        // The state follows the name, which can contain anything.
        if line.rsplit(|byte| *byte == b')').next().is_some_and(|rest| rest.starts_with(b" S")) {
            return;
        }
        wait_on(&AtomicU32::new(0), 0, Some(1), Scope::Process);
    }
}

/// The threads that can wait on a word.
#[derive(Clone, Copy)]
pub enum Scope {
    /// Those of this process.
    Process = libc::FUTEX_PRIVATE_FLAG as isize,
    /// Those of all processes that share the memory.
    Machine = 0,
}
