//! The adapter of the store's own client.

use std::collections::BTreeMap;

use oracle::linearizability::Answer;
use sim::{Io, NodeId, OperationId, Process, Refusal, Time, sample};
use store::{ClientEffect, ClientId};

use super::node::store_id;
use super::partition::{final_read, operation};
use super::{Message, Sharded};

/// A client that begins an operation every `think_ms`, unless `client_window` are under way. Before the heal, it gives
/// up on an operation after `patience_ms`.
pub struct Client {
    client: store::Client,
    /// The operations under way, with their starts.
    pending: BTreeMap<OperationId, Time>,
    window: usize,
    /// `None` if no operation is left.
    next_start: Option<Time>,
    next_tick: Time,
}

impl Process for Client {
    type Protocol = Sharded;

    fn boot(io: &mut Io<'_, Sharded>) -> Result<Client, Refusal> {
        // Clients state no facts, so no fault restarts them.
        let id = ClientId(io.id().number().into());
        Ok(Client {
            client: store::Client::new(id, io.nodes().iter().copied().map(store_id).collect()),
            pending: BTreeMap::new(),
            window: io.knob("client_window") as usize,
            next_start: Some(io.now()),
            next_tick: io.now(),
        })
    }

    fn on_message(&mut self, from: NodeId, message: Message, io: &mut Io<'_, Sharded>) {
        let Message::Response(response) = message else { unreachable!("clients get only responses") };
        self.client.receive(store_id(from), response);
        self.carry_out(io);
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Sharded>) {
        if self.next_tick <= io.now() {
            self.next_tick = io.now() + io.knob_ms("tick_ms");
            self.give_up(io);
            self.client.tick();
        }
        if self.start().is_some_and(|start| start <= io.now()) {
            self.next_start = self.begin(io);
        }
        self.carry_out(io);
    }

    fn next_deadline(&self) -> Option<Time> {
        self.start().into_iter().chain((!self.pending.is_empty()).then_some(self.next_tick)).min()
    }
}

impl Client {
    fn start(&self) -> Option<Time> {
        self.next_start.filter(|_| self.pending.len() < self.window)
    }

    /// Begins the next operation if it is due. Returns the next start.
    fn begin(&mut self, io: &mut Io<'_, Sharded>) -> Option<Time> {
        if io.now() < io.next_start() {
            return Some(io.next_start());
        }
        let id = io.next_operation()?;
        let below = |end, label| sample::below(io.operation_draw(id, label), end);
        let operation = if io.is_healed() { final_read(id.ordinal.into()) } else { operation(below) };
        io.invoke(id, operation.clone());
        self.client.begin(id.ordinal.into(), operation).expect("the operations are small");
        self.pending.insert(id, io.now());
        Some(io.now() + io.knob_ms("think_ms"))
    }

    fn give_up(&mut self, io: &mut Io<'_, Sharded>) {
        let (now, patience, is_healed) = (io.now(), io.knob_ms("patience_ms"), io.is_healed());
        for (id, _) in self.pending.extract_if(.., |_, start| !is_healed && *start + patience <= now) {
            self.client.abandon(id.ordinal.into());
            io.reached("gave_up");
            io.respond(id, Answer::Unknown);
        }
    }

    fn carry_out(&mut self, io: &mut Io<'_, Sharded>) {
        for effect in self.client.effects() {
            match effect {
                ClientEffect::Send { to, request } => io.send(NodeId::node(to.0), Message::Request(request)),
                ClientEffect::Done { number, result } => {
                    let id = OperationId { client: io.id(), ordinal: number as u32 };
                    self.pending.remove(&id);
                    io.respond(id, Answer::Returned(result.expect("a range has room for the sessions of all clients")));
                }
            }
        }
    }
}
