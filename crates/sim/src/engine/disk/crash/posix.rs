//! A crash that keeps only the promises of POSIX.

use super::Wreck;
use crate::engine::disk::change::Change;
use crate::engine::disk::content::{PAGE_LEN, units};
use crate::engine::disk::dice::{Dice, Grain, LENGTH, SectorFate};
use crate::vocabulary::{below, mix};

/// The key of the decision between zeros and garbage.
const GARBAGE: u64 = 0;

impl Wreck<'_> {
    /// Any version of each sector survives. The length follows the data, or has a fate of its own.
    pub(super) fn crash_as_posix(&mut self, dice: &mut Dice<'_>) {
        self.keep_metadata(|place| dice.keeps(place));
        let removals = self.removals(false);
        for page in self.pages.keys().copied().collect::<Vec<u64>>() {
            for (sector, writes, count) in self.draw_sectors(page, dice) {
                let count = count.max(removals.forced(sector, &writes));
                let may_tear = dice.grain() == Grain::Sector && count < writes.len();
                let fate = may_tear.then(|| (dice.fate)(self.place(sector, writes[writes.len() - 1])));
                let tear = if let Some(SectorFate::Torn(draw)) = fate { Some(draw) } else { None };
                self.torn += u32::from(tear.is_some());
                self.leave(sector, writes, count, tear);
            }
        }
        self.carry_out();
        let follows_data = below(dice.word(self.file, LENGTH), 2) == 0;
        let len = if follows_data { self.length_of_data() } else { self.draw_length(dice) };
        self.content.resize(len);
        let draw = dice.word(self.file, GARBAGE);
        if below(draw, 2) == 0 {
            self.show_garbage(draw);
        }
    }

    /// Chooses a length that the file has had on its way: after a write, or at the end of a page within one.
    fn draw_length(&self, dice: &mut Dice<'_>) -> u64 {
        let (first, mut len) = self.last_resize();
        let mut lengths = vec![len];
        for written in (first..self.changes.len()).map(|index| self.change(index).written()) {
            let ends = units(&written, PAGE_LEN).map(|page| (page + 1) * PAGE_LEN);
            for end in [len.next_multiple_of(PAGE_LEN)].into_iter().chain(ends).map(|end| end.min(written.end)) {
                if !written.is_empty() && end > len {
                    len = end;
                    lengths.push(len);
                }
            }
        }
        lengths[dice.prefix(self.place(LENGTH, self.changes.len() - 1), lengths.len() - 1)]
    }

    /// Fills the lost bytes of appends with the earlier content of their blocks. Other bytes were never part of such a block.
    fn show_garbage(&mut self, draw: u64) {
        // A lost resize may have made room for a write, and a lost truncation leaves the old bytes under one.
        let (mut seen_len, mut kept_len, mut gaps) = (self.old_len, self.old_len, Vec::new());
        for index in 0..self.changes.len() {
            let change = self.change(index);
            let appended = seen_len.max(kept_len);
            gaps.extend(self.extents(index).map(|(part, there)| part.start.max(there).max(appended)..part.end));
            seen_len = change.length_after(seen_len);
            if index < self.metadata || !matches!(change, Change::Resize { .. }) {
                kept_len = change.length_after(kept_len);
            }
        }
        for gap in gaps {
            let garbage: Vec<u8> = (gap.start..gap.end.min(self.content.len())).map(|at| mix(draw, at) as u8).collect();
            self.content.write(gap.start, &garbage);
        }
    }
}
