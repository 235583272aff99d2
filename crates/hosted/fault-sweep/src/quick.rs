//! The short round of `--quick`, for a pull request. It has the faults that most often damage data, and ends by itself.

use std::collections::BTreeSet;

use sim::sweep::{PointKind, Purpose};
use sim::{Time, content_hash};

use super::Sweep;
use super::order::Sender;
use super::overlaps::{Overlaps, REFERENCE_RUNS};
use super::schedule::SuiteSchedule;
use super::variant::TargetedFault;

/// The faults that run before their examinations. Few let the first finding come early, while the snapshots of its request are there.
pub(super) const QUICK_BATCH: usize = 16;

impl Sweep<'_> {
    pub(crate) fn into_quick(mut self) -> Self {
        self.is_quick = true;
        self.overlaps.iter_mut().for_each(|overlaps| overlaps.is_quick = true);
        self
    }

    /// Returns the runs so far, and an estimate of all. Most of them examine a fault, and most faults get one examination.
    pub(super) fn quick_progress(&self) -> (usize, usize) {
        let (done, all) = self.schedule.progress();
        let (of_pairs, left) = self.overlaps.as_ref().map_or((0, 0), Overlaps::progress);
        let [examined, expected] =
            [self.suspicions.ended, self.suspicions.first_count() + all - done].map(|it| it * (1 + REFERENCE_RUNS));
        (done + of_pairs + examined, all + of_pairs + left + expected)
    }

    /// Returns this shard's part of the faults. Each write of the application loses its request and its response once. A request of the
    /// suite that has no new write gets one other reset, because the search for a leak needs a fault.
    pub(super) fn quick_schedule(&mut self) -> SuiteSchedule<TargetedFault> {
        let (mut all, mut requests) = (Vec::new(), BTreeSet::new());
        for (position, strike) in self.strikes.iter().enumerate() {
            let is_cheap =
                strike.first_round().is_some() && (strike.is_reset() || strike.kind == PointKind::Transaction);
            for (key, point, place) in self.places(position).filter(|_| is_cheap) {
                match self.sender(&place.at) {
                    Sender::Application => all
                        .push(TargetedFault { is_brief: true, ..TargetedFault::new(position, key, place, &place.at) }),
                    Sender::Test => requests.extend(point.spread.iter().chain([&place.at]).map(|at| at.time)),
                    Sender::Setup => {}
                }
            }
        }
        // In the order of time, each variant resumes from the snapshots of the one before.
        all.sort_by_key(|aim| aim.at.time);
        let is_write =
            |aim: &TargetedFault| aim.at.purpose() == Purpose::Write || aim.at.kind() == PointKind::Transaction;
        self.lacks_writes = self.has_first_round() && !all.iter().any(is_write);
        let request_of = |aim: &TargetedFault| requests.range(..=aim.at.time).next_back().copied();
        let mut struck = BTreeSet::<Option<Time>>::from_iter(all.iter().filter(|it| is_write(it)).map(request_of));
        all.retain(|aim| is_write(aim) || struck.insert(request_of(aim)));
        all.retain(|aim| content_hash(&aim.key) % self.shard.1 == self.shard.0);
        SuiteSchedule::new([all, Vec::new()], Vec::new(), 0)
    }
}
