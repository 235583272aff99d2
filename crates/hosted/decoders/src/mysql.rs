//! The protocol of MySQL and MariaDB since version 4.1. The server speaks first, and each command is one request.

use std::collections::BTreeMap;
use std::mem;

use sim::{DependencyFault, DependencyFaults};

use super::batch::{Batch, NAMED_MAX, Written};
use super::commits::Commits;
use super::framer::ExpectedFrame;
use super::mysql_response::{Stage, Status, Step};
use super::mysql_wire::{self as wire, COM_QUERY, Capabilities, PAYLOAD_MAX};
use super::sql::{Dialect, Statement, TransactionEffect};
use super::text::{VALUE_MAX, shown};
use super::{
    DecodedMessage, DecodedSegment, MessageKind, PendingRequests, ProtocolDecoder, Purpose, ResponseStatus, Session,
    Side,
};

const COM_QUIT: u8 = 0x01;
const COM_INIT_DB: u8 = 0x02;
const COM_FIELD_LIST: u8 = 0x04;
const COM_STATISTICS: u8 = 0x09;
const COM_PING: u8 = 0x0e;
const COM_CHANGE_USER: u8 = 0x11;
const COM_BINLOG_DUMP: u8 = 0x12;
const COM_STMT_PREPARE: u8 = 0x16;
const COM_STMT_EXECUTE: u8 = 0x17;
const COM_STMT_SEND_LONG_DATA: u8 = 0x18;
const COM_STMT_CLOSE: u8 = 0x19;
const COM_STMT_RESET: u8 = 0x1a;
const COM_SET_OPTION: u8 = 0x1b;
const COM_STMT_FETCH: u8 = 0x1c;
const COM_BINLOG_DUMP_GTID: u8 = 0x1e;
const COM_RESET_CONNECTION: u8 = 0x1f;
const COM_STMT_BULK_EXECUTE: u8 = 0xfa;

/// MariaDB's id for the statement that was last prepared, so a client need not wait for the real one.
const LAST_PREPARED: u32 = u32::MAX;

const ER_LOCK_DEADLOCK: u16 = 1213;

/// The prepared statements of a connection. One beyond the limit runs as an unknown one.
const PREPARED_MAX: usize = 1_024;

#[derive(Default)]
struct MysqlDecoder {
    user: String,
    streams: [Stream; 2],
    phase: Phase,
    capabilities: Capabilities,
    is_mariadb: bool,
    pending: PendingRequests<Request>,
    prepared: BTreeMap<u32, Prepared>,
    status: Status,
    written: Written,
    commits: Commits,
    /// The errors that another query can raise in place of the last command.
    errors: DependencyFaults,
}

#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Phase {
    #[default]
    Greeting,
    /// The client answers the greeting.
    Greeted,
    Authenticating,
    Commands,
    /// The client sends a file for `LOAD DATA LOCAL`, until an empty packet.
    Uploading,
    Ended,
}

/// Joins the packets of one side.
#[derive(Default)]
struct Stream {
    /// The length of the payload that comes next.
    len: Option<usize>,
    /// The beginning of a payload that fills several packets.
    long: Option<Vec<u8>>,
}

struct Request {
    name: String,
    purpose: Purpose,
    stage: Stage,
    prepares: Option<Statement>,
    /// The first results so far.
    results: Vec<String>,
}

#[derive(Clone, Default)]
struct Prepared {
    statement: Statement,
    /// Whether a later execution works although the server misses the next one. A client may send the types of the
    /// parameters only once, and long data would stay for the later execution.
    may_skip: bool,
}

/// A greeting is a short first packet with version 10 of the protocol, and then the version of the server.
pub(super) fn recognise(start: &[u8], _port: u16) -> Option<Box<dyn ProtocolDecoder>> {
    matches!(start, [32..=255, 0, 0, 0, 10, b'1'..=b'9', b'0'..=b'9' | b'.', ..])
        .then(|| Box::<MysqlDecoder>::default() as _)
}

impl ProtocolDecoder for MysqlDecoder {
    fn expects(&self, side: Side) -> ExpectedFrame {
        ExpectedFrame::Bytes(self.streams[side as usize].len.unwrap_or(4))
    }

