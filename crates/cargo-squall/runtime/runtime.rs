//! The functions that instrumented code calls. `cargo squall --instrument` compiles this file, and links it into each program.
//!
//! The names are those of LLVM's SanitizerCoverage and ThreadSanitizer. It uses no library but libc, so it cannot call a probe.

#![no_std]
#![expect(clippy::missing_safety_doc, reason = "only code that LLVM has generated calls these functions")]

use core::ffi::{c_char, c_int};
use core::sync::atomic::Ordering::{Relaxed, SeqCst};
use core::sync::atomic::{AtomicPtr, AtomicU8, AtomicU16, AtomicU32, AtomicU64, AtomicUsize, fence};

/// The state for the simulated kernel. `probes.rs` of `squall-os` has the same, and a change needs a new name.
#[repr(C)]
pub struct Runtime {
    hook: AtomicUsize,
    bias: AtomicUsize,
    left: AtomicU32,
}

#[unsafe(export_name = "squall_runtime_v1")]
pub static RUNTIME: Runtime = Runtime { hook: AtomicUsize::new(0), bias: AtomicUsize::new(0), left: AtomicU32::new(0) };

/// The arguments of the hook.
const ATOMIC: usize = 0;
const BLOCK: usize = 1;
const LOOP: usize = 2;

/// A block is seldom for so many runs in a node.
const SELDOM: u32 = 4;

/// The counter of the first block. It is 0 until the block runs, and only a node counts beyond 1.
static GUARDS: AtomicPtr<AtomicU32> = AtomicPtr::new(core::ptr::null_mut());

/// The file of `--coverage`. All processes share it, so a crash loses nothing.
static BLOCKS: AtomicPtr<Block> = AtomicPtr::new(core::ptr::null_mut());

/// Its address lies between those of an executable and those of a node. Elsewhere it would shift later maps, and change the run.
const BLOCKS_ADDRESS: usize = 0x5100_0000_0000;

#[repr(C)]
struct Block {
    address: AtomicU32,
    has_run: AtomicU32,
}

unsafe extern "C" {
    /// The ELF header of this program or library.
    static __ehdr_start: [u16; 9];
    fn getenv(name: *const c_char) -> *const c_char;
    fn open(path: *const c_char, flags: c_int, ...) -> c_int;
    fn lseek(file: c_int, offset: isize, whence: c_int) -> isize;
    fn mmap(address: usize, len: usize, access: c_int, flags: c_int, file: c_int, offset: isize) -> isize;
    fn close(file: c_int) -> c_int;
}

#[unsafe(no_mangle)]
pub extern "C" fn __sanitizer_cov_trace_pc_guard_init(first: *mut AtomicU32, _: *mut AtomicU32) {
    GUARDS.store(first, Relaxed);
}

/// Each entry has the address of a block, and flags.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn __sanitizer_cov_pcs_init(first: *const [usize; 2], end: *const [usize; 2]) {
    const ET_DYN: u16 = 3;
    const O_RDWR: c_int = 2;
    const SEEK_END: c_int = 2;
    const PROT_READ_WRITE: c_int = 3;
    const MAP_SHARED: c_int = 1;
    // SAFETY: the linker has placed the header and the table, and the map has an entry for each one of the table.
    unsafe {
        let bias = if __ehdr_start[8] == ET_DYN { &raw const __ehdr_start as usize } else { 0 };
        RUNTIME.bias.store(bias, Relaxed);
        let path = getenv(c"SQUALL_BLOCKS".as_ptr());
        if path.is_null() || !BLOCKS.load(Relaxed).is_null() {
            return;
        }
        let (file, count) = (open(path, O_RDWR), end.offset_from_unsigned(first));
        let len = count * size_of::<Block>();
        // Another program that the test starts has another length.
        let is_own = lseek(file, 0, SEEK_END) == len as isize;
        let blocks = if is_own { mmap(BLOCKS_ADDRESS, len, PROT_READ_WRITE, MAP_SHARED, file, 0) } else { -1 };
        close(file);
        if blocks != -1 {
            let blocks = blocks as *mut Block;
            (0..count)
                .for_each(|at| (*blocks.add(at)).address.store((*first.add(at))[0].wrapping_sub(bias) as u32, Relaxed));
            BLOCKS.store(blocks, Relaxed);
        }
    }
}

