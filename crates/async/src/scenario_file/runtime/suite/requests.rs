//! Follows the requests of a suite, and their results as the suite gets them.
//!
//! `host::conversations` decodes what each side sends, so it would count a response that a reset has destroyed on its way.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use os::packet::{Connection, Content, Segment};
use sim::{Time, content_hash};

use crate::decode::{self, Conversation, Message, Role, Side};
use crate::scenario_file::model::suite::{Exchange, Exchanges, Status};

/// A pass with more requests is not judged by their results.
const EXCHANGES_MAX: usize = 100_000;

/// A suite that ends after a shorter wait has left the request behind for another reason, such as a failed test beside it.
const WAIT_MIN: Duration = Duration::from_secs(1);

/// The name for what happens to a connection without a request.
const CONNECTION: &str = "a connection";

/// The connections of one pass.
#[derive(Default)]
pub(super) struct Requests {
    connections: BTreeMap<Connection, Followed>,
    pub(super) exchanges: Exchanges,
    /// The time of the last data from a server, and the longest time without any.
    pub(super) heard: Time,
    pub(super) silence: Duration,
}

struct Followed {
    conversation: Conversation,
    /// The requests without a result, and their times. The TCP handshake is the first entry, until the server accepts it.
    open: VecDeque<(Exchange, Time)>,
    /// The number of the last segment that has been sent, and of the last one that has arrived in order.
    sent: u32,
    received: u32,
    early: BTreeMap<u32, Content>,
    has_data: bool,
    is_over: bool,
}

impl Requests {
    pub(super) fn on_send(&mut self, segment: &Segment, now: Time) {
        let Segment { connection, from_opener: true, number, content, .. } = segment else { return };
        if let Content::Open { .. } = content {
            self.connections.entry(*connection).or_insert_with(|| Followed::new(connection.port, now));
        }
        let Some(followed) = self.connections.get_mut(connection) else { return };
        if followed.is_over {
            // A server that restarts closes an idle connection, and the suite learns of that with its next request.
            if let Content::Bytes(_) = content {
                self.exchanges.add(exchange(CONNECTION, CONNECTION), Status::Closed, Duration::ZERO);
            }
            return;
        }
        let is_new = *number > followed.sent;
        followed.sent = followed.sent.max(*number);
        match content {
            Content::Bytes(bytes) if is_new => followed.send(bytes, now),
            Content::Finish if is_new => followed.settle(Status::Closed, now, &mut self.exchanges),
            Content::Reset => followed.settle(Status::Closed, now, &mut self.exchanges),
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
            Content::Reset => {
                // The next write fails without a segment.
                if followed.open.is_empty() {
                    self.exchanges.add(exchange(CONNECTION, CONNECTION), Status::Closed, Duration::ZERO);
                }
                followed.end(now, &mut self.exchanges);
            }
            _ if *number > followed.received => _ = followed.early.insert(*number, content.clone()),
            _ => {}
        }
        while let Some(content) = followed.early.remove(&(followed.received + 1)) {
            followed.received += 1;
            followed.receive(&content, now, &mut self.exchanges);
        }
    }

    /// Returns all results at the end of the pass.
    pub(super) fn finish(&mut self, now: Time) -> Exchanges {
        self.silence = self.silence.max(now - self.heard);
        for followed in self.connections.values_mut().filter(|it| !it.is_over) {
            let has_waited = followed.open.front().is_some_and(|(_, since)| now - *since >= WAIT_MIN);
            followed.settle(if has_waited { Status::Missing } else { Status::Closed }, now, &mut self.exchanges);
            self.exchanges.has_unknown |= followed.is_unknown();
        }
        std::mem::take(&mut self.exchanges)
    }
}

impl Followed {
    fn new(port: u16, now: Time) -> Followed {
        Followed {
            conversation: Conversation::new(port),
            open: [(exchange(CONNECTION, CONNECTION), now)].into(),
            sent: 0,
            received: 0,
            early: BTreeMap::new(),
            has_data: false,
            is_over: false,
        }
    }

    fn send(&mut self, bytes: &[u8], now: Time) {
        for Message { role, text } in self.conversation.hear(Side::Client, bytes) {
            match (role, self.open.back_mut()) {
                (Role::Request { name, .. }, _) => self.open.push_back((exchange(&name, &text), now)),
                (_, Some((last, _))) => last.body = content_hash(&text),
                _ => {}
            }
        }
        self.has_data = true;
    }

    fn receive(&mut self, content: &Content, now: Time, exchanges: &mut Exchanges) {
        match content {
            Content::Accept { .. } => _ = self.open.pop_front(),
            Content::Bytes(bytes) => {
                for Message { role, .. } in self.conversation.hear(Side::Server, bytes) {
                    let Role::Response { name, status, .. } = role else { continue };
                    // A server can answer before the end of a long request.
                    let (request, since) = self.open.pop_front().unwrap_or((exchange(&name, &name), now));
                    let status = match status {
                        decode::Status::Http(code) => Status::Http(code),
                        decode::Status::Done => Status::Done,
                        decode::Status::Error => Status::Error,
                    };
                    // The decoder leaves a body without a length, but no unknown request can follow that.
                    self.has_data &= !matches!(status, Status::Http(200..));
                    exchanges.add(request, status, now - since);
                }
            }
            Content::Finish => self.end(now, exchanges),
            _ => {}
        }
    }

    /// Gives the oldest open request this result, or else a response that has begun. A half-closed connection can still get its response.
    fn settle(&self, status: Status, now: Time, exchanges: &mut Exchanges) {
        match self.open.front() {
            Some((request, since)) => exchanges.add(request.clone(), status, now - *since),
            None if self.conversation.is_within_response() => {
                exchanges.add(exchange(CONNECTION, CONNECTION), status, Duration::ZERO);
            }
            None => {}
        }
    }

    fn end(&mut self, now: Time, exchanges: &mut Exchanges) {
        self.settle(Status::Missing, now, exchanges);
        exchanges.has_unknown |= self.is_unknown();
        *self = Followed { is_over: true, open: VecDeque::new(), ..Followed::new(0, now) };
    }

    fn is_unknown(&self) -> bool {
        self.has_data && !self.conversation.is_decoded()
    }
}

impl Exchanges {
    fn add(&mut self, request: Exchange, status: Status, took: Duration) {
        self.has_unknown |= self.all.len() == EXCHANGES_MAX;
        self.all.extend((self.all.len() < EXCHANGES_MAX).then_some(Exchange { status, took, ..request }));
    }
}

fn exchange(name: &str, text: &str) -> Exchange {
    Exchange { name: name.to_owned(), text: text.to_owned(), body: 0, status: Status::Missing, took: Duration::ZERO }
}