    fn take(&mut self, side: Side, mut part: &[u8], messages: &mut Vec<DecodedMessage>) -> Option<()> {
        let stream = &mut self.streams[side as usize];
        let Some(len) = stream.len.take() else {
            stream.len = Some(wire::fixed(&mut part, 3)? as usize);
            return Some(());
        };
        if len == PAYLOAD_MAX {
            stream.long.get_or_insert_with(|| part.to_vec());
            return Some(());
        }
        let long = stream.long.take();
        let (payload, len) = long.as_deref().map_or((part, len), |start| (start, PAYLOAD_MAX));
        match (side, self.phase) {
            (Side::Server, Phase::Greeting) => self.greeting(payload, messages)?,
            (Side::Server, _) => self.of_server(payload, len, messages)?,
            (Side::Client, Phase::Greeting) => return None,
            (Side::Client, Phase::Greeted) => self.login(payload, messages)?,
            (Side::Client, Phase::Commands) => self.command(payload, messages)?,
            (Side::Client, Phase::Uploading) if len == 0 => self.phase = Phase::Commands,
            (Side::Client, Phase::Authenticating | Phase::Uploading | Phase::Ended) => {}
        }
        Some(())
    }

    fn will_decode(&self, side: Side, head: &[u8]) -> bool {
        let flags = head.get(4..).and_then(|mut payload| wire::fixed(&mut payload, 4));
        (side, self.phase) != (Side::Client, Phase::Greeted) || flags.is_none_or(|flags| self.is_plain(flags))
    }

    fn owes_response(&self) -> bool {
        !self.pending.0.is_empty()
    }

    fn is_idle(&self) -> bool {
        self.phase == Phase::Commands && self.pending.0.is_empty() && self.is_between_packets()
    }

    fn is_in_transaction(&self) -> bool {
        self.status.is_in_transaction()
    }

    fn session(&self) -> Option<Session> {
        self.is_idle().then(|| Session::Mysql { user: self.user.clone(), capabilities: self.capabilities })
    }

    fn faults(&self, DecodedSegment { side, bytes, is_whole, .. }: &DecodedSegment<'_>) -> DependencyFaults {
        let is_one_packet = wire::fixed(&mut &**bytes, 3).is_some_and(|len| len as usize + 4 == bytes.len());
        let is_replaceable = *is_whole && *side == Side::Client && is_one_packet;
        if is_replaceable { self.errors } else { DependencyFaults::NONE }
    }
}

impl MysqlDecoder {
    fn is_between_packets(&self) -> bool {
        self.streams.iter().all(|stream| stream.len.is_none() && stream.long.is_none())
    }

    /// Whether the packets stay readable if the client has these capabilities.
    fn is_plain(&self, flags: u64) -> bool {
        let shared = Capabilities(self.capabilities.0 & flags);
        shared.has(Capabilities::PROTOCOL_41) && !shared.has(Capabilities::OPAQUE)
    }

    fn greeting(&mut self, payload: &[u8], messages: &mut Vec<DecodedMessage>) -> Option<()> {
        let (version, rest) = payload.split_at(payload.iter().position(|byte| *byte == 0)?);
        let field = |at: usize, len| wire::fixed(&mut rest.get(at..)?, len);
        // The id of the connection and parts of the challenge lie between these fields.
        let flags = field(14, 2)? | field(19, 2)? << 16;
        self.is_mariadb = version.windows(7).any(|it| it == b"MariaDB");
        self.capabilities =
            Capabilities(flags | if flags & Capabilities::MYSQL == 0 { field(28, 4)? << 32 } else { 0 });
        self.phase = Phase::Greeted;
        messages.push(DecodedMessage::data(format!("greeting of {}", shown(version.get(1..)?, VALUE_MAX))));
        Some(())
    }

    fn login(&mut self, payload: &[u8], messages: &mut Vec<DecodedMessage>) -> Option<()> {
        let field = |at: usize| wire::fixed(&mut payload.get(at..)?, 4);
        self.capabilities.0 &= field(0).filter(|flags| self.is_plain(*flags))? | field(28)? << 32;
        (self.phase, self.user) = (Phase::Authenticating, user_at(payload.get(32..)?));
        self.upkeep("login", Stage::Login, messages)
    }

