//! The rounds of spin loops. A few instructions of such a loop move to a page of their own, behind code that counts down and then traps.
//!
//! A trap for each round would be too slow: Redis spins a million times before it looks whether it may sleep.

use std::ffi::c_long;
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};

use libc::REG_RIP;

use crate::code::Detour;
use crate::linux::kernel::Kernel;
use crate::linux::kernel::mm::{Counter, PAGE_LEN};
use crate::linux::node::{rest, with};
use crate::linux::platform::coroutines::Registers;
use crate::linux::platform::mappings::{CLOCKS, active};
use crate::linux::platform::patches::{HALT, Patch};
use crate::linux::platform::{spaces, stubs};

/// The rounds of a time slice.
const ROUNDS: u64 = 4_096;
/// A loop without room for a jump traps in each round, which counts as so many.
const TRAP_ROUNDS: u64 = 64;
/// The same for `rdtsc`. A loop on it needs no watchdog.
const READ_ROUNDS: u64 = 16;
/// Two words of the page that all processes share: the rounds that are left, and a saved register. Only one thread runs at a time.
const LEFT: usize = CLOCKS + PAGE_LEN - 16;
const SAVED: usize = LEFT + 8;
const JUMP: u8 = 0xe9;
const JUMP_LEN: usize = 5;
/// The positions in a page: the trap, the start of the counting code, and the moved instructions.
const TRAP: usize = 12;
const ENTRY: usize = 13;
const MOVED: usize = 63;
/// A page lies at most so far from its loop, so that relative addresses reach the rest of the file.
const REACH: usize = 1 << 30;
/// The calls by which a runtime preempts its own loops. They do not show that a loop has ended.
const OF_RUNTIME: [c_long; 3] = [libc::SYS_rt_sigreturn, libc::SYS_clock_gettime, libc::SYS_sched_yield];

fn left() -> &'static AtomicU64 {
    // SAFETY: the page is mapped before the guest, and any bytes are valid.
    unsafe { &*(LEFT as *const AtomicU64) }
}

/// Gives the running thread a new time slice.
pub fn refill() {
    left().store(ROUNDS, Ordering::Relaxed);
}

/// Carries out a system call, which ends a spin loop.
#[inline]
pub fn around_call<E>(number: c_long, call: impl FnOnce() -> Result<usize, E>) -> Result<usize, E> {
    let has_spun = !OF_RUNTIME.contains(&number) && with(Kernel::end_spin);
    let result = call();
    // `while (!flag) { unlock(); lock(); }` sleeps with the mutex, so a waiter that it wakes must get its turn now.
    if has_spun && number == libc::SYS_futex && matches!(result, Ok(1..)) {
        rest(with(Kernel::brief_sleep));
    }
    result
}

/// Counts a read of the time stamp counter as rounds of a loop. Returns false if the time slice has ended.
pub fn allow_read() -> bool {
    let left = left().fetch_update(Ordering::Relaxed, Ordering::Relaxed, |left| {
        left.checked_sub(READ_ROUNDS).filter(|left| *left > 0)
    });
    left.is_ok() || with(|kernel| kernel.breakpoints.level) == 0
}

/// The code before the moved instructions. It uses neither the flags nor the stack.
fn counting() -> Vec<u8> {
    let with_rax = |opcode: u8, address: usize| [&[0x48, opcode][..], &address.to_le_bytes()].concat();
    let (load, store) = (|address| with_rax(0xa1, address), |address| with_rax(0xa3, address));
    // `xchg rax, rcx` and `lea rax, [rax - 1]`.
    let (exchange, decrement) = ([0x48, 0x91], [0x48, 0x8d, 0x40, 0xff]);
    let restore = [&exchange[..], &load(SAVED)].concat();
    let first = [&restore[..], &[HALT], &store(SAVED), &load(LEFT), &decrement, &store(LEFT), &exchange].concat();
    // `jrcxz` to the start of the page.
    [&first[..], &[0xe3, (first.len() as u8 + 2).wrapping_neg()], &restore].concat()
}

/// Builds the page for a loop. Returns the patches that lead to it.
pub fn add(head: usize, detour: &Detour) -> Vec<Patch> {
    // The addresses right behind the code may be meant for the file's data.
    let areas = [head.saturating_sub(REACH).max(128 << 10)..head, head + REACH / 2..head + REACH];
    let Some(page) = areas.into_iter().find_map(|area| active().regions().gap(area, PAGE_LEN, PAGE_LEN)) else {
        return Vec::new();
    };
    let mut code = [counting(), detour.code.clone()].concat();
    assert_eq!((code[TRAP], code.len()), (HALT, MOVED + detour.code.len()), "the constants describe the code");
    for at in &detour.distances {
        let distance = code[MOVED + usize::from(*at)..].first_chunk_mut().expect("a distance has four bytes");
        *distance = u32::from_le_bytes(*distance).wrapping_add(head.wrapping_sub(page + MOVED) as u32).to_le_bytes();
    }
    if spaces::map_code(page).is_err() {
        return Vec::new();
    }
    let written: Vec<Patch> = (page..).zip(code).map(|(address, new)| Patch { address, old: 0, new }).collect();
    // SAFETY: the page belongs to the guest.
    if unsafe { stubs::patch(&written, spaces::CODE) }.is_err() {
        return Vec::new();
    }
    active().code().counters.push(Counter { head, page, place: detour.place.as_str().into() });
    let [a, b, c, d] = ((page + ENTRY).wrapping_sub(head + JUMP_LEN) as u32).to_le_bytes();
    let new: &[u8] = if detour.original.len() < JUMP_LEN { &[HALT] } else { &[JUMP, a, b, c, d] };
    (head..)
        .zip(&detour.original)
        .zip(new)
        .map(|((address, old), new)| Patch { address, old: *old, new: *new })
        .collect()
}

fn find(is_meant: impl Fn(&Counter) -> bool) -> Option<Counter> {
    active().code().counters.iter().find(|counter| is_meant(counter)).cloned()
}

/// Leads from the breakpoint of a loop to its page. Returns false at any other address.
pub fn enter(registers: &mut Registers) -> bool {
    let Some(Counter { page, .. }) = find(|counter| counter.head == registers[REG_RIP]) else { return false };
    left().store(left().load(Ordering::Relaxed).saturating_sub(TRAP_ROUNDS) + 1, Ordering::Relaxed);
    registers[REG_RIP] = page + ENTRY;
    true
}

/// Leads back from the trap at the end of a time slice, so that no signal handler sees the page. Returns the place of the loop.
pub fn leave(registers: &mut Registers) -> Option<Rc<str>> {
    let Counter { head, place, .. } = find(|counter| counter.page + TRAP == registers[REG_RIP])?;
    registers[REG_RIP] = head;
    Some(place)
}

/// Lets a fault of the first moved instruction show its own address.
pub fn locate_fault(registers: &mut Registers) {
    if let Some(Counter { head, .. }) = find(|counter| counter.page + MOVED == registers[REG_RIP]) {
        registers[REG_RIP] = head;
    }
}
