//! A crash of ext4 with `data=ordered`, `delalloc` and `auto_da_alloc`.
//!
//! Each state must be one that the real ext4 can leave. In doubt, this model keeps more. An append to the last block is the exception:
//! Linux commits its length without its data, and the model loses both, as Linux does if the append begins a block.

use super::Wreck;
use crate::engine::disk::change::Change;
use crate::engine::disk::content::{PAGE_LEN, SECTOR_LEN, units};
use crate::engine::disk::dice::{Dice, LENGTH};
use crate::engine::disk::inode::{Inode, Pending};
use crate::engine::disk::stamp::Stamp;

impl Inode {
    /// The pending changes that need the journal: resizes, punches, and writes that allocate a block or extend the file.
    pub(in crate::engine::disk) fn journaled(&self) -> impl Iterator<Item = Pending> {
        let mut stable_len = self.durable.len();
        self.pending.iter().copied().filter(move |pending| {
            stable_len = stable_len.min(pending.change.removes_from().unwrap_or(u64::MAX));
            let written = pending.change.written();
            match pending.change {
                Change::Write { .. } => {
                    written.end > stable_len || units(&written, PAGE_LEN).any(|page| self.durable.page(page).is_none())
                }
                Change::Resize { .. } | Change::Punch { .. } => true,
                Change::Flush => false,
            }
        })
    }
}

impl Wreck<'_> {
    /// The metadata up to `journal` survives. New blocks need it, and overwrites do not.
    pub(super) fn crash_as_ext4(&mut self, journal: Stamp, delays_appends: bool, dice: &mut Dice<'_>) {
        let covered = self.changes.partition_point(|(pending, _)| pending.stamp() <= journal);
        self.metadata = covered;
        let removals = self.removals(false);
        let after_last =
            |is_it: fn(Change) -> bool| (0..covered).rfind(|it| is_it(self.change(*it))).map_or(0, |it| it + 1);
        // All writes before the first index are on the disk, and before the second one all that allocate.
        let flushed = after_last(|change| change == Change::Flush);
        let allocated = flushed.max(after_last(|change| change.removes_from().is_some()));
        let sized = allocated.max(after_last(|change| matches!(change, Change::Resize { .. })));
        let stable_len = (0..covered).filter_map(|index| self.change(index).removes_from()).min().unwrap_or(u64::MAX);
        let pages: Vec<(u64, bool)> = (self.pages.keys())
            .map(|page| (*page, page * PAGE_LEN < stable_len && self.content.page(*page).is_some()))
            .collect();
        let (sized_len, len) = self.draw_appends(&pages, allocated, sized, delays_appends, dice);
        let lost_removals = self.lost_removals();
        for (page, is_in_place) in pages {
            let is_appended = sized_len < len && sized_len < (page + 1) * PAGE_LEN && page * PAGE_LEN < len;
            let mut least = if is_appended { covered } else { flushed };
            if !is_in_place {
                // A new block is written whole, before the journal points to it.
                let writes = &self.pages[&page];
                let known = &writes[..writes.partition_point(|index| *index < covered)];
                least = least.max(allocated).max(self.draw_version(page * PAGE_LEN / SECTOR_LEN, known, dice));
            }
            for (sector, writes, count) in self.draw_sectors(page, dice) {
                // After a lost removal, a write goes to a block that the surviving journal does not know.
                let most = writes.partition_point(|index| (sector + 1) * SECTOR_LEN <= lost_removals[*index]);
                let overwritten = if is_in_place { count.min(most).max(removals.forced(sector, &writes)) } else { 0 };
                let count = overwritten.max(writes.partition_point(|index| *index < least));
                self.leave(sector, writes, count, None);
            }
        }
        self.carry_out();
        self.content.resize(len);
    }

    /// Chooses how far the file has grown after the changes before `sized`. Returns the length after these, and the chosen one.
    ///
    /// The page cache writes whole pages, in the order of the file. So the file ends with a page, or with the last covered write.
    fn draw_appends(
        &self,
        pages: &[(u64, bool)],
        allocated: usize,
        sized: usize,
        delays_appends: bool,
        dice: &mut Dice<'_>,
    ) -> (u64, u64) {
        let length_before = |end: usize| (0..end).fold(self.old_len, |len, index| self.change(index).length_after(len));
        let (sized_len, full_len) = (length_before(sized), length_before(self.metadata));
        let mut lengths = vec![sized_len];
        for (page, is_in_place) in pages {
            let (writes, end) = (&self.pages[page], full_len.min((page + 1) * PAGE_LEN));
            let is_written = writes.iter().any(|index| (sized..self.metadata).contains(index));
            if !is_written || end <= sized_len {
                continue;
            }
            // Without delayed appends, the journal saves an append to an allocated block.
            if !delays_appends && page * PAGE_LEN < sized_len && (*is_in_place || writes[0] < allocated) {
                lengths.clear();
            }
            lengths.push(end);
        }
        (sized_len, lengths[dice.prefix(self.place(LENGTH, self.changes.len() - 1), lengths.len() - 1)])
    }

    /// For each index, the least offset from which an earlier lost change has removed bytes.
    fn lost_removals(&self) -> Vec<u64> {
        let mut least = u64::MAX;
        let step = |index: usize| {
            least = least.min(self.change(index).removes_from().filter(|_| index >= self.metadata).unwrap_or(u64::MAX));
            least
        };
        (0..self.changes.len()).map(step).collect()
    }
}
