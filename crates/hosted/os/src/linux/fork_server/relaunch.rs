//! Starts a copy of the test a second time, within its process and at fixed addresses. Programs hash addresses, and Docker forbids the
//! call `personality`, which would turn off their randomisation.
//!
//! The first constructor maps the executable, its dynamic linker and a stack below [`FIXED_END`], and reserves each free page above.
//! Linux places a map at the highest free addresses, so all later ones repeat.

use std::arch::global_asm;
use std::ffi::{CStr, c_char, c_int, c_long};
use std::fs::{self, File};
use std::io;
use std::os::fd::IntoRawFd;
use std::os::unix::fs::FileExt;

use libc::{MAP_ANONYMOUS, MAP_FIXED, MAP_PRIVATE, PROT_NONE, PROT_READ, PROT_WRITE};

use crate::linux::host::{limits, real};
use crate::linux::kernel::error::EIO;
use crate::linux::kernel::mm::PAGE_LEN;
use crate::linux::loader::elf::{Elf, Segment};
use crate::linux::loader::stack::Stack;
use crate::linux::node::abort;
use crate::linux::node::startup::{self, FIXED_END, STACK_LEN_MAX};

const LINKER: usize = FIXED_END - (2 << 30);
const EXECUTABLE: usize = FIXED_END - (16 << 30);

/// A call with its arguments, and its number last.
type Call = [usize; 7];

// `squall_relaunch(calls, end, stack, entry)` makes the calls, and enters the new program. They remove the heap, and can replace this code
// by the same bytes.
global_asm!(
    ".globl squall_relaunch",
    ".hidden squall_relaunch",
    "squall_relaunch:",
    "mov rbx, rdi; mov rbp, rsi; mov rsp, rdx; mov r12, rcx",
    "2: mov rdi, [rbx]; mov rsi, [rbx + 8]; mov rdx, [rbx + 16]",
    "mov r10, [rbx + 24]; mov r8, [rbx + 32]; mov r9, [rbx + 40]; mov rax, [rbx + 48]",
    "syscall",
    "add rbx, 56; cmp rbx, rbp; jb 2b",
    "xor edx, edx; jmp r12",
);

unsafe extern "C" {
    fn squall_relaunch(calls: usize, end: usize, stack: usize, entry: usize) -> !;
}

#[used]
#[unsafe(link_section = ".init_array.00000")]
static BEFORE_MAIN: unsafe extern "C" fn(c_int, *mut *const c_char) = before_main;

/// # Safety
/// Only glibc may call it, with the arguments of `main`.
unsafe extern "C" fn before_main(count: c_int, list: *mut *const c_char) {
    // SAFETY: the list has so many texts, and no other thread exists yet.
    unsafe {
        let Some(spare) = startup::first_spare_argument(count, list) else { return };
        if !startup::is_main_of_copy() {
            let arguments = (0..count as usize).map(|at| CStr::from_ptr(list.add(at).read()).to_bytes().to_vec());
            let Err(error) = relaunch(arguments.collect());
            abort(&format!("cannot load the test at fixed addresses: {error}"));
        }
        startup::hide_spare_arguments(list, spare);
    }
}

