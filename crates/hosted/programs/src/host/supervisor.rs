//! The engine's side of a program's input and output.
//!
//! A linked program records its own facts and operations. An executable cannot, so a *supervisor* does that for it, from the lines that it
//! prints.

use std::net::Ipv4Addr;
use std::time::Duration;

use os::delay::DelayPlan;
use os::disk::FileId;
use os::message::{Exit, Job, JobId, JobOutput, Output, Stream, Subject};
use os::packet::Segment;
use sim::{Io, Task, Time};

use super::event::ServerEvent;
use super::exit::ExitVerdict;
use crate::diagnostics::streams::LineBuffers;
use crate::vocabulary::Vocabulary;

/// Watches a program from its boot to its end.
pub trait Supervisor: Send + Sync {
    /// Whether the process runs the function or the executable that its `Program` has for it.
    fn runs_main(&self) -> bool {
        false
    }

    /// Whether the program's stdin is a pipe.
    fn gives_input(&self) -> bool {
        false
    }

    /// Whether it must see each line before the program goes on.
    fn needs_lines_at_once(&self) -> bool {
        false
    }

    /// The seed of the boot, if the program is a test runner whose threads follow the [plans](SupervisorAction::Delay) of this supervisor.
    fn seed_of_tests(&self) -> Option<u64> {
        None
    }

    /// Whether its connections show that clients reach the nodes. Those of a set-up would hide a script with the wrong port.
    fn counts_contacts(&self) -> bool {
        true
    }

    /// Whether faults stay away from its machine, until the next boot.
    fn is_spared(&self) -> bool {
        false
    }

    /// Whether the node only tests the others, as a client does.
    fn is_workload(&self) -> bool {
        false
    }

    /// Whether its program is a server, and no command that prepares or tests one.
    fn is_server(&self) -> bool {
        false
    }

    /// Whether that server is ready.
    fn is_ready(&self) -> bool {
        false
    }

    /// The time from a stop signal to the kill, unless it is that of the case.
    fn grace(&self) -> Option<Duration> {
        None
    }

    /// Whether this has started in an earlier boot on the same disk.
    fn has_started_before(&self, _: &Subject, _: &Io<'_, Vocabulary>) -> bool {
        false
    }

    /// Can read the disk, and add files, before the program starts.
    fn on_mount(&self, _: &mut Io<'_, Vocabulary>) {}

    /// Takes what only the health of a server depends on.
    fn on_event(&mut self, _: ServerEvent<'_>, _: &mut Io<'_, Vocabulary>) {}

    /// Learns that a process has reported `setup_complete`.
    fn on_setup(&mut self, _: &Io<'_, Vocabulary>) {}

    /// Takes the number of system calls in a step, before its outputs.
    fn on_calls(&mut self, _: u32) {}

    /// Sees each output of the program, before the engine carries it out.
    fn on_output(&mut self, _: &Output, _: &Io<'_, Vocabulary>) {}

    /// Receives a line that the program has printed, without its end.
    fn on_line(&mut self, stream: Stream, line: &str, io: &mut Io<'_, Vocabulary>);

    /// Receives the lines of a sanitizer's report, which ends the run.
    fn on_report(&self, _: &[String], _: &Io<'_, Vocabulary>) {}

    /// Learns that a node has sent data to the program, or that the program has sent a datagram, which may need no answer.
    fn on_data(&mut self, _: &Io<'_, Vocabulary>) {}

    /// Whether it takes a segment of TCP between its machine and a peer off the wire.
    fn intercepts(&mut self, _peer: Ipv4Addr, _: &Segment, _is_own: bool, _: &Io<'_, Vocabulary>) -> bool {
        false
    }

    /// Sees each other segment that its machine sends or receives.
    fn on_segment(&mut self, _peer: Ipv4Addr, _: &Segment, _is_own: bool, _: &Io<'_, Vocabulary>) {}

    /// Learns that a fault resets the connection with this fingerprint, or all those with a peer.
    fn on_reset(&mut self, _peer: Ipv4Addr, _fingerprint: Option<u64>, _: &Io<'_, Vocabulary>) {}

    /// Sees what the program writes into a file.
    fn on_write(&mut self, _: FileId, _at: u64, _: &[u8]) {}

    fn on_job(&mut self, _: JobId, _: &JobOutput, _: &mut Io<'_, Vocabulary>) {}

    /// Gets a task of the operator. A program that only prepares its machine ignores it.
    fn on_task(&mut self, _: Task, _: &mut Io<'_, Vocabulary>) {}

    fn on_exit(&mut self, exit: &Exit, io: &mut Io<'_, Vocabulary>) -> ExitVerdict;

    /// Runs whenever the program waits, and at the deadline.
    fn act(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<SupervisorAction>;

    fn deadline(&self) -> Option<Time> {
        None
    }
}

/// What a supervisor does to its program.
pub enum SupervisorAction {
    /// Writes to its stdin.
    Write(String),
    /// Kills it for this reason. The process boots again.
    Restart(String),
    StartJob(Job),
    KillJob(JobId),
    /// Sends a segment to a peer in its name.
    Send(Ipv4Addr, Segment),
    /// Gives it a segment in the name of a peer.
    Deliver(Ipv4Addr, Segment),
    /// Replaces its delays. The runs of one boot share all that precedes the first plan.
    Delay(Box<DelayPlan>),
    /// Asks for [`Output::Stacks`].
    ShowThreads,
}

/// A supervisor with the lines that its program has begun.
pub(crate) struct LineBufferedSupervisor {
    pub(super) supervisor: Box<dyn Supervisor>,
    begun: LineBuffers,
    spins: bool,
}

impl LineBufferedSupervisor {
    pub(crate) fn new(supervisor: Box<dyn Supervisor>) -> LineBufferedSupervisor {
        LineBufferedSupervisor { supervisor, begun: Default::default(), spins: false }
    }

    pub(crate) fn hear(&mut self, stream: Stream, text: &[u8], io: &mut Io<'_, Vocabulary>) {
        self.begun.split(stream, text, |line| self.supervisor.on_line(stream, line, io));
    }

    pub(crate) fn on_spin(&mut self, place: Option<String>, io: &mut Io<'_, Vocabulary>) {
        if std::mem::replace(&mut self.spins, place.is_some()) != place.is_some() {
            self.supervisor.on_event(ServerEvent::Spin(place), io);
        }
    }

    pub(crate) fn end(mut self, exit: &Exit, io: &mut Io<'_, Vocabulary>) -> ExitVerdict {
        self.begun.flush(|stream, line| self.supervisor.on_line(stream, line, io));
        self.supervisor.on_exit(exit, io)
    }
}
