//! A call to hosted code, and its effects.

use std::mem;

use super::{Due, FactOf, Hosted, Input, Phase, Slot, Waiting, World};
use crate::engine::flight::Flights;
use crate::engine::notes;
use crate::engine::panics::{self, Panicked};
use crate::engine::process::{Bytes, Cluster, Effect, Effects, Io, Load, Process, Rare};
use crate::engine::system::Types;
use crate::event::{self, Event, ProcessEvent};
use crate::judge::survival::Service;
use crate::vocabulary::{DiskError, Link, NodeId, Refusal, Request, Status, Time};

/// The result of a call: the process's next deadline, its refusal to serve, or its panic.
type Called = Result<Result<Time, Refusal>, Box<Panicked>>;

impl<S: Types> World<S> {
    /// Gives a free process its oldest input. A due deadline counts as one.
    pub(super) fn ready(&mut self, slot: Slot) {
        let host = &mut self.hosts[slot];
        host.ready_queued = false;
        let Some(front) = host.inbox.front().copied() else { return };
        if host.service != Service::Up {
            return;
        }
        if host.busy_until <= self.observer.step.time {
            // Otherwise a full inbox could delay a deadline for ever.
            let input = if host.clock.when_shown(host.wanted) < front.since {
                Input::Deadline
            } else {
                host.inbox.pop_front();
                self.observer.step.scheduled = front.event;
                front.input
            };
            let took = Event::Took(described(input, &self.flights, &self.cluster));
            self.observer.note(&self.hosts[slot].state, &took);
            self.call(slot, input);
        }
        self.queue_ready(slot);
    }

    /// Calls a process at its deadline.
    #[inline]
    pub(super) fn fire_deadline(&mut self, slot: Slot) {
        self.observer.step.scheduled = self.hosts[slot].state.last_step;
        self.emit_plain(slot, Event::Deadline);
        self.call(slot, Input::Deadline);
    }

    /// Boots the process of a slot.
    pub(super) fn start(&mut self, slot: Slot) {
        let now = self.now();
        let host = &mut self.hosts[slot];
        host.state.incarnation += 1;
        host.state.draws.clear();
        host.state.stopping = None;
        host.state.syncs_surviving = false;
        host.service = Service::Up;
        host.clock.boot(now);
        host.busy_until = now;
        host.disk_busy_until = now;
        let incarnation = host.state.incarnation;
        self.emit(slot, &Event::Process(ProcessEvent::Booted { incarnation }));
        self.hosts[slot].state.disk.begin_reading();
        let called = self.call_hosted(slot, |hosted, io| {
            *hosted = if io.id().is_client() {
                Hosted::Client(S::Client::boot(io)?)
            } else {
                Hosted::Node(S::Node::boot(io)?)
            };
            Ok(())
        });
        // Misreads are known only after the boot. Their events come before the effects of the boot.
        self.end_reading(slot);
        if let Ok(Ok(_)) = called {
            self.settle_boot(slot);
        }
        self.conclude(slot, called);
    }

    pub(super) fn call(&mut self, slot: Slot, input: Input) {
        match input {
            Input::Message(index) => self.call_with_message(slot, index),
            Input::Deadline => self.step(slot, Hosted::on_deadline),
            Input::Disk(request, result) => {
                if result.is_err() {
                    self.hosts[slot].state.disk.tell_of_failure(request);
                }
                self.step(slot, |hosted, io| hosted.on_disk(request, result, io));
            }
            Input::Link(peer, link) => self.step(slot, |hosted, io| hosted.on_link(io.cluster.id(peer), link, io)),
        }
    }

    /// A fast path, because nearly every input is a message.
    #[inline]
    pub(super) fn call_with_message(&mut self, slot: Slot, index: u32) {
        self.step(slot, |hosted, io| hosted.on_message(index, io));
    }

