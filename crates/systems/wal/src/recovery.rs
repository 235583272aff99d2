//! Recovery of a log from its files.
//!
//! Recovery answers three questions:
//!
//! - *Could a crash have left this sector?* [`format`](crate::format) checks each sector by itself. If the answer is
//!   no, the sector was damaged.
//! - *Which fragments and segments belong to the log?* A fragment belongs to it if its chain refers to the fragment
//!   before it. A segment belongs to it if it continues the last one. A crash cut off everything else, which is void.
//!   It stays void, because later appends have other chains.
//! - *Are synced records missing?* Every header and every fragment, even a void one, states how far the log was known
//!   to be synced when it was written. If any of them exceeds the readable records, some are missing.

use std::collections::BTreeMap;

use crate::effects::Effects;
use crate::error::{Damage, Flaw};
use crate::format::{Found, Fragment, HEADER_LEN, Header, HeaderFlaw, Kind, MAGIC, SECTOR_LEN, VERSION, seed, written};
use crate::id::{SegmentNumber, Sequence};
use crate::log::{Config, Known, Live, Log};
use crate::records::Records;

/// A recovered log.
#[derive(Clone, Debug)]
pub struct Recovered {
    /// The recovered records.
    pub records: Records,
    /// The data after them.
    pub tail: Tail,
    /// The log, ready for appends. The last records may exist only in a cache until the log reports them as
    /// [durable](Log::durable_through).
    pub log: Log,
}

/// The data after the last record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tail {
    /// There is none.
    Clean,
    /// Parts of records left by a crash. They stay in the files, but do not count.
    Torn {
        /// The file with the first of them.
        segment: SegmentNumber,
        /// Its position in the file.
        offset: u64,
        /// Their total length, including zeros between them.
        bytes: u64,
    },
}

/// Reads a log. The segments may come in any order. Without segments, the log is new.
///
/// The effects make the recovered records durable. Recovery itself writes nothing. The first [`append`](Log::append)
/// begins a new segment, so files of earlier instances are never changed.
///
/// After a failed sync, a page cache can show bytes that the disk lacks and that no later sync writes. So a host that reads through
/// such a cache must write each segment again before it carries out its [`SyncFile`](crate::Effect::SyncFile), as
/// [`FileLog`](crate::files::FileLog) does.
///
/// # Errors
/// [`Damage`], if a file contains anything that no crash leaves.
pub fn recover<'a>(
    config: Config,
    segments: impl IntoIterator<Item = (SegmentNumber, &'a [u8])>,
    effects: &mut Effects,
) -> Result<Recovered, Damage> {
    let mut files = BTreeMap::new();
    for (segment, bytes) in segments {
        if files.insert(segment, bytes).is_some() {
            return Err(Damage::Twice { segment });
        }
    }
    let mut reading = Reading::default();
    for (&segment, bytes) in &files {
        reading.segment(segment, bytes, &files)?;
    }
    reading.finish(config, files.last_key_value().map(|(number, _)| *number), effects)
}

/// The state of recovery.
#[derive(Default)]
struct Reading {
    records: Records,
    live: Vec<Live>,
    /// The header of the first live segment.
    beginning: Option<Header>,
    void: Vec<SegmentNumber>,
    /// The checksum of the last fragment of the last whole record.
    chain: u32,
    claim: Claim,
    cut: Cut,
}

/// The highest record stated as synced.
#[derive(Clone, Copy, Default)]
struct Claim {
    synced_through: Sequence,
    /// The position of the header or fragment with this claim.
    by: Option<(SegmentNumber, u64)>,
}

/// The data after the last whole record.
#[derive(Clone, Copy, Default)]
struct Cut {
    /// The end of that record.
    after: Option<(SegmentNumber, u64)>,
    bytes: u64,
}

impl Claim {
    fn raise(&mut self, synced_through: Sequence, segment: SegmentNumber, offset: u64) {
        if synced_through > self.synced_through {
            *self = Claim { synced_through, by: Some((segment, offset)) };
        }
    }
}

impl Reading {
    /// Reads the next segment, and adds it to the log or to the void segments.
    fn segment(
        &mut self,
        number: SegmentNumber,
        bytes: &[u8],
        files: &BTreeMap<SegmentNumber, &[u8]>,
    ) -> Result<(), Damage> {
        let header = header(number, bytes)?;
        if let Some(header) = header {
            self.claim.raise(header.synced_through, number, 0);
            check_predecessor(&header, number, files)?;
        }
        let status = header.map_or(Ok(Status::Void), |header| self.status(number, &header))?;
        let (cut, had) = (self.cut, self.live.len());
        if let Status::Live(header) = status {
            self.begin(number, header);
        }
        let first = self.records.last().next();
        self.fragments(number, bytes, status)?;
        if self.records.last() < first {
            self.live.truncate(had);
            self.void.push(number);
            self.cut = cut;
            self.cut.after.get_or_insert((number, 0));
            self.cut.bytes += written(bytes).len() as u64;
            if self.live.is_empty() {
                (self.records, self.chain, self.beginning) = (Records::default(), 0, None);
            }
        }
        Ok(())
    }

