//! The meaning of the words in a sequence of calls.

use std::collections::BTreeMap;

use super::addresses::Names;
use super::{constants, signals};

/// The meaning of the words in one sequence.
pub struct Words {
    pub names: Names,
    /// The lowest free descriptor at the start.
    pub base: i32,
    /// A slot keeps its number when the descriptor is closed.
    pub slots: [i32; 8],
    /// The set of semaphores in `s`, and the POSIX timers in `t` to `v`.
    pub ids: BTreeMap<String, i64>,
    /// The number of buffers with data so far. It makes their content differ.
    pub written: usize,
}

impl Words {
    pub fn new(names: Names, base: i32) -> Words {
        Words { names, base, slots: [base + 40; 8], ids: BTreeMap::new(), written: 0 }
    }

    pub fn slot(word: &str) -> Option<usize> {
        if let [letter @ b'a'..=b'h'] = word.as_bytes() { Some(usize::from(letter - b'a')) } else { None }
    }

    pub fn descriptor(&self, number: i64) -> String {
        format!("fd{:+}", number - i64::from(self.base))
    }

    pub fn number(&self, word: &str) -> i64 {
        let part = |part: &str| match part {
            "pid" => std::process::id().into(),
            // SAFETY: the call has no arguments.
            "tid" => unsafe { libc::syscall(libc::SYS_gettid) },
            // SAFETY: the call has no arguments.
            "user" => unsafe { libc::geteuid() }.into(),
            // SAFETY: the call has no arguments.
            "group" => unsafe { libc::getegid() }.into(),
            "s" | "t" | "u" | "v" => self.ids.get(part).copied().unwrap_or(-1),
            "handler" => signals::handler() as i64,
            _ if part.starts_with("0o") => i64::from_str_radix(&part[2..], 8).expect("the number is octal"),
            _ if part.starts_with("fd+") => i64::from(self.base) + self.number(&part[3..]),
            _ => match Words::slot(part) {
                Some(slot) => self.slots[slot].into(),
                None => part.parse().unwrap_or_else(|_| constants::value(part)),
            },
        };
        word.split('|').map(part).fold(0, |all, part| all | part)
    }

    pub fn numbers(&self, list: &str) -> Vec<i64> {
        list.split(',').filter(|word| !word.is_empty()).map(|word| self.number(word)).collect()
    }
}
