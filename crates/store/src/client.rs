//! The client: routing, retries and sessions.

use std::collections::BTreeMap;
use std::error::Error;
use std::fmt;
use std::sync::Arc;

use sessions::{Header, SessionId};

use crate::id::{ClientId, GroupId, NodeId, Span, Ticket, position};
use crate::message::{Read, Reply, Request, Response, Task, Update};
use crate::operation::{Action, Operation, Output, TooLarge};
use crate::placement::Placement;

/// A client with any number of operations under way. It repeats each one until it has an answer or the host abandons
/// it. A write takes effect at most once.
#[derive(Debug)]
pub struct Client {
    id: ClientId,
    contacts: Vec<NodeId>,
    placement: Arc<Placement>,
    /// The presumed leaders.
    leaders: BTreeMap<GroupId, NodeId>,
    /// A session is valid only in its span. After a split, both ranges can give the same name to different sessions.
    sessions: Vec<(Span, SessionId)>,
    pending: BTreeMap<u64, Pending>,
    last_number: Option<u64>,
    /// The number of requests to nodes outside of a range, which take turns.
    detours: usize,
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
    /// The node whose response is due.
    asked: Option<NodeId>,
    attempts: usize,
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
            contacts,
            placement: Arc::default(),
            leaders: BTreeMap::new(),
            sessions: Vec::new(),
            pending: BTreeMap::new(),
            last_number: None,
            detours: 0,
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
        let pending =
            Pending { operation, position, session: None, asked: None, attempts: 0, redirects: 0, ticks_left: 0 };
        self.pending.insert(number, pending);
        self.ask(number);
        Ok(())
    }

    /// Stops repeating an operation. It may still take effect.
    pub fn abandon(&mut self, number: u64) {
        self.pending.remove(&number);
    }

    /// Lets a tick of the nodes pass. An idle client needs no ticks.
    pub fn tick(&mut self) {
        let mut due = Vec::new();
        for (number, pending) in &mut self.pending {
            pending.ticks_left -= 1;
            if pending.ticks_left == 0 {
                (pending.attempts, pending.redirects) = (pending.attempts + 1, 0);
                if let Some(group) = self.placement.route(pending.position) {
                    self.leaders.remove(&group);
                }
                due.push(*number);
            }
        }
        due.into_iter().for_each(|number| self.ask(number));
    }

    /// Processes a response.
    pub fn receive(&mut self, from: NodeId, Response { ticket: Ticket { client, number }, reply }: Response) {
        let Some(pending) = self.pending.get_mut(&number).filter(|_| client == self.id) else { return };
        let Pending { position, session, .. } = *pending;
        let is_due = pending.asked == Some(from);
        match reply {
            Reply::Done(output) => {
                self.presume_leader(position, from);
                self.end(number, Ok(output));
            }
            Reply::Expired => {
                self.sessions.retain(|(span, id)| !(span.contains(position) && Some(*id) == session));
                self.end(number, Err(SessionExpired));
            }
            Reply::Opened(span, id) if session.is_none() => {
                self.sessions.retain(|(known, _)| *known != span);
                self.sessions.push((span, id));
                self.presume_leader(position, from);
                self.ask(number);
            }
            Reply::Stale(placement) => {
                self.learn(&placement);
                if is_due {
                    self.redirect(number);
                }
            }
            Reply::Redirect(leader) if is_due => {
                self.presume_leader(position, leader);
                self.redirect(number);
            }
            Reply::Unavailable if is_due => pending.ticks_left = 1,
            Reply::Opened(..) | Reply::Redirect(_) | Reply::Unavailable => {}
        }
    }

    /// Adopts a placement if it is newer. This saves a refusal if the host knows one.
    pub fn learn(&mut self, placement: &Arc<Placement>) {
        if self.placement.epoch.is_before(placement.epoch) {
            self.placement = Arc::clone(placement);
        }
    }

    /// Takes out the effects of all calls so far.
    pub fn effects(&mut self) -> impl Iterator<Item = ClientEffect> {
        self.effects.drain(..)
    }

    fn end(&mut self, number: u64, result: Result<Output, SessionExpired>) {
        self.pending.remove(&number);
        self.effects.push(ClientEffect::Done { number, result });
    }

    fn presume_leader(&mut self, position: u64, leader: NodeId) {
        if let Some(group) = self.placement.route(position) {
            self.leaders.insert(group, leader);
        }
    }

    fn redirect(&mut self, number: u64) {
        let pending = self.pending.get_mut(&number).expect(PENDING);
        pending.redirects += 1;
        if pending.redirects <= REDIRECTS_MAX {
            self.ask(number);
        }
    }

    fn ask(&mut self, number: u64) {
        let (to, task) = (self.choose_node(number), self.task(number));
        let pending = self.pending.get_mut(&number).expect(PENDING);
        (pending.asked, pending.ticks_left) = (Some(to), TIMEOUT_TICKS);
        let (ticket, partition) = (Ticket { client: self.id, number }, pending.operation.partition.clone());
        let request = Request { ticket, epoch: self.placement.epoch, partition, task };
        self.effects.push(ClientEffect::Send { to, request });
    }

    /// Returns the presumed leader, or else the replicas in turn. After each round it returns any node, because the range
    /// may have left all its known ones.
    fn choose_node(&mut self, number: u64) -> NodeId {
        let Pending { position, attempts, .. } = self.pending[&number];
        let replica = self.placement.route(position).and_then(|group| {
            let nodes = || self.placement.nodes(group);
            self.leaders.get(&group).copied().or_else(|| nodes().nth(attempts % (nodes().count() + 1)))
        });
        replica.unwrap_or_else(|| {
            let known: Vec<NodeId> = self.contacts.iter().chain(self.placement.members.keys()).copied().collect();
            self.detours += 1;
            known[self.detours % known.len()]
        })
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
