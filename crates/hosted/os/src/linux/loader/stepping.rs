//! The look of the watchdog at a busy thread. It follows some thousand instructions by single steps, and names the head of their loop.
//!
//! The signal comes at any instruction, so the guest must never notice it, and the head must not depend on it.

use std::cell::RefCell;
use std::cmp::Reverse;
use std::collections::BTreeMap;

use libc::{REG_EFL, REG_RIP, REG_RSP};

use crate::linux::host::real;
use crate::linux::kernel::base::Random;
use crate::linux::platform::coroutines::Registers;

/// The flag with which the processor traps after each instruction.
pub const SINGLE_STEP: usize = 1 << 8;
/// A look ends after so many steps if it has seen a loop, and otherwise after the second number.
const STEPS: [usize; 2] = [4_096, 32_768];
/// A loop counts from so many rounds on. An outer loop that turns only now and then would show in some looks, and not in others.
const ROUNDS_MIN: usize = 4;

#[derive(Clone, Copy, PartialEq, Eq)]
struct Step {
    address: usize,
    stack: usize,
    /// A hash of all registers.
    state: u64,
}

/// The result of a look. The fields are those of a [`Suspect`](crate::code::Suspect).
pub struct Loop {
    pub head: usize,
    pub body: u32,
    pub is_periodic: bool,
}

thread_local! {
static TRACE: RefCell<Vec<Step>> = const { RefCell::new(Vec::new()) };
}

/// A hash of the general registers and of some further bytes.
pub fn hash(registers: &Registers, bytes: &[u8]) -> u64 {
    let words = bytes.as_chunks().0.iter().map(|word| u64::from_ne_bytes(*word));
    let words = words.chain(registers.0[..=REG_EFL as usize].iter().map(|word| *word as u64));
    words.fold(0, |hash, word| Random(hash ^ word).draw())
}

/// Takes the signal of the watchdog or a single step. Returns the loop at the end of a look.
pub fn step(is_first: bool, registers: &mut Registers, vectors: &[u8]) -> Option<Loop> {
    let step = Step { address: registers[REG_RIP], stack: registers[REG_RSP], state: hash(registers, vectors) };
    TRACE.with_borrow_mut(|trace| {
        match is_first {
            // On a busy machine, the last look can still be going on.
            true if registers[REG_EFL] & SINGLE_STEP != 0 => return None,
            true => trace.clear(),
            false => {
                if trace.last().is_some_and(|last| pushes_flags(last.address)) {
                    hide_single_step(step.stack);
                }
                trace.push(step)
            }
        }
        let found = STEPS.contains(&trace.len()).then(|| find_loop(trace)).flatten();
        let found = found.filter(|found| found.is_periodic || trace.len() == STEPS[1] || stays_in_frame(trace));
        // `syscall` gives the flags to the guest in R11.
        let shows_flags =
            matches!(start_of(step.address), None | Some([0x0f, 0x05])) || (is_first && pushes_flags(step.address));
        let goes_on = found.is_none() && trace.len() < STEPS[1] && !shows_flags;
        registers[REG_EFL] = registers[REG_EFL] & !SINGLE_STEP | if goes_on { SINGLE_STEP } else { 0 };
        found
    })
}

/// Whether the outermost frame has run often. Otherwise the rounds are long, and the loop so far is only one within them.
fn stays_in_frame(trace: &[Step]) -> bool {
    let outermost = trace.iter().map(|step| step.stack).max();
    heads(trace).any(|(Reverse(stack), _)| Some(stack) == outermost)
}

/// Whether an instruction is `pushf`. A JVM has one in each call of its runtime.
fn pushes_flags(address: usize) -> bool {
    matches!(start_of(address), Some([0x9c, _] | [0x40..=0x4f | 0x66, 0x9c]))
}

/// Clears the flag in the word that the guest has just pushed.
fn hide_single_step(stack: usize) {
    let flags = stack as *mut u16;
    // SAFETY: the processor has written there.
    unsafe { flags.write_unaligned(flags.read_unaligned() & !(SINGLE_STEP as u16)) }
}

/// Whether an instruction has the prefix `lock`, or is `xchg`.
fn may_take_lock(address: usize) -> bool {
    matches!(start_of(address), Some([0xf0 | 0x86 | 0x87, _] | [0x40..=0x4f | 0x66, 0xf0 | 0x86 | 0x87]))
}

fn start_of(instruction: usize) -> Option<[u8; 2]> {
    let mut bytes = [0u8; 2];
    // SAFETY: the array has this length.
    unsafe { real::copy(bytes.as_mut_ptr() as usize, instruction, bytes.len()) }.then_some(bytes)
}

/// The frequent targets of jumps back, each with its stack pointer. The outermost loop comes first: an inner one may hold a lock.
fn heads(trace: &[Step]) -> impl Iterator<Item = (Reverse<usize>, usize)> {
    let mut counts = BTreeMap::new();
    for (from, to) in trace.iter().zip(&trace[1..]) {
        // Each repetition of `rep movs` is a step too, but changes the registers.
        if to.stack == from.stack && (to.address < from.address || to == from) {
            *counts.entry((Reverse(to.stack), to.address)).or_insert(0) += 1;
        }
    }
    counts.into_iter().filter(|(_, count)| *count >= ROUNDS_MIN).map(|(head, _)| head)
}

fn repeats(trace: &[Step], period: usize) -> bool {
    2 * period <= trace.len() && trace[period..] == trace[..trace.len() - period]
}

/// Returns one round of a periodic loop that is too long for [`ROUNDS_MIN`], if it has an inner loop. Each look finds the same one there.
fn long_round(trace: &[Step]) -> Option<&[Step]> {
    let period = (1..=trace.len() / 2).find(|period| repeats(trace, *period))?;
    Some(&trace[..=period]).filter(|round| (ROUNDS_MIN + 1) * period > STEPS[1] && heads(round).next().is_some())
}

fn find_loop(trace: &[Step]) -> Option<Loop> {
    if let Some(round) = long_round(trace) {
        return find_loop(round).map(|inner| Loop { is_periodic: true, ..inner });
    }
    let (_, head) = heads(trace).next()?;
    let visits: Vec<usize> = (0..trace.len()).filter(|index| trace[*index].address == head).take(ROUNDS_MIN).collect();

    let count = |address: usize| trace.iter().filter(|step| step.address == address).count();
    // A look begins and ends in the middle of a round, and an outer loop can take another path now and then.
    let rounds = count(head) * 3 / 4;
    // In `lock(); seen = flag; unlock();`, a thread that sleeps behind the head would always hold the lock.
    let takes_lock = trace[visits[0]..visits[1]].iter().any(|step| may_take_lock(step.address));
    let body = (0..if takes_lock { 1 } else { u32::BITS })
        .filter(|distance| count(head + *distance as usize) >= rounds)
        .map(|distance| 1 << distance)
        .sum();
    Some(Loop { head, body, is_periodic: visits[1..].iter().any(|visit| repeats(trace, visit - visits[0])) })
}
