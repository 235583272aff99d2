//! The packets on the simulated network, and the addresses of processes.

use std::fmt;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;

use os::packet as inner;
use sim::{NodeId, Payload, SegmentKind};

/// A packet between two processes.
#[derive(Clone, PartialEq, Eq, Hash)]
pub enum Packet {
    /// A datagram of UDP. If its sender has the address 0.0.0.0, the bytes are a private encoding: of a datagram of IPv6, a broadcast,
    /// a multicast, a refusal, or a datagram with a wrong checksum or another TTL than 64.
    Datagram {
        /// Its sender.
        from: SocketAddrV4,
        /// The port of its receiver.
        to: u16,
        /// Its content.
        bytes: Bytes,
    },
    /// A part of a TCP connection.
    Segment(Segment),
}

/// A part of a TCP connection.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Segment {
    /// The connection.
    pub connection: Connection,
    /// Whether the process that opened the connection sends it.
    pub from_opener: bool,
    /// The position in the order of segments, from 1 on; 0 if the segment may get lost.
    pub number: u32,
    /// The number of the next segment that the sender expects. In `Open` and `Accept`, a number above 2 is the sender's window, if that
    /// is not 64 KiB.
    pub expects: u32,
    /// The boot of the process that accepted the connection; 0 while its sender does not know it. A later boot of this process must
    /// not continue the connection, even if a late duplicate opens it again.
    pub acceptor: u32,
    /// The content.
    pub content: Content,
}

/// The name of a TCP connection. No two connections of a run have the same.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Connection {
    /// The process that opened it.
    pub opener: NodeId,
    /// The boot of this process, from 1 on.
    pub boot: u32,
    /// The number in this boot.
    pub number: u64,
    /// The port of the service, to tell apart connections in a plan of faults.
    pub port: u16,
}

/// The content of a segment.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Content {
    /// Opens the connection, from this address. Over IPv6, the address is 0.0.0.0.
    Open(SocketAddrV4),
    /// Accepts the connection.
    Accept,
    /// Bytes of the program.
    Bytes(Bytes),
    /// The program has read this many bytes in all, modulo 2³².
    Consumed(u32),
    /// The program sends no more bytes.
    Finish,
    /// Only the acknowledgement. With a number, it is a probe of keepalive or of a closed window.
    Nothing,
    /// The connection is over. With the number 0, its sender does not know it, or no longer.
    Reset,
}

/// Bytes of a program. A trace shows them as text.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Bytes(pub Arc<[u8]>);

/// The bytes that a trace shows of one packet.
const SHOWN_MAX: usize = 120;

impl fmt::Debug for Bytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let shown = &self.0[..self.0.len().min(SHOWN_MAX)];
        write!(f, "\"{}\"", shown.escape_ascii())?;
        if shown.len() < self.0.len() { write!(f, "… {} bytes", self.0.len()) } else { Ok(()) }
    }
}

/// For example `udp 9000 "ping"` and `tcp 80 connects`. The number is the port of the service.
impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Segment { connection, content, number, .. } = match self {
            Packet::Datagram { from, to, bytes } => {
                write!(f, "udp {} ", to.min(&from.port()))?;
                return match self.decoded().map(|datagram| (datagram.to.ip(), datagram.payload)) {
                    None => bytes.fmt(f),
                    Some((to, inner::Payload::Bytes(bytes))) => write!(f, "to {to} {:?}", Bytes(bytes.into())),
                    Some((_, inner::Payload::Damaged)) => f.write_str("with a wrong checksum"),
                    Some((_, inner::Payload::Refusal)) => f.write_str("is refused"),
                };
            }
            Packet::Segment(segment) => segment,
        };
        write!(f, "tcp {} ", connection.port)?;
        match content {
            Content::Open(_) => f.write_str("connects"),
            Content::Accept => f.write_str("accepts"),
            Content::Bytes(bytes) => bytes.fmt(f),
            Content::Consumed(count) => write!(f, "has read {count} bytes"),
            Content::Finish => f.write_str("sends no more"),
            Content::Nothing if *number > 0 => f.write_str("probes"),
            Content::Nothing => f.write_str("acknowledges"),
            Content::Reset => f.write_str("resets"),
        }
    }
}

