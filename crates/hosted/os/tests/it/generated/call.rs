//! Reads a line of a sequence, and makes its call.

use std::ffi::c_int;
use std::io;

use super::arguments::descriptor_limit;
use super::constants::{self, ERRORS};

pub struct Line<'a> {
    /// The slot that receives the result.
    pub target: Option<&'a str>,
    pub name: &'a str,
    pub words: Vec<&'a str>,
}

impl<'a> Line<'a> {
    /// Returns none if the line depends on the call before it, and that has not succeeded.
    pub fn parse(text: &'a str, has_succeeded: bool) -> Option<Line<'a>> {
        let words: Vec<&str> = text.split(' ').collect();
        match &words[..] {
            ["&&", ..] if !has_succeeded => None,
            ["&&", words @ ..] | words => match words {
                [target, "=", name, words @ ..] => Some(Line { target: Some(target), name, words: words.to_vec() }),
                [name, words @ ..] => Some(Line { target: None, name, words: words.to_vec() }),
                [] => panic!("a call has a name"),
            },
        }
    }
}

/// All that a call has returned, or its error. A skipped call has none.
pub type Outcome = Option<Result<String, i64>>;

pub fn describe(outcome: Outcome) -> String {
    match outcome {
        Some(Ok(text)) => text,
        Some(Err(error)) if ERRORS.iter().any(|known| known.1 == error) => constants::name(ERRORS, error),
        Some(Err(error)) => format!("E{error}"),
        None => "skipped".into(),
    }
}

/// Allows 200 more descriptors, and returns the first of them.
pub fn make_room() -> c_int {
    let base = call(libc::SYS_eventfd2, &[]).expect("a descriptor is free");
    call(libc::SYS_close, &[base]).expect("the descriptor is open");
    limit_descriptors(base as u64 + 200);
    base as c_int
}

pub fn limit_descriptors(count: u64) {
    let limit = libc::rlimit { rlim_cur: count, ..descriptor_limit() };
    // SAFETY: the structure lives during the call.
    assert_eq!(unsafe { libc::setrlimit(libc::RLIMIT_NOFILE, &limit) }, 0);
}

pub fn call(number: i64, registers: &[i64]) -> Result<i64, i64> {
    assert!(registers.len() <= 6, "call {number} has too many arguments");
    let at = |index: usize| registers.get(index).copied().unwrap_or(0);
    // SAFETY: the rules pass pointers that are null, or lead to a block of `Arguments` with room for the stated length. They
    // name only descriptors above those that the rest of the process owns.
    let result = unsafe { libc::syscall(number, at(0), at(1), at(2), at(3), at(4), at(5)) };
    if result == -1 { Err(errno()) } else { Ok(result) }
}

pub fn errno() -> i64 {
    io::Error::last_os_error().raw_os_error().expect("the error is that of a call").into()
}
