//! A call to hosted code, and its effects.

use std::mem;

use super::aim::request_of;
use super::{Called, FactOf, Hosted, Input, Phase, PlainEvent, Slot, World};
use crate::engine::flight::Flights;
use crate::engine::notes;
use crate::engine::panics;
use crate::engine::process::{Bytes, Cluster, Effect, Effects, HostState, Io, Process, Rare, Signal, Stop};
use crate::engine::system::Types;
use crate::event::{self, Event};
use crate::judge::claim::Mistake;
use crate::judge::survival::Service;
use crate::vocabulary::{DiskError, Link, NodeId, Protocol, Refusal, Request, Status, Time};

impl<S: Types> World<S> {
    /// Gives a free process its oldest input. A due deadline counts as one.
    pub(super) fn ready(&mut self, slot: Slot) {
        let host = &mut self.state.hosts[slot];
        host.ready_queued = false;
        let Some(front) = host.inbox.front().copied() else { return };
        if !host.takes_input() {
            return;
        }
        if host.busy_until <= self.state.observer.step.time {
            // Otherwise a full inbox could delay a deadline for ever.
            let input = if host.clock.when_shown(host.wanted) < front.since {
                Input::Deadline
            } else {
                host.inbox.pop_front();
                self.state.observer.step.scheduled = front.event;
                front.input
            };
            let took: PlainEvent<'_, _> = Event::Took(described(input, &self.flights, &self.state.cluster));
            self.state.observer.note(&self.state.hosts[slot].state, &took);
            self.call(slot, input);
        }
        self.state.queue_ready(slot);
    }

    /// Calls a process at its deadline.
    #[inline]
    pub(super) fn fire_deadline(&mut self, slot: Slot) {
        self.state.emit_deadline(slot);
        self.call(slot, Input::Deadline);
    }

    /// Gives a process an input, and carries out its effects.
    pub(super) fn call(&mut self, slot: Slot, input: Input) {
        if let Input::Message(index) = input {
            return self.call_with_message(slot, index);
        }
        let called = self.call_hosted(slot, |hosted, io| {
            match input {
                Input::Message(_) => unreachable!("a message has a path of its own"),
                Input::Deadline => hosted.on_deadline(io),
                Input::Disk(request, result) => {
                    if result.is_err() {
                        io.host.disk.tell_of_failure(request);
                    }
                    hosted.on_disk(request, result, io);
                }
                Input::Link(peer, link) => hosted.on_link(io.cluster.id(peer), link, io),
                Input::Signal(signal) => hosted.on_signal(signal, io),
            }
            Ok(())
        });
        self.conclude_other(slot, called);
    }

    /// A fast path, because nearly every input is a message.
    #[inline]
    pub(super) fn call_with_message(&mut self, slot: Slot, index: u32) {
        let called = self.call_hosted(slot, |hosted, io| {
            hosted.on_message(index, io);
            Ok(())
        });
        self.conclude(slot, called);
    }

    /// Creates the process of a slot. Its effects wait.
    pub(super) fn call_boot(&mut self, slot: Slot, uptime: Time) -> Called {
        let machine = mem::replace(&mut self.residents[slot].process, Hosted::Gone);
        self.call_hosted(slot, |hosted, io| {
            *hosted = match machine {
                Hosted::Gone if io.id().is_client() => Hosted::Client(S::Client::boot(io)?),
                Hosted::Gone => Hosted::Node(S::Node::boot(io)?),
                Hosted::Client(machine) => Hosted::Client(Process::restart(machine, uptime, io)?),
                Hosted::Node(machine) => Hosted::Node(Process::restart(machine, uptime, io)?),
            };
            Ok(())
        })
    }

    #[inline(never)]
    pub(super) fn conclude_other(&mut self, slot: Slot, called: Called) {
        self.conclude(slot, called);
    }

