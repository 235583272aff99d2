//! The vocabulary: messages and orders to leave.

use std::fmt;
use std::hash::Hash;
use std::sync::Arc;

use foca::{Codec, Header, Member, PostcardCodec};
use oracle::membership::{Gossiping, MembershipFact};
use sim::{Payload, content_hash};

use super::identity::Name;

/// The vocabulary of a group and its clients.
pub struct Protocol;

impl sim::Protocol for Protocol {
    type Message = Message;
    type Fact = MembershipFact;
    type Operation = Leave;
    type Reply = ();
}

impl Gossiping for Protocol {
    fn membership_fact(fact: &MembershipFact) -> Option<&MembershipFact> {
        Some(fact)
    }
}

/// A message between processes.
#[derive(Clone, Debug, Hash)]
pub enum Message {
    /// A packet of the crate, between members.
    Packet(Packet),
    /// A client's order to leave.
    Leave(Leave),
    /// The answer to the client: the node has carried out the order with this name.
    HasLeft(u64),
}

/// An order to leave the group.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Leave {
    /// The name of the order.
    pub name: u64,
    /// The time until the node returns. `None` if it leaves for good.
    pub away_ms: Option<u64>,
}

/// A message from one member to another, as encoded by the crate.
#[derive(Clone, Hash)]
pub struct Packet {
    bytes: Arc<[u8]>,
    tag: u64,
}

impl Packet {
    /// Returns the packet with these bytes and their header.
    pub fn new(bytes: &[u8], header: &Header<Name>) -> Packet {
        // The tag consists of the kind, the names of sender and receiver, and the probe. The sender's incarnation and
        // the attached updates are not part of it.
        let tag = content_hash(&(kind(header), header.src, header.dst, probe(header)));
        Packet { bytes: bytes.into(), tag }
    }

    /// Returns the bytes.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }
}

/// Returns the header of a packet.
///
/// # Panics
/// If the crate did not make these bytes.
pub fn header(bytes: &[u8]) -> Header<Name> {
    PostcardCodec.decode_header(bytes).expect("the crate made these bytes")
}

/// Returns the kind of a packet.
pub fn kind(header: &Header<Name>) -> &'static str {
    match header.message {
        foca::Message::Ping(_) => "ping",
        foca::Message::Ack(_) => "ack",
        foca::Message::PingReq { .. } => "ping_request",
        foca::Message::IndirectPing { .. } => "indirect_ping",
        foca::Message::IndirectAck { .. } => "indirect_ack",
        foca::Message::ForwardedAck { .. } => "forwarded_ack",
        foca::Message::Announce => "announce",
        foca::Message::Feed => "feed",
        foca::Message::Gossip => "gossip",
        foca::Message::Broadcast => "broadcast",
        foca::Message::TurnUndead => "turn_undead",
    }
}

/// Returns the number of the packet's probe, and the member at the other end.
fn probe(header: &Header<Name>) -> Option<(u8, Option<Name>)> {
    match header.message {
        foca::Message::Ping(number) | foca::Message::Ack(number) => Some((number, None)),
        foca::Message::PingReq { target: end, probe_number }
        | foca::Message::IndirectPing { origin: end, probe_number }
        | foca::Message::IndirectAck { target: end, probe_number }
        | foca::Message::ForwardedAck { origin: end, probe_number } => Some((probe_number, Some(end))),
        foca::Message::Announce
        | foca::Message::Feed
        | foca::Message::Gossip
        | foca::Message::Broadcast
        | foca::Message::TurnUndead => None,
    }
}

/// Returns the attached updates about members.
fn updates(mut bytes: &[u8]) -> Vec<Member<Name>> {
    PostcardCodec.decode_header(&mut bytes).map(|_: Header<Name>| ()).expect("the crate made these bytes");
    let Some((count, mut rest)) = bytes.split_first_chunk::<2>() else { return Vec::new() };
    (0..u16::from_be_bytes(*count)).map_while(|_| PostcardCodec.decode_member(&mut rest).ok()).collect()
}

/// Formats the packet for traces, such as `ping #3 from n1.1 at 0 to n2.1, n3.1 Suspect at 0`.
impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let header = header(&self.bytes);
        write!(f, "{}", kind(&header))?;
        if let Some((number, end)) = probe(&header) {
            write!(f, " #{number}")?;
            if let Some(end) = end {
                write!(f, " about {}", end.in_facts())?;
            }
        }
        write!(f, " from {} at {} to {}", header.src.in_facts(), header.src_incarnation, header.dst.in_facts())?;
        let updates = updates(&self.bytes);
        let mut updates = updates.iter().map(|member| (member.id().in_facts(), member.state(), member.incarnation()));
        updates.try_for_each(|(identity, state, incarnation)| write!(f, ", {identity} {state:?} at {incarnation}"))
    }
}

impl Payload for Message {
    fn tag(&self) -> u64 {
        match self {
            Message::Packet(packet) => packet.tag,
            Message::Leave(leave) => content_hash(&("leave", leave.name)),
            Message::HasLeft(name) => content_hash(&("has left", name)),
        }
    }

    fn len(&self) -> u32 {
        match self {
            Message::Packet(packet) => u32::try_from(packet.bytes.len()).expect("a packet is small"),
            Message::Leave(_) | Message::HasLeft(_) => 16,
        }
    }
}
