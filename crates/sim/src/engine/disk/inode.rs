//! One file: its durable bytes, and its unsynced changes.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use super::attributes::Attributes;
use super::cache::{Cache, Written};
use super::change::Change;
use super::content::{Content, PAGE_LEN, SECTOR_LEN, overlap, span, units};
use super::marks::Marks;
use super::stamp::Stamp;
use crate::vocabulary::{Request, below, mix};

/// The kind of a file.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Kind {
    /// A file with bytes.
    Regular,
    /// A folder.
    Folder,
    /// A symbolic link, with its target.
    Link(String),
    /// A socket or a whiteout. It is never exported.
    Special,
}

/// A write fault for one sector. Its sync still reports success.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum WriteTrap {
    /// The sector is not written. This word selects it.
    Lost(u64),
    /// The sector overwrites another one.
    Misdirected(u64),
}

/// One file.
#[derive(Clone)]
pub(super) struct Inode {
    pub(super) kind: Kind,
    pub(super) attributes: Attributes,
    /// The content before the pending changes.
    pub(super) durable: Content,
    pub(super) pending: VecDeque<Pending>,
    pub(super) cache: Cache,
    /// The length as seen by the process.
    pub(super) len: u64,
    /// The pages that a failed sync has marked as clean, although the disk lacks some of their bytes.
    pub(super) failed_pages: BTreeMap<u64, Vec<u8>>,
    /// The writes up to this request are in the cache of the drive. A crash can lose them, and a failed sync cannot.
    pub(super) written_back: Option<Request>,
    /// The content with all pending changes, for a boot after the death of the process alone.
    cached: Option<Content>,
    pub(super) marks: Marks,
    pub(super) history: History,
}

/// What the journal of ext4 knows about a file. The other models leave it empty.
#[derive(Clone, Copy, Default)]
pub(super) struct History {
    /// The stamp of its first name.
    pub(super) created: Option<Stamp>,
    /// The stamp of the last change to its names or attributes.
    pub(super) changed: Stamp,
    pub(super) flush: Flush,
}

/// When `auto_da_alloc` writes a file that this process has truncated to zero.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) enum Flush {
    /// It has not truncated the file.
    #[default]
    Never,
    /// At the next close, as Linux does.
    AtClose,
    AtEachWrite,
}

#[derive(Clone, Copy)]
pub(super) struct Pending {
    pub(super) request: Request,
    pub(super) change: Change,
}

impl Pending {
    pub(super) fn stamp(self) -> Stamp {
        if self.change == Change::Flush { Stamp::after(self.request) } else { Stamp::of(self.request) }
    }
}

impl Inode {
    /// Returns an empty sparse file.
    pub(super) fn new(kind: Kind, attributes: Vec<u8>) -> Inode {
        Inode {
            kind,
            attributes: Attributes::new(attributes),
            durable: Content::EMPTY,
            pending: VecDeque::new(),
            cache: Cache::SPARSE,
            len: 0,
            failed_pages: BTreeMap::new(),
            written_back: None,
            cached: None,
            marks: Marks::default(),
            history: History::default(),
        }
    }

    /// Returns an empty dense file with room for a sector. Otherwise each of its first writes would allocate.
    pub(super) fn dense() -> Inode {
        let (durable, cache) = (Content::Dense(Vec::with_capacity(SECTOR_LEN as usize)), Cache::dense());
        Inode { durable, cache, ..Inode::new(Kind::Regular, Vec::new()) }
    }

    /// Replaces the file, with all its unsynced changes, by an empty one that gets these durable bytes.
    pub(super) fn install(&mut self, empty: Inode, bytes: impl Written) {
        // Later names are no part of the creation.
        let history = History { created: Some(Stamp::default()), ..History::default() };
        *self = Inode { marks: self.marks, len: bytes.as_ref().len() as u64, history, ..empty };
        match self.durable {
            Content::Dense(_) => self.durable.write(0, bytes.as_ref()),
            Content::Sparse { .. } => self.durable.write_data(0, &bytes.into()),
        }
    }

    /// The bytes for a boot: those in the page cache, or the durable ones.
    pub(super) fn surviving(&self) -> &Content {
        self.cached.as_ref().unwrap_or(&self.durable)
    }

    /// Returns the content as seen by a process.
    pub(super) fn current(&self) -> Content {
        let mut content = self.durable.clone();
        self.cache.replay(self.pending.iter().map(|pending| pending.change), &mut content);
        self.failed_pages.iter().for_each(|(page, bytes)| content.write(page * PAGE_LEN, bytes));
        content
    }

    pub(super) fn begin_reading(&mut self) {
        self.cached = (!self.is_clean()).then(|| self.current());
    }

    pub(super) fn end_reading(&mut self) {
        self.cached = None;
    }

    /// Whether the disk has the same bytes as the page cache.
    pub(super) fn is_clean(&self) -> bool {
        self.pending.is_empty() && self.failed_pages.is_empty()
    }

