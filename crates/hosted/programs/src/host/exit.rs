//! The exit policy: which ends of a program are failures.

use os::disk::FileId;
use os::message::Exit;
use sim::{Io, Membership, Remark, Signal, Time};

use super::disk_errors::DiskErrors;
use crate::vocabulary::Vocabulary;

const SIGABRT: i32 = 6;
const SIGTERM: i32 = 15;

/// The exit codes of a crash: a panic of Go or Rust, and the fatal signals that a shell passes on.
pub const CRASH_CODES: [u8; 8] = [2, 101, 132, 133, 134, 135, 136, 139];

/// What the end of a program means.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ExitVerdict {
    /// The process boots again.
    Planned,
    /// It is correct after `SIGTERM`.
    Clean,
    Failed,
    /// It has failed, with a code that its scenario file could declare.
    Undeclared,
}

impl ExitVerdict {
    pub(crate) fn of(exit: &Exit) -> ExitVerdict {
        if exit.is_clean() { ExitVerdict::Clean } else { ExitVerdict::Failed }
    }
}

/// Remembers the signals and errors that excuse the end of one boot.
pub(super) struct ExitPolicy {
    /// It takes the place of `SIGTERM`.
    stop_signal: Option<i32>,
    has_got_sigterm: bool,
    disk_errors: DiskErrors,
    has_lost_child: bool,
}

impl ExitPolicy {
    pub(super) fn new(stop_signal: Option<i32>) -> ExitPolicy {
        ExitPolicy { stop_signal, has_got_sigterm: false, disk_errors: DiskErrors::default(), has_lost_child: false }
    }

    pub(super) fn stop_signal(&self) -> i32 {
        self.stop_signal.unwrap_or(SIGTERM)
    }

    pub(super) fn on_signal(&mut self, signal: Signal) {
        self.has_got_sigterm |= signal == Signal::Terminate;
        self.has_lost_child |= signal == Signal::KillChild;
    }

    pub(super) fn on_disk_error(&mut self, file: FileId) {
        self.disk_errors.on_error(file);
    }

    pub(super) fn on_synced(&mut self, file: FileId, is_good: bool, now: Time) {
        if is_good { self.disk_errors.on_good_sync(file, now) } else { self.disk_errors.on_error(file) }
    }

    /// Whether the kill of a child excuses each end. The parent may die of `SIGPIPE`, for example.
    pub(super) fn excuses_all(&self) -> bool {
        self.has_lost_child
    }

    /// Whether the program may die of this signal, because the engine has sent it.
    pub(super) fn excuses_death_by(&self, signal: i32) -> bool {
        signal == self.stop_signal() && self.has_got_sigterm
    }

    pub(super) fn has_disk_excuse(&self) -> bool {
        self.disk_errors.are_excuse()
    }

    /// Whether a server has given up after a disk error. PostgreSQL and InnoDB do that with `abort`.
    pub(super) fn excuses_abort(&self, signal: i32) -> bool {
        signal == SIGABRT && self.has_disk_excuse()
    }

    /// Reports an exit to the engine. `ending` is its meaning unless the kill of a child excuses it.
    pub(super) fn stop(&self, exit: Exit, ending: ExitVerdict, io: &mut Io<'_, Vocabulary>) {
        let is_changing = io.membership(io.id()) != Membership::Member;
        let ending = match ending {
            _ if self.has_lost_child => ExitVerdict::Planned,
            // A node exits once it learns of its removal, or if it cannot reach the cluster that it must join.
            ExitVerdict::Clean if is_changing => ExitVerdict::Planned,
            _ if is_changing && !CRASH_CODES.contains(&exit.code) => ExitVerdict::Planned,
            ExitVerdict::Undeclared if self.excuses_death_by(i32::from(exit.code) - 128) => ExitVerdict::Clean,
            _ => ending,
        };
        // The reason is a part of the digest and of the identity, and a remark is not.
        if ending == ExitVerdict::Undeclared && self.has_got_sigterm {
            let code = exit.code;
            let text = format!("this exit follows SIGTERM; if it is an orderly shutdown, set `sigterm_code = {code}`");
            io.remark(Remark::Hint { text });
        }
        if self.disk_errors.has_recovered() {
            sim::end_disk_excuse(io);
        }
        match ending {
            ExitVerdict::Planned => io.stop_to_restart(exit.reason),
            ExitVerdict::Clean => io.stop(exit.reason),
            ExitVerdict::Failed | ExitVerdict::Undeclared => io.stop_with_error(exit.reason),
        }
    }
}
