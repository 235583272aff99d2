//! The copies of this program that run hosted programs. They start when they are needed first.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::sync::{Mutex, PoisonError};
use std::{env, thread};

use os::Nursery;

use crate::checks::assertions;
use crate::diagnostics::ending::give_up_on_host;
use crate::inspector::BinaryInspector;

/// The variable with the name of the program that a copy shall run.
const PROGRAM: &str = "SQUALL_PROGRAM";

/// A test that builds a scenario again, for example for each seed, uses the same copy.
static NURSERIES: Mutex<BTreeMap<RelaunchCommand, &'static Nursery>> = Mutex::new(BTreeMap::new());

/// The first route to each program.
static FIRST: Mutex<BTreeMap<String, RelaunchCommand>> = Mutex::new(BTreeMap::new());

/// Returns the name of the hosted program if this process is a copy.
#[expect(clippy::disallowed_methods, reason = "the variable decides about the process, and not about a simulation")]
pub fn program_of_copy() -> Option<String> {
    env::var(PROGRAM).ok()
}

/// How a copy reaches a hosted program again.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct RelaunchCommand {
    program: String,
    arguments: Vec<OsString>,
}

impl RelaunchCommand {
    /// Returns the route to the current place: by the same test, or by the same arguments.
    ///
    /// A thread whose name cannot be that of a test does not tell the way, so it takes the first route to this program.
    pub fn here(program: &str) -> RelaunchCommand {
        let thread = thread::current();
        let arguments = match thread.name().filter(|name| *name != "main") {
            Some(test) => {
                [test, "--exact", "--include-ignored", "--nocapture", "--test-threads=1"].map(OsString::from).into()
            }
            None => env::args_os().skip(1).collect(),
        };
        let here = RelaunchCommand { program: program.to_owned(), arguments };
        let mut routes = FIRST.lock().unwrap_or_else(PoisonError::into_inner);
        let first = routes.entry(program.to_owned()).or_insert_with(|| here.clone());
        let is_path = |name: &str| name.chars().all(|letter| letter.is_alphanumeric() || "_:#".contains(letter));
        if thread.name().is_some_and(is_path) { here } else { first.clone() }
    }

    /// Notes one more build of the program, and returns whether it has had an earlier one. A copy serves only the first.
    pub fn is_taken_again(&self) -> bool {
        static TAKEN: Mutex<BTreeSet<RelaunchCommand>> = Mutex::new(BTreeSet::new());
        !TAKEN.lock().unwrap_or_else(PoisonError::into_inner).insert(self.clone())
    }

    /// Returns the nursery of the hosted program. The run ends if the operating system refuses one.
    pub fn nursery(&self) -> &'static Nursery {
        let mut nurseries = NURSERIES.lock().unwrap_or_else(PoisonError::into_inner);
        if !nurseries.contains_key(self) {
            nurseries.insert(self.clone(), self.start());
        }
        nurseries[self]
    }

    fn start(&self) -> &'static Nursery {
        let nursery = os::copy_of_program(&self.arguments).and_then(|mut copy| {
            copy.env(PROGRAM, &self.program).env(assertions::VARIABLE, assertions::DECOY);
            Nursery::start(copy, &BinaryInspector)
        });
        nursery.unwrap_or_else(|error| {
            let limit = format!("cannot start a copy of this program: {error}");
            give_up_on_host(&limit, "allow more processes and memory, or use fewer jobs")
        })
    }
}
