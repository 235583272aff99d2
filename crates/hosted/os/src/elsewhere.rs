//! The same interface for platforms without support. No value of these types exists there.

use std::convert::Infallible;
use std::ffi::{CString, OsStr};
use std::io;
use std::process::Command;

use crate::message::Exit;

/// The process has ended.
#[derive(Clone, Debug)]
pub struct Ended(Infallible);

impl Ended {
    /// The loop in which a thread spins.
    pub fn suspect(&self) -> Option<crate::code::Suspect> {
        match self.0 {}
    }

    /// The reason, as part of a sentence.
    pub fn reason(&self) -> String {
        match self.0 {}
    }

    /// Whether a limit of the real machine can be the cause.
    pub fn may_be_of_host(&self) -> bool {
        match self.0 {}
    }

    /// Returns a sentence and a way out, if the reason is a limit of the harness.
    pub fn limit(&self) -> Option<(String, &'static str)> {
        match self.0 {}
    }
}

/// The engine's side of a nursery.
pub struct Nursery(Infallible);

impl Nursery {
    /// Fails, because there is no support for this platform.
    ///
    /// # Errors
    /// Always.
    pub fn start(_: Command, _: &'static dyn crate::code::Inspector) -> io::Result<&'static Nursery> {
        Err(io::ErrorKind::Unsupported.into())
    }

    /// Starts a process.
    ///
    /// # Errors
    /// Never, because there is no nursery.
    pub fn boot(&'static self) -> io::Result<Process> {
        match self.0 {}
    }
}

/// A process of a node.
pub struct Process(Infallible);

impl Process {
    /// Limits its memory.
    pub fn with_memory_limit(self, _: Option<u64>) -> Process {
        match self.0 {}
    }

    /// Lets the process run.
    ///
    /// # Errors
    /// Never, because there is no process.
    pub fn exchange(&mut self, _: &[u8], _: &mut Vec<u8>) -> Result<(), Ended> {
        match self.0 {}
    }

    /// Copies the process.
    pub fn snapshot(&mut self, _: u64) -> Option<Snapshot> {
        match self.0 {}
    }
}

/// A copy of a process.
pub struct Snapshot(Infallible);

impl Snapshot {
    /// The memory that it keeps.
    pub fn bytes(&self) -> u64 {
        match self.0 {}
    }

    /// Starts a process from the copy.
    pub fn resume(&self) -> Option<Process> {
        match self.0 {}
    }
}

/// Fails, because there is no support for this platform.
///
/// # Errors
/// Always.
pub fn copy_of_program(_: impl IntoIterator<Item: AsRef<OsStr>>) -> io::Result<Command> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Returns `false`, because no node runs.
pub fn has_open(_: &str) -> bool {
    false
}

/// Is never called, because no node runs.
pub fn start_with(_: Vec<CString>, _: Vec<CString>, _: Vec<CString>) {
    unreachable!("no node runs on this platform")
}

/// Is never called, because no node runs.
pub fn exec(_: &std::path::Path) -> Exit {
    unreachable!("no node runs on this platform")
}

/// Is never called, because no node runs.
pub fn cannot_start(_: crate::message::Subject, _: String, _: &str) -> ! {
    unreachable!("no node runs on this platform")
}

/// Returns none, because no node runs.
pub fn host_limits() -> Vec<String> {
    Vec::new()
}

/// Returns none, because no node runs.
pub fn arguments() -> Vec<Vec<u8>> {
    Vec::new()
}

/// Returns none, because no node runs.
pub fn variables() -> Vec<Vec<u8>> {
    Vec::new()
}

/// Does nothing, because no nursery starts copies of this program.
pub fn serve(_: Box<dyn FnOnce(Vec<u8>) -> String + Send + '_>) {}

/// Is never called, because no node runs.
pub fn call_name(_: i64) -> String {
    unreachable!("no node runs on this platform")
}

/// Returns nothing, because no node runs.
pub fn describe_real(_path: &str, _folders: &[String], _local_data: &[String], _has_time: bool) -> Option<Vec<u8>> {
    None
}

/// Returns false, because no node runs.
pub fn is_instrumented() -> bool {
    false
}

/// Whether this is the process of a node.
pub fn is_inside() -> bool {
    false
}

/// Does nothing.
pub fn tell(_: &[u8]) {}

/// Does nothing, because no node runs.
pub fn watch_captures<'a, F: ?Sized + 'a>(_: impl IntoIterator<Item = &'a F>) {}

/// Only calls the function.
pub fn watch_panics<T>(_: Vec<String>, main: impl FnOnce() -> T) -> T {
    main()
}

/// Only calls the function.
pub fn printed_by<T>(function: impl FnOnce() -> T) -> (T, String) {
    (function(), String::new())
}

/// Is never called, because no program runs.
pub fn exit(Exit { reason, .. }: Exit) -> ! {
    unreachable!("no program runs on this platform, and one has ended: {reason}")
}

/// The time since the boot of this node.
pub fn uptime() -> std::time::Duration {
    unreachable!("no node runs on this platform")
}

/// Is never called, because no node runs.
pub fn is_healed() -> bool {
    unreachable!("no node runs on this platform")
}

/// Whether a fault of the disk has failed or shortened a call of this process.
pub fn has_disk_error() -> bool {
    false
}

/// Is never called, because no node runs.
pub fn host_level() -> u8 {
    unreachable!("no node runs on this platform")
}
