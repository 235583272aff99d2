//! The interface of a process to the engine, except for its disk.

use std::any::{Any, type_name};
use std::fmt;
use std::time::Duration;

use super::effects::{Effect, Effects, Rare};
use super::host::{Cluster, HostState};
use super::script::ScriptRequest;
use crate::case::model::Case;
use crate::engine::clock::Clock;
use crate::engine::context::RunContext;
use crate::engine::disk::Condition;
use crate::engine::flight::Flights;
use crate::engine::notes::Note;
use crate::engine::panics::refuse;
use crate::event::{Caption, Remark};
use crate::judge::caveats::{Caveats, Obstacle};
use crate::judge::claim::Mistake;
use crate::judge::shared::Shared;
use crate::vocabulary::{Address, Domain, NodeId, OperationId, Protocol, Request, Time, content_hash};

/// The interface of a process to the engine. All actions take effect in order, after the current call has returned.
pub struct Io<'a, P: Protocol> {
    pub(crate) host: &'a mut HostState,
    pub(crate) cluster: &'a Cluster,
    pub(crate) effects: &'a mut Effects<P>,
    pub(crate) flights: &'a mut Flights<P::Message>,
    /// The position of this process.
    pub(crate) slot: u16,
    pub(crate) now: Time,
    /// The clock of the machine, and the time of the world.
    pub(crate) clock: (&'a Clock, Time),
    pub(crate) booting: bool,
    pub(crate) healed: bool,
    pub(crate) tracing: bool,
}

impl<'a, P: Protocol> Io<'a, P> {
    /// The monotonic clock of this incarnation: 0 at boot.
    #[inline]
    pub fn now(&self) -> Time {
        self.now
    }

    /// The wall clock, since 1970. It can jump forwards and backwards.
    pub fn wall(&self) -> Time {
        let (clock, now) = self.clock;
        self.host.has_read_clock.set();
        clock.wall(now)
    }

    /// Records that this process has already seen a later time than [`now`](Self::now). It is for a process with a clock of its own,
    /// which runs on during a call.
    pub fn set_ahead_until(&mut self, time: Time) {
        self.host.ahead_until = time;
    }

    /// The time from [`set_ahead_until`](Self::set_ahead_until). At a boot it is the part that has not passed yet, so a process that
    /// restarts at once can begin where the last one has ended.
    pub fn ahead_until(&self) -> Time {
        self.host.ahead_until
    }

    /// The name of the scenario.
    pub fn scenario(&self) -> &str {
        &self.cluster.scenario
    }

