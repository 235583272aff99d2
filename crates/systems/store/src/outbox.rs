//! The effects of a node, until the host takes them.

use crate::effect::Effect;
use crate::id::{Caller, DiskId, NodeId, Ticket};
use crate::journal::Journal;
use crate::message::{Message, Packet, Relayed, Reply, Response};
use crate::notice::Notice;
use crate::placement::Epoch;

#[derive(Debug)]
pub(crate) struct Outbox {
    pub(crate) journal: Journal,
    effects: Vec<Effect>,
    /// In order of the receivers. A map would allocate in each step.
    drafts: Vec<Draft>,
}

/// The content of the next packet for one node.
#[derive(Debug)]
struct Draft {
    to: NodeId,
    messages: Vec<Message>,
    relayed: Vec<Relayed>,
}

impl Outbox {
    pub(crate) fn new(journal: Journal) -> Self {
        Self { journal, effects: Vec::new(), drafts: Vec::new() }
    }

    pub(crate) fn send(&mut self, to: NodeId, message: Message) {
        self.draft(to).messages.push(message);
    }

    pub(crate) fn relay(&mut self, to: NodeId, message: Relayed) {
        self.draft(to).relayed.push(message);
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
        let send = move |Draft { to, messages, relayed }| Effect::Send {
            to,
            packet: Packet { epoch, disk, messages, relayed },
        };
        self.effects.drain(..).chain(self.journal.effects()).chain(self.drafts.drain(..).map(send))
    }

    fn draft(&mut self, to: NodeId) -> &mut Draft {
        let at = self.drafts.binary_search_by_key(&to, |draft| draft.to).unwrap_or_else(|at| {
            self.drafts.insert(at, Draft { to, messages: Vec::new(), relayed: Vec::new() });
            at
        });
        &mut self.drafts[at]
    }
}
