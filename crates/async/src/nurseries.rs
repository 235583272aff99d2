//! The copies of this program that run hosted programs. They start when they are needed first.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::{env, thread};

use os::Nursery;

use crate::ending::give_up;

/// The variable with the name of the program that a copy shall run.
const PROGRAM: &str = "SQUALL_PROGRAM";

/// Settings of C libraries, which read them before the program starts.
const ENVIRONMENT: [(&str, &str); 2] = [
    // With several arenas, the allocator of libc reads files while it holds a lock. The simulated call would need the same lock.
    ("MALLOC_ARENA_MAX", "1"),
    // Libraries of TLS must not use the instruction `rdrand`, whose numbers no seed decides.
    ("OPENSSL_ia32cap", "~0x4000000000000000"),
];

static NURSERIES: Mutex<BTreeMap<String, Copy>> = Mutex::new(BTreeMap::new());

/// A copy of this program.
enum Copy {
    /// The arguments with which it reaches the hosted program again.
    Planned(Vec<OsString>),
    Started(&'static Nursery),
}

/// Returns the name of the hosted program if this process is a copy.
#[expect(clippy::disallowed_methods, reason = "the variable decides about the process, and not about a simulation")]
pub fn program_of_copy() -> Option<String> {
    env::var(PROGRAM).ok()
}

/// Remembers how to reach the current place in a copy: by the same test, or by the same arguments.
pub fn plan(program: &str) {
    let thread = thread::current();
    let arguments = match thread.name().filter(|name| *name != "main") {
        Some(test) => {
            [test, "--exact", "--include-ignored", "--nocapture", "--test-threads=1"].map(OsString::from).into()
        }
        None => env::args_os().skip(1).collect(),
    };
    let mut nurseries = NURSERIES.lock().unwrap_or_else(PoisonError::into_inner);
    nurseries.entry(program.to_owned()).or_insert(Copy::Planned(arguments));
}

/// Starts a process of a hosted program. The run ends if the operating system refuses that.
pub fn boot(program: &str) -> os::Process {
    let mut nurseries = NURSERIES.lock().unwrap_or_else(PoisonError::into_inner);
    let copy = nurseries.get_mut(program).expect("a program is planned when its scenario is built");
    let nursery = match copy {
        Copy::Started(nursery) => *nursery,
        Copy::Planned(arguments) => {
            let mut command = Command::new(env::current_exe().expect("a running program has a path"));
            command.args(arguments).env(PROGRAM, program).envs(ENVIRONMENT);
            let nursery = Nursery::start(command).unwrap_or_else(|error| {
                let limit = format!("cannot start a copy of this program: {error}");
                give_up(&limit, "in Docker, use `--security-opt seccomp=unconfined`", "")
            });
            *copy = Copy::Started(nursery);
            nursery
        }
    };
    nursery.boot().unwrap_or_else(|error| {
        give_up(&format!("cannot start: {error}"), "allow more processes, or use fewer jobs", "")
    })
}
