//! Binary rewriting, which spares frequent calls their trap. A trap costs more than most calls.
//!
//! ```text
//! mov eax, 202    becomes    jmp trampoline        trampoline: mov eax, 202
//! syscall                    syscall                           mov rcx, behind the `syscall`
//!                                                              jmp kernel
//! ```
//!
//! No jump of the guest leads into the replaced bytes, so each keeps its target. The `syscall` stays for them, and for a
//! call that begins again after a signal. A few [well-known functions](KNOWN_ENDINGS) are rewritten too. All other calls keep their trap.

use libc::{PROT_EXEC, PROT_READ};

use super::space::{PAGE_LEN, TRAMPOLINES, WRITABLE, pointer};
use crate::linux::platform::mappings::active;
use crate::linux::platform::{spaces, stubs};

/// One of so many traps is rewritten. This sampling finds the frequent ones, and a prime does not follow the period of a loop.
const PERIOD: usize = 61;

/// The first byte of `mov eax, number` and of `jmp distance`, and the length of both.
const MOVE: u8 = 0xb8;
const JUMP: u8 = 0xe9;
const PATCH_LEN: usize = 5;

const SYSCALL: [u8; 2] = [0x0f, 0x05];

const TRAMPOLINE_LEN: usize = 32;

/// The bytes before the end of a call that decide about it.
type Site = [u8; 3 + PATCH_LEN + SYSCALL.len()];

/// The last bytes before a frequent call that has no `mov eax, number`, and how many of them move. No jump leads into those.
const KNOWN_ENDINGS: [(Site, usize); 3] = [
    // Each call of Go's standard library: `mov rsi, rcx` and `mov rdi, rbx`.
    (*b"\x89\xfa\x48\x89\xce\x48\x89\xdf\x0f\x05", 6),
    // glibc's `syscall`, by which Rust waits for a futex: `mov r9, [rsp + 8]`.
    (*b"\x4d\x89\xc8\x4c\x8b\x4c\x24\x08\x0f\x05", 5),
    // Its `read` in a process with threads: `mov edi, [rsp + 8]` and `xor eax, eax`.
    (*b"\x89\xc0\x8b\x7c\x24\x08\x31\xc0\x0f\x05", 6),
];

/// Notes a trap. Later calls from its place may jump to `kernel`, with `behind` in RCX.
pub fn sample(number: usize, behind: usize, kernel: usize) {
    active().usage().traps += 1;
    if active().usage().traps.is_multiple_of(PERIOD) {
        rewrite(number, behind, kernel);
    }
}

fn rewrite(number: usize, behind: usize, kernel: usize) -> Option<()> {
    let site: Site = pointer(behind - size_of::<Site>()).read().ok()?;
    let (original, end) = (last_move(&site, number).or_else(|| known_ending(&site))?, behind - SYSCALL.len());
    let start = end - original.len();
    let area = TRAMPOLINES.iter().position(|page| page.abs_diff(end) < i32::MAX as usize - PAGE_LEN)?;
    // Writable or shared code belongs to a compiler in the guest, which may move it.
    let is_shared = active().regions().within(start..end).any(|(_, region)| region.is_shared);
    if is_shared || start / PAGE_LEN != end / PAGE_LEN || pointer(start).write(original[0]).is_ok() {
        return None;
    }
    // `movabs rcx, behind`, `movabs r11, kernel`, `jmp r11`. A system call destroys both registers too.
    let code =
        [original, &[0x48, 0xb9], &behind.to_le_bytes(), &[0x49, 0xbb], &kernel.to_le_bytes(), &[0x41, 0xff, 0xe3]];
    let trampoline = reserve(area)?;
    write_code(trampoline, &code.concat())?;
    let [a, b, c, d] = (trampoline.wrapping_sub(start + PATCH_LEN) as u32).to_le_bytes();
    write_code(start, &[JUMP, a, b, c, d])
}

/// Returns the `mov eax, number` before the `syscall`, unless these bytes can be the end of a longer instruction.
///
/// `mov r8d, 1` only has a prefix before them, and `mov dword [rbp - 72], 1` two other bytes.
fn last_move(site: &Site, number: usize) -> Option<&[u8]> {
    let [before @ .., MOVE, low, high, 0, 0, 0x0f, 0x05] = *site else { return None };
    // The opcodes with a byte for the address, and a constant of 32 bits; and `lea`.
    let may_reach_here = |byte: &u8| matches!(byte, 0x69 | 0x81 | 0xc7 | 0xf7 | 0x8d);
    let is_prefix = matches!(before, [.., 0x40..=0x4f]);
    let is_whole = !is_prefix && !before.iter().any(may_reach_here);
    (is_whole && usize::from(u16::from_le_bytes([low, high])) == number).then(|| &site[before.len()..][..PATCH_LEN])
}

fn known_ending(site: &Site) -> Option<&[u8]> {
    let (_, len) = KNOWN_ENDINGS.iter().find(|(known, _)| known == site)?;
    Some(&site[site.len() - SYSCALL.len() - len..][..*len])
}

/// Returns the address for a new trampoline in one of the [`TRAMPOLINES`].
fn reserve(area: usize) -> Option<usize> {
    let (page, used) = (TRAMPOLINES[area], active().usage().trampolines[area]);
    if used == 0 {
        spaces::map_code(page).ok()?;
    }
    (used < PAGE_LEN).then(|| {
        active().usage().trampolines[area] += TRAMPOLINE_LEN;
        page + used
    })
}

/// Changes bytes within one page of code. It stays executable: a host that forbids modified code must refuse the first call, not the last.
fn write_code(start: usize, code: &[u8]) -> Option<()> {
    let protect = |access: i32| {
        let arguments = [start - start % PAGE_LEN, PAGE_LEN, (access | PROT_EXEC) as usize, 0, 0, 0];
        // SAFETY: the page belongs to the guest, and gets its protection back.
        unsafe { stubs::call(libc::SYS_mprotect, arguments) }.ok()
    };
    protect(WRITABLE)?;
    let written = pointer(start).write_bytes(code).ok();
    protect(PROT_READ).and(written)
}
