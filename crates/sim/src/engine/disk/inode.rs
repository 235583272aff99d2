//! The bytes of one file: the durable ones, the unsynced ones, and the effect of a crash on both.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use super::WriteTrap;
use super::marks::Marks;
use crate::vocabulary::{Request, below, map_of, mix};

/// The length of a sector in bytes. A disk writes or loses a sector as a whole, unless it is torn.
pub(crate) const SECTOR_LEN: u64 = 512;

/// The fate of an unsynced sector in a crash.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum SectorFate {
    /// All changes are kept.
    Kept,
    /// Some of the last changes are lost. This word selects how many.
    Old(u64),
    /// The sector starts with bytes of a later version, and ends with bytes of an earlier one.
    Torn(u64),
}

/// The sector number for changes without a sector: truncations, and changes of names.
pub(crate) const METADATA: u64 = u64::MAX;

/// The bytes of one file.
#[derive(Clone, Default)]
pub(super) struct Inode {
    durable: Vec<u8>,
    pending: VecDeque<Pending>,
    /// The bytes of pending writes, in order.
    cache: VecDeque<u8>,
    /// The content with all pending changes, for a boot after the death of the process alone.
    cached: Option<Vec<u8>>,
    pub(super) marks: Marks,
}

#[derive(Clone, Copy)]
struct Pending {
    request: Request,
    change: Change,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Change {
    Truncate { len: u64 },
    Write { at: u64, len: u64 },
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
    /// Returns an empty file with room for a sector. Otherwise each of its first writes would allocate.
    pub(super) fn new() -> Inode {
        let room = SECTOR_LEN as usize;
        Inode { durable: Vec::with_capacity(room), cache: VecDeque::with_capacity(room), ..Inode::default() }
    }

    /// Replaces the content, with all its unsynced changes, by durable bytes.
    pub(super) fn install(&mut self, bytes: &[u8]) {
        *self = Inode { marks: self.marks, ..Inode::new() };
        self.durable.extend_from_slice(bytes);
    }

    pub(super) fn durable(&self) -> &[u8] {
        &self.durable
    }

    /// The bytes for a boot: those in the page cache, or the durable ones.
    pub(super) fn surviving(&self) -> &[u8] {
        self.cached.as_ref().unwrap_or(&self.durable)
    }

    pub(super) fn begin_reading(&mut self) {
        self.cached = self.pending.back().map(|last| {
            let mut settled = self.clone();
            settled.settle(last.request);
            settled.durable
        });
    }

    pub(super) fn end_reading(&mut self) {
        self.cached = None;
    }

    /// Whether all changes are durable.
    pub(super) fn is_clean(&self) -> bool {
        self.pending.is_empty()
    }

    /// The length of the file, as seen by the process.
    pub(super) fn len(&self) -> u64 {
        self.pending.iter().fold(self.durable.len() as u64, |len, pending| match pending.change {
            Change::Write { at, len: written } => len.max(at + written),
            Change::Truncate { len } => len,
        })
    }

    pub(super) fn write(&mut self, request: Request, at: u64, bytes: &[u8]) {
        self.cache.extend(bytes);
        let len = bytes.len() as u64;
        self.pending.push_back(Pending { request, change: Change::Write { at, len } });
    }

    pub(super) fn truncate(&mut self, request: Request, len: u64) {
        self.pending.push_back(Pending { request, change: Change::Truncate { len } });
    }

    /// Makes all changes up to this request durable.
    pub(super) fn settle(&mut self, sync: Request) {
        while let Some(pending) = self.pending.pop_front_if(|pending| pending.request <= sync) {
            match pending.change {
                Change::Write { at, len } => {
                    let (start, end) = (at as usize, (at + len) as usize);
                    if start < end && self.durable.len() < end {
                        self.durable.resize(end, 0);
                    }
                    take_front(&mut self.cache, &mut self.durable[start..end]);
                }
                Change::Truncate { len } => self.durable.resize(len as usize, 0),
            }
        }
        self.marks.settle(sync);
    }

    /// Makes all changes up to this request durable, except for one random sector. This sector keeps its old content.
    /// If the write is misdirected, its new content overwrites another sector. Returns the first change with a loss, or
    /// nothing if the fault had no effect.
    pub(super) fn settle_but_one(&mut self, sync: Request, trap: WriteTrap) -> Option<Request> {
        let (WriteTrap::Lost(draw) | WriteTrap::Misdirected(draw)) = trap;
        let touched = self.touched(sync);
        let victim = one_of(&touched, draw).map(|sector| (sector, self.sector(sector)));
        self.settle(sync);
        let (sector, before) = victim?;
        let meant = self.sector(sector);
        if meant == before {
            return None;
        }
        put(&mut self.durable, sector, &before);
        let first = touched[&sector];
        if matches!(trap, WriteTrap::Lost(_)) {
            return Some(first);
        }
        let other = below(mix(draw, 1), self.sectors());
        if other != sector {
            put(&mut self.durable, other, &meant);
        }
        // If this sync also wrote the other sector, that write is lost too.
        Some(touched.get(&other).map_or(first, |hit| first.min(*hit)))
    }

    /// Selects a sector written up to this request.
    pub(super) fn one_touched(&self, sync: Request, draw: u64) -> Option<u64> {
        one_of(&self.touched(sync), draw)
    }

    /// The sectors written up to this request, each with its first change.
    fn touched(&self, sync: Request) -> BTreeMap<u64, Request> {
        let mut touched = BTreeMap::new();
        for pending in self.pending.iter().take_while(|pending| pending.request <= sync) {
            if let Change::Write { at, len } = pending.change {
                sectors(at, len).for_each(|sector| _ = touched.entry(sector).or_insert(pending.request));
            }
        }
        touched
    }

    /// The number of durable sectors.
    pub(super) fn sectors(&self) -> u64 {
        (self.durable.len() as u64).div_ceil(SECTOR_LEN)
    }

    /// The durable bytes of a sector, with zeros after the end of the file.
    pub(super) fn sector(&self, sector: u64) -> Sector {
        image(&self.durable, sector)
    }

    /// Returns the durable bytes, with other bytes in one sector.
    pub(super) fn durable_with(&self, sector: u64, bytes: &Sector) -> Vec<u8> {
        let mut durable = self.durable.clone();
        put(&mut durable, sector, bytes);
        durable
    }

    /// Decides the fate of all unsynced changes in a crash, and returns it.
    ///
    /// A sector with n changes has n + 1 versions, and the crash leaves one of them. A drive writes the whole sector
    /// from the page cache, so it never writes the second change without the first.
    pub(super) fn crash(&mut self, mut fate: impl FnMut(u64, Request) -> SectorFate) -> Vec<Resolved> {
        if self.pending.is_empty() {
            return Vec::new();
        }
        let changes = self.take_pending(&mut fate);
        let mut last_change = BTreeMap::new();
        for (request, dirty) in &changes {
            dirty.sectors().for_each(|sector| _ = last_change.insert(sector, *request));
        }
        let found: BTreeMap<u64, Found> = map_of(
            last_change
                .into_iter()
                .map(|(sector, last)| (sector, Found::of(sector, &changes, &self.durable, fate(sector, last)))),
        );
        let mut len = self.durable.len() as u64;
        let mut resolved = Vec::with_capacity(changes.len());
        for (index, (request, dirty)) in changes.iter().enumerate() {
            match dirty {
                Dirty::Write { at, bytes } => {
                    let end = at + bytes.len() as u64;
                    let there = |sector: u64| found[&sector].extent_of(index).min(end);
                    len = dirty.sectors().map(there).fold(len, u64::max);
                    let is_whole = |sector: u64| there(sector) == end.min((sector + 1) * SECTOR_LEN);
                    let kept = if dirty.sectors().all(is_whole) {
                        Kept::Whole
                    } else if dirty.sectors().any(|sector| there(sector) > *at) {
                        Kept::Part
                    } else {
                        Kept::Nothing
                    };
                    let change = Change::Write { at: *at, len: end - at };
                    resolved.push(Resolved { request: *request, change, kept });
                }
                Dirty::Cut { len: cut } => {
                    len = *cut;
                    self.durable.truncate(*cut as usize);
                    resolved.push(Resolved { request: *request, change: Change::Truncate { len }, kept: Kept::Whole });
                }
                Dirty::Undone { len } => {
                    resolved.push(Resolved {
                        request: *request,
                        change: Change::Truncate { len: *len },
                        kept: Kept::Nothing,
                    });
                }
            }
        }
        self.durable.resize(len as usize, 0);
        found.iter().for_each(|(sector, found)| put(&mut self.durable, *sector, &found.bytes));
        resolved
    }

    /// Flips one durable bit.
    ///
    /// # Panics
    /// If the file has no byte at `at`.
    pub(super) fn rot(&mut self, at: u64, bit: u32) {
        self.durable[at as usize] ^= 1 << bit;
    }

    /// Takes the unsynced changes with their bytes. Truncations are metadata: they are kept in order, up to the first
    /// lost one.
    fn take_pending(&mut self, fate: &mut impl FnMut(u64, Request) -> SectorFate) -> Vec<(Request, Dirty)> {
        let mut cuts_kept = true;
        let mut changes = Vec::with_capacity(self.pending.len());
        for Pending { request, change } in self.pending.drain(..) {
            let dirty = match change {
                Change::Write { at, len } => Dirty::Write { at, bytes: self.cache.drain(..len as usize).collect() },
                Change::Truncate { len } => {
                    cuts_kept = cuts_kept && fate(METADATA, request) == SectorFate::Kept;
                    if cuts_kept { Dirty::Cut { len } } else { Dirty::Undone { len } }
                }
            };
            changes.push((request, dirty));
        }
        changes
    }
}

pub(super) type Sector = [u8; SECTOR_LEN as usize];

/// An unsynced change at the time of a crash.
enum Dirty {
    Write {
        at: u64,
        bytes: Vec<u8>,
    },
    /// A truncation to this length.
    Cut {
        len: u64,
    },
    /// A lost truncation.
    Undone {
        len: u64,
    },
}

impl Dirty {
    /// The sectors of a write.
    fn sectors(&self) -> Range<u64> {
        match self {
            Dirty::Write { at, bytes } => sectors(*at, bytes.len() as u64),
            Dirty::Cut { .. } | Dirty::Undone { .. } => 0..0,
        }
    }

