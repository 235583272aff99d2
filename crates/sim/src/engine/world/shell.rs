//! The operations on a world that need the types of its system.
//!
//! Code for `dyn Shell` is compiled once, however many systems a program has. It reaches the [`State`] through `Deref`.

use std::any::Any;
use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut, RangeInclusive};
use std::time::Duration;

use super::{Called, Hosted, Input, PlainEvent, Slot, State, World};
use crate::engine::process::{Effect, Process, Stop};
use crate::engine::system::Types;
use crate::engine::tickets::Ticket;
use crate::event::Event;
use crate::judge::caveats::Caveats;
use crate::judge::check::WarmUp;
use crate::judge::property::{BrokenProperty, Checks, Evaluated, Recovery};
use crate::judge::survival::{Damage, Permission, Recoverable, Strike, Survival};
use crate::vocabulary::{DiskError, Fact, NodeId, Request, Time};

/// A [`World`] of any system. Each method is compiled for each system, so each is short.
pub(crate) trait Shell {
    fn state(&self) -> &State;
    fn state_mut(&mut self) -> &mut State;

    /// Creates a process. Its effects wait for [`conclude`](Self::conclude). `uptime` is for a machine that has lived on.
    fn call_boot(&mut self, slot: Slot, uptime: Time) -> Called;
    /// Tells a process of its end. It lives on as its machine, or is dropped.
    fn call_stop(&mut self, slot: Slot, stop: Stop);
    /// Carries out the effects of a call.
    fn conclude(&mut self, slot: Slot, called: Called);
    /// Drops the effects of an unfinished call.
    fn abandon(&mut self);
    /// Gives a process an input, and carries out its effects.
    fn call(&mut self, slot: Slot, input: Input);
    /// Carries out the remaining effects of a paused process.
    fn perform_held(&mut self, slot: Slot);
    /// Drops the remaining effects of a paused process. Returns whether it had any.
    fn drop_held(&mut self, slot: Slot) -> bool;
    /// Drops a process.
    fn drop_process(&mut self, slot: Slot);
    /// Returns [`Process::threads`].
    fn threads(&mut self, slot: Slot) -> Vec<String>;
    /// Returns the process of a node, unless it is down.
    fn node(&self, slot: Slot) -> Option<&dyn Any>;

    /// States the facts of the current sync. Then it sends the messages held for these requests on one file, or discards them.
    fn release(&mut self, slot: Slot, requests: RangeInclusive<Request>, result: Result<(), DiskError>);
    /// Emits the facts that became true with the death of a process, and drops its other ones. Returns their labels.
    fn emit_last_facts(&mut self, slot: Slot, facts: &[Ticket]) -> Vec<&'static str>;

    /// Schedules the arrival of a message, and the arrival of its duplicate.
    fn depart(&mut self, message: u32, arrives: Time, again_after_ns: Option<u64>);
    /// Lets a message arrive.
    fn arrive(&mut self, message: u32);
    /// Removes a message that was never in flight.
    fn discard(&mut self, message: u32);
    /// Removes a message that has arrived.
    fn lose(&mut self, message: u32);
    /// The number of messages so far.
    fn messages(&self) -> u64;

