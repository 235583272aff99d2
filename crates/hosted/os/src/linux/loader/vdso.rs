//! The guest's vDSO, which reads the clocks without a trap. Half of all calls of etcd and of Redis are such reads.
//!
//! The kernel leaves the time in a page whenever the guest goes on. The guest counts its reads there, and the kernel charges them at the
//! next trap.

use std::arch::global_asm;
use std::sync::atomic::{AtomicU64, Ordering};

use super::space::{self, PAGE_LEN, WRITABLE, pointer};
use crate::linux::kernel::base::SECOND_NS;
use crate::linux::kernel::error::Error;
use crate::linux::kernel::identity::UPTIME_NS;
use crate::linux::kernel::mm::Backing;
use crate::linux::node::with;
use crate::linux::platform::mappings::CLOCKS;

/// The page of the library.
const START: usize = space::VDSO;

/// The time of a read.
const READ_NS: u64 = 100;

/// After so many reads without a trap, each one takes the longer time. It stands for the code in between, which takes none:
///
/// 1. .NET measures a loop by two reads, and doubles its rounds until they take a microsecond.
/// 2. With [`READ_NS`] alone, they never would.
const FAST_READS_MAX: u64 = 16;
const SLOW_READ_NS: u64 = 2_000;

/// So many reads without a trap suggest that the guest measures its own speed.
const MEASURING_READS_MIN: u64 = 4;

/// The next read traps, so that a loop on the clock gives way.
const READS_MAX: u64 = 63;

/// The distance between two of the four functions.
const FUNCTION_LEN: usize = 128;
const CODE_LEN: usize = 4 * FUNCTION_LEN;

#[repr(C)]
struct Clocks {
    reads: AtomicU64,
    /// By the id of the clock: `CLOCK_REALTIME` and `CLOCK_MONOTONIC`.
    times_ns: [AtomicU64; 2],
}

// The functions, as data. The first one is `clock_gettime` for the two common clocks.
global_asm!(
    ".pushsection .rodata",
    ".globl squall_clock_gettime",
    ".hidden squall_clock_gettime",
    "squall_clock_gettime:",
    "3: movabs r8, {clocks}",
    "mov edi, edi",
    "cmp edi, 1; ja 2f",
    "cmp qword ptr [r8], {reads_max}; jae 2f",
    "inc qword ptr [r8]",
    "mov rcx, [r8]; imul rax, rcx, {read_ns}",
    "sub rcx, {fast_reads_max}; jbe 5f",
    "imul rcx, rcx, {slowdown_ns}; add rax, rcx",
    "5:",
    "add rax, [r8 + 8 + 8 * rdi]",
    "xor edx, edx; mov ecx, {second_ns}; div rcx",
    "mov [rsi], rax; mov [rsi + 8], rdx",
    "xor eax, eax; ret",
    "2: mov eax, {call}; syscall; ret",
    ".org squall_clock_gettime + {len}",
    // `clock_gettime`. Of the clocks from 4 to 7, only 5 is a wall clock.
    "lea eax, [rdi - 4]; cmp eax, 3; ja 3b",
    "xor edi, edi; cmp eax, 1; setne dil; jmp 3b",
    ".org squall_clock_gettime + 2 * {len}",
    // `gettimeofday`.
    "test rsi, rsi; jnz 2f; test rdi, rdi; jz 2f",
    "movabs r8, {clocks}; cmp qword ptr [r8], {reads_max}; jae 2f",
    "xchg rsi, rdi; call 3b",
    "xchg eax, edx; mov ecx, 1000; div ecx; mov [rsi + 8], rax",
    "xor eax, eax; ret",
    "2: mov eax, {gettimeofday}; syscall; ret",
    ".org squall_clock_gettime + 3 * {len}",
    // `time`.
    "movabs r8, {clocks}; cmp qword ptr [r8], {reads_max}; jae 2f",
    "push rdi; sub rsp, 16; mov rsi, rsp; xor edi, edi; call 3b; pop rax; pop rdi; pop rdi",
    "test rdi, rdi; jz 4f; mov [rdi], rax",
    "4: ret",
    "2: mov eax, {time}; syscall; ret",
    ".org squall_clock_gettime + 4 * {len}",
    ".popsection",
    clocks = const CLOCKS,
    reads_max = const READS_MAX,
    read_ns = const READ_NS,
    fast_reads_max = const FAST_READS_MAX,
    slowdown_ns = const SLOW_READ_NS - READ_NS,
    second_ns = const SECOND_NS,
    call = const libc::SYS_clock_gettime,
    gettimeofday = const libc::SYS_gettimeofday,
    time = const libc::SYS_time,
    len = const FUNCTION_LEN,
);

unsafe extern "C" {
    #[link_name = "squall_clock_gettime"]
    safe static CODE: [u8; CODE_LEN];
}

/// Maps both pages, once. All processes of the node inherit them, and share that of the clocks.
pub fn map() -> Result<(), Error> {
    let shared = libc::MAP_SHARED | libc::MAP_ANONYMOUS | libc::MAP_FIXED;
    space::map([CLOCKS, PAGE_LEN, WRITABLE as usize, shared as usize, usize::MAX, 0])?;
    space::clear(START..CLOCKS, WRITABLE, Backing::Vdso)?;
    pointer(START).write_bytes(&library())?;
    space::change(libc::SYS_mprotect, [START, PAGE_LEN, (libc::PROT_READ | libc::PROT_EXEC) as usize, 0, 0, 0])
        .map(drop)
}

