//! The way from a trap of the guest to the kernel, and back.
//!
//! The real kernel reports each call and each fault by a signal. Its handler saves the registers, and leaves for the kernel stack of the
//! thread. It never returns, so other threads can run meanwhile, and the way back needs no real call.

use std::cell::Cell;
use std::ffi::{c_int, c_long, c_void};
use std::io;

use libc::{REG_EFL, REG_RAX, REG_RIP, siginfo_t, ucontext_t};

use super::space::{self, END};
use super::{frames, threads, vdso};
use crate::linux::calls::{MAP_CHANGES, RESTART, simulate};
use crate::linux::coroutines::{self, Delivery, Guest, Registers, VECTORS_LEN};
use crate::linux::kernel::base::Errno;
use crate::linux::kernel::invented::PROCESS_ID;
use crate::linux::process::{end_with_backtrace, handle_signals, with};
use crate::linux::{real, traps};
use crate::message::Output;

/// The most private writable memory of a guest and its kernel together. Beyond it, `mmap` and `brk` fail.
const MEMORY_MAX: u64 = 4 << 30;

/// The length of the instruction `syscall`.
const CALL_LEN: usize = 2;

/// The flag with which the processor resumes a fault. It differs between a trap and a fault, and means nothing to a guest.
const RESUMES: usize = 1 << 16;

/// The position in the area of `xsave` at which Linux notes its length.
const SAVED_LEN: usize = 480;

thread_local! {
    /// The `siginfo_t` of the last fault.
    static FAULT: Cell<[u64; 16]> = const { Cell::new([0; 16]) };
}

/// Makes the caller the first thread of a guest, and begins to catch its calls and faults.
pub fn begin(guest: Guest) -> io::Result<()> {
    coroutines::start(PROCESS_ID, guest, leave).map_err(io::Error::from_raw_os_error)?;
    // SAFETY: the limit lives during the call.
    unsafe {
        real::call(libc::SYS_setrlimit, [libc::RLIMIT_DATA as usize, [MEMORY_MAX; 2].as_ptr() as usize, 0, 0, 0, 0])
    };
    traps::divert(END, on_trap).map_err(io::Error::from_raw_os_error)
}

/// Nothing before `interrupt` and after `continue_with` may use a thread-local. A compiler can move such an access within a function,
/// so the work is in another one.
extern "C" fn on_trap(signal: c_int, info: *mut siginfo_t, context: *mut c_void) {
    let fs = coroutines::interrupt();
    // SAFETY: the real kernel has passed the pointers, and the handler returns right after the last call.
    unsafe {
        serve_trap(signal, info, context, fs);
        if let Some(fs) = fs {
            coroutines::continue_with(fs);
        }
    }
}

/// Returns if the interrupted code can go on at once. `fs` is none if that code is the kernel itself.
///
/// # Safety
/// The pointers must be those of a signal handler.
#[inline(never)]
unsafe fn serve_trap(signal: c_int, info: *mut siginfo_t, context: *mut c_void, fs: Option<usize>) {
    // SAFETY: the caller vouches for the pointers.
    if signal != libc::SIGSYS && unsafe { traps::serve_fault(signal, info, context) } {
        return;
    }
    let Some(fs) = fs else {
        return if signal == libc::SIGSYS { traps::on_call(signal, info, context) } else { traps::die(signal) };
    };
    // SAFETY: as above. Linux has noted the length of the area that it saved.
    let (registers, vectors, info) = unsafe {
        let saved = &(*context.cast::<ucontext_t>()).uc_mcontext;
        let vectors = saved.fpregs.cast::<u8>();
        let len = vectors.add(SAVED_LEN).cast::<u32>().read() as usize;
        (saved.gregs, std::slice::from_raw_parts(vectors, len.min(VECTORS_LEN)), info.cast::<[u64; 16]>().read())
    };
    coroutines::own(|guest| {
        (guest.registers, guest.fs) = (Registers(registers.map(|value| value as usize)), fs);
        guest.registers[REG_EFL] &= !RESUMES;
        guest.vectors.0[..vectors.len()].copy_from_slice(vectors);
        guest.vectors.repair();
        if signal == libc::SIGSYS {
            // These describe the last real fault, which can be one of the kernel.
            [libc::REG_ERR, libc::REG_TRAPNO, libc::REG_CR2]
                .into_iter()
                .for_each(|register| guest.registers[register] = 0);
        }
    });
    FAULT.set(info);
    vdso::charge();
    coroutines::enter(if signal == libc::SIGSYS { on_call } else { on_fault })
}

extern "C" fn on_call() -> ! {
    let registers = coroutines::own(|guest| guest.registers);
    let arguments = [libc::REG_RDI, libc::REG_RSI, libc::REG_RDX, libc::REG_R10, libc::REG_R8, libc::REG_R9];
    let number = registers[REG_RAX] as c_long;
    if number == libc::SYS_rt_sigreturn {
        frames::pop().unwrap_or_else(|_| kill(libc::SIGSEGV));
    } else {
        let result = call(number, arguments.map(|register| registers[register]));
        coroutines::own(|guest| match result {
            Err(RESTART) => guest.registers[REG_RIP] -= CALL_LEN,
            result => guest.registers[REG_RAX] = result.unwrap_or_else(|error| -error as isize as usize),
        });
    }
    leave()
}

/// Answers the calls that the real kernel answers for a linked program, and passes all others to the model.
fn call(number: c_long, arguments: [usize; 6]) -> Result<usize, Errno> {
    let [first, second, ..] = arguments;
    match number {
        libc::SYS_mmap => space::map(arguments),
        _ if MAP_CHANGES.contains(&number) => space::change(number, arguments),
        libc::SYS_brk => Ok(space::move_break(first)),
        libc::SYS_clone if first as c_int & threads::SHARES_ALL == threads::SHARES_ALL => {
            threads::start(arguments, leave)
        }
        libc::SYS_exit => threads::end(first),
        libc::SYS_set_tid_address => Ok(threads::clear_at_end(first)),
        libc::SYS_arch_prctl => threads::control(first, second),
        libc::SYS_sigaltstack => frames::change_signal_stack(first, second),
        // Each thread of glibc tries these, and does without them.
        libc::SYS_clone3 | libc::SYS_rseq | libc::SYS_set_robust_list | libc::SYS_membarrier => Err(libc::ENOSYS),
        // SAFETY: the guest allows what its call does on Linux. This is no sandbox: it could write anywhere by itself.
        _ => unsafe { simulate(number, arguments) },
    }
}

extern "C" fn on_fault() -> ! {
    let info = FAULT.get();
    let signal = info[0] as c_int;
    let (mask, action) = with(|kernel| {
        (kernel.process.threads.own().mask, kernel.process.signals.force(signal, &mut kernel.process.threads))
    });
    if action.handler == libc::SIG_DFL {
        kill(signal);
    }
    coroutines::own(|guest| guest.due.push(Delivery { info, action, mask }));
    leave()
}

/// Returns to the guest, or to its handlers if signals are due.
extern "C" fn leave() -> ! {
    handle_signals();
    coroutines::own(frames::push_all).unwrap_or_else(|_| kill(libc::SIGSEGV));
    resume()
}

pub fn resume() -> ! {
    vdso::publish();
    coroutines::resume()
}

fn kill(signal: c_int) -> ! {
    end_with_backtrace(Output::Killed { signal })
}
