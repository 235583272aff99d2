//! Catches the system calls of a program that bypass the replaced functions of libc.
//!
//! A filter in the real kernel lets calls pass if they come from this crate, or concern only memory and registers. For all others
//! the thread receives a signal, whose handler simulates the call. So it does not matter which code makes a call: a
//! function of libc, a copy of that function in C code, or a crate with its own assembly.
//!
//! Programs can also read the processor's counter without any call. The processor reports this as a signal too.

use std::ffi::{CStr, c_int, c_long, c_void};
use std::fs::File;
use std::io::Read;
use std::sync::atomic::{AtomicI32, Ordering};

use libc::{REG_RIP, sigaction, siginfo_t, ucontext_t};

use super::filter;
use crate::linux::calls;
use crate::linux::host::memory::is_own_map;
use crate::linux::host::real;
use crate::linux::kernel::error::Error;
use crate::linux::kernel::process::signals::{Action, SIGNAL_MAX};
use crate::linux::node::{Handler, Role, abort, end_with_backtrace, give_up, is_in_kernel, is_inside, role, with};
use crate::linux::platform::coroutines::Registers;
use crate::linux::platform::{mappings, stubs, turns};
use crate::message::Output;

/// The signals that an instruction causes.
const FAULTS: [c_int; 5] = [libc::SIGSEGV, libc::SIGBUS, libc::SIGFPE, libc::SIGILL, libc::SIGTRAP];

/// Prepares the nursery, whose processes inherit the result. Returns the actions for signals with which their programs start: the
/// handlers of the test, and what the standard library has set.
pub fn prepare() -> Vec<(c_int, Action)> {
    let mut actions = Vec::new();
    for signal in 1..=SIGNAL_MAX {
        let mut found = [0usize; 4];
        // SAFETY: the array has the size of an action.
        unsafe { real::call(libc::SYS_rt_sigaction, [signal as usize, 0, found.as_mut_ptr() as usize, 8, 0, 0]) };
        let [handler, flags, restorer, mask] = found;
        // A shell lets its background jobs ignore other signals.
        if handler > libc::SIG_IGN || signal == libc::SIGPIPE {
            actions.push((signal, Action { handler, flags, restorer, mask: mask as u64 }));
        }
    }
    handle(libc::SIGSYS, on_call, 0);
    // The handler of the standard library reports an overflow of the stack, and so needs a stack of its own.
    FAULTS.into_iter().for_each(|signal| handle(signal, on_fault, libc::SA_ONSTACK));
    detach_pages();
    close_shortcuts();
    actions
}

/// Begins to catch the calls of this thread, and of all threads that it starts.
///
/// # Errors
/// Returns the error of the real kernel if it does not allow a filter.
pub fn install() -> Result<(), Error> {
    let unblocked = 0u64;
    // SAFETY: the mask lives during the calls.
    unsafe {
        real::call(libc::SYS_rt_sigprocmask, [libc::SIG_SETMASK as usize, &raw const unblocked as usize, 0, 8, 0, 0]);
        real::call(libc::SYS_prctl, [libc::PR_SET_TSC as usize, libc::PR_TSC_SIGSEGV as usize, 0, 0, 0, 0]);
        real::call(libc::SYS_prctl, [libc::PR_SET_NO_NEW_PRIVS as usize, 1, 0, 0, 0, 0]);
    }
    filter::add(&filter::for_linked_program())
}

/// Catches all calls from the addresses below `end` too, and gives each trap and fault to another handler.
pub fn divert(end: usize, handler: Handler) -> Result<(), Error> {
    // The stacks of Go have no room for the frame of a signal.
    let flags = (libc::SA_SIGINFO | libc::SA_NODEFER | libc::SA_ONSTACK | libc::SA_RESTART) as usize;
    for signal in FAULTS.into_iter().chain([libc::SIGSYS]) {
        let mut action = [0usize; 4];
        // SAFETY: the array has the size of an action. The functions of libc would make simulated calls.
        unsafe {
            real::call(libc::SYS_rt_sigaction, [signal as usize, 0, action.as_mut_ptr() as usize, 8, 0, 0]);
            (action[0], action[1]) = (handler as usize, action[1] | flags);
            real::call(libc::SYS_rt_sigaction, [signal as usize, action.as_ptr() as usize, 0, 8, 0, 0]);
        }
    }
    filter::add(&filter::for_addresses_below(end))
}

/// The functions of the vDSO that read the real machine, each with its system call.
const SHORTCUTS: [(&CStr, c_long); 5] = [
    (c"__vdso_clock_getres", libc::SYS_clock_getres),
    (c"__vdso_clock_gettime", libc::SYS_clock_gettime),
    (c"__vdso_getcpu", libc::SYS_getcpu),
    (c"__vdso_gettimeofday", libc::SYS_gettimeofday),
    (c"__vdso_time", libc::SYS_time),
];