/// # Safety
/// No other thread may exist.
unsafe fn relaunch(arguments: Vec<Vec<u8>>) -> io::Result<std::convert::Infallible> {
    let (executable, executable_file) = open("/proc/self/exe")?;
    let (linker, linker_file) = open(executable.linker.as_deref().ok_or(io::ErrorKind::Unsupported)?)?;
    let (base, kept) = if executable.is_movable { (EXECUTABLE, 0) } else { (0, executable.extent().0) };
    let unmapped = kept.next_multiple_of(PAGE_LEN)..EXECUTABLE;
    let mut calls = vec![call(libc::SYS_munmap, [unmapped.start, unmapped.len(), 0, 0, 0, 0])];
    calls.extend(load(&linker, linker_file, LINKER).chain(load(&executable, executable_file, base)));
    // The heap of `brk` is at a random address. If it cannot grow, allocators use `mmap`.
    // SAFETY: this only asks.
    let heap_end = unsafe { real::call(libc::SYS_brk, [0; 6]) } as usize;
    calls.push(map(heap_end.next_multiple_of(PAGE_LEN), PAGE_LEN, PROT_NONE, libc::MAP_FIXED_NOREPLACE));

    let mut facts = [&executable.facts(base)[..], &[(libc::AT_BASE, LINKER)]].concat();
    for pair in fs::read("/proc/self/auxv")?.as_chunks::<8>().0.as_chunks::<2>().0 {
        let [name, value] = pair.map(u64::from_ne_bytes);
        if !Stack::OWN_FACTS.contains(&name) && facts.iter().all(|(known, _)| *known != name) {
            facts.push((name, value as usize));
        }
    }
    let variables = fs::read("/proc/self/environ")?;
    let variables: Vec<_> =
        variables.split(|byte| *byte == 0).filter(|it| !it.is_empty()).map(<[u8]>::to_vec).collect();
    let stack = Stack::new(FIXED_END, &[0x5a; 16], &arguments[0], &arguments, &variables, &facts);
    let (len, calls_start) = (startup::stack_limit(), stack.pointer - size_of_val(&calls[..]));
    // SAFETY: Linux gives no program these addresses, and the copies fit into the new stack.
    unsafe {
        let make = |[a, b, c, d, e, f, number]: Call| real::result(real::call(number as c_long, [a, b, c, d, e, f]));
        // The reservations would use up a limit for addresses. Without them, only those of later maps differ between runs.
        let may_reserve = limits::soft(libc::RLIMIT_AS) == u64::MAX;
        if may_reserve {
            _ = make(map(FIXED_END - STACK_LEN_MAX - PAGE_LEN, STACK_LEN_MAX + PAGE_LEN, PROT_NONE, MAP_FIXED));
        }
        make(map(FIXED_END - len, len, PROT_READ | PROT_WRITE, MAP_FIXED))
            .map_err(|error| io::Error::from_raw_os_error(error.number()))?;
        real::copy(stack.pointer, stack.bytes.as_ptr() as usize, stack.bytes.len());
        real::copy(calls_start, calls.as_ptr() as usize, size_of_val(&calls[..]));
        for len in (PAGE_LEN.ilog2()..FIXED_END.ilog2()).rev().map(|bits| 1 << bits) {
            while may_reserve && let Ok(start) = make(map(0, len, PROT_NONE, 0)) {
                if start < FIXED_END {
                    real::call(libc::SYS_munmap, [start, len, 0, 0, 0, 0]);
                    break;
                }
            }
        }
        squall_relaunch(calls_start, stack.pointer, stack.pointer, LINKER + linker.entry)
    }
}

fn open(path: &str) -> io::Result<(Elf, usize)> {
    let file = File::open(path)?;
    let read = |at: usize, len: usize| {
        let mut bytes = vec![0; len];
        file.read_exact_at(&mut bytes, at as u64).and(Ok(bytes)).or(Err(EIO))
    };
    let elf = Elf::read(file.metadata()?.len() as usize, read).map_err(|refusal| io::Error::other(refusal.text))?;
    Ok((elf, file.into_raw_fd() as usize))
}

/// Returns the calls that map a file, and close it.
fn load(elf: &Elf, file: usize, base: usize) -> impl Iterator<Item = Call> {
    let calls = elf.loaded().flat_map(move |segment @ &Segment { at, address, file_len, len, .. }| {
        let (start, skew, access) = (base + address, address % PAGE_LEN, segment.access());
        if len > file_len {
            // A map of the file would show other bytes in place of the first zeros.
            let read = call(libc::SYS_pread64, [file, start, file_len, at, 0, 0]);
            return vec![map(start - skew, skew + len, access | PROT_WRITE, MAP_FIXED), read];
        }
        let flags = (MAP_PRIVATE | MAP_FIXED) as usize;
        vec![call(libc::SYS_mmap, [start - skew, skew + len, access as usize, flags, file, at - skew])]
    });
    calls.chain([call(libc::SYS_close, [file, 0, 0, 0, 0, 0])])
}

fn map(start: usize, len: usize, access: c_int, flags: c_int) -> Call {
    let flags = flags | MAP_PRIVATE | MAP_ANONYMOUS | libc::MAP_NORESERVE;
    call(libc::SYS_mmap, [start, len, access as usize, flags as usize, usize::MAX, 0])
}

fn call(number: c_long, [a, b, c, d, e, f]: [usize; 6]) -> Call {
    [a, b, c, d, e, f, number as usize]
}