    /// Carries out the effects of a call.
    #[inline(always)]
    fn conclude(&mut self, slot: Slot, called: Called) {
        let is_tracing = self.state.observer.is_tracing();
        if is_tracing {
            self.state.emit_notes(slot);
            self.body().describe(slot);
        }
        let host = &mut self.state.hosts[slot];
        host.state.last_step = self.state.observer.step.number;
        let service_ns = self.state.speed.service_ns.saturating_add(host.slowed_by_ns);
        if service_ns > 0 {
            host.busy_until = self.state.observer.step.time.plus_nanos(service_ns);
        }
        let wanted = match called {
            Ok(Ok(wanted)) => wanted,
            Ok(Err(refusal)) => return self.body().refuse(slot, refusal),
            Err(panicked) => return self.body().fail_by_panic(slot, *panicked),
        };
        host.wanted = wanted;
        // Stops are rare, and a check is cheaper than `take`.
        if host.state.stopping.is_some() {
            push_stop(&mut self.effects, &mut host.state.stopping);
        }
        let deadline = host.deadline(self.state.observer.step.time);
        self.state.set_deadline(slot, deadline);
        if self.state.inspection.is_some() {
            self.body().inspect(slot);
        }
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

    #[cold]
    fn emit_status(&mut self, slot: Slot) {
        let is_machine = self.state.hosts[slot].state.is_machine;
        self.state.emit_status(slot, if is_machine { None } else { self.residents[slot].process.status() });
    }

    #[inline]
    pub(super) fn call_hosted(
        &mut self,
        slot: Slot,
        input: impl FnOnce(&mut Hosted<S>, &mut Io<'_, S::Protocol>) -> Result<(), Refusal>,
    ) -> Called {
        if self.state.observer.is_tracing() {
            notes::start();
        }
        let (event, breaks) = (self.state.observer.step.number, self.state.breaks());
        let (host, process) = (&mut self.state.hosts[slot], &mut self.residents[slot].process);
        host.clock.publish(self.state.observer.step.time);
        let mut io = Io {
            now: host.clock.monotonic(self.state.observer.step.time),
            clock: (&host.clock, self.state.observer.step.time),
            host: &mut host.state,
            cluster: &self.state.cluster,
            effects: &mut self.effects,
            flights: &mut self.flights,
            slot: slot as u16,
            booting: matches!(process, Hosted::Gone),
            healed: self.state.phase != Phase::Safety,
            tracing: self.state.observer.is_tracing(),
        };
        panics::catch(move || {
            // This close to the call, a few steps lead into the code of the process.
            if breaks {
                crate::sim_break(event);
            }
            input(process, &mut io)?;
            if intercept::has_started_thread() {
                refuse_thread(io.id());
            }
            Ok(process.next_deadline(io.host).unwrap_or(Time::MAX))
        })
    }

    /// Carries out the effects of a process in order, until a plan item strikes it.
    #[inline(never)]
    pub(super) fn perform(&mut self, slot: Slot) {
        let mut list = mem::take(&mut self.effects.list);
        if self.state.hosts[slot].service == Service::Up && !self.may_trigger(&list) {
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
        if self.state.hosts[slot].state.is_machine {
            return self.perform_as_machine(slot, list);
        }
        let mut strikes = self.strikes_in(slot, list);
        let incarnation = self.state.hosts[slot].state.incarnation;
        let mut left = 0;
        // The items that a disk request has made due.
        let mut aimed = Vec::new();
        let mut states_facts = true;
        let has_published = self.state.hosts[slot].state.has_published;
        let published = if has_published { list.iter().rposition(Effect::is_published) } else { None };
        for (index, effect) in list.drain(..).enumerate() {
            let (request, may_strike) = (request_of(&effect), Some(index) > published);
            if effect.leaves() && !may_strike {
                left += 1;
            } else if effect.leaves() {
                while strikes.first().is_some_and(|(after, _)| *after <= left) {
                    let (_, item) = strikes.remove(0);
                    self.body().strike_between_effects(item, slot);
                }
                left += 1;
                states_facts &= self.strike_aimed(slot, &mut aimed);
            }
            if let Some((request, moment)) = request {
                self.state.before_request(slot, request, moment, &mut aimed);
                states_facts &= !may_strike || self.strike_aimed(slot, &mut aimed);
            }
            let host = &self.state.hosts[slot];
            let gone = host.state.incarnation != incarnation || host.service == Service::Down;
            let goes_on = host.service == Service::Up || (host.state.is_suspended && effect.message().is_some());
            // A fact describes the process's memory, and that had changed before the fault struck.
            if (states_facts && matches!(effect, Effect::Fact(_))) || (!gone && goes_on) {
                if let Effect::Rare(rare) = &effect {
                    self.body().count_output(slot, rare, &mut aimed);
                }
                self.carry_out(slot, effect);
                if let Some((request, _)) = request {
                    self.state.after_request(slot, request.incarnation, &mut aimed);
                }
            } else if !gone {
                self.residents[slot].held.hold(effect, &self.effects.bytes);
            } else if let Some(message) = effect.message() {
                self.flights.discard(message);
            }
        }
        for item in strikes.into_iter().map(|(_, item)| item).chain(aimed) {
            self.body().strike(item, Some(slot));
        }
    }

    /// Carries out the items that a disk request has made due. Returns whether the later facts of the step are still true.
    #[inline]
    fn strike_aimed(&mut self, slot: Slot, items: &mut Vec<usize>) -> bool {
        if items.is_empty() {
            return true;
        }
        items.drain(..).for_each(|item| self.body().strike_between_effects(item, slot));
        let is_sequential =
            if self.state.id(slot).is_client() { S::Client::IS_SEQUENTIAL } else { S::Node::IS_SEQUENTIAL };
        !is_sequential || self.state.hosts[slot].service == Service::Up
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
    pub(super) fn emit_fact(&mut self, slot: Slot, fact: &FactOf<S>) {
        self.emit_judged(slot, Event::Fact(fact));
    }

    #[inline(never)]
    fn carry_out_other(&mut self, slot: Slot, effect: Effect<S::Protocol>) {
        match effect {
            Effect::Send { to, message, after } => match after {
                Some(request) if self.state.hosts[slot].state.disk.failure_of(request).is_some() => {
                    self.flights.discard(message);
                }
                Some(request) if !self.state.hosts[slot].state.disk.is_acknowledged(request) => {
                    self.state.hosts[slot].withheld.push((request, to, message));
                }
                _ => self.send(slot, to, message),
            },
            Effect::Write { request, at, bytes } => self.state.write(slot, request, at, bytes.of(&self.effects.bytes)),
            Effect::Truncate { request, len } => self.state.truncate(slot, request, len),
            Effect::Sync { request } => self.state.sync(slot, request),
            Effect::WhenDurable { request, fact } => {
                if self.state.hosts[slot].state.disk.is_durable(request) {
                    self.emit_fact(slot, &fact);
                } else {
                    let ticket = self.residents[slot].waiting.store(fact);
                    self.state.hosts[slot].state.disk.state_when_durable(request, ticket);
                }
            }
            Effect::Fact(fact) => self.emit_fact(slot, &fact),
            Effect::Invoke(id, operation) => self.emit_judged(slot, Event::Invoked { id, operation: &operation }),
            Effect::Respond(id, reply) => self.emit_judged(slot, Event::Responded { id, reply: &reply }),
            Effect::Reached(label) => self.state.emit_reached(slot, label),
            Effect::Rare(rare) => self.body().carry_out_rare(slot, *rare),
        }
    }

    /// Carries out the remaining effects of a paused process.
    pub(super) fn perform_held(&mut self, slot: Slot) {
        let Effects { mut list, bytes } = mem::replace(&mut self.residents[slot].held, Effects::new());
        self.effects = Effects { list: Vec::new(), bytes };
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
        Input::Signal(_) => unreachable!("a signal never waits in an inbox"),
    }
}

/// A thread would run on real time, and go on after the crash of its node.
#[cold]
fn refuse_thread(id: NodeId) -> ! {
    panics::refuse(Mistake::InTest(format!(
        "{id} has started a thread, which runs outside of the simulation: use a timer, or test this code as a program of `squall-async`"
    )))
}

#[cold]
fn push_stop<P: Protocol>(effects: &mut Effects<P>, reason: &mut Option<String>) {
    effects.list.extend(reason.take().map(|reason| Effect::Rare(Box::new(Rare::Stop(reason)))));
}

impl<P: Protocol> Effects<P> {
    /// Drops all effects, and the messages that they would send.
    pub(super) fn discard(&mut self, flights: &mut Flights<P::Message>) {
        self.list.drain(..).filter_map(|effect| effect.message()).for_each(|message| flights.discard(message));
        self.bytes.clear();
    }

    /// Keeps an effect of a paused process for later, with the bytes that it writes.
    fn hold(&mut self, effect: Effect<P>, bytes: &[u8]) {
        let effect = match effect {
            Effect::Write { request, at, bytes: written } => {
                Effect::Write { request, at, bytes: Bytes::appended(&mut self.bytes, written.of(bytes)) }
            }
            other => other,
        };
        self.list.push(effect);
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

    fn on_signal(&mut self, signal: Signal, io: &mut Io<'_, S::Protocol>) {
        match self {
            Hosted::Node(node) => node.on_signal(signal, io),
            Hosted::Client(client) => client.on_signal(signal, io),
            Hosted::Gone => unreachable!("{CALLED_AFTER_BOOT}"),
        }
    }

    pub(super) fn on_stop(&mut self, stop: Stop, io: &mut Io<'_, S::Protocol>) -> bool {
        match self {
            Hosted::Node(node) => node.on_stop(stop, io),
            Hosted::Client(client) => client.on_stop(stop, io),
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
    fn next_deadline(&self, host: &HostState) -> Option<Time> {
        match self {
            Hosted::Node(node) => node.next_deadline().or(host.actor.timer),
            Hosted::Client(machine) if host.is_machine => machine.next_deadline(),
            Hosted::Client(client) => {
                client.next_deadline().map(|deadline| deadline.max(host.load.idles_until())).or(host.actor.timer)
            }
            Hosted::Gone => None,
        }
    }
}
