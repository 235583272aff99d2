//! The connection to the runtime that `cargo squall --instrument` links into a program. Its probes are in each basic block, and before each
//! atomic operation.

use std::arch::{asm, global_asm};
use std::cell::Cell;
use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering};

use crate::linux::host::real;
use crate::schedule::{Frames, Point};

/// The blocks without a call after which the runtime reports a [loop](Point::Loop).
pub const SLICE_BLOCKS: u32 = 1_000_000;

/// The state that the runtime shares. `runtime.rs` of `cargo-squall` has the same.
#[repr(C)]
struct Runtime {
    /// The address of a [`Hook`].
    hook: AtomicUsize,
    /// The distance between an address in memory and the same one in the file of the program.
    bias: AtomicUsize,
    /// The blocks until the end of the time slice. At 0 the probes are off.
    left: AtomicU32,
}

/// Gets an index of [`POINTS`].
pub type Hook = extern "C" fn(usize);

pub const POINTS: [Point; 3] = [Point::Atomic, Point::Block, Point::Loop];

// Stable Rust has no other form for a weak symbol.
global_asm!(
    ".weak squall_runtime_v1",
    ".pushsection .data.rel.ro.squall_runtime, \"aw\"",
    ".balign 8",
    ".globl squall_runtime",
    ".hidden squall_runtime",
    "squall_runtime: .quad squall_runtime_v1",
    ".popsection",
);

unsafe extern "C" {
    safe static squall_runtime: Option<&'static Runtime>;
}

thread_local! {
    static IS_UNPROBED: Cell<bool> = const { Cell::new(false) };
}

/// Whether this program has probes.
pub fn is_instrumented() -> bool {
    squall_runtime.is_some()
}

/// Turns the probes on.
pub fn start(hook: Hook) {
    if let Some(runtime) = squall_runtime {
        runtime.hook.store(hook as usize, Ordering::Relaxed);
        runtime.left.store(SLICE_BLOCKS, Ordering::Relaxed);
    }
}

/// Begins a new time slice. Returns whether the probes are on.
#[inline]
pub fn refill() -> bool {
    let runtime = squall_runtime.filter(|runtime| runtime.hook.load(Ordering::Relaxed) != 0);
    runtime.map(|runtime| runtime.left.store(SLICE_BLOCKS, Ordering::Relaxed)).is_some()
}

/// Lets no probe switch away from this thread. A call uses the program's allocator, for example between the check of a futex and its wait.
pub struct Unprobed {
    before: bool,
}

impl Unprobed {
    #[inline]
    pub fn begin() -> Option<Unprobed> {
        is_instrumented().then(|| Unprobed { before: IS_UNPROBED.replace(true) })
    }

    pub fn is_active() -> bool {
        IS_UNPROBED.get()
    }
}

impl Drop for Unprobed {
    fn drop(&mut self) {
        IS_UNPROBED.set(self.before);
    }
}

/// Follows the frame pointers of the calling thread, as far as they stay within the program.
pub fn frames() -> Frames {
    let bias = squall_runtime.map_or(0, |runtime| runtime.bias.load(Ordering::Relaxed));
    let (mut frames, mut link) = (Frames::default(), [0_usize; 2]);
    // SAFETY: it only reads a register.
    unsafe { asm!("mov {}, rbp", out(reg) link[0], options(nomem, nostack, preserves_flags)) };
    for frame in &mut frames {
        // SAFETY: the destination has this size.
        let is_read = unsafe { real::copy(link.as_mut_ptr() as usize, link[0], size_of_val(&link)) };
        let Some(address) = u32::try_from(link[1].wrapping_sub(bias)).ok().filter(|_| is_read) else { break };
        *frame = address;
    }
    frames
}
