//! The description of a system call.

use std::ffi::{c_int, c_long};

use super::memory::Argument;
use crate::linux::kernel::error::Error;
use crate::linux::node::Prelude;

/// The numbers of all calls.
pub mod numbers {
    pub use libc::*;

    #[expect(non_upper_case_globals, reason = "it completes the constants of libc")]
    pub const SYS_io_pgetevents: c_long = 333;
}

/// A subject of the manual.
pub struct Area {
    pub name: &'static str,
    pub rows: &'static [Row],
}

/// Calls that act alike.
pub struct Row {
    /// Their numbers and names.
    pub calls: &'static [(c_long, &'static str)],
    /// `s` is a string, `d` the descriptor of a directory, `i` an `int`, `l` a length, and `x` an address, flags or a bare register.
    /// `b` is a buffer and `a` a socket address, each with its length behind it.
    pub parameters: &'static str,
    pub linked: Support,
    pub loaded: Support,
}

pub type Handler = fn([Argument; 6]) -> Result<usize, Error>;

/// What becomes of a call.
#[derive(Clone, Copy)]
pub enum Support {
    /// The model answers it after the prelude, and then signals arrive. In the table, the default is [`Prelude::All`].
    Simulated(Prelude, Handler),
    /// The model answers it, and nothing else happens. It takes no time.
    Immediate(Handler),
    /// It concerns only the memory or the registers of the process, so the real kernel answers it.
    Passed,
    /// The loader answers it, and makes the prelude if it needs one.
    Loaded(fn(&dyn Loader, [Argument; 6]) -> Result<usize, Error>),
    /// Its operations differ in their support.
    ByArguments(fn([Argument; 6]) -> Support),

    /// Each thread of glibc tries it, and does without it. It fails with `ENOSYS` at once, and no report lists it.
    Declined,
    /// It gets the error of a kernel without it, or `EPERM` as in a container without the right, and the report lists it.
    Absent(Error),
    /// It ends the run of a linked program, with this advice.
    Refused(&'static str),
}

/// The calls that need the registers or the address space of an executable.
pub trait Loader {
    /// `mmap`.
    fn map(&self, arguments: [usize; 6]) -> Result<usize, Error>;
    /// `munmap`, `mprotect`, `madvise` and `mremap`.
    fn change_map(&self, number: c_long, arguments: [usize; 6]) -> Result<usize, Error>;
    /// `brk`.
    fn move_break(&self, end: usize) -> usize;
    /// The calls for shared segments.
    fn share(&self, number: c_long, arguments: [usize; 6]) -> Result<usize, Error>;
    /// `clone`, for a thread or a process.
    fn spawn(&self, arguments: [usize; 6]) -> Result<usize, Error>;
    /// `execveat`. The new program finds the result in a register that it does not use.
    fn exec(&self, arguments: [usize; 6]) -> Result<usize, Error>;
    /// `exit`. It never returns.
    fn end_thread(&self, code: c_int);
    /// `set_tid_address`.
    fn clear_at_end(&self, word: usize) -> usize;
    /// `arch_prctl`.
    fn control_thread(&self, operation: usize, address: usize) -> Result<usize, Error>;
    /// `sigaltstack`.
    fn change_signal_stack(&self, new: usize, old: usize) -> Result<usize, Error>;
    /// `rt_sigreturn`. Its value is the restored RAX.
    fn end_handler(&self) -> usize;
}

/// The name and the row of each number.
pub type Index = [Option<(&'static str, &'static Row)>; 512];

pub const fn index(mut areas: &'static [Area]) -> Index {
    let mut index: Index = [None; _];
    while let [area, later @ ..] = areas {
        let mut rows = area.rows;
        while let [row, later @ ..] = rows {
            let mut calls = row.calls;
            assert!(!matches!(row.loaded, Support::Refused(_)), "no call ends the run of an executable");
            while let [(number, name), later @ ..] = calls {
                assert!(index[*number as usize].replace((name, row)).is_none(), "a call has one row");
                calls = later;
            }
            rows = later;
        }
        areas = later;
    }
    index
}

/// What a call returns in a register.
pub trait Value {
    fn register(self) -> usize;
}

impl Value for () {
    fn register(self) -> usize {
        0
    }
}

macro_rules! values {
    ($($type:ty),*) => {$(
        impl Value for $type {
            fn register(self) -> usize {
                self as usize
            }
        }
    )*};
}

values!(usize, u64, u32, c_int);

/// Builds the areas. Each handler is a function, so an unoptimised build needs little stack: a signal handler has only a few pages.
macro_rules! table {
    (@ $arguments:pat, $loader:ident, Simulated($prelude:ident; $value:expr)) => {
        Support::Simulated(Prelude::$prelude, |$arguments| Ok($value.register()))
    };
    (@ $arguments:pat, $loader:ident, Simulated($value:expr)) => { table!(@ $arguments, $loader, Simulated(All; $value)) };
    (@ $arguments:pat, $loader:ident, Immediate($value:expr)) => { Support::Immediate(|$arguments| Ok($value.register())) };
    (@ $arguments:pat, $loader:ident, Loaded($value:expr)) => { Support::Loaded(|$loader, $arguments| Ok($value.register())) };
    (@ $arguments:pat, $loader:ident, ByArguments($value:expr)) => { Support::ByArguments(|$arguments| $value) };
    (@ $arguments:pat, $loader:ident, $($plain:tt)+) => { Support::$($plain)+ };
    ($arguments:pat, $loader:ident, $($area:literal $(
        $($number:ident)|+: $parameters:literal => $($support:ident $(($($detail:tt)*))?)|+,
    )*)*) => {
        &[$(Area { name: $area, rows: &[$({
            let supports = [$(table!(@ $arguments, $loader, $support $(($($detail)*))?)),+];
            let calls = const { &[$((numbers::$number, stringify!($number).split_at("SYS_".len()).1)),+] };
            Row { calls, parameters: $parameters, linked: supports[0], loaded: supports[supports.len() - 1] }
        }),*] }),*]
    };
}

pub(super) use table;