    fn command(&mut self, payload: &[u8], messages: &mut Vec<DecodedMessage>) -> Option<()> {
        let (command, body) = payload.split_first()?;
        let id = body.first_chunk().copied().map(u32::from_le_bytes);
        let has_attributes = self.capabilities.has(Capabilities::QUERY_ATTRIBUTES);
        self.errors = DependencyFaults::NONE;
        match *command {
            COM_QUERY => {
                let sql = if has_attributes { after_attributes(body).unwrap_or_default() } else { body };
                // The substitute must see from the segment alone whether it needs attributes.
                let may_skip = !has_attributes || body.starts_with(&[0, 1]);
                self.run(&Statement::all(sql, Dialect::Mysql), may_skip, messages)
            }
            COM_STMT_PREPARE => {
                let statement = Statement::all(body, Dialect::Mysql).into_iter().next().unwrap_or_default();
                let (name, text) = (format!("prepare {}", statement.name), format!("prepare {}", statement.text));
                self.prepared.insert(LAST_PREPARED, Prepared { statement: statement.clone(), may_skip: false });
                self.request(DecodedMessage::of_sql(&name, Purpose::Handshake, text), Stage::Statement, messages)?;
                self.pending.0.back_mut()?.prepares = Some(statement);
                Some(())
            }
            COM_STMT_EXECUTE | COM_STMT_BULK_EXECUTE => {
                let known = self.prepared.get_mut(&id?);
                let run = |it: &mut Prepared| Prepared { may_skip: mem::replace(&mut it.may_skip, true), ..it.clone() };
                let Prepared { statement, may_skip } = known.map(run).unwrap_or_default();
                self.run(&[statement], may_skip && !has_attributes, messages)
            }
            COM_STMT_SEND_LONG_DATA => {
                self.prepared.entry(id?).and_modify(|it| it.may_skip = false);
                messages.push(DecodedMessage::data("a long value".to_owned()));
                Some(())
            }
            COM_STMT_CLOSE => {
                self.prepared.remove(&id?);
                messages.push(DecodedMessage::data("closes a statement".to_owned()));
                Some(())
            }
            COM_STMT_FETCH => {
                let Statement { name, text, .. } = self.prepared.get(&id?).cloned().unwrap_or_default().statement;
                let message = DecodedMessage::of_sql(&format!("fetch {name}"), Purpose::Other, format!("fetch {text}"));
                self.request(message, Stage::Rows { count: 0 }, messages)
            }
            COM_CHANGE_USER => {
                (self.phase, self.user) = (Phase::Authenticating, user_at(body));
                self.reset();
                self.upkeep("change user", Stage::Login, messages)
            }
            COM_RESET_CONNECTION => {
                self.reset();
                self.upkeep("reset connection", Stage::Result, messages)
            }
            COM_QUIT => {
                self.phase = Phase::Ended;
                messages.push(DecodedMessage::data("logout".to_owned()));
                Some(())
            }
            COM_PING => self.upkeep("ping", Stage::Result, messages),
            COM_INIT_DB => self.upkeep("use database", Stage::Result, messages),
            COM_STMT_RESET => self.upkeep("reset statement", Stage::Result, messages),
            COM_SET_OPTION => self.upkeep("set option", Stage::Result, messages),
            COM_FIELD_LIST => self.upkeep("list columns", Stage::Rows { count: 0 }, messages),
            COM_STATISTICS => self.upkeep("statistics", Stage::Text, messages),
            // Replication follows.
            COM_BINLOG_DUMP | COM_BINLOG_DUMP_GTID => None,
            _ => self.upkeep("a command", Stage::Result, messages),
        }
    }

    /// The server forgets the prepared statements, and rolls the transaction back.
    fn reset(&mut self) {
        self.prepared.clear();
        self.commits.on_statement(&Statement { effect: TransactionEffect::Rollback, ..Statement::default() });
    }

    fn run(&mut self, statements: &[Statement], may_skip: bool, messages: &mut Vec<DecodedMessage>) -> Option<()> {
        let (mut batch, had_written) = (Batch::default(), self.written.is_any());
        for statement in statements {
            // Without autocommit, no statement marks the beginning of a transaction.
            if !self.status.is_autocommit() {
                self.written.ensure_open();
            }
            self.commits.on_statement(statement);
            batch.add(statement, &mut self.written);
        }
        // Only MariaDB can roll back and fail in one statement.
        let can_fail = self.is_mariadb || (self.status.is_autocommit() && !self.status.is_in_transaction());
        self.errors = DependencyFaults::NONE
            .with_if(DependencyFault::MysqlDeadlock, may_skip && can_fail && batch.may_deadlock(had_written))
            .with_if(DependencyFault::MysqlCancellation, may_skip && batch.may_be_cancelled());
        let unknown = || DecodedMessage::of_sql("a statement", Purpose::Other, "a statement".to_owned());
        self.request(batch.to_request().unwrap_or_else(unknown), Stage::Result, messages)
    }

