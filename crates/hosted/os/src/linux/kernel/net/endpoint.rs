//! The addresses of a socket of TCP or UDP, and the rules for sharing a port.

use std::collections::BTreeSet;
use std::ffi::c_int;
use std::net::{IpAddr, SocketAddr};

use libc::AF_INET;
use serde::{Deserialize, Serialize};

use super::address::{self, Host};
use crate::linux::kernel::base::Id;
use crate::linux::kernel::error::{EADDRNOTAVAIL, EAFNOSUPPORT, EINVAL, Error};
use crate::linux::kernel::options::{FREE_BIND, Name, REUSE_ADDRESS, REUSE_PORT, V6_ONLY};
use crate::linux::kernel::socket::Socket;

/// `ip_local_port_range`.
const FIRST_PORT: u16 = 32_768;
const PORTS: u16 = 60_999 - FIRST_PORT + 1;

const SHARING: [Name; 2] = [REUSE_ADDRESS, REUSE_PORT];

/// A socket with its addresses.
#[derive(Clone, Serialize, Deserialize)]
pub struct Endpoint {
    pub socket: Socket,
    /// TCP still shows its last port after it has given it up.
    pub local: SocketAddr,
    pub peer: Option<SocketAddr>,
    pub has_port: bool,
    /// Its place in the order in which sockets have taken a port.
    pub serial: u64,
    /// Whether the program has named the address or the port. The socket then keeps it after a connection.
    pub keeps_ip: bool,
    pub keeps_port: bool,
    /// Whether a TCP socket had each of [`SHARING`] at its `bind`. Linux remembers that for the port.
    pub shared: [bool; 2],
}

impl Endpoint {
    pub fn new(domain: c_int, kind: c_int) -> Endpoint {
        let (socket, local) = (Socket::new(domain, kind), SocketAddr::new(address::wildcard(domain), 0));
        Endpoint {
            socket,
            local,
            peer: None,
            has_port: false,
            serial: 0,
            keeps_ip: false,
            keeps_port: false,
            shared: [false; 2],
        }
    }

    pub fn domain(&self) -> c_int {
        self.socket.options.domain
    }

    /// The port of a server. One that the kernel has chosen would be another one after a restart.
    pub fn served_port(&self, exposes_loopback: bool) -> Option<u16> {
        let is_reachable = exposes_loopback || !self.local.ip().to_canonical().is_loopback();
        let is_served = self.keeps_port && self.peer.is_none() && is_reachable;
        is_served.then(|| self.local.port())
    }

    pub fn is_v6_only(&self) -> bool {
        self.socket.options.is_on(V6_ONLY)
    }

    /// Checks the argument of `bind`. `is_unused` is false for a listener or a connection.
    pub fn check_bind(&self, host: Host, given: &[u8], is_unused: bool) -> Result<SocketAddr, Error> {
        let (options, read) = (&self.socket.options, address::read_as(self.domain(), given)?);
        let (ip, family) = (read.ip(), address::family(given)?);
        // Programs that forget the family may bind to the wildcard.
        if family != self.domain() && !(self.domain() == AF_INET && family == libc::AF_UNSPEC && ip.is_unspecified()) {
            return Err(EAFNOSUPPORT);
        }
        let is_free = options.is_on(FREE_BIND);
        let exists = is_free || ip.is_unspecified() || host.owns(ip) || address::is_group(ip);
        let is_invalid = !is_unused
            || self.has_port
            || (ip.is_ipv4() && self.is_v6_only())
            || (ip.is_ipv6() && ip.is_multicast() && options.kind == libc::SOCK_STREAM);
        // The two families check in different orders.
        match (exists, is_invalid) {
            (true, false) => Ok(read),
            (false, _) if !is_invalid || self.domain() == AF_INET => Err(EADDRNOTAVAIL),
            _ => Err(EINVAL),
        }
    }

    /// Takes the address of `bind`, once its port is free.
    pub fn bind(&mut self, given: SocketAddr) {
        self.local.set_ip(given.ip());
        self.keeps_ip = given.ip() != address::wildcard(self.domain());
        self.keeps_port = given.port() != 0;
        self.shared =
            SHARING.map(|option| self.socket.options.kind == libc::SOCK_STREAM && self.socket.options.is_on(option));
        if given.is_ipv6() && self.keeps_ip {
            self.socket.options.put(V6_ONLY, 1);
        }
    }

