//! The bytes of headers and fragments, and the test for torn ones.
//!
//! A sector of a segment is only appended to, in space that was zero. So a crash always leaves a prefix of the written
//! bytes, followed by zeros. [`seal`] decides whether a header or fragment can be such a prefix.

use crate::error::Flaw;
use crate::id::{SegmentNumber, Sequence};

/// The unit of a disk write. A crash may tear it.
pub(crate) const SECTOR_LEN: usize = 512;

/// The first bytes of a segment. None of them is zero. The line ends reveal a transfer in text mode.
pub(crate) const MAGIC: [u8; 8] = *b"\x89WAL\r\n\x1a\n";

/// The written format, and the newest readable one.
pub(crate) const VERSION: u16 = 1;

/// Magic, version and its complement, four numbers, and the chain, followed by the seal.
pub(crate) const HEADER_LEN: usize = 48 + SEAL_LEN;

/// The length of a fragment without its content: shape and its check, chain, sequence, unsynced, and the seal.
pub(crate) const OVERHEAD: usize = FRONT_LEN + SEAL_LEN;

const FRONT_LEN: usize = 20;

/// The checksum, and two end marks that are not zero.
///
/// One mark would be enough to detect a torn fragment. But if damage zeroed it, a synced fragment would look torn. With
/// two marks, a fragment is whole if the first is present, even without the second. So damage to a single byte cannot
/// hide a fragment with both marks: if the first is damaged, the second still shows that the fragment was complete.
const SEAL_LEN: usize = 6;

const END_MARKS: [u8; 2] = [0xa5, 0x5a];

/// Marks a fragment without a claim about synced records.
const NO_CLAIM: u32 = u32::MAX;

/// The header of a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Header {
    pub(crate) number: u64,
    /// The previous segment of this log; 0 for none.
    pub(crate) follows: u64,
    /// The segment's first record.
    pub(crate) first: Sequence,
    /// The last record known to be synced when the segment was begun.
    pub(crate) synced_through: Sequence,
    /// The checksum of the last fragment before this segment.
    pub(crate) chain: u32,
}

/// A part of a record, within one sector.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Fragment<'a> {
    pub(crate) kind: Kind,
    /// The checksum of the previous fragment.
    pub(crate) chain: u32,
    /// The number of its record.
    pub(crate) sequence: Sequence,
    /// The last record known to be synced when the fragment was written; 0 without a claim.
    pub(crate) synced_through: Sequence,
    pub(crate) content: &'a [u8],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Full,
    First,
    Middle,
    Last,
}

impl Kind {
    fn of(number: u16) -> Option<Kind> {
        [Kind::Full, Kind::First, Kind::Middle, Kind::Last].into_iter().find(|kind| kind.number() == number)
    }

    /// Returns a number other than zero, so that the shape is never zero.
    fn number(self) -> u16 {
        match self {
            Kind::Full => 1,
            Kind::First => 2,
            Kind::Middle => 3,
            Kind::Last => 4,
        }
    }
}

/// The result of reading a header or a fragment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Found<T> {
    /// Only zeros up to the end of the sector.
    Nothing,
    /// An incomplete beginning, followed by zeros up to the end of the sector.
    Unfinished,
    /// A complete header or fragment.
    Whole(T),
}

/// An error in a header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HeaderFlaw {
    Magic([u8; 8]),
    Newer(u16),
    Number(u64),
    Bytes(Flaw),
}

/// Returns the part of a sector up to its last byte other than zero.
pub(crate) fn written(sector: &[u8]) -> &[u8] {
    let end = sector.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    &sector[..end]
}

impl Header {
    pub(crate) fn encode(&self, bytes: &mut Vec<u8>) {
        let from = bytes.len();
        bytes.extend(MAGIC);
        bytes.extend(VERSION.to_le_bytes());
        bytes.extend((!VERSION).to_le_bytes());
        bytes.extend(self.number.to_le_bytes());
        bytes.extend(self.follows.to_le_bytes());
        bytes.extend(self.first.0.to_le_bytes());
        bytes.extend(self.synced_through.0.to_le_bytes());
        bytes.extend(self.chain.to_le_bytes());
        append_seal(bytes, from, 0);
    }