    /// Calls a process and carries out its effects.
    #[inline]
    fn step(&mut self, slot: Slot, input: impl FnOnce(&mut Hosted<S>, &mut Io<'_, S::Protocol>)) {
        let called = self.call_hosted(slot, |hosted, io| {
            input(hosted, io);
            Ok(())
        });
        self.conclude(slot, called);
    }

    /// Carries out the effects of a call.
    #[inline(always)]
    fn conclude(&mut self, slot: Slot, called: Called) {
        let is_tracing = self.observer.is_tracing();
        if is_tracing {
            self.emit_notes(slot);
        }
        let host = &mut self.hosts[slot];
        host.state.last_step = self.observer.step.number;
        let service_ns = self.tuning.service_ns.saturating_add(host.slowed_by_ns);
        if service_ns > 0 {
            host.busy_until = self.observer.step.time.plus_nanos(service_ns);
        }
        match called {
            Ok(Ok(wanted)) => {
                host.wanted = wanted;
                // Stops are rare, and a check is cheaper than `take`.
                if host.state.stopping.is_some() {
                    let stop = host.state.stopping.take().map(Rare::Stop);
                    self.effects.list.extend(stop.map(Box::new).map(Effect::Rare));
                }
                let deadline = host.deadline(self.observer.step.time);
                self.set_deadline(slot, deadline);
                match self.effects.list[..] {
                    [] => {}
                    // Many steps only answer a message. The process has just run, and no item can strike without a fact.
                    [Effect::Send { to, message, after: None }] => {
                        self.effects.list.clear();
                        self.send(slot, to, message);
                    }
                    _ => self.perform(slot),
                }
                if is_tracing {
                    self.emit_status(slot);
                }
            }
            Ok(Err(refusal)) => self.refuse(slot, &refusal),
            Err(panicked) => {
                self.abandon();
                self.fail_by_panic(slot, &panicked);
            }
        }
    }

    /// Emits the notes of a call. Even a panicking call has them, in contrast to its effects.
    #[cold]
    fn emit_notes(&mut self, slot: Slot) {
        notes::finish().into_iter().for_each(|text| self.emit(slot, &Event::Note { text }));
    }

    /// Emits the status of a process if it has changed.
    #[cold]
    fn emit_status(&mut self, slot: Slot) {
        let host = &mut self.hosts[slot];
        let status = host.process.status();
        if status != host.status {
            host.status = status.clone();
            status.into_iter().for_each(|status| self.emit(slot, &Event::Status(status)));
        }
    }

    #[inline]
    fn call_hosted(
        &mut self,
        slot: Slot,
        input: impl FnOnce(&mut Hosted<S>, &mut Io<'_, S::Protocol>) -> Result<(), Refusal>,
    ) -> Called {
        if self.observer.is_tracing() {
            notes::start();
        }
        let (event, breaks) = (self.observer.step.number, self.breaks());
        let host = &mut self.hosts[slot];
        let mut io = Io {
            now: host.clock.monotonic(self.observer.step.time),
            clock: (&host.clock, self.observer.step.time),
            host: &mut host.state,
            cluster: &self.cluster,
            effects: &mut self.effects,
            flights: &mut self.flights,
            slot: slot as u16,
            booting: matches!(host.process, Hosted::Gone),
            healed: self.phase != Phase::Safety,
            tracing: self.observer.is_tracing(),
        };
        let process = &mut host.process;
        panics::catch(move || {
            // This close to the call, a few steps lead into the code of the process.
            if breaks {
                crate::sim_break(event);
            }
            input(process, &mut io)?;
            Ok(process.next_deadline(&io.host.load).unwrap_or(Time::MAX))
        })
    }

    /// Carries out the effects of a process in order, until a plan item strikes it.
    #[inline(never)]
    pub(super) fn perform(&mut self, slot: Slot) {
        let mut list = mem::take(&mut self.effects.list);
        if self.hosts[slot].service == Service::Up && !self.may_trigger(&list) {
            list.drain(..).for_each(|effect| self.carry_out(slot, effect));
        } else {
            self.perform_watched(slot, &mut list);
        }
        // Reused buffers: a step does not allocate in the steady state.
        self.effects.list = list;
        self.effects.bytes.clear();
    }

    /// Carries out effects one by one. A plan item may strike between two of them, and the process may be paused or down.
    #[inline(never)]
    fn perform_watched(&mut self, slot: Slot, list: &mut Vec<Effect<S::Protocol>>) {
        let mut strikes = self.strikes_in(slot, list);
        let incarnation = self.hosts[slot].state.incarnation;
        let mut left = 0;
        for effect in list.drain(..) {
            if effect.leaves() {
                while strikes.first().is_some_and(|(after, _)| *after <= left) {
                    let (_, item) = strikes.remove(0);
                    self.strike(item, Some(slot));
                }
                left += 1;
            }
            let host = &mut self.hosts[slot];
            let gone = host.state.incarnation != incarnation || host.service == Service::Down;
            // A fact describes the process's memory, and that had changed before the fault struck.
            if matches!(effect, Effect::Fact(_)) || (!gone && host.service == Service::Up) {
                self.carry_out(slot, effect);
            } else if !gone {
                host.hold(effect, &self.effects.bytes);
            } else if let Some(message) = effect.message() {
                self.flights.discard(message);
            }
        }
        for (_, item) in strikes {
            self.strike(item, Some(slot));
        }
    }

    /// Carries out one effect. The two most frequent kinds have a short path.
    #[inline(always)]
    fn carry_out(&mut self, slot: Slot, effect: Effect<S::Protocol>) {
        match effect {
            Effect::Send { to, message, after: None } => self.send(slot, to, message),
            Effect::Fact(fact) => self.emit_fact(slot, &fact),
            other => self.carry_out_other(slot, other),
        }
    }

    #[inline(never)]
    fn emit_fact(&mut self, slot: Slot, fact: &FactOf<S>) {
        self.emit_plain(slot, Event::Fact(fact));
    }

    #[inline(never)]
    fn carry_out_other(&mut self, slot: Slot, effect: Effect<S::Protocol>) {
        match effect {
            Effect::Send { to, message, after } => match after {
                Some(request) if self.hosts[slot].state.disk.failure_of(request).is_some() => {
                    self.flights.discard(message);
                }
                Some(request) if !self.hosts[slot].state.disk.is_acknowledged(request) => {
                    self.hosts[slot].withheld.push((request, to, message));
                }
                _ => self.send(slot, to, message),
            },
            Effect::Write { request, at, bytes } => self.write(slot, request, at, bytes),
            Effect::Truncate { request, len } => self.truncate(slot, request, len),
            Effect::Sync { request } => self.sync(slot, request),
            Effect::WhenDurable { request, fact } => {
                if self.hosts[slot].state.disk.is_durable(request) {
                    self.emit_fact(slot, &fact);
                } else {
                    self.hosts[slot].state.disk.state_when_durable(request, fact);
                }
            }
            Effect::Fact(fact) => self.emit_fact(slot, &fact),
            Effect::Invoke(id, operation) => self.emit_plain(slot, Event::Invoked { id, operation: &operation }),
            Effect::Respond(id, reply) => self.emit_plain(slot, Event::Responded { id, reply: &reply }),
            Effect::Reached(label) => self.emit_plain(slot, Event::Reached { label }),
            Effect::Rare(rare) => match *rare {
                Rare::Names { request, change } => self.change_names(slot, request, change),
                Rare::Note(line) => self.emit(slot, &Event::Note { text: line }),
                Rare::Stop(reason) => self.stop_itself(slot, &reason),
            },
        }
    }

    pub(super) fn wait(&mut self, slot: Slot, input: Input) {
        let (since, event) = (self.now(), self.observer.step.number);
        self.hosts[slot].inbox.push_back(Waiting { since, event, input });
        self.queue_ready(slot);
    }

    pub(super) fn queue_ready(&mut self, slot: Slot) {
        let host = &mut self.hosts[slot];
        if host.service == Service::Up && !host.ready_queued && !host.inbox.is_empty() {
            host.ready_queued = true;
            let free_at = host.busy_until.max(self.now());
            self.schedule(free_at, Due::Ready(slot as u16));
        }
    }

    /// Schedules the present deadline of a process.
    #[inline]
    pub(super) fn renew_deadline(&mut self, slot: Slot) {
        let deadline = self.hosts[slot].deadline(self.now());
        self.set_deadline(slot, deadline);
    }

    #[cold]
    fn refuse(&mut self, slot: Slot, refusal: &Refusal) {
        self.abandon();
        let host = &mut self.hosts[slot];
        host.process = Hosted::Gone;
        host.wanted = Time::MAX;
        host.service = Service::Refused;
        self.set_deadline(slot, Time::MAX);
        self.emit(slot, &Event::Process(ProcessEvent::Refused { reason: refusal.0.clone() }));
        self.disconnect(slot);
        self.judge_refusal(slot, refusal);
    }

    /// Drops the effects of an unfinished call.
    #[cold]
    pub(super) fn abandon(&mut self) {
        let messages = self.effects.list.drain(..).filter_map(|effect| effect.message());
        messages.for_each(|message| self.flights.discard(message));
        self.effects.bytes.clear();
    }

    /// Carries out the remaining effects of a paused process.
    pub(super) fn perform_held(&mut self, slot: Slot) {
        let host = &mut self.hosts[slot];
        let mut list = mem::take(&mut host.held);
        self.effects = Effects { list: Vec::new(), bytes: mem::take(&mut host.held_bytes) };
        // The process may stop itself in the middle of these effects.
        self.perform_watched(slot, &mut list);
        self.effects.bytes.clear();
    }
}

/// Describes an input for the trace.
fn described<'a, M>(input: Input, flights: &'a Flights<M>, cluster: &Cluster) -> event::Input<&'a M> {
    match input {
        Input::Message(index) => {
            let flight = flights.get(index);
            event::Input::Message { from: cluster.id(flight.from), message: &flight.message }
        }
        Input::Deadline => event::Input::Deadline,
        Input::Disk(request, result) => event::Input::Disk { request, error: result.err() },
        Input::Link(peer, state) => event::Input::Link { with: cluster.id(peer), state },
    }
}

