//! The operations on a socket of any family.

use std::ffi::c_int;
use std::net::{IpAddr, SocketAddr};

use libc::{AF_INET6, AF_UNIX, IPPROTO_IP, IPPROTO_IPV6, SOL_SOCKET};

use super::{Kind, Machine};
use crate::linux::kernel::base::Id;
use crate::linux::kernel::base::events::{ANY, READABLE};
use crate::linux::kernel::credentials::{Capability, Credentials};
use crate::linux::kernel::error::{
    EADDRNOTAVAIL, EAGAIN, EINVAL, ENODEV, ENOPROTOOPT, ENOTCONN, ENOTSOCK, ENOTTY, EOPNOTSUPP, EPROTO, Error,
};
use crate::linux::kernel::net::address::{self, Host};
use crate::linux::kernel::net::endpoint::Endpoint;
use crate::linux::kernel::net::netlink::{Netlink, Request};
use crate::linux::kernel::net::routes;
use crate::linux::kernel::net::tcp::{State, Tcp};
use crate::linux::kernel::options::{
    ABSENT, CONGESTION, DEVICE, LOW_WATER, Name, RECEIVE_BUFFER_FORCED, RECEIVE_ERRORS, SEGMENT_MAX,
    SEND_BUFFER_FORCED, V6_MTU, V6_ONLY, V6_RECEIVE_ERRORS, WINDOW_MAX, number_at,
};
use crate::linux::kernel::socket::{Identity, Incoming, Outgoing, Received, Shut, Socket};
use crate::linux::kernel::unix::Place;

/// The options from this number on exist at no level.
const OPTIONS_END: c_int = 210;

/// The length of `struct tcp_info` in Linux 6.12.
const TCP_INFO_LEN: usize = 248;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Family {
    Tcp,
    Udp,
    Unix,
    Netlink,
}

impl Machine {
    /// Opens a socket for a user. `flags` are its status flags.
    pub fn open_socket(&mut self, [domain, kind, protocol]: [c_int; 3], flags: c_int, user: u32) -> Id {
        let family = match (domain, kind) {
            (AF_UNIX, _) => Family::Unix,
            (libc::AF_NETLINK, _) => Family::Netlink,
            (_, libc::SOCK_STREAM) => Family::Tcp,
            _ => Family::Udp,
        };
        let id = self.open(Kind::Socket(family), libc::O_RDWR | flags);
        match family {
            Family::Tcp => self.tcp.open(id, domain),
            Family::Udp => self.udp.open(id, domain),
            Family::Unix => self.unix.open(id, kind),
            Family::Netlink => _ = self.netlink.insert(id, Netlink::new(id, kind, protocol)),
        }
        self.socket(id).expect("it is a socket").user = user;
        id
    }

    pub fn family(&self, id: Id) -> Result<Family, Error> {
        if let Kind::Socket(family) = self.object(id).kind { Ok(family) } else { Err(ENOTSOCK) }
    }

    /// The addresses of a socket; none for a Unix socket and for netlink.
    fn endpoint(&mut self, id: Id) -> Result<Option<&mut Endpoint>, Error> {
        Ok(match self.family(id)? {
            Family::Tcp => Some(&mut self.tcp.get_mut(id).endpoint),
            Family::Udp => Some(&mut self.udp.get_mut(id).endpoint),
            Family::Unix | Family::Netlink => None,
        })
    }

    fn netlink(&mut self, id: Id) -> &mut Netlink {
        self.netlink.get_mut(&id).expect("an open socket is known")
    }

    pub fn bind_netlink(&mut self, id: Id, port: u32) {
        if port != 0 {
            self.netlink(id).port = port;
        }
    }

    /// Answers a request to a netlink socket. Returns false for one that is not simulated.
    pub fn ask_netlink(&mut self, id: Id, request: &[u8]) -> bool {
        let Some(request) = Request::read(request) else { return false };
        let answer = match self.netlink(id).protocol {
            libc::NETLINK_ROUTE => routes::answer(Host(self.hosts[0].1), &request),
            _ => self.list_sockets(&request),
        };
        self.base.wake(id, READABLE);
        answer.map(|answer| self.netlink(id).reply(&request, answer)).is_some()
    }

    pub fn socket(&mut self, id: Id) -> Result<&mut Socket, Error> {
        Ok(match self.family(id)? {
            Family::Tcp => &mut self.tcp.get_mut(id).endpoint.socket,
            Family::Udp => &mut self.udp.get_mut(id).endpoint.socket,
            Family::Unix => &mut self.unix.get_mut(id).socket,
            Family::Netlink => &mut self.netlink(id).socket,
        })
    }