    /// What the scenario and the caller of this run have given to it.
    pub fn context(&self) -> &'a RunContext {
        &self.cluster.context
    }

    /// What the checks of this run share with its processes.
    pub fn shared(&self) -> &'a Shared {
        &self.cluster.context.shared
    }

    /// Whether a script drives this run.
    pub fn is_scripted(&self) -> bool {
        self.cluster.is_scripted
    }

    /// Returns the value of this type that the test has passed to the method `config` of its scenario.
    ///
    /// # Panics
    /// If there is none. That is a mistake in the test, and stores no case.
    pub fn config<T: Any>(&self) -> &'a T {
        self.context().configs.read().unwrap_or_else(|| {
            let (id, name) = (self.id(), type_name::<T>());
            refuse(Mistake::InTest(format!("{id} reads a `{name}`, and the scenario has no such `config`")))
        })
    }

    /// This process's own id.
    #[inline]
    pub fn id(&self) -> NodeId {
        self.host.id
    }

    /// The incarnation of this process: 1 after the first boot.
    pub fn incarnation(&self) -> u32 {
        self.host.incarnation
    }

    /// At a boot, the position of this node's version.
    pub fn version(&self) -> usize {
        self.host.version
    }

    /// The nodes of the run, in the order of ids.
    #[inline]
    pub fn nodes(&self) -> &[NodeId] {
        &self.cluster.nodes
    }

    /// The clients of the run, in the order of ids.
    pub fn clients(&self) -> &[NodeId] {
        &self.cluster.clients
    }

    /// Whether the faults have ended. This is for clients that finish with reads: a real node cannot know it.
    pub fn is_healed(&self) -> bool {
        self.healed
    }

    /// Whether the faults still wait for the [warm-up](crate::Case::warm_up). The time of the heal is unknown until then.
    pub fn is_warming_up(&self) -> bool {
        self.cluster.origin.is_none()
    }

    /// Whether the [boot seed](crate::Case::boot_seed) still decides. The choices of the case must have no effect until then.
    pub fn follows_boot_seed(&self) -> bool {
        self.cluster.later_mixer.is_some()
    }

    /// The virtual time until the heal; zero after that. Like [`is_healed`](Self::is_healed), this is for clients.
    pub fn until_heal(&self) -> Duration {
        self.cluster.heal_at.as_duration().saturating_sub(self.clock.1.as_duration())
    }

    /// The case of this run. It is for the hosts of programs: a real node cannot know it.
    pub fn case(&self) -> &Case {
        &self.cluster.case
    }

    /// The value of one of the scenario's knobs.
    ///
    /// # Panics
    /// If the scenario declares no knob of this name.
    #[inline]
    #[track_caller]
    pub fn knob(&self, name: &str) -> u64 {
        // Not in a closure: the panic would report the closure's location in place of the caller's.
        let Some(value) = self.cluster.knobs.get(name) else { panic!("the scenario declares no knob `{name}`") };
        *value
    }

    /// The value of a knob, or none if the scenario does not declare it.
    pub fn find_knob(&self, name: &str) -> Option<u64> {
        self.cluster.knobs.get(name).copied()
    }

    /// A knob in milliseconds, as a duration.
    ///
    /// # Panics
    /// If the scenario declares no knob of this name.
    #[inline]
    #[track_caller]
    pub fn knob_ms(&self, name: &str) -> Duration {
        Duration::from_millis(self.knob(name))
    }

    /// Sends a message. A message to the process itself uses the network too, so it can be late or lost.
    #[inline]
    pub fn send(&mut self, to: NodeId, message: P::Message) {
        self.post(None, to, message);
    }

    /// Sends a message once the disk has reported `request` as durable, or at once for `None`. If the process dies
    /// before, or the request fails, the message is never sent.
    ///
    /// # Panics
    /// If the request belongs to another incarnation.
    #[track_caller]
    pub fn send_after(&mut self, request: impl Into<Option<Request>>, to: NodeId, message: P::Message) {
        let after = request.into();
        after.into_iter().for_each(|request| self.assert_own(request));
        self.post(after, to, message);
    }

    #[inline]
    fn post(&mut self, after: Option<Request>, to: NodeId, message: P::Message) {
        let message = self.flights.store(self.slot, message);
        self.effects.list.push(Effect::Send { to, message, after });
    }

    /// States a fact.
    #[inline]
    pub fn fact(&mut self, fact: P::Fact) {
        self.effects.list.push(Effect::Fact(fact));
    }

    /// Returns the next operation of this client, if one is left. [`operation_draw`](Self::operation_draw) decides its
    /// content.
    pub fn next_operation(&mut self) -> Option<OperationId> {
        let ordinal = self.host.load.take(self.now)?;
        Some(OperationId { client: self.host.id, ordinal })
    }

    /// Returns the earliest start of the next operation, because shrinking must not change the times of operations. A client idles
    /// until then by itself, unless it has another operation under way.
    pub fn next_start(&self) -> Time {
        self.host.load.next_start()
    }

    /// Returns 64 random bits for a label of an operation. Repeated calls return the same bits.
    #[inline]
    pub fn operation_draw(&self, operation: OperationId, label: &'static str) -> u64 {
        let entity = operation.client.key() | 1 << 32;
        let address = Address::new(entity, content_hash(label), u64::from(operation.ordinal));
        self.cluster.mixer.decide(Domain::Workload, address)
    }

    /// Records the start of an operation.
    pub fn invoke(&mut self, id: OperationId, operation: P::Operation) {
        self.effects.list.push(Effect::Invoke(id, operation));
    }

    /// Records the reply to an operation.
    pub fn respond(&mut self, id: OperationId, reply: P::Reply) {
        self.host.load.open = self.host.load.open.saturating_sub(1);
        self.host.load.responded_at = self.run_time();
        self.effects.list.push(Effect::Respond(id, reply));
    }

    /// Tells whether this client has finished its work. A run [waits](crate::Knob::finish_within) for its clients.
    ///
    /// Without this call, a client has finished once each of its operations has a reply.
    pub fn set_finished(&mut self, is_finished: bool) {
        self.host.load.is_finished = Some(is_finished);
        self.host.actor.is_never_awaited &= is_finished;
    }

    /// Tells whether this process has started others that still run. A stop can then [end only one of them](crate::KILL_CHILD_PPM).
    pub fn set_has_children(&mut self, has_children: bool) {
        self.host.has_children = has_children;
    }

    /// Keeps the faults of processes, disks and clocks away from this machine, also across its boots. If it stops itself meanwhile, all
    /// its files are durable.
    pub fn set_spared(&mut self, is_spared: bool) {
        self.host.is_spared = is_spared;
        // A disk keeps failing after a wipe.
        if is_spared {
            self.host.disk.set_condition(Condition::Sound);
        }
    }

    /// The value of [`set_spared`](Self::set_spared).
    pub fn is_spared(&self) -> bool {
        self.host.is_spared
    }

    /// The time that a trace shows for this call. No real node could know it.
    pub fn run_time(&self) -> Time {
        self.clock.1
    }

    /// Whether the process is paused on a machine that keeps running. Only a scenario with [`SIGSTOP_PPM`](crate::SIGSTOP_PPM) has
    /// such pauses.
    ///
    /// The value still gets its inputs and deadlines, and must do only the work of a kernel. Its messages leave at once, and its disk
    /// requests and operations wait. When the pause ends, its deadline is due.
    pub fn is_suspended(&self) -> bool {
        self.host.is_suspended
    }

    /// Returns 64 random bits. They depend on the node, its incarnation, the label, and the number of earlier draws
    /// with this label.
    pub fn draw(&mut self, label: &'static str) -> u64 {
        let draws = &mut self.host.draws;
        let by_address = draws.iter().position(|(name, ..)| std::ptr::eq(*name, label));
        let known = by_address.or_else(|| draws.iter().position(|(name, ..)| *name == label));
        let index = known.unwrap_or_else(|| {
            draws.push((label, content_hash(label), 0));
            draws.len() - 1
        });
        let (_, tag, count) = &mut draws[index];
        let occurrence = u64::from(*count) | u64::from(self.host.incarnation) << 32;
        *count = count.wrapping_add(1);
        self.cluster.mixer.decide(Domain::Draw, Address::new(self.host.id.key(), *tag, occurrence))
    }

    /// Returns a seed for the core of this node. It is the same in every incarnation.
    pub fn seed(&self) -> u64 {
        let address = Address::new(self.host.id.key(), self.cluster.seed.0, u64::MAX);
        self.cluster.mixer.decide(Domain::Draw, address)
    }

    /// Counts one more visit to this place in the code.
    pub fn reached(&mut self, label: &'static str) {
        self.effects.list.push(Effect::Reached(label));
    }

    /// Adds to the visits of a label, like [`reached`](Self::reached), but without an event: the trace and the digest stay as they
    /// are. It counts at once, even if the call then panics or its actions are dropped.
    pub fn count(&mut self, label: &'static str, times: u64) {
        if times > 0 {
            let count = self.host.counts.entry(label).or_default();
            *count = count.saturating_add(times);
        }
    }

    /// Returns the caveats that this process adds to the outcome. As with [`count`](Self::count), a change takes effect at once.
    pub fn caveats(&mut self) -> &mut Caveats {
        self.host.caveats.get_or_insert_default()
    }

    /// Counts an obstacle of this process, and adds it to the caveats.
    pub fn meet(&mut self, obstacle: Obstacle) {
        obstacle.counter().into_iter().for_each(|counter| self.count(counter, 1));
        let id = self.id();
        self.caveats().obstacles.insert((id, obstacle));
    }

    /// Makes an [assertion](crate::ASSERTION_PREFIX) a coverage goal of the campaign.
    pub fn declare_goal(&mut self, label: &'static str) {
        self.host.counts.entry(label).or_default();
    }

    /// Writes a line into the trace. Without a trace the line is not even formatted.
    pub fn note(&mut self, line: impl fmt::Display) {
        if self.tracing {
            self.add_note(Note::Line(line.to_string()));
        }
    }

    /// Writes a remark of the harness into the trace.
    pub fn remark(&mut self, remark: Remark) {
        self.add_note(Note::Remark(remark));
    }

    /// Tells the trace more about the [segment](crate::Payload::segment) that this process sends next.
    pub fn caption(&mut self, caption: Caption) {
        self.add_note(Note::Caption(caption));
    }

    fn add_note(&mut self, note: Note) {
        if self.tracing {
            self.effects.list.push(Effect::Rare(Box::new(Rare::Note(note))));
        }
    }

    /// Ends this process after the current call and its actions. It is for a process that cannot continue, for example
    /// after a [failed request](crate::Process::on_disk). The machine keeps running, with all writes in its page cache. The
    /// process restarts a tenth of a second later.
    ///
    /// After [`Signal::Terminate`](crate::Signal::Terminate), this completes the graceful stop, and the plan item decides about the restart. A process that stops
    /// without this signal and without a failed request in this incarnation violates `sim::stopped`.
    pub fn stop(&mut self, reason: impl fmt::Display) {
        self.host.stopping.get_or_insert_with(|| reason.to_string());
    }

    /// Like [`stop`](Self::stop), but only a failed request excuses it. After [`Signal::Terminate`](crate::Signal::Terminate) it is a shutdown that has failed.
    pub fn stop_with_error(&mut self, reason: impl fmt::Display) {
        self.host.has_error |= self.host.stopping.is_none();
        self.stop(reason);
    }

    /// Like [`stop`](Self::stop), but it needs no excuse. It is for a workload that restarts the tested system on purpose.
    pub fn stop_to_restart(&mut self, reason: impl fmt::Display) {
        self.host.is_stop_planned |= self.host.stopping.is_none();
        self.stop(reason);
    }

    /// Returns the same interface for a shorter time.
    pub(super) fn reborrow(&mut self) -> Io<'_, P> {
        Io { host: self.host, effects: self.effects, flights: self.flights, ..*self }
    }

    #[track_caller]
    pub(super) fn assert_own(&self, request: Request) {
        assert!(
            request.incarnation == self.host.incarnation,
            "request {request} is from another incarnation: expected {}",
            self.host.incarnation
        );
    }
}

