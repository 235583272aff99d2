//! Sockets.

use std::collections::VecDeque;
use std::ffi::c_int;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddrV4};

use libc::{msghdr, sockaddr, sockaddr_in, sockaddr_in6, socklen_t};

use super::descriptors::{self, blocking};
use super::{buffer, parts, scatter, vectors};
use crate::linux::kernel::object::{Kind, Udp};
use crate::linux::kernel::sockets::{Received, UNBOUND};
use crate::linux::kernel::stream::State;
use crate::linux::kernel::threads::Wait;
use crate::linux::kernel::{Errno, Kernel};
use crate::linux::process::{refuse, wait, with};

/// Reads an address of the program. The simulated network has version 4, so only mapped addresses of version 6 can be reached.
///
/// # Safety
/// The pointer must lead to `len` bytes.
pub unsafe fn address(start: usize, len: usize) -> Result<SocketAddrV4, Errno> {
    let address = start as *const sockaddr;
    if address.is_null() || len < size_of::<sockaddr_in>() {
        return Err(libc::EINVAL);
    }
    // SAFETY: the caller vouches for the pointer, and the family decides about the type.
    unsafe {
        match c_int::from((*address).sa_family) {
            libc::AF_INET => {
                let address = address.cast::<sockaddr_in>().read_unaligned();
                let ip = Ipv4Addr::from(u32::from_be(address.sin_addr.s_addr));
                Ok(SocketAddrV4::new(ip, u16::from_be(address.sin_port)))
            }
            libc::AF_INET6 if len >= size_of::<sockaddr_in6>() => {
                let address = address.cast::<sockaddr_in6>().read_unaligned();
                let ip = match Ipv6Addr::from(address.sin6_addr.s6_addr) {
                    Ipv6Addr::UNSPECIFIED => Ipv4Addr::UNSPECIFIED,
                    Ipv6Addr::LOCALHOST => Ipv4Addr::LOCALHOST,
                    ip => ip.to_ipv4_mapped().ok_or(libc::ENETUNREACH)?,
                };
                Ok(SocketAddrV4::new(ip, u16::from_be(address.sin6_port)))
            }
            _ => Err(libc::EAFNOSUPPORT),
        }
    }
}

/// Reads the address of a datagram. None for a socket with a fixed peer.
///
/// # Safety
/// As for [`address`].
pub unsafe fn receiver(start: usize, len: usize) -> Result<Option<SocketAddrV4>, Errno> {
    // SAFETY: the caller vouches for the pointer.
    if start == 0 { Ok(None) } else { unsafe { address(start, len) }.map(Some) }
}

/// The space of the program for an address, or null.
#[derive(Clone, Copy)]
pub struct Space {
    address: *mut sockaddr,
    len: *mut socklen_t,
}

impl Space {
    /// # Safety
    /// The pointers must be null, or lead to `*len` bytes and to `len`.
    pub unsafe fn at(address: usize, len: usize) -> Space {
        Space { address: address as *mut sockaddr, len: len as *mut socklen_t }
    }

    /// Writes an address. Too little space shortens it.
    fn write(self, from: SocketAddrV4, is_v6: bool) {
        if self.address.is_null() || self.len.is_null() {
            return;
        }
        let port = from.port().to_be();
        let copy = |source: *const u8, size: usize| {
            // SAFETY: `at` has promised the space, and the source has `size` bytes.
            unsafe {
                source.copy_to_nonoverlapping(self.address.cast(), size.min(*self.len as usize));
                *self.len = size as socklen_t;
            }
        };
        if is_v6 {
            let ip = match *from.ip() {
                Ipv4Addr::UNSPECIFIED => Ipv6Addr::UNSPECIFIED,
                Ipv4Addr::LOCALHOST => Ipv6Addr::LOCALHOST,
                ip => ip.to_ipv6_mapped(),
            };
            let sin6_addr = libc::in6_addr { s6_addr: ip.octets() };
            let sin6_family = libc::AF_INET6 as u16;
            let full = sockaddr_in6 { sin6_family, sin6_port: port, sin6_flowinfo: 0, sin6_addr, sin6_scope_id: 0 };
            copy((&raw const full).cast(), size_of_val(&full));
        } else {
            let sin_addr = libc::in_addr { s_addr: u32::from(*from.ip()).to_be() };
            let full = sockaddr_in { sin_family: libc::AF_INET as u16, sin_port: port, sin_addr, sin_zero: [0; 8] };
            copy((&raw const full).cast(), size_of_val(&full));
        }
    }
}

