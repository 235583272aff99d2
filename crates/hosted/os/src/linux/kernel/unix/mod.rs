//! The Unix sockets of a machine: their names and connections.

mod messages;
pub mod table;

use std::collections::{BTreeMap, VecDeque};
use std::ffi::c_int;

use libc::SOCK_DGRAM;

use super::base::events::{ANY, BAND, BROKEN, CLOSED, READABLE, WRITABLE, when};
use super::base::{Base, Id};
use super::error::{
    EADDRINUSE, EAGAIN, ECONNREFUSED, ECONNRESET, EINVAL, EISCONN, ENOSPC, ENOTCONN, EOPNOTSUPP, EPERM, EPROTOTYPE,
    Error,
};
use super::options::{PASS_CREDENTIALS, SEND_BUFFER};
use super::socket::{Identity, Shut, Socket, queue_max};

/// The most datagrams in a queue: `max_dgram_qlen`, and one more.
const QUEUE_MAX: usize = 513;

const ADDRESS_LEN_MAX: usize = 110;

/// The place at which a socket can be found.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Place {
    /// A name that begins with a zero. Each kind of socket has its own names.
    Abstract(c_int, Vec<u8>),
    /// The inode of a file.
    File(u64),
}

/// The address of a program.
pub enum Address<'a> {
    Abstract(&'a [u8]),
    Path(&'a [u8]),
}

impl Address<'_> {
    pub fn read(given: &[u8]) -> Result<Address<'_>, Error> {
        match given.split_first_chunk().filter(|(family, _)| **family == FAMILY && given.len() <= ADDRESS_LEN_MAX) {
            None | Some((_, [])) => Err(EINVAL),
            Some((_, name @ [0, ..])) => Ok(Address::Abstract(name)),
            Some((_, path)) => Ok(Address::Path(path.split(|byte| *byte == 0).next().unwrap_or(path))),
        }
    }

    fn write(&self) -> Vec<u8> {
        match self {
            Address::Abstract(name) => [&FAMILY, *name].concat(),
            Address::Path(path) => [&FAMILY, *path, &[0]].concat(),
        }
    }
}

/// The address of a socket without a name.
pub const FAMILY: [u8; 2] = (libc::AF_UNIX as u16).to_ne_bytes();

struct Message {
    sender: Id,
    /// The address of the sender; empty if it has none.
    from: Vec<u8>,
    bytes: Vec<u8>,
    /// The bytes of a stream that were read already.
    read: usize,
    identity: Identity,
    /// It has a reference to each.
    objects: Vec<Id>,
}

pub struct Unix {
    pub socket: Socket,
    /// The address as the program reads it; empty without one.
    name: Vec<u8>,
    /// The other end stays known after it is closed.
    peer: Option<Id>,
    peer_name: Vec<u8>,
    /// For `SO_PEERCRED`. A listener has that of the caller of `listen`.
    pub peer_identity: Option<Identity>,
    /// Whether it waits for `accept`. Its future owner may want credentials.
    is_unaccepted: bool,
    queue: VecDeque<Message>,
    /// The memory of the sent messages that nobody has read.
    charged: usize,
    /// For a listener: its connections that wait for `accept`, and their limit.
    backlog: Option<(VecDeque<Id>, usize)>,
}

impl Unix {
    fn kind(&self) -> c_int {
        self.socket.options.kind
    }

    fn send_buffer(&self) -> usize {
        self.socket.options.number(SEND_BUFFER) as usize
    }

    fn is_writable(&self) -> bool {
        self.backlog.is_none() && self.charged * 4 <= self.send_buffer()
    }

    fn passes_credentials(&self) -> bool {
        self.socket.options.is_on(PASS_CREDENTIALS)
    }

    pub fn listens(&self) -> bool {
        self.backlog.is_some()
    }

    pub fn is_bound(&self) -> bool {
        !self.name.is_empty()
    }

    pub fn own_address(&self) -> Vec<u8> {
        if self.name.is_empty() { FAMILY.into() } else { self.name.clone() }
    }

    /// The bytes that `FIONREAD` reports.
    pub fn waiting(&self) -> Result<usize, Error> {
        let lens = self.queue.iter().map(|message| message.bytes.len() - message.read);
        match self.kind() {
            _ if self.listens() => Err(EINVAL),
            SOCK_DGRAM => Ok(lens.take(1).sum()),
            _ => Ok(lens.sum()),
        }
    }

    pub fn queued(&self) -> usize {
        self.charged
    }
}

#[derive(Default)]
pub struct UnixSockets {
    sockets: BTreeMap<Id, Unix>,
    places: BTreeMap<Place, Id>,
    /// The sockets that wait for room in the queue of another one.
    crowded: Vec<(Id, Id)>,
    /// The number of objects in all messages.
    pub in_flight: usize,
    /// The references of messages that are gone. The machine releases them.
    pub dropped: Vec<Id>,
}

