//! The first round of a scenario with a suite. Its calm run has one pass, so the whole round is known at once.

use std::collections::BTreeMap;

use sim::internal::sweep::{Occurrence, PointKind, Purpose};
use sim::{Seed, content_hash, mix};

use super::order::{FaultCategory, FirstRoundFault, TRIES_MAX, order, spread};
use super::variant::TargetedFault;
use super::{AMBIGUOUS_TRIES, PointOccurrence, Sweep};
use crate::sorting::{map_of, sort_by_key};

impl Sweep<'_> {
    /// Returns this shard's part of the round, in its order. The faults that earlier campaigns have tried come last.
    pub(super) fn round_of_suite(&self, base: Seed) -> Vec<TargetedFault> {
        let mut entries =
            Vec::from_iter(self.restarts().into_iter().map(|aim| self.entry(FaultCategory::Restart, aim)));
        for (strike, rank) in self.strikes.iter().enumerate().filter_map(|(at, it)| Some((at, it.first_round()?))) {
            // Keys with random text count as one point, which then has several places.
            let candidates = map_of(self.candidates(strike).map(|(key, point, place)| (key, (point, place))));
            for (key, (point, place)) in candidates {
                let whole = TargetedFault::new(strike, key, place, &place.at);
                if point.spread.is_empty() || !self.strikes[strike].loses_response() {
                    entries.push(self.entry(FaultCategory::Other { rank }, whole));
                    continue;
                }
                let (all, is_write) = (&point.spread, place.at.purpose() == Purpose::Write);
                let tries = spread(all.len(), mix(base.0, content_hash(key))).into_iter().map(|at| &all[at]);
                let tries = tries.filter(|at| self.admits(strike, place, at) && (is_write || **at != place.at));
                for (number, at) in if is_write { 0..TRIES_MAX } else { 1..AMBIGUOUS_TRIES }.zip(tries) {
                    let brief = TargetedFault { is_brief: true, ..TargetedFault::new(strike, key, place, at) };
                    entries.push(self.entry(FaultCategory::Write { number: number as u64, of: point.seen }, brief));
                }
                if !is_write {
                    entries.push(self.entry(FaultCategory::Other { rank }, whole));
                    continue;
                }
                // A later variant checks the recovery, unless only the suite and a database have seen the fault.
                if !place.at.concerns_a_client() || !self.is_at_database(&place.at) {
                    entries.push(self.entry(FaultCategory::Other { rank: u8::MAX }, whole));
                }
            }
        }
        let ((own, shards), mut round) = (self.shard, order(entries));
        round.retain(|aim| content_hash(&aim.key) % shards == own);
        sort_by_key(&mut round, |aim| self.points[&aim.at.kind()][&aim.key].tries[&aim.strike].earlier > 0);
        round
    }

    /// Returns one restart of each group that responds to requests, at the response that is nearest to the middle of the pass.
    fn restarts(&self) -> Vec<TargetedFault> {
        let responses = self.points.get(&PointKind::Answer).into_iter().flatten();
        let mut all = Vec::new();
        for (key, point) in responses {
            for place in &point.of_seeds {
                let occurrences = if point.spread.is_empty() { std::slice::from_ref(&place.at) } else { &point.spread };
                all.extend(occurrences.iter().map(|at| (key, place, at)));
            }
        }
        // The services may go on talking after the pass, so only the responses to the suite tell its middle.
        let mut times = Vec::from_iter(all.iter().filter(|(.., at)| at.concerns_a_client()).map(|(.., at)| at.time()));
        sort_by_key(&mut times, |time| *time);
        let middle_ns = times.get(times.len() / 2).map_or(0, |time| time.as_nanos());
        sort_by_key(&mut all, |(.., at)| at.time().as_nanos().abs_diff(middle_ns));

        let (strike, mut restarts) = (self.strikes.iter().position(|it| it.restarts_server()), BTreeMap::new());
        for (key, place, at) in all {
            if let Some(strike) = strike.filter(|strike| self.admits(*strike, place, at)) {
                restarts.entry(at.group()).or_insert_with(|| TargetedFault::new(strike, key, place, at));
            }
        }
        restarts.into_values().collect()
    }

    /// Whether a strike is possible at another occurrence of a place's point.
    fn admits(&self, strike: usize, place: &PointOccurrence, at: &Occurrence) -> bool {
        place.open.contains(&strike) && place.base.admits(self.spec, at, &self.strikes[strike])
    }

    fn is_at_database(&self, at: &Occurrence) -> bool {
        at.database().is_some() || self.databases.contains(at.group())
    }

    fn entry(&self, step: FaultCategory, aim: TargetedFault) -> FirstRoundFault<TargetedFault> {
        let at = &aim.at;
        // With an in-process client or a library, the suite's own process is the application.
        let is_of_application = at.is_between_services() || self.is_at_database(at);
        FirstRoundFault { step, purpose: at.purpose(), is_of_application, time: at.time(), fault: aim }
    }
}
