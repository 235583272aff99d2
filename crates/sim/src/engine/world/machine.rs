//! A machine that outlives its process. It has messages and deadlines, and nothing else.

use std::mem;

use super::{Hosted, Slot, World};
use crate::engine::process::{Effect, Effects, Rare, Stop};
use crate::engine::system::Types;

impl<S: Types> World<S> {
    /// Tells a process of its end. It lives on as its machine, or is dropped.
    #[cold]
    pub(super) fn call_stop(&mut self, slot: Slot, stop: Stop) {
        if matches!(self.residents[slot].process, Hosted::Gone) {
            return;
        }
        // A plan item may have struck between two effects of any process, and these still need their buffers.
        let interrupted = mem::replace(&mut self.effects, Effects::new());
        let called = self.call_hosted(slot, |hosted, io| {
            io.host.is_machine = hosted.on_stop(stop, io);
            if !io.host.is_machine {
                *hosted = Hosted::Gone;
            }
            Ok(())
        });
        if self.state.hosts[slot].state.is_machine || called.is_err() {
            self.conclude_other(slot, called);
        } else {
            self.effects.discard(&mut self.flights);
            if self.state.observer.is_tracing() {
                self.state.emit_notes(slot);
            }
        }
        self.effects = interrupted;
    }

    /// Carries out the effects that a machine can have, and drops the others.
    #[cold]
    pub(super) fn perform_as_machine(&mut self, slot: Slot, list: &mut Vec<Effect<S::Protocol>>) {
        for effect in list.drain(..) {
            match effect {
                Effect::Send { to, message, after: None } => self.send(slot, to, message),
                Effect::Send { message, .. } => self.flights.discard(message),
                Effect::Reached(label) => self.state.emit_reached(slot, label),
                Effect::Rare(rare) if matches!(*rare, Rare::Note(_) | Rare::Wake(..)) => {
                    self.body().carry_out_rare(slot, *rare)
                }
                _ => {}
            }
        }
    }
}
