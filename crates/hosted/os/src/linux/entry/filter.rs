//! The programs of seccomp that tell the real kernel which calls to trap. Of several filters, the strictest one counts.

use std::ffi::c_int;

use libc::sock_filter;

use crate::linux::calls::{self, Support};
use crate::linux::host::real;
use crate::linux::kernel::error::Error;
use crate::linux::kernel::mm;

/// Positions in the data of a filter.
const NUMBER: u32 = 0;
const ARCHITECTURE: u32 = 4;
const ADDRESS: u32 = 8;
const ARGUMENTS: u32 = 16;

/// `AUDIT_ARCH_X86_64`. The calls of `int 0x80` have other numbers.
const X86_64: u32 = 0xc000_003e;

/// Adds a filter to this thread, and to all threads that it starts.
pub fn add(filter: &[sock_filter]) -> Result<(), Error> {
    let program = libc::sock_fprog { len: filter.len() as u16, filter: filter.as_ptr().cast_mut() };
    let mode = [libc::SECCOMP_SET_MODE_FILTER as usize, libc::SECCOMP_FILTER_FLAG_SPEC_ALLOW as usize];
    // SAFETY: the program lives during the call.
    real::result(unsafe { real::call(libc::SYS_seccomp, [mode[0], mode[1], &raw const program as usize, 0, 0, 0]) })
        .map(drop)
}

/// Traps each call from the addresses below `end`, a multiple of 2^32.
pub fn for_addresses_below(end: usize) -> Vec<sock_filter> {
    let (allow, trap) = (verdict(libc::SECCOMP_RET_ALLOW), verdict(libc::SECCOMP_RET_TRAP));
    vec![load(ADDRESS + 4), jump(libc::BPF_JGE, (end >> 32) as u32, 1), allow, trap]
}

/// Traps the calls of a linked program, except those for its memory and the state of its threads.
pub fn for_linked_program() -> Vec<sock_filter> {
    let (allow, trap) = (verdict(libc::SECCOMP_RET_ALLOW), verdict(libc::SECCOMP_RET_TRAP));
    let decline = verdict(libc::SECCOMP_RET_ERRNO | libc::ENOSYS as u32);
    let equals = |value, no| jump(libc::BPF_JEQ, value, no);
    let contains = |flag: c_int, no| jump(libc::BPF_JSET, flag as u32, no);

    let own = real::call_address();
    let mut program =
        vec![load(ADDRESS), equals(own as u32, 3), load(ADDRESS + 4), equals((own >> 32) as u32, 1), allow];
    program.extend([load(ARCHITECTURE), equals(X86_64, 1), statement(libc::BPF_JMP | libc::BPF_JA, 1)]);
    program.extend([decline, load(NUMBER)]);
    for row in calls::AREAS.iter().flat_map(|area| area.rows) {
        let answer = match row.linked {
            Support::Passed => allow,
            Support::Declined => decline,
            _ => continue,
        };
        program.extend(row.calls.iter().flat_map(|(number, _)| [equals(*number as u32, 1), answer]));
    }
    program.extend([equals(libc::SYS_prctl as u32, 2 * calls::PASSED_CONTROLS.len() as u8 + 2), load(ARGUMENTS)]);
    program.extend(calls::PASSED_CONTROLS.into_iter().flat_map(|operation| [equals(operation as u32, 1), allow]));
    program.push(trap);
    // Allocators change their memory often, and only mapped files need the kernel.
    let bits = mm::ADDRESSES.start.trailing_zeros();
    let shift = statement(libc::BPF_ALU | libc::BPF_RSH | libc::BPF_K, bits - 32);
    let traps_files = [load(ARGUMENTS + 4), shift, equals((mm::ADDRESSES.start >> bits) as u32, 1), trap];
    program.push(equals(libc::SYS_mmap as u32, 8));
    program.extend(traps_files);
    program.extend([load(ARGUMENTS + 3 * 8), contains(libc::MAP_ANONYMOUS, 1), allow, trap]);
    for number in calls::MAP_CHANGES {
        program.push(equals(number as u32, 5));
        program.extend(traps_files);
        program.push(allow);
    }
    program.push(trap);
    program
}

fn statement(code: u32, value: u32) -> sock_filter {
    sock_filter { code: code as u16, jt: 0, jf: 0, k: value }
}

/// Goes on if the comparison holds, and otherwise jumps over `no` statements.
fn jump(comparison: u32, value: u32, no: u8) -> sock_filter {
    sock_filter { jf: no, ..statement(libc::BPF_JMP | comparison | libc::BPF_K, value) }
}

fn load(position: u32) -> sock_filter {
    statement(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, position)
}

fn verdict(verdict: u32) -> sock_filter {
    statement(libc::BPF_RET | libc::BPF_K, verdict)
}
