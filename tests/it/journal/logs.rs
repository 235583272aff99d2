//! The logs under test, with a common interface.

use std::collections::VecDeque;

use adapters::{Found, Journal};
use raft_ring_scenarios::segments::Segments;
use sim::{Io, Refusal, Request};
use wal::Config;

use super::{Diary, Line};

/// A log of one life.
pub(super) trait Log: Sized + 'static {
    /// Whether a boot may find a record without its last byte. The disk does not consider it durable.
    const READS_TORN_ENDS: bool;

    /// Opens the log and returns the lines on this node's disk.
    fn open(io: &mut Io<'_, Diary>) -> Result<(Self, Vec<Line>), Refusal>;

    /// Writes a line with `filler` extra bytes, and syncs it. The line is durable once the request is.
    fn write(&mut self, line: Line, filler: usize, io: &mut Io<'_, Diary>) -> Request;

    /// Handles a completed sync. Returns the number of durable lines of this life, according to the log.
    fn synced(&mut self, request: Request, io: &mut Io<'_, Diary>) -> u32;
}

/// Encodes a line and its filler. Many lines have the same length, so a faulty log easily confuses lines of two lives.
fn encode(line: Line, filler: usize) -> Vec<u8> {
    let mut bytes = [line.life.to_le_bytes(), line.number.to_le_bytes()].concat();
    bytes.resize(bytes.len() + filler, 0xff);
    bytes
}

fn decode(bytes: &[u8]) -> Option<Line> {
    let (life, rest) = bytes.split_first_chunk()?;
    let (number, _) = rest.split_first_chunk()?;
    Some(Line { life: u32::from_le_bytes(*life), number: u32::from_le_bytes(*number) })
}

/// `adapters::Journal`, the log of `ring`.
pub(super) struct Files {
    journal: Journal,
    /// The pending writes.
    under_way: VecDeque<Request>,
    durable: u32,
}

impl Log for Files {
    const READS_TORN_ENDS: bool = false;

    fn open(io: &mut Io<'_, Diary>) -> Result<(Files, Vec<Line>), Refusal> {
        let (journal, Found { records, .. }) = Journal::open(decode, io)?;
        Ok((Files { journal, under_way: VecDeque::new(), durable: 0 }, records))
    }

    fn write(&mut self, line: Line, filler: usize, io: &mut Io<'_, Diary>) -> Request {
        let request = self.journal.append(&encode(line, filler), io);
        self.under_way.push_back(request);
        self.journal.sync(io);
        request
    }

    fn synced(&mut self, request: Request, io: &mut Io<'_, Diary>) -> u32 {
        while self.under_way.pop_front_if(|written| *written <= request).is_some() {
            self.durable += 1;
        }
        self.journal.synced(request, io);
        self.durable
    }
}

/// `raft_ring_scenarios::segments`, the log of `raft`.
pub(super) struct Wal {
    segments: Segments,
    /// The number of lines from earlier lives.
    found: u64,
}

impl Log for Wal {
    const READS_TORN_ENDS: bool = true;

    fn open(io: &mut Io<'_, Diary>) -> Result<(Wal, Vec<Line>), Refusal> {
        // With short segments, a batch often spans two of them.
        let (segments, Found { records, .. }) =
            Segments::open(Config { segment_bytes: 1_500 }, |_, bytes| decode(bytes), io)?;
        // The checker expects that the next boot finds these records again.
        io.sync_surviving();
        Ok((Wal { segments, found: records.len() as u64 }, records))
    }

    fn write(&mut self, line: Line, filler: usize, io: &mut Io<'_, Diary>) -> Request {
        let request = self.segments.append(&encode(line, filler), io);
        self.segments.sync(io);
        request
    }

    fn synced(&mut self, request: Request, io: &mut Io<'_, Diary>) -> u32 {
        self.segments.synced(request, io).0.saturating_sub(self.found) as u32
    }
}
