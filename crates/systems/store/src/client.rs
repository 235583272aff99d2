//! The client: retries and sessions.

use std::collections::BTreeMap;
use std::error::Error;
use std::fmt;
use std::sync::Arc;

use sessions::{Header, SessionId};

use crate::id::{ClientId, NodeId, Span, Ticket, position};
use crate::message::{Read, Reply, Request, Response, Task, Update};
use crate::operation::{Action, Operation, Output, TooLarge};
use crate::placement::Placement;
use crate::router::Router;

/// A client with any number of operations under way. It repeats each one until it has an answer or the host abandons
/// it. A write takes effect at most once.
#[derive(Debug)]
pub struct Client {
    id: ClientId,
    router: Router,
    /// A session is valid only in its span. After a split, both ranges can give the same name to different sessions.
    sessions: Vec<(Span, SessionId)>,
    pending: BTreeMap<u64, Pending>,
    last_number: Option<u64>,
    effects: Vec<ClientEffect>,
}

/// An action for the host of a client.
#[derive(Clone, Debug)]
pub enum ClientEffect {
    /// Send a request.
    Send {
        /// The receiver.
        to: NodeId,
        /// The request.
        request: Request,
    },
    /// An operation has ended.
    Done {
        /// Its number.
        number: u64,
        /// Its result.
        result: Result<Output, SessionExpired>,
    },
}

/// The range has forgotten the client. The write may have taken effect, or not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SessionExpired;

#[derive(Debug)]
struct Pending {
    operation: Operation,
    position: u64,
    /// A write stays in its first session, because another one would carry it out again.
    session: Option<SessionId>,
    /// The receiver of the last request.
    asked: NodeId,
    /// The number of redirects in this attempt.
    redirects: u32,
    /// The ticks until the next attempt.
    ticks_left: u32,
}

const TIMEOUT_TICKS: u32 = 2;

/// The limit matters if two nodes take each other for the leader.
const REDIRECTS_MAX: u32 = 3;

impl Client {
    /// Creates a client that learns the placement from one of these nodes.
    ///
    /// # Panics
    ///
    /// If there are no contacts.
    #[must_use]
    pub fn new(id: ClientId, contacts: Vec<NodeId>) -> Self {
        assert!(!contacts.is_empty(), "expected at least one contact");
        Self {
            id,
            router: Router::new(contacts),
            sessions: Vec::new(),
            pending: BTreeMap::new(),
            last_number: None,

            effects: Vec::new(),
        }
    }

    /// Begins an operation.
    ///
    /// # Errors
    ///
    /// The operation is too large.
    ///
    /// # Panics
    ///
    /// If `number` is not higher than that of all earlier operations.
    pub fn begin(&mut self, number: u64, operation: Operation) -> Result<(), TooLarge> {
        let last = self.last_number.replace(number);
        assert!(last < Some(number), "expected a number above {last:?}, received {number}");
        operation.check()?;
        let position = position(&operation.partition);
        let pending = Pending {
            operation,
            position,
            session: None,
            asked: self.router.node(position),
            redirects: 0,
            ticks_left: 0,
        };
        self.pending.insert(number, pending);
        self.ask(number);
        Ok(())
    }

    /// Stops repeating an operation. It may still take effect.
    pub fn abandon(&mut self, number: u64) {
        if let Some(abandoned) = self.pending.remove(&number) {
            self.router.give_up_on(abandoned.position, abandoned.asked);
        }
    }

    /// Lets a tick of the nodes pass. An idle client needs no ticks.
    pub fn tick(&mut self) {
        let mut due = Vec::new();
        for (number, pending) in &mut self.pending {
            pending.ticks_left -= 1;
            if pending.ticks_left == 0 {
                pending.redirects = 0;
                self.router.give_up_on(pending.position, pending.asked);
                due.push(*number);
            }
        }
        due.into_iter().for_each(|number| self.ask(number));
    }

    /// Processes a response.
    pub fn receive(&mut self, from: NodeId, Response { ticket: Ticket { client, number }, reply }: Response) {
        let Some(pending) = self.pending.get_mut(&number).filter(|_| client == self.id) else { return };
        let Pending { position, session, .. } = *pending;
        let is_due = pending.asked == from;
        match reply {
            Reply::Done(output) => {
                self.router.presume_leader(position, from);
                self.end(number, Ok(output));
            }
            Reply::Expired => {
                self.sessions.retain(|(span, id)| !(span.contains(position) && Some(*id) == session));
                self.end(number, Err(SessionExpired));
            }
            Reply::Opened(span, id) if session.is_none() => {
                self.sessions.retain(|(known, _)| *known != span);
                self.sessions.push((span, id));
                self.router.presume_leader(position, from);
                self.ask(number);
            }
            Reply::Stale(placement) => {
                self.learn(&placement);
                if is_due {
                    self.redirect(number);
                }
            }
            Reply::Redirect(leader) if is_due => {
                self.router.presume_leader(position, leader);
                self.redirect(number);
            }
            Reply::Unavailable if is_due => pending.ticks_left = 1,
            Reply::Opened(..) | Reply::Redirect(_) | Reply::Unavailable => {}
        }
    }

    /// Adopts a placement if it is newer. This saves a refusal if the host knows one.
    pub fn learn(&mut self, placement: &Arc<Placement>) {
        self.router.learn(placement);
    }

    /// Takes out the effects of all calls so far.
    pub fn effects(&mut self) -> impl Iterator<Item = ClientEffect> {
        self.effects.drain(..)
    }

    fn end(&mut self, number: u64, result: Result<Output, SessionExpired>) {
        self.pending.remove(&number);
        self.effects.push(ClientEffect::Done { number, result });
    }

    fn redirect(&mut self, number: u64) {
        let pending = self.pending.get_mut(&number).expect(PENDING);
        pending.redirects += 1;
        if pending.redirects <= REDIRECTS_MAX {
            self.ask(number);
        }
    }

    fn ask(&mut self, number: u64) {
        let task = self.task(number);
        let pending = self.pending.get_mut(&number).expect(PENDING);
        let to = self.router.node(pending.position);
        (pending.asked, pending.ticks_left) = (to, TIMEOUT_TICKS);
        let (ticket, partition) = (Ticket { client: self.id, number }, pending.operation.partition.clone());
        let request = Request { ticket, epoch: self.router.epoch(), partition, task };
        self.effects.push(ClientEffect::Send { to, request });
    }

    fn task(&mut self, number: u64) -> Task {
        let answered_below = *self.pending.keys().next().expect(PENDING);
        let Pending { operation, position, session, .. } = self.pending.get_mut(&number).expect(PENDING);
        match operation.action.clone() {
            Action::Get(key) => Task::Read(Read::Get(key)),
            Action::Scan { from, limit } => Task::Read(Read::Scan { from, limit }),
            Action::Write(batch) => {
                let latest = || self.sessions.iter().rfind(|(span, _)| span.contains(*position)).map(|(_, id)| *id);
                *session = session.or_else(latest);
                let write = |session| Update::Write(Header { session, number, answered_below }, batch);
                Task::Update(session.map_or(Update::OpenSession, write))
            }
        }
    }
}

const PENDING: &str = "invariant: the operation is pending";

impl fmt::Display for SessionExpired {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the session has expired; the write may have taken effect")
    }
}

impl Error for SessionExpired {}