    pub fn listen(&mut self, id: Id, backlog: c_int, caller: Identity) -> Result<(), Error> {
        match self.family(id)? {
            Family::Tcp => self.tcp.listen(id, backlog),
            Family::Udp | Family::Netlink => Err(EOPNOTSUPP),
            Family::Unix => self.unix.listen(id, backlog, caller),
        }
    }

    /// Returns the next connection of a listener as a new object, with the address of its peer.
    pub fn accept(&mut self, id: Id, flags: c_int, waits: bool, user: u32) -> Result<(Id, Vec<u8>), Error> {
        let family = self.family(id)?;
        let accepted = match family {
            Family::Tcp => self.tcp.accept(id)?,
            Family::Udp | Family::Netlink => return Err(EOPNOTSUPP),
            Family::Unix => self.unix.accept(id, waits, &mut self.base)?,
        };
        self.add(accepted, Kind::Socket(family), libc::O_RDWR | flags);
        self.socket(accepted)?.user = user;
        let peer = match self.endpoint(accepted)? {
            Some(endpoint) => address::write(endpoint.domain(), endpoint.peer.expect("a connection has a peer")),
            None => self.unix.peer_address(accepted)?,
        };
        Ok((accepted, peer))
    }

    /// Makes one attempt to send. For a Unix socket, `place` is where the address of the message leads.
    pub fn send(
        &mut self,
        id: Id,
        message: &mut Outgoing<'_>,
        place: Option<Result<Place, Error>>,
    ) -> Result<usize, Error> {
        let result = match self.family(id)? {
            Family::Tcp => self.tcp.change(id, &mut self.base, |tcp, base| tcp.send(message, base)),
            Family::Udp => self.udp.send(id, message, &mut self.base),
            Family::Netlink => unreachable!("a request goes to `ask_netlink`"),
            Family::Unix => {
                // A stream sends nothing without a byte.
                let before = self.unix.in_flight;
                let len = self.unix.send(id, message, place, &mut self.base);
                if self.unix.in_flight > before {
                    message.enclosures.objects.iter().for_each(|object| self.hold(*object));
                }
                len
            }
        };
        if result == Err(EAGAIN) || (result.is_ok() && message.bytes.left() > 0) {
            self.await_room(id);
        }
        result
    }

    /// Makes one attempt to receive.
    pub fn receive(&mut self, id: Id, message: &mut Incoming<'_>) -> Result<Received, Error> {
        match self.family(id)? {
            Family::Tcp => {
                Ok(Received { len: self.tcp.get_mut(id).receive(message, &mut self.base)?, ..Received::default() })
            }
            Family::Udp => self.udp.get_mut(id).receive(message),
            Family::Netlink => self.netlink(id).receive(message),
            Family::Unix => self
                .unix
                .receive(id, message, &mut self.base)
                .inspect(|received| received.objects.iter().for_each(|object| self.hold(*object))),
        }
    }

    pub fn shut_down(&mut self, id: Id, how: Shut) -> Result<(), Error> {
        match self.family(id)? {
            Family::Netlink => Err(EOPNOTSUPP),
            Family::Tcp => self.tcp.shut_down(id, how, &mut self.base),
            Family::Unix => {
                self.unix.shut_down(id, how, &mut self.base);
                Ok(())
            }
            Family::Udp => {
                // Linux shuts an unconnected socket down too, and then reports an error.
                let endpoint = &mut self.udp.get_mut(id).endpoint;
                endpoint.socket.shut.add(how);
                self.base.wake(id, ANY);
                endpoint.peer.map(drop).ok_or(ENOTCONN)
            }
        }
    }

    pub fn own_address(&mut self, id: Id) -> Result<Vec<u8>, Error> {
        Ok(match self.endpoint(id)? {
            Some(endpoint) => address::write(endpoint.domain(), endpoint.local),
            None => self.netlink.get(&id).map_or_else(|| self.unix.get(id).own_address(), Netlink::own_address),
        })
    }

    pub fn peer_address(&mut self, id: Id) -> Result<Vec<u8>, Error> {
        if self.family(id)? == Family::Netlink {
            return Ok(Netlink::peer_address());
        }
        let is_open =
            self.family(id)? != Family::Tcp || !matches!(self.tcp.get(id).state, State::Closed | State::SynSent);
        let Some(endpoint) = self.endpoint(id)? else { return self.unix.peer_address(id) };
        let peer = endpoint.peer.filter(|peer| is_open && peer.port() != 0).ok_or(ENOTCONN)?;
        Ok(address::write(endpoint.domain(), peer))
    }