impl UnixSockets {
    pub fn open(&mut self, id: Id, kind: c_int) {
        let unix = Unix {
            socket: Socket::new(libc::AF_UNIX, kind),
            name: Vec::new(),
            peer: None,
            peer_name: Vec::new(),
            peer_identity: None,
            is_unaccepted: false,
            queue: VecDeque::new(),
            charged: 0,
            backlog: None,
        };
        self.sockets.insert(id, unix);
    }

    /// Connects two new sockets, each of a process with this identity.
    pub fn pair(&mut self, one: (Id, Identity), other: (Id, Identity)) {
        for ((id, _), (peer, identity)) in [(one, other), (other, one)] {
            let unix = self.get_mut(id);
            (unix.peer, unix.peer_identity) = (Some(peer), Some(identity));
        }
    }

    pub fn get(&self, id: Id) -> &Unix {
        self.sockets.get(&id).expect("an open socket is known")
    }

    pub fn get_mut(&mut self, id: Id) -> &mut Unix {
        self.sockets.get_mut(&id).expect("an open socket is known")
    }

    pub fn peer_address(&self, id: Id) -> Result<Vec<u8>, Error> {
        let unix = self.get(id);
        let name = self.sockets.get(&unix.peer.ok_or(ENOTCONN)?).map_or(&unix.peer_name, |peer| &peer.name);
        Ok(if name.is_empty() { FAMILY.into() } else { name.clone() })
    }

    pub fn readiness(&mut self, id: Id) -> u32 {
        let full = self.get(id).peer.filter(|peer| self.get(id).kind() == SOCK_DGRAM && self.is_full_for(*peer, id));
        let is_crowded = full.map(|full| self.wait_for_room(full, id)).is_some();
        let unix = self.get(id);
        let has_input = !unix.queue.is_empty() || unix.backlog.as_ref().is_some_and(|(queue, _)| !queue.is_empty());
        unix.socket.readiness()
            | when(has_input, READABLE)
            | when(unix.kind() != SOCK_DGRAM && unix.peer.is_none() && !unix.listens(), CLOSED)
            | when(unix.is_writable() && !is_crowded, WRITABLE | BAND)
    }

    /// The send buffer alone limits a socket that its receiver is connected to.
    fn is_full_for(&self, receiver: Id, sender: Id) -> bool {
        self.sockets.get(&receiver).is_some_and(|it| it.peer != Some(sender) && it.queue.len() >= QUEUE_MAX)
    }

    pub fn bind(&mut self, id: Id, place: Place, address: &Address<'_>) -> Result<(), Error> {
        if self.get(id).is_bound() {
            return Err(EINVAL);
        }
        if self.places.contains_key(&place) {
            return Err(EADDRINUSE);
        }
        self.places.insert(place, id);
        self.get_mut(id).name = address.write();
        // Linux looks up the name of a sender when its message is read.
        let waiting = self.sockets.values_mut().flat_map(|unix| &mut unix.queue);
        waiting.filter(|message| message.sender == id).for_each(|message| message.from = address.write());
        Ok(())
    }

    /// Gives a socket an abstract name, unless it has a name.
    pub fn bind_anywhere(&mut self, id: Id) -> Result<(), Error> {
        let mut names = (id..id + (1 << 20)).map(|number| format!("\0{:05x}", number & 0xf_ffff).into_bytes());
        let place = |name: &[u8]| Place::Abstract(self.get(id).kind(), name.into());
        let name = names.find(|name| !self.places.contains_key(&place(name))).ok_or(ENOSPC)?;
        if self.get(id).is_bound() { Ok(()) } else { self.bind(id, place(&name), &Address::Abstract(&name)) }
    }

    /// A socket with `SO_PASSCRED` gets a name before it connects or sends a datagram.
    fn name_for_credentials(&mut self, id: Id) -> Result<(), Error> {
        if self.get(id).passes_credentials() { self.bind_anywhere(id) } else { Ok(()) }
    }

    /// Whether a socket is bound there.
    pub fn has(&self, place: &Place) -> bool {
        self.places.contains_key(place)
    }

    fn find(&self, id: Id, place: &Place) -> Result<Id, Error> {
        let found = *self.places.get(place).ok_or(ECONNREFUSED)?;
        if self.get(found).kind() == self.get(id).kind() { Ok(found) } else { Err(EPROTOTYPE) }
    }

    pub fn listen(&mut self, id: Id, backlog: c_int, caller: Identity) -> Result<(), Error> {
        let unix = self.get_mut(id);
        if unix.kind() == SOCK_DGRAM {
            return Err(EOPNOTSUPP);
        }
        if !unix.is_bound() || unix.peer.is_some() {
            return Err(EINVAL);
        }
        unix.backlog.get_or_insert_default().1 = queue_max(backlog);
        unix.peer_identity = Some(caller);
        Ok(())
    }

