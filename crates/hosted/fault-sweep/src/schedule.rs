//! The share of costly runs in the sweep of a suite.
//!
//! A cheap variant costs about one test. A restart, a pass after the heal or a fresh seed costs whole passes, and must not hold the others up.

use std::collections::{BTreeSet, VecDeque};

/// The costly runs get one part of the work for this many parts of the cheap ones.
const CHEAP_PARTS: u64 = 3;

/// Work omits the forks of a variant and the computing of its program. So a cheap variant counts at least this part of a pass.
const CHEAPEST_ONE_IN: u64 = 16;

/// The cheap variants that are planned at once. The first batch pays for one costly run, and later ones keep many jobs busy.
const BATCH_MIN: usize = (CHEAP_PARTS * CHEAPEST_ONE_IN) as usize;
const BATCH_MAX: usize = 192;

/// The requests whose variants run again as whole ones. A framework that keeps one connection for all its tests is stuck after each fault.
const FOLLOW_UPS_MAX: usize = 16;

/// The faults that are not planned yet, each kind in its order.
pub(super) struct SuiteSchedule<T> {
    /// The cheap faults of the first round, and the other cheap ones.
    first: VecDeque<T>,
    further: VecDeque<T>,
    costly: VecDeque<T>,
    followed_up: BTreeSet<u64>,
    /// The number of the first round's faults that have been planned, and that of the cheap variants that have run.
    planned: usize,
    ended: usize,
    /// The work of one pass, and that of the runs so far.
    pass_work: u64,
    cheap_work: u64,
    costly_work: u64,
    /// Whether the last runs were seeds, so that it is the turn of the variants.
    follows_seeds: bool,
}

impl<T> Default for SuiteSchedule<T> {
    fn default() -> SuiteSchedule<T> {
        SuiteSchedule::new([Vec::new(), Vec::new()], Vec::new(), 0)
    }
}

impl<T> SuiteSchedule<T> {
    /// Takes the cheap faults of the first round and the further ones, and the costly faults.
    pub(super) fn new([first, further]: [Vec<T>; 2], costly: Vec<T>, pass_work: u64) -> SuiteSchedule<T> {
        SuiteSchedule {
            first: first.into(),
            further: further.into(),
            costly: costly.into(),
            followed_up: BTreeSet::new(),
            planned: 0,
            ended: 0,
            pass_work: pass_work.max(CHEAPEST_ONE_IN),
            cheap_work: 0,
            costly_work: 0,
            follows_seeds: false,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.first.is_empty() && self.further.is_empty() && self.costly.is_empty()
    }

    pub(super) fn progress(&self) -> (usize, usize) {
        (self.ended.min(self.planned), self.planned + self.first.len())
    }

    pub(super) fn is_past_first_round(&self) -> bool {
        self.first.is_empty()
    }

    pub(super) fn extend_first_round(&mut self, faults: Vec<T>) {
        self.first.extend(faults);
    }

    /// Keeps only this many of some faults.
    pub(super) fn thin_first_round(&mut self, most: usize, is_meant: impl Fn(&T) -> bool) {
        let mut kept = 0..most;
        self.first.retain(|fault| !is_meant(fault) || kept.next().is_some());
    }

    pub(super) fn charge_cheap(&mut self, work: u64) {
        self.ended += 1;
        self.cheap_work += work.max(self.pass_work / CHEAPEST_ONE_IN);
    }

    /// Adds the whole run of a doubtful variant, unless its request has had one. The first of them goes first, and each further one later.
    pub(super) fn follow_up(&mut self, request: u64, fault: T) {
        if self.followed_up.len() < FOLLOW_UPS_MAX && self.followed_up.insert(request) {
            self.costly.insert(self.costly.len().min(self.followed_up.len() - 1), fault);
        }
    }

    pub(super) fn charge_costly(&mut self, work: u64) {
        self.costly_work += work;
    }

    pub(super) fn end_turn_of_seeds(&mut self) {
        self.follows_seeds = true;
    }

    /// Returns the number of further passes that fit into the share.
    pub(super) fn room(&self) -> usize {
        match self.first.is_empty() && self.further.is_empty() {
            true => usize::MAX,
            false => ((self.cheap_work / CHEAP_PARTS).saturating_sub(self.costly_work) / self.pass_work) as usize,
        }
    }

    /// Returns at most this many faults of the first round.
    pub(super) fn next_of_first_round(&mut self, most: usize) -> Vec<T> {
        let count = self.first.len().min(most);
        self.planned += count;
        self.first.drain(..count).collect()
    }

    /// Returns the next faults, or none if it is the turn of the seeds. These wait for the costly faults, and for the end of the first round.
    ///
    /// The caller has `taken` some of the room for runs of its own.
    pub(super) fn next_batch(&mut self, taken: usize) -> Vec<T> {
        let (room, follows_seeds) = (self.room() - taken, std::mem::take(&mut self.follows_seeds));
        if room > 0 && self.costly.is_empty() && self.first.is_empty() && !follows_seeds {
            return Vec::new();
        }
        let size = (self.ended / 2).clamp(BATCH_MIN, BATCH_MAX);
        let costly = self.costly.drain(..self.costly.len().min(room).min(size));
        self.planned += self.first.len().min(size);
        let cheap = if self.first.is_empty() { &mut self.further } else { &mut self.first };
        costly.chain(cheap.drain(..cheap.len().min(size))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn costly_runs_follow_the_first_cheap_ones_and_keep_to_their_share() {
        let mut schedule = SuiteSchedule::new([vec!["first"; 200], vec!["further"; 200]], vec!["restart"; 2], 1_600);
        let mut runs = Vec::new();
        while !schedule.is_empty() {
            let batch = schedule.next_batch(0);
            if batch.is_empty() {
                schedule.charge_costly(1_600);
                schedule.end_turn_of_seeds();
                runs.push("seed");
            }
            for fault in batch {
                if fault == "restart" {
                    schedule.charge_costly(3_200)
                } else {
                    schedule.charge_cheap(1)
                }
                runs.push(fault);
            }
        }
        let found = Vec::from_iter(runs.chunk_by(|one, next| one == next).map(|same| (same[0], same.len())));
        let first = [("first", 48), ("restart", 1), ("first", 96), ("restart", 1), ("first", 56)];
        assert_eq!(found, [&first[..], &[("further", 100), ("seed", 1), ("further", 100)]].concat());
        assert_eq!(schedule.progress(), (200, 200));
    }
}
