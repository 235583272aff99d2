//! The way from a trap of the guest to the kernel, and back.
//!
//! The real kernel reports a fault by a signal, and so each call that is not rewritten. The handler saves the registers, and leaves for the kernel stack of the
//! thread. It never returns, so other threads can run meanwhile, and the way back needs no real call.

use std::arch::naked_asm;
use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::mem::offset_of;
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering};

use libc::{REG_EFL, REG_RAX, REG_RIP, siginfo_t, ucontext_t};

use super::handlers::Handlers;
use super::space::{self, END};
use super::stepping::{self, Loop};
use super::{breakpoints, counters, delays, frames, residence, rewriting, vdso};
use crate::linux::calls::simulate_loaded;
use crate::linux::entry::traps;
use crate::linux::kernel::error::Error;
use crate::linux::kernel::identity::PROCESS_ID;
use crate::linux::node::{handle_signals, kill, questions, watched, with};
use crate::linux::platform::coroutines::{self, Delivery, Guest, Registers, VECTORS_LEN};
use crate::linux::platform::{mailbox, moves, signal_stack, stubs};

/// The number of the exception.
const PAGE_FAULT: usize = 14;

/// The length of the instruction `syscall`.
const CALL_LEN: usize = 2;

/// The flag with which the processor resumes a fault. It differs between a trap and a fault, and means nothing to a guest.
const RESUMES: usize = 1 << 16;

/// The position in the area of `xsave` at which Linux notes its length.
const SAVED_LEN: usize = 480;
/// The positions of the registers of x87 and SSE there.
const LEGACY_REGISTERS: Range<usize> = 32..416;

/// The `siginfo_t` of a rewritten call. Unlike that of a trap, it has no code.
const JUMPED: [u64; 16] = [libc::SIGSYS as u64, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];

/// The end of the stack for signals. It is free while a guest runs.
static STACK: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    /// The `siginfo_t` of the last fault.
    static FAULT: Cell<[u64; 16]> = const { Cell::new([0; 16]) };
}

/// Makes the caller the first thread of a guest, and begins to catch its calls and faults.
pub fn begin(guest: Guest) -> Result<(), Error> {
    coroutines::start(PROCESS_ID, guest, leave)?;
    STACK.store(signal_stack::top(), Ordering::Relaxed);
    moves::note_resident();

    traps::divert(END, on_trap)?;
    if with(|kernel| kernel.breakpoints.level) > 0 {
        questions::invite_watchdog();
    }
    Ok(())
}

/// Nothing before `interrupt` and after `continue_with` may use a thread-local. A compiler can move such an access within a function,
/// so the work is in another one.
extern "C" fn on_trap(signal: c_int, info: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: the real kernel has passed the pointers.
    let (registers, code) = unsafe { (traps::registers(context), (*info).si_code) };
    // The watchdog can strike anywhere in this program, even between two stacks. A single step can follow a rewritten call.
    if is_watchdog(signal, code) && registers[REG_RIP] >= END {
        registers[REG_EFL] &= !stepping::SINGLE_STEP;
        return;
    }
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
    let (registers, mut details) = unsafe { (traps::registers(context), info.cast::<[u64; 16]>().read()) };
    if is_watchdog(signal, details[1] as c_int) {
        // SAFETY: as above.
        let vectors = unsafe { &vectors(context)[LEGACY_REGISTERS] };
        let Some(Loop { head, body, is_periodic }) =
            stepping::step(details[1] as c_int == libc::SI_TKILL, registers, vectors)
        else {
            return;
        };
        details[1..5].copy_from_slice(&[libc::TRAP_TRACE as u64, head as u64, body.into(), is_periodic.into()]);
    }
    let serve = if mailbox::is_stub() {
        |_: &_, at: &mut _| traps::end_failed_copy(at)
    } else if fs.is_some() {
        serve_unnoticed
    } else {
        traps::serve_fault
    };
    if signal != libc::SIGSYS && serve(&details, registers) {
        return;
    }
    let Some(fs) = fs else {
        return if signal == libc::SIGSYS { traps::on_call(signal, info, context) } else { traps::die(signal) };
    };
    let registers = *registers;
    // SAFETY: as above.
    let vectors = unsafe { vectors(context) };
    suspend(details, fs, |guest| {
        guest.registers = registers;
        guest.vectors.0[..vectors.len()].copy_from_slice(vectors);
    })
}

/// # Safety
/// The pointer must be that of a signal handler.
unsafe fn vectors<'a>(context: *mut c_void) -> &'a [u8] {
    // SAFETY: Linux has noted the length of the area that it saved.
    unsafe {
        let vectors = (*context.cast::<ucontext_t>()).uc_mcontext.fpregs.cast::<u8>();
        std::slice::from_raw_parts(vectors, (vectors.add(SAVED_LEN).cast::<u32>().read() as usize).min(VECTORS_LEN))
    }
}

fn is_watchdog(signal: c_int, code: c_int) -> bool {
    signal == libc::SIGTRAP && matches!(code, libc::SI_TKILL | libc::TRAP_TRACE)
}

/// Whether the processor has refused an instruction, as it does a breakpoint.
fn is_refusal(info: &[u64; 16]) -> bool {
    (info[0] as c_int, info[1] as c_int) == (libc::SIGSEGV, libc::SI_KERNEL)
}

