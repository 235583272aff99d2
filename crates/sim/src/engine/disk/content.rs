//! The bytes of a file in memory.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::ops::Range;

use super::data::{Data, Page};
use crate::vocabulary::content_hash;

/// The length of a sector in bytes. A disk writes or loses a sector as a whole, unless it is torn.
pub(super) const SECTOR_LEN: u64 = 512;

/// The length of a page of the page cache, and of a block of the file system.
pub(super) const PAGE_LEN: u64 = 4_096;

pub(super) type Sector = [u8; SECTOR_LEN as usize];

/// The bytes of a file.
#[derive(Clone)]
pub(crate) enum Content {
    /// All bytes in one piece, because [`Io::surviving`](crate::Io::surviving) returns a slice.
    Dense(Vec<u8>),
    /// The written pages by their numbers. Copies share their pages. `history` is a hash of all changes so far.
    Sparse { pages: BTreeMap<u64, Page>, len: u64, history: u64 },
}

impl Content {
    pub(super) const EMPTY: Content = Content::Sparse { pages: BTreeMap::new(), len: 0, history: 0 };

    pub(crate) fn len(&self) -> u64 {
        match self {
            Content::Dense(bytes) => bytes.len() as u64,
            Content::Sparse { len, .. } => *len,
        }
    }

    /// All bytes of a dense file.
    pub(super) fn as_slice(&self) -> &[u8] {
        match self {
            Content::Dense(bytes) => bytes,
            Content::Sparse { .. } => panic!("a process uses either the files of `Io` or its file system"),
        }
    }

    /// The pages that are no holes, in order.
    pub(crate) fn pages(&self) -> Vec<(u64, Page)> {
        match self {
            Content::Dense(bytes) => (0..).zip(bytes.chunks(PAGE_LEN as usize).map(Page::from)).collect(),
            Content::Sparse { pages, .. } => pages.iter().map(|(page, bytes)| (*page, bytes.clone())).collect(),
        }
    }

    /// A hash that differs whenever the pages do. Equal pages have equal ones only after the same changes.
    pub(super) fn fingerprint(&self) -> u64 {
        match self {
            Content::Dense(bytes) => content_hash(bytes),
            Content::Sparse { history, .. } => *history,
        }
    }

    /// The bytes of a page, unless it is a hole.
    pub(super) fn page(&self, page: u64) -> Option<&[u8]> {
        match self {
            Content::Dense(bytes) => bytes.chunks(PAGE_LEN as usize).nth(page as usize),
            Content::Sparse { pages, .. } => pages.get(&page).map(|bytes| &**bytes),
        }
    }

    /// The number of bytes outside of holes. Only these are on the disk, so only these can be damaged.
    pub(super) fn stored(&self) -> u64 {
        let Content::Sparse { pages, len, .. } = self else { return self.len() };
        let last = pages.last_key_value().map(|(page, _)| PAGE_LEN.min(len - page * PAGE_LEN));
        last.map_or(0, |last| (pages.len() as u64 - 1) * PAGE_LEN + last)
    }

    /// The offset of one of the [stored](Self::stored) bytes.
    pub(super) fn nth_stored(&self, nth: u64) -> u64 {
        let Content::Sparse { pages, .. } = self else { return nth };
        pages.keys().nth((nth / PAGE_LEN) as usize).map_or(nth, |page| page * PAGE_LEN + nth % PAGE_LEN)
    }

    /// The number of sectors outside of holes.
    pub(super) fn sectors(&self) -> u64 {
        self.stored().div_ceil(SECTOR_LEN)
    }

    /// The number of one of these sectors.
    pub(super) fn nth_sector(&self, nth: u64) -> u64 {
        self.nth_stored(nth * SECTOR_LEN) / SECTOR_LEN
    }

    /// Writes bytes. The file grows if necessary.
    #[inline]
    pub(super) fn write(&mut self, at: u64, bytes: &[u8]) {
        match self {
            _ if bytes.is_empty() => {}
            Content::Dense(all) => overwrite(all, at as usize, bytes),
            Content::Sparse { .. } => self.write_pages(at, bytes, content_hash(bytes), None),
        }
    }

