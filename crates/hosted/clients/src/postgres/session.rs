//! The messages of a connection.

use std::io;
use std::time::Duration;

use bytes::BytesMut;
use fallible_iterator::FallibleIterator;
use postgres_protocol::IsNull;
use postgres_protocol::message::backend::{DataRowBody, Message};
use postgres_protocol::message::frontend;
use wire::postgres::{HEADER_LEN, body_len};

use super::report::{Error, Report};
use crate::failure::CLOSED;
use crate::link::{Deadline, Link};
use crate::{Failure, Server};

const EXPECTED: &str = "a message of PostgreSQL";

/// The code in each error of PgBouncer, the size of such an error, and the time for its last part.
const POOLER_CODE: &[u8] = b"\0C08P01\0";
const POOLER_ERROR_BYTES_MAX: usize = 256;
const POOLER_DELAY_MAX: Duration = Duration::from_millis(200);

/// SQL, and the values of its parameters.
pub(super) type Statement<'a> = (&'a str, &'a [&'a str]);

/// The answer to one statement.
pub(super) struct Reply {
    /// The only column of each row.
    pub(super) rows: Vec<String>,
    /// Such as `UPDATE 1`.
    pub(super) tag: String,
}

pub(super) struct Session {
    link: Link,
    state: State,
    /// The last warning since the last request.
    warning: Option<Report>,
    /// The beginning of the last message, for an error.
    last: Vec<u8>,
    /// The end of that message.
    tail: Vec<u8>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    Idle,
    InTransaction,
    /// An error has ended the transaction, and the server waits for `ROLLBACK`.
    Aborted,
    /// The server has not finished its answer.
    Busy,
}

impl Session {
    pub(super) fn new(link: Link) -> Session {
        Session { link, state: State::Busy, warning: None, last: Vec::new(), tail: Vec::new() }
    }

    /// Begins the next operation, unless the server has closed the connection meanwhile.
    pub(super) fn resume(self, deadline: Deadline) -> Option<Session> {
        Some(Session { link: self.link.begin(deadline)?, ..self })
    }

    pub(super) fn server(&self) -> &Server {
        self.link.server()
    }

    pub(super) fn state(&self) -> State {
        self.state
    }

    pub(super) fn warning(&self) -> Option<&Report> {
        self.warning.as_ref()
    }

    /// Rolls back an open transaction. Returns whether the session can serve another operation.
    pub(super) fn make_idle(&mut self) -> bool {
        let is_open = matches!(self.state, State::InTransaction | State::Aborted);
        (!is_open || self.execute(("ROLLBACK", &[])).is_ok()) && self.state == State::Idle
    }

    pub(super) fn execute(&mut self, statement: Statement<'_>) -> Result<Reply, Error> {
        let mut replies = Vec::new();
        self.execute_all(&[statement], &mut replies)?;
        Ok(replies.remove(0))
    }

