//! The adapter of the store's own client.

use std::collections::BTreeMap;

use oracle::linearizability::Answer;
use sim::{Io, NodeId, OperationId, Process, Refusal, Time, sample};
use store::{Action, ClientEffect, ClientId, Operation};

use super::node::store_id;
use super::partition::{final_read, operation};
use super::{Message, Sharded};

/// A client that begins an operation every `think_ms`, unless `client_window` are under way. Before the heal, it gives
/// up on an operation after `patience_ms`.
pub struct Client {
    client: store::Client,
    /// The operations under way, by the numbers of their tickets.
    pending: BTreeMap<u64, (Operation, Time)>,
    restart_count: u64,
    window: usize,
    /// `None` if no operation is left.
    next_start: Option<Time>,
    next_tick: Time,
}

/// A restarted read needs a higher number. So the number of a ticket is the ordinal of its operation, plus this for each earlier
/// restart.
pub(super) const RESTART_STEP: u64 = 1_000_000;

impl Process for Client {
    type Protocol = Sharded;

    fn boot(io: &mut Io<'_, Sharded>) -> Result<Client, Refusal> {
        // Clients state no facts, so no fault restarts them.
        let id = ClientId(io.id().number().into());
        Ok(Client {
            client: store::Client::new(id, io.nodes().iter().copied().map(store_id).collect()),
            pending: BTreeMap::new(),
            restart_count: 0,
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
            // A shorter tick may be too short for any answer.
            if io.knob("restart_reads") == 1 && io.knob("tick_ms") >= 60 {
                self.restart_reads();
            }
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
        self.submit(id.ordinal.into(), operation, io.now());
        Some(io.now() + io.knob_ms("think_ms"))
    }

    fn submit(&mut self, ordinal: u64, operation: Operation, start: Time) {
        let number = self.restart_count * RESTART_STEP + ordinal;
        self.client.begin(number, operation.clone()).expect("the operations are small");
        self.pending.insert(number, (operation, start));
    }

    /// Abandons all reads and begins them again, like an HTTP client with a short timeout.
    fn restart_reads(&mut self) {
        let reads = self.pending.extract_if(.., |_, (operation, _)| !matches!(operation.action, Action::Write(_)));
        for (number, (operation, start)) in reads.collect::<Vec<_>>() {
            self.client.abandon(number);
            self.restart_count += 1;
            self.submit(number % RESTART_STEP, operation, start);
        }
    }

    fn give_up(&mut self, io: &mut Io<'_, Sharded>) {
        let (now, patience, is_healed) = (io.now(), io.knob_ms("patience_ms"), io.is_healed());
        for (number, _) in self.pending.extract_if(.., |_, (_, start)| !is_healed && *start + patience <= now) {
            self.client.abandon(number);
            io.reached("gave_up");
            io.respond(operation_id(number, io), Answer::Unknown);
        }
    }

    fn carry_out(&mut self, io: &mut Io<'_, Sharded>) {
        for effect in self.client.effects() {
            match effect {
                ClientEffect::Send { to, request } => io.send(NodeId::node(to.0), Message::Request(request)),
                ClientEffect::Done { number, result } => {
                    self.pending.remove(&number);
                    io.respond(
                        operation_id(number, io),
                        Answer::Returned(result.expect("a range has room for the sessions of all clients")),
                    );
                }
            }
        }
    }
}

fn operation_id(number: u64, io: &Io<'_, Sharded>) -> OperationId {
    OperationId { client: io.id(), ordinal: (number % RESTART_STEP) as u32 }
}