/// Lets each function of the vDSO make its system call. Otherwise the coarse clocks would show 0, and `getcpu` the real processor.
fn close_shortcuts() {
    // SAFETY: the names end with a zero.
    let starts = unsafe {
        let vdso = libc::dlopen(c"linux-vdso.so.1".as_ptr(), libc::RTLD_LAZY | libc::RTLD_NOLOAD);
        SHORTCUTS.map(|(name, _)| if vdso.is_null() { 0 } else { libc::dlsym(vdso, name.as_ptr()) as usize })
    };
    // Without this alignment, a function may be shorter than its new code.
    if starts.iter().any(|start| *start == 0 || !start.is_multiple_of(16)) {
        return;
    }
    for (start, (_, number)) in starts.into_iter().zip(SHORTCUTS) {
        // `mov eax, number`, `syscall`, `ret`
        let [low, high] = (number as u16).to_le_bytes();
        let code = [0xb8, low, high, 0, 0, 0x0f, 0x05, 0xc3];
        // SAFETY: this process has one thread, and the write fails unless the code is a private copy.
        unsafe { real::copy(start, code.as_ptr() as usize, code.len()) };
    }
}

/// Replaces the pages that connect this process with the real machine.
///
/// The real kernel publishes the time and a seed for random numbers in one, for the vDSO. It gets zeros. The code of the vDSO becomes
/// a private copy, and so does a shared map of a file that the test has made: a store would change the real file.
fn detach_pages() {
    // The length of the text differs between runs, and must not shift the heap.
    let mut maps = String::with_capacity(1 << 20);
    _ = File::open("/proc/self/maps").and_then(|mut file| file.read_to_string(&mut maps));
    for line in maps.lines() {
        let address = |text: &str| usize::from_str_radix(text, 16).ok();
        let [range, access, ..] = line.split(' ').collect::<Vec<_>>()[..] else { continue };
        let Some((Some(start), Some(end))) = range.split_once('-').map(|(start, end)| (address(start), address(end)))
        else {
            continue;
        };
        let is_clock = line.ends_with("[vvar]") || line.ends_with("[vvar_vclock]");
        let is_code = line.ends_with("[vdso]");
        if !is_clock && !is_code && (!access.ends_with('s') || is_own_map(line)) {
            continue;
        }
        let (len, flags) = (end - start, (libc::MAP_PRIVATE | libc::MAP_ANONYMOUS) as usize);
        let access = libc::PROT_READ | libc::PROT_WRITE | if is_code { libc::PROT_EXEC } else { 0 };
        let moves = (libc::MREMAP_MAYMOVE | libc::MREMAP_FIXED) as usize;
        // SAFETY: this process has one thread. Zeros are valid for the vDSO, and the other pages keep their content.
        unsafe {
            let copy = real::call(libc::SYS_mmap, [0, len, access as usize, flags, usize::MAX, 0]) as usize;
            real::copy(copy, start, if is_clock { 0 } else { len });
            real::call(libc::SYS_mremap, [copy, len, len, moves, start, 0]);
        }
    }
}

fn handle(signal: c_int, handler: Handler, flags: c_int) {
    // SAFETY: all zeros is a valid value, and the structure lives during the call.
    unsafe {
        let mut action: sigaction = std::mem::zeroed();
        action.sa_sigaction = handler as usize;
        action.sa_flags = libc::SA_SIGINFO | libc::SA_NODEFER | flags;
        libc::sigaction(signal, &action, std::ptr::null_mut());
    }
}

/// The registers of the interrupted code.
///
/// # Safety
/// The pointer must be that of a signal handler.
pub unsafe fn registers<'a>(context: *mut c_void) -> &'a mut Registers {
    // SAFETY: the caller vouches for the pointer, and both types are 23 words.
    unsafe { &mut *(&raw mut (*context.cast::<ucontext_t>()).uc_mcontext.gregs).cast() }
}

pub extern "C" fn on_call(_: c_int, _: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: the kernel has passed the pointer, and the program the arguments.
    unsafe {
        let registers = registers(context);
        let (number, arguments) = registers.call();
        let errno = *libc::__errno_location();
        let result = match (number, role()) {
            (libc::SYS_clone, _) if arguments[0] as c_int & libc::CLONE_THREAD != 0 => {
                Ok(turns::clone(registers).unwrap_or_else(|| refuse_thread()))
            }
            (libc::SYS_exit, Role::Former) => turns::exit(),
            (number, _) if is_inside() => calls::simulate(number, arguments),
            // libc blocks all signals at the start and the end of a thread, and the next trap would then end the process.
            (libc::SYS_rt_sigprocmask, _) => Ok(0),
            // The fault has struck within the allocator, whose lock nobody will return.
            (libc::SYS_futex, _) if FATAL.load(Ordering::Relaxed) != 0 => {
                die(FATAL.load(Ordering::Relaxed));
                Ok(0)
            }
            (number, Role::Member | Role::Former) => calls::pass(number, arguments),
            // `setuid` waits for the start of each new thread.
            (libc::SYS_futex, Role::Stranger) if arguments[1] as c_int & libc::FUTEX_CMD_MASK == libc::FUTEX_WAKE => {
                let is_shared = arguments[1] as c_int & libc::FUTEX_PRIVATE_FLAG == 0;
                Ok(with(|kernel| kernel.wake_futex(arguments[0], is_shared, u32::MAX, 1)))
            }
            (_, Role::Stranger) => abort("libc made an unknown system call at the start of a thread"),
        };
        *libc::__errno_location() = errno;
        registers[libc::REG_RAX] = result.unwrap_or_else(Error::register);
    }
}

