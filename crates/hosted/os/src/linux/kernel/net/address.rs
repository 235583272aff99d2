//! Addresses as programs write them, and the routes of a host.
//!
//! Inside of the kernel no address is mapped: `::ffff:127.0.0.1` of a program is `127.0.0.1` here.

use std::ffi::c_int;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use libc::AF_INET;

use crate::linux::kernel::base::Base;
use crate::linux::kernel::error::{EAFNOSUPPORT, EINVAL, ENETUNREACH, Error};
use crate::message::Output;
use crate::packet::{self, Packet, v6_of};

const V4_LEN: usize = 16;
/// Old programs leave out the scope.
const V6_LEN_MIN: usize = 24;

pub fn family(address: &[u8]) -> Result<c_int, Error> {
    address.first_chunk().map(|family| u16::from_ne_bytes(*family).into()).ok_or(EINVAL)
}

/// Reads an address that must belong to this family.
pub fn read(domain: c_int, address: &[u8]) -> Result<SocketAddr, Error> {
    let read = read_as(domain, address)?;
    if family(address)? == domain { Ok(read) } else { Err(EAFNOSUPPORT) }
}

/// Reads an address of this family, whatever it says itself.
pub fn read_as(domain: c_int, address: &[u8]) -> Result<SocketAddr, Error> {
    if address.len() < if domain == AF_INET { V4_LEN } else { V6_LEN_MIN } {
        return Err(EINVAL);
    }
    let ip = if domain == AF_INET { v4_at(address, 4)?.into() } else { v6_at(address, 8)?.to_canonical() };
    Ok(SocketAddr::new(ip, u16::from_be_bytes([address[2], address[3]])))
}

/// Reads an address of IPv4 or IPv6.
pub fn read_any(address: &[u8]) -> Option<SocketAddr> {
    read(AF_INET, address).or_else(|_| read(libc::AF_INET6, address)).ok()
}

pub fn v4_at(bytes: &[u8], at: usize) -> Result<Ipv4Addr, Error> {
    bytes.get(at..).and_then(<[u8]>::first_chunk::<4>).map(|octets| (*octets).into()).ok_or(EINVAL)
}

pub fn v6_at(bytes: &[u8], at: usize) -> Result<Ipv6Addr, Error> {
    bytes.get(at..).and_then(<[u8]>::first_chunk::<16>).map(|octets| (*octets).into()).ok_or(EINVAL)
}

/// Writes an address for a socket of this family.
pub fn write(domain: c_int, address: SocketAddr) -> Vec<u8> {
    let head = [(domain as u16).to_ne_bytes(), address.port().to_be_bytes()];
    match address.ip() {
        IpAddr::V4(ip) if domain == AF_INET => [head.as_flattened(), &ip.octets(), &[0; 8]].concat(),
        ip => [head.as_flattened(), &[0; 4], &mapped(ip).octets(), &[0; 4]].concat(),
    }
}

pub fn mapped(ip: IpAddr) -> Ipv6Addr {
    match ip {
        IpAddr::V4(ip) => ip.to_ipv6_mapped(),
        IpAddr::V6(ip) => ip,
    }
}

pub fn wildcard(domain: c_int) -> IpAddr {
    if domain == AF_INET { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() }
}

/// Whether an address names many hosts.
pub fn is_group(ip: IpAddr) -> bool {
    ip.is_multicast() || packet::is_broadcast(ip)
}

/// A host with the interfaces `lo` and `eth0`, and a default route.
#[derive(Clone, Copy)]
pub struct Host(pub Ipv4Addr);

impl Host {
    pub fn owns(self, ip: IpAddr) -> bool {
        ip.is_loopback() || ip == self.0 || ip == v6_of(self.0)
    }

    /// The number of the interface that leads to an address.
    pub fn interface(ip: IpAddr) -> i32 {
        if ip.is_loopback() { 1 } else { 2 }
    }

    /// The MTU of the path to an address. A packet of IPv4 cannot fill that of `lo`.
    pub fn mtu(self, to: IpAddr) -> u32 {
        if self.owns(to) { 65_535 + u32::from(to.is_ipv6()) } else { 1_500 }
    }

    /// Returns the source and the destination of packets from a socket with this local address.
    pub fn route(self, local: IpAddr, to: IpAddr) -> Result<(IpAddr, IpAddr), Error> {
        // A socket that `connect` has given an address of IPv6 can still send over IPv4.
        let source = Some(local)
            .filter(|local| !local.is_unspecified() && !is_group(*local) && (local.is_ipv4() || to.is_ipv6()));
        let loopback: IpAddr =
            if to.is_ipv4() || local.is_ipv4() { Ipv4Addr::LOCALHOST.into() } else { Ipv6Addr::LOCALHOST.into() };
        // The wildcard means this host.
        let to = if to.is_unspecified() { source.filter(|_| to.is_ipv4()).unwrap_or(loopback) } else { to };
        let from = source.unwrap_or(match to {
            _ if to.is_loopback() => loopback,
            IpAddr::V4(_) => self.0.into(),
            IpAddr::V6(_) => v6_of(self.0).into(),
        });
        if local.is_ipv4() && to.is_ipv6() {
            Err(EAFNOSUPPORT)
        } else if !self.owns(from) {
            Err(ENETUNREACH)
        } else if from.is_loopback() && !self.owns(to) && !is_group(to) {
            Err(EINVAL)
        } else {
            Ok((from, to))
        }
    }

    /// Sends a packet to one host.
    pub fn send(self, packet: Packet, base: &mut Base) {
        let is_local = match &packet {
            Packet::Datagram(datagram) => self.owns(datagram.to.ip()),
            Packet::Segment(host, _) => *host == self.0,
        };
        if is_local { base.looped.push_back(packet) } else { base.outputs.push(Output::Packet(packet)) }
    }
}
