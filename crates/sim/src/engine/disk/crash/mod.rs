//! The effect of a crash on the bytes of one file.
//!
//! A sector with n writes has n + 1 versions, and the crash leaves one of them. A drive writes the whole sector from the page cache,
//! so it never writes the second change without the first. A model chooses the metadata, the versions and the length. This module
//! carries the choice out, in time that is linear in the unsynced data.
//!
//! A crash decides at once and not at the next read, so the trace and the checkers know the surviving data.

mod ext4;
mod ordered;
mod posix;

use std::collections::BTreeMap;
use std::ops::Range;

use super::change::Change;
use super::content::{Content, PAGE_LEN, SECTOR_LEN, Sector, overlap, slice, span, units};
use super::dice::{Dice, Grain, METADATA, Place, WHOLE_WRITE};
use super::inode::{Inode, Pending, with_bytes};
use super::stamp::Stamp;
use crate::vocabulary::{Request, below, mix};

/// The rules of one crash.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Rules {
    /// Those without a [`CrashModel`](crate::CrashModel).
    Ordered,
    /// Those of ext4, whose journal has survived up to a stamp.
    Ext4 {
        journal: Stamp,
        delays_appends: bool,
    },
    Posix,
}

/// The fate of one unsynced change.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Resolved {
    pub(super) request: Request,
    pub(super) change: Change,
    pub(super) kept: Kept,
}

/// How much of a change is durable after a crash.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Kept {
    Nothing,
    Part,
    Whole,
}

impl Inode {
    /// Decides the fate of all unsynced changes in a crash. Returns it, and the number of torn sectors.
    pub(super) fn crash(&mut self, file: u16, rules: Rules, dice: &mut Dice<'_>) -> (Vec<Resolved>, u32) {
        self.failed_pages.clear();
        if self.pending.is_empty() {
            return (Vec::new(), 0);
        }
        let (changes, bytes) = self.take_pending();
        let mut wreck = Wreck::new(file, with_bytes(&changes, &bytes), &mut self.durable);
        match rules {
            Rules::Ordered => wreck.crash_in_order(dice),
            Rules::Ext4 { journal, delays_appends } => wreck.crash_as_ext4(journal, delays_appends, dice),
            Rules::Posix => wreck.crash_as_posix(dice),
        }
        let outcome = (wreck.resolved(), wreck.torn);
        self.len = self.durable.len();
        outcome
    }
}

/// A file during a crash. An index is the position of a change in `changes`.
struct Wreck<'a> {
    file: u16,
    changes: Vec<(Pending, &'a [u8])>,
    content: &'a mut Content,
    /// The length before all changes.
    old_len: u64,
    /// The resizes and punches before this index are kept.
    metadata: usize,
    /// The indexes of the writes to each page.
    pages: BTreeMap<u64, Vec<usize>>,
    /// The sectors that lack one of their writes.
    behind: BTreeMap<u64, Behind>,
    torn: u32,
}

/// A sector that lacks one of its writes.
struct Behind {
    /// The indexes of the writes that it lacks.
    lost: Vec<usize>,
    /// All changes before this index are in the sector.
    through: usize,
    tear: Option<Tear>,
}

#[derive(Clone, Copy)]
enum Tear {
    /// This word will select the later version and the position.
    Drawn(u64),
    /// The changes before this index are in the sector up to this offset in the file.
    Made { through: usize, at: u64 },
}

/// For each write, whether a kept resize or punch follows it in a sector. The sector then has a version after that change.
struct Removals {
    /// For each index, the least length that a later kept resize has set.
    least_len: Vec<u64>,
    /// For each written sector, the index of the last kept punch.
    punched: BTreeMap<u64, usize>,
}

impl Removals {
    /// The number of a sector's writes that precede such a change.
    fn forced(&self, sector: u64, writes: &[usize]) -> usize {
        let punched = self.punched.get(&sector).copied().unwrap_or(0);
        writes.partition_point(|index| *index < punched || self.least_len[*index] < (sector + 1) * SECTOR_LEN)
    }
}

impl<'a> Wreck<'a> {
    fn new(file: u16, changes: Vec<(Pending, &'a [u8])>, content: &'a mut Content) -> Wreck<'a> {
        let mut pages = BTreeMap::<u64, Vec<usize>>::new();
        for (index, (pending, _)) in changes.iter().enumerate() {
            units(&pending.change.written(), PAGE_LEN).for_each(|page| pages.entry(page).or_default().push(index));
        }
        Wreck { file, changes, old_len: content.len(), content, metadata: 0, pages, behind: BTreeMap::new(), torn: 0 }
    }

    fn change(&self, index: usize) -> Change {
        self.changes[index].0.change
    }

    /// The key of a decision about a change, or about a list that ends with it.
    fn place(&self, sector: u64, index: usize) -> Place {
        Place { file: self.file, sector, request: self.changes[index].0.request }
    }

