//! Decodes the TCP connections of a run, for its points and its report. Other runs follow none.
//!
//! Both ends share one decoder, and each gives it the segments that it sends for the first time. So the bytes come in order, and a request before its response.

use std::collections::{BTreeMap, VecDeque};
use std::net::Ipv4Addr;
use std::sync::MutexGuard;

use campaign::RunRequest;
use decoders::{ConnectionDecoder, DecodedMessage, Session, Side};
use os::message::{Message as Write, Turn};
use os::packet::{Connection, Content, Segment};
use sim::sweep::{FaultPlace, watches_points};
use sim::{Caption, DependencyFaults, Io, SegmentKind, Time};

use crate::run_state::{RunState, StateSlot};
use crate::vocabulary::Vocabulary;

/// The messages that a report shows of one segment.
const SHOWN_MAX: usize = 4;

/// The last segments of each side whose texts are kept for their retransmission.
const TEXTS_MAX: usize = 16;

pub(super) type ConnectionTable = BTreeMap<Connection, TrackedConnection>;

pub(super) struct TrackedConnection {
    server: Ipv4Addr,
    /// The boot of that server, and the number of its bytes modulo 2³².
    acceptor: u32,
    served: u32,
    conversation: ConnectionDecoder,
    sides: [SentSegments; 2],
    /// The last write of the client that has begun a message, and its length.
    request: Option<(Vec<u8>, u32)>,
    /// The number and the time of the client's last segment on the idle connection.
    start: (u32, Time),
}

#[derive(Default)]
struct SentSegments {
    /// The number of the last segment.
    last: u32,
    texts: VecDeque<(u32, Caption)>,
    has_finished: bool,
}

/// The messages that one segment completes, and the faults that are possible there.
#[derive(Default)]
pub(super) struct SegmentMessages {
    pub(super) messages: Vec<DecodedMessage>,
    pub(super) faults: DependencyFaults,
    /// They replace the first segment of a request.
    pub(super) place: FaultPlace,
    pub(super) is_http: bool,
    pub(super) is_in_transaction: bool,
    /// Only the last segment of a response from a database has one.
    pub(super) session: Option<Session>,
}

/// A connection on which a client has logged in to a database, and has no open request.
pub(super) struct IdleConnection {
    pub(super) connection: Connection,
    pub(super) acceptor: u32,
    /// The numbers of the last segments of the client and of the server.
    pub(super) last: [u32; 2],
    /// The number of the server's bytes, modulo 2³².
    pub(super) served: u32,
    pub(super) session: Session,
}

pub(super) struct ConnectionTracker {
    shared: RunState<ConnectionTable>,
    is_for_report: bool,
}

impl ConnectionTracker {
    pub(super) fn new(table: &StateSlot<ConnectionTable>, io: &Io<'_, Vocabulary>) -> Option<ConnectionTracker> {
        let is_for_report = sim::takes_notes() && RunRequest::of(io.shared()).is_for_report;
        let shared = table.state().filter(|_| is_for_report || watches_points(io))?;
        Some(ConnectionTracker { shared, is_for_report })
    }

