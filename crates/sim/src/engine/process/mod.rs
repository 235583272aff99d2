//! Hosted processes, and their interface to the engine.

mod actor;
pub(crate) mod caller;
mod effects;
pub mod file_system;
mod files;
mod host;
mod io;
pub(crate) mod journal;
mod journal_io;
pub(crate) mod kinds;
mod operator;
pub(crate) mod points;
pub(crate) mod script;
pub(crate) mod sharing;

use std::marker::PhantomData;

pub use self::actor::{Actor, ActorIo};
pub(crate) use self::effects::{Bytes, Effect, Effects, FileEffect, Rare};
pub use self::host::Interference;
pub(crate) use self::host::{ActorState, ChosenCall, Cluster, HostState, Load};
pub use self::io::{
    Io, ask_script, assume_atomic_sectors, assume_ext4, delay_restart, end_disk_excuse, renew_disk, set_grace,
    set_unserved, take_script_answer,
};
use crate::vocabulary::{DiskError, Link, NodeId, Protocol, Refusal, Request, Status, Time};

/// A process on a node: a core with an adapter, or any other code that acts only through [`Io`].
///
/// The value lives from a boot to the next crash. It must be deterministic: no clock, no random numbers of its own, and
/// no iteration without a fixed order. Otherwise a seed cannot be replayed.
///
/// All methods are inputs except [`next_deadline`](Self::next_deadline). The engine calls this one after every input.
///
/// [`Actor`] is a shorter form for simple protocols.
#[diagnostic::on_unimplemented(note = "implement `Actor` for `{Self}`, or `Process` if it needs files or streams")]
pub trait Process: Sized + 'static {
    /// The types of the system's messages, facts and operations.
    type Protocol: Protocol;

    /// Whether the actions of a call happen one after the other, like the system calls of a program. A fault that strikes at a
    /// [disk request](crate::Trigger) then holds back or drops the later facts too.
    ///
    /// Otherwise these facts are stated: a state machine changes its memory first, and acts afterwards.
    const IS_SEQUENTIAL: bool = false;

    /// Starts for the first time, or restarts after a crash. [`Io::surviving`] reads the files on the disk.
    ///
    /// # Errors
    /// Returns a [`Refusal`] if the process cannot serve with the data on its disk. This is a violation, unless the
    /// node had a fault of the class [`Detected`](crate::FaultClass::Detected).
    fn boot(io: &mut Io<'_, Self::Protocol>) -> Result<Self, Refusal>;

    /// Handles a message.
    fn on_message(&mut self, from: NodeId, message: MessageOf<Self>, io: &mut Io<'_, Self::Protocol>);

    /// Handles the deadline from [`next_deadline`](Self::next_deadline).
    ///
    /// # Panics
    /// The default panics, because a deadline that nobody handles would stay due for ever.
    fn on_deadline(&mut self, io: &mut Io<'_, Self::Protocol>) {
        let _ = io;
        panic!("`{}` has a deadline, but does not implement `on_deadline`", std::any::type_name::<Self>());
    }

    /// Returns the time of the next call to [`on_deadline`](Self::on_deadline), by the process's own clock. The default is none.
    fn next_deadline(&self) -> Option<Time> {
        None
    }

    /// Describes the state for a person, such as `log 12, commit 10`. The engine asks only in traced runs, after each input.
    fn status(&self) -> Option<Status> {
        None
    }

    /// Handles a completed sync or a failed request. After a failure, all later requests fail too until the process has
    /// received the report.
    ///
    /// After a failed sync, the content of the disk is unknown. No later sync repeats the failed writes and changes of
    /// names, because the page cache marks them as clean. A process that cannot continue calls [`Io::stop`].
    fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, Self::Protocol>) {
        let _ = (request, result, io);
    }

    /// Handles the start or the end of a session with a peer. Only protocols with streams have sessions.
    fn on_link(&mut self, peer: NodeId, link: Link, io: &mut Io<'_, Self::Protocol>) {
        let _ = (peer, link, io);
    }

    /// Handles a signal. Only a scenario with the knob [`SIGTERM_PPM`](crate::SIGTERM_PPM) or [`SIGCONT_PPM`](crate::SIGCONT_PPM) has
    /// signals.
    fn on_signal(&mut self, signal: Signal, io: &mut Io<'_, Self::Protocol>) {
        let _ = (signal, io);
    }

    /// Handles the end of the process on a machine that keeps running: the fault `stop`, or [`Io::stop`]. Returns whether the value
    /// lives on as the machine, for example to refuse connections. Otherwise the actions of this call are dropped.
    ///
    /// A machine still gets [`on_message`](Self::on_message) and [`on_deadline`](Self::on_deadline), and its clock goes on. It can
    /// [`send`](Io::send), [`note`](Io::note) and count, also in this call. Its facts, operations, disk requests and delayed messages
    /// are dropped. The node is down for checkers and the survival budget, and has no sessions. The inbox of the process is lost.
    fn on_stop(&mut self, stop: Stop, io: &mut Io<'_, Self::Protocol>) -> bool {
        let _ = (stop, io);
        false
    }

    /// Starts the next process on a machine that has [lived on](Self::on_stop), in place of [`boot`](Self::boot). [`Io::now`] begins
    /// at 0 again, and `uptime` is the present time by the old clock.
    ///
    /// # Errors
    /// Like [`boot`](Self::boot). A refusal also ends the machine.
    // With `self`, it would hide a method `restart(&mut self)` of an existing process.
    fn restart(machine: Self, uptime: Time, io: &mut Io<'_, Self::Protocol>) -> Result<Self, Refusal> {
        let _ = (machine, uptime);
        Self::boot(io)
    }

    /// Returns a line for each thread, with the thing that it waits for. The engine asks in a traced run that ends without progress.
    /// The process gets no input after that.
    fn threads(process: &mut Self) -> Vec<String> {
        let _ = process;
        Vec::new()
    }

    /// The text that the process has printed after its last line, for the trace of a crash.
    fn unfinished_note(_: &Self) -> Option<String> {
        None
    }
}

/// The end of a process, for [`Process::on_stop`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Stop {
    /// Whether some actions of the process never took effect. The stop struck between two of them or during a pause that held them, or
    /// a message still waited for the disk. The value is then ahead of the world: it may hold an answer whose write never happened.
    pub is_cut_short: bool,
}

/// A signal of the operating system, for [`Process::on_signal`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Signal {
    /// SIGTERM: the process should finish its work and call [`Io::stop`]. It is killed after 2 s, or at the heal.
    Terminate,
    /// SIGCONT: a pause has ended. It comes before all other inputs.
    Continue,
    /// SIGKILL for one of its [children](Io::set_has_children). The process itself goes on.
    KillChild,
    /// The moment of a [`Halt`](crate::Halt) has come.
    Visit,
    /// The operator has a [task](Io::take_task) for the process, the plan has a fault that only the process can carry out, or a request to a
    /// script has its answer.
    Task,
}

/// The message type of a process.
pub type MessageOf<T> = <<T as Process>::Protocol as Protocol>::Message;

/// A process without any behaviour, as the client of a system without clients.
pub struct Idle<P>(PhantomData<fn() -> P>);

impl<P> Clone for Idle<P> {
    fn clone(&self) -> Self {
        Idle(PhantomData)
    }
}

impl<P: Protocol> Process for Idle<P> {
    type Protocol = P;

    fn boot(_: &mut Io<'_, P>) -> Result<Self, Refusal> {
        Ok(Idle(PhantomData))
    }

    fn on_message(&mut self, _: NodeId, _: P::Message, _: &mut Io<'_, P>) {}
}
