//! The rows of Unix sockets in the tables of sockets.

use std::collections::BTreeSet;

use super::{FAMILY, Unix, UnixSockets};
use crate::linux::kernel::base::Id;
use crate::linux::kernel::socket::{self, ESTABLISHED, LISTENING, UNCONNECTED};

pub type Row<'a> = socket::Row<'a, Links<'a>>;

pub struct Links<'a> {
    /// A path with its final zero, an abstract name with its first one, or nothing.
    pub name: &'a [u8],
    /// The inode of its peer.
    pub peer: Option<Id>,
    /// For a listener: the inodes of the clients that wait for `accept`.
    pub clients: Vec<Id>,
}

impl UnixSockets {
    pub fn rows(&self) -> impl Iterator<Item = Row<'_>> {
        let inode = |id: Id| if self.sockets.get(&id).is_some_and(|unix| !unix.is_unaccepted) { id } else { 0 };
        // A socket for datagrams also counts as connected if it is the peer of another one.
        let peers: BTreeSet<Id> = self.sockets.values().filter_map(|unix| unix.peer).collect();
        self.sockets.iter().map(move |(id, unix @ Unix { socket, name, peer, backlog, .. })| {
            let state = if peer.is_some() || peers.contains(id) { ESTABLISHED } else { UNCONNECTED };
            let (state, queues) = match backlog {
                Some((waiting, queue_max)) => (LISTENING, [waiting.len(), queue_max - 1]),
                None => (state, [unix.waiting().unwrap_or(0), unix.queued()]),
            };
            let waiting = backlog.iter().flat_map(|(waiting, _)| waiting);
            let addresses = Links {
                name: name.get(FAMILY.len()..).unwrap_or_default(),
                peer: peer.map(inode),
                clients: waiting.map(|accepted| self.get(*accepted).peer.map_or(0, inode)).collect(),
            };
            Row { id: *id, socket, addresses, state, inode: inode(*id), queues }
        })
    }
}