    /// Shows an event to survival and checkers.
    fn judge(&mut self, slot: Slot, event: PlainEvent<'_>);

    // Those of `Checks`, together with the inspection and the checks of the callers.
    fn readiness(&self) -> WarmUp;
    fn met(&self) -> bool;
    fn bounds(&self, bounds: &mut Vec<Duration>);
    fn find_overdue(&self, since_heal: Duration, found: &mut Vec<BrokenProperty>);
    fn recoveries(&self, recoveries: &mut Vec<Recovery>);
    fn properties(&self, properties: &mut Vec<Evaluated>);
    fn reached(&self, goals: &mut BTreeMap<&'static str, u64>);
    fn add_caveats(&self, caveats: &mut Caveats);

    // Those of `Survival`.
    fn allows(&self, damage: &Damage, strike: &Strike<'_>) -> Permission;
    fn heal_core(&self, damage: &Damage, draw: u64) -> Vec<NodeId>;
    fn recoverable(&self, damage: &Damage) -> Recoverable;
}

impl dyn Shell {
    /// Emits an event of a process.
    pub(super) fn emit(&mut self, slot: Slot, event: PlainEvent<'_>) {
        self.note(slot, &event);
        if event.concerns_checkers() {
            self.judge(slot, event);
        }
    }
}

impl Deref for dyn Shell {
    type Target = State;

    fn deref(&self) -> &State {
        self.state()
    }
}

impl DerefMut for dyn Shell {
    fn deref_mut(&mut self) -> &mut State {
        self.state_mut()
    }
}

impl<S: Types> Shell for World<S> {
    fn state(&self) -> &State {
        &self.state
    }

    fn state_mut(&mut self) -> &mut State {
        &mut self.state
    }

    fn call_boot(&mut self, slot: Slot, uptime: Time) -> Called {
        World::call_boot(self, slot, uptime)
    }

    fn call_stop(&mut self, slot: Slot, stop: Stop) {
        World::call_stop(self, slot, stop);
    }

    fn conclude(&mut self, slot: Slot, called: Called) {
        self.conclude_other(slot, called);
    }

    fn abandon(&mut self) {
        self.effects.discard(&mut self.flights);
    }

    fn call(&mut self, slot: Slot, input: Input) {
        World::call(self, slot, input);
    }

    fn perform_held(&mut self, slot: Slot) {
        World::perform_held(self, slot);
    }

    fn drop_held(&mut self, slot: Slot) -> bool {
        let held = &mut self.residents[slot].held;
        // The kernel of a suspended program notes a retransmission. That must not make the traced run differ.
        let had_any = !held.list.iter().all(Effect::is_note);
        held.discard(&mut self.flights);
        had_any
    }

    fn drop_process(&mut self, slot: Slot) {
        let (gone, is_tracing) =
            (std::mem::replace(&mut self.residents[slot].process, Hosted::Gone), self.state.observer.is_tracing());
        let line = match &gone {
            Hosted::Node(node) if is_tracing => Process::unfinished_note(node),
            Hosted::Client(client) if is_tracing => Process::unfinished_note(client),
            _ => None,
        };
        line.into_iter().for_each(|text| self.state.note(slot, &Event::Note { text }));
    }

    fn threads(&mut self, slot: Slot) -> Vec<String> {
        match &mut self.residents[slot].process {
            Hosted::Node(node) => Process::threads(node),
            Hosted::Client(client) => Process::threads(client),
            Hosted::Gone => Vec::new(),
        }
    }

    fn node(&self, slot: Slot) -> Option<&dyn Any> {
        if let Hosted::Node(node) = &self.residents[slot].process { Some(node) } else { None }
    }

    fn release(&mut self, slot: Slot, requests: RangeInclusive<Request>, result: Result<(), DiskError>) {
        let (host, waiting) = (&mut self.state.hosts[slot], &mut self.residents[slot].waiting);
        self.effects.list.extend(self.state.facts.drain(..).map(|ticket| Effect::Fact(waiting.take(ticket))));
        let waits = |request: &Request| request.file == requests.end().file && requests.contains(request);
        for (waited, to, message) in host.withheld.extract_if(.., |(request, ..)| waits(request)) {
            match result {
                Ok(()) if host.state.disk.failure_of(waited).is_none() => {
                    self.effects.list.push(Effect::Send { to, message, after: None })
                }
                _ => self.flights.discard(message),
            }
        }
        host.failed_requests += u32::from(result.is_err());
        self.perform(slot);
    }

    fn emit_last_facts(&mut self, slot: Slot, facts: &[Ticket]) -> Vec<&'static str> {
        let mut labels = Vec::with_capacity(facts.len());
        for ticket in facts {
            let fact = self.residents[slot].waiting.take(*ticket);
            self.emit_fact(slot, &fact);
            labels.push(fact.label());
        }
        self.residents[slot].waiting.clear();
        labels
    }

    fn depart(&mut self, message: u32, arrives: Time, again_after_ns: Option<u64>) {
        World::depart(self, message, arrives, again_after_ns);
    }

    fn arrive(&mut self, message: u32) {
        World::arrive(self, message);
    }

    fn discard(&mut self, message: u32) {
        self.flights.discard(message);
    }

    fn lose(&mut self, message: u32) {
        self.flights.take(message);
    }

    fn messages(&self) -> u64 {
        self.flights.stored()
    }

    fn judge(&mut self, slot: Slot, event: PlainEvent<'_>) {
        self.state.judge_calls(slot, &retyped(event.clone()));
        World::judge(self, slot, &retyped(event));
    }

    fn readiness(&self) -> WarmUp {
        self.checks.readiness()
    }

    fn met(&self) -> bool {
        self.checks.met()
            && self.state.inspection.as_ref().is_none_or(|inspection| inspection.met())
            && self.state.call_checks.iter().all(Checks::met)
    }

    fn bounds(&self, bounds: &mut Vec<Duration>) {
        self.checks.bounds(bounds);
        self.state.call_checks.iter().for_each(|checks| checks.bounds(bounds));
        self.state.inspection.iter().for_each(|inspection| inspection.bounds(bounds));
    }

    fn find_overdue(&self, since_heal: Duration, found: &mut Vec<BrokenProperty>) {
        self.checks.overdue(since_heal, found);
        self.state.call_checks.iter().for_each(|checks| checks.overdue(since_heal, found));
        <dyn Shell>::find_overdue_closures(self, since_heal, found);
    }

    fn recoveries(&self, recoveries: &mut Vec<Recovery>) {
        self.checks.recoveries(recoveries);
        self.state.call_checks.iter().for_each(|checks| checks.recoveries(recoveries));
        self.state.inspection.iter().for_each(|inspection| inspection.recoveries(recoveries));
    }

    fn properties(&self, properties: &mut Vec<Evaluated>) {
        self.checks.properties(properties);
        self.state.call_checks.iter().for_each(|checks| checks.properties(properties));
        self.state.inspection.iter().for_each(|inspection| inspection.properties(properties));
    }

    fn reached(&self, goals: &mut BTreeMap<&'static str, u64>) {
        self.checks.reached(goals);
        self.state.call_checks.iter().for_each(|checks| checks.reached(goals));
    }

    fn add_caveats(&self, caveats: &mut Caveats) {
        self.checks.add_caveats(caveats);
        self.state.call_checks.iter().for_each(|checks| checks.add_caveats(caveats));
    }

    fn allows(&self, damage: &Damage, strike: &Strike<'_>) -> Permission {
        self.survival.allows(damage, strike)
    }

    fn heal_core(&self, damage: &Damage, draw: u64) -> Vec<NodeId> {
        self.survival.core(damage, draw)
    }

    fn recoverable(&self, damage: &Damage) -> Recoverable {
        self.survival.recoverable(damage)
    }
}

/// Returns an event of the engine as one of any protocol.
fn retyped<M, F, O, R>(event: PlainEvent<'_>) -> Event<M, F, O, R> {
    match event {
        Event::Process(event) => Event::Process(event),
        Event::Plan(event) => Event::Plan(event),
        _ => unreachable!("no other event of the engine concerns checkers"),
    }
}
