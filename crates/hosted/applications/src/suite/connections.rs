//! Follows the requests of a suite, and their results as the suite gets them.
//!
//! `host::conversations` decodes what each side sends, so it would count a response that a reset has destroyed on its way.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::Ipv4Addr;
use std::time::Duration;

use decoders::{ConnectionDecoder, DecodedMessage, MessageKind, ResponseStatus, Side};
use os::packet::{Connection, Content, Segment};
use programs::host::points::gist;
use sim::sweep::Purpose;
use sim::{Time, content_hash};

use super::exchange::{CONNECTION, Exchange, Status, Turn, UNDECODED};

/// A pass with more requests is not judged by their results.
const EXCHANGES_MAX: usize = 100_000;

/// A suite that ends after a shorter wait has left the request behind for another reason, such as a failed test beside it.
const WAIT_MIN: Duration = Duration::from_secs(1);

/// A suite that closes a connection or ends a test after this wait for a response has given up. TLS says goodbye without a wait.
pub(super) const PATIENCE_MIN: Duration = Duration::from_millis(100);

/// The beginnings of the errors by which Redis, PostgreSQL and MySQL report an outage.
const OUTAGES: [&str; 16] = [
    "LOADING ",
    "READONLY ",
    "MISCONF ",
    "MASTERDOWN ",
    "CLUSTERDOWN ",
    "TRYAGAIN ",
    "NOREPLICAS ",
    "BUSY ",
    "OOM ",
    "EXECABORT ",
    "ERROR: could not ",
    "ERROR: canceling statement",
    "ERROR: deadlock detected",
    "ERROR: cannot execute ",
    "Deadlock found ",
    "Query execution was interrupted",
];

/// The connections of one pass.
#[derive(Default)]
pub(super) struct Connections {
    connections: BTreeMap<Connection, Followed>,
    /// Those that may have an open request. A long suite has thousands of closed ones.
    waiting: BTreeSet<Connection>,
    /// In the order of their results.
    pub(super) exchanges: Vec<Exchange>,
    /// The place of the next request.
    pub(super) turn: Turn,
    /// The time of the last data from a server, and the longest time without any.
    pub(super) heard: Time,
    pub(super) silence: Duration,
}

struct Followed {
    conversation: ConnectionDecoder,
    peer: Ipv4Addr,
    port: u16,
    /// The requests without a result, and their times. The TCP handshake is the first entry, until the server accepts it.
    open: VecDeque<(Exchange, Time)>,
    /// The place of its last request.
    turn: Turn,
    is_sending: bool,
    /// The position of its last response of HTTP, whose body may follow, the size of that so far, and the last bytes of the server.
    responding: Option<usize>,
    responded: usize,
    tail: Vec<u8>,
    /// The number of the last segment that has been sent, and of the last one that has arrived in order.
    sent: u32,
    received: u32,
    early: BTreeMap<u32, Content>,
    is_undecoded: bool,
    is_over: bool,
}

impl Connections {
    pub(super) fn is_empty(&self) -> bool {
        self.connections.is_empty()
    }

    /// Whether a segment that the suite is about to send begins a turn.
    pub(super) fn begins_turn(&self, Segment { connection, number, content, .. }: &Segment) -> bool {
        let followed = self.connections.get(connection);
        matches!(content, Content::Bytes(_)) && followed.is_some_and(|it| !it.is_sending && *number > it.sent)
    }

    pub(super) fn on_send(&mut self, peer: Ipv4Addr, segment: &Segment, now: Time) {
        let Segment { connection, from_opener: true, number, content, .. } = segment else { return };
        if let Content::Open { .. } = content {
            self.connections.entry(*connection).or_insert_with(|| Followed::new(peer, connection.port, self.turn, now));
        }
        let begins_turn = self.begins_turn(segment);
        let Some(followed) = self.connections.get_mut(connection) else { return };
        if followed.is_over {
            // A server that restarts closes an idle connection, and the suite learns of that with its next request.
            if matches!(content, Content::Bytes(_)) && !followed.is_undecoded {
                add(&mut self.exchanges, followed.bare(self.turn), Status::Closed, now, now);
            }
            return;
        }
        self.waiting.insert(*connection);
        if begins_turn {
            (followed.turn, followed.is_sending) = (self.turn, true);
            self.turn.earlier += 1;
        }
        let is_new = *number > followed.sent;
        followed.sent = followed.sent.max(*number);
        let has_waited = followed.open.front().is_some_and(|(_, since)| now - *since >= PATIENCE_MIN);
        match content {
            Content::Bytes(bytes) if is_new => followed.send(bytes, begins_turn, now),
            Content::Finish if !is_new => {}
            // A response that comes after the suite's timeout reaches nobody.
            Content::Finish | Content::Reset if has_waited => {
                followed.end(now, &mut self.exchanges);
            }
            Content::Finish | Content::Reset if followed.is_undecoded => followed.open.clear(),
            Content::Finish | Content::Reset => followed.settle(Status::Closed, now, &mut self.exchanges),
            _ => {}
        }
    }

