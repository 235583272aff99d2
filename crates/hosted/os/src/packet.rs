//! The packets between the kernels of two hosts.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use serde::{Deserialize, Serialize};

/// The bytes that a sender may be ahead of a reader with the default `SO_RCVBUF`.
pub const WINDOW: u32 = 64 * 1024;

/// The default TTL.
pub const HOPS: u8 = 64;

/// The address that reaches all hosts of the network 10.0.0.0/8.
pub const BROADCAST: Ipv4Addr = Ipv4Addr::new(10, 255, 255, 255);

/// A packet. No address in it is an IPv4 address mapped to IPv6.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Packet {
    /// A packet of UDP.
    Datagram(Datagram),
    /// A packet of TCP, with the other host: its receiver or its sender.
    Segment(Ipv4Addr, Segment),
}

/// A packet of UDP.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Datagram {
    /// Its sender.
    pub from: SocketAddr,
    /// Its receiver, or a group of them.
    pub to: SocketAddr,
    /// Its TTL.
    pub hops: u8,
    /// Its content.
    pub payload: Payload,
}

/// The content of a datagram.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Payload {
    /// Bytes of a program.
    Bytes(#[serde(with = "serde_bytes")] Vec<u8>),
    /// Bytes with a wrong checksum.
    Damaged,
    /// The answer of ICMP to a datagram for a port without a socket.
    Refusal,
}

/// A packet of TCP. It has a number in place of the position of its first byte.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Segment {
    /// The connection.
    pub connection: Connection,
    /// Whether the host that opened the connection sends it.
    pub from_opener: bool,
    /// The position in the order of segments, from 1 on; 0 for one that has none.
    pub number: u32,
    /// The number of the next segment that the sender expects.
    pub expects: u32,
    /// The boot of the process that accepted the connection; 0 while the sender does not know it.
    pub acceptor: u32,
    /// The content.
    pub content: Content,
}

/// The name of a TCP connection. No two connections of a run have the same.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct Connection {
    /// The host that opened it.
    pub opener: Ipv4Addr,
    /// The boot of its process.
    pub boot: u32,
    /// The number in this boot.
    pub number: u64,
    /// The port of the listener.
    pub port: u16,
}

impl Connection {
    /// Returns a number that tells it from the other connections between two hosts.
    pub fn fingerprint(&self) -> u64 {
        (u64::from(self.opener.to_bits()) << 32 | u64::from(self.boot)).wrapping_mul(0x9e37_79b9_7f4a_7c15)
            ^ self.number
    }
}

/// The content of a segment.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Content {
    /// SYN.
    Open {
        /// The address of the opener.
        from: SocketAddr,
        /// The address of the listener.
        to: IpAddr,
        /// The bytes that the other side may send at first.
        window: u32,
    },
    /// SYN-ACK.
    Accept {
        /// The bytes that the other side may send at first.
        window: u32,
    },
    /// Bytes of the program.
    Bytes(#[serde(with = "serde_bytes")] Vec<u8>),
    /// A window update: the first window has moved by this many bytes in all, modulo 2³².
    Consumed(u32),
    /// FIN.
    Finish,
    /// A bare acknowledgement. With a number, which the receiver already has, it is a probe and asks for an answer.
    Nothing,
    /// RST. With the number 0, its sender does not know the connection.
    Reset,
}

/// Returns the IPv6 address of a host: `fd00::10.0.0.2` for `10.0.0.2`.
pub fn v6_of(host: Ipv4Addr) -> Ipv6Addr {
    Ipv6Addr::from_bits(0xfd00 << 112 | u128::from(host.to_bits()))
}

/// Returns the IPv4 address of the host with this address, if there can be one.
pub fn host_of(address: IpAddr) -> Option<Ipv4Addr> {
    match address {
        IpAddr::V4(host) => Some(host),
        IpAddr::V6(address) => {
            Some(Ipv4Addr::from_bits(address.to_bits() as u32)).filter(|host| v6_of(*host) == address)
        }
    }
}

/// Whether an address is a broadcast address.
pub fn is_broadcast(address: IpAddr) -> bool {
    address == Ipv4Addr::BROADCAST || address == BROADCAST
}
