//! Sending and receiving on Unix sockets.

use libc::{SOCK_DGRAM, SOCK_STREAM};

use super::{Address, Message, Place, UnixSockets};
use crate::linux::kernel::base::events::{BAND, READABLE, WRITABLE};
use crate::linux::kernel::base::{Base, Id};
use crate::linux::kernel::error::{
    EAGAIN, ECONNREFUSED, EINVAL, EISCONN, EMSGSIZE, ENOTCONN, EOPNOTSUPP, EPERM, EPIPE, Error,
};
use crate::linux::kernel::options::PASS_CREDENTIALS;
use crate::linux::kernel::socket::{Control, Enclosures, Identity, Incoming, Outgoing, Received, Socket};

/// The memory that Linux charges for a message beside its bytes.
const OVERHEAD: usize = 768;
/// The most bytes of a stream in one message.
const CHUNK_MAX: usize = 36_544;
/// The sender of a message without credentials.
const NOBODY: Identity = [0, 65_534, 65_534];

impl Message {
    /// Returns what a receiver learns beside the bytes and the objects.
    fn header(&self, receiver: &Socket) -> Received {
        Received { from: self.from.clone(), ..signed(self.identity, receiver) }
    }
}

fn signed(sender: Identity, receiver: &Socket) -> Received {
    let credentials = || Control {
        level: libc::SOL_SOCKET,
        kind: libc::SCM_CREDENTIALS,
        bytes: sender.map(u32::to_ne_bytes).concat(),
    };
    Received {
        controls: Vec::from_iter(receiver.options.is_on(PASS_CREDENTIALS).then(credentials)),
        ..Received::default()
    }
}

impl UnixSockets {
    /// Sends a datagram, or a part of a stream. `to` is the place of the address in the message, or the error of its search.
    pub fn send(
        &mut self,
        id: Id,
        message: &mut Outgoing<'_>,
        to: Option<Result<Place, Error>>,
        base: &mut Base,
    ) -> Result<usize, Error> {
        let unix = self.get_mut(id);
        let (kind, peer, mut len) = (unix.kind(), unix.peer, message.bytes.left());
        match kind {
            SOCK_STREAM if to.is_some() => return Err(if peer.is_some() { EISCONN } else { EOPNOTSUPP }),
            SOCK_DGRAM if to.is_some() => _ = Address::read(message.to.unwrap_or_default())?,
            SOCK_DGRAM => {}
            SOCK_STREAM => _ = peer.ok_or(ENOTCONN)?,
            _ => _ = unix.socket.take_error().and(peer.ok_or(ENOTCONN))?,
        }
        if kind != SOCK_STREAM {
            self.name_for_credentials(id)?;
        }
        let unix = self.get_mut(id);
        if kind == SOCK_STREAM {
            if unix.socket.shut.writes {
                return Err(EPIPE);
            }
            if len == 0 {
                return Ok(0);
            }
            len = len.min(unix.send_buffer() / 2 - 64).min(CHUNK_MAX);
        } else if len > unix.send_buffer() - 32 {
            return Err(EMSGSIZE);
        }
        unix.socket.take_error()?;
        if unix.socket.shut.writes {
            return Err(EPIPE);
        }
        if unix.charged >= unix.send_buffer() {
            return Err(EAGAIN);
        }
        // A message that fails from here on frees its memory, which is an edge for epoll.
        let is_writable = unix.is_writable();
        self.enqueue(id, len, message, to, base).inspect_err(|error| {
            if is_writable && *error != EAGAIN {
                base.wake(id, WRITABLE | BAND);
            }
        })
    }

    fn enqueue(
        &mut self,
        id: Id,
        len: usize,
        message: &mut Outgoing<'_>,
        to: Option<Result<Place, Error>>,
        base: &mut Base,
    ) -> Result<usize, Error> {
        let unix = self.get(id);
        let (kind, peer) = (unix.kind(), unix.peer);
        let (from, bytes) = (unix.name.clone(), message.bytes.take(len)?);
        let receiver = match to.filter(|_| kind == SOCK_DGRAM) {
            Some(place) => self.find(id, &place?)?,
            None => peer.ok_or(ENOTCONN)?,
        };
        match self.sockets.get(&receiver) {
            None if kind == SOCK_DGRAM => {
                self.change_peer(id, None, base);
                return Err(ECONNREFUSED);
            }
            Some(other) if other.peer.is_some_and(|peer| peer != id) => return Err(EPERM),
            Some(other) if !other.socket.shut.reads => {}
            _ => return Err(EPIPE),
        }
        if receiver != id && self.is_full_for(receiver, id) {
            return Err(self.wait_for_room(receiver, id));
        }
        self.get_mut(id).charged += OVERHEAD + len;
        let Enclosures { objects, sender, is_signed } = message.enclosures;
        let is_asked =
            [id, receiver].iter().any(|end| self.get(*end).passes_credentials() || self.get(*end).is_unaccepted);
        let identity = if *is_signed || is_asked { *sender } else { NOBODY };
        self.in_flight += objects.len();
        self.get_mut(receiver).queue.push_back(Message {
            sender: id,
            from,
            bytes,
            read: 0,
            identity,
            objects: objects.clone(),
        });
        if self.is_full_for(receiver, id) {
            self.wait_for_room(receiver, id);
        }
        base.wake(receiver, READABLE);
        Ok(len)
    }