/// Serves a fault of the guest that does not concern its kernel. Returns false for any other one.
fn serve_unnoticed(info: &[u64; 16], registers: &mut Registers) -> bool {
    if is_watchdog(info[0] as c_int, info[1] as c_int) {
        let found = Loop { head: info[2] as usize, body: info[3] as u32, is_periodic: info[4] != 0 };
        breakpoints::report_loop(found, vdso::is_measuring());
        return true;
    }
    if !is_refusal(info) {
        return traps::serve_fault(info, registers);
    }
    breakpoints::serve(registers) || (counters::allow_read() && traps::serve_fault(info, registers))
}

/// The target of a [rewritten](rewriting) call. It saves the registers as a trap would show them, and never uses the guest's stack.
#[unsafe(naked)]
unsafe extern "C" fn on_jump() -> ! {
    naked_asm!(
        "mov r11, [rip + {guest}@GOTPCREL]; mov r11, [r11]; lea r11, [r11 + {registers}]",
        "mov [r11], r8; mov [r11 + 8], r9; mov [r11 + 16], r10",
        "mov [r11 + 32], r12; mov [r11 + 40], r13; mov [r11 + 48], r14; mov [r11 + 56], r15",
        "mov [r11 + 64], rdi; mov [r11 + 72], rsi; mov [r11 + 80], rbp; mov [r11 + 88], rbx; mov [r11 + 96], rdx",
        "mov [r11 + 104], rax; mov [r11 + 112], rcx; mov [r11 + 120], rsp; mov [r11 + 128], rcx",
        "mov rax, [rip + {stack}@GOTPCREL]; mov rsp, [rax]",
        "pushfq; pop rax; mov [r11 + 136], rax; mov [r11 + 24], rax; cld",
        "mov eax, {features}; xor edx, edx; xsave64 [r11 + {vectors} - {registers}]",
        // Linux always marks x87 and SSE as saved. The processor's own marks depend on real context switches.
        "or byte ptr [r11 + {vectors} + {header} - {registers}], 3",
        "push 0; jmp {next}",
        guest = sym coroutines::RESUMED,
        stack = sym STACK,
        next = sym after_jump,
        registers = const offset_of!(Guest, registers),
        vectors = const offset_of!(Guest, vectors),
        header = const coroutines::HEADER,
        features = const coroutines::FEATURES,
    )
}

/// Like [`on_trap`], it may use no thread-local.
extern "C" fn after_jump() -> ! {
    suspend(JUMPED, coroutines::interrupt().expect("only a guest has rewritten calls"), |_| ())
}

/// Stores the state of the running guest, and goes on in the kernel.
#[inline(never)]
fn suspend(info: [u64; 16], fs: usize, save_registers: impl FnOnce(&mut Guest)) -> ! {
    let save = |guest: &mut Guest| {
        save_registers(guest);
        (guest.fs, guest.gs) = (fs, coroutines::read_gs());
        guest.registers[REG_EFL] &= !(RESUMES | stepping::SINGLE_STEP);
        guest.vectors.repair();
        if info[0] as c_int == libc::SIGSYS {
            // These describe the last real fault, which can be one of the kernel.
            for register in [libc::REG_ERR, libc::REG_TRAPNO, libc::REG_CR2] {
                guest.registers[register] = 0;
            }
        } else if guest.registers[libc::REG_TRAPNO] != PAGE_FAULT {
            // It is left from an earlier one, perhaps of another guest.
            guest.registers[libc::REG_CR2] = 0;
        }
    };
    if mailbox::is_stub() {
        mailbox::report(info, save);
    }
    coroutines::own(save);
    enter(info)
}

/// Goes on in the kernel, after the call or fault with this `siginfo_t`.
fn enter(info: [u64; 16]) -> ! {
    vdso::charge();
    if info[0] as c_int != libc::SIGSYS {
        FAULT.set(info);
        coroutines::enter(on_fault);
    }
    coroutines::enter(if info[1] == JUMPED[1] { on_call } else { on_trapped_call })
}

extern "C" fn on_trapped_call() -> ! {
    let (number, behind) = coroutines::own(|guest| (guest.registers[REG_RAX], guest.registers[REG_RIP]));
    rewriting::sample(number, behind, on_jump as *const () as usize);
    on_call()
}

extern "C" fn on_call() -> ! {
    let (number, arguments) = coroutines::own(|guest| guest.registers.call());
    // SAFETY: the guest allows what its call does on Linux. This is no sandbox: it could write anywhere by itself.
    let call = || unsafe { simulate_loaded(&Handlers { leave }, number, arguments) };
    let result = counters::around_call(number, || delays::around_call(number, call));
    coroutines::own(|guest| match result {
        Err(Error::Restart) => guest.registers[REG_RIP] -= CALL_LEN,
        result => guest.registers[REG_RAX] = result.unwrap_or_else(Error::register),
    });
    residence::count_call();
    leave()
}

extern "C" fn on_fault() -> ! {
    let info = FAULT.get();
    let signal = info[0] as c_int;
    if (is_refusal(&info) && breakpoints::give_way())
        || (signal == libc::SIGSEGV && space::grow_stack(info[2] as usize))
    {
        leave();
    }
    coroutines::own(|guest| counters::locate_fault(&mut guest.registers));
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
pub extern "C" fn leave() -> ! {
    handle_signals();
    coroutines::own(frames::push_all).unwrap_or_else(|_| kill(libc::SIGSEGV));
    resume()
}

pub fn resume() -> ! {
    vdso::publish();
    counters::refill();
    breakpoints::rearm();
    let Some(stub) = stubs::selected() else { coroutines::resume() };
    loop {
        let info = watched(stub, || coroutines::own(stubs::run));
        if info[0] as c_int == libc::SIGSYS || !coroutines::own(|it| serve_unnoticed(&info, &mut it.registers)) {
            enter(info);
        }
    }
}
