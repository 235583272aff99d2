//! The pages that SQLite would see after its recovery.

use std::collections::BTreeMap;

const DATABASE_MAGIC: &[u8] = b"SQLite format 3\0";
const JOURNAL_MAGIC: &[u8] = b"\xd9\xd5\x05\xf9\x20\xa1\x63\xd7";

/// Its lowest bit is set if the checksums read big-endian words.
const WAL_MAGIC: u32 = 0x377f_0682;
const WAL_HEADER_SIZE: usize = 32;
const FRAME_HEADER_SIZE: usize = 24;

pub(super) struct Pages<'a> {
    file: &'a [u8],
    size: usize,
    count: u32,
    /// The pages that the journal or the log has in place of those in the file.
    replaced: BTreeMap<u32, &'a [u8]>,
}

impl<'a> Pages<'a> {
    /// Returns none if the file is no database, or an encrypted one.
    pub(super) fn committed(file: &'a [u8], wal: &'a [u8], journal: &'a [u8]) -> Option<Pages<'a>> {
        let mut pages = Pages { file, size: 0, count: 0, replaced: BTreeMap::new() };
        // SQLite discards the other files of an empty database.
        if file.is_empty() {
            return Some(pages);
        }
        // A crash may have torn the header of the file, so a journal has its own account.
        if let (true, Some(count), Some(size)) =
            (journal.starts_with(JOURNAL_MAGIC), word(journal, 16), word(journal, 24))
        {
            (pages.size, pages.count) = (page_size(size)?, count);
            pages.roll_back(journal);
        } else {
            let size = word(file, 16)? >> 16;
            pages.size = page_size(if size == 1 { 1 << 16 } else { size })?;
            pages.count = u32::try_from(file.len() / pages.size).ok()?;
        }
        pages.roll_forward(wal);
        let is_empty = pages.count == 0 && !journal.is_empty();
        (is_empty || pages.get(1)?.starts_with(DATABASE_MAGIC)).then_some(pages)
    }

    /// The first page has the number 1.
    pub(super) fn get(&self, number: u32) -> Option<&'a [u8]> {
        let index = number.checked_sub(1).filter(|index| *index < self.count)? as usize;
        self.replaced.get(&number).copied().or_else(|| self.file.get(index * self.size..)?.get(..self.size))
    }

    /// Restores the old pages of an unfinished transaction, up to the first one that was not wholly written.
    fn roll_back(&mut self, journal: &'a [u8]) -> Option<()> {
        let sector_size = word(journal, 20).filter(|size| *size >= 32)? as usize;
        let mut at = 0;
        // Each sync within the transaction begins a further segment.
        while journal.get(at..)?.starts_with(JOURNAL_MAGIC) {
            let (count, nonce) = (word(journal, at + 8)?, word(journal, at + 12)?);
            at += sector_size;
            for _ in 0..count {
                let (number, page) = (word(journal, at)?, journal.get(at + 4..at + 4 + self.size)?);
                let samples = page[1..].iter().rev().skip(199).step_by(200);
                let checksum = samples.fold(nonce, |sum, byte| sum.wrapping_add(u32::from(*byte)));
                at += self.size + 8;
                (number != 0 && word(journal, at - 4)? == checksum).then_some(())?;
                self.replaced.insert(number, page);
            }
            at = at.next_multiple_of(sector_size);
        }
        Some(())
    }

    /// Applies the transactions of the log, up to the first frame that is torn or from before its last restart.
    fn roll_forward(&mut self, wal: &'a [u8]) -> Option<()> {
        let (header, frames) = wal.split_at_checked(WAL_HEADER_SIZE)?;
        let magic = word(header, 0).filter(|magic| magic & !1 == WAL_MAGIC)?;
        let stored = |bytes, at| Some([word(bytes, at)?, word(bytes, at + 4)?]);
        let mut sums = checksum([0; 2], &header[..24], magic);
        (word(header, 8)? as usize == self.size && stored(header, 24)? == sums).then_some(())?;
        let mut uncommitted = Vec::new();
        for frame in frames.chunks_exact(FRAME_HEADER_SIZE + self.size) {
            let page = &frame[FRAME_HEADER_SIZE..];
            sums = checksum(checksum(sums, &frame[..8], magic), page, magic);
            let has_salts = frame[8..16] == header[16..24];
            (has_salts && stored(frame, 16)? == sums).then_some(())?;
            uncommitted.push((word(frame, 0)?, page));
            // Only the last frame of a transaction has the size of the database.
            if let count @ 1.. = word(frame, 4)? {
                self.count = count;
                self.replaced.extend(uncommitted.drain(..));
            }
        }
        Some(())
    }
}

/// Returns the big-endian integer at an offset.
pub(super) fn word(bytes: &[u8], at: usize) -> Option<u32> {
    bytes.get(at..)?.first_chunk().copied().map(u32::from_be_bytes)
}

fn page_size(size: u32) -> Option<usize> {
    (size.is_power_of_two() && (512..=1 << 16).contains(&size)).then_some(size as usize)
}

fn checksum(sums: [u32; 2], bytes: &[u8], magic: u32) -> [u32; 2] {
    let read = |word| if magic & 1 == 1 { u32::from_be_bytes(word) } else { u32::from_le_bytes(word) };
    bytes.as_chunks().0.as_chunks().0.iter().fold(sums, |[first, second], [one, other]| {
        let first = first.wrapping_add(read(*one)).wrapping_add(second);
        [first, second.wrapping_add(read(*other)).wrapping_add(first)]
    })
}
