//! Sockets: their creation, addresses, connections and options.

use std::ffi::c_int;

use libc::{AF_INET, AF_INET6, AF_UNIX, O_CLOEXEC, O_NONBLOCK, SOCK_DGRAM, SOCK_SEQPACKET, SOCK_STREAM};

use super::descriptors::{check_flags, describe_pair};
use super::folders;
use super::memory::Pointer;
use super::waiting::{Patience, holding, object};
use crate::linux::kernel::Kernel;
use crate::linux::kernel::base::Id;
use crate::linux::kernel::error::{
    EAFNOSUPPORT, EAGAIN, EALREADY, ECONNABORTED, EINPROGRESS, EINVAL, EOPNOTSUPP, EPERM, EPROTONOSUPPORT,
    ESOCKTNOSUPPORT, Error,
};
use crate::linux::kernel::machine::Family;
use crate::linux::kernel::net::address::{family, read_any};
use crate::linux::kernel::net::tcp::Told;
use crate::linux::kernel::options::number_at;
use crate::linux::kernel::socket::Shut;
use crate::linux::kernel::unix::{self, Address, Place};
use crate::linux::kernel::unsupported::Limit;
use crate::linux::node::{lack, with};
use crate::message::Output;

/// The size of `sockaddr_storage`.
const ADDRESS_LEN_MAX: usize = 128;

/// No option that is simulated has a longer value.
const OPTION_LEN_MAX: usize = 256;

pub fn read_address(address: Pointer, len: c_int) -> Result<Vec<u8>, Error> {
    address.bytes(usize::try_from(len).ok().filter(|len| *len <= ADDRESS_LEN_MAX).ok_or(EINVAL)?)
}

/// Writes as much of an address as fits, and its full length.
pub fn write_address(address: &[u8], out: Pointer, len: Pointer) -> Result<(), Error> {
    let room = usize::try_from(len.read::<c_int>()?).or(Err(EINVAL))?;
    out.write_bytes(&address[..address.len().min(room)]).and(len.write(address.len() as c_int))
}

/// Checks the arguments of `socket`. Returns the kind, and the flags that were part of it.
fn check_kind(domain: c_int, kind: c_int, protocol: c_int) -> Result<(c_int, c_int), Error> {
    let (flags, kind) = (check_flags(kind & !0xf, O_CLOEXEC | O_NONBLOCK)?, kind & 0xf);
    let lacks = |error| Err(lack(&socket_name(domain, kind, protocol), error));
    let kind = match (domain, kind, protocol) {
        (..=-1 | 46.., ..) => return Err(EAFNOSUPPORT),
        (_, 11.., _) | (AF_INET | AF_INET6, _, ..=-1 | 263..) => return Err(EINVAL),
        (AF_UNIX, SOCK_STREAM | SOCK_DGRAM | SOCK_SEQPACKET, 0 | AF_UNIX) => kind,
        (AF_UNIX, libc::SOCK_RAW, 0 | AF_UNIX) => SOCK_DGRAM,
        (AF_UNIX, _, 0 | AF_UNIX) => return Err(ESOCKTNOSUPPORT),
        (AF_INET | AF_INET6, SOCK_STREAM, 0 | libc::IPPROTO_TCP)
        | (AF_INET | AF_INET6, SOCK_DGRAM, 0 | libc::IPPROTO_UDP) => kind,
        (AF_INET | AF_INET6, libc::SOCK_RAW, 0) => return Err(EPROTONOSUPPORT),
        (AF_INET | AF_INET6, libc::SOCK_RAW, _) | (libc::AF_PACKET, ..) => return Err(lack("SOCK_RAW", EPERM)),
        (AF_UNIX, ..) => return Err(EPROTONOSUPPORT),
        (AF_INET | AF_INET6, SOCK_STREAM | SOCK_DGRAM, _) => return lacks(EPROTONOSUPPORT),
        (AF_INET | AF_INET6, ..) => return lacks(ESOCKTNOSUPPORT),
        (libc::AF_NETLINK, libc::SOCK_RAW | SOCK_DGRAM, libc::NETLINK_ROUTE | libc::NETLINK_SOCK_DIAG) => kind,
        (libc::AF_NETLINK, ..) => return lacks(EPROTONOSUPPORT),
        _ => return lacks(EAFNOSUPPORT),
    };
    Ok((kind, flags))
}

/// Names a kind of socket for a report.
fn socket_name(domain: c_int, kind: c_int, protocol: c_int) -> String {
    let name = match (domain, protocol) {
        (AF_INET | AF_INET6, libc::IPPROTO_MPTCP) => "Multipath TCP",
        (AF_INET | AF_INET6, libc::IPPROTO_SCTP) => "SCTP",
        (AF_INET | AF_INET6, libc::IPPROTO_ICMP | libc::IPPROTO_ICMPV6) => "ICMP",
        (AF_INET | AF_INET6, _) => return format!("IP sockets of type {kind} and protocol {protocol}"),
        (libc::AF_NETLINK, libc::NETLINK_AUDIT) => "netlink audit",
        (libc::AF_NETLINK, _) => return format!("netlink sockets of protocol {protocol}"),
        (libc::AF_ALG, _) => "AF_ALG",
        (libc::AF_VSOCK, _) => "AF_VSOCK",
        _ => return format!("sockets of address family {domain}"),
    };
    format!("{name} sockets")
}