    pub(super) fn on_receive(&mut self, segment: &Segment, now: Time) {
        let Segment { connection, from_opener: false, number, content, .. } = segment else { return };
        let Some(followed) = self.connections.get_mut(connection).filter(|it| !it.is_over) else { return };
        if let Content::Bytes(_) = content {
            (self.silence, self.heard) = (self.silence.max(now - self.heard), now);
        }
        match content {
            Content::Nothing => {}
            Content::Reset => followed.reset(self.turn, now, &mut self.exchanges),
            _ if *number > followed.received => _ = followed.early.insert(*number, content.clone()),
            _ => {}
        }
        while let Some(content) = followed.early.remove(&(followed.received + 1)) {
            followed.received += 1;
            followed.receive(&content, now, &mut self.exchanges);
        }
    }

    /// Takes a reset that a fault injects into the suite's own kernel. The network may still deliver a response, but not to the suite.
    pub(super) fn on_reset(&mut self, peer: Ipv4Addr, is_hit: impl Fn(&Connection) -> bool, now: Time) {
        // Such a fault leaves a handshake alone.
        let is_open = |it: &Followed| it.peer == peer && it.received > 0 && !it.is_over;
        for (_, followed) in self.connections.iter_mut().filter(|(connection, it)| is_hit(connection) && is_open(it)) {
            followed.reset(self.turn, now, &mut self.exchanges);
        }
    }

    /// Returns the time of the oldest open request on each connection.
    pub(super) fn open_since(&mut self) -> Vec<Time> {
        let oldest = |connection: &Connection| self.connections[connection].open.front().map(|(_, since)| *since);
        self.waiting.retain(|connection| oldest(connection).is_some());
        self.waiting.iter().filter_map(oldest).collect()
    }

    /// Gives the open requests their results, at the end of the pass.
    pub(super) fn finish(&mut self, now: Time) {
        self.silence = self.silence.max(now - self.heard);
        for followed in self.connections.values_mut().filter(|it| !it.is_over) {
            let has_waited = followed.open.front().is_some_and(|(_, since)| now - *since >= WAIT_MIN);
            if has_waited || !followed.is_undecoded {
                followed.settle(if has_waited { Status::Missing } else { Status::Closed }, now, &mut self.exchanges);
            }
        }
    }
}

impl Followed {
    fn new(peer: Ipv4Addr, port: u16, turn: Turn, now: Time) -> Followed {
        Followed {
            conversation: ConnectionDecoder::new(port),
            peer,
            port,
            open: [(Exchange { port, turn, ..Exchange::new(CONNECTION, CONNECTION) }, now)].into(),
            turn,
            is_sending: false,
            responding: None,
            responded: 0,
            tail: Vec::new(),
            sent: 0,
            received: 0,
            early: BTreeMap::new(),
            is_undecoded: false,
            is_over: false,
        }
    }

    fn request(&self, name: &str, text: &str) -> Exchange {
        Exchange { port: self.port, turn: self.turn, ..Exchange::new(name, text) }
    }

    /// Describes what happens to the connection without a request.
    fn bare(&self, turn: Turn) -> Exchange {
        Exchange { turn, ..self.request(CONNECTION, CONNECTION) }
    }

    fn send(&mut self, bytes: &[u8], begins_turn: bool, now: Time) {
        for DecodedMessage { role, text, .. } in self.conversation.hear(Side::Client, bytes) {
            match (role, self.open.back_mut()) {
                (MessageKind::Request { name, purpose, .. }, _) => {
                    // The first segment was too short to tell the protocol.
                    self.open.retain(|(request, _)| request.name != UNDECODED);
                    self.is_undecoded = false;
                    let is_write = purpose == Purpose::Write;
                    let is_handshake = purpose == Purpose::Handshake;
                    self.open.push_back((Exchange { is_write, is_handshake, ..self.request(&name, &text) }, now));
                }
                (_, Some((last, _))) => last.body = content_hash(&text),
                _ => {}
            }
        }
        if begins_turn && !self.conversation.is_decoded() && self.open.is_empty() {
            self.is_undecoded = true;
            let text = format!("{UNDECODED} {}", gist(bytes, bytes.len()));
            self.open.push_back((self.request(UNDECODED, &text), now));
        }
    }

