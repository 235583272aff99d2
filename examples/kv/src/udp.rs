//! A server and a client for real sockets and files. This is the only module that does I/O.

#![expect(clippy::disallowed_methods, reason = "a real host reads the real clock")]

use std::io::{self, ErrorKind};
use std::net::{SocketAddr, UdpSocket};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use wal::files::{FileLog, Opened};

use crate::Error;
use crate::message::{Answer, CallId, Message, Request, encode};
use crate::node::{Node, Output};
use crate::router::Router;

/// The longest wait for a datagram, and so the precision of all timers.
const TICK: Duration = Duration::from_millis(10);
const TIMEOUT: Duration = Duration::from_millis(250);
const ATTEMPTS_MAX: usize = 120;

/// Runs the node with the address of `socket` until `stop` is set. Its log is in `folder`, which must exist.
///
/// # Errors
/// If the node cannot start, or its disk or its socket fails.
pub fn serve(socket: &UdpSocket, nodes: &[SocketAddr], folder: &Path, stop: &AtomicBool) -> Result<(), Error> {
    let Opened { mut log, records, .. } = FileLog::open(folder, wal::Config::default())?;
    let mut node = Node::start(socket.local_addr()?, nodes, &records)?;
    let start = Instant::now();
    while !stop.load(Ordering::Relaxed) {
        let Output { messages, records } = node.take_output();
        for (to, message) in messages {
            send(socket, to, &message);
        }
        if !records.is_empty() {
            for record in records {
                log.append(&record)?;
            }
            let durable = log.sync()?;
            node.on_durable(start.elapsed(), durable);
        } else if node.next_deadline().is_some_and(|deadline| deadline <= start.elapsed()) {
            node.on_deadline(start.elapsed());
        } else if let Some((from, message)) = receive(socket)? {
            node.on_message(start.elapsed(), from, message);
        }
    }
    Ok(())
}

/// A client that waits for each answer.
#[derive(Debug)]
pub struct Client {
    socket: UdpSocket,
    router: Router<SocketAddr>,
    call: CallId,
}

impl Client {
    /// Creates a client. No other client may ever have had its `id`, so a random number is a good one.
    pub fn new(id: u64, socket: UdpSocket, nodes: &[SocketAddr]) -> Client {
        Client { socket, router: Router::new(nodes), call: CallId { client: id, number: 0 } }
    }

    /// Repeats a request until a node answers.
    ///
    /// # Errors
    /// If the socket fails, or no node answers for 30 seconds. A put may then still take effect.
    pub fn call(&mut self, request: &Request) -> Result<Answer, Error> {
        self.call.number += 1;
        let message = Message::Request(self.call, request.clone());
        for timeout_count in 0..ATTEMPTS_MAX {
            send(&self.socket, self.router.node(request.key(), timeout_count), &message);
            let sent = Instant::now();
            while sent.elapsed() < TIMEOUT {
                match receive(&self.socket)? {
                    Some((_, Message::Answer(id, answer))) if id == self.call => return Ok(answer),
                    Some((_, Message::Redirect(id, leader))) if id == self.call => send(&self.socket, leader, &message),
                    _ => {}
                }
            }
        }
        Err(format!("expected an answer, received none in {ATTEMPTS_MAX} attempts").into())
    }
}

/// Adds a checksum, because that of UDP is weak and Raft trusts its messages.
fn send(socket: &UdpSocket, to: SocketAddr, message: &Message<SocketAddr>) {
    let mut bytes = encode(message);
    bytes.extend(crc32c::crc32c(&bytes).to_le_bytes());
    // An error only loses the message, as the network may do too.
    let _ = socket.send_to(&bytes, to);
}

/// Returns `None` for a damaged datagram, or after a tick without one.
fn receive(socket: &UdpSocket) -> io::Result<Option<(SocketAddr, Message<SocketAddr>)>> {
    use ErrorKind::{ConnectionReset, Interrupted, TimedOut, WouldBlock};
    let mut buffer = [0; 1 << 16];
    socket.set_read_timeout(Some(TICK))?;
    match socket.recv_from(&mut buffer) {
        Ok((size, from)) => Ok(decode(&buffer[..size]).map(|message| (from, message))),
        Err(error) if matches!(error.kind(), WouldBlock | TimedOut | Interrupted | ConnectionReset) => Ok(None),
        Err(error) => Err(error),
    }
}

fn decode(datagram: &[u8]) -> Option<Message<SocketAddr>> {
    let (bytes, checksum) = datagram.split_last_chunk()?;
    if crc32c::crc32c(bytes).to_le_bytes() == *checksum { postcard::from_bytes(bytes).ok() } else { None }
}
