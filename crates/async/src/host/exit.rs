//! The exit policy: which ends of a program are failures.

use std::time::Duration;

use os::disk::DiskOutput;
use os::message::Exit;
use sim::{Io, Signal, Time};

use super::choices::has_verdict_rules;
use crate::vocabulary::Vocabulary;

const SIGABRT: i32 = 6;
const SIGTERM: i32 = 15;

/// The time in which a program may exit after the kill of its child, in a case without the verdict rules. With them it may do so until
/// the engine restarts it.
const GIVING_UP: Duration = Duration::from_secs(2);

/// The exit code by which a shell passes on the `SIGKILL` of its child. It names its cause, so it may come at any later time.
const CHILD_KILLED: u8 = 128 + 9;

/// A program has recovered from a disk error after this many good syncs, or after it has used its disk in this many seconds. A shutdown
/// that the error has caused can also sync some files, and take some time.
const RECOVERY_SYNCS: u32 = 64;
const RECOVERY_SECONDS: u32 = 20;

/// What the end of a program means.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ending {
    /// The process boots again.
    Planned,
    /// It is correct after `SIGTERM`.
    Clean,
    Failed,
    /// It has failed, with a code that its scenario file could declare.
    Undeclared,
}

impl Ending {
    pub(crate) fn of(exit: &Exit) -> Ending {
        if exit.is_clean() { Ending::Clean } else { Ending::Failed }
    }
}

/// What a program has done since its last disk error.
#[derive(Default)]
struct SinceError {
    syncs: u32,
    /// The seconds in which it has written or synced. The time since the error would include a pause.
    seconds: u32,
    next_second: Time,
}

impl SinceError {
    /// A shutdown can sync many files at once, so the syncs must take more than a second.
    fn has_recovered(&self) -> bool {
        (self.syncs >= RECOVERY_SYNCS && self.seconds > 1) || self.seconds >= RECOVERY_SECONDS
    }
}

/// Remembers the signals and errors that excuse the end of one boot.
#[derive(Default)]
pub(super) struct ExitPolicy {
    /// It takes the place of `SIGTERM`.
    stop_signal: Option<i32>,
    has_got_sigterm: bool,
    since_error: Option<SinceError>,
    has_verdict_rules: bool,
    /// Until then, the kill of a child excuses an exit.
    may_give_up_until: Option<Time>,
}

impl ExitPolicy {
    pub(super) fn new(stop_signal: Option<i32>, io: &Io<'_, Vocabulary>) -> ExitPolicy {
        ExitPolicy { stop_signal, has_verdict_rules: has_verdict_rules(io), ..ExitPolicy::default() }
    }

    pub(super) fn stop_signal(&self) -> i32 {
        self.stop_signal.unwrap_or(SIGTERM)
    }

    pub(super) fn on_signal(&mut self, signal: Signal, now: Time) {
        self.has_got_sigterm |= signal == Signal::Terminate;
        if signal == Signal::KillChild {
            self.may_give_up_until = Some(if self.has_verdict_rules { Time::MAX } else { now + GIVING_UP });
        }
    }

    pub(super) fn on_disk(&mut self, output: &DiskOutput, now: Time) {
        match output {
            DiskOutput::Failed(..) => self.since_error = Some(SinceError::default()),
            DiskOutput::Write(..) => self.note_success(0, now),
            _ => {}
        }
    }

    pub(super) fn on_synced(&mut self, has_failed: bool, now: Time) {
        if has_failed { self.since_error = Some(SinceError::default()) } else { self.note_success(1, now) }
    }

    fn note_success(&mut self, syncs: u32, now: Time) {
        let Some(since) = self.since_error.as_mut().filter(|_| self.has_verdict_rules) else { return };
        since.syncs = since.syncs.saturating_add(syncs);
        if since.next_second <= now {
            (since.seconds, since.next_second) = (since.seconds + 1, now + Duration::from_secs(1));
        }
    }

    /// Whether the kill of a child excuses each end. The parent may die of `SIGPIPE`, or wait for ever for a lock of its child.
    pub(super) fn excuses_all(&self) -> bool {
        self.has_verdict_rules && self.may_give_up_until.is_some()
    }

    /// Whether the program may die of this signal, because the engine has sent it.
    pub(super) fn excuses_death_by(&self, signal: i32) -> bool {
        signal == self.stop_signal() && self.has_got_sigterm
    }

    /// Whether a server has given up after a disk error. PostgreSQL and InnoDB do that with `abort`.
    pub(super) fn excuses_abort(&self, signal: i32) -> bool {
        signal == SIGABRT && self.since_error.as_ref().is_some_and(|since| !since.has_recovered())
    }

    /// Reports an exit to the engine. `ending` is its meaning unless the kill of a child excuses it.
    pub(super) fn stop(&self, exit: Exit, ending: Ending, io: &mut Io<'_, Vocabulary>) {
        let is_excused = self.may_give_up_until.is_some_and(|until| io.now() <= until || exit.code == CHILD_KILLED);
        let ending = match ending {
            _ if is_excused => Ending::Planned,
            Ending::Undeclared if self.excuses_death_by(i32::from(exit.code) - 128) => Ending::Clean,
            _ => ending,
        };
        // The reason is a part of the digest and of the identity, and a note is not.
        if ending == Ending::Undeclared && self.has_got_sigterm {
            let code = exit.code;
            io.note(format_args!(
                "sim: this exit follows SIGTERM; if it is an orderly shutdown, set `sigterm_code = {code}`"
            ));
        }
        if self.since_error.as_ref().is_some_and(SinceError::has_recovered) {
            sim::internal::end_disk_excuse(io);
        }
        match ending {
            Ending::Planned => io.stop_to_restart(exit.reason),
            Ending::Clean => io.stop(exit.reason),
            Ending::Failed | Ending::Undeclared => io.stop_with_error(exit.reason),
        }
    }
}
