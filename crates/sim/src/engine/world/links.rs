//! The consequences of changes to the network: messages arrive, sessions end and begin.
//!
//! There is a session between every two processes of a protocol with streams. It ends when a partition cuts a link between them,
//! when an end dies, or when a plan item resets it. Both ends learn of that after the longest latency. The next session begins
//! when nothing prevents it any more, and after that.

use super::{Due, Input, Shell, Slot, State};
use crate::engine::network::{Consequence, Consequences, LinkEnds};
use crate::event::{Event, SessionEvent};
use crate::judge::survival::Service;
use crate::vocabulary::Link;

impl dyn Shell {
    /// Heals the links among these processes. Permanent partitions stay.
    pub(super) fn heal_links(&mut self, healed: &[Slot]) {
        let cut_for_good: Vec<LinkEnds> = self.cut_for_good().collect();
        let now = self.now();
        let consequences = self.network.heal(now, healed, &cut_for_good);
        self.follow(consequences);
    }

    /// Ends every session of a process that died or refuses to serve.
    pub(super) fn disconnect(&mut self, slot: Slot) {
        let now = self.now();
        let consequences = self.network.disconnect(now, slot);
        self.follow(consequences);
    }

    /// Lets the sessions of a process begin that lives again.
    pub(super) fn connect(&mut self, slot: Slot) {
        let now = self.now();
        let consequences = self.network.connect(now, slot);
        self.follow(consequences);
    }

    /// Schedules what follows from a change to the network.
    pub(super) fn follow(&mut self, consequences: Consequences) {
        for (time, consequence) in consequences {
            match consequence {
                Consequence::Arrives { message, again_after_ns } => self.depart(message, time, again_after_ns),
                Consequence::SessionBegins(one, other) if self.can_connect(one, other) => {
                    self.schedule(time, Due::SessionBegins(one as u16, other as u16));
                }
                Consequence::SessionBegins(..) => {}
                Consequence::SessionEnded(slot, peer) => {
                    let incarnation = self.hosts[slot].state.incarnation;
                    self.schedule(time, Due::SessionEnded(slot as u16, peer as u16, incarnation));
                }
            }
        }
    }

    /// A session begins, unless something has come in its way meanwhile, or another attempt was first.
    pub(super) fn session_begins(&mut self, one: Slot, other: Slot) {
        let now = self.now();
        let begins = self.can_connect(one, other) && self.network.begin_session(now, one, other);
        let with = self.id(other);
        self.emit(one, Event::Session(SessionEvent::SessionBegins { with, begins }));
        if begins {
            self.tell_of_link(one, other, Link::Up);
            self.tell_of_link(other, one, Link::Up);
        }
    }

    /// Tells a process that its session ended, unless it has restarted since.
    pub(super) fn session_ended(&mut self, slot: Slot, peer: Slot, incarnation: u32) {
        let with = self.id(peer);
        self.emit(slot, Event::Session(SessionEvent::SessionEnded { with }));
        if self.hosts[slot].state.incarnation == incarnation {
            self.tell_of_link(slot, peer, Link::Down);
        }
    }

    fn tell_of_link(&mut self, slot: Slot, peer: Slot, link: Link) {
        let host = &self.hosts[slot];
        let input = Input::Link(peer as u16, link);
        match host.service {
            Service::Down | Service::Refused => {}
            Service::Up if host.busy_until <= self.now() && host.inbox.is_empty() => self.call(slot, input),
            Service::Up | Service::Paused => self.wait(slot, input),
        }
    }

    /// Whether both processes live.
    fn can_connect(&self, one: Slot, other: Slot) -> bool {
        !self.hosts[one].is_gone() && !self.hosts[other].is_gone()
    }
}

impl State {
    /// The links that stay cut beyond the heal, as far as their items have struck.
    pub(super) fn cut_for_good(&self) -> impl Iterator<Item = LinkEnds> + '_ {
        let outlasting = self.case.plan.items.iter().zip(&self.items).filter(|(item, _)| item.outlasts_heal);
        outlasting.flat_map(|(_, state)| state.links.iter().copied())
    }
}