    /// Decodes the header of this segment from the [`written`] part of its first sector.
    pub(crate) fn decode(written: &[u8], number: SegmentNumber) -> Result<Found<Header>, HeaderFlaw> {
        if written.is_empty() {
            return Ok(Found::Nothing);
        }
        let magic = array::<8>(written, 0);
        let present = written.len().min(MAGIC.len());
        if magic[..present] != MAGIC[..present] {
            return Err(HeaderFlaw::Magic(magic));
        }
        if written.len() >= 12 {
            let (version, complement) = (u16_at(written, 8), u16_at(written, 10));
            if version != !complement || version == 0 {
                return Err(HeaderFlaw::Bytes(Flaw::Shape { received: version, check: complement }));
            }
            if version > VERSION {
                return Err(HeaderFlaw::Newer(version));
            }
        }
        match seal(written, HEADER_LEN, 0).map_err(HeaderFlaw::Bytes)? {
            Found::Whole(_) => {}
            Found::Nothing | Found::Unfinished => return Ok(Found::Unfinished),
        }
        let header = Header {
            number: u64_at(written, 12),
            follows: u64_at(written, 20),
            first: Sequence(u64_at(written, 28)),
            synced_through: Sequence(u64_at(written, 36)),
            chain: u32_at(written, 44),
        };
        if header.number != number.get() {
            return Err(HeaderFlaw::Number(header.number));
        }
        // No log has more than half of all numbers. The limit leaves room for counting.
        let ordered = header.follows < header.number && header.synced_through < header.first;
        if !ordered || header.first.0 > u64::MAX / 2 {
            return Err(HeaderFlaw::Bytes(Flaw::Header));
        }
        Ok(Found::Whole(header))
    }
}

impl Fragment<'_> {
    /// Appends the fragment for the segment with this [`seed`], and returns its checksum.
    pub(crate) fn encode(&self, bytes: &mut Vec<u8>, seed: u32) -> u32 {
        let from = bytes.len();
        let len = u16::try_from(OVERHEAD + self.content.len()).expect("a fragment fits into a sector");
        let shape = self.kind.number() << 12 | len;
        let unsynced = u32::try_from(self.sequence.0 - self.synced_through.0).unwrap_or(NO_CLAIM);
        bytes.extend(shape.to_le_bytes());
        bytes.extend(shape_check(shape).to_le_bytes());
        bytes.extend(self.chain.to_le_bytes());
        bytes.extend(self.sequence.0.to_le_bytes());
        bytes.extend(unsynced.to_le_bytes());
        bytes.extend(self.content);
        append_seal(bytes, from, seed)
    }

    /// Decodes the fragment at `at` in the [`written`] part of a sector. Returns it with its checksum and its length.
    pub(crate) fn decode(written: &[u8], at: usize, seed: u32) -> Result<Found<(Fragment<'_>, u32, usize)>, Flaw> {
        let bytes = written.get(at..).unwrap_or_default();
        if bytes.is_empty() {
            return Ok(Found::Nothing);
        }
        let room = SECTOR_LEN - at;
        if room < OVERHEAD {
            return Err(Flaw::Padding { received: bytes[bytes.len() - 1] });
        }
        let Some((kind, len)) = shape(bytes, room)? else { return Ok(Found::Unfinished) };
        let sum = match seal(bytes, len, seed)? {
            Found::Whole(sum) => sum,
            Found::Nothing | Found::Unfinished => return Ok(Found::Unfinished),
        };
        let sequence = Sequence(u64_at(bytes, 8));
        let synced_through = match u32_at(bytes, 16) {
            NO_CLAIM => Sequence(0),
            unsynced => Sequence(sequence.0.saturating_sub(unsynced.into())),
        };
        let content = &bytes[FRONT_LEN..len - SEAL_LEN];
        Ok(Found::Whole((Fragment { kind, chain: u32_at(bytes, 4), sequence, synced_through, content }, sum, len)))
    }
}

