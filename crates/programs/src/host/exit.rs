//! The exit policy: which ends of a program are failures.

use std::time::Duration;

use os::disk::FileId;
use os::message::Exit;
use sim::{Io, Revision, Signal, Time, revision};

use super::disk_errors::DiskErrors;
use crate::vocabulary::Vocabulary;

const SIGABRT: i32 = 6;
const SIGTERM: i32 = 15;

/// The time in which a program may exit after the kill of its child, in a case whose engine does not
/// [restart](Revision::restarts_parents) the program.
const GIVING_UP: Duration = Duration::from_secs(2);

/// The exit code by which a shell passes on the `SIGKILL` of its child. It names its cause, so it may come at any later time.
const CHILD_KILLED: u8 = 128 + 9;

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
    revision: Revision,
    /// Until then, the kill of a child excuses an exit.
    may_give_up_until: Option<Time>,
}

impl ExitPolicy {
    pub(super) fn new(stop_signal: Option<i32>, io: &Io<'_, Vocabulary>) -> ExitPolicy {
        let (disk_errors, revision) = (DiskErrors::default(), revision(io));
        ExitPolicy { stop_signal, has_got_sigterm: false, disk_errors, revision, may_give_up_until: None }
    }

    pub(super) fn stop_signal(&self) -> i32 {
        self.stop_signal.unwrap_or(SIGTERM)
    }

    pub(super) fn on_signal(&mut self, signal: Signal, now: Time) {
        self.has_got_sigterm |= signal == Signal::Terminate;
        if signal == Signal::KillChild {
            self.may_give_up_until = Some(if self.revision.restarts_parents() { Time::MAX } else { now + GIVING_UP });
        }
    }

    pub(super) fn on_disk_error(&mut self, file: FileId) {
        self.disk_errors.on_error(file);
    }

    pub(super) fn on_synced(&mut self, file: FileId, is_good: bool, now: Time) {
        if !is_good {
            self.disk_errors.on_error(file);
        } else if self.revision.ends_disk_excuses() {
            self.disk_errors.on_good_sync(file, now);
        }
    }

    /// Whether the kill of a child excuses each end. The parent may die of `SIGPIPE`, for example.
    pub(super) fn excuses_all(&self) -> bool {
        self.revision.restarts_parents() && self.may_give_up_until.is_some()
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
        let is_excused = self.may_give_up_until.is_some_and(|until| io.now() <= until || exit.code == CHILD_KILLED);
        let ending = match ending {
            _ if is_excused => ExitVerdict::Planned,
            ExitVerdict::Undeclared if self.excuses_death_by(i32::from(exit.code) - 128) => ExitVerdict::Clean,
            _ => ending,
        };
        // The reason is a part of the digest and of the identity, and a note is not.
        if ending == ExitVerdict::Undeclared && self.has_got_sigterm {
            let code = exit.code;
            io.note(format_args!(
                "sim: this exit follows SIGTERM; if it is an orderly shutdown, set `sigterm_code = {code}`"
            ));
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
