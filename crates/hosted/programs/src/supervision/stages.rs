//! The stages of a node before its server: it waits for the groups before it, and runs `init` on a new disk.
//!
//! A process runs one program, so each stage is a boot of its own.

use std::time::Duration;

use os::message::{Exit, Stream};
use sim::{Io, Time};

use super::known;
use super::reported::{INIT, state};
use super::startup::NodeStartState;
use crate::diagnostics::ending::after_line;
use crate::host::exit::ExitVerdict;
use crate::host::supervisor::{Supervisor, SupervisorAction};
use crate::vocabulary::Vocabulary;

/// The time between two looks at the other processes.
pub const POLL: Duration = Duration::from_millis(50);

pub const NOT_ADMITTED: &str = "did not finish its `members.init`";

/// What the stages and the server need to know of a machine's group.
pub trait GroupMember: Send + Sync + Sized + 'static {
    /// Reads or changes the start of this machine. The action must not call this again.
    fn start<T>(io: &Io<'_, Vocabulary>, action: impl FnOnce(&mut NodeStartState) -> T) -> T;

    fn must_wait(&self, io: &Io<'_, Vocabulary>) -> bool;

    /// Whether a test command or an action runs on this machine.
    fn has_command(_: &Io<'_, Vocabulary>) -> bool {
        false
    }

    /// Takes a line of `init`.
    fn judge(&self, line: &str, io: &mut Io<'_, Vocabulary>);

    /// Whether `init` has prepared the disk. Each boot must ask, because only the first one learns of a wipe.
    fn is_initialised(io: &Io<'_, Vocabulary>) -> bool {
        Self::start(io, |node| {
            node.is_initialised &= !io.has_new_disk();
            node.is_initialised
        })
    }

    /// Returns the supervisor of a boot without a program.
    fn wait(self, io: &Io<'_, Vocabulary>) -> Box<dyn Supervisor> {
        Self::start(io, |node| node.missing = Some("waited for the groups of `after`".into()));
        Box::new(WaitingSupervisor { member: self, deadline: Time::ZERO })
    }

    /// Returns the supervisor of a boot with `init`.
    fn initialise(self, io: &Io<'_, Vocabulary>) -> Box<dyn Supervisor> {
        Self::start(io, |node| node.begin(Some("did not finish its `init`".into())));
        Box::new(InitSupervisor::new(self, None))
    }
}

struct WaitingSupervisor<M> {
    member: M,
    deadline: Time,
}

impl<M: GroupMember> Supervisor for WaitingSupervisor<M> {
    fn is_spared(&self) -> bool {
        true
    }

    fn on_line(&mut self, _: Stream, _: &str, _: &mut Io<'_, Vocabulary>) {}

    fn on_exit(&mut self, _: &Exit, _: &mut Io<'_, Vocabulary>) -> ExitVerdict {
        ExitVerdict::Failed
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        self.deadline = io.now() + POLL;
        (!self.member.must_wait(io)).then(|| SupervisorAction::Restart("its turn to start has come".into()))
    }

    fn deadline(&self) -> Option<Time> {
        Some(self.deadline)
    }
}

/// The supervisor of `init`. No operator would start a server on the remains of a crashed `initdb`, so no fault strikes its machine.
pub struct InitSupervisor<M> {
    member: M,
    last_line: Option<String>,
    /// The timeout of `members.init`. That command meets the faults of the other nodes, so it starts again until it succeeds.
    try_until: Option<Time>,
}

impl<M: GroupMember> InitSupervisor<M> {
    pub fn new(member: M, try_until: Option<Time>) -> InitSupervisor<M> {
        InitSupervisor { member, last_line: None, try_until }
    }

    fn note_setback(&mut self, ending: &str, io: &Io<'_, Vocabulary>) {
        let printed = after_line(self.last_line.take());
        M::start(io, |node| node.missing = Some(format!("{NOT_ADMITTED} (it last {ending}{printed})")));
    }
}

impl<M: GroupMember> Supervisor for InitSupervisor<M> {
    fn is_spared(&self) -> bool {
        true
    }

    fn on_report(&self, lines: &[String], io: &Io<'_, Vocabulary>) {
        lines.iter().for_each(|line| known::hear(line, io));
    }

    fn on_line(&mut self, _: Stream, line: &str, io: &mut Io<'_, Vocabulary>) {
        self.member.judge(line, io);
        if !line.trim().is_empty() {
            self.last_line = Some(line.to_owned());
        }
    }

    fn on_exit(&mut self, exit: &Exit, io: &mut Io<'_, Vocabulary>) -> ExitVerdict {
        if exit.code == 0 {
            M::start(io, |node| node.is_initialised = true);
        } else if self.try_until.is_some() {
            self.note_setback(&exit.reason, io);
        } else {
            let printed = after_line(self.last_line.take());
            state(INIT.broken, 0, format_args!("ran its `init`, which {}{printed}", exit.reason), io);
        }
        ExitVerdict::Planned
    }

    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction> {
        (self.try_until? <= io.now()).then(|| {
            self.note_setback("ran for its whole `timeout`", io);
            SupervisorAction::Restart("`members.init` ran for its whole `timeout`".into())
        })
    }

    fn deadline(&self) -> Option<Time> {
        self.try_until
    }
}