/// Returns the initial checksum of a segment's fragments. It makes a fragment invalid in any other segment.
pub(crate) fn seed(number: SegmentNumber) -> u32 {
    crc32c::crc32c(&number.get().to_le_bytes())
}

/// Returns kind and length, or `None` if they are incomplete.
///
/// The length gives the position of the seal. If a damaged length were trusted, the fragment could seem to end after
/// the written bytes, and look unfinished. A synced record would then be cut as a torn tail.
fn shape(bytes: &[u8], room: usize) -> Result<Option<(Kind, usize)>, Flaw> {
    let (received, check) = (u16_at(bytes, 0), u16_at(bytes, 2));
    let flaw = Flaw::Shape { received, check };
    let (kind, len) = (Kind::of(received >> 12), usize::from(received & 0x0fff));
    // The last byte of the check is never zero, so a length below four means that it was never written.
    let present = bytes.len().min(4);
    let check_agrees =
        shape_check(received).to_le_bytes()[..present.saturating_sub(2)] == bytes[2.min(present)..present];
    let possible = kind.is_some() && (OVERHEAD..=room).contains(&len);
    match (present, kind) {
        (1, _) => Ok(None),
        (_, Some(kind)) if possible && check_agrees => Ok((present == 4).then_some((kind, len))),
        _ => Err(flaw),
    }
}

/// Returns the check of a shape. At least four bits differ between any two shapes with their checks.
///
/// A complement would not be enough. If the same bit flipped in both, a length could grow, and a synced record would look torn.
fn shape_check(shape: u16) -> u16 {
    !(shape ^ shape.rotate_right(1) ^ shape.rotate_right(2))
}

/// Appends the checksum of the bytes since `from`, and the end marks.
fn append_seal(bytes: &mut Vec<u8>, from: usize, seed: u32) -> u32 {
    let sum = crc32c::crc32c_append(seed, &bytes[from..]);
    bytes.extend(sum.to_le_bytes());
    bytes.extend(END_MARKS);
    sum
}

/// Checks the seal of a header or fragment of length `len`. `bytes` ends with the sector's last byte other than zero.
///
/// If any byte of the checksum is present, all bytes before it were written and must match it. The present bytes of the
/// checksum must match too. So the result is `Unfinished` only if the cut lies before the checksum, within a matching
/// one, or just after it.
fn seal(bytes: &[u8], len: usize, seed: u32) -> Result<Found<u32>, Flaw> {
    let sum_at = len - SEAL_LEN;
    let present = bytes.len().saturating_sub(sum_at);
    if present == 0 {
        return Ok(Found::Unfinished);
    }
    let sum = crc32c::crc32c_append(seed, &bytes[..sum_at]);
    let stored: [u8; 4] = array(bytes, sum_at);
    if sum.to_le_bytes()[..present.min(4)] != stored[..present.min(4)] {
        return Err(Flaw::Checksum { expected: sum, received: u32::from_le_bytes(stored) });
    }
    for (mark, expected) in END_MARKS.into_iter().enumerate() {
        let Some(&received) = bytes.get(sum_at + 4 + mark) else {
            return Ok(if mark == 0 { Found::Unfinished } else { Found::Whole(sum) });
        };
        if received != expected {
            return Err(Flaw::EndMark { expected, received });
        }
    }
    Ok(Found::Whole(sum))
}

/// Returns the bytes at `at`, filled up with zeros.
fn array<const LEN: usize>(bytes: &[u8], at: usize) -> [u8; LEN] {
    let mut array = [0; LEN];
    let present = bytes.get(at..).unwrap_or_default();
    let present = &present[..present.len().min(LEN)];
    array[..present.len()].copy_from_slice(present);
    array
}

fn u16_at(bytes: &[u8], at: usize) -> u16 {
    u16::from_le_bytes(array(bytes, at))
}

fn u32_at(bytes: &[u8], at: usize) -> u32 {
    u32::from_le_bytes(array(bytes, at))
}

fn u64_at(bytes: &[u8], at: usize) -> u64 {
    u64::from_le_bytes(array(bytes, at))
}
