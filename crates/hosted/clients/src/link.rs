//! A connection with a deadline, and with a limit for its answers.

use std::fmt;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use super::failure::{CLOSED, Failure, LATE, REFUSED, RESET, quoted};

/// The most bytes that a server may send for one operation.
pub(super) const ANSWER_BYTES_MAX: usize = 16 << 20;

/// A machine that is down never answers, and the operation should still have time for another one.
const CONNECT_TIME_MAX: Duration = Duration::from_millis(1_200);

const READ_BYTES: usize = 16 << 10;

/// One port of a node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Server {
    /// That of the node, such as `db2`.
    pub name: String,
    pub address: SocketAddr,
}

impl fmt::Display for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.name, self.address.port())
    }
}

/// The moment at which an operation gives up.
#[derive(Clone, Copy)]
pub(super) struct Deadline(Instant);

#[expect(clippy::disallowed_methods, reason = "the simulated Linux answers")]
impl Deadline {
    pub(super) fn after(time: Duration) -> Deadline {
        Deadline(Instant::now() + time)
    }

    /// Returns this deadline, or an earlier one that is `time` away.
    pub(super) fn within(self, time: Duration) -> Deadline {
        Deadline(self.0.min(Instant::now() + time))
    }

    pub(super) fn left(self) -> io::Result<Duration> {
        let left = self.0.saturating_duration_since(Instant::now());
        if left.is_zero() { Err(ErrorKind::TimedOut.into()) } else { Ok(left) }
    }
}

/// After any failure of a link, its next bytes may belong to an earlier request. So its owner must drop it.
pub(super) struct Link {
    server: Server,
    stream: TcpStream,
    deadline: Deadline,
    buffer: Vec<u8>,
    /// The part of the buffer that has been taken.
    taken: usize,
    /// The bytes since [`Link::begin`].
    received: usize,
    /// The number of bytes after which the owner has seen enough.
    cutoff: Option<usize>,
    has_heard: bool,
    requests: u64,
}

impl Link {
    pub(super) fn open(server: &Server, deadline: Deadline) -> Result<Link, Failure> {
        let connect = || {
            let stream = TcpStream::connect_timeout(&server.address, deadline.within(CONNECT_TIME_MAX).left()?)?;
            stream.set_nodelay(true).map(|()| stream)
        };
        let stream = connect().map_err(|error| Failure::Rejected(format!("{server} {}", describe(&error))))?;
        Ok(Link {
            server: server.clone(),
            stream,
            deadline,
            buffer: Vec::new(),
            taken: 0,
            received: 0,
            cutoff: None,
            has_heard: false,
            requests: 0,
        })
    }

    /// Lets a read fail once more than these bytes have arrived, whatever length the server has announced.
    pub(super) fn cut_off_at(self, bytes: usize) -> Link {
        Link { cutoff: Some(bytes), ..self }
    }

    pub(super) fn is_cut_off(&self) -> bool {
        self.cutoff.is_some_and(|cutoff| self.received > cutoff)
    }

    pub(super) fn server(&self) -> &Server {
        &self.server
    }

    /// Begins the next operation. Returns none if the server has closed the connection meanwhile, or has sent something unasked.
    ///
    /// Without this look, a server that closes idle connections would leave operations unknown in a run without faults.
    pub(super) fn begin(mut self, deadline: Deadline) -> Option<Link> {
        (self.deadline, self.received) = (deadline, 0);
        self.stream.set_nonblocking(true).ok()?;
        let is_idle = self.stream.peek(&mut [0]).is_err_and(|error| error.kind() == ErrorKind::WouldBlock);
        self.stream.set_nonblocking(false).ok()?;
        (is_idle && self.unread().is_empty()).then_some(self)
    }

