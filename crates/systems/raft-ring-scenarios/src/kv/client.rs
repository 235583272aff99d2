//! The workload of a client.

use std::collections::BTreeMap;
use std::marker::PhantomData;

use adapters::{Generator, Next, Pending, Workload};
use oracle::linearizability::model::map::{Action, Operation};
use oracle::linearizability::{Answer, Map, Output};
use sessions::{Header, Refusal, SessionId};
use sim::{Io, NodeId, OperationId, sample};

use super::Kv;
use super::request::{Request, Response};
use crate::replicated::{self, Message, Packet, Peer};

/// A client with up to `client_window` operations at a time.
pub type Client<M = raft::Message> = adapters::Client<Requests<M>>;

/// Requests to the store.
#[derive(Clone)]
pub struct Requests<M> {
    /// The session for new operations.
    session: Option<SessionId>,
    /// The number of earlier sessions.
    count: u32,
    /// The pending operations, each with its session once it has one.
    pending: BTreeMap<u32, Option<SessionId>>,
    peer: PhantomData<M>,
}

impl<M> Default for Requests<M> {
    fn default() -> Requests<M> {
        Requests { session: None, count: 0, pending: BTreeMap::new(), peer: PhantomData }
    }
}

/// A client that gives up does so after at most this many timeouts.
const PATIENCE_MAX: u64 = 3;

impl<M: Peer> Workload for Requests<M> {
    type Protocol = Kv<M>;

    fn operation(id: OperationId, io: &Io<'_, Kv<M>>) -> Operation {
        let operation = Map::operation(id, io);
        let is_read =
            sample::below(io.operation_draw(id, "read"), 100) < io.find_knob("extra_reads_percent").unwrap_or(0);
        if is_read { Operation { action: Action::Get, ..operation } } else { operation }
    }

    /// With the knob `spread_reads`, each read goes to any node, as behind a load balancer. Otherwise writes keep a client with the leader.
    fn node(&mut self, _: OperationId, operation: &Operation, known: Option<NodeId>, io: &mut Io<'_, Kv<M>>) -> NodeId {
        let is_spread = operation.action == Action::Get && io.find_knob("spread_reads") == Some(1) && !io.is_healed();
        known.filter(|_| !is_spread).unwrap_or_else(|| adapters::any_node(io.draw("target"), io))
    }

    /// Opens a session first. A repeated request stays in its session, because another one would carry it out again.
    fn request(&mut self, id: OperationId, operation: &Operation) -> Packet<Response, M> {
        let session = self.pending.entry(id.ordinal).or_default();
        *session = session.or(self.session);
        let request = match *session {
            None => Request::Open { client: id.client.number(), count: self.count },
            Some(session) => {
                let answered_below = *self.pending.keys().next().expect("this operation is pending");
                let header = Header { session, number: id.ordinal.into(), answered_below: answered_below.into() };
                Request::Run { client: id.client.number(), header, operation }
            }
        };
        Message::Propose { ordinal: id.ordinal, command: request.encode() }.into()
    }

    fn window(io: &mut Io<'_, Kv<M>>) -> usize {
        io.knob("client_window") as usize
    }

    fn read(
        &mut self,
        from: NodeId,
        packet: Packet<Response, M>,
        pending: Pending<'_, Operation>,
        io: &mut Io<'_, Kv<M>>,
    ) -> Option<(u32, Next<Answer<Output<String>>>)> {
        let Some(message) = packet.open() else {
            io.reached("corrupted_dropped");
            return None;
        };
        let Message::Answer { ordinal, answer } = message else { return None };
        let operation = pending.get(ordinal)?;
        let next = match answer {
            replicated::Answer::Applied(Response::Opened(session)) => {
                self.session.get_or_insert(session);
                Next::Ask(from)
            }
            replicated::Answer::Applied(Response::Returned(output)) => Next::Done(Answer::Returned(output)),
            replicated::Answer::Applied(Response::Refused(Refusal::Expired)) => {
                io.reached("session_expired");
                self.expire(ordinal, operation, from)
            }
            replicated::Answer::NotLeader { leader } => Next::Ask(leader?),
            replicated::Answer::Applied(Response::Refused(Refusal::Answered)) | replicated::Answer::Superseded => {
                return None;
            }
        };
        if let Next::Done(_) = next {
            self.pending.remove(&ordinal);
            // A restarted client would need a new session too.
            if sample::below(io.draw("session"), 8) == 0 && !io.is_healed() {
                self.leave_session();
            }
        }
        Some((ordinal, next))
    }

    /// Gives up on every other operation, after 1 to 3 timeouts. After the heal, it always waits for the answer.
    fn give_up(&mut self, id: OperationId, timeouts: u32, io: &mut Io<'_, Kv<M>>) -> Option<Answer<Output<String>>> {
        let patience = sample::below(io.operation_draw(id, "patience"), 2 * PATIENCE_MAX);
        if io.is_healed() || patience >= PATIENCE_MAX || u64::from(timeouts) <= patience {
            io.reached("repeated");
            return None;
        }
        io.reached("gave_up");
        self.pending.remove(&id.ordinal);
        Some(Answer::Unknown)
    }
}

impl<M> Requests<M> {
    /// Lets the next operation open a session.
    fn leave_session(&mut self) {
        if self.session.take().is_some() {
            self.count += 1;
        }
    }

    /// Handles the end of an operation's session. The operation may have taken effect before, so only a read can be repeated.
    fn expire(&mut self, ordinal: u32, operation: &Operation, from: NodeId) -> Next<Answer<Output<String>>> {
        let session = self.pending.insert(ordinal, None).flatten();
        if self.session == session {
            self.leave_session();
        }
        if operation.action == Action::Get { Next::Ask(from) } else { Next::Done(Answer::Unknown) }
    }
}
