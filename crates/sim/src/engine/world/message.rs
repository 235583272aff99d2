//! Messages: from the effect that sends one to the call that takes it.

use std::mem::ManuallyDrop;

use super::{Due, Input, PlainEvent, Slot, World};
use crate::case::parts::{FaultKind, ItemOutcome};
use crate::engine::network::{LinkEnds, Passage, Sent};
use crate::engine::system::Types;
use crate::event::{Event, Taken};
use crate::judge::survival::Service;
use crate::vocabulary::{Hex, NodeId, Payload, Time, content_hash};

impl<S: Types> World<S> {
    /// Sends a message.
    #[inline(never)]
    pub(super) fn send(&mut self, from: Slot, to: NodeId, index: u32) {
        // A shrunk case may lack the peer. A missing peer never answers.
        let Some(slot) = self.state.slot(to) else {
            self.state.note_unknown_receiver(to);
            return self.flights.discard(index);
        };
        if self.state.aims.counts_sends {
            self.state.count_send(from, slot);
        }
        let message = &self.flights.get(index).message;
        let (sent, passage) =
            self.state.network.send(&self.state.cluster.mixer, self.state.now(), (from, slot), message);
        let Some(latency_ns) = passage.undisturbed() else {
            return self.send_struck((from, slot), index, sent, passage);
        };
        let event = sending(to, sent, Passage::after(latency_ns), message);
        self.state.observer.note(&self.state.hosts[from].state, &event);
        self.flights.launch(index, slot as u16, sent);
        self.state.schedule(self.state.now().plus_nanos(latency_ns), Due::Arrive(index));
    }

    /// Sends a message that met a fault or a plan item.
    #[inline(never)]
    fn send_struck(&mut self, ends: LinkEnds, index: u32, sent: Sent, mut passage: Passage) {
        let (from, to) = ends;
        let message = &self.flights.get(index).message;
        let damaged = passage.damage.and_then(|draw| message.corrupted(draw));
        if passage.damage.is_some() && damaged.is_none() {
            // Nobody could read it.
            passage.latency_ns = None;
        }
        let event = sending(self.state.hosts[to].state.id, sent, passage, message);
        self.state.observer.note(&self.state.hosts[from].state, &event);
        if let Some(item) = passage.item {
            self.state.items[item as usize].outcome = ItemOutcome::Fired(self.state.now());
        }
        let Some(latency_ns) = passage.latency_ns else { return self.flights.discard(index) };
        if let Some(damaged) = damaged {
            // The event has the message as it was sent.
            self.state.observer.digest.roll(content_hash(&damaged));
            self.flights.replace(index, damaged);
        }
        self.flights.launch(index, to as u16, sent);
        if passage.struck.contains(FaultKind::Clog) {
            let len = self.flights.get(index).message.len();
            self.state.network.hold(ends, sent, passage, index, len);
        } else {
            self.depart(index, self.state.now().plus_nanos(latency_ns), passage.again_after_ns);
        }
    }

    /// Schedules the arrival of a message, and the arrival of its duplicate.
    pub(super) fn depart(&mut self, index: u32, arrives: Time, again_after_ns: Option<u64>) {
        // The duplicate is a clone with an event of its own, which comes first in the queue.
        if let Some(gap_ns) = again_after_ns {
            let flight = self.flights.get(index);
            let (from, to, sent, again) = (flight.from, flight.to, flight.sent, flight.message.clone());
            let again = self.flights.store(from, again);
            self.flights.launch(again, to, sent);
            self.state.schedule(arrives.plus_nanos(gap_ns), Due::Arrive(again));
        }
        self.state.schedule(arrives, Due::Arrive(index));
    }

    /// A message arrives.
    #[inline(always)]
    pub(super) fn arrive(&mut self, index: u32) {
        let flight = self.flights.get(index);
        let (from, slot, sent) = (flight.from as Slot, flight.to as Slot, flight.sent);
        let host = &self.state.hosts[slot];
        let taken = match host.service {
            _ if self.state.network.is_over((from, slot), sent) => Taken::Reset,
            Service::Down if host.state.is_machine => Taken::Handled,
            Service::Down | Service::Refused => Taken::Nobody,
            Service::Up if host.busy_until <= self.state.now() && host.inbox.is_empty() => Taken::Handled,
            Service::Paused if host.state.is_suspended && host.inbox.is_empty() => Taken::Handled,
            Service::Up | Service::Paused => Taken::Waits,
        };
        let (from, tag, occurrence) = (self.state.id(from), Hex(sent.tag), sent.occurrence);
        let arrived = ManuallyDrop::<PlainEvent<'_, _>>::new(Event::Arrived {
            from,
            tag,
            occurrence,
            taken,
            message: &flight.message,
        });
        self.state.observer.note(&host.state, &arrived);
        match taken {
            Taken::Handled => self.call_with_message(slot, index),
            Taken::Waits => self.state.wait(slot, Input::Message(index)),
            Taken::Nobody | Taken::Reset => drop(self.flights.take(index)),
        }
    }
}

/// The event of a message that is sent. It owns nothing, so there is nothing to drop.
#[inline(always)]
fn sending<M>(to: NodeId, sent: Sent, passage: Passage, message: &M) -> ManuallyDrop<PlainEvent<'_, M>> {
    let Passage { latency_ns, again_after_ns, struck, item, .. } = passage;
    let (tag, occurrence, is_planned) = (Hex(sent.tag), sent.occurrence, item.is_some());
    ManuallyDrop::new(Event::Sent { to, tag, occurrence, latency_ns, again_after_ns, struck, is_planned, message })
}