    /// Keeps the resizes and punches in order, up to the first one that `keeps` loses.
    fn keep_metadata(&mut self, mut keeps: impl FnMut(Place) -> bool) {
        let is_metadata = |index: &usize| matches!(self.change(*index), Change::Resize { .. } | Change::Punch { .. });
        let lost = (0..self.changes.len()).filter(is_metadata).find(|index| !keeps(self.place(METADATA, *index)));
        self.metadata = lost.unwrap_or(self.changes.len());
    }

    /// Finds the writes before kept resizes and punches. A resize that does not shorten the file counts only `with_growth`.
    fn removals(&self, with_growth: bool) -> Removals {
        let mut removals = Removals { least_len: vec![u64::MAX; self.changes.len()], punched: BTreeMap::new() };
        let mut least = u64::MAX;
        for index in (0..self.metadata).rev() {
            match self.change(index) {
                Change::Resize { len, from } if with_growth || len < from => least = least.min(len),
                Change::Punch { at, len } => {
                    for (page, _) in self.pages.range(units(&(at..at + len), PAGE_LEN)) {
                        let sectors = units(&overlap(&(at..at + len), &span(*page, PAGE_LEN)), SECTOR_LEN);
                        sectors.for_each(|sector| _ = removals.punched.entry(sector).or_insert(index));
                    }
                }
                _ => {}
            }
            removals.least_len[index] = least;
        }
        removals
    }

    /// The written sectors of a page, each with the indexes of its writes.
    fn sectors_of(&self, page: u64) -> impl Iterator<Item = (u64, Vec<usize>)> {
        let writes = &self.pages[&page];
        let of = move |sector: u64| {
            let touches = |index: &usize| units(&self.change(*index).written(), SECTOR_LEN).contains(&sector);
            (sector, writes.iter().copied().filter(touches).collect::<Vec<usize>>())
        };
        units(&span(page, PAGE_LEN), SECTOR_LEN).map(of).filter(|(_, writes)| !writes.is_empty())
    }

    /// Chooses a version of the sector or page that begins with `sector`. Returns the index after its last write, or 0 for none.
    fn draw_version(&self, sector: u64, writes: &[usize], dice: &mut Dice<'_>) -> usize {
        let Some(last) = writes.last() else { return 0 };
        let newest = match dice.grain() {
            Grain::Write => writes.iter().rfind(|index| dice.keeps(self.place(WHOLE_WRITE, **index))),
            Grain::Sector | Grain::Page => writes[..dice.prefix(self.place(sector, *last), writes.len())].last(),
        };
        newest.map_or(0, |index| index + 1)
    }

    /// Chooses a version for each written sector of a page, by the grain of the crash. Returns the sectors, each with the indexes of
    /// its writes, and the number of those that it has.
    fn draw_sectors(&self, page: u64, dice: &mut Dice<'_>) -> Vec<(u64, Vec<usize>, usize)> {
        let is_one = dice.grain() == Grain::Page;
        let common = is_one.then(|| self.draw_version(page * PAGE_LEN / SECTOR_LEN, &self.pages[&page], dice));
        let draw = |(sector, writes): (u64, Vec<usize>)| {
            let end = common.unwrap_or_else(|| self.draw_version(sector, &writes, dice));
            let count = writes.partition_point(|index| *index < end);
            (sector, writes, count)
        };
        self.sectors_of(page).map(draw).collect()
    }

    /// Leaves a sector with the first `count` of its writes. With a word for a tear, it also has the start of a later version.
    fn leave(&mut self, sector: u64, mut writes: Vec<usize>, count: usize, tear: Option<u64>) {
        if let Some(through) = writes.get(count).copied() {
            writes.drain(..count);
            self.behind.insert(sector, Behind { lost: writes, through, tear: tear.map(Tear::Drawn) });
        }
    }

    /// Writes the chosen metadata and versions to the disk. The length is not final yet.
    fn carry_out(&mut self) {
        for (index, (pending, bytes)) in self.changes.iter().enumerate() {
            let Change::Write { at, len } = pending.change else {
                if index < self.metadata {
                    pending.change.apply(self.content, &[]);
                }
                continue;
            };
            let gaps = self.behind.range(units(&(at..at + len), SECTOR_LEN)).filter(|(_, it)| it.through <= index);
            let mut start = at;
            for gap in gaps.map(|(sector, _)| span(*sector, SECTOR_LEN)).chain(std::iter::once(at + len..at + len)) {
                if start < gap.start {
                    self.content.write(start, slice(bytes, at, &(start..gap.start)));
                }
                start = gap.end;
            }
        }
        let mut behind = std::mem::take(&mut self.behind);
        behind.iter_mut().for_each(|(sector, behind)| self.finish(*sector, behind));
        self.behind = behind;
    }