fn refuse_thread() -> ! {
    if !is_inside() {
        abort("the allocator has started a thread within the simulated kernel");
    }
    give_up("started a thread without `pthread_create`, which is not simulated".into(), "use that function")
}

extern "C" fn on_fault(signal: c_int, info: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: the kernel has passed the pointers.
    if !unsafe { serve_fault(&info.cast::<[u64; 16]>().read(), registers(context)) } {
        pass_on(signal, info, context);
    }
}

/// Ends a copy at a bad address. Returns false for any other fault.
pub fn end_failed_copy(registers: &mut Registers) -> bool {
    real::after_failed_copy(registers[REG_RIP]).map(|next| registers[REG_RIP] = next).is_some()
}

/// Notes a store to a mapped file, serves the instructions `rdtsc` and `rdtscp`, and ends a copy at a bad address. Returns false for any
/// other fault. `info` is its `siginfo_t`.
pub fn serve_fault(info: &[u64; 16], registers: &mut Registers) -> bool {
    let (signal, code, address) = (info[0] as c_int, info[1] as c_int, info[2] as usize);
    let is_store = signal == libc::SIGSEGV && registers[libc::REG_ERR] & STORE != 0;
    if (is_store && mappings::is_followed(address, 1) && allow_store(address)) || end_failed_copy(registers) {
        return true;
    }
    let is_refused = signal == libc::SIGSEGV && code == SI_KERNEL;
    let Some(len) = is_refused.then(|| counter_read_len(registers[REG_RIP])).flatten() else { return false };
    let count = if role() == Role::Member && !is_in_kernel() { with(|kernel| kernel.count()) as usize } else { 0 };
    (registers[libc::REG_RAX], registers[libc::REG_RDX]) = (count & 0xffff_ffff, count >> 32);
    if len == 3 {
        registers[libc::REG_RCX] = 0;
    }
    registers[REG_RIP] += len;
    true
}

/// The length of the instruction at an address, if it is `rdtsc` or `rdtscp`.
pub fn counter_read_len(address: usize) -> Option<usize> {
    let mut instruction = [0u8; 3];
    // SAFETY: the array has this length.
    unsafe { stubs::read(instruction.as_mut_ptr() as usize, address, instruction.len()) };
    match instruction {
        [0x0f, 0x31, _] => Some(2),
        [0x0f, 0x01, 0xf9] => Some(3),
        _ => None,
    }
}

fn allow_store(address: usize) -> bool {
    if is_in_kernel() {
        return mappings::allow_store(address);
    }
    with(|kernel| {
        if mappings::is_crowded() {
            mappings::take_stores(kernel);
        }
        mappings::allow_store(address)
    })
}

/// The bit in the error code of a page fault that marks a store.
const STORE: usize = 2;

/// The code of a signal that an instruction has caused, and no address.
const SI_KERNEL: c_int = 0x80;

/// The signal of a fault that is ending the program; 0 for none.
static FATAL: AtomicI32 = AtomicI32::new(0);

/// Calls the handler of the program for a fault, or ends the program.
fn pass_on(signal: c_int, info: *mut siginfo_t, context: *mut c_void) {
    if !is_inside() {
        return die(signal);
    }
    let (mask, action) = with(|kernel| {
        (kernel.process.threads.own().mask, kernel.process.signals.force(signal, &mut kernel.process.threads))
    });
    if action.handler == libc::SIG_DFL {
        FATAL.store(signal, Ordering::Relaxed);
        end_with_backtrace(Output::Killed { signal });
    }
    // SAFETY: the program has registered this address as a handler.
    let handler = unsafe { std::mem::transmute::<usize, Handler>(action.handler) };
    handler(signal, info, context);
    with(|kernel| kernel.process.threads.own().mask = mask);
}

/// Ends the process by a real signal. The engine learns its number, and nothing else.
pub fn die(signal: c_int) {
    let default = [0usize; 4];
    // SAFETY: the action lives during the call, and the other arguments are numbers.
    unsafe {
        real::call(libc::SYS_rt_sigaction, [signal as usize, default.as_ptr() as usize, 0, 8, 0, 0]);
        real::call(libc::SYS_tkill, [real::call(libc::SYS_gettid, [0; 6]) as usize, signal as usize, 0, 0, 0, 0]);
    }
}
