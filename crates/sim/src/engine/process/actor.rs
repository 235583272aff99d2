//! The short form of a process.

use std::any::Any;
use std::fmt::{self, Debug};
use std::mem;
use std::time::Duration;

use super::host::ActorState;
use super::journal::Journal;
use super::{Io, Process};
use crate::vocabulary::{DiskError, Fact, NodeId, Plain, PlainProtocol, Refusal, Request, Time, mix};

/// A simple process: it has messages of any type, one timer, and a durable log.
///
/// Each actor is a [`Process`]. Implement that trait instead for files, streams or signals. A client with operations is a
/// [`Caller`](crate::Caller).
///
/// The value lives from a boot to the next crash. It must be deterministic: no clock, no random numbers of its own, and no iteration
/// over a `HashMap`.
///
/// ```
/// use sim::{Actor, ActorIo, NoFact, NodeId};
///
/// /// Counts its starts, and tells the others of each one once it is durable.
/// struct Node;
///
/// impl Actor for Node {
///     type Message = usize;
///     type Fact = NoFact;
///
///     fn boot(io: &mut ActorIo<'_, Self>) -> Node {
///         let starts = io.log().count() + 1;
///         io.append(b"start");
///         io.sync();
///         io.broadcast(starts);
///         Node
///     }
///
///     fn on_message(&mut self, from: NodeId, starts: usize, io: &mut ActorIo<'_, Self>) {
///         io.note(format_args!("{from} has started {starts} times"));
///     }
/// }
/// ```
pub trait Actor: Sized + 'static {
    /// A message between two actors. The digest hashes its `Debug` text, which must show no address and no `HashMap`.
    type Message: Clone + Debug + Send + 'static;
    /// An observation that properties judge. Use [`NoFact`](crate::NoFact) if there are none.
    type Fact: Fact;

    /// Starts for the first time, or restarts after a crash. [`ActorIo::log`] has the records that have survived.
    fn boot(io: &mut ActorIo<'_, Self>) -> Self;

    /// Handles a message.
    fn on_message(&mut self, from: NodeId, message: Self::Message, io: &mut ActorIo<'_, Self>);

    /// Handles the expiry of the [timer](ActorIo::set_timer). A trace calls that `deadline`, as for [`Process::on_deadline`].
    fn on_timer(&mut self, io: &mut ActorIo<'_, Self>) {
        let _ = io;
    }
}

/// The interface of an [`Actor`] to the engine. All actions take effect in order, after the current call has returned.
pub struct ActorIo<'a, A: Actor> {
    pub(super) io: Io<'a, ProtocolOf<A>>,
    /// The records that a boot has found.
    found: &'a [Vec<u8>],
}

pub(super) type ProtocolOf<A> = PlainProtocol<<A as Actor>::Message, <A as Actor>::Fact>;

impl<'a, A: Actor> ActorIo<'a, A> {
    pub(super) fn new(io: &'a mut Io<'_, ProtocolOf<A>>) -> ActorIo<'a, A> {
        ActorIo { io: io.reborrow(), found: &[] }
    }

    /// Returns the value of this type that the test has passed to the method `config` of its scenario.
    ///
    /// # Panics
    /// If there is none. That is a mistake in the test, and stores no case.
    pub fn config<T: Any>(&self) -> &'a T {
        self.io.config()
    }
}

/// The ready workloads take an [`Io`].
impl<'a, A: Actor> AsRef<Io<'a, PlainProtocol<A::Message, A::Fact>>> for ActorIo<'a, A> {
    fn as_ref(&self) -> &Io<'a, PlainProtocol<A::Message, A::Fact>> {
        &self.io
    }
}