pub fn socket(domain: c_int, kind: c_int) -> Result<usize, Errno> {
    let is_blocking = kind & libc::SOCK_NONBLOCK == 0;
    let is_v6 = domain == libc::AF_INET6;
    let kind = match (domain, kind & 0xf) {
        (libc::AF_INET | libc::AF_INET6, libc::SOCK_STREAM) => Kind::Unconnected { local: UNBOUND, is_v6 },
        (libc::AF_INET | libc::AF_INET6, libc::SOCK_DGRAM) => {
            Kind::Udp(Udp { local: UNBOUND, is_v6, peer: None, received: VecDeque::new() })
        }
        (libc::AF_UNIX, _) => refuse(&format!("socket(AF_UNIX, {kind:#x})"), "use TCP on 127.0.0.1, or `socketpair`"),
        _ => return Err(libc::EAFNOSUPPORT),
    };
    Ok(with(|kernel| kernel.open(kind, is_blocking)) as usize)
}

pub fn bind(socket: c_int, address: Result<SocketAddrV4, Errno>) -> Result<(), Errno> {
    with(|kernel| kernel.bind(socket, address?))
}

pub fn listen(socket: c_int) -> Result<(), Errno> {
    with(|kernel| kernel.listen(socket))
}

pub fn connect(socket: c_int, address: Result<SocketAddrV4, Errno>) -> Result<(), Errno> {
    let started = with(|kernel| kernel.connect(socket, address?));
    match (started, with(|kernel| kernel.descriptor(socket))) {
        (Err(libc::EINPROGRESS), Ok(found)) if found.is_blocking => await_connection(socket, found.object),
        (started, _) => started,
    }
}

fn await_connection(socket: c_int, object: usize) -> Result<(), Errno> {
    loop {
        let state = with(|kernel| match kernel.kind(socket) {
            Ok(Kind::Stream(stream)) if stream.state == State::Connecting => None,
            Ok(Kind::Stream(stream)) => Some(stream.take_error()),
            _ => Some(libc::EBADF),
        });
        match state {
            None => wait(Wait::Object(object), None),
            Some(0) => return Ok(()),
            Some(error) => return Err(error),
        };
    }
}

pub fn accept(socket: c_int, space: Space, flags: c_int) -> Result<usize, Errno> {
    let is_blocking = flags & libc::SOCK_NONBLOCK == 0;
    let (accepted, peer, is_v6) = blocking(socket, libc::SO_RCVTIMEO, |kernel| kernel.accept(socket, is_blocking))?;
    space.write(peer, is_v6);
    Ok(accepted as usize)
}

pub fn own_address(socket: c_int, space: Space) -> Result<(), Errno> {
    let (own, is_v6) = with(|kernel| kernel.own_address(socket))?;
    space.write(own, is_v6);
    Ok(())
}

pub fn peer_address(socket: c_int, space: Space) -> Result<(), Errno> {
    let (peer, is_v6) = with(|kernel| kernel.peer_address(socket))?;
    space.write(peer, is_v6);
    Ok(())
}

