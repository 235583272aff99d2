//! Syncs that write only a part of a file's dirty pages: those of a range, and those that fail.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::change::Change;
use super::content::{PAGE_LEN, SECTOR_LEN, overlap, slice, span, units};
use super::dice::{Dice, Place};
use super::inode::{Inode, Pending, with_bytes};
use crate::vocabulary::Request;

impl Inode {
    /// Makes the pages of a range durable, and the resizes up to this request.
    pub(super) fn settle_range(&mut self, sync: Request, range: &Range<u64>) {
        // A write cannot stay pending once a later change has removed its bytes from the disk.
        let removes = |pending: &&Pending| pending.request <= sync && pending.change.removes_from().is_some();
        if let Some(last) = self.pending.iter().rfind(removes) {
            self.settle(last.request);
        }
        let pages = units(range, PAGE_LEN);
        let synced = pages.start * PAGE_LEN..pages.end.saturating_mul(PAGE_LEN);
        let (changes, bytes) = self.take_pending();
        let before_sync = changes.iter().take_while(|pending| pending.request <= sync);
        let len_at_sync = before_sync.fold(self.durable.len(), |len, pending| pending.change.length_after(len));
        for (Pending { request, change }, bytes) in with_bytes(&changes, &bytes) {
            let written = change.written();
            let inside = overlap(&written, &synced);
            match change {
                Change::Resize { len, .. } if request <= sync => self.durable.resize(len.max(self.durable.len())),
                Change::Write { at, .. } if request <= sync && !inside.is_empty() => {
                    self.durable.write(inside.start, slice(bytes, at, &inside));
                    // Linux writes whole pages. One byte at 0 of a file with 8,193 leaves 4,096, and not 1.
                    self.durable.resize(inside.end.next_multiple_of(PAGE_LEN).min(len_at_sync).max(self.durable.len()));
                    self.push_part(request, at, bytes, at..inside.start);
                    self.push_part(request, at, bytes, inside.end..written.end);
                }
                // It has nothing left to write. A log with `O_DSYNC` would collect one for each record.
                Change::Flush if self.pending.back().is_none_or(|last| last.change == Change::Flush) => {}
                _ => self.push(request, change, bytes),
            }
            if request <= sync {
                self.len = self.len.max(self.durable.len());
            }
        }
    }

    /// Fails the sync of a range, as Linux does: each sector reaches the disk or not, and its page counts as clean.
    ///
    /// A sector that has arrived stays pending, because nothing has flushed the cache of the drive. The length stays pending too.
    pub(super) fn fail_range(&mut self, sync: Request, range: &Range<u64>, dice: &mut Dice<'_>) {
        let lost = self.lost_sectors(sync, range, dice);
        if lost.is_empty() {
            return;
        }
        let current = self.current();
        for page in lost.iter().map(|sector| sector * SECTOR_LEN / PAGE_LEN) {
            if let Some(bytes) = current.page(page) {
                self.failed_pages.entry(page).or_insert_with(|| bytes.to_vec());
            }
        }
        let (changes, bytes) = self.take_pending();
        for (Pending { request, change }, bytes) in with_bytes(&changes, &bytes) {
            let written = change.written();
            if written.is_empty() || Some(request) <= self.written_back {
                self.push(request, change, bytes);
                continue;
            }
            let mut start = written.start;
            for gap in lost.range(units(&written, SECTOR_LEN)).map(|sector| span(*sector, SECTOR_LEN)) {
                self.push_part(request, written.start, bytes, start..gap.start);
                start = gap.end;
            }
            self.push_part(request, written.start, bytes, start..written.end);
            if self.len < written.end {
                self.push(request, Change::Resize { len: written.end, from: self.len }, &[]);
            }
        }
    }

    /// Decides which sectors a failed sync does not write. A page that has changed since the sync began is dirty again, and loses none.
    fn lost_sectors(&self, sync: Request, range: &Range<u64>, dice: &mut Dice<'_>) -> BTreeSet<u64> {
        let (mut last_writes, mut dirty_again) = (BTreeMap::new(), BTreeSet::new());
        for Pending { request, change } in &self.pending {
            if *request <= sync {
                last_writes.extend(units(&change.written(), SECTOR_LEN).map(|sector| (sector, *request)));
            } else {
                dirty_again.extend(units(&change.written(), PAGE_LEN));
                dirty_again.extend(change.removes_from().map(|at| at / PAGE_LEN));
            }
        }
        let pages = units(range, PAGE_LEN);
        last_writes.retain(|sector, request| {
            let (page, place) =
                (sector * SECTOR_LEN / PAGE_LEN, Place { file: sync.file, sector: *sector, request: *request });
            Some(*request) > self.written_back
                && pages.contains(&page)
                && !dirty_again.contains(&page)
                && !dice.keeps(place)
        });
        last_writes.into_keys().collect()
    }

    /// Adds a part of a write, whose bytes begin at `at`.
    fn push_part(&mut self, request: Request, at: u64, bytes: &[u8], part: Range<u64>) {
        if !part.is_empty() {
            self.push(request, Change::Write { at: part.start, len: part.end - part.start }, slice(bytes, at, &part));
        }
    }
}