/// Lets the time of the guest's reads pass.
pub fn charge() {
    let reads = clocks().reads.swap(0, Ordering::Relaxed).min(READS_MAX);
    if reads > 0 {
        let slow = reads.saturating_sub(FAST_READS_MAX);
        with(|kernel| kernel.spend((reads - slow) * READ_NS + slow * SLOW_READ_NS));
    }
}

/// Whether the running code may wait for the clock, and not for another thread.
pub fn is_measuring() -> bool {
    clocks().reads.load(Ordering::Relaxed) >= MEASURING_READS_MIN
}

/// Shows the guest the current time.
pub fn publish() {
    let time = with(|kernel| kernel.machine.base.time);
    let [wall, monotonic] = &clocks().times_ns;
    wall.store(time.wall_ns, Ordering::Relaxed);
    monotonic.store(UPTIME_NS + time.monotonic_ns, Ordering::Relaxed);
}

fn clocks() -> &'static Clocks {
    // SAFETY: `map` has run before the guest, and any bytes are valid. A guest that unmaps the page dies of the fault.
    unsafe { &*(CLOCKS as *const Clocks) }
}

/// Returns a shared object. It has one segment, because glibc ignores a vDSO with two. Its dynamic section is read-only,
/// because glibc would relocate it, and Go then crashes.
fn library() -> Vec<u8> {
    const NAMES: &[u8] = b"\0linux-vdso.so.1\0__vdso_clock_gettime\0LINUX_2.6\0__vdso_gettimeofday\0__vdso_time\0";
    // The position of each name, and the number of its function.
    let functions: [(u64, u64); 3] = [(17, 1), (48, 2), (68, 3)];
    let [segments, dynamic, hash, versions, version, names, code, symbols] = [64, 176, 336, 368, 376, 432, 512, 1_024];
    let (count, symbol_len) = (functions.len() as u32, 24);
    let end = symbols + u64::from(count + 1) * symbol_len;
    // A global function in section 1.
    let symbol = |(name, number): &(u64, u64)| {
        [name | 0x12 << 32 | 1 << 48, code + number * FUNCTION_LEN as u64, FUNCTION_LEN as u64]
    };
    let halves = |low: u32, high: u32| u64::from(low) | u64::from(high) << 32;
    let quarters = |parts: [u16; 4]| parts.into_iter().rev().fold(0, |word, part| word << 16 | u64::from(part));
    let ident = u64::from_le_bytes(*b"\x7fELF\x02\x01\x01\0");
    let version_len = 28;
    let definition = |flags: u16, index: u16, hash: u32, name: u32, next: u32| {
        [quarters([1, flags, index, 1]), halves(hash, 20), halves(next, name)]
    };
    let parts: [(u64, &[u64]); 11] = [
        (0, &[ident, 0, quarters([libc::ET_DYN, libc::EM_X86_64, 1, 0]), 0, segments, 0]),
        // No flags; the lengths of this header and of a segment's; two segments.
        (48, &[quarters([0, 0, 64, 56]), 2]),
        (segments, &[halves(libc::PT_LOAD, libc::PF_R | libc::PF_X), 0, 0, 0, end, end, PAGE_LEN as u64]),
        (segments + 56, &[halves(libc::PT_DYNAMIC, libc::PF_R), dynamic, dynamic, dynamic, 160, 160, 8]),
        // DT_HASH, DT_STRTAB, DT_SYMTAB, DT_STRSZ, DT_SYMENT and DT_SONAME.
        (dynamic, &[4, hash, 5, names, 6, symbols, 10, NAMES.len() as u64, 11, symbol_len, 14, 1]),
        // DT_VERSYM, DT_VERDEF and DT_VERDEFNUM. Go crashes without versions.
        (dynamic + 96, &[0x6fff_fff0, versions, 0x6fff_fffc, version, 0x6fff_fffd, 2]),
        (versions, &[quarters([0, 2, 2, 2])]),
        // The first version is the library itself, with `VER_FLG_BASE`. Abseil aborts at an index above their number.
        (version, &definition(1, 1, 0xdee_bfa1, 1, version_len)),
        (version + u64::from(version_len), &definition(0, 2, 0x3ae_75f6, 38, 0)),
        (symbols + symbol_len, &Vec::from_iter(functions.iter().flat_map(symbol))),
        // One bucket, whose chain leads from the last symbol to the first.
        (hash, &[halves(1, count + 1), halves(count, 0), halves(0, 1), 2]),
    ];
    let mut bytes = vec![0; end as usize];
    let mut put = |at: u64, part: &[u8]| bytes[at as usize..][..part.len()].copy_from_slice(part);
    for (at, words) in parts {
        put(at, &words.iter().flat_map(|word| word.to_le_bytes()).collect::<Vec<u8>>());
    }
    put(names, NAMES);
    put(code, &CODE);
    bytes
}
