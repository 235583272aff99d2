//! The arguments and variables of a node's process.
//!
//! The process is a fork, so it inherits those of the copy. The standard library keeps the number and the address of the arguments
//! to itself, but reads the list anew each time, and stops at a null pointer. So a copy starts with spare arguments, hides them by
//! such a pointer, and a node overwrites the list.

use std::ffi::{CStr, CString, OsStr, c_char, c_int};
use std::io::Write;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::process::Command;
use std::ptr::{self, NonNull};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicPtr, Ordering};
use std::{fs, io, iter};

use super::state::is_inside;
use crate::ARGUMENTS_MAX;

/// A copy uses only addresses below this one. Linux chooses random ones above it.
pub const FIXED_END: usize = 0x5500_0000_0000;

/// The room for its first stack, right below.
pub const STACK_LEN_MAX: usize = 256 << 20;

/// The first spare argument. The others are empty.
const SPARE: &CStr = c"--spare-arguments-for-a-node";

/// The first spare argument, one for each argument of a node, and one for the null pointer behind them.
const SPARE_COUNT: usize = ARGUMENTS_MAX + 2;

/// The room in a list of variables. Below it, the number of the host's variables does not shift the addresses of the heap.
const VARIABLES_ROOM: usize = 512;

/// The variables of the host that a node sees: those for loggers, backtraces and the folders of a package.
const PASSED_PREFIXES: [&[u8]; 2] = [b"RUST_", b"CARGO_"];

/// The variable of a copy with the names of those that the test has set. `=` separates them, because no name contains it.
const SET_BY_TEST: &CStr = c"SQUALL_SET_BY_TEST";

/// Settings of C libraries, which can read them before or after the program starts.
const SETTINGS: [(&str, &str); 2] = [
    // With several arenas, the allocator of libc reads files while it holds a lock. The simulated call would need the same lock.
    ("MALLOC_ARENA_MAX", "1"),
    // Libraries of TLS must not use the instruction `rdrand`, whose numbers no seed decides.
    ("OPENSSL_ia32cap", "~0x4000000000000000"),
];

/// The list of the arguments, if this process is a copy.
static LIST: AtomicPtr<*const c_char> = AtomicPtr::new(ptr::null_mut());

static STARTED: OnceLock<Started> = OnceLock::new();

struct Started {
    arguments: Vec<&'static CStr>,
    variables: Vec<&'static CStr>,
    /// Those of them that it has from the host's shell.
    of_shell: Vec<&'static CStr>,
}

unsafe extern "C" {
    static mut environ: *const *const c_char;
}

/// Returns a command that starts this program again, for a [`Nursery`](crate::Nursery).
///
/// The copy gets the current variables, and the names of those that this process has set since its start. It runs the test only as far
/// as the program, so it would miss those that the test sets later.
///
/// # Errors
/// Returns the error of the operating system.
pub fn copy_of_program(arguments: impl IntoIterator<Item: AsRef<OsStr>>) -> io::Result<Command> {
    let mut copy = Command::new(std::env::current_exe()?);
    copy.args(arguments).arg(OsStr::from_bytes(SPARE.to_bytes())).args(iter::repeat_n("", SPARE_COUNT - 1));
    let at_start = fs::read("/proc/self/environ")?;
    let at_start: Vec<_> = at_start.split(|byte| *byte == 0).filter_map(split).collect();
    let set = std::env::vars_os().filter(|(name, value)| !at_start.contains(&(name.as_bytes(), value.as_bytes())));
    let names: Vec<_> = set.map(|(name, _)| name).collect();
    copy.env(OsStr::from_bytes(SET_BY_TEST.to_bytes()), names.join(OsStr::new("=")));
    // The test runner would load the description of this terminal into the heap that all nodes inherit.
    copy.env_remove("TERM").envs(SETTINGS);
    Ok(copy)
}