    /// The bytes that wait for the program, and those that wait for the peer.
    pub fn queues(&self, id: Id) -> Result<[Result<usize, Error>; 2], Error> {
        Ok(match self.family(id)? {
            Family::Tcp if self.tcp.get(id).state == State::Listen => [Err(EINVAL); 2],
            Family::Tcp => [Ok(self.tcp.get(id).received.len()), Ok(self.tcp.get(id).queued())],
            Family::Netlink => [Err(ENOTTY); 2],
            Family::Udp => [Ok(self.udp.get(id).next_len()), Ok(0)],
            Family::Unix => [self.unix.get(id).waiting(), Ok(self.unix.get(id).queued())],
        })
    }

    /// Carries out `SIOCOUTQNSD`, which only TCP knows.
    pub fn unsent(&self, id: Id) -> Result<usize, Error> {
        match self.family(id)? {
            Family::Tcp if self.tcp.get(id).state == State::Listen => Err(EINVAL),
            Family::Tcp => Ok(self.tcp.get(id).unsent()),
            Family::Netlink | Family::Udp | Family::Unix => Err(ENOTTY),
        }
    }

    /// Fails unless a socket knows `SIOCATMARK`.
    pub fn check_urgent_mark(&self, id: Id) -> Result<(), Error> {
        matches!(self.family(id)?, Family::Tcp | Family::Unix).then_some(()).ok_or(ENOTTY)
    }

    /// Fails for an option that no kernel has, or that programs only probe.
    fn check_known(&mut self, name: Name) -> Result<(), Error> {
        match ABSENT.iter().find(|(absent, _)| *absent == name) {
            Some((_, feature)) => Err(self.base.lack(feature, ENOPROTOOPT)),
            None if (1..OPTIONS_END).contains(&name.1) => Ok(()),
            None => Err(ENOPROTOOPT),
        }
    }

    /// Fails as `getsockopt` does, if a socket has no options of this level.
    pub fn check_level(&mut self, id: Id, level: c_int) -> Result<(), Error> {
        match &self.socket(id)?.options {
            options if options.has_level(level) => Ok(()),
            options => Err(if options.domain == AF_INET6 { ENOPROTOOPT } else { EOPNOTSUPP }),
        }
    }

    /// Returns the value of an option, or none if it is not simulated.
    pub fn option(&mut self, id: Id, name: Name) -> Result<Option<Vec<u8>>, Error> {
        let family = self.family(id)?;
        let number: i32 = match (name, family) {
            ((SOL_SOCKET, libc::SO_PROTOCOL), Family::Netlink) => self.netlink(id).protocol,
            ((SOL_SOCKET, libc::SO_ERROR), _) => self.socket(id)?.error.take().map_or(0, Error::number),
            ((SOL_SOCKET, libc::SO_ACCEPTCONN), Family::Tcp) => (self.tcp.get(id).state == State::Listen).into(),
            ((SOL_SOCKET, libc::SO_ACCEPTCONN), Family::Udp | Family::Netlink) => 0,
            ((SOL_SOCKET, libc::SO_ACCEPTCONN), Family::Unix) => self.unix.get(id).listens().into(),
            ((SOL_SOCKET, libc::SO_PEERCRED), _) => {
                let known = (family == Family::Unix).then(|| self.unix.get(id).peer_identity).flatten();
                let ids = known.unwrap_or([0, u32::MAX, u32::MAX]);
                return Ok(Some(ids.map(u32::to_ne_bytes).concat()));
            }
            ((libc::IPPROTO_TCP, libc::TCP_INFO), _) => return Ok(Some(tcp_info(self.tcp.get(id).state as u8))),
            ((IPPROTO_IP, libc::IP_MULTICAST_IF), Family::Udp) => {
                i32::from_ne_bytes(self.udp.get(id).interface.octets())
            }
            ((IPPROTO_IP, libc::IP_MULTICAST_IF), _) => 0,
            (SEGMENT_MAX, _) => self.tcp.get(id).segment_len(),
            (WINDOW_MAX, _) => self.tcp.get(id).window_max(),
            ((IPPROTO_IP, libc::IP_MTU) | V6_MTU, _) => {
                let peer: SocketAddr = self.endpoint(id)?.and_then(|it| it.peer).ok_or(ENOTCONN)?;
                Host(self.hosts[0].1).mtu(peer.ip()) as i32
            }
            (SEND_BUFFER_FORCED | RECEIVE_BUFFER_FORCED, _)
            | ((IPPROTO_IP, libc::IP_ADD_MEMBERSHIP | libc::IP_DROP_MEMBERSHIP), _)
            | ((IPPROTO_IPV6, libc::IPV6_ADD_MEMBERSHIP | libc::IPV6_DROP_MEMBERSHIP), _) => return Err(ENOPROTOOPT),
            _ if let Some(value) = self.socket(id)?.options.get(name) => return Ok(Some(value)),
            _ => return self.check_known(name).and(Ok(None)),
        };
        Ok(Some(number.to_ne_bytes().into()))
    }

