//! Background work: what a child process or a further thread does at its start, or after a rest. A fault can hold it for seconds.
//!
//! Computing takes no virtual time, so such work would always be over at once. A real rewrite of a large file takes minutes.

use std::ffi::c_long;

use super::Kernel;
use super::base::{Deadline, MILLISECOND_NS};
use super::identity::PROCESS_ID;
use super::process::threads::{Awaited, Breaks, Wait};
use super::scheduler::Turn;
use crate::message::Output;

/// A thread that has changed nothing for this time has rested.
const REST_NS: u64 = 100 * MILLISECOND_NS;

/// The work that the engine wants to hold.
pub struct Hold {
    /// The beginning of its name.
    work: String,
    /// The monotonic time at which the hold ends.
    until_ns: u64,
}

/// Returns the verb of a call that begins work. A thread that only polls and sleeps has none.
fn verb(number: c_long) -> Option<&'static str> {
    Some(match number {
        libc::SYS_open | libc::SYS_openat | libc::SYS_creat => "opens",
        libc::SYS_write | libc::SYS_writev | libc::SYS_pwrite64 | libc::SYS_pwritev | libc::SYS_ftruncate => "writes",
        libc::SYS_fsync | libc::SYS_fdatasync | libc::SYS_sync_file_range | libc::SYS_msync => "syncs",
        libc::SYS_io_submit => "submits I/O",
        libc::SYS_rename | libc::SYS_renameat | libc::SYS_renameat2 => "renames",
        libc::SYS_unlink | libc::SYS_unlinkat => "removes",
        libc::SYS_connect | libc::SYS_sendto | libc::SYS_sendmsg => "sends",
        _ => return None,
    })
}

impl Kernel {
    pub(super) fn expect_work(&mut self, work: String, lasts_ns: u64) {
        self.holds.push(Hold { work, until_ns: self.machine.base.now().saturating_add(lasts_ns) });
    }

    /// Tells the engine if the running thread begins background work with this call. Its turn ends if that work is held.
    #[inline]
    pub fn begin_work(&mut self, number: c_long) -> Turn {
        let is_main = self.process.threads.running() == PROCESS_ID;
        match verb(number).filter(|_| !is_main && self.process.job.is_none()) {
            Some(verb) => self.work(verb),
            None => Turn::Continues,
        }
    }

    fn work(&mut self, verb: &str) -> Turn {
        let is_child = self.process.threads.running() == self.process.ties.id;
        let (now_ns, thread) = (self.machine.base.now(), self.process.threads.own());
        if thread.worked_ns.replace(now_ns).is_some_and(|worked_ns| now_ns < worked_ns + REST_NS) {
            return Turn::Continues;
        }
        // The workers of a pool differ only in their numbers.
        let is_kept = |byte: &u8| byte.is_ascii_alphabetic() || b"-_.:".contains(byte);
        let name: String = thread.comm().into_iter().filter(is_kept).map(char::from).collect();
        let work = format!("{} `{name}` that {verb}", if is_child { "a child process" } else { "a thread" });
        self.holds.retain(|hold| hold.until_ns > now_ns);
        let hold = self.holds.iter().position(|hold| work.starts_with(&hold.work)).map(|at| self.holds.remove(at));
        self.output(Output::Work(work));
        let Some(Hold { until_ns, .. }) = hold else { return Turn::Continues };
        self.has_held = true;
        let until = Some(Deadline::Monotonic(until_ns));
        self.process.threads.wait(Wait { on: Awaited::Turn, until, breaks: Breaks::ForHandlers });
        Turn::Ends
    }

    /// Ends all holds, because the faults have ended.
    pub(super) fn end_holds(&mut self) {
        self.holds.clear();
        if std::mem::take(&mut self.has_held) {
            self.end_starvation();
        }
    }
}
