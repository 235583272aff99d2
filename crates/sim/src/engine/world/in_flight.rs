//! The messages in flight, as a script sees and moves them.
//!
//! Such a message is in the queue of events, behind a clog, or held by the script. Nothing else lists them, so a run without a script pays nothing.

use std::mem;

use super::{Due, Input, MessageOf, Phase, Queued, Shell, Slot, State, World};
use crate::engine::network::Sent;
use crate::engine::system::Types;
use crate::event::{Event, Handling, ScriptEvent};
use crate::vocabulary::NodeId;

/// A message on its way.
#[derive(Clone, Copy)]
pub(super) struct Transit {
    flight: u32,
    /// The event that has sent it, or 0 if that is unknown.
    cause: u64,
}

/// The identity of a message. Its number alone would not do, because a later message reuses that.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Envelope {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    flight: u32,
    sent: Sent,
}

impl<S: Types> World<S> {
    /// Returns the messages in the order of their arrival. Clogged and held ones come last.
    pub(crate) fn in_flight(&self) -> impl Iterator<Item = (Envelope, &MessageOf<S>)> {
        self.state.transits().into_iter().map(|Transit { flight, .. }| {
            let stored = self.flights.get(flight);
            let [from, to] = [stored.from, stored.to].map(|slot| self.state.id(slot as Slot));
            (Envelope { from, to, flight, sent: stored.sent }, &stored.message)
        })
    }
}

impl State {
    pub(crate) fn is_held(&self, envelope: Envelope) -> bool {
        self.held.iter().any(|(held, _)| *held == envelope)
    }

    /// Whether a delivered message waits for nothing but the earlier work of its receiver.
    pub(crate) fn is_about_to_take(&self, envelope: Envelope) -> bool {
        let slot = self.slot(envelope.to).expect("a message in flight has a receiver");
        let is_it = |input| matches!(input, Input::Message(flight) if flight == envelope.flight);
        self.is_working(slot) && self.hosts[slot].inbox.iter().any(|waiting| is_it(waiting.input))
    }

    /// Lets the held messages arrive.
    pub(super) fn release_held(&mut self) {
        for (_, Transit { flight, cause }) in mem::take(&mut self.held) {
            self.queue.push(self.now(), Queued { due: Due::Arrive(flight), cause });
        }
    }

    fn transits(&self) -> Vec<Transit> {
        let queued = self.queue.events().into_iter().filter_map(|(_, queued)| match queued.due {
            Due::Arrive(flight) => Some(Transit { flight, cause: queued.cause }),
            _ => None,
        });
        let clogged = self.network.clogged().map(|flight| Transit { flight, cause: 0 });
        queued.chain(clogged).chain(self.held.iter().map(|(_, transit)| *transit)).collect()
    }

    fn intercept(&mut self, flight: u32) -> Transit {
        let transit = self.transits().into_iter().find(|it| it.flight == flight).expect("the message is in flight");
        self.queue.retain(|queued| !matches!(queued.due, Due::Arrive(other) if other == flight));
        self.network.remove_clogged(flight);
        self.held.retain(|(held, _)| held.flight != flight);
        transit
    }
}

impl dyn Shell {
    /// Holds, drops or delivers a message in flight, whose text is for the trace.
    pub(crate) fn handle(&mut self, envelope: Envelope, text: &str, handling: Handling) -> Result<(), String> {
        if envelope.sent.session > 0 {
            return Err("a stream neither loses nor reorders messages; clog its link, or reset its session".into());
        }
        if handling != Handling::Deliver && self.phase != Phase::Safety {
            return Err("no fault can follow `heal`".into());
        }
        let transit = self.intercept(envelope.flight);
        let slot = self.slot(envelope.from).expect("a message in flight has a sender");
        self.begin_step();
        self.note(slot, &Event::Script(ScriptEvent::ScriptHandles { handling, message: text.to_owned() }));
        match handling {
            Handling::Hold => self.held.push((envelope, transit)),
            Handling::Drop => self.lose(transit.flight),
            Handling::Deliver => {
                self.begin_step();
                self.observer.step.scheduled = transit.cause;
                self.arrive(transit.flight);
            }
        }
        Ok(())
    }
}