    fn upkeep(&mut self, name: &str, stage: Stage, messages: &mut Vec<DecodedMessage>) -> Option<()> {
        self.request(DecodedMessage::request(name, Purpose::Handshake, false, name.to_owned()), stage, messages)
    }

    fn request(&mut self, message: DecodedMessage, stage: Stage, messages: &mut Vec<DecodedMessage>) -> Option<()> {
        let MessageKind::Request { name, purpose, .. } = message.role.clone() else { return None };
        messages.push(message);
        self.commits.on_end_of_request();
        self.pending.push(Request { name, purpose, stage, prepares: None, results: Vec::new() })
    }

    fn of_server(&mut self, payload: &[u8], len: usize, messages: &mut Vec<DecodedMessage>) -> Option<()> {
        if wire::is_progress(payload) {
            return Some(());
        }
        let Some(request) = self.pending.0.front_mut() else {
            // A server speaks unasked only to end the connection.
            let Step::Failed { text, .. } = Step::of_error(payload)? else { return None };
            self.phase = Phase::Ended;
            messages.push(DecodedMessage::new(MessageKind::Fatal, text));
            return Some(());
        };
        match request.stage.take(payload, len, self.capabilities)? {
            Step::Continues => {}
            Step::AsksForFile => self.phase = Phase::Uploading,
            Step::Prepared { id, has_parameters, is_last } => {
                if let Some(statement) = request.prepares.take().filter(|_| self.prepared.len() < PREPARED_MAX) {
                    self.prepared.insert(id, Prepared { statement, may_skip: !has_parameters });
                }
                if is_last {
                    self.respond("OK".to_owned(), ResponseStatus::Done, messages)?;
                }
            }
            Step::Done { text, status } => {
                self.status = status.unwrap_or(self.status);
                self.commits.on_result(false);
                // Each statement of a query can commit by itself.
                if !self.status.is_in_transaction() {
                    self.commits.end_transaction(true);
                }
                if !status.is_some_and(Status::has_more_results) {
                    self.respond(text, ResponseStatus::Done, messages)?;
                } else if request.results.len() < NAMED_MAX {
                    request.results.push(text);
                }
            }
            Step::Failed { code, text } => {
                // An error has no status. The other usual ones undo only their statement.
                if code == ER_LOCK_DEADLOCK {
                    self.status = self.status.without_transaction();
                }
                self.respond(text, ResponseStatus::Error, messages)?;
            }
        }
        Some(())
    }

    fn respond(&mut self, last: String, status: ResponseStatus, messages: &mut Vec<DecodedMessage>) -> Option<()> {
        let Request { name, purpose, stage, mut results, .. } = self.pending.0.pop_front()?;
        let has_error = status == ResponseStatus::Error;
        if stage == Stage::Login {
            self.phase = if has_error { Phase::Ended } else { Phase::Commands };
        }
        if !self.status.is_in_transaction() && self.pending.0.is_empty() {
            self.written = Written::default();
        }
        results.push(last);
        let writes = self.commits.on_ready(self.status.is_in_transaction(), has_error);
        messages.push(DecodedMessage { writes, ..DecodedMessage::response(name, purpose, status, results.join("; ")) });
        Some(())
    }
}

/// Returns the text of a query, which follows the names and the values of its attributes.
fn after_attributes(mut body: &[u8]) -> Option<&[u8]> {
    let rest = &mut body;
    let (count, _sets) = (usize::try_from(wire::integer(rest)?).ok()?, wire::integer(rest)?);
    if count > 0 {
        let (nulls, _has_types) = (rest.split_off(..count.div_ceil(8))?, rest.split_off_first()?);
        let types = (0..count).map(|_| wire::fixed(rest, 2).filter(|_| wire::string(rest).is_some()));
        for (at, kind) in types.collect::<Option<Vec<u64>>>()?.into_iter().enumerate() {
            // Only numbers have a fixed length.
            match kind as u8 {
                _ if nulls[at / 8] >> (at % 8) & 1 == 1 => &[],
                1 => rest.split_off(..1)?,
                2 | 13 => rest.split_off(..2)?,
                3 | 4 | 9 => rest.split_off(..4)?,
                5 | 8 => rest.split_off(..8)?,
                _ => wire::string(rest)?,
            };
        }
    }
    Some(body)
}

/// Returns the name with which these bytes begin.
fn user_at(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes.split(|byte| *byte == 0).next().unwrap_or_default()).into_owned()
}