pub fn open(domain: c_int, kind: c_int, protocol: c_int) -> Result<c_int, Error> {
    let (kind, flags) = check_kind(domain, kind, protocol)?;
    with(|kernel| {
        let user = kernel.process.credentials.user.files;
        let object = kernel.machine.open_socket([domain, kind, protocol], flags & O_NONBLOCK, user);
        kernel.describe(object, flags, 0)
    })
}

pub fn open_pair(domain: c_int, kind: c_int, protocol: c_int, out: Pointer) -> Result<(), Error> {
    check_flags(kind & !0xf, O_CLOEXEC | O_NONBLOCK)?;
    // Linux reserves the descriptors first.
    let first = with(|kernel| kernel.free_descriptor(0))?;
    out.write([first, with(|kernel| kernel.free_descriptor(first + 1))?])?;
    let (kind, flags) = check_kind(domain, kind, protocol)?;
    if domain != AF_UNIX {
        return Err(EOPNOTSUPP);
    }
    with(|kernel| {
        let user = kernel.process.credentials.user.files;
        let pair = [(); 2].map(|()| kernel.machine.open_socket([domain, kind, protocol], flags & O_NONBLOCK, user));
        kernel.machine.unix.pair((pair[0], kernel.process.identity()), (pair[1], kernel.process.identity()));
        describe_pair(kernel, pair, flags, out)
    })
}

/// Returns the place to which the address of a Unix socket leads.
pub fn find(socket: Id, address: &[u8]) -> Result<Place, Error> {
    Ok(match Address::read(address)? {
        Address::Abstract(name) => {
            Place::Abstract(with(|kernel| kernel.machine.unix.get(socket).socket.options.kind), name.into())
        }
        Address::Path(path) => Place::File(folders::find_socket(path)?),
    })
}

/// The port 0 is any port for `bind`, and the kernel as a peer. No group ever has news, because no interface changes.
fn netlink_port(address: &[u8]) -> Result<u32, Error> {
    if address.len() < 12 || family(address)? != libc::AF_NETLINK {
        return Err(EINVAL);
    }
    Ok(number_at(address, 4)? as u32)
}

pub fn bind(descriptor: c_int, address: Pointer, len: c_int) -> Result<(), Error> {
    holding(descriptor, |socket| {
        let family = with(|kernel| kernel.machine.family(socket))?;
        let given = read_address(address, len)?;
        match family {
            Family::Tcp => with(|kernel| kernel.machine.tcp.bind(socket, &given)),
            Family::Udp => with(|kernel| kernel.machine.udp.bind(socket, &given).map(|()| announce(socket, kernel))),
            Family::Netlink => {
                netlink_port(&given).map(|port| with(|kernel| kernel.machine.bind_netlink(socket, port)))
            }
            Family::Unix if given == unix::FAMILY => with(|kernel| kernel.machine.unix.bind_anywhere(socket)),
            Family::Unix => {
                let address = Address::read(&given)?;
                let is_bound = with(|kernel| kernel.machine.unix.get(socket).is_bound());
                let place = match address {
                    Address::Abstract(_) => find(socket, &given)?,
                    Address::Path(path) => Place::File(folders::create_socket(path, is_bound)?),
                };
                with(|kernel| kernel.machine.unix.bind(socket, place, &address))
            }
        }
    })
}

pub fn listen(descriptor: c_int, backlog: c_int) -> Result<(), Error> {
    with(|kernel| {
        let socket = object(kernel, descriptor)?;
        let backlog = kernel.limit_backlog(backlog);
        kernel.machine.listen(socket, backlog, kernel.process.identity()).map(|()| announce(socket, kernel))
    })
}

/// Tells the engine of a port that the program has opened.
fn announce(socket: Id, kernel: &mut Kernel) {
    if let Some(mut address) = kernel.machine.own_address(socket).ok().and_then(|own| read_any(&own)) {
        let is_tcp = kernel.machine.family(socket) == Ok(Family::Tcp);
        if is_tcp && kernel.machine.tcp.exposes_loopback && address.ip().to_canonical().is_loopback() {
            address.set_ip(std::net::Ipv4Addr::UNSPECIFIED.into());
        }
        kernel.output(Output::Listening { address, is_tcp });
    }
}