impl<S: Types> super::Host<S> {
    /// The time at which the process can handle its deadline; never before `now`.
    #[inline]
    fn deadline(&self, now: Time) -> Time {
        match self.service {
            Service::Up if self.wanted < Time::MAX => match self.clock.when_shown(self.wanted) {
                Time::MAX => Time::MAX,
                due => due.max(self.busy_until).max(now),
            },
            _ => Time::MAX,
        }
    }

    /// Keeps an effect of a paused process for later, with the bytes that it writes.
    fn hold(&mut self, effect: Effect<S::Protocol>, bytes: &[u8]) {
        let effect = match effect {
            Effect::Write { request, at, bytes: written } => {
                let bytes = Bytes::appended(&mut self.held_bytes, written.of(bytes));
                Effect::Write { request, at, bytes }
            }
            other => other,
        };
        self.held.push(effect);
    }
}

impl Cluster {
    /// The id of the process at a position.
    fn id(&self, slot: u16) -> NodeId {
        let slot = slot as usize;
        if slot < self.nodes.len() { self.nodes[slot] } else { self.clients[slot - self.nodes.len()] }
    }
}

const CALLED_AFTER_BOOT: &str = "only a process that was booted is called";

impl<S: Types> Hosted<S> {
    #[inline]
    fn on_message(&mut self, index: u32, io: &mut Io<'_, S::Protocol>) {
        // From where it was stored straight to where it is handled.
        let flight = io.flights.take(index);
        let from = io.cluster.id(flight.from);
        match self {
            Hosted::Node(node) => node.on_message(from, flight.message, io),
            Hosted::Client(client) => client.on_message(from, flight.message, io),
            Hosted::Gone => unreachable!("{CALLED_AFTER_BOOT}"),
        }
    }

