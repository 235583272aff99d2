//! The faults in the calm run of a suite. That run has one pass, so all of them are known at once.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use sim::sweep::{Occurrence, PointClass, PointKind, Purpose};
use sim::{Seed, content_hash, mix};

use super::choice::CandidateOccurrence;
use super::order::{Attempt, RankedFault, Sender, TRIES_MAX, order, spread};
use super::schedule::SuiteSchedule;
use super::variant::TargetedFault;
use super::{AMBIGUOUS_TRIES, InjectionPoint, PointOccurrence, Sweep};
use crate::derivation::{REPETITIONS, Strike};

impl InjectionPoint {
    /// Only the first calm run has further occurrences.
    pub(super) fn spread_of(&self, place: &PointOccurrence) -> &[Occurrence] {
        if place.setting.is_some_and(|setting| setting > 0) { &[] } else { &self.spread }
    }
}

impl Sweep<'_> {
    /// Returns this shard's part of the faults. Within each kind, those that earlier campaigns have tried come last.
    pub(super) fn schedule_of_suite(&self, base: Seed) -> SuiteSchedule<TargetedFault> {
        let (mut first_round, mut further) = (Vec::new(), Vec::new());
        for (position, strike) in self.strikes.iter().enumerate() {
            let is_cheap =
                strike.kind.class() == PointClass::Messages && !strike.ends_process() && !strike.is_repeated();
            if is_cheap || strike.first_round().is_some() {
                let round = if strike.first_round().is_some() { &mut first_round } else { &mut further };
                let places = match strike.first_round() {
                    Some(_) => self.places_of_settings(position).collect(),
                    None => Vec::from_iter(self.places(position)),
                };
                round.extend(places.into_iter().flat_map(|place| self.tries(position, place, base)));
            }
        }
        let costly = [self.repetitions(), self.restarts(), self.recoveries()].concat();
        let [first_round, further, costly] = [order(first_round), order(further), costly].map(|mut faults| {
            faults.retain(|aim| content_hash(&aim.key) % self.shard.1 == self.shard.0);
            faults.sort_by_key(|aim| self.points[&aim.at.kind()][&aim.key].tries[&aim.strike].earlier > 0);
            faults
        });
        // The servers idle for a minute after the pass.
        let places = self.points.values().flat_map(BTreeMap::values).flat_map(|point| &point.further);
        let pass_work = places.filter(|it| it.at.concerns_a_client()).map(|it| it.at.work).max();
        SuiteSchedule::new([first_round, further], costly, pass_work.unwrap_or(0))
    }

    /// Returns the first round's faults at the requests that only its variants have sent, such as a login after a reset.
    pub(super) fn discovered(&self, base: Seed) -> Vec<TargetedFault> {
        let is_new = |strike, (_, point, place): &CandidateOccurrence<'_>| {
            let is_of_variant = point.of_variant.as_ref().is_some_and(|own| std::ptr::eq(own, *place));
            is_of_variant && point.further.is_empty() && point.tries[&strike].planned == 0
        };
        let strikes = (0..self.strikes.len()).filter(|strike| self.strikes[*strike].first_round().is_some());
        let places = strikes
            .flat_map(|strike| self.places(strike).filter(move |it| is_new(strike, it)).map(move |it| (strike, it)));
        order(places.flat_map(|(strike, place)| self.tries(strike, place, base)).collect())
    }

    /// Returns one place of each point that admits a strike. Keys with random text count as one point, which then has several.
    pub(super) fn places(&self, strike: usize) -> impl Iterator<Item = CandidateOccurrence<'_>> {
        let mut all = Vec::from_iter(self.places_of_settings(strike));
        all.dedup_by_key(|(key, ..)| *key);
        all.into_iter()
    }

    /// The same, with one place for each setting of the knobs.
    pub(super) fn places_of_settings(&self, strike: usize) -> impl Iterator<Item = CandidateOccurrence<'_>> {
        BTreeMap::from_iter(
            self.candidates(strike).map(|candidate @ (key, _, place)| ((key, place.setting), candidate)),
        )
        .into_values()
    }

    /// Returns the cheap variants of one strike at one point. Only some tests check a write, so it loses its response in many.
    pub(super) fn tries(
        &self,
        strike: usize,
        (key, point, place): CandidateOccurrence<'_>,
        base: Seed,
    ) -> Vec<RankedFault<TargetedFault>> {
        let loses_response = self.strikes[strike].loses_response();
        // Only a service has operations that can lose a write unseen, or hang while later tests pass.
        let loses_request = !loses_response && self.strikes[strike].is_reset() && place.at.is_between_services();
        let (first, count) = match place.at.purpose() {
            Purpose::Write if loses_request => (Attempt::FirstOfWrite, 1),
            _ if loses_request => (Attempt::FirstError, 1),
            _ if !loses_response => (Attempt::First, 1),
            Purpose::Write => (Attempt::FirstOfWrite, TRIES_MAX),
            Purpose::Other | Purpose::Handshake => (Attempt::First, AMBIGUOUS_TRIES),
        };
        let all = point.spread_of(place);
        let others = spread(all.len(), mix(base.0, content_hash(key))).into_iter().map(|at| &all[at]);
        let others = others.filter(|at| **at != place.at && self.admits(strike, place, at)).take(count - 1);
        let ranked = |(at, attempt)| {
            let fault = TargetedFault { is_brief: true, ..TargetedFault::new(strike, key, place, at) };
            RankedFault { sender: self.sender(at), attempt, time: at.time, fault }
        };
        [(&place.at, first)].into_iter().chain(others.map(|at| (at, Attempt::Again))).map(ranked).collect()
    }

    /// Returns one repeated reset for each dependency of each service, at its most frequent request. A leak empties a pool only so.
    fn repetitions(&self) -> Vec<TargetedFault> {
        let Some(strike) = self.strikes.iter().position(Strike::is_repeated) else { return Vec::new() };
        let mut all = Vec::from_iter(self.places(strike).filter(|(.., place)| place.at.is_between_services()));
        all.sort_by_key(|(_, point, place)| (place.at.is_setup(), Reverse(point.seen)));
        let mut first = BTreeMap::new();
        for (key, point, place) in all {
            // The first pass may have few occurrences left.
            let passes_max = Some(1 + u64::from(REPETITIONS).div_ceil(point.seen) as u32);
            let route = (place.at.group(), place.at.callee());
            first
                .entry(route)
                .or_insert_with(|| TargetedFault { passes_max, ..TargetedFault::new(strike, key, place, &place.at) });
        }
        first.into_values().collect()
    }

    /// Returns one restart of each group that responds to requests, at the response that is nearest to the middle of the pass.
    fn restarts(&self) -> Vec<TargetedFault> {
        let responses = self.points.get(&PointKind::Answer).into_iter().flatten();
        let mut all = Vec::new();
        for (key, point) in responses {
            for place in &point.further {
                let occurrences = Some(point.spread_of(place)).filter(|all| !all.is_empty());
                let occurrences = occurrences.unwrap_or(std::slice::from_ref(&place.at));
                all.extend(occurrences.iter().map(|at| (key, place, at)));
            }
        }
        // The services may go on talking after the pass, so only the responses to the suite tell its middle.
        let mut times = Vec::from_iter(all.iter().filter(|(.., at)| at.concerns_a_client()).map(|(.., at)| at.time));
        times.sort();
        let middle_ns = times.get(times.len() / 2).map_or(0, |time| time.as_nanos());
        all.sort_by_key(|(.., at)| (at.is_setup(), at.time.as_nanos().abs_diff(middle_ns)));

        let (strike, mut restarts) = (self.strikes.iter().position(|it| it.restarts_server()), BTreeMap::new());
        for (key, place, at) in all {
            if let Some(strike) = strike.filter(|strike| self.admits(*strike, place, at)) {
                restarts.entry(at.group()).or_insert_with(|| TargetedFault::new(strike, key, place, at));
            }
        }
        restarts.into_values().collect()
    }

    /// Returns a lost response with a pass after the heal, for each write that a service has sent or served.
    fn recoveries(&self) -> Vec<TargetedFault> {
        let Some(strike) = self.strikes.iter().position(Strike::loses_response) else { return Vec::new() };
        let is_of_service = |at: &Occurrence| !at.concerns_a_client() || !self.is_at_database(at);
        let writes = self.places(strike).filter(|(.., it)| it.at.purpose() == Purpose::Write && is_of_service(&it.at));
        let ranked = |(key, _, place): CandidateOccurrence<'_>| {
            let (at, fault) = (&place.at, TargetedFault::new(strike, key, place, &place.at));
            RankedFault { sender: self.sender(at), attempt: Attempt::Again, time: at.time, fault }
        };
        order(writes.map(ranked).collect())
    }

    /// Whether a strike is possible at another occurrence of a place's point.
    pub(super) fn admits(&self, strike: usize, place: &PointOccurrence, at: &Occurrence) -> bool {
        place.open.contains(&strike) && place.base.admits(self.spec, at, &self.strikes[strike])
    }

    fn is_at_database(&self, at: &Occurrence) -> bool {
        at.callee().is_some_and(|node| self.database_nodes.contains(&node))
    }

    pub(super) fn sender(&self, at: &Occurrence) -> Sender {
        match at.is_setup() {
            true => Sender::Setup,
            // With an in-process client or a library, the suite's own process is the application.
            false if at.is_between_services() || self.is_at_database(at) || at.is_opaque() => Sender::Application,
            false => Sender::Test,
        }
    }
}
