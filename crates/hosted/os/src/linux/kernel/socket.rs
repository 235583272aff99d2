//! What all kinds of socket have in common.

use std::ffi::c_int;

use serde::{Deserialize, Serialize};

use super::base::events::{BROKEN, CLOSED, FINISHED, READABLE, when};
use super::base::{Buffer, Id};
use super::error::Error;
use super::options::Options;

/// The states that all protocols have in the tables of sockets.
pub const ESTABLISHED: u8 = 1;
pub const UNCONNECTED: u8 = 7;
pub const LISTENING: u8 = 10;

/// The most connections that wait for `accept`: `somaxconn`.
const BACKLOG_MAX: u32 = 4_096;

/// The state of a socket of any family.
#[derive(Clone, Serialize, Deserialize)]
pub struct Socket {
    pub options: Options,
    /// The error that the next call returns.
    pub error: Option<Error>,
    /// The directions that are shut down.
    pub shut: Shut,
    /// The user who has opened or accepted it.
    pub user: u32,
}

/// Directions of a socket.
#[derive(Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Shut {
    pub reads: bool,
    pub writes: bool,
}

impl Shut {
    pub const BOTH: Shut = Shut { reads: true, writes: true };

    pub fn add(&mut self, more: Shut) {
        self.reads |= more.reads;
        self.writes |= more.writes;
    }
}

impl Socket {
    pub fn new(domain: c_int, kind: c_int) -> Socket {
        Socket { options: Options::new(domain, kind), error: None, shut: Shut::default(), user: 0 }
    }

    /// Fails with the pending error, once.
    pub fn take_error(&mut self) -> Result<(), Error> {
        self.error.take().map_or(Ok(()), Err)
    }

    /// The events that follow from the error and the shutdown.
    pub fn readiness(&self) -> u32 {
        when(self.error.is_some(), BROKEN)
            | when(self.shut.reads, READABLE | FINISHED)
            | when(self.shut == Shut::BOTH, CLOSED)
    }
}

/// The most connections in the queue of a listener, by the argument of `listen`. Linux admits one more than that.
pub fn queue_max(backlog: c_int) -> usize {
    (backlog as u32).min(BACKLOG_MAX) as usize + 1
}

/// What the tables of `/proc/net` and of sock_diag show of a socket.
pub struct Row<'a, Addresses> {
    pub id: Id,
    pub socket: &'a Socket,
    pub addresses: Addresses,
    /// A state of TCP, which the other protocols borrow.
    pub state: u8,
    /// The id, or 0 if no descriptor leads to it.
    pub inode: Id,
    /// The bytes that wait for the program, and those that wait for the peer. A listener has its connections, and its backlog.
    pub queues: [usize; 2],
}

/// A control message of `sendmsg` or `recvmsg`.
pub struct Control {
    pub level: c_int,
    pub kind: c_int,
    pub bytes: Vec<u8>,
}

/// A `ucred`: the ids of a process, of its user and of its group.
pub type Identity = [u32; 3];

/// What travels with the bytes on a Unix socket.
#[derive(Default)]
pub struct Enclosures {
    /// Those of `SCM_RIGHTS`.
    pub objects: Vec<Id>,
    pub sender: Identity,
    /// Whether `SCM_CREDENTIALS` has named the sender. Otherwise a message has one only with `SO_PASSCRED`.
    pub is_signed: bool,
}

/// One attempt to send.
pub struct Outgoing<'a> {
    pub bytes: &'a mut dyn Buffer,
    /// The address as the program has written it.
    pub to: Option<&'a [u8]>,
    pub controls: &'a [Control],
    pub enclosures: &'a Enclosures,
    /// `MSG_DONTWAIT` is set unless the caller will wait.
    pub flags: c_int,
}

/// One attempt to receive.
pub struct Incoming<'a> {
    pub into: &'a mut dyn Buffer,
    /// `MSG_DONTWAIT` is set unless the caller will wait.
    pub flags: c_int,
    /// The bytes of a stream that earlier attempts of this call have received.
    pub done: usize,
    /// The credentials of these bytes. With `SO_PASSCRED`, no call joins those of two senders.
    pub sender: Option<Identity>,
}

impl Incoming<'_> {
    pub fn has(&self, flag: c_int) -> bool {
        self.flags & flag != 0
    }

    /// The position from which a stream is copied, if its bytes shall stay.
    pub fn peeks_at(&self) -> Option<usize> {
        self.has(libc::MSG_PEEK).then_some(self.done)
    }

    /// Receives as much of a datagram as fits.
    pub fn put_datagram(&mut self, bytes: &[u8]) -> Result<Received, Error> {
        let fits = bytes.len().min(self.into.left());
        self.into.put(&bytes[..fits])?;
        let len = if self.has(libc::MSG_TRUNC) { bytes.len() } else { fits };
        Ok(Received { len, is_truncated: fits < bytes.len(), ..Received::default() })
    }
}

/// The result of an attempt to receive.
#[derive(Default)]
pub struct Received {
    pub len: usize,
    pub is_truncated: bool,
    /// Whether it comes from the error queue.
    pub is_error: bool,
    /// The address of the sender, as the program reads it.
    pub from: Vec<u8>,
    pub controls: Vec<Control>,
    /// Those of `SCM_RIGHTS`. The receiver has a reference to each.
    pub objects: Vec<Id>,
}