    fn on_deadline(&mut self, io: &mut Io<'_, S::Protocol>) {
        match self {
            Hosted::Node(node) => node.on_deadline(io),
            Hosted::Client(client) => client.on_deadline(io),
            Hosted::Gone => unreachable!("{CALLED_AFTER_BOOT}"),
        }
    }

    fn on_link(&mut self, peer: NodeId, link: Link, io: &mut Io<'_, S::Protocol>) {
        match self {
            Hosted::Node(node) => node.on_link(peer, link, io),
            Hosted::Client(client) => client.on_link(peer, link, io),
            Hosted::Gone => unreachable!("{CALLED_AFTER_BOOT}"),
        }
    }

    fn on_disk(&mut self, request: Request, result: Result<(), DiskError>, io: &mut Io<'_, S::Protocol>) {
        match self {
            Hosted::Node(node) => node.on_disk(request, result, io),
            Hosted::Client(client) => client.on_disk(request, result, io),
            Hosted::Gone => unreachable!("{CALLED_AFTER_BOOT}"),
        }
    }

    fn status(&self) -> Option<Status> {
        match self {
            Hosted::Node(node) => node.status(),
            Hosted::Client(client) => client.status(),
            Hosted::Gone => None,
        }
    }

    #[inline]
    fn next_deadline(&self, load: &Load) -> Option<Time> {
        match self {
            Hosted::Node(node) => node.next_deadline(),
            Hosted::Client(client) => client.next_deadline().map(|deadline| deadline.max(load.idles_until())),
            Hosted::Gone => None,
        }
    }
}
