//! Version 3 of PostgreSQL's protocol. A request ends with `Query` or `Sync`, and its response with `ReadyForQuery`.

use std::collections::BTreeMap;
use std::mem;

use sim::{DependencyFault, DependencyFaults};
use wire::postgres::{self, HEADER_LEN, LENGTH_LEN};

use super::batch::{Batch, NAMED_MAX, Written, may_hold_lock, may_run_long};
use super::commits::Commits;
use super::framer::ExpectedFrame;
use super::sql::{Dialect, Statement};
use super::text::{TEXT_MAX, shown};
use super::{
    DecodedMessage, DecodedSegment, MessageKind, PendingRequests, ProtocolDecoder, Purpose, ResponseStatus, Session,
    Side,
};

/// The codes of `SSLRequest` and `GSSENCRequest`.
const ENCRYPTIONS: [[u8; 4]; 2] = [[4, 210, 22, 47], [4, 210, 22, 48]];

const LOGIN: &str = "login";

/// The prepared statements and the portals of a connection.
const NAMES_MAX: usize = 1_024;

#[derive(Default)]
struct PostgresDecoder {
    /// The type and the length of the message whose body comes next. The first messages of a client have the type 0.
    headers: [Option<(u8, usize)>; 2],
    is_started: bool,
    /// Whether the next byte of the server accepts or refuses encryption.
    negotiates: bool,
    pending: PendingRequests<(String, Purpose)>,
    /// By the kind of a name, which is `S` or `P`, and the name.
    named: BTreeMap<(u8, Vec<u8>), Statement>,
    /// The statements that have run since the last request.
    batch: Batch,
    /// The last statement that was only prepared in this time.
    prepared: Option<Statement>,
    written: Written,
    /// Whether the transaction had written anything before the last batch.
    had_written: bool,
    /// The server ignores a `Sync` during `COPY`, so the one after it belongs to the same request.
    has_copied: bool,
    /// The results of the response so far.
    results: Vec<String>,
    has_error: bool,
    /// PostgreSQL says that from version 14 on. Other servers of this protocol may lack `DO`.
    is_primary: Option<bool>,
    commits: Commits,
    /// None for replication, and after its end.
    session: Option<Session>,
    /// Whether the server waits for the `Sync` after a message of the extended protocol.
    lacks_sync: bool,
}

pub(super) fn recognise(start: &[u8], _port: u16) -> Option<Box<dyn ProtocolDecoder>> {
    let [0, 0, _, _, code @ ..] = *start.first_chunk::<8>()? else { return None };
    (code.starts_with(&[0, 3]) || ENCRYPTIONS.contains(&code)).then(|| Box::<PostgresDecoder>::default() as _)
}

impl ProtocolDecoder for PostgresDecoder {
    fn expects(&self, side: Side) -> ExpectedFrame {
        ExpectedFrame::Bytes(match (self.headers[side as usize], side) {
            (Some((_, len)), _) => len,
            (None, Side::Client) if !self.is_started => LENGTH_LEN,
            (None, Side::Server) if self.negotiates => 1,
            (None, _) => HEADER_LEN,
        })
    }

    fn take(&mut self, side: Side, part: &[u8], messages: &mut Vec<DecodedMessage>) -> Option<()> {
        match (self.headers[side as usize].take(), side) {
            (Some((kind, _)), Side::Client) => self.of_client(kind, part, messages),
            (Some((kind, _)), Side::Server) => self.of_server(kind, part, messages),
            (None, Side::Server) if mem::take(&mut self.negotiates) => {
                (part == b"N").then(|| messages.push(DecodedMessage::data("no encryption".to_owned())))
            }
            (None, _) => {
                let (kind, len) = part.split_last_chunk()?;
                let len = postgres::body_len(*len).ok()?;
                let kind = kind.first().map_or(Some(0), |kind| kind.is_ascii_alphanumeric().then_some(*kind))?;
                self.headers[side as usize] = Some((kind, len));
                Some(())
            }
        }
    }

    fn owes_response(&self) -> bool {
        !self.pending.0.is_empty()
    }