    /// Whether it changes anything in a sector.
    fn touches(&self, sector: u64) -> bool {
        match self {
            Dirty::Write { .. } => self.sectors().contains(&sector),
            Dirty::Cut { len } => *len < (sector + 1) * SECTOR_LEN,
            Dirty::Undone { .. } => false,
        }
    }

    fn apply(&self, sector: u64, image: &mut Sector) {
        let start = sector * SECTOR_LEN;
        match self {
            Dirty::Write { at, bytes } => {
                let from = (*at).max(start);
                let to = (at + bytes.len() as u64).min(start + SECTOR_LEN);
                image[(from - start) as usize..(to - start) as usize]
                    .copy_from_slice(&bytes[(from - at) as usize..(to - at) as usize]);
            }
            Dirty::Cut { len } => image[len.saturating_sub(start).min(SECTOR_LEN) as usize..].fill(0),
            Dirty::Undone { .. } => {}
        }
    }
}

/// The content of one sector after a crash.
struct Found {
    bytes: Sector,
    /// All changes before this index are in the sector.
    through: usize,
    /// For a torn sector: an index and an offset. Changes before this index are in the sector up to this offset in the
    /// file.
    torn: Option<(usize, u64)>,
    end: u64,
}

impl Found {
    fn of(sector: u64, changes: &[(Request, Dirty)], durable: &[u8], fate: SectorFate) -> Found {
        let touching: Vec<usize> = (0..changes.len()).filter(|index| changes[*index].1.touches(sector)).collect();
        // A kept truncation removes its bytes, whether or not the earlier writes survived.
        let cut = touching.iter().rposition(|index| matches!(changes[*index].1, Dirty::Cut { .. }));
        let least = cut.map_or(0, |position| position + 1);
        let choices = (touching.len() - least) as u64;
        let (version, later) = match fate {
            SectorFate::Old(draw) if choices > 0 => (least + below(draw, choices) as usize, None),
            SectorFate::Torn(draw) if choices > 0 => {
                let version = least + below(draw, choices) as usize;
                let later = version + 1 + below(mix(draw, 1), (touching.len() - version) as u64) as usize;
                (version, Some(later))
            }
            _ => (touching.len(), None),
        };
        let at_version = |version: usize| {
            let mut bytes = image(durable, sector);
            touching[..version].iter().for_each(|index| changes[*index].1.apply(sector, &mut bytes));
            bytes
        };
        let index_of = |version: usize| touching.get(version).copied().unwrap_or(changes.len());
        let mut bytes = at_version(version);
        let mut torn = None;
        if let (Some(later), SectorFate::Torn(draw)) = (later, fate) {
            let new = at_version(later);
            let tear = tear(&bytes, &new, mix(draw, 2));
            bytes[..tear].copy_from_slice(&new[..tear]);
            // Behind the tear, both versions can have equal bytes.
            let agrees = (0..bytes.len()).find(|at| bytes[*at] != new[*at]).unwrap_or(bytes.len());
            torn = Some((index_of(later), sector * SECTOR_LEN + agrees as u64));
        }
        // A lost change can have no effect. For example, a record ends with a sector of zeros, and this sector is lost.
        // A reader still finds zeros, so the change counts as durable.
        let mut image = at_version(version);
        let mut alike = version;
        for (position, index) in touching.iter().enumerate().skip(version) {
            changes[*index].1.apply(sector, &mut image);
            if image == bytes {
                alike = position + 1;
            }
        }
        Found { bytes, through: index_of(alike), torn, end: (sector + 1) * SECTOR_LEN }
    }

