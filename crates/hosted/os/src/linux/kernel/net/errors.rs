//! The entries in the error queue of a UDP socket with `IP_RECVERR` or `IPV6_RECVERR`.

use std::ffi::c_int;
use std::net::{IpAddr, SocketAddr};

use super::address;
use crate::linux::kernel::error::{ECONNREFUSED, EMSGSIZE, Error};
use crate::linux::kernel::options::{self, Name};
use crate::linux::kernel::socket::Control;

/// The reason for which a datagram has not arrived.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    /// ICMP has told that its port has no socket.
    Refused,
    /// It was too long for this MTU, and has not left.
    TooLong(u32),
}

/// The option that asks for the errors of datagrams to this address.
pub fn option(to: IpAddr) -> Name {
    if to.is_ipv4() { options::RECEIVE_ERRORS } else { options::V6_RECEIVE_ERRORS }
}

/// The bytes of a datagram that fit into the answer of ICMP, which has at most 576 or 1,280 bytes.
pub fn quote(to: IpAddr, bytes: &[u8]) -> Vec<u8> {
    bytes[..bytes.len().min(if to.is_ipv4() { 520 } else { 1_184 })].into()
}

impl Cause {
    pub fn error(self) -> Error {
        if self == Cause::Refused { ECONNREFUSED } else { EMSGSIZE }
    }

    /// Returns a `sock_extended_err`, followed by the address of the host that has reported the error.
    pub fn control(self, domain: c_int, to: IpAddr) -> Control {
        let mut reporter = address::write(domain, SocketAddr::new(to, 0));
        // The origin, and the type and the code of "port unreachable".
        let (kind, mtu) = match self {
            Cause::Refused if to.is_ipv4() => ([libc::SO_EE_ORIGIN_ICMP, 3, 3, 0], 0),
            Cause::Refused => ([libc::SO_EE_ORIGIN_ICMP6, 1, 4, 0], 0),
            Cause::TooLong(mtu) => {
                reporter.fill(0);
                ([libc::SO_EE_ORIGIN_LOCAL, 0, 0, 0], mtu)
            }
        };
        let bytes = [&self.error().number().to_ne_bytes()[..], &kind, &mtu.to_ne_bytes(), &[0; 4], &reporter].concat();
        let (level, kind) = option(address::wildcard(domain));
        Control { level, kind, bytes }
    }
}
