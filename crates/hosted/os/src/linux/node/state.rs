//! The process of a node: its kernel, its memory for the engine, and the role of each thread.

use std::cell::{Cell, UnsafeCell};
use std::sync::atomic::{AtomicBool, AtomicPtr, Ordering, compiler_fence};
use std::time::Duration;

use crate::linux::host::memory::Place;
use crate::linux::host::real;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::error::Error;
use crate::linux::platform::{mappings, platform};
use crate::message::Output;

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

pub fn place() -> &'static Place {
    // SAFETY: only `move_to` sets it.
    unsafe { PLACE.load(Ordering::Relaxed).as_ref() }.expect("a process has a place before it runs")
}

pub fn move_to(place: &'static Place) {
    PLACE.store(std::ptr::from_ref(place).cast_mut(), Ordering::Relaxed);
}

/// Gives this process its kernel.
///
/// # Safety
/// No other thread may exist.
pub unsafe fn install(kernel: Kernel) {
    // SAFETY: the caller vouches that nobody else uses it.
    unsafe { *KERNEL.kernel.get() = Some(kernel) };
}

pub fn set_role(role: Role) {
    ROLE.set(role);
}

pub fn role() -> Role {
    ROLE.get()
}

/// Whether this is a thread of a linked program, outside of its kernel. The kernel allocates memory, and an allocator may read a clock.
#[inline]
pub fn is_inside() -> bool {
    role() == Role::Member && !is_in_kernel() && platform().shares_runtime()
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
    let line = format!("sim: {message}\n");
    // SAFETY: the line lives during the call, and the process ends.
    unsafe {
        real::call(libc::SYS_write, [2, line.as_ptr() as usize, line.len(), 0, 0, 0]);
        real::call(libc::SYS_exit_group, [70, 0, 0, 0, 0, 0]);
    }
    unreachable!("the process has ended")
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

/// Whether the faults had ended at the start of this step.
pub fn is_healed() -> bool {
    with(|kernel| kernel.is_healed)
}

/// Whether a fault of the disk has failed or shortened a call of this process.
pub fn has_disk_error() -> bool {
    with(|kernel| kernel.machine.files.has_failed)
}

/// Calls a function, and returns a copy of the text that it has printed. Other threads can print at the same time.
pub fn printed_by<T>(function: impl FnOnce() -> T) -> (T, String) {
    with(|kernel| kernel.copied = Some((kernel.process.threads.running(), Vec::new())));
    let result = function();
    let (_, text) = with(|kernel| kernel.copied.take()).unwrap_or_default();
    (result, String::from_utf8_lossy(&text).into_owned())
}

/// Whether an executable has replaced the linked program.
pub fn is_executable() -> bool {
    with(|kernel| kernel.process.command.is_some())
}

/// Lists a feature that the model lacks in the report. Returns the error.
pub fn lack(feature: &str, error: Error) -> Error {
    with(|kernel| kernel.machine.base.lack(feature, error))
}