impl Packet {
    /// Encodes a datagram that the fields cannot describe.
    pub(crate) fn encoded(datagram: &inner::Datagram) -> Packet {
        let bytes = postcard::to_allocvec(datagram).expect("a datagram is plain data");
        let from = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, datagram.from.port());
        Packet::Datagram { from, to: datagram.to.port(), bytes: Bytes(bytes.into()) }
    }

    pub(crate) fn decoded(&self) -> Option<inner::Datagram> {
        match self {
            Packet::Datagram { from, bytes, .. } if from.ip().is_unspecified() => postcard::from_bytes(&bytes.0).ok(),
            _ => None,
        }
    }
}

impl Payload for Packet {
    /// The kind, the service and the direction. Its occurrence tells apart two packets with the same tag.
    fn tag(&self) -> u64 {
        let (kind, port, is_request) = match self {
            Packet::Datagram { from, to, .. } => {
                let is_refusal = self.decoded().is_some_and(|datagram| datagram.payload == inner::Payload::Refusal);
                (if is_refusal { 8 } else { 0 }, from.port().min(*to), *to < from.port())
            }
            Packet::Segment(Segment { connection, from_opener, content, .. }) => {
                let kind = match content {
                    Content::Open(_) => 1,
                    Content::Accept => 2,
                    Content::Bytes(_) => 3,
                    Content::Consumed(_) => 4,
                    Content::Finish => 5,
                    Content::Nothing => 6,
                    Content::Reset => 7,
                };
                (kind, connection.port, *from_opener)
            }
        };
        kind << 32 | u64::from(port) << 1 | u64::from(is_request)
    }

    fn segment(&self) -> Option<SegmentKind> {
        let Packet::Segment(segment) = self else { return None };
        Some(match segment.content {
            Content::Open(_) => SegmentKind::Connect,
            Content::Bytes(_) => SegmentKind::Data,
            Content::Finish | Content::Reset => SegmentKind::Close,
            Content::Accept | Content::Consumed(_) | Content::Nothing => SegmentKind::Control,
        })
    }

    fn len(&self) -> u32 {
        let (headers, bytes) = match self {
            Packet::Datagram { bytes, .. } => (28, bytes.0.len()),
            Packet::Segment(Segment { content: Content::Bytes(bytes), .. }) => (52, bytes.0.len()),
            Packet::Segment(_) => (52, 0),
        };
        headers + u32::try_from(bytes).unwrap_or(u32::MAX - headers)
    }

    /// The checksum hides all damage: TCP drops the segment, and a datagram can only wake its reader in vain.
    fn corrupted(&self, _: u64) -> Option<Packet> {
        let Packet::Datagram { from, to, .. } = self else { return None };
        let (from, to) = match self.decoded() {
            Some(inner::Datagram { payload: inner::Payload::Refusal, .. }) => return None,
            Some(datagram) => (datagram.from, datagram.to),
            // The receiver fills in its own address.
            None => ((*from).into(), (Ipv4Addr::UNSPECIFIED, *to).into()),
        };
        Some(Packet::encoded(&inner::Datagram { from, to, hops: inner::HOPS, payload: inner::Payload::Damaged }))
    }
}

/// Returns the address of a process: `10.0.0.2` for `n2`, and `10.1.0.2` for `c2`.
pub fn address_of(id: NodeId) -> Ipv4Addr {
    let [high, low] = id.number().to_be_bytes();
    Ipv4Addr::new(10, u8::from(id.is_client()), high, low)
}

/// Returns the process with an address, if there can be one.
pub fn process_at(address: Ipv4Addr) -> Option<NodeId> {
    let [ten, kind, high, low] = address.octets();
    let number = u16::from_be_bytes([high, low]);
    match (ten, kind) {
        (10, 0..=1) if !(1..=NodeId::NUMBER_MAX).contains(&number) => None,
        (10, 0) => Some(NodeId::node(number)),
        (10, 1) => Some(NodeId::client(number)),
        _ => None,
    }
}
