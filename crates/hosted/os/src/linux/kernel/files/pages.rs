//! The content of a sparse file, and sets of its pages.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Range;

use crate::linux::kernel::base::Buffer;
use crate::linux::kernel::error::Error;

pub const PAGE_LEN: u64 = 4_096;

const ZEROS: [u8; PAGE_LEN as usize] = [0; PAGE_LEN as usize];

/// The bytes that [`Pages::difference`] compares at once.
const BLOCK_LEN: usize = 128;

/// The bytes of a file. A page can be short or missing, and zeros stand for the rest.
#[derive(Default)]
pub struct Pages {
    /// Until its first change, a page stays in the message of the boot.
    pages: BTreeMap<u64, Cow<'static, [u8]>>,
    len: u64,
}

/// The pages that hold some bytes.
pub fn pages_of(bytes: &Range<u64>) -> Range<u64> {
    bytes.start / PAGE_LEN..bytes.end.div_ceil(PAGE_LEN)
}

/// The pages that lie wholly within some bytes.
pub fn pages_within(bytes: &Range<u64>) -> Range<u64> {
    let start = bytes.start.div_ceil(PAGE_LEN);
    start..start.max(bytes.end / PAGE_LEN)
}

/// Splits bytes into the number of each page, and the bytes within that page.
fn pieces(bytes: Range<u64>) -> impl Iterator<Item = (u64, Range<usize>)> {
    pages_of(&bytes).map(move |page| {
        let within = |at: u64| at.saturating_sub(page * PAGE_LEN).min(PAGE_LEN) as usize;
        (page, within(bytes.start)..within(bytes.end))
    })
}

impl Pages {
    pub fn new(len: u64, pages: impl Iterator<Item = (u64, &'static [u8])>) -> Pages {
        Pages { pages: pages.map(|(page, bytes)| (page, bytes.into())).collect(), len }
    }

    pub fn len(&self) -> u64 {
        self.len
    }

    /// The number of pages that hold data, among these.
    pub fn count_in(&self, pages: Range<u64>) -> u64 {
        self.pages.range(pages).count() as u64
    }

    pub fn count(&self) -> u64 {
        self.pages.len() as u64
    }

    pub fn has(&self, page: u64) -> bool {
        self.pages.contains_key(&page)
    }

    /// Each page with its position in the file.
    pub fn iter(&self) -> impl Iterator<Item = (u64, &[u8])> {
        self.pages.iter().map(|(page, bytes)| (page * PAGE_LEN, &bytes[..]))
    }

    /// Copies as many bytes as the file and the buffer have. Returns their number.
    pub fn read(&self, at: u64, into: &mut dyn Buffer) -> Result<usize, Error> {
        let len = self.len.saturating_sub(at).min(into.left() as u64);
        for (page, within) in pieces(at..at + len) {
            let bytes = self.pages.get(&page).map_or(&[][..], |bytes| bytes);
            let bytes = &bytes[within.start.min(bytes.len())..within.end.min(bytes.len())];
            into.put(bytes)?;
            into.put(&ZEROS[..within.len() - bytes.len()])?;
        }
        Ok(len as usize)
    }

    /// The first to the last position in which a page differs from these bytes.
    pub fn difference(&self, page: u64, new: &[u8]) -> Option<Range<usize>> {
        let old = self.pages.get(&page).map_or(&[][..], |bytes| bytes);
        let mut padded = ZEROS;
        padded[..old.len()].copy_from_slice(old);
        // Most of a page is equal, and a comparison of blocks is much faster than one of bytes.
        let blocks = || new.chunks(BLOCK_LEN).zip(padded[..new.len()].chunks(BLOCK_LEN));
        let (first, last) = (blocks().position(|(a, b)| a != b)?, blocks().rposition(|(a, b)| a != b)?);
        let changed = first * BLOCK_LEN..new.len().min((last + 1) * BLOCK_LEN);
        let differs = |at: &usize| new[*at] != padded[*at];
        Some(changed.clone().find(differs)?..changed.clone().rfind(differs)? + 1)
    }

    pub fn write(&mut self, at: u64, mut bytes: &[u8]) {
        let end = at + bytes.len() as u64;
        for (page, within) in pieces(at..end) {
            let (page, piece) = (self.pages.entry(page).or_default().to_mut(), bytes.split_off(..within.len()));
            page.resize(page.len().max(within.end), 0);
            page[within].copy_from_slice(piece.expect("the pieces have the length of the bytes"));
        }
        self.len = self.len.max(end);
    }

    pub fn resize(&mut self, len: u64) {
        self.pages.split_off(&len.div_ceil(PAGE_LEN));
        if let Some(last) = self.pages.get_mut(&(len / PAGE_LEN)) {
            last.to_mut().truncate((len % PAGE_LEN) as usize);
        }
        self.len = len;
    }

    /// Fills some bytes with zeros, and frees their whole pages.
    pub fn punch(&mut self, bytes: Range<u64>) {
        self.pages.extract_if(pages_within(&bytes), |_, _| true).for_each(drop);
        for (page, content) in self.pages.range_mut(pages_of(&bytes)) {
            let within = |at: u64| at.saturating_sub(page * PAGE_LEN).min(content.len() as u64) as usize;
            let within = within(bytes.start)..within(bytes.end);
            content.to_mut()[within].fill(0);
        }
    }

    /// The first position from this one on that is not in a hole.
    pub fn next_data(&self, at: u64) -> Option<u64> {
        self.pages.range(at / PAGE_LEN..).next().map(|(page, _)| at.max(page * PAGE_LEN))
    }

    /// The first position from this one on that is in a hole. The end of the file counts as one.
    pub fn next_hole(&self, at: u64) -> u64 {
        let hole = (at / PAGE_LEN..).find(|page| !self.has(*page)).expect("a file has an end");
        (hole * PAGE_LEN).clamp(at, self.len)
    }
}

/// Returns what is left of a range before and after a cut.
pub fn around(range: &Range<u64>, cut: &Range<u64>) -> impl Iterator<Item = Range<u64>> + use<> {
    [range.start..range.end.min(cut.start), range.start.max(cut.end)..range.end].into_iter().filter(|it| !it.is_empty())
}

/// Removes a range from a set of sorted ranges.
pub fn subtract(set: &mut Vec<Range<u64>>, cut: &Range<u64>) {
    *set = set.iter().flat_map(|range| around(range, cut)).collect();
}

/// Adds a range to a set of sorted ranges.
pub fn unite(set: &mut Vec<Range<u64>>, mut new: Range<u64>) {
    let touching = set.partition_point(|it| it.end < new.start)..set.partition_point(|it| it.start <= new.end);
    for range in set.drain(touching.clone()) {
        new = new.start.min(range.start)..new.end.max(range.end);
    }
    set.insert(touching.start, new);
}