    /// Sets an option. Returns false if it is not simulated.
    pub fn set_option(
        &mut self,
        id: Id,
        name: Name,
        value: Result<Vec<u8>, Error>,
        caller: &Credentials,
    ) -> Result<bool, Error> {
        let (family, options) = (self.family(id)?, &self.socket(id)?.options);
        if !options.has_level(name.0) {
            return Err(if family == Family::Unix { EOPNOTSUPP } else { ENOPROTOOPT });
        }
        let value = &value?;
        if matches!(name.0, SOL_SOCKET | libc::IPPROTO_TCP | libc::IPPROTO_UDP) && ![DEVICE, CONGESTION].contains(&name)
        {
            number_at(value, 0)?;
        }
        if name == V6_ONLY && self.endpoint(id)?.is_some_and(|endpoint| endpoint.has_port) {
            return Err(EINVAL);
        }
        if name == WINDOW_MAX && number_at(value, 0)? == 0 && self.tcp.get(id).state != State::Closed {
            return Err(EINVAL);
        }
        let options = &mut self.socket(id)?.options;
        if (caller.can(Capability::NetAdmin) && options.force(name, value)?) || options.set(name, value)? {
            if family == Family::Tcp {
                self.tcp.change(id, &mut self.base, Tcp::adjust);
                if name == LOW_WATER && (self.tcp.get(id).is_readable() || self.tcp.get(id).is_finished) {
                    self.base.wake(id, READABLE);
                }
            }
            let is_for_errors = family == Family::Udp && [RECEIVE_ERRORS, V6_RECEIVE_ERRORS].contains(&name);
            if is_for_errors && !self.socket(id)?.options.is_on(name) {
                self.udp.get_mut(id).forget_errors();
            }
            return Ok(true);
        }
        self.check_known(name)?;
        let (group, is_local, joins): (IpAddr, bool, bool) = match name {
            (SOL_SOCKET, libc::SO_TYPE | libc::SO_DOMAIN | libc::SO_PROTOCOL | libc::SO_ERROR)
            | (SOL_SOCKET, libc::SO_ACCEPTCONN | libc::SO_SNDLOWAT | libc::SO_PEERCRED)
            | (IPPROTO_IP, libc::IP_MTU)
            | (libc::IPPROTO_TCP, libc::TCP_INFO) => return Err(ENOPROTOOPT),
            (IPPROTO_IP, libc::IP_MULTICAST_IF) if family == Family::Udp => {
                self.udp.get_mut(id).interface = self.interface(value, value.len() >= 8)?;
                return Ok(true);
            }
            (IPPROTO_IP, libc::IP_MULTICAST_IF) => return Err(EINVAL),
            (IPPROTO_IP, change @ (libc::IP_ADD_MEMBERSHIP | libc::IP_DROP_MEMBERSHIP)) => (
                address::v4_at(value, 0)?.into(),
                self.interface(value, true)?.is_loopback(),
                change == libc::IP_ADD_MEMBERSHIP,
            ),
            (IPPROTO_IPV6, change @ (libc::IPV6_ADD_MEMBERSHIP | libc::IPV6_DROP_MEMBERSHIP)) => {
                if !(0..=2).contains(&number_at(value, 16)?) {
                    return Err(ENODEV);
                }
                (address::v6_at(value, 0)?.into(), number_at(value, 16)? == 1, change == libc::IPV6_ADD_MEMBERSHIP)
            }
            _ => return Ok(false),
        };
        if family == Family::Tcp {
            return Err(EPROTO);
        }
        self.udp.get_mut(id).change_group((group, is_local), joins).and(Ok(true))
    }

    /// Reads the address of an interface from an `in_addr`, or from an `ip_mreq`.
    fn interface(&self, value: &[u8], is_request: bool) -> Result<std::net::Ipv4Addr, Error> {
        let ip = address::v4_at(value, if is_request { 4 } else { 0 })?;
        match number_at(value, 8).unwrap_or(0) {
            0 if ip.is_unspecified() || Host(self.hosts[0].1).owns(ip.into()) => Ok(ip),
            1 => Ok(std::net::Ipv4Addr::LOCALHOST),
            2 => Ok(self.hosts[0].1),
            _ => Err(if is_request { ENODEV } else { EADDRNOTAVAIL }),
        }
    }
}

/// Returns a `struct tcp_info` with the state. Its statistics are 0.
pub(super) fn tcp_info(state: u8) -> Vec<u8> {
    let mut info = vec![0; TCP_INFO_LEN];
    info[0] = state;
    info
}