/// Whether this process has opened a file. All nodes inherit its heap, so this function does not allocate.
pub fn has_open(path: &str) -> bool {
    const DESCRIPTORS_MAX: u8 = 64;
    let identity = |path: &[u8]| fs::metadata(OsStr::from_bytes(path)).ok().map(|file| (file.dev(), file.ino()));
    let of_descriptor = |descriptor| {
        let mut link = io::Cursor::new([0; 32]);
        write!(link, "/proc/self/fd/{descriptor}").expect("the path fits");
        identity(&link.get_ref()[..link.position() as usize])
    };
    identity(path.as_bytes()).is_some_and(|file| (3..DESCRIPTORS_MAX).filter_map(of_descriptor).any(|it| it == file))
}

/// Returns the place of the first spare argument, if this process is a copy.
///
/// # Safety
/// The arguments must be those of `main`.
pub unsafe fn first_spare_argument(count: c_int, list: *mut *const c_char) -> Option<*mut *const c_char> {
    // SAFETY: the position is within the list.
    unsafe {
        let first = list.add(usize::try_from(count).ok()?.checked_sub(SPARE_COUNT)?);
        (!first.read().is_null() && CStr::from_ptr(first.read()) == SPARE).then_some(first)
    }
}

/// # Safety
/// `first` must be the [`first_spare_argument`] of the list, and no other thread may exist.
pub unsafe fn hide_spare_arguments(list: *mut *const c_char, first: *mut *const c_char) {
    // SAFETY: the list is writable.
    unsafe { first.write(ptr::null()) };
    LIST.store(list, Ordering::Relaxed);
}

/// Whether this is the first thread of a copy, at its fixed addresses.
pub fn is_main_of_copy() -> bool {
    let local = 0_u8;
    (FIXED_END - STACK_LEN_MAX..FIXED_END).contains(&(&raw const local as usize))
}

/// Whether it has also not reached `main` yet. The standard library ignores `SIGPIPE` from then on, and no constructor is sure to be the last.
pub fn is_starting() -> bool {
    // SAFETY: all zeros is a valid action, and it lives during the call.
    is_main_of_copy()
        && unsafe {
            let mut action: libc::sigaction = std::mem::zeroed();
            libc::sigaction(libc::SIGPIPE, ptr::null(), &mut action) == 0 && action.sa_sigaction == libc::SIG_DFL
        }
}

/// Returns the limit of the first stack, after lowering it to [`STACK_LEN_MAX`]. With a larger one, Linux maps at other addresses.
pub fn stack_limit() -> usize {
    let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: the limit lives during the calls.
    unsafe {
        libc::getrlimit(libc::RLIMIT_STACK, &mut limit);
        limit.rlim_cur = limit.rlim_cur.min(STACK_LEN_MAX as u64) & !4_095;
        libc::setrlimit(libc::RLIMIT_STACK, &limit);
    }
    limit.rlim_cur as usize
}

/// Gives this node its arguments and variables, before its program runs. The first argument is the name of the program.
///
/// Each variable has the form `NAME=value`. Of those with one name, the last counts, in this order: `defaults`, those of the host
/// that a node sees, those that the test has set, and `variables`.
///
/// # Panics
/// Outside of a node's process, at a second call, or with more than [`ARGUMENTS_MAX`] arguments behind the name.
pub fn start_with(arguments: Vec<CString>, defaults: Vec<CString>, variables: Vec<CString>) {
    let list = LIST.load(Ordering::Relaxed);
    assert!(is_inside() && !list.is_null(), "only the process of a node has spare arguments");
    assert!(arguments.len() < SPARE_COUNT, "the engine refuses too many arguments");
    let leaked = |text: CString| &*Box::leak(text.into_boxed_c_str());
    let arguments: Vec<&CStr> = arguments.into_iter().map(leaked).collect();
    let mut merged: Vec<&CStr> = Vec::with_capacity(VARIABLES_ROOM);
    for variable in defaults.into_iter().map(leaked).chain(inherited(list)).chain(variables.into_iter().map(leaked)) {
        match merged.binary_search_by_key(&name(variable), |known| name(known)) {
            Ok(position) => merged[position] = variable,
            Err(position) => merged.insert(position, variable),
        }
    }
    let mut of_shell = Vec::with_capacity(VARIABLES_ROOM);
    of_shell.extend(inherited(list).filter(|variable| is_passed(variable)));
    let mut pointers = Vec::with_capacity(VARIABLES_ROOM);
    pointers.extend(terminated(&merged));
    // SAFETY: the list has room for the arguments and the null pointer. All texts live for ever. The threads of a node take turns,
    // so no other one reads either list now.
    unsafe {
        terminated(&arguments).enumerate().for_each(|(position, argument)| list.add(position).write(argument));
        environ = pointers.leak().as_mut_ptr();
    }
    assert!(STARTED.set(Started { arguments, variables: merged, of_shell }).is_ok(), "a process starts once");
}

