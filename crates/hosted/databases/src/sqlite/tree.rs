//! Walks the b-trees of a database. The work is bounded by the size of its files, whatever they hold.

use std::borrow::Cow;
use std::collections::BTreeSet;

use super::pages::{Pages, word};
use super::record::varint;
use crate::error::ReadError;

/// The header of the database precedes that of its first page.
const DATABASE_HEADER_SIZE: usize = 100;

/// The kinds of pages. A table without rowids has the form of an index.
const INDEX_INTERIOR: u8 = 2;
const TABLE_INTERIOR: u8 = 5;
const INDEX_LEAF: u8 = 10;
const TABLE_LEAF: u8 = 13;

pub(super) struct Record<'a> {
    /// It is 0 in a table without rowids.
    pub(super) rowid: i64,
    pub(super) payload: Cow<'a, [u8]>,
}

pub(super) type Visitor<'a> = dyn FnMut(&[Record<'_>]) -> Result<(), ReadError> + 'a;

pub(super) struct Trees<'a> {
    pages: &'a Pages<'a>,
    /// The bytes of a page, without those that are reserved for extensions.
    usable_size: usize,
    /// Each page has one use, so a second visit means damage.
    visited: BTreeSet<u32>,
}

impl<'a> Trees<'a> {
    pub(super) fn new(pages: &'a Pages<'a>) -> Option<Trees<'a>> {
        let first = pages.get(1)?;
        let usable_size = first.len() - usize::from(first[20]);
        (usable_size >= 480).then_some(Trees { pages, usable_size, visited: BTreeSet::new() })
    }

    /// Shows the records of each page of a tree that has any.
    pub(super) fn walk(&mut self, root: u32, visit: &mut Visitor<'_>) -> Result<(), ReadError> {
        let mut due = vec![root];
        while let Some(number) = due.pop() {
            let records = self.records(number, &mut due).ok_or(ReadError::Malformed)?;
            if !records.is_empty() {
                visit(&records)?;
            }
        }
        Ok(())
    }

    fn visit(&mut self, number: u32) -> Option<&'a [u8]> {
        self.pages.get(number).filter(|_| self.visited.insert(number))?.get(..self.usable_size)
    }

    fn records(&mut self, number: u32, children: &mut Vec<u32>) -> Option<Vec<Record<'a>>> {
        let page = self.visit(number)?;
        let header = &page[if number == 1 { DATABASE_HEADER_SIZE } else { 0 }..];
        let (kind, count) = (header[0], usize::from(u16::from_be_bytes([header[3], header[4]])));
        let is_interior = match kind {
            INDEX_INTERIOR | TABLE_INTERIOR => true,
            INDEX_LEAF | TABLE_LEAF => false,
            _ => return None,
        };
        children.extend(word(header, 8).filter(|_| is_interior));
        let offsets = header[if is_interior { 12 } else { 8 }..].as_chunks().0.get(..count)?;
        // Cells that overlap could hold much more than their page.
        let (mut records, mut room) = (Vec::with_capacity(count), page.len());
        for offset in offsets {
            let cell = &mut page.get(usize::from(u16::from_be_bytes(*offset))..)?;
            let len_before = cell.len();
            if is_interior {
                children.push(word(cell.split_off(..4)?, 0)?);
            }
            if kind != TABLE_INTERIOR {
                let len = usize::try_from(varint(cell)?).ok()?;
                let rowid = if kind == TABLE_LEAF { varint(cell)?.cast_signed() } else { 0 };
                records.push(Record { rowid, payload: self.payload(cell, len, kind)? });
            }
            room = room.checked_sub(len_before - cell.len())?;
        }
        Some(records)
    }

    /// Takes the part of a payload that is in its cell, and adds its overflow pages.
    fn payload(&mut self, cell: &mut &'a [u8], len: usize, kind: u8) -> Option<Cow<'a, [u8]>> {
        let share = |of_255: usize| (self.usable_size - 12) * of_255 / 255 - 23;
        let (local_min, local_max) = (share(32), if kind == TABLE_LEAF { self.usable_size - 35 } else { share(64) });
        if len <= local_max {
            return cell.split_off(..len).map(Cow::Borrowed);
        }
        let local = local_min + (len - local_min) % (self.usable_size - 4);
        let mut payload = cell.split_off(..if local <= local_max { local } else { local_min })?.to_vec();
        let mut next = word(cell, 0)?;
        while payload.len() < len {
            let page = self.visit(next)?;
            next = word(page, 0)?;
            payload.extend_from_slice(&page[4..][..(len - payload.len()).min(page.len() - 4)]);
        }
        Some(Cow::Owned(payload))
    }
}