    fn receive(&mut self, content: &Content, now: Time, exchanges: &mut Vec<Exchange>) {
        match content {
            Content::Accept { .. } => _ = self.open.pop_front(),
            Content::Bytes(bytes) => {
                self.is_sending = false;
                for DecodedMessage { role, text, .. } in self.conversation.hear(Side::Server, bytes) {
                    match role {
                        MessageKind::Response { name, status, .. } => {
                            self.respond(&name, status, &text, now, exchanges)
                        }
                        // A driver reports it at once, so its test can end before the connection does.
                        MessageKind::Fatal => return self.reset(self.turn, now, exchanges),
                        _ => {}
                    }
                }
                self.look_for_errors(bytes, exchanges);
                // A request for TLS gets its response in no decoded form.
                if !self.conversation.is_decoded() {
                    for (request, since) in self.open.drain(..) {
                        add(exchanges, request, Status::Done, since, now);
                    }
                }
            }
            Content::Finish => self.end(now, exchanges),
            _ => {}
        }
    }

    fn respond(&mut self, name: &str, status: ResponseStatus, text: &str, now: Time, exchanges: &mut Vec<Exchange>) {
        // A server can answer before the end of a long request.
        let (request, since) = self.open.pop_front().unwrap_or((self.request(name, name), now));
        let status = match status {
            ResponseStatus::Http(code) => Status::Http(code),
            ResponseStatus::Done => Status::Done,
            ResponseStatus::Error => Status::Error,
        };
        (self.responding, self.responded) = (matches!(status, Status::Http(200..300)).then_some(exchanges.len()), 0);
        let reports_outage = status == Status::Error && OUTAGES.iter().any(|words| text.contains(words));
        add(exchanges, Exchange { reports_outage, ..request }, status, since, now);
    }

    /// GraphQL and JSON-RPC report an outage in the body of a 200. So does a page that prints an exception.
    fn look_for_errors(&mut self, bytes: &[u8], exchanges: &mut [Exchange]) {
        const FORMS: [&[u8]; 4] = [br#""errors":[{"#, br#""error":{""#, b"Error:", b"Fatalerror"];
        let Some(response) = self.responding.and_then(|position| exchanges.get_mut(position)) else { return };
        self.tail.extend(bytes.iter().filter(|byte| !byte.is_ascii_whitespace()));
        let has = |form: &[u8]| self.tail.windows(form.len()).any(|it| it == form);
        response.reports_outage |= FORMS.into_iter().any(has);
        self.responded += bytes.len();
        if has(b"</html>") {
            response.page_bytes = self.responded;
        }
        self.tail.drain(..self.tail.len().saturating_sub(FORMS[0].len() - 1));
    }

    /// Gives this result to the oldest open write, to the oldest open request, or else to a response that has begun. A half-closed
    /// connection can still get its response.
    fn settle(&self, status: Status, now: Time, exchanges: &mut Vec<Exchange>) {
        match self.open.iter().find(|(request, _)| request.is_write).or(self.open.front()) {
            Some((request, since)) => add(exchanges, request.clone(), status, *since, now),
            None if self.conversation.is_within_response() => add(exchanges, self.bare(self.turn), status, now, now),
            None => {}
        }
    }

    fn reset(&mut self, turn: Turn, now: Time, exchanges: &mut Vec<Exchange>) {
        // The next write fails without a segment.
        if self.open.is_empty() {
            add(exchanges, self.bare(turn), Status::Closed, now, now);
        }
        self.end(now, exchanges);
    }

    fn end(&mut self, now: Time, exchanges: &mut Vec<Exchange>) {
        self.settle(Status::Missing, now, exchanges);
        let is_undecoded = self.is_undecoded;
        *self = Followed {
            is_over: true,
            is_undecoded,
            open: VecDeque::new(),
            ..Followed::new(self.peer, self.port, self.turn, now)
        };
    }
}

/// Gives a request its result.
fn add(exchanges: &mut Vec<Exchange>, request: Exchange, status: Status, since: Time, now: Time) {
    let (ended, took) = (now.as_duration(), now - since);
    exchanges.extend((exchanges.len() < EXCHANGES_MAX).then_some(Exchange { status, ended, took, ..request }));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fatal_error_counts_before_its_connection_ends() {
        let (mut followed, mut exchanges) =
            (Followed::new(Ipv4Addr::LOCALHOST, 5432, Turn::default(), Time::ZERO), Vec::new());
        followed.open.clear();
        followed.send(b"\0\0\0\x10\0\x03\0\0user\0a\0\0", true, Time::ZERO);
        let fatal = Content::Bytes(b"E\0\0\0\x12SFATAL\0Mwait\0\0".to_vec());
        for content in [fatal, Content::Finish] {
            followed.receive(&content, Time::ZERO, &mut exchanges);
            let found = exchanges.iter().map(|it| (it.name.as_str(), it.has_response()));
            assert_eq!(Vec::from_iter(found), [("login", false)]);
        }
    }
}