    #[inline]
    pub(super) fn write(&mut self, request: Request, at: u64, bytes: impl Written) {
        let len = bytes.as_ref().len() as u64;
        if !self.failed_pages.is_empty() {
            self.dirty_again(request, at..at + len, false);
        }
        self.cache.push(bytes);
        self.add(request, Change::Write { at, len });
        if self.history.flush == Flush::AtEachWrite {
            self.add(request, Change::Flush);
        }
    }

    pub(super) fn resize(&mut self, request: Request, len: u64) {
        if len < self.len {
            self.dirty_again(request, len..self.len.next_multiple_of(PAGE_LEN), true);
        }
        self.add(request, Change::Resize { len, from: self.len });
    }

    pub(super) fn punch(&mut self, request: Request, range: Range<u64>) {
        if range.start < range.end.min(self.len) {
            self.dirty_again(request, range.clone(), true);
            self.add(request, Change::Punch { at: range.start, len: range.end - range.start });
        }
    }

    /// Adds a change. `bytes` are those of a write.
    pub(super) fn push(&mut self, request: Request, change: Change, bytes: &[u8]) {
        if let Change::Write { .. } = change {
            self.cache.push(bytes);
        }
        self.add(request, change);
    }

    #[inline(always)]
    fn add(&mut self, request: Request, change: Change) {
        self.len = change.length_after(self.len);
        self.pending.push_back(Pending { request, change });
    }

    /// Marks the failed pages in a range as dirty, so that the next sync writes all their bytes. It skips those that a change frees.
    #[cold]
    fn dirty_again(&mut self, request: Request, range: Range<u64>, frees: bool) {
        let pages: Vec<_> = self.failed_pages.extract_if(units(&range, PAGE_LEN), |_, _| true).collect();
        for (page, bytes) in pages {
            let whole = span(page, PAGE_LEN);
            if !frees || overlap(&range, &whole) != whole {
                self.push(request, Change::Write { at: whole.start, len: bytes.len() as u64 }, &bytes);
            }
        }
    }

    /// Takes the pending changes, and the bytes of their writes. [`with_bytes`] joins them.
    pub(super) fn take_pending(&mut self) -> (Vec<Pending>, Vec<u8>) {
        self.len = self.durable.len();
        (self.pending.drain(..).collect(), self.cache.take())
    }

    /// Makes all changes up to this request durable.
    pub(super) fn settle(&mut self, sync: Request) {
        let due = std::iter::from_fn(|| self.pending.pop_front_if(|pending| pending.request <= sync));
        let used = self.cache.replay(due.map(|pending| pending.change), &mut self.durable);
        self.cache.discard(used);
        self.marks.settle(sync);
    }

    /// Makes all changes up to this request durable, except for one random sector. This sector keeps its old content.
    /// If the write is misdirected, its new content overwrites another sector. Returns the first change with a loss, or
    /// nothing if the fault had no effect.
    pub(super) fn settle_but_one(&mut self, sync: Request, trap: WriteTrap) -> Option<Request> {
        let (WriteTrap::Lost(draw) | WriteTrap::Misdirected(draw)) = trap;
        let touched = self.touched(sync);
        let victim = one_of(&touched, draw).map(|sector| (sector, self.durable.sector(sector)));
        self.settle(sync);
        let (sector, before) = victim?;
        let meant = self.durable.sector(sector);
        if meant == before {
            return None;
        }
        self.durable.put(sector, &before);
        let first = touched[&sector];
        if matches!(trap, WriteTrap::Lost(_)) {
            return Some(first);
        }
        let other = self.durable.nth_sector(below(mix(draw, 1), self.durable.sectors()));
        if other != sector {
            self.durable.put(other, &meant);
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
            let sectors = units(&pending.change.written(), SECTOR_LEN);
            sectors.for_each(|sector| _ = touched.entry(sector).or_insert(pending.request));
        }
        touched
    }

    /// Flips a bit of one of the stored durable bytes. Returns its offset.
    pub(super) fn rot(&mut self, nth: u64, bit: u32) -> u64 {
        let at = self.durable.nth_stored(nth);
        let byte = self.durable.sector(at / SECTOR_LEN)[(at % SECTOR_LEN) as usize];
        self.durable.write(at, &[byte ^ 1 << bit]);
        at
    }
}

/// Gives each change the bytes that it writes.
pub(super) fn with_bytes<'a>(changes: &[Pending], mut bytes: &'a [u8]) -> Vec<(Pending, &'a [u8])> {
    let join = |pending: &Pending| {
        let written = pending.change.written();
        let own;
        (own, bytes) = bytes.split_at((written.end - written.start) as usize);
        (*pending, own)
    };
    changes.iter().map(join).collect()
}

/// Selects one of these sectors, if there are any.
fn one_of(touched: &BTreeMap<u64, Request>, draw: u64) -> Option<u64> {
    touched.keys().nth(below(draw, (touched.len() as u64).max(1)) as usize).copied()
}
