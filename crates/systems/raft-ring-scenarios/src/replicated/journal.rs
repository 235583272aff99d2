//! The records of a core in a write-ahead log on disk, and the durability of its writes.

use std::collections::VecDeque;

use adapters::Found;
use sim::{Io, Protocol, Refusal, Request};
use wal::{Config, Sequence};

use crate::segments::Segments;

/// A record of a core.
pub trait Stored: Sized {
    /// Appends the bytes of the record.
    fn encode(&self, bytes: &mut Vec<u8>);

    /// Returns the record with these bytes, if there is one.
    fn decode(bytes: &[u8]) -> Option<Self>;

    /// Whether the record replaces all earlier ones.
    fn is_snapshot(&self) -> bool;
}

/// The journal of one life. `W` identifies a write of the core.
#[derive(Clone)]
pub(crate) struct Journal<W> {
    segments: Segments,
    /// The core's writes that are not durable yet, each with its last request and its last record.
    under_way: VecDeque<(W, Request, Sequence)>,
    /// The record of a snapshot that is not durable yet. All earlier records can then be removed.
    snapshot: Option<Sequence>,
    /// The bytes of the last record; reused for each.
    content: Vec<u8>,
}

impl<W: Copy + Eq> Journal<W> {
    /// Reads the journal of this node's disk.
    ///
    /// # Errors
    /// If durable records are damaged, or a whole record cannot be decoded.
    pub(crate) fn open<R: Stored>(io: &mut Io<'_, impl Protocol>) -> Result<(Journal<W>, Found<R>), Refusal> {
        let config = Config { segment_bytes: io.knob("segment_bytes") };
        let numbered = |sequence: Sequence, content: &[u8]| Some((sequence, R::decode(content)?));
        let (segments, Found { records, tail }) = Segments::open(config, numbered, io)?;
        // Without its first records, the journal starts with a snapshot. Some records before it may remain.
        let is_whole = records.first().is_none_or(|(sequence, _)| sequence.0 == 1);
        let records = records.into_iter().map(|(_, record)| record);
        let records = records.skip_while(|record| !is_whole && !record.is_snapshot()).collect();
        // The core takes all recovered records for durable.
        io.sync_surviving();
        let journal = Journal { segments, under_way: VecDeque::new(), snapshot: None, content: Vec::new() };
        Ok((journal, Found { records, tail }))
    }

    /// Writes one record of the core. It becomes durable with the request.
    pub(crate) fn write(&mut self, record: &impl Stored, io: &mut Io<'_, impl Protocol>) -> Request {
        self.content.clear();
        record.encode(&mut self.content);
        let request = self.segments.append(&self.content, io);
        if record.is_snapshot() {
            self.snapshot = Some(self.segments.last());
        }
        request
    }

    /// Ends one of the core's writes with the request `last`, and syncs it.
    pub(crate) fn seal(&mut self, write: W, last: Request, io: &mut Io<'_, impl Protocol>) {
        self.under_way.push_back((write, last, self.segments.last()));
        self.segments.sync(io);
    }

    /// Whether a write of the core is not durable yet.
    pub(crate) fn is_busy(&self) -> bool {
        !self.under_way.is_empty()
    }

    /// Returns the request that makes one of the core's writes durable; `None` if the write is durable already.
    ///
    /// A message that waits for this request leaves when its segment is synced. The name of the segment and all earlier
    /// segments are synced first. If one of these syncs fails, the disk carries out no later request until this process
    /// knows of the failure, and then the process stops.
    pub(crate) fn request(&self, write: W) -> Option<Request> {
        self.under_way.iter().find(|(known, ..)| *known == write).map(|(_, request, _)| *request)
    }

    /// Takes note of a completed sync. Returns the last of the core's writes that it made durable.
    pub(crate) fn synced(&mut self, request: Request, io: &mut Io<'_, impl Protocol>) -> Option<W> {
        let durable_through = self.segments.synced(request, io);
        let mut last = None;
        while let Some((write, _, end)) = self.under_way.pop_front_if(|(.., sequence)| *sequence <= durable_through) {
            last = Some(write);
            if let Some(snapshot) = self.snapshot.take_if(|snapshot| *snapshot <= end) {
                self.segments.remove_before(snapshot, io);
            }
        }
        last
    }
}