    /// Sends the statements at once, and adds a reply for each. After an error, the server skips the remaining ones.
    ///
    /// They have no names, because a pooler may give the next transaction to another process.
    pub(super) fn execute_all(&mut self, statements: &[Statement<'_>], replies: &mut Vec<Reply>) -> Result<(), Error> {
        self.send(|buffer| {
            statements.iter().try_for_each(|statement| encode(*statement, buffer))?;
            frontend::sync(buffer);
            Ok(())
        })?;
        let mut rows = Vec::new();
        loop {
            match self.receive(b"12DCZ") {
                Ok(Message::DataRow(row)) => {
                    rows.push(only_column(&row).ok_or_else(|| self.unexpected("a row with one text"))?);
                }
                Ok(Message::CommandComplete(body)) => {
                    let tag = body.tag().map_err(|_| self.unexpected("the tag of a command"))?.to_owned();
                    replies.push(Reply { rows: std::mem::take(&mut rows), tag });
                }
                Ok(Message::ReadyForQuery(_)) if replies.len() == statements.len() => return Ok(()),
                Ok(Message::ReadyForQuery(_)) => return Err(self.unexpected("one answer for each statement").into()),
                Ok(_) => {}
                Err(Error::Refused(report)) if report.keeps_session() => {
                    // The error stands even if the connection fails now. The session then stays busy.
                    return match self.receive(b"Z") {
                        Err(Error::Failed(garbage @ Failure::Garbage(_))) => Err(garbage.into()),
                        _ => Err(Error::Refused(report)),
                    };
                }
                Err(error) => return Err(error),
            }
        }
    }

    pub(super) fn send(&mut self, write: impl FnOnce(&mut BytesMut) -> io::Result<()>) -> Result<(), Failure> {
        let mut buffer = BytesMut::new();
        write(&mut buffer).expect("a request is short, and its texts have no NUL");
        (self.state, self.warning) = (State::Busy, None);
        self.link.send(&buffer)
    }

    /// Returns the next message, which must have one of these types. Errors and notices may come at any time.
    pub(super) fn receive(&mut self, types: &[u8]) -> Result<Message, Error> {
        loop {
            let message = self.next_message(types)?;
            let report =
                |fields| Report::parse(self.server(), fields).ok_or_else(|| self.unexpected("the fields of an error"));
            match &message {
                Message::ErrorResponse(body) => return Err(Error::Refused(report(body.fields())?)),
                Message::NoticeResponse(body) => {
                    let notice = report(body.fields())?;
                    if notice.is_warning() {
                        self.warning = Some(notice);
                    }
                }
                Message::ParameterStatus(_) | Message::NotificationResponse(_) => {}
                Message::ReadyForQuery(body) => {
                    self.state = match body.status() {
                        b'I' => State::Idle,
                        b'T' => State::InTransaction,
                        b'E' => State::Aborted,
                        _ => return Err(self.unexpected("the status of a transaction").into()),
                    };
                    return Ok(message);
                }
                _ => return Ok(message),
            }
        }
    }

    /// Takes garbage for a lost connection if it has an error of PgBouncer:
    ///
    /// 1. The server sends half a message, and crashes.
    /// 2. PgBouncer passes that half on, appends its own error, and closes the connection.
    pub(super) fn excuse(&mut self, mut error: Error) -> Error {
        if let Error::Failed(failure @ Failure::Garbage(_)) | Error::InDoubt(failure @ Failure::Garbage(_)) = &mut error
            && memchr::memmem::find(&[&self.tail, self.link.rest(POOLER_DELAY_MAX)].concat(), POOLER_CODE).is_some()
        {
            *failure = Failure::Unknown(format!("{} sent half a message, and {CLOSED}", self.server()));
        }
        error
    }

    /// Returns the failure for a last message that the protocol does not allow.
    pub(super) fn unexpected(&self, expected: &str) -> Failure {
        self.link.garbage(&self.last, expected)
    }

    /// Returns the failure for a well-formed answer that no correct server gives.
    pub(super) fn wrong(&self, received: &str, expected: &str) -> Failure {
        self.link.garbage(received.as_bytes(), expected)
    }

    fn next_message(&mut self, types: &[u8]) -> Result<Message, Failure> {
        const KEPT_BYTES: usize = 64;
        let link = &mut self.link;
        let (kind, length) = loop {
            match *link.unread() {
                [kind, ..] if !types.contains(&kind) && !b"ENSA".contains(&kind) => {
                    return Err(link.garbage(link.unread(), EXPECTED));
                }
                // The library refuses a length that is too small.
                [kind, a, b, c, d, ..] => break (kind, body_len([a, b, c, d]).unwrap_or(0)),
                _ => link.fill()?,
            }
        };
        // Text in place of a length is a huge number.
        if self.last.is_empty() && length >> 24 != 0 {
            return Err(if kind == b'E' { plain_error(link)? } else { link.garbage(link.unread(), EXPECTED) });
        }
        // The library would reserve memory for any length, so it gets only whole messages.
        let mut bytes = BytesMut::from(link.take(length.saturating_add(HEADER_LEN))?);
        self.last = bytes[..bytes.len().min(KEPT_BYTES)].to_vec();
        self.tail = bytes[bytes.len().saturating_sub(POOLER_ERROR_BYTES_MAX)..].to_vec();
        Message::parse(&mut bytes).ok().flatten().ok_or_else(|| self.unexpected(EXPECTED))
    }
}

/// Reads an error in the form of protocol 2, which has no length. A server that cannot fork still sends one.
fn plain_error(link: &mut Link) -> Result<Failure, Failure> {
    const BYTES_MAX: usize = 1_000;
    while !link.unread().ends_with(b"\n\0") {
        // Other protocols end a line such as `ERROR` with CRLF.
        if link.unread().len() > BYTES_MAX || link.unread().contains(&b'\r') || !link.try_fill()? {
            return Ok(link.garbage(link.unread(), EXPECTED));
        }
    }
    let text = String::from_utf8_lossy(&link.unread()[1..]);
    Ok(Failure::Rejected(format!("{} answered: {}", link.server(), text.trim_end_matches(['\n', '\0']))))
}

/// Parameters and results are in the text format.
fn encode((sql, values): Statement<'_>, buffer: &mut BytesMut) -> io::Result<()> {
    let write = |value: &&str, buffer: &mut BytesMut| {
        buffer.extend_from_slice(value.as_bytes());
        Ok(IsNull::No)
    };
    frontend::parse("", sql, [], buffer)?;
    frontend::bind("", "", [], values, write, [], buffer).map_err(|_| io::ErrorKind::InvalidInput)?;
    frontend::execute("", 0, buffer)
}

/// No client writes NULL.
fn only_column(row: &DataRowBody) -> Option<String> {
    let mut columns = row.ranges();
    let (Some(Some(range)), None) = (columns.next().ok()?, columns.next().ok()?) else { return None };
    String::from_utf8(row.buffer()[range].to_vec()).ok()
}