/// The arguments with which this node has started, as in `/proc/self/cmdline`. There are none before [`start_with`].
pub fn arguments() -> Vec<Vec<u8>> {
    STARTED.get().iter().flat_map(|started| &started.arguments).map(|text| text.to_bytes().to_vec()).collect()
}

/// The variables with which this node has started, as in `/proc/self/environ`. There are none before [`start_with`].
pub fn variables() -> Vec<Vec<u8>> {
    STARTED.get().iter().flat_map(|started| &started.variables).map(|text| text.to_bytes().to_vec()).collect()
}

/// The variables of this node without those from the host's shell. They lie on the stack of an executable, and would shift its addresses.
pub fn own_variables() -> Vec<Vec<u8>> {
    let Started { variables, of_shell, .. } = STARTED.get().expect("the node has started");
    let is_own = |variable: &&&CStr| !of_shell.iter().any(|known| ptr::eq(**variable, *known));
    variables.iter().filter(is_own).map(|text| text.to_bytes().to_vec()).collect()
}

/// Returns the variables of the copy that a node keeps. It copies none, so their lengths do not shift the addresses of the heap.
fn inherited(arguments: *mut *const c_char) -> impl Iterator<Item = &'static CStr> {
    // The kernel puts the host's variables on the stack, between the list of the arguments and the name of the executable. `setenv`
    // puts those of the test on the heap, even if the host has the same value.
    // SAFETY: the call has no requirements.
    let of_host = arguments.addr()..unsafe { libc::getauxval(libc::AT_EXECFN) } as usize;
    // SAFETY: no other thread runs, and libc never frees the text of a variable.
    let set =
        unsafe { NonNull::new(libc::getenv(SET_BY_TEST.as_ptr())).map_or(c"", |names| CStr::from_ptr(names.as_ptr())) };
    let is_kept = move |variable: &&CStr| {
        !of_host.contains(&variable.as_ptr().addr())
            || set.to_bytes().split(|byte| *byte == b'=').any(|set| name(variable) == set)
            || is_passed(variable)
            || SETTINGS.iter().any(|(setting, _)| name(variable) == setting.as_bytes())
    };
    // SAFETY: no other thread runs. The list is null or ends with a null pointer, and libc never frees its texts.
    let all = (0..).map_while(|position| unsafe {
        let variable = (!environ.is_null()).then(|| environ.add(position).read())?;
        (!variable.is_null()).then(|| CStr::from_ptr(variable))
    });
    all.filter(is_kept)
}

fn is_passed(variable: &CStr) -> bool {
    PASSED_PREFIXES.iter().any(|prefix| name(variable).starts_with(prefix))
}

fn terminated<'a>(texts: &'a [&CStr]) -> impl Iterator<Item = *const c_char> + 'a {
    texts.iter().map(|text| text.as_ptr()).chain([ptr::null()])
}

fn name(variable: &CStr) -> &[u8] {
    split(variable.to_bytes()).map_or(variable.to_bytes(), |(name, _)| name)
}

fn split(variable: &[u8]) -> Option<(&[u8], &[u8])> {
    let end = variable.iter().position(|byte| *byte == b'=')?;
    Some((&variable[..end], &variable[end + 1..]))
}