impl<A: Actor> ActorIo<'_, A> {
    /// This actor's own id.
    pub fn id(&self) -> NodeId {
        self.io.id()
    }

    /// The nodes of the run, in the order of ids. A shrunk case can have gaps, such as `n1` and `n4`.
    pub fn nodes(&self) -> &[NodeId] {
        self.io.nodes()
    }

    /// The clients of the run, in the order of ids.
    pub fn clients(&self) -> &[NodeId] {
        self.io.clients()
    }

    /// The [index](Self::index_of) of this actor.
    pub fn index(&self) -> usize {
        self.index_of(self.id())
    }

    /// The position of an id among the [nodes](Self::nodes), from 0 and without gaps. The clients follow the nodes.
    ///
    /// # Panics
    /// If the run has no process with this id.
    #[track_caller]
    pub fn index_of(&self, id: NodeId) -> usize {
        let Some(index) = self.nodes().iter().chain(self.clients()).position(|known| *known == id) else {
            panic!("the run has no process {id}")
        };
        index
    }

    /// Sends a message. It can be lost, delayed, duplicated and overtaken.
    pub fn send(&mut self, to: NodeId, message: A::Message) {
        self.io.send_after(self.io.host.actor.barrier, to, Plain(message));
    }

    /// [Sends](Self::send) a message to each other node.
    pub fn broadcast(&mut self, message: A::Message) {
        let (own, cluster) = (self.id(), self.io.cluster);
        cluster.nodes.iter().filter(|node| **node != own).for_each(|node| self.send(*node, message.clone()));
    }

    /// States a fact.
    pub fn fact(&mut self, fact: A::Fact) {
        self.io.when_durable(self.io.host.actor.barrier, fact);
    }

    /// Calls [`Actor::on_timer`] once, after this time on the actor's own clock. It replaces an earlier timer.
    pub fn set_timer(&mut self, after: Duration) {
        self.io.host.actor.timer = Some(self.io.now + after);
    }

    /// Removes the timer.
    pub fn cancel_timer(&mut self) {
        self.io.host.actor.timer = None;
    }

    /// The records that have survived from earlier boots, the oldest first. Each is whole and durable.
    ///
    /// # Panics
    /// Outside of [`Actor::boot`].
    #[track_caller]
    pub fn log(&self) -> impl DoubleEndedIterator<Item = &[u8]> + ExactSizeIterator {
        assert!(self.io.booting, "an actor can read its log only at boot");
        self.found.iter().map(Vec::as_slice)
    }

    /// Appends a record to the log. Until a [`sync`](Self::sync), a crash can lose it with all later ones.
    ///
    /// # Panics
    /// If the record is empty.
    #[track_caller]
    pub fn append(&mut self, record: &[u8]) {
        assert!(!record.is_empty(), "a record has at least one byte");
        let mut journal = mem::take(&mut self.io.host.actor.journal);
        journal.append(record, &mut self.io);
        (self.io.host.actor.journal, self.io.host.actor.is_dirty) = (journal, true);
    }

    /// Makes the log durable, and blocks as `fsync` does: all later messages, facts and inputs wait for the disk.
    pub fn sync(&mut self) {
        let actor = &mut self.io.host.actor;
        if let Some(file) = actor.journal.file.filter(|_| mem::take(&mut actor.is_dirty)) {
            self.io.host.actor.barrier = Some(self.io.sync(file));
        }
    }

    /// The monotonic clock: 0 at each boot.
    pub fn now(&self) -> Time {
        self.io.host.has_read_clock.set();
        self.io.now()
    }

    /// The wall clock, since 1970. It can jump forwards and backwards.
    pub fn wall(&self) -> Time {
        self.io.wall()
    }

    /// Returns 64 random bits. The label says what they decide, as in [`Io::draw`]. Those of a [`Caller`](crate::Caller) do not depend on
    /// its earlier calls.
    pub fn draw(&mut self, label: &'static str) -> u64 {
        let bits = self.io.draw(label);
        self.io.host.actor.draws_for.map_or(bits, |call| mix(bits, self.io.operation_draw(call, label)))
    }

    /// The value of one of the scenario's knobs.
    ///
    /// # Panics
    /// If the scenario declares no knob of this name.
    #[track_caller]
    pub fn knob(&self, name: &str) -> u64 {
        self.io.knob(name)
    }

    /// A [knob](Self::knob) in milliseconds, as a duration.
    ///
    /// # Panics
    /// If the scenario declares no knob of this name.
    #[track_caller]
    pub fn knob_ms(&self, name: &str) -> Duration {
        self.io.knob_ms(name)
    }

    /// Whether the faults have ended. This is for an actor that makes up its own work, and must stop so that the nodes can converge.
    pub fn is_healed(&self) -> bool {
        self.io.is_healed()
    }

    /// Tells whether this client has finished its work. With `false`, the run [waits](crate::Knob::finish_within) for it after the heal,
    /// for example for a final read. The engine decides this for a [`Caller`](crate::Caller).
    pub fn set_finished(&mut self, is_finished: bool) {
        self.io.set_finished(is_finished);
    }

    /// Counts one more visit to this place in the code.
    pub fn reached(&mut self, label: &'static str) {
        self.io.reached(label);
    }

    /// Writes a line into the trace. Without a trace the line is not even formatted.
    pub fn note(&mut self, line: impl fmt::Display) {
        self.io.note(line);
    }
}

#[diagnostic::do_not_recommend]
impl<A: Actor> Process for A {
    type Protocol = ProtocolOf<A>;

    fn boot(io: &mut Io<'_, Self::Protocol>) -> Result<A, Refusal> {
        let (journal, found) = Journal::open(|record| Some(record.to_vec()), io)?;
        io.host.actor = ActorState { journal, is_never_awaited: true, ..ActorState::default() };
        // A client has no operations that the run could wait for.
        io.set_finished(true);
        Ok(<A as Actor>::boot(&mut ActorIo { io: io.reborrow(), found: &found.records }))
    }

    fn on_message(&mut self, from: NodeId, Plain(message): Plain<A::Message>, io: &mut Io<'_, Self::Protocol>) {
        Actor::on_message(self, from, message, &mut ActorIo::new(io));
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Self::Protocol>) {
        // A due timer can wait in the inbox behind the message that replaces it.
        if io.host.actor.timer.take_if(|timer| *timer <= io.now).is_some() {
            self.on_timer(&mut ActorIo::new(io));
        }
    }

    fn on_disk(&mut self, _: Request, result: Result<(), DiskError>, io: &mut Io<'_, Self::Protocol>) {
        if let Err(error) = result {
            io.stop(format_args!("cannot write its log: {error}"));
        }
    }
}
