//! Holds a service before one access to a store, so that another request can overtake it.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::Arc;

use os::message::Input;
use os::packet::{Content, Segment};
use sim::{Io, NodeId, Remark, Time};

use crate::host::alarm::Alarm;
use crate::host::transcript::SharedTranscript;
use crate::vocabulary::Vocabulary;

/// A run without the hold is the same up to `from`, and so tells all of these.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Hold {
    pub node: NodeId,
    pub access: Access,
    pub from: Time,
    pub until: Time,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Access {
    /// The next bytes on the connection with this fingerprint, and all that follow them.
    Connection(u64),
    /// The transaction of SQLite that would have this position in the transcript.
    Transaction(usize),
}

pub(super) struct Holder {
    hold: Hold,
    transcript: Arc<SharedTranscript>,
    has_begun: bool,
    /// By their numbers, so a retransmission adds nothing.
    segments: BTreeMap<u32, (Ipv4Addr, Segment)>,
    pub(super) alarm: Option<Alarm>,
    /// What the kernel must learn before its program goes on.
    pub(super) news: Option<Input>,
}

impl Holder {
    pub(super) fn new(hold: Hold, transcript: Arc<SharedTranscript>) -> Holder {
        Holder { hold, transcript, has_begun: false, segments: BTreeMap::new(), alarm: None, news: None }
    }

    pub(super) fn takes_segment(&mut self, peer: Ipv4Addr, segment: &Segment, io: &Io<'_, Vocabulary>) -> bool {
        let Hold { access, from, until, .. } = self.hold;
        let is_held = matches!(segment.content, Content::Bytes(_) | Content::Finish)
            && access == Access::Connection(segment.connection.fingerprint())
            && ((from..until).contains(&io.run_time()) || !self.segments.is_empty());
        if is_held {
            self.begin();
            self.segments.entry(segment.number).or_insert_with(|| (peer, segment.clone()));
            self.alarm = Alarm::at(until, io);
        }
        is_held
    }

    pub(super) fn takes_transaction(&mut self) -> bool {
        let is_held = !self.has_begun && self.hold.access == Access::Transaction(self.transcript.lock().calls.len());
        if is_held {
            self.begin();
            self.news = Some(Input::HoldTransaction { lasts_ns: (self.hold.until - self.hold.from).as_nanos() as u64 });
        }
        is_held
    }

    /// Returns the held segments once their time has come.
    pub(super) fn release(&mut self, io: &Io<'_, Vocabulary>) -> Vec<(Ipv4Addr, Segment)> {
        self.alarm = self.alarm.and_then(|it| it.unless_due(io));
        if self.alarm.is_some() { Vec::new() } else { std::mem::take(&mut self.segments).into_values().collect() }
    }

    fn begin(&mut self) {
        if !std::mem::replace(&mut self.has_begun, true) && sim::takes_notes() {
            let millis = (self.hold.until - self.hold.from).as_millis();
            sim::remark(Remark::Delay {
                text: format!("a request is held for {millis} ms, before its next access to a store"),
            });
        }
    }
}