    pub fn receive(&mut self, id: Id, message: &mut Incoming<'_>, base: &mut Base) -> Result<Received, Error> {
        let unix = self.get_mut(id);
        match unix.kind() {
            SOCK_STREAM if unix.peer.is_none() => return Err(EINVAL),
            SOCK_STREAM => return self.receive_stream(id, message, base),
            libc::SOCK_SEQPACKET if unix.peer.is_none() => return Err(ENOTCONN),
            _ => unix.socket.take_error()?,
        }
        let Some(first) = unix.queue.front() else {
            let has_ended = unix.socket.shut.reads && (unix.kind() != SOCK_DGRAM || !message.has(libc::MSG_DONTWAIT));
            return if has_ended { Ok(Received::default()) } else { Err(EAGAIN) };
        };
        let received = message.put_datagram(&first.bytes).map(|Received { len, is_truncated, .. }| Received {
            len,
            is_truncated,
            objects: first.objects.clone(),
            ..first.header(&unix.socket)
        });
        if let Some(first) = unix.queue.pop_front_if(|_| !message.has(libc::MSG_PEEK)) {
            self.free(&first, base);
            self.make_room(id, base);
        }
        received
    }

    fn receive_stream(&mut self, id: Id, message: &mut Incoming<'_>, base: &mut Base) -> Result<Received, Error> {
        let unix = self.get_mut(id);
        let (is_peek, mut skipped) = (message.has(libc::MSG_PEEK), message.peeks_at().unwrap_or(0));
        let mut received: Option<Received> = None;
        for chunk in &mut unix.queue {
            let rest = &chunk.bytes[chunk.read..];
            let Some(rest) = rest.get(skipped..).filter(|rest| !rest.is_empty()) else {
                skipped -= rest.len();
                continue;
            };
            if unix.socket.options.is_on(PASS_CREDENTIALS)
                && *message.sender.get_or_insert(chunk.identity) != chunk.identity
            {
                received.get_or_insert_default();
                break;
            }
            let len = rest.len().min(message.into.left());
            message.into.put(&rest[..len])?;
            let received = received.get_or_insert_with(|| chunk.header(&unix.socket));
            received.len += len;
            received.objects = if is_peek { chunk.objects.clone() } else { std::mem::take(&mut chunk.objects) };
            chunk.read += if is_peek { 0 } else { len };
            skipped = 0;
            // A peek goes on to the next objects, even without room for their bytes.
            if (message.into.left() == 0 && !is_peek) || !received.objects.is_empty() {
                break;
            }
        }
        let Some(received) = received else {
            unix.socket.take_error()?;
            // Even the end of a stream has credentials, which are all zero.
            return if unix.socket.shut.reads { Ok(signed([0; 3], &unix.socket)) } else { Err(EAGAIN) };
        };
        // A call that still wants bytes takes the error, and returns only its bytes.
        if message.has(libc::MSG_WAITALL) && !is_peek && message.into.left() > 0 {
            unix.socket.error = None;
        }
        if !is_peek {
            self.drop_objects(&received.objects, base);
        }
        while let Some(chunk) = self.get_mut(id).queue.pop_front_if(|chunk| chunk.read == chunk.bytes.len()) {
            self.free(&chunk, base);
        }
        Ok(received)
    }

    /// Returns whether there was any.
    pub(super) fn discard_input(&mut self, id: Id, base: &mut Base) -> bool {
        let queue = std::mem::take(&mut self.get_mut(id).queue);
        queue.iter().for_each(|message| self.free(message, base));
        self.make_room(id, base);
        !queue.is_empty()
    }

    /// Returns the memory of a message to its sender.
    fn free(&mut self, message: &Message, base: &mut Base) {
        self.drop_objects(&message.objects, base);
        if let Some(sender) = self.sockets.get_mut(&message.sender) {
            sender.charged -= OVERHEAD + message.bytes.len();
            if sender.is_writable() {
                base.wake(message.sender, WRITABLE | BAND);
            }
        }
    }

    fn drop_objects(&mut self, objects: &[Id], base: &mut Base) {
        self.in_flight -= objects.len();
        self.dropped.extend(objects);
        // The kernel looks at the list only after some change.
        objects.iter().for_each(|object| base.wake(*object, 0));
    }
}