    fn all(&self) -> MutexGuard<'_, BTreeMap<Connection, TrackedConnection>> {
        self.shared.lock()
    }

    /// Takes a write before its segments. Unless a decoder will name its message, returns the bytes that do, with the length of all.
    ///
    /// A server can answer the first segment of a long request, so an answer has the name of the client's whole write.
    pub(super) fn undecoded(&self, write: &Write) -> Option<(Vec<u8>, u32)> {
        let mut all = self.all();
        let own = (write.head.clone(), write.len);
        let Some(TrackedConnection { conversation, request, .. }) = all.get_mut(&write.connection) else {
            return Some(own);
        };
        match write.turn {
            Turn::Request => {
                *request = Some(own.clone());
                (!conversation.will_decode(Side::Client, &write.head)).then_some(own)
            }
            Turn::Answer => (!conversation.is_decoded()).then(|| request.clone().unwrap_or(own)),
            Turn::Push => (!conversation.owes_response()).then_some(own),
        }
    }

    /// Whether the opener has sent no byte before this write.
    pub(super) fn is_first_request(&self, write: &Write) -> bool {
        let all = self.all();
        let is_unused = |it: &TrackedConnection| it.sides[Side::Client as usize].last == 0;
        write.turn == Turn::Request && all.get(&write.connection).is_some_and(is_unused)
    }

    /// Stops following an idle connection to a server whose session fits, and returns it.
    pub(super) fn take_over(
        &self,
        server: Ipv4Addr,
        port: u16,
        fits: impl Fn(&Session) -> bool,
    ) -> Option<IdleConnection> {
        let mut all = self.all();
        let idle = all.iter().find_map(|(connection, it)| {
            let is_open = (it.server, connection.port) == (server, port) && !it.sides.iter().any(|it| it.has_finished);
            let session = it.conversation.session().filter(|session| is_open && fits(session))?;
            let (acceptor, served, last) = (it.acceptor, it.served, it.sides.each_ref().map(|side| side.last));
            Some(IdleConnection { connection: *connection, acceptor, last, served, session })
        })?;
        all.remove(&idle.connection);
        Some(idle)
    }

    /// Returns a reset for each connection of a client that is unused, or has the status of its last HTTP request.
    pub(super) fn hang_up(&self, client: Ipv4Addr) -> Vec<(Ipv4Addr, Segment)> {
        let is_served = |TrackedConnection { conversation, sides, .. }: &TrackedConnection| match conversation.is_http()
        {
            true => !conversation.owes_response() || conversation.is_within_response(),
            false => sides[Side::Client as usize].last == 0,
        };
        let reset = |(&connection, it): (&Connection, &TrackedConnection)| {
            let (acceptor, content) = (it.acceptor, Content::Reset);
            (it.server, Segment { connection, from_opener: true, number: 0, expects: 0, acceptor, content })
        };
        self.all().iter().filter(|(connection, it)| connection.opener == client && is_served(it)).map(reset).collect()
    }

    /// Takes a segment right before it is sent.
    pub(super) fn on_send(&self, peer: Ipv4Addr, segment: &Segment, io: &mut Io<'_, Vocabulary>) -> SegmentMessages {
        let Segment { connection, from_opener, number, content, .. } = segment;
        let mut all = self.all();
        let side = if *from_opener { Side::Client } else { Side::Server };
        if let Content::Open { .. } = content {
            let conversation = ConnectionDecoder::new(connection.port);
            all.entry(*connection).or_insert(TrackedConnection {
                server: peer,
                acceptor: 0,
                served: 0,
                conversation,
                sides: Default::default(),
                request: None,
                start: (0, Time::ZERO),
            });
        }
        let Some(TrackedConnection { conversation, sides, start, acceptor, served, .. }) = all.get_mut(connection)
        else {
            return SegmentMessages::default();
        };
        *acceptor = segment.acceptor.max(*acceptor);
        let sent = &mut sides[side as usize];
        sent.has_finished |= *content == Content::Finish;
        let Content::Bytes(bytes) = content else {
            if *content == Content::Reset || sides.iter().all(|sent| sent.has_finished) {
                all.remove(connection);
            }
            return SegmentMessages::default();
        };
        let mut messages = Vec::new();
        if *number > sent.last {
            if side == Side::Client && conversation.is_idle() {
                *start = (*number, io.run_time());
            }
            *served = served.wrapping_add(if side == Side::Server { bytes.len() as u32 } else { 0 });
            (sent.last, messages) = (*number, conversation.hear(side, bytes));
            if self.is_for_report && (conversation.is_decoded() || !messages.is_empty()) {
                sent.texts.truncate(TEXTS_MAX - 1);
                sent.texts.push_front((*number, caption(connection.port, &messages)));
            }
        }
        if let Some((_, caption)) = sent.texts.iter().find(|(other, _)| other == number) {
            io.caption(caption.clone());
        }
        let (faults, segment) = match (side, *start) {
            (Side::Server, _) => (conversation.faults, *number),
            // A server may act on the head of a request. It has not seen one that has left in this very step.
            (Side::Client, (first, time)) if time == io.run_time() => (conversation.faults, first),
            (Side::Client, (first, _)) => (DependencyFaults::NONE, first),
        };
        let (is_http, is_in_transaction) = (conversation.is_http(), conversation.is_in_transaction());
        let place = FaultPlace { segment, is_of_head: conversation.is_at_head() };
        let session = (side == Side::Server && !messages.is_empty()).then(|| conversation.session()).flatten();
        SegmentMessages { messages, faults, place, is_http, is_in_transaction, session }
    }
}

fn caption(port: u16, messages: &[DecodedMessage]) -> Caption {
    let mut texts = Vec::from_iter(messages.iter().take(SHOWN_MAX).map(|message| format!("`{}`", message.text)));
    texts.extend((messages.len() > SHOWN_MAX).then(|| format!("and {} more", messages.len() - SHOWN_MAX)));
    if texts.is_empty() {
        // The segment that completes the message tells all of it.
        return Caption::Decoded { text: format!("tcp {port} sends a part of a message"), kind: SegmentKind::Control };
    }
    Caption::Decoded { text: format!("tcp {port} {}", texts.join(" ")), kind: SegmentKind::Data }
}