#[unsafe(no_mangle)]
pub extern "C" fn __sanitizer_cov_trace_pc_guard(guard: &AtomicU32) {
    match (guard.load(Relaxed), RUNTIME.left.load(Relaxed)) {
        // The threads of a campaign only read, so they do not fight for a line of the cache.
        (1.., 0) => {}
        (runs, left @ 2..) if runs > SELDOM => RUNTIME.left.store(left - 1, Relaxed),
        (runs, left) => at_rare_block(guard, runs, left),
    }
}

#[cold]
#[inline(never)]
fn at_rare_block(guard: &AtomicU32, runs: u32, left: u32) {
    let blocks = BLOCKS.load(Relaxed);
    if runs == 0 && !blocks.is_null() {
        // SAFETY: both tables have an entry for each block.
        unsafe {
            (*blocks.offset(core::ptr::from_ref(guard).offset_from(GUARDS.load(Relaxed)))).has_run.store(1, Relaxed)
        };
    }
    if left == 0 {
        guard.store(1, Relaxed);
    } else if runs <= SELDOM {
        // Whether the block has run before the node began must not matter.
        guard.store(runs.max(1) + 1, Relaxed);
        report(BLOCK);
    } else {
        report(LOOP);
    }
}

#[inline]
fn report(point: usize) {
    // SAFETY: the kernel has stored the address of such a function, unless it is 0.
    let hook = unsafe { core::mem::transmute::<usize, Option<extern "C" fn(usize)>>(RUNTIME.hook.load(Relaxed)) };
    if let Some(hook) = hook {
        hook(point);
    }
}

/// Defines the atomic operations for one size. The strongest ordering is valid in place of each other one.
macro_rules! atomics {
    ($bits:literal, $atomic:ty, $value:ty) => {
        atomics!($bits, "load", fn(cell: &$atomic) -> $value { cell.load(SeqCst) });
        atomics!($bits, "store", fn(cell: &$atomic, value: $value) -> () { cell.store(value, SeqCst) });
        atomics!($bits, "exchange", fn(cell: &$atomic, value: $value) -> $value { cell.swap(value, SeqCst) });
        atomics!($bits, "compare_exchange_val", fn(cell: &$atomic, old: $value, new: $value) -> $value {
            cell.compare_exchange(old, new, SeqCst, SeqCst).unwrap_or_else(|found| found)
        });
        atomics!($bits, $atomic, $value, fetch_add fetch_sub fetch_and fetch_or fetch_xor fetch_nand);
    };
    ($bits:literal, $atomic:ty, $value:ty, $($method:ident)*) => {$(
        atomics!($bits, stringify!($method), fn(cell: &$atomic, value: $value) -> $value { cell.$method(value, SeqCst) });
    )*};
    ($bits:literal, $name:expr, fn($($argument:ident: $type:ty),*) -> $result:ty $body:block) => {
        const _: () = {
            #[unsafe(export_name = concat!("__tsan_atomic", $bits, "_", $name))]
            extern "C" fn operation($($argument: $type),*) -> $result {
                report(ATOMIC);
                $body
            }
        };
    };
}

atomics!(8, AtomicU8, u8);
atomics!(16, AtomicU16, u16);
atomics!(32, AtomicU32, u32);
atomics!(64, AtomicU64, u64);

#[unsafe(no_mangle)]
pub extern "C" fn __tsan_atomic_thread_fence() {
    fence(SeqCst);
}

/// The call itself keeps the compiler from moving accesses across it.
#[unsafe(no_mangle)]
pub extern "C" fn __tsan_atomic_signal_fence() {}