pub fn connect(descriptor: c_int, address: Pointer, len: c_int) -> Result<(), Error> {
    holding(descriptor, |socket| {
        let given = read_address(address, len)?;
        let patience = with(|kernel| Patience::of(kernel, socket, 0, true));
        match with(|kernel| kernel.machine.family(socket))? {
            Family::Udp => with(|kernel| kernel.machine.udp.connect(socket, &given)),
            Family::Netlink if netlink_port(&given)? == 0 => Ok(()),
            Family::Netlink => Err(Limit::NetlinkRequest.into()),
            Family::Unix => {
                let kind = with(|kernel| kernel.machine.unix.get(socket).socket.options.kind);
                let disconnects = kind == SOCK_DGRAM && family(&given)? == libc::AF_UNSPEC;
                let place = (!disconnects).then(|| find(socket, &given)).transpose()?;
                patience.retry(|kernel| {
                    kernel.machine.unix.connect(
                        socket,
                        place.as_ref(),
                        kernel.process.identity(),
                        &mut kernel.machine.base,
                    )
                })
            }
            Family::Tcp => {
                let mut first = None;
                let result = patience.retry(|kernel| {
                    // Another thread has shut the socket down.
                    if first.is_some() && kernel.machine.tcp.get(socket).told == Told::Unconnected {
                        return kernel.machine.socket(socket)?.take_error().and(Err(ECONNABORTED));
                    }
                    match kernel.machine.tcp.connect(socket, &given, &mut kernel.machine.base) {
                        Err(error @ (EINPROGRESS | EALREADY)) => {
                            first.get_or_insert(error);
                            kernel.machine.await_room(socket);
                            // Over loopback the answer arrives before the thread waits.
                            kernel.settle();
                            let has_answer =
                                patience.waits && kernel.machine.readiness(socket) & libc::EPOLLOUT as u32 != 0;
                            match has_answer {
                                true => kernel.machine.tcp.connect(socket, &given, &mut kernel.machine.base),
                                false => Err(EAGAIN),
                            }
                        }
                        result => result,
                    }
                });
                result.map_err(|error| if error == EAGAIN { first.unwrap_or(Error::Restart) } else { error })
            }
        }
    })
}

pub fn accept(descriptor: c_int, address: Pointer, len: Pointer, flags: c_int) -> Result<c_int, Error> {
    holding(descriptor, |listener| {
        check_flags(flags, O_CLOEXEC | O_NONBLOCK)?;
        let patience = with(|kernel| Patience::of(kernel, listener, 0, false));
        patience.retry(|kernel| {
            // Without a free descriptor, the connection stays in the queue.
            kernel.free_descriptor(0)?;
            let user = kernel.process.credentials.user.files;
            let (accepted, peer) = kernel.machine.accept(listener, flags & O_NONBLOCK, patience.waits, user)?;
            if !address.is_null() {
                write_address(&peer, address, len).inspect_err(|_| kernel.machine.release(accepted))?;
            }
            kernel.process.has_accepted = true;
            kernel.describe(accepted, flags, 0)
        })
    })
}

pub fn own_address(descriptor: c_int, out: Pointer, len: Pointer) -> Result<(), Error> {
    let address = with(|kernel| object(kernel, descriptor).and_then(|socket| kernel.machine.own_address(socket)))?;
    write_address(&address, out, len)
}

pub fn peer_address(descriptor: c_int, out: Pointer, len: Pointer) -> Result<(), Error> {
    let address = with(|kernel| object(kernel, descriptor).and_then(|socket| kernel.machine.peer_address(socket)))?;
    write_address(&address, out, len)
}

pub fn shut_down(descriptor: c_int, how: c_int) -> Result<(), Error> {
    with(|kernel| {
        let socket = object(kernel, descriptor)?;
        kernel.machine.family(socket)?;
        if !(libc::SHUT_RD..=libc::SHUT_RDWR).contains(&how) {
            return Err(EINVAL);
        }
        kernel.machine.shut_down(socket, Shut { reads: how != libc::SHUT_WR, writes: how != libc::SHUT_RD })
    })
}

pub fn option(descriptor: c_int, level: c_int, name: c_int, out: Pointer, len: Pointer) -> Result<(), Error> {
    with(|kernel| {
        let socket = object(kernel, descriptor)?;
        kernel.machine.check_level(socket, level)?;
        // IPv6 reads the length without a sign.
        let room = len.read::<c_int>()?;
        let room = usize::try_from(room).or(if level == libc::IPPROTO_IPV6 { Ok(usize::MAX) } else { Err(EINVAL) })?;
        let value = kernel.machine.option(socket, (level, name))?.ok_or(Limit::SocketOption)?;
        // The numbers of IPv4 come as one byte, if there is no room for more.
        let is_number = level == libc::IPPROTO_IP && name != libc::IP_MULTICAST_IF;
        let is_byte = is_number && (1..4).contains(&room) && matches!(value[..], [_, 0, 0, 0]);
        let value = &value[..if is_byte { 1 } else { value.len().min(room) }];
        out.write_bytes(value).and(len.write(value.len() as c_int))
    })
}

pub fn set_option(descriptor: c_int, level: c_int, name: c_int, value: Pointer, len: c_int) -> Result<(), Error> {
    with(|kernel| {
        let socket = object(kernel, descriptor)?;
        kernel.machine.family(socket)?;
        let len = usize::try_from(len).or(Err(EINVAL))?.min(OPTION_LEN_MAX);
        let value = if value.is_null() && level == libc::IPPROTO_IPV6 { Ok(vec![0; len]) } else { value.bytes(len) };
        let is_simulated = kernel.machine.set_option(socket, (level, name), value, &kernel.process.credentials)?;
        if is_simulated { Ok(()) } else { Err(Limit::SocketOption.into()) }
    })
}
