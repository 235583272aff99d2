//! Translates between the packets of a node's kernel and the public [`Packet`], whose variants cannot grow.

use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4};
use std::sync::Arc;

use os::packet::{self as inner, HOPS, Payload, WINDOW, host_of, is_broadcast, v6_of};
use sim::NodeId;

use super::addresses::AddressOverrides;
use super::packet::{Bytes, Connection, Content, Packet, Segment};

/// The processes that a packet is for.
pub(crate) enum PacketDestination {
    One(NodeId),
    /// Broadcast or multicast: each other host decides whether it listens.
    All,
}

/// Returns the processes that a packet of a kernel is for, unless none can have its address.
pub(crate) fn receivers(packet: &inner::Packet, addresses: &AddressOverrides) -> Option<PacketDestination> {
    let host = match packet {
        inner::Packet::Segment(host, _) => *host,
        inner::Packet::Datagram(datagram) => match datagram.to.ip() {
            to if to.is_multicast() || is_broadcast(to) => return Some(PacketDestination::All),
            to => host_of(to)?,
        },
    };
    addresses.owner(host).map(PacketDestination::One)
}

/// Returns a packet of a kernel for the network, unless no process can have its address.
pub(crate) fn outgoing(packet: inner::Packet, addresses: &AddressOverrides) -> Option<(PacketDestination, Packet)> {
    let receivers = receivers(&packet, addresses)?;
    let inner::Segment { connection, from_opener, number, mut expects, acceptor, content } = match packet {
        inner::Packet::Segment(_, segment) => segment,
        inner::Packet::Datagram(datagram) => {
            let packet = match (datagram.from, &receivers, &datagram.payload) {
                (SocketAddr::V4(from), PacketDestination::One(_), Payload::Bytes(bytes)) if datagram.hops == HOPS => {
                    Packet::Datagram { from, to: datagram.to.port(), bytes: Bytes(Arc::from(&bytes[..])) }
                }
                _ => Packet::encoded(&datagram),
            };
            return Some((receivers, packet));
        }
    };
    if let inner::Content::Open { window, .. } | inner::Content::Accept { window } = content
        && window != WINDOW
    {
        expects = window;
    }
    let content = match content {
        inner::Content::Open { from: SocketAddr::V4(from), .. } => Content::Open(from),
        inner::Content::Open { from, .. } => Content::Open(SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, from.port())),
        inner::Content::Accept { .. } => Content::Accept,
        inner::Content::Bytes(bytes) => Content::Bytes(Bytes(Arc::from(bytes))),
        inner::Content::Consumed(count) => Content::Consumed(count),
        inner::Content::Finish => Content::Finish,
        inner::Content::Nothing => Content::Nothing,
        inner::Content::Reset => Content::Reset,
    };
    let inner::Connection { opener, boot, number: serial, port } = connection;
    let connection = Connection { opener: addresses.owner(opener)?, boot, number: serial, port };
    let segment = Segment { connection, from_opener, number, expects, acceptor, content };
    Some((receivers, Packet::Segment(segment)))
}

/// Returns a packet of the network for the kernel of its receiver.
pub(crate) fn incoming(
    sender: NodeId,
    receiver: NodeId,
    packet: Packet,
    addresses: &AddressOverrides,
) -> inner::Packet {
    let (sender, own) = (addresses.of(sender), addresses.of(receiver));
    let Segment { connection, from_opener, number, mut expects, acceptor, content } = match (packet.decoded(), packet) {
        (Some(mut datagram), _) => {
            if datagram.to.ip().is_unspecified() {
                datagram.to.set_ip(own.into());
            }
            return inner::Packet::Datagram(datagram);
        }
        (None, Packet::Datagram { from, to, bytes }) => {
            let (from, to, payload) = (from.into(), (own, to).into(), Payload::Bytes(bytes.0.to_vec()));
            return inner::Packet::Datagram(inner::Datagram { from, to, hops: HOPS, payload });
        }
        (None, Packet::Segment(segment)) => segment,
    };
    // What a first segment expects is known, so its field can hold the window.
    let mut window =
        |usual: u32| Some(std::mem::replace(&mut expects, usual)).filter(|it| *it != usual).unwrap_or(WINDOW);
    let content = match content {
        Content::Open(from) => {
            let (ip, to): (IpAddr, IpAddr) = if from.ip().is_unspecified() {
                (v6_of(sender).into(), v6_of(own).into())
            } else {
                (sender.into(), own.into())
            };
            inner::Content::Open { from: (ip, from.port()).into(), to, window: window(1) }
        }
        Content::Accept => inner::Content::Accept { window: window(2) },
        Content::Bytes(bytes) => inner::Content::Bytes(bytes.0.to_vec()),
        Content::Consumed(count) => inner::Content::Consumed(count),
        Content::Finish => inner::Content::Finish,
        Content::Nothing => inner::Content::Nothing,
        Content::Reset => inner::Content::Reset,
    };
    let Connection { opener, boot, number: serial, port } = connection;
    let connection = inner::Connection { opener: addresses.of(opener), boot, number: serial, port };
    inner::Packet::Segment(sender, inner::Segment { connection, from_opener, number, expects, acceptor, content })
}