    pub fn accept(&mut self, id: Id, waits: bool, base: &mut Base) -> Result<Id, Error> {
        let unix = self.get_mut(id);
        let (kind, has_ended) = (unix.kind(), unix.socket.shut.reads && waits);
        let (queue, _) = unix.backlog.as_mut().ok_or(if kind == SOCK_DGRAM { EOPNOTSUPP } else { EINVAL })?;
        let accepted = queue.pop_front().ok_or(if has_ended { EINVAL } else { EAGAIN })?;
        let passes = unix.socket.options.number(PASS_CREDENTIALS);
        self.get_mut(accepted).socket.options.put(PASS_CREDENTIALS, passes);
        self.get_mut(accepted).is_unaccepted = false;
        self.make_room(id, base);
        Ok(accepted)
    }

    fn make_room(&mut self, id: Id, base: &mut Base) {
        self.crowded.extract_if(.., |(full, _)| *full == id).for_each(|(_, waiter)| base.wake(waiter, WRITABLE | BAND));
    }

    fn wait_for_room(&mut self, full: Id, waiter: Id) -> Error {
        if !self.crowded.contains(&(full, waiter)) {
            self.crowded.push((full, waiter));
        }
        EAGAIN
    }

    /// Connects a socket. None disconnects one for datagrams.
    pub fn connect(&mut self, id: Id, place: Option<&Place>, caller: Identity, base: &mut Base) -> Result<(), Error> {
        if place.is_some() {
            self.name_for_credentials(id)?;
        }
        let other = place.map(|place| self.find(id, place)).transpose()?;
        let Some(listener) = other.filter(|_| self.get(id).kind() != SOCK_DGRAM) else {
            if other.is_some_and(|other| self.get(other).peer.is_some_and(|peer| peer != id)) {
                return Err(EPERM);
            }
            self.change_peer(id, other, base);
            return Ok(());
        };
        let Unix { backlog: Some((queue, queue_max)), socket, name, .. } = self.get(listener) else {
            return Err(ECONNREFUSED);
        };
        if socket.shut.reads {
            return Err(ECONNREFUSED);
        }
        if queue.len() >= *queue_max {
            return Err(self.wait_for_room(listener, id));
        }
        match self.get(id) {
            unix if unix.peer.is_some() => return Err(EISCONN),
            unix if unix.listens() => return Err(EINVAL),
            _ => {}
        }
        let (accepted, name) = (base.new_id(), name.clone());
        self.open(accepted, self.get(id).kind());
        self.get_mut(accepted).name = name;
        self.get_mut(accepted).is_unaccepted = true;
        self.pair((id, caller), (accepted, self.get(listener).peer_identity.expect("`listen` has set it")));
        self.get_mut(listener).backlog.iter_mut().for_each(|(queue, _)| queue.push_back(accepted));
        base.wake(listener, READABLE);
        Ok(())
    }

    /// The datagrams of the old peer are lost, and it learns of that.
    fn change_peer(&mut self, id: Id, peer: Option<Id>, base: &mut Base) {
        let Some(old) = std::mem::replace(&mut self.get_mut(id).peer, peer).filter(|old| Some(*old) != peer) else {
            return;
        };
        let had_input = self.discard_input(id, base);
        if let Some(other) = self.sockets.get_mut(&old).filter(|other| had_input && other.peer == Some(id)) {
            other.socket.error = Some(ECONNRESET);
            base.wake(old, BROKEN);
        }
    }

    pub fn shut_down(&mut self, id: Id, how: Shut, base: &mut Base) {
        let unix = self.get_mut(id);
        unix.socket.shut.add(how);
        base.wake(id, ANY);
        let peer = unix.peer.filter(|_| unix.kind() != SOCK_DGRAM);
        if let Some((peer, other)) = peer.and_then(|peer| Some((peer, self.sockets.get_mut(&peer)?))) {
            other.socket.shut.add(Shut { reads: how.writes, writes: how.reads });
            base.wake(peer, ANY);
        }
    }

    pub fn close(&mut self, id: Id, base: &mut Base) {
        // One empty message is no loss.
        let queue = &self.get(id).queue;
        let resets =
            self.get(id).is_unaccepted || queue.len() > 1 || queue.iter().any(|message| !message.bytes.is_empty());
        self.discard_input(id, base);
        let unix = self.sockets.remove(&id).expect("a socket is closed once");
        if unix.is_bound() {
            self.places.retain(|_, known| *known != id);
        }
        self.crowded.retain(|(_, waiter)| *waiter != id);
        // Many sockets can send their datagrams to this one, but a connection has one peer.
        let peers = if unix.kind() == SOCK_DGRAM { 0..Id::MAX } else { unix.peer.map_or(0..0, |peer| peer..peer + 1) };
        for (peer, other) in self.sockets.range_mut(peers).filter(|(_, other)| other.peer == Some(id)) {
            other.peer_name.clone_from(&unix.name);
            if unix.kind() != SOCK_DGRAM {
                other.socket.shut = Shut::BOTH;
                other.socket.error = if resets { Some(ECONNRESET) } else { other.socket.error };
                base.wake(*peer, ANY);
            }
        }
        unix.backlog.into_iter().flat_map(|(queue, _)| queue).for_each(|waiting| self.close(waiting, base));
    }
}