/// Tells that this client waits for an answer, or that it has got one. A rejection is none.
///
/// A client that asks in vain after the heal, and does not finish, violates [`RECOVERY`](crate::labels::RECOVERY).
pub fn set_unserved<P: Protocol>(is_unserved: bool, io: &mut Io<'_, P>) {
    let since = io.host.load.unserved_since.unwrap_or(io.run_time());
    io.host.load.unserved_since = (is_unserved && io.is_healed()).then_some(since);
}

/// Tells that the process has recovered from its failed requests. They then do not excuse the [stop](Io::stop) of this call.
pub fn end_disk_excuse<P: Protocol>(io: &mut Io<'_, P>) {
    io.host.is_disk_excuse_over = true;
}

/// Gives the process a grace period of its own, in place of that of the case.
pub fn set_grace<P: Protocol>(io: &mut Io<'_, P>, grace: Option<Duration>) {
    io.host.grace_ns = grace.map(|grace| Time::from_duration(grace).as_nanos());
}

/// Gives the machine the crash model of ext4, whatever its case says. The first boot must call this before its first write.
pub fn assume_ext4<P: Protocol>(io: &mut Io<'_, P>) {
    io.host.disk.assume_ext4();
}

/// Keeps torn writes away from the disk of this machine.
pub fn assume_atomic_sectors<P: Protocol>(io: &mut Io<'_, P>) {
    io.host.has_atomic_sectors = true;
}

/// Gives the machine an empty disk at the restart that follows the [stop](Io::stop_to_restart) of this call.
pub fn renew_disk<P: Protocol>(io: &mut Io<'_, P>) {
    io.host.wants_new_disk = true;
}

/// Sets the time from the [stop](Io::stop_to_restart) of this call to the restart.
pub fn delay_restart<P: Protocol>(io: &mut Io<'_, P>, delay: Duration) {
    io.host.restart_delay_ns = Some(Time::from_duration(delay).as_nanos());
}

/// Makes a request of a scripted run. Its answer comes with a [`Signal::Task`](crate::Signal::Task), and the next request must wait for that.
pub fn ask_script<P: Protocol>(io: &mut Io<'_, P>, request: ScriptRequest) {
    io.effects.list.push(Effect::Rare(Box::new(Rare::Script(request))));
}

/// Returns the answer to the last [request](ask_script), once.
pub fn take_script_answer<P: Protocol>(io: &mut Io<'_, P>) -> Option<bool> {
    io.host.script_answer.take()
}