    fn is_idle(&self) -> bool {
        self.is_started && self.pending.0.is_empty() && self.batch.is_empty() && self.headers == [None; 2]
    }

    fn is_in_transaction(&self) -> bool {
        self.commits.is_in_transaction
    }

    fn session(&self) -> Option<Session> {
        self.session.clone().filter(|_| self.is_idle() && !self.lacks_sync)
    }

    fn faults(&self, DecodedSegment { side, bytes, messages, is_whole }: &DecodedSegment<'_>) -> DependencyFaults {
        let [DecodedMessage { role: MessageKind::Request { name, .. }, .. }] = messages else {
            return DependencyFaults::NONE;
        };
        let is_whole = *is_whole && *side == Side::Client && self.headers == [None; 2] && name != LOGIN;
        // The first statement fails, and the server skips the rest until `Sync`. It can wait for a lock from `Parse` on.
        let is_one_batch = self.pending.0.len() == 1 && self.batch.is_empty() && b"QPB".contains(&bytes[0]);
        let can_raise = is_whole && is_one_batch && self.is_primary.is_some();
        let may_deadlock = may_hold_lock(name, self.had_written) && self.is_primary == Some(true);
        DependencyFaults::NONE
            .with_if(DependencyFault::Shutdown, is_whole)
            .with_if(DependencyFault::Deadlock, can_raise && may_deadlock)
            .with_if(DependencyFault::Cancellation, can_raise && may_run_long(name))
    }
}

impl PostgresDecoder {
    fn of_client(&mut self, kind: u8, body: &[u8], messages: &mut Vec<DecodedMessage>) -> Option<()> {
        let mut strings = body.split(|byte| *byte == 0);
        let (first, second) = (strings.next()?, strings.next().unwrap_or_default());
        self.lacks_sync |= b"PBDECH".contains(&kind);
        match kind {
            0 if ENCRYPTIONS.contains(body.first_chunk()?) => {
                self.negotiates = true;
                messages.push(DecodedMessage::data("asks for encryption".to_owned()));
            }
            0 => {
                (self.is_started, self.session) = (true, session_of(body));
                messages.push(DecodedMessage::request(LOGIN, Purpose::Handshake, false, LOGIN.to_owned()));
                self.commits.on_end_of_request();
                self.pending.push((LOGIN.to_owned(), Purpose::Handshake))?;
            }
            b'Q' => {
                Statement::all(first, Dialect::Postgres).iter().for_each(|statement| self.run(statement));
                self.request(messages)?;
            }
            b'P' => {
                let statement = Statement::all(second, Dialect::Postgres).into_iter().next().unwrap_or_default();
                self.prepared = Some(statement.clone());
                self.name(b'S', first, statement);
            }
            b'B' => {
                let statement = self.named.get(&(b'S', second.to_vec())).cloned().unwrap_or_default();
                self.name(b'P', first, statement);
            }
            b'E' => {
                // A portal writes at its first `Execute`, and later ones only fetch rows.
                let portal = self.named.get_mut(&(b'P', first.to_vec()));
                let statement = portal.map(|it| Statement { writes: mem::take(&mut it.writes), ..it.clone() });
                self.run(&statement.unwrap_or_default());
            }
            b'C' => _ = first.split_first().map(|(kind, name)| self.named.remove(&(*kind, name.to_vec()))),
            b'c' | b'f' => self.has_copied = true,
            b'S' if self.has_copied && self.batch.is_empty() && self.prepared.is_none() => self.has_copied = false,
            b'S' | b'F' => self.request(messages)?,
            // The response has no marked end, and the statements still belong to the next `Sync`.
            b'H' => messages.push(self.describe("flush")),
            b'X' => {
                self.session = None;
                messages.push(DecodedMessage::data("logout".to_owned()));
            }
            _ => {}
        }
        Some(())
    }

    /// A statement beyond the limit runs as an unknown one.
    fn name(&mut self, kind: u8, name: &[u8], statement: Statement) {
        let key = (kind, name.to_vec());
        if self.named.len() < NAMES_MAX || self.named.contains_key(&key) {
            self.named.insert(key, statement);
        }
    }