/// Reads an option of a socket.
///
/// # Safety
/// `value` must lead to `*len` bytes.
pub unsafe fn option(socket: c_int, level: c_int, name: c_int, value: usize, len: *mut socklen_t) -> Result<(), Errno> {
    // SAFETY: the caller vouches for the pointers.
    let into = unsafe { buffer(value, *len as usize) };
    with(|kernel| {
        let object = kernel.descriptor(socket)?.object;
        let number = match (level, name, kernel.kind(socket)?) {
            (libc::SOL_SOCKET, libc::SO_ERROR, Kind::Stream(stream)) => Some(stream.take_error()),
            (libc::SOL_SOCKET, libc::SO_TYPE, Kind::Udp(_)) => Some(libc::SOCK_DGRAM),
            (libc::SOL_SOCKET, libc::SO_TYPE, _) => Some(libc::SOCK_STREAM),
            (libc::SOL_SOCKET, libc::SO_ACCEPTCONN, kind) => Some(matches!(kind, Kind::Listener { .. }).into()),
            _ => None,
        };
        let number = number.map(c_int::to_ne_bytes);
        let value = number.as_ref().map(|bytes| &bytes[..]).or_else(|| kernel.object(object).option(level, name));
        into.fill(0);
        value.into_iter().flatten().zip(into).for_each(|(byte, into)| *into = *byte);
        Ok(())
    })
}

pub fn set_option(socket: c_int, level: c_int, name: c_int, value: &[u8]) -> Result<(), Errno> {
    with(|kernel| kernel.set_option(socket, level, name, value))
}

pub fn shut_down(socket: c_int, how: c_int) -> Result<(), Errno> {
    with(|kernel| kernel.shut_down(socket, how != libc::SHUT_WR, how != libc::SHUT_RD))
}

pub fn send(
    socket: c_int,
    parts: &[&[u8]],
    flags: c_int,
    to: Result<Option<SocketAddrV4>, Errno>,
) -> Result<usize, Errno> {
    let to = to?;
    if flags & libc::MSG_DONTWAIT != 0 {
        return with(|kernel| kernel.send(socket, parts, to));
    }
    descriptors::send(socket, parts, to)
}

/// # Safety
/// The message must be valid.
pub unsafe fn send_message(socket: c_int, message: &msghdr, flags: c_int) -> Result<usize, Errno> {
    // SAFETY: the caller vouches for the message.
    unsafe {
        let to = receiver(message.msg_name as usize, message.msg_namelen as usize);
        send(socket, &parts(vectors(message.msg_iov as usize, message.msg_iovlen)), flags, to)
    }
}

fn receive_any(socket: c_int, into: &mut [u8], flags: c_int) -> Result<Received, Errno> {
    let is_peek = flags & libc::MSG_PEEK != 0;
    let operation = |into: &mut [u8]| {
        let operation = |kernel: &mut Kernel| kernel.receive(socket, into, is_peek);
        if flags & libc::MSG_DONTWAIT != 0 { with(operation) } else { blocking(socket, libc::SO_RCVTIMEO, operation) }
    };
    let mut received = operation(into)?;
    while flags & libc::MSG_WAITALL != 0 && !is_peek && received.full_len == received.len && received.len < into.len() {
        match operation(&mut into[received.len..]) {
            Ok(more) if more.len > 0 => {
                (received.len, received.full_len) = (received.len + more.len, received.len + more.len)
            }
            _ => break,
        }
    }
    Ok(received)
}

pub fn receive(socket: c_int, into: &mut [u8], flags: c_int, space: Space) -> Result<usize, Errno> {
    let received = receive_any(socket, into, flags)?;
    write_sender(socket, &received, space);
    Ok(if flags & libc::MSG_TRUNC != 0 { received.full_len } else { received.len })
}

fn write_sender(socket: c_int, received: &Received, space: Space) {
    let is_v6 = with(|kernel| kernel.own_address(socket)).is_ok_and(|(_, is_v6)| is_v6);
    received.from.into_iter().for_each(|from| space.write(from, is_v6));
}

/// # Safety
/// The message must be valid.
pub unsafe fn receive_message(socket: c_int, message: &mut msghdr, flags: c_int) -> Result<usize, Errno> {
    // SAFETY: the caller vouches for the message.
    unsafe {
        let space = Space::at(message.msg_name as usize, &raw mut message.msg_namelen as usize);
        let into = vectors(message.msg_iov as usize, message.msg_iovlen);
        message.msg_controllen = 0;
        message.msg_flags = 0;
        scatter(into, |into| {
            let received = receive_any(socket, into, flags)?;
            write_sender(socket, &received, space);
            if received.full_len > received.len {
                message.msg_flags = libc::MSG_TRUNC;
            }
            Ok(received.len)
        })
    }
}
