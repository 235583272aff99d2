//! Records on disk, in append-only files. Each life of a node writes to a file of its own, and to no other.
//!
//! A record consists of its length, a checksum, and its content. A journal consists of the records of all its files,
//! one life after the other. Each file counts up to its first incomplete record. So a record missed by one life never
//! comes back. In a single file it could:
//!
//! 1. The first life writes records A and B. A crash drops the first bytes of A, and keeps the rest of A, and B.
//! 2. The second life finds no record, and acts on that. It writes C in the place of A, and another crash keeps only the
//!    first bytes of C.
//! 3. If these bytes equal the first bytes of A, the third life finds A and B.

use crate::engine::disk::File;
use crate::vocabulary::Request;

/// The log of one life: records on a disk. A crash of this disk can lose or tear unsynced writes.
///
/// A journal does not detect other damage. It takes bit rot for a torn write, and loses the rest of that file in
/// silence.
#[derive(Clone, Debug, Default)]
pub struct Journal {
    /// The file of this life, once there is something to write.
    pub(super) file: Option<File>,
    /// The offset of the next record.
    pub(super) end: u64,
    /// The sync under way: at most one.
    pub(super) syncing: Option<Request>,
    /// Whether to sync again, because records were written during the sync.
    pub(super) sync_again: bool,
    /// The bytes of the last record; reused for each.
    pub(super) bytes: Vec<u8>,
}

/// The content of a log at boot.
#[derive(Clone, Debug)]
pub struct Found<R> {
    /// The records, in the order in which they were written.
    pub records: Vec<R>,
    /// The end of the log.
    pub tail: Tail,
}

/// The bytes behind the last record of a log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Tail {
    /// There are none.
    Clean,
    /// A crash left parts of records.
    Torn,
}

/// Length and checksum: four bytes each.
const HEADER_LEN: usize = 8;

/// Replaces `bytes` by a record with this content.
pub(super) fn frame(content: &[u8], bytes: &mut Vec<u8>) {
    let len = u32::try_from(content.len()).expect("a record is shorter than 4 GiB").to_le_bytes();
    bytes.clear();
    bytes.extend_from_slice(&len);
    bytes.extend_from_slice(&checksum(&len, content).to_le_bytes());
    bytes.extend_from_slice(content);
}

fn checksum(len: &[u8], content: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c(len), content)
}

/// Appends the records of a file to `records`. Returns the tail of the file.
pub(super) fn read<R>(bytes: &[u8], decode: impl Fn(&[u8]) -> Option<R>, records: &mut Vec<R>) -> Result<Tail, String> {
    let mut end = 0;
    while let Some(content) = next(&bytes[end..]) {
        let record = decode(content).ok_or_else(|| format!("the record at byte {end} cannot be decoded"))?;
        records.push(record);
        end += HEADER_LEN + content.len();
    }
    Ok(if end == bytes.len() { Tail::Clean } else { Tail::Torn })
}

/// Returns the content of the record at the front, if it is whole.
fn next(bytes: &[u8]) -> Option<&[u8]> {
    let (header, rest) = bytes.split_at_checked(HEADER_LEN)?;
    let (len, sum) = header.split_at(4);
    let content = rest.get(..u32::from_le_bytes(len.try_into().ok()?) as usize)?;
    // A dropped write leaves zeros, which would pass for a record without content.
    (!content.is_empty() && sum == checksum(len, content).to_le_bytes()).then_some(content)
}

#[cfg(test)]
mod tests {
    use super::*;

    const WORDS: [&str; 4] = ["!", "!ahoy", "!land", "!"];

    /// Accepts words with an exclamation mark at the front.
    fn decode(content: &[u8]) -> Option<String> {
        String::from_utf8(content.to_vec()).ok().filter(|word| word.starts_with('!'))
    }

    fn framed(word: &str) -> Vec<u8> {
        let mut bytes = Vec::new();
        frame(word.as_bytes(), &mut bytes);
        bytes
    }

    fn read_all(bytes: &[u8]) -> Result<(Vec<String>, Tail), String> {
        let mut records = Vec::new();
        read(bytes, decode, &mut records).map(|tail| (records, tail))
    }

    #[test]
    fn written_records_are_read_back() {
        assert_eq!(read_all(&WORDS.map(framed).concat()), Ok((WORDS.map(str::to_owned).to_vec(), Tail::Clean)));
        assert_eq!(read_all(&[]), Ok((Vec::new(), Tail::Clean)));
    }

    #[test]
    fn a_cut_or_changed_byte_ends_the_file_before_its_record() {
        let framed = WORDS.map(framed);
        let starts: Vec<usize> = (0..framed.len()).map(|record| framed[..record].concat().len()).collect();
        let bytes = framed.concat();
        for at in 0..bytes.len() {
            let before = starts.iter().rposition(|start| *start <= at).expect("the first record starts at 0");
            let expected = WORDS[..before].iter().map(|word| (*word).to_owned()).collect::<Vec<_>>();
            let tail = if starts.contains(&at) { Tail::Clean } else { Tail::Torn };
            assert_eq!(read_all(&bytes[..at]), Ok((expected.clone(), tail)), "cut at {at}");
            let mut changed = bytes.clone();
            changed[at] ^= 1;
            assert_eq!(read_all(&changed), Ok((expected, Tail::Torn)), "changed at {at}");
        }
    }

    #[test]
    fn a_record_behind_a_dropped_one_does_not_count() {
        let dropped = vec![0; framed("!ahoy").len()];
        assert_eq!(read_all(&[dropped, framed("!land")].concat()), Ok((Vec::new(), Tail::Torn)));
    }

    #[test]
    fn a_whole_record_that_cannot_be_decoded_is_refused() {
        assert_eq!(read_all(&framed("?")), Err("the record at byte 0 cannot be decoded".to_owned()));
    }
}