    fn run(&mut self, statement: &Statement) {
        self.commits.on_statement(statement);
        if self.batch.is_empty() {
            self.had_written = self.written.is_any();
        }
        self.batch.add(statement, &mut self.written);
    }

    fn request(&mut self, messages: &mut Vec<DecodedMessage>) -> Option<()> {
        let message = self.describe("sync");
        let MessageKind::Request { name, purpose, .. } = &message.role else { unreachable!("it is a request") };
        let request = (name.clone(), *purpose);
        (self.batch, self.has_copied, self.lacks_sync) = (Batch::default(), false, false);
        messages.push(message);
        self.commits.on_end_of_request();
        self.pending.push(request)
    }

    /// Returns the request with the statements so far, or else one with this name.
    fn describe(&mut self, empty: &str) -> DecodedMessage {
        let prepared = self.prepared.take();
        self.batch.to_request().unwrap_or_else(|| match prepared {
            // A statement is prepared once for each connection.
            Some(Statement { name, text, .. }) => {
                DecodedMessage::of_sql(&format!("prepare {name}"), Purpose::Handshake, format!("prepare {text}"))
            }
            None => DecodedMessage::of_sql(empty, Purpose::Other, empty.to_owned()),
        })
    }

    fn of_server(&mut self, kind: u8, body: &[u8], messages: &mut Vec<DecodedMessage>) -> Option<()> {
        let field = |code| postgres::field(body, code);
        self.has_error |= kind == b'E';
        let result = match kind {
            b'C' => {
                let tag = shown(body.split(|byte| *byte == 0).next()?, TEXT_MAX);
                self.commits.on_result(tag == "ROLLBACK");
                tag
            }
            // A suspended portal, and an empty query.
            b's' | b'I' => {
                self.commits.on_result(false);
                return Some(());
            }
            b'E' => shown(&[field(b'S')?, b": ", field(b'M')?].concat(), TEXT_MAX),
            b'A' => {
                messages.push(DecodedMessage::data("a notification".to_owned()));
                return Some(());
            }
            b'Z' => {
                let results = mem::take(&mut self.results).join("; ");
                let status = if mem::take(&mut self.has_error) { ResponseStatus::Error } else { ResponseStatus::Done };
                let text = if results.is_empty() { "ready".to_owned() } else { results };
                let (name, purpose) = self.pending.0.pop_front()?;
                let writes = self.commits.on_ready(body != b"I", status == ResponseStatus::Error);
                messages.push(DecodedMessage { writes, ..DecodedMessage::response(name, purpose, status, text) });
                return Some(());
            }
            b'S' if let Some(value) = body.strip_prefix(b"in_hot_standby\0") => {
                self.is_primary = Some(value == b"off\0");
                return Some(());
            }
            // Replication follows.
            b'W' => return None,
            _ => return Some(()),
        };
        if kind == b'E' && matches!(field(b'V').or(field(b'S')), Some(b"FATAL" | b"PANIC")) {
            self.session = None;
            messages.push(DecodedMessage::new(MessageKind::Fatal, result));
        } else if self.results.len() < NAMED_MAX || kind == b'E' {
            self.results.truncate(NAMED_MAX);
            self.results.push(result);
        }
        Some(())
    }
}

/// Takes the first message of a client. Returns none if it asks for replication.
fn session_of(body: &[u8]) -> Option<Session> {
    let strings = Vec::from_iter(body.get(4..)?.split(|byte| *byte == 0));
    let value = |name: &[u8]| strings.chunks_exact(2).find(|it| it[0] == name && !it[1].is_empty()).map(|it| it[1]);
    let is_plain = matches!(value(b"replication"), None | Some(b"0" | b"false" | b"no" | b"off"));
    let text = |name: &[u8]| value(name).map(|it| String::from_utf8_lossy(it).into_owned());
    let user = text(b"user").filter(|_| is_plain)?;
    Some(Session::Postgres { database: text(b"database").unwrap_or_else(|| user.clone()), user })
}