    /// Writes to a sparse file. Its pages share only the data that somebody else keeps anyway, or each could hold on to a large write.
    pub(super) fn write_data(&mut self, at: u64, data: &Data) {
        if !data.is_empty() {
            self.write_pages(at, data, data.hash(), Some(data).filter(|data| data.is_shared()));
        }
    }

    #[inline(never)]
    fn write_pages(&mut self, at: u64, bytes: &[u8], hash: u64, shared: Option<&Data>) {
        let Content::Sparse { pages, len, history } = self else { unreachable!("a dense file has no pages") };
        let range = at..at + bytes.len() as u64;
        (*len, *history) = (range.end.max(*len), content_hash(&(*history, "write", at, hash)));
        for page in units(&range, PAGE_LEN) {
            let part = overlap(&range, &span(page, PAGE_LEN));
            let [start, end] = [part.start, part.end].map(|at| (at - page * PAGE_LEN) as usize);
            let shared = shared.filter(|_| start == 0);
            let shared = shared.map(|data| data.page((part.start - at) as usize..(part.end - at) as usize));
            let stored = match (pages.entry(page), shared) {
                (Entry::Vacant(hole), Some(shared)) => {
                    hole.insert(shared);
                    continue;
                }
                (Entry::Occupied(mut old), Some(shared)) if old.get().len() <= end => {
                    old.insert(shared);
                    continue;
                }
                (entry, _) => entry.or_default().to_mut(),
            };
            // By itself, a vector could grow to almost two pages.
            stored.reserve_exact(end.next_power_of_two().saturating_sub(stored.len()));
            overwrite(stored, start, slice(bytes, at, &part));
        }
    }

    pub(super) fn resize(&mut self, new_len: u64) {
        match self {
            Content::Dense(bytes) => bytes.resize(new_len as usize, 0),
            Content::Sparse { len, history, .. } => {
                *history = content_hash(&(*history, "resize", new_len));
                let old_len = std::mem::replace(len, new_len);
                self.punch(new_len..old_len.next_multiple_of(PAGE_LEN));
            }
        }
    }

    /// Fills a range with zeros, and frees its whole pages. The length stays.
    pub(super) fn punch(&mut self, range: Range<u64>) {
        let Content::Sparse { pages, history, .. } = self else { unreachable!("`Io` cannot punch holes") };
        *history = content_hash(&(*history, "punch", &range));
        let is_whole = |page: &u64, bytes: &mut Page| {
            let part = overlap(&range, &span(*page, PAGE_LEN));
            if part.end - part.start == PAGE_LEN {
                return true;
            }
            let inside = |at: u64| bytes.len().min((at - page * PAGE_LEN) as usize);
            let zeroed = inside(part.start)..inside(part.end);
            if zeroed.end == bytes.len() && !zeroed.is_empty() {
                bytes.to_mut().truncate(zeroed.start);
            } else if !zeroed.is_empty() {
                bytes.to_mut()[zeroed].fill(0);
            }
            false
        };
        pages.extract_if(units(&range, PAGE_LEN), is_whole).for_each(drop);
    }

    /// Returns the bytes of a sector, with zeros after the end of the file.
    pub(super) fn sector(&self, sector: u64) -> Sector {
        let (mut image, at) = ([0; SECTOR_LEN as usize], sector * SECTOR_LEN);
        let rest = self.page(at / PAGE_LEN).and_then(|page| page.get((at % PAGE_LEN) as usize..)).unwrap_or_default();
        let len = rest.len().min(image.len());
        image[..len].copy_from_slice(&rest[..len]);
        image
    }

    /// Writes the bytes of a sector, up to the end of the file.
    pub(super) fn put(&mut self, sector: u64, bytes: &Sector) {
        let at = sector * SECTOR_LEN;
        self.write(at, &bytes[..self.len().saturating_sub(at).min(SECTOR_LEN) as usize]);
    }
}