    /// Forgets the peer, and an address that only the connection has chosen.
    pub fn disconnect(&mut self) {
        self.peer = None;
        if !self.keeps_ip {
            self.local.set_ip(address::wildcard(self.domain()));
        }
    }

    /// Whether packets for this address of the host belong to the socket.
    pub fn covers(&self, ip: IpAddr) -> bool {
        match self.local.ip() {
            own if !own.is_unspecified() => own == ip,
            IpAddr::V4(_) => ip.is_ipv4(),
            IpAddr::V6(_) => ip.is_ipv6() || !self.is_v6_only(),
        }
    }

    /// Whether two sockets cannot have the same port.
    pub fn collides(&self, other: &Endpoint, other_listens: bool) -> bool {
        let [shares_address, shares_port] = [0, 1].map(|index| {
            let both = self.socket.options.is_on(SHARING[index]) && other.socket.options.is_on(SHARING[index]);
            both || (!self.has_port && self.shared[index] && other.shared[index])
        });
        // To the wildcard of IPv4, each socket that could have an IPv4 peer counts.
        let takes_all = self.domain() == AF_INET && self.local.ip().is_unspecified() && !other.is_v6_only();
        let overlap = takes_all || self.covers(other.local.ip()) || other.covers(self.local.ip());
        overlap && !shares_port && (other_listens || !shares_address)
    }

    /// Among the sockets that cover an address, that with the highest rank receives its packets.
    pub fn rank(&self) -> (bool, bool, bool) {
        (!self.local.ip().is_unspecified(), self.peer.is_some(), self.domain() == AF_INET)
    }
}

/// The ports of one protocol, with their sockets.
#[derive(Default, Serialize, Deserialize)]
pub struct Ports {
    used: BTreeSet<(u16, Id)>,
    /// The position of the next search in the range of ephemeral ports.
    next: u16,
    taken: u64,
}

impl Ports {
    /// Lets the first port depend on the boot, so that an old connection of a peer seldom has the same one.
    pub fn start_at(&mut self, random: u64) {
        self.next = (random % u64::from(PORTS)) as u16;
    }

    /// The sockets with a port, oldest first.
    pub fn users(&self, port: u16) -> impl Iterator<Item = Id> {
        self.used.range((port, 0)..=(port, Id::MAX)).map(|(_, id)| *id)
    }

    /// Returns an ephemeral port, of which all users allow another one.
    pub fn choose(&mut self, allows: impl Fn(Id) -> bool) -> Option<u16> {
        let offset =
            (self.next..PORTS).chain(0..self.next).find(|offset| self.users(FIRST_PORT + offset).all(&allows))?;
        self.next = (offset + 1) % PORTS;
        Some(FIRST_PORT + offset)
    }

    pub fn take(&mut self, id: Id, endpoint: &mut Endpoint, port: u16) {
        endpoint.local.set_port(port);
        self.taken += 1;
        (endpoint.has_port, endpoint.serial) = (true, self.taken);
        self.used.insert((port, id));
    }

    pub fn release(&mut self, id: Id, endpoint: &mut Endpoint) {
        if std::mem::take(&mut endpoint.has_port) {
            self.used.remove(&(endpoint.local.port(), id));
        }
    }
}

/// Chooses the socket for a packet among those that cover its address. A hash spreads senders over a group with `SO_REUSEPORT`.
/// Otherwise the last one that was bound gets them all.
pub fn receiver<'a>(mut candidates: impl Iterator<Item = (Id, &'a Endpoint)>, hash: u64) -> Option<Id> {
    let first = candidates.next()?;
    // Most ports have one socket, and each datagram asks.
    let Some(second) = candidates.next() else { return Some(first.0) };
    let mut best: Vec<(Id, &Endpoint)> = [first, second].into_iter().chain(candidates).collect();
    let rank = best.iter().map(|(_, endpoint)| endpoint.rank()).max()?;
    best.retain(|(_, endpoint)| endpoint.rank() == rank);
    best.sort_by_key(|(_, endpoint)| endpoint.serial);
    let is_group = best.iter().all(|(_, endpoint)| endpoint.socket.options.is_on(REUSE_PORT));
    Some(best[if is_group { (hash % best.len() as u64) as usize } else { best.len() - 1 }].0)
}
