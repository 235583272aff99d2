//! Carries out the faults of dependencies, on the segments that arrive at one machine.

use std::collections::BTreeMap;

use decoders::InjectedBytes;
use os::message::StandIn;
use os::packet::{Content, Segment};
use sim::DependencyFault;
use sim::sweep::FaultPlace;

/// Stands between the network and the kernel.
#[derive(Default)]
pub(super) struct FaultProxy {
    /// The faults whose segments are on their way, by the fingerprint of the connection and the number of the segment.
    due: BTreeMap<(u64, u32), (DependencyFault, FaultPlace)>,
    silent: BTreeMap<u64, Silence>,
    /// What the kernel must learn with the last segment.
    pub(super) news: Option<StandIn>,
}

/// What still gets through on a silent connection.
#[derive(Clone, Copy)]
enum Silence {
    /// The acknowledgement in the next segment.
    AfterAcknowledgement,
    /// The acknowledgements up to that in the next data. An older one can be on its way, for only the first half of a request.
    AfterResponse,
    /// The next data, without its last byte.
    AfterPart,
    Complete,
}

/// What happens to a segment.
pub(super) enum SegmentFate {
    Delivered,
    /// The program reads the bytes of this segment in its place.
    Replaced(Segment),
    /// The kernel gets this segment in its place.
    Changed(Segment),
    Dropped,
    /// Its sender gets this reset.
    Refused(Segment),
}

impl FaultProxy {
    /// Only the receiver of the struck message gets a place.
    pub(super) fn expect(&mut self, fault: DependencyFault, connection: u64, place: Option<FaultPlace>) {
        let silence = match (fault, place) {
            (DependencyFault::Silence, Some(_)) => Silence::AfterResponse,
            (DependencyFault::Vanishing, Some(_)) => Silence::AfterAcknowledgement,
            (DependencyFault::LateVanishing, Some(_)) => Silence::AfterPart,
            (DependencyFault::Silence, None) => Silence::Complete,
            (_, Some(place)) => {
                self.due.insert((connection, place.segment), (fault, place));
                return;
            }
            (_, None) => return,
        };
        self.silent.insert(connection, silence);
    }

    pub(super) fn take(&mut self, segment: &Segment, is_healed: bool) -> SegmentFate {
        let Segment { connection, from_opener, number, acceptor, .. } = *segment;
        let bare =
            |from_opener, expects, content| Segment { connection, from_opener, number: 0, expects, acceptor, content };
        match (self.silent.get_mut(&connection.fingerprint()), &segment.content) {
            (Some(Silence::AfterResponse), Content::Nothing) => SegmentFate::Delivered,
            // A server acknowledges a request long before a slow response. The client then has nothing to retransmit, and only a timeout
            // or a keepalive ends its wait.
            (Some(silence @ (Silence::AfterAcknowledgement | Silence::AfterResponse)), _) => {
                *silence = Silence::Complete;
                SegmentFate::Changed(bare(from_opener, segment.expects, Content::Nothing))
            }
            (Some(silence @ Silence::AfterPart), content) => {
                let part = match content {
                    Content::Bytes(bytes) => &bytes[..bytes.len() - 1],
                    // The end of the handshake precedes the request.
                    Content::Nothing => return SegmentFate::Delivered,
                    _ => &[],
                };
                *silence = Silence::Complete;
                SegmentFate::Changed(match part {
                    [] => bare(from_opener, segment.expects, Content::Nothing),
                    _ => Segment { content: Content::Bytes(part.to_vec()), ..*segment },
                })
            }
            (Some(_), _) if !is_healed => SegmentFate::Dropped,
            (Some(_), Content::Reset) => SegmentFate::Delivered,
            // The heal cannot bring back what the NAT has forgotten, but the next segment tells its sender so.
            (Some(_), _) => SegmentFate::Refused(bare(!from_opener, 0, Content::Reset)),
            (None, Content::Bytes(bytes)) => {
                let fault = self.due.remove(&(connection.fingerprint(), number));
                let Some(InjectedBytes { forward, reply, muted, ends }) =
                    fault.and_then(|(fault, place)| InjectedBytes::of(fault, bytes, place.is_of_head))
                else {
                    return SegmentFate::Delivered;
                };
                let seen = Segment { content: Content::Bytes(forward.clone()), ..*segment };
                let side = (connection, !from_opener);
                self.news = Some(StandIn { side, segment: number, forward, reply, muted, ends });
                SegmentFate::Replaced(seen)
            }
            (None, _) => SegmentFate::Delivered,
        }
    }
}
