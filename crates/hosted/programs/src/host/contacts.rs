//! Counts whether clients reach the nodes. A script that knocks at the wrong port would otherwise pass each seed.

use os::packet::{Content, Datagram, Packet, Payload, Segment};
use sim::{CLIENT_ATTEMPTS, CLIENT_CONTACTS, Io, NodeId};

use crate::vocabulary::Vocabulary;
use crate::vocabulary::addresses::AddressOverrides;
use crate::vocabulary::wire::{self, PacketDestination};

/// Watches the packets of one process.
#[derive(Default)]
pub(crate) struct ClientContactCounter {
    /// Whether this step has got a datagram from the other side, and has not refused it so far.
    has_datagram: bool,
}

impl ClientContactCounter {
    pub(crate) fn on_receive(&mut self, from: NodeId, packet: &Packet, io: &mut Io<'_, Vocabulary>) {
        match packet {
            _ if from.is_client() == io.id().is_client() => {}
            Packet::Segment(_, Segment { content: Content::Accept { .. }, .. }) => io.count(CLIENT_CONTACTS, 1),
            Packet::Datagram(Datagram { payload: Payload::Bytes(_), .. }) => self.has_datagram = true,
            _ => {}
        }
    }

    pub(crate) fn on_send(&mut self, packet: &Packet, addresses: &AddressOverrides, io: &mut Io<'_, Vocabulary>) {
        match packet {
            Packet::Datagram(Datagram { payload: Payload::Refusal, .. }) => self.has_datagram = false,
            Packet::Datagram(_) | Packet::Segment(_, Segment { content: Content::Open { .. }, .. })
                if io.id().is_client() =>
            {
                let is_for_a_node =
                    matches!(wire::receivers(packet, addresses), Some(PacketDestination::One(id)) if !id.is_client());
                io.count(CLIENT_ATTEMPTS, is_for_a_node.into());
            }
            _ => {}
        }
    }

    pub(crate) fn end_step(&mut self, io: &mut Io<'_, Vocabulary>) {
        io.count(CLIENT_CONTACTS, std::mem::take(&mut self.has_datagram).into());
    }
}

/// Whether a packet carries bytes of a program.
pub(crate) fn has_data(packet: &Packet) -> bool {
    matches!(
        packet,
        Packet::Segment(_, Segment { content: Content::Bytes(_), .. })
            | Packet::Datagram(Datagram { payload: Payload::Bytes(_), .. })
    )
}

/// Whether a packet carries bytes from the side that has accepted its connection.
pub(crate) fn is_answer(packet: &Packet) -> bool {
    matches!(packet, Packet::Segment(_, Segment { content: Content::Bytes(_), from_opener: false, .. }))
}