    pub(super) fn send(&mut self, mut bytes: &[u8]) -> Result<(), Failure> {
        self.requests += 1;
        while !bytes.is_empty() {
            let left = self.deadline.left().and_then(|left| self.stream.set_write_timeout(Some(left)));
            match left.and_then(|()| self.stream.write(bytes)) {
                Ok(count) => bytes = &bytes[count..],
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(self.lost(&error)),
            }
        }
        Ok(())
    }

    /// The bytes that have arrived, and have not been taken.
    pub(super) fn unread(&self) -> &[u8] {
        &self.buffer[self.taken..]
    }

    /// Waits for more bytes. Returns false at the end of the stream.
    pub(super) fn try_fill(&mut self) -> Result<bool, Failure> {
        self.buffer.drain(..std::mem::take(&mut self.taken));
        let mut bytes = [0; READ_BYTES];
        let count = loop {
            let left = self.deadline.left().and_then(|left| self.stream.set_read_timeout(Some(left)));
            match left.and_then(|()| self.stream.read(&mut bytes)) {
                Ok(count) => break count,
                // Linux interrupts a read with a timeout when its process continues after a pause.
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(self.lost(&error)),
            }
        };
        self.buffer.extend_from_slice(&bytes[..count]);
        self.has_heard |= count > 0;
        self.received += count;
        if self.received > ANSWER_BYTES_MAX || self.is_cut_off() { Err(self.too_long()) } else { Ok(count > 0) }
    }

    /// Waits for more bytes.
    pub(super) fn fill(&mut self) -> Result<(), Failure> {
        if self.try_fill()? { Ok(()) } else { Err(self.lost(&ErrorKind::UnexpectedEof.into())) }
    }

    /// Returns the bytes that have not been taken, with those that come within this time.
    pub(super) fn rest(&mut self, time: Duration) -> &[u8] {
        self.deadline = self.deadline.within(time);
        while self.try_fill() == Ok(true) {}
        self.unread()
    }

    /// Waits for this number of bytes, and takes them.
    pub(super) fn take(&mut self, count: usize) -> Result<&[u8], Failure> {
        if count > ANSWER_BYTES_MAX && self.cutoff.is_none() {
            return Err(self.too_long());
        }
        while self.unread().len() < count {
            self.fill()?;
        }
        self.taken += count;
        Ok(&self.buffer[self.taken - count..self.taken])
    }

    /// Waits for a line, takes it, and returns it without its end.
    pub(super) fn take_line(&mut self) -> Result<&[u8], Failure> {
        let mut searched = 0;
        let length = loop {
            if let Some(position) = memchr::memchr(b'\n', &self.unread()[searched..]) {
                break searched + position;
            }
            searched = self.unread().len();
            self.fill()?;
        };
        let line = &self.take(length + 1)?[..length];
        Ok(line.strip_suffix(b"\r").unwrap_or(line))
    }

    /// Returns the failure for bytes that are not what the protocol allows here, such as `a reply of Redis`.
    pub(super) fn garbage(&self, received: &[u8], expected: &str) -> Failure {
        let text = format!("{} sent {}: expected {expected}", self.server, quoted(received));
        if self.requests <= 1 { Failure::Foreign(text) } else { Failure::Garbage(text) }
    }

    fn too_long(&self) -> Failure {
        Failure::Garbage(format!("{} sent an answer of more than {} MiB", self.server, ANSWER_BYTES_MAX >> 20))
    }

    fn lost(&self, error: &io::Error) -> Failure {
        let text = format!("{} {}", self.server, describe(error));
        if self.has_heard { Failure::Unknown(text) } else { Failure::Silent(text) }
    }
}

/// Returns a sentence about the server, without its subject.
fn describe(error: &io::Error) -> String {
    match error.kind() {
        ErrorKind::TimedOut | ErrorKind::WouldBlock => LATE.into(),
        ErrorKind::ConnectionRefused => REFUSED.into(),
        ErrorKind::ConnectionReset | ErrorKind::BrokenPipe => RESET.into(),
        ErrorKind::UnexpectedEof => CLOSED.into(),
        kind => format!("could not be reached: {kind}"),
    }
}