    /// Tears a sector if that is its fate, and finds the lost writes that make no difference.
    fn finish(&mut self, sector: u64, behind: &mut Behind) {
        let index_of = |count: usize| behind.lost.get(count).copied().unwrap_or(self.changes.len());
        let mut image = self.content.sector(sector);
        let mut bytes = image;
        if let Some(Tear::Drawn(draw)) = behind.tear {
            let later = 1 + below(mix(draw, 1), behind.lost.len() as u64) as usize;
            let mut new = image;
            behind.lost[..later].iter().for_each(|index| self.paint(*index, sector, &mut new));
            let tear = tear(&bytes, &new, mix(draw, 2));
            bytes[..tear].copy_from_slice(&new[..tear]);
            // Behind the tear, both versions can have equal bytes.
            let agrees = (0..bytes.len()).find(|at| bytes[*at] != new[*at]).unwrap_or(bytes.len());
            behind.tear = Some(Tear::Made { through: index_of(later), at: sector * SECTOR_LEN + agrees as u64 });
        }
        // A lost change can have no effect. For example, a record ends with a sector of zeros, and this sector is lost.
        // A reader still finds zeros, so the change counts as durable.
        for (position, index) in behind.lost.iter().enumerate() {
            self.paint(*index, sector, &mut image);
            if image == bytes {
                behind.through = index_of(position + 1);
            }
        }
        if behind.tear.is_some() {
            self.content.write(sector * SECTOR_LEN, &bytes);
        }
    }

    /// Applies a write to the image of one of its sectors.
    fn paint(&self, index: usize, sector: u64, image: &mut Sector) {
        let (written, bytes) = (self.change(index).written(), self.changes[index].1);
        let part = overlap(&written, &span(sector, SECTOR_LEN));
        let start = (part.start % SECTOR_LEN) as usize;
        image[start..start + (part.end - part.start) as usize].copy_from_slice(slice(bytes, written.start, &part));
    }

    /// For each sector of a write, its part of the write, and the offset up to which it has the write.
    fn extents(&self, index: usize) -> impl Iterator<Item = (Range<u64>, u64)> {
        let written = self.change(index).written();
        units(&written, SECTOR_LEN).map(move |sector| {
            let part = overlap(&written, &span(sector, SECTOR_LEN));
            let there = match self.behind.get(&sector).filter(|behind| behind.through <= index) {
                None => part.end,
                Some(Behind { tear: Some(Tear::Made { through, at }), .. }) if index < *through => part.end.min(*at),
                Some(_) => 0,
            };
            (part, there)
        })
    }

    /// The index after the last kept resize and the length that it has set, or 0 and the old length.
    fn last_resize(&self) -> (usize, u64) {
        let set =
            |index| if let Change::Resize { len, .. } = self.change(index) { Some((index + 1, len)) } else { None };
        (0..self.metadata).rev().find_map(set).unwrap_or((0, self.old_len))
    }

    /// The least length that holds all surviving bytes.
    fn length_of_data(&self) -> u64 {
        let (first, len) = self.last_resize();
        // A lost write of zeros looks like a kept one, but only within the file. It does not make the file longer.
        let is_lost = |index, at| self.behind.get(&(at / SECTOR_LEN)).is_some_and(|it| it.lost.contains(&index));
        let kept = |index: usize| {
            let is_zeros = self.changes[index].1.iter().all(|byte| *byte == 0);
            self.extents(index).filter(move |(part, _)| !(is_zeros && is_lost(index, part.start)))
        };
        (first..self.changes.len()).flat_map(kept).fold(len, |len, (_, there)| len.max(there))
    }

    fn resolved(&self) -> Vec<Resolved> {
        let (resized, _) = self.last_resize();
        let resolve = |index: usize| {
            let Pending { request, change } = self.changes[index].0;
            // The bytes of a write can be on the disk, and behind the end of the file.
            let len = if index < resized { u64::MAX } else { self.content.len() };
            let kept = match change {
                Change::Flush => return None,
                Change::Resize { .. } | Change::Punch { .. } if index < self.metadata => Kept::Whole,
                Change::Resize { .. } | Change::Punch { .. } => Kept::Nothing,
                Change::Write { .. } if self.extents(index).all(|(part, there)| there.min(len) == part.end) => {
                    Kept::Whole
                }
                Change::Write { at, .. } if self.extents(index).any(|(_, there)| there.min(len) > at) => Kept::Part,
                Change::Write { .. } => Kept::Nothing,
            };
            Some(Resolved { request, change, kept })
        };
        (0..self.changes.len()).filter_map(resolve).collect()
    }
}

/// Returns the number of new bytes at the start of a torn sector. The tear lies between different bytes, because it has
/// no effect elsewhere.
fn tear(old: &Sector, new: &Sector, draw: u64) -> usize {
    let differs = |at: &usize| old[*at] != new[*at];
    let first = (0..old.len()).find(differs).unwrap_or(0);
    let last = (0..old.len()).rfind(differs).unwrap_or(0);
    first + 1 + below(draw, ((last - first) as u64).max(1)) as usize
}