    /// Returns the end of a change in this sector, as an offset in the file.
    fn extent_of(&self, index: usize) -> u64 {
        match self.torn {
            _ if index < self.through => self.end,
            Some((through, tear)) if index < through => tear,
            _ => 0,
        }
    }
}

/// Moves the first bytes of a queue to a slice of this length.
fn take_front(queue: &mut VecDeque<u8>, room: &mut [u8]) {
    let (front, back) = queue.as_slices();
    let (first, rest) = room.split_at_mut(front.len().min(room.len()));
    first.copy_from_slice(&front[..first.len()]);
    rest.copy_from_slice(&back[..rest.len()]);
    queue.drain(..room.len());
}

/// Returns the number of new bytes at the start of a torn sector. The tear lies between different bytes, because it has
/// no effect elsewhere.
fn tear(old: &Sector, new: &Sector, draw: u64) -> usize {
    let differs = |at: &usize| old[*at] != new[*at];
    let first = (0..old.len()).find(differs).unwrap_or(0);
    let last = (0..old.len()).rfind(differs).unwrap_or(0);
    first + 1 + below(draw, ((last - first) as u64).max(1)) as usize
}

/// Selects one of these sectors, if there are any.
fn one_of(touched: &BTreeMap<u64, Request>, draw: u64) -> Option<u64> {
    touched.keys().nth(below(draw, (touched.len() as u64).max(1)) as usize).copied()
}

/// The sectors of `len` bytes at the offset `at`.
fn sectors(at: u64, len: u64) -> Range<u64> {
    if len == 0 { 0..0 } else { at / SECTOR_LEN..(at + len).div_ceil(SECTOR_LEN) }
}

/// Writes the bytes of a sector, up to the end of the file.
fn put(file: &mut [u8], sector: u64, bytes: &Sector) {
    let start = ((sector * SECTOR_LEN) as usize).min(file.len());
    let stop = (start + bytes.len()).min(file.len());
    file[start..stop].copy_from_slice(&bytes[..stop - start]);
}

/// Returns the bytes of a sector, with zeros after the end of the file.
fn image(file: &[u8], sector: u64) -> Sector {
    let mut image = [0; SECTOR_LEN as usize];
    let start = ((sector * SECTOR_LEN) as usize).min(file.len());
    let stop = (start + image.len()).min(file.len());
    image[..stop - start].copy_from_slice(&file[start..stop]);
    image
}
