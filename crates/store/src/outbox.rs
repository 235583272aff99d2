//! The effects of a node, until the host takes them.

use crate::effect::Effect;
use crate::id::{Caller, DiskId, NodeId, Ticket};
use crate::journal::Journal;
use crate::message::{Message, Packet, Reply, Response};
use crate::notice::Notice;
use crate::placement::Epoch;

#[derive(Debug)]
pub(crate) struct Outbox {
    pub(crate) journal: Journal,
    effects: Vec<Effect>,
    /// The messages for each receiver, in order of id. A map would allocate in each step.
    messages: Vec<(NodeId, Vec<Message>)>,
}

impl Outbox {
    pub(crate) fn new(journal: Journal) -> Self {
        Self { journal, effects: Vec::new(), messages: Vec::new() }
    }

    pub(crate) fn send(&mut self, to: NodeId, message: Message) {
        match self.messages.binary_search_by_key(&to, |(receiver, _)| *receiver) {
            Ok(at) => self.messages[at].1.push(message),
            Err(at) => self.messages.insert(at, (to, vec![message])),
        }
    }

    pub(crate) fn respond(&mut self, to: Caller, ticket: Ticket, reply: Reply) {
        self.effects.push(Effect::Respond { to, response: Response { ticket, reply } });
    }

    pub(crate) fn notice(&mut self, notice: Notice) {
        self.effects.push(Effect::Notice(notice));
    }

    pub(crate) fn stop(&mut self) {
        self.effects.push(Effect::DataLost);
    }

    /// Takes out all effects, with one packet for each receiver.
    pub(crate) fn drain(&mut self, epoch: Epoch, disk: DiskId) -> impl Iterator<Item = Effect> {
        let send = move |(to, messages)| Effect::Send { to, packet: Packet { epoch, disk, messages } };
        self.effects.drain(..).chain(self.journal.effects()).chain(self.messages.drain(..).map(send))
    }
}