    /// Continues the log in a segment. It counts as part of the log only if it has a record. Later claims show whether
    /// that record was synced, but no claim covers a mere header.
    fn begin(&mut self, number: SegmentNumber, header: Header) {
        if self.live.is_empty() {
            self.records = Records::after(header.first.previous());
            self.chain = header.chain;
            self.beginning = Some(header);
        }
        self.live.push(Live { number, first: header.first });
        self.cut = Cut { after: Some((number, HEADER_LEN as u64)), bytes: 0 };
    }

    /// Decides whether a segment with this header continues the log.
    ///
    /// A crash can destroy the end of a segment, while a later segment that continued it survives. The later one is
    /// void, and so is every segment that follows it, even if it begins with the right record:
    ///
    /// 1. A process writes record 8 to segment 2 and dies without a sync. The next one reads it, and writes record 9 to
    ///    segment 3.
    /// 2. The machine crashes, and only the name of segment 2 survives. The next instance writes another record 8 to
    ///    segment 4.
    /// 3. Segment 3 begins with record 9, but it was not written after the new record 8.
    ///
    /// A crash never makes the log before a segment longer or different. So any other mismatch is damage.
    fn status(&self, number: SegmentNumber, header: &Header) -> Result<Status, Damage> {
        let Some(last) = self.live.last() else {
            // If there is no earlier file, this is the oldest remaining segment. If all earlier ones are void, the log
            // must begin here with record 1.
            let follows_void = self.void.iter().any(|void| void.get() == header.follows);
            return match (self.void.is_empty(), header.follows, header.first, header.chain) {
                (true, ..) | (false, 0, Sequence(1), 0) => Ok(Status::Live(*header)),
                _ if follows_void => Ok(Status::Void),
                _ => Err(fork(number, (0, Sequence(1), 0), header)),
            };
        };
        let expected = (last.number.get(), self.records.last().next(), self.chain);
        if header.follows == last.number.get() {
            let starts_later = header.first > self.records.last().next();
            return match (header.follows, header.first, header.chain) {
                received if received == expected => Ok(Status::Live(*header)),
                _ if starts_later => Ok(Status::Void),
                _ => Err(fork(number, expected, header)),
            };
        }
        let follows_void = self.void.iter().any(|void| void.get() == header.follows);
        if follows_void { Ok(Status::Void) } else { Err(fork(number, expected, header)) }
    }

    /// Reads every fragment of a segment. Its claim always counts, but its content only if it belongs to the log.
    fn fragments(&mut self, number: SegmentNumber, bytes: &[u8], status: Status) -> Result<(), Damage> {
        let seed = seed(number);
        let mut follow = Follow::new(status, self.chain);
        for (index, sector) in bytes.chunks(SECTOR_LEN).enumerate() {
            let written = written(sector);
            let start = index as u64 * SECTOR_LEN as u64;
            let mut at = match (index, status) {
                (0, Status::Live(_)) => HEADER_LEN,
                // A void segment can have fragments only after a whole header.
                (0, Status::Void) if matches!(header(number, bytes), Ok(Some(_))) => HEADER_LEN,
                (0, Status::Void) => continue,
                _ => 0,
            };
            let mut before = None;
            loop {
                let damaged = |flaw| Damage::Bytes { segment: number, offset: start + at as u64, flaw };
                match Fragment::decode(written, at, seed).map_err(damaged)? {
                    Found::Nothing => break,
                    Found::Unfinished => {
                        follow.unfinished.get_or_insert(start + at as u64);
                        break;
                    }
                    Found::Whole((fragment, sum, len)) => {
                        if let Some(expected) = before.filter(|before| *before != fragment.chain) {
                            return Err(damaged(Flaw::Unlinked { expected, received: fragment.chain }));
                        }
                        before = Some(sum);
                        self.claim.raise(fragment.synced_through, number, start + at as u64);
                        at += len;
                        self.add_fragment(&fragment, sum, (number, start + at as u64), &mut follow)?;
                    }
                }
            }
        }
        self.records.abandon();
        if let (Status::Live(_), Some((_, end))) = (status, self.cut.after) {
            self.cut.bytes = (written(bytes).len() as u64).saturating_sub(end);
        }
        Ok(())
    }

    /// Adds a fragment to its record if it continues the log.
    fn add_fragment(
        &mut self,
        fragment: &Fragment<'_>,
        sum: u32,
        end: (SegmentNumber, u64),
        follow: &mut Follow,
    ) -> Result<(), Damage> {
        let begins = matches!(fragment.kind, Kind::Full | Kind::First);
        let fits = fragment.chain == follow.chain
            && fragment.sequence == self.records.last().next()
            && begins == (follow.record == Record::Between);
        if follow.log == Following::Lost || !fits {
            follow.log = Following::Lost;
            return Ok(());
        }
        // A crash cannot explain the unfinished fragment, because this one continues the log without it.
        if let Some(offset) = follow.unfinished {
            return Err(Damage::Bytes { segment: end.0, offset, flaw: Flaw::Stray });
        }
        self.records.extend(fragment.content);
        follow.chain = sum;
        follow.record = Record::Within;
        if matches!(fragment.kind, Kind::Full | Kind::Last) {
            self.records.finish();
            self.chain = sum;
            self.cut.after = Some(end);
            follow.record = Record::Between;
        }
        Ok(())
    }