#[inline]
fn overwrite(all: &mut Vec<u8>, at: usize, bytes: &[u8]) {
    if at == all.len() {
        return all.extend_from_slice(bytes);
    }
    let end = at + bytes.len();
    if all.len() < end {
        all.resize(end, 0);
    }
    all[at..end].copy_from_slice(bytes);
}

/// The numbers of the sectors or pages that a range of bytes touches.
pub(super) fn units(range: &Range<u64>, unit_len: u64) -> Range<u64> {
    if range.is_empty() { 0..0 } else { range.start / unit_len..range.end.div_ceil(unit_len) }
}

/// The bytes of a sector or a page.
pub(super) fn span(unit: u64, unit_len: u64) -> Range<u64> {
    unit * unit_len..(unit + 1) * unit_len
}

/// The common part of two ranges. It can be empty.
pub(super) fn overlap(one: &Range<u64>, other: &Range<u64>) -> Range<u64> {
    one.start.max(other.start)..one.end.min(other.end)
}

/// A part of the bytes that begin at the offset `at` of a file.
pub(super) fn slice<'a>(bytes: &'a [u8], at: u64, part: &Range<u64>) -> &'a [u8] {
    &bytes[(part.start - at) as usize..(part.end - at) as usize]
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Many changes begin or end with a page.
    fn offset() -> impl Strategy<Value = u64> {
        prop_oneof![(0..4_u64).prop_map(|page| page * PAGE_LEN), 0..3 * PAGE_LEN]
    }

    fn bytes(content: &Content) -> Vec<u8> {
        let sectors = (0..content.len().div_ceil(SECTOR_LEN)).flat_map(|sector| content.sector(sector));
        sectors.take(content.len() as usize).collect()
    }

    proptest! {
        #[test]
        fn shared_pages_act_as_copies_and_other_bytes_have_another_fingerprint(
            changes in prop::collection::vec((0..5, offset(), offset(), 1..=u8::MAX), 1..12),
        ) {
            let (mut shared, mut copied, mut model) = (Content::EMPTY, Content::EMPTY, Vec::new());
            let (mut kept, mut seen) = (Vec::new(), BTreeMap::new());
            for (kind, at, len, byte) in changes {
                let (start, end) = (at as usize, (at + len) as usize);
                match kind {
                    0 => {
                        [&mut shared, &mut copied].into_iter().for_each(|content| content.resize(at));
                        model.resize(start, 0);
                    }
                    1 => {
                        [&mut shared, &mut copied].into_iter().for_each(|content| content.punch(at..at + len));
                        model.iter_mut().take(end).skip(start).for_each(|byte| *byte = 0);
                    }
                    _ if len == 0 => {}
                    _ => {
                        let new = Vec::from_iter((0..len).map(|at| byte.wrapping_add((at / 97) as u8)));
                        let data = Data::from(&new);
                        kept.push((data.clone(), new.clone()));
                        shared.write_data(at, &data);
                        copied.write(at, &new);
                        overwrite(&mut model, start, &new);
                    }
                }
                prop_assert!(bytes(&shared) == model && bytes(&copied) == model);
                prop_assert_eq!(shared.fingerprint(), copied.fingerprint());
                prop_assert!(*seen.entry(shared.fingerprint()).or_insert_with(|| model.clone()) == model);
            }
            prop_assert!(kept.iter().all(|(data, bytes)| data[..] == bytes[..]), "a recording has changed");
        }
    }

    #[test]
    fn pages_share_only_a_write_that_is_kept_anyway() {
        let (data, mut content) = (Data::from(&[7; 2 * PAGE_LEN as usize]), Content::EMPTY);
        content.write_data(0, &data);
        assert_ne!(content.page(0).unwrap().as_ptr(), data.as_ptr());
        let recorded = data.clone();
        content.write_data(0, &data);
        assert_eq!(content.page(1).unwrap().as_ptr(), recorded[PAGE_LEN as usize..].as_ptr());
    }
}
