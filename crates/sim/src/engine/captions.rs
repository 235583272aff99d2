//! Adds the [captions](Caption) of a sender to the records of its segments.

use std::collections::BTreeMap;
use std::mem;

use crate::event::{Caption, Event, Input, RETRANSMISSION, Segment, TracedEvent};
use crate::vocabulary::{NodeId, SegmentKind};

/// Few messages are in flight at once.
const DECODED_MAX: usize = 4_096;

/// The captions of a run.
#[derive(Clone, Default)]
pub(super) struct Captions {
    /// Those of the next segment.
    next: Vec<Caption>,
    /// By the sender, the receiver and the original text. An arrival has only these, so it keeps its bytes if they have had two meanings.
    decoded: BTreeMap<(NodeId, NodeId, String), Option<(String, SegmentKind)>>,
}

impl Captions {
    pub(super) fn push(&mut self, caption: Caption) {
        self.next.push(caption);
    }

    /// Takes the next event of a process, and the kind of its segment.
    pub(super) fn apply(&mut self, own: NodeId, event: &mut TracedEvent, kind: Option<SegmentKind>) -> Option<Segment> {
        // A crash can come between a caption and its segment. The strike of a plan item alone drops no effect.
        let captions = if matches!(event, Event::Plan(_)) { Vec::new() } else { mem::take(&mut self.next) };
        let mut segment = Segment { kind: kind?, repeats: None };
        match event {
            Event::Sent { to, message, .. } => {
                for caption in captions {
                    match caption {
                        Caption::Decoded { text, kind } => {
                            self.remember((own, *to, mem::replace(message, text.clone())), (text, kind));
                            segment.kind = kind;
                        }
                        Caption::Connection(name) => *message += &format!(" ({name})"),
                        Caption::Retransmission => {
                            segment.repeats = Some(message.clone());
                            *message += RETRANSMISSION;
                        }
                    }
                }
            }
            Event::Arrived { from, message, .. } | Event::Took(Input::Message { from, message }) => {
                if let Some(Some(meaning)) = self.decoded.get(&(*from, own, message.clone())) {
                    (*message, segment.kind) = meaning.clone();
                }
            }
            _ => unreachable!("only an event with a message has a segment"),
        }
        Some(segment)
    }

    fn remember(&mut self, sent: (NodeId, NodeId, String), meaning: (String, SegmentKind)) {
        if self.decoded.len() == DECODED_MAX {
            self.decoded.clear();
        }
        self.decoded.entry(sent).or_insert_with(|| Some(meaning.clone())).take_if(|known| *known != meaning);
    }
}