    fn finish(self, config: Config, newest: Option<SegmentNumber>, effects: &mut Effects) -> Result<Recovered, Damage> {
        let last = self.records.last();
        let Claim { synced_through, by } = self.claim;
        if let (true, Some(witness), Some((segment, offset))) = (synced_through > last, by, self.cut.after) {
            return Err(Damage::Middle { segment, offset, received: last, expected: synced_through, witness });
        }
        self.check_beginning(synced_through)?;
        let next = match newest {
            None => SegmentNumber::FIRST,
            Some(segment) => segment.next().ok_or(Damage::NumbersExhausted { segment })?,
        };
        let unsynced = self.unsynced();
        let tail = match self.cut {
            Cut { after: Some((segment, offset)), bytes } if bytes > 0 => Tail::Torn { segment, offset, bytes },
            _ => Tail::Clean,
        };
        let Reading { records, live, void, chain, .. } = self;
        let known = Known { next, chain, last, durable_through: synced_through, live, void, unsynced };
        Ok(Recovered { records, tail, log: Log::resume(config, known, effects) })
    }

    /// Checks that all records before the beginning were synced. Segments are removed only once this is stated in a
    /// durable fragment. A void segment never states it about the segments before it.
    fn check_beginning(&self, synced_through: Sequence) -> Result<(), Damage> {
        let Some(header) = self.beginning.filter(|header| header.first.previous() > synced_through) else {
            return Ok(());
        };
        let numbers = (SegmentNumber::new(header.follows), SegmentNumber::new(header.number));
        match numbers {
            (Some(segment), Some(witness)) => Err(Damage::MissingSegment { segment, witness }),
            (_, number) => {
                let segment = number.expect("a header contains the number of its file");
                Err(Damage::Bytes { segment, offset: 0, flaw: Flaw::Header })
            }
        }
    }

    /// Returns the segments that may exist only in the cache. If all records of a segment are known to be synced, then
    /// so are the segment and its name.
    fn unsynced(&self) -> Vec<SegmentNumber> {
        let ends = self.live.iter().skip(1).map(|next| next.first.previous()).chain([self.records.last()]);
        let unknown = |(_, end): &(&Live, Sequence)| *end > self.claim.synced_through;
        self.live.iter().zip(ends).filter(unknown).map(|(segment, _)| segment.number).collect()
    }
}

/// Whether a segment is part of the log.
#[derive(Clone, Copy)]
enum Status {
    Live(Header),
    Void,
}

/// The position of recovery within a segment.
struct Follow {
    log: Following,
    record: Record,
    /// The checksum of the last fragment.
    chain: u32,
    /// The position of the first unfinished fragment.
    unfinished: Option<u64>,
}

#[derive(PartialEq, Eq)]
enum Following {
    OnTrack,
    /// A fragment is missing, or the segment is void.
    Lost,
}

#[derive(PartialEq, Eq)]
enum Record {
    Between,
    Within,
}

impl Follow {
    fn new(status: Status, chain: u32) -> Follow {
        let log = match status {
            Status::Live(_) => Following::OnTrack,
            Status::Void => Following::Lost,
        };
        Follow { log, record: Record::Between, chain, unfinished: None }
    }
}

/// Reads the header of a segment. Returns `None` if a crash left it incomplete.
fn header(segment: SegmentNumber, bytes: &[u8]) -> Result<Option<Header>, Damage> {
    let sector = &bytes[..bytes.len().min(SECTOR_LEN)];
    match Header::decode(written(sector), segment) {
        Ok(Found::Whole(header)) => Ok(Some(header)),
        Ok(Found::Nothing | Found::Unfinished) => Ok(None),
        Err(HeaderFlaw::Magic(received)) => Err(Damage::NotAWal { segment, expected: MAGIC, received }),
        Err(HeaderFlaw::Newer(received)) => Err(Damage::NewerFormat { segment, expected: VERSION, received }),
        Err(HeaderFlaw::Number(received)) => Err(Damage::Misnamed { segment, received }),
        Err(HeaderFlaw::Bytes(flaw)) => Err(Damage::Bytes { segment, offset: 0, flaw }),
    }
}

/// Checks that the previous segment exists. Files are removed from the oldest on, so it may be missing only if it is
/// older than all remaining files.
fn check_predecessor(
    header: &Header,
    witness: SegmentNumber,
    files: &BTreeMap<SegmentNumber, &[u8]>,
) -> Result<(), Damage> {
    let Some(segment) = SegmentNumber::new(header.follows) else { return Ok(()) };
    let removed = files.keys().next().is_some_and(|oldest| segment < *oldest);
    if removed || files.contains_key(&segment) { Ok(()) } else { Err(Damage::MissingSegment { segment, witness }) }
}

fn fork(segment: SegmentNumber, expected: (u64, Sequence, u32), header: &Header) -> Damage {
    Damage::Fork { segment, expected, received: (header.follows, header.first, header.chain) }
}
