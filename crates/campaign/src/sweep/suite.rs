//! The first round of a scenario with a suite. Its calm run has one pass, so the whole round is known at once.

use std::collections::BTreeMap;
use std::sync::Arc;

use sim::internal::sweep::{Occurrence, PointKind};
use sim::{Seed, content_hash, mix};

use super::order::{Entry, Step, order, spread};
use super::variant::Aim;
use super::{Place, Sweep};
use crate::sorting::{map_of, sort_by_key};

impl Sweep<'_> {
    /// Returns this shard's part of the round, in its order. The faults that earlier campaigns have tried come last.
    pub(super) fn round_of_suite(&mut self, base: Seed) -> Vec<Aim> {
        let writes = self.writes_by_key();
        let mut entries = Vec::from_iter(self.restarts(&writes).into_iter().map(|aim| self.entry(Step::Restart, aim)));
        for (strike, rank) in self.strikes.iter().enumerate().filter_map(|(at, it)| Some((at, it.first_round()?))) {
            // Keys with random text count as one point, which then has several places.
            let candidates = map_of(self.candidates(strike).map(|(key, point, place)| (key, (point, place))));
            for (key, (point, place)) in candidates {
                let Some(all) = writes.get(key).filter(|_| self.strikes[strike].loses_response()) else {
                    entries.push(self.entry(Step::Other { rank }, aim(strike, key, place, &place.at)));
                    continue;
                };
                let tries = spread(all.len(), mix(base.0, content_hash(key))).into_iter().map(|at| &all[at]);
                for (number, at) in (0..).zip(tries.filter(|at| self.admits(strike, place, at))) {
                    let brief = Aim { is_brief: true, ..aim(strike, key, place, at) };
                    entries.push(self.entry(Step::Write { number, of: point.seen }, brief));
                }
                // A later variant checks the recovery, unless only the suite and a database have seen the fault.
                if !place.at.concerns_a_client() || !self.is_at_database(&place.at) {
                    entries.push(self.entry(Step::Other { rank: u8::MAX }, aim(strike, key, place, &place.at)));
                }
            }
        }
        let ((own, shards), mut round) = (self.shard, order(entries));
        round.retain(|aim| content_hash(&aim.key) % shards == own);
        sort_by_key(&mut round, |aim| self.points[&aim.at.kind()][&aim.key].tries[&aim.strike].earlier > 0);
        round
    }

    /// Returns the responses to writes in the order of their times, by the key under which each one counts.
    fn writes_by_key(&mut self) -> BTreeMap<String, Vec<Occurrence>> {
        let mut writes = BTreeMap::<_, Vec<_>>::new();
        sort_by_key(&mut self.writes, Occurrence::time);
        for at in self.writes.drain(..) {
            let key = self.keys.entry(at.kind().class()).or_default().add(at.key(), self.latest.isqrt(), &mut |_| {});
            writes.entry(key).or_default().push(at);
        }
        writes
    }

    /// Returns one restart of each group that responds to requests, at the response that is nearest to the middle of the pass.
    fn restarts(&self, writes: &BTreeMap<String, Vec<Occurrence>>) -> Vec<Aim> {
        let responses = self.points.get(&PointKind::Answer).into_iter().flatten();
        let places = responses.flat_map(|(key, point)| point.of_seeds.iter().map(move |place| (key, place)));
        let mut all = Vec::new();
        for (key, place) in places {
            let occurrences = writes.get(key).map_or(std::slice::from_ref(&place.at), Vec::as_slice);
            all.extend(occurrences.iter().map(|at| (key, place, at)));
        }
        // The services may go on talking after the pass, so only the responses to the suite tell its middle.
        let mut times = Vec::from_iter(all.iter().filter(|(.., at)| at.concerns_a_client()).map(|(.., at)| at.time()));
        sort_by_key(&mut times, |time| *time);
        let middle_ns = times.get(times.len() / 2).map_or(0, |time| time.as_nanos());
        sort_by_key(&mut all, |(.., at)| at.time().as_nanos().abs_diff(middle_ns));

        let (strike, mut restarts) = (self.strikes.iter().position(|it| it.restarts_server()), BTreeMap::new());
        for (key, place, at) in all {
            if let Some(strike) = strike.filter(|strike| self.admits(*strike, place, at)) {
                restarts.entry(at.group()).or_insert_with(|| aim(strike, key, place, at));
            }
        }
        restarts.into_values().collect()
    }

    /// Whether a strike is possible at another occurrence of a place's point.
    fn admits(&self, strike: usize, place: &Place, at: &Occurrence) -> bool {
        place.open.contains(&strike) && place.base.admits(self.spec, at, &self.strikes[strike])
    }

    fn is_at_database(&self, at: &Occurrence) -> bool {
        at.database().is_some() || self.databases.contains(at.group())
    }

    fn entry(&self, step: Step, aim: Aim) -> Entry<Aim> {
        let at = &aim.at;
        // With an in-process client or a library, the suite's own process is the application.
        let is_of_application = at.is_between_services() || self.is_at_database(at);
        Entry { step, purpose: at.purpose(), is_of_application, time: at.time(), fault: aim }
    }
}

/// The round shares its snapshots, so reaching a point counts as no work.
fn aim(strike: usize, key: &str, place: &Place, at: &Occurrence) -> Aim {
    Aim {
        base: Arc::clone(&place.base),
        index: place.index,
        at: at.clone(),
        approach: 0,
        key: key.to_owned(),
        strike,
        is_brief: false,
    }
}
