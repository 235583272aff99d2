//! The rows of TCP and UDP in the tables of sockets.

use std::net::SocketAddr;

use super::address;
use super::endpoint::Endpoint;
use crate::linux::kernel::base::Id;
use crate::linux::kernel::socket;

pub type Row<'a> = socket::Row<'a, Ends>;

pub struct Ends {
    pub local: SocketAddr,
    /// The wildcard if there is none.
    pub peer: SocketAddr,
    pub timer: Timer,
}

/// The timer of a connection.
#[derive(Clone, Copy, Default)]
pub struct Timer {
    /// 0 for none, 1 for a retransmission, 2 for keepalive, 3 for the end of a closed connection, and 4 for a probe of the window.
    pub kind: u8,
    /// The monotonic time of its end.
    pub due_ns: u64,
    pub attempts: u8,
}

impl Endpoint {
    /// Returns the row of a socket that has a descriptor, and no timer.
    pub(super) fn row(&self, id: Id, state: u8, queues: [usize; 2]) -> Row<'_> {
        let peer = self.peer.filter(|_| state != socket::LISTENING);
        let peer = peer.unwrap_or(SocketAddr::new(address::wildcard(self.domain()), 0));
        let addresses = Ends { local: self.local, peer, timer: Timer::default() };
        Row { id, socket: &self.socket, addresses, state, inode: id, queues }
    }
}

impl Row<'_> {
    /// The local address and that of the peer, each with the bytes that an address of the socket's family has.
    pub fn ends(&self) -> [(Vec<u8>, u16); 2] {
        let skipped = if self.socket.options.domain == libc::AF_INET { 12 } else { 0 };
        [self.addresses.local, self.addresses.peer]
            .map(|end| (address::mapped(end.ip()).octets()[skipped..].into(), end.port()))
    }
}
