//! The log of the crate `wal` on a simulated disk: carries out its effects as requests of a process.
//!
//! It is used like a [`Journal`](adapters::Journal). Unlike a journal, it distinguishes bit rot from a torn write.

use std::collections::VecDeque;

use adapters::{Found, Tail};
use sim::{File, Io, Protocol, Refusal, Request};
use wal::{Config, Effect, Effects, Log, SegmentNumber, Sequence, SyncId};

/// The log of one life. Its process must stop after a failed request: only a boot can determine the content of the
/// disk.
#[derive(Clone)]
pub struct Segments {
    log: Log,
    /// The growing segment.
    current: Option<(SegmentNumber, File)>,
    /// The syncs under way, in the order in which the disk carries them out.
    syncs: VecDeque<(Request, SyncId)>,
    /// Reused for each step of the log; empty in between.
    effects: Effects,
}

impl Segments {
    /// Reads the log on this node's disk: all files with names of segments. Begins to sync them, because some may exist only in
    /// the page cache.
    ///
    /// # Errors
    /// If durable records are damaged, or `decode` returns `None` for a whole record.
    pub fn open<R>(
        config: Config,
        decode: impl Fn(Sequence, &[u8]) -> Option<R>,
        io: &mut Io<'_, impl Protocol>,
    ) -> Result<(Segments, Found<R>), Refusal> {
        let mut effects = Effects::new();
        let recovered = {
            let segments = io.file_names().filter_map(|name| Some((SegmentNumber::named(name)?, io.surviving(name))));
            wal::recover(config, segments, &mut effects).map_err(|damage| Refusal(damage.to_string()))?
        };
        let decoded = |(sequence, content): (Sequence, &[u8])| {
            decode(sequence, content).ok_or_else(|| Refusal(format!("record {} cannot be decoded", sequence.0)))
        };
        let records = recovered.records.iter().map(decoded).collect::<Result<Vec<R>, Refusal>>()?;
        let tail = if recovered.tail == wal::Tail::Clean { Tail::Clean } else { Tail::Torn };
        let mut segments = Segments { log: recovered.log, current: None, syncs: VecDeque::new(), effects };
        segments.carry_out(io);
        Ok((segments, Found { records, tail }))
    }

    /// Writes a record. It becomes durable with the request, after the next [`sync`](Self::sync).
    /// [`synced`](Self::synced) reports when that is known.
    ///
    /// # Panics
    /// If the record is longer than `wal` allows.
    pub fn append(&mut self, content: &[u8], io: &mut Io<'_, impl Protocol>) -> Request {
        self.log.append(content, &mut self.effects).expect(RUNS);
        self.carry_out(io).expect("a record has bytes")
    }

    /// Returns the number of the last record.
    pub fn last(&self) -> Sequence {
        self.log.last()
    }

    /// Returns the last record known to be durable.
    pub fn durable_through(&self) -> Sequence {
        self.log.durable_through()
    }

    /// Makes all written records durable.
    pub fn sync(&mut self, io: &mut Io<'_, impl Protocol>) {
        self.log.sync(&mut self.effects).expect(RUNS);
        self.carry_out(io);
    }

    /// Removes old segments that contain only records before `sequence`.
    pub fn remove_before(&mut self, sequence: Sequence, io: &mut Io<'_, impl Protocol>) {
        self.log.remove_before(sequence, &mut self.effects).expect(RUNS);
        self.carry_out(io);
    }

    /// Takes note of a completed sync. Returns the last record known to be durable.
    ///
    /// # Panics
    /// If the sync is not one of the log's.
    pub fn synced(&mut self, request: Request, io: &mut Io<'_, impl Protocol>) -> Sequence {
        let (_, sync) =
            self.syncs.pop_front_if(|(under_way, _)| *under_way == request).expect("syncs complete in order");
        self.log.synced(sync, &mut self.effects).expect(RUNS);
        self.carry_out(io);
        self.durable_through()
    }

    /// Carries out the effects of a step of the log. Returns the last write among them.
    fn carry_out(&mut self, io: &mut Io<'_, impl Protocol>) -> Option<Request> {
        if self.effects.is_empty() {
            return None;
        }
        let mut written = None;
        for effect in self.effects.drain() {
            match effect {
                Effect::Create(segment) => {
                    let file = io.open(&segment.to_string());
                    self.current = Some((segment, file));
                }
                Effect::Write { segment, offset, bytes } => {
                    let file = opened(self.current, segment, io);
                    written = Some(io.write(file, offset, bytes));
                }
                Effect::SyncFile { sync, segment } => {
                    let file = opened(self.current, segment, io);
                    self.syncs.push_back((io.sync(file), sync));
                }
                Effect::SyncDirectory { sync } => self.syncs.push_back((io.sync_directory(), sync)),
                Effect::Remove(segment) => _ = io.remove(&segment.to_string()),
            }
        }
        written
    }
}

const RUNS: &str = "the process stopped when a request of its log failed";

/// Returns the file of a segment, usually of the growing one.
fn opened(current: Option<(SegmentNumber, File)>, segment: SegmentNumber, io: &mut Io<'_, impl Protocol>) -> File {
    let open = current.filter(|(number, _)| *number == segment);
    open.map_or_else(|| io.open(&segment.to_string()), |(_, file)| file)
}
