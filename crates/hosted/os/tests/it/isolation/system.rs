//! Raw system calls, and the form in which the tests compare the real machine.

use std::arch::asm;
use std::collections::BTreeMap;

/// The value of each property of each target.
pub type State = BTreeMap<String, String>;

pub fn pointer<T: ?Sized>(value: &T) -> i64 {
    (value as *const T).expose_provenance() as i64
}

pub fn raw(number: i64, arguments: &[i64]) -> i64 {
    let (mut result, at) = (number, |index: usize| arguments.get(index).copied().unwrap_or(0));
    // SAFETY: each pointer among the arguments lives during the call. The instruction changes only the listed registers.
    unsafe {
        asm!("syscall", inout("rax") result, in("rdi") at(0), in("rsi") at(1), in("rdx") at(2), in("r10") at(3),
            in("r8") at(4), in("r9") at(5), out("rcx") _, out("r11") _);
    }
    result
}
