//! Chooses the next variants.

use std::sync::Arc;

use sim::internal::knobs::BRIEF;
use sim::internal::sweep::{PointClass, Sequel, Tail};
use sim::{Hex, Seed, content_hash, mix};

use super::variant::{Aim, Struck, Variant};
use super::{Account, Place, Point, Sweep};
use crate::run::boots;
use crate::sorting::sort_by_key;

/// The share of the first round: the most variants before the first seed, and then one turn in so many.
struct Share {
    first_max: usize,
    one_in: u64,
}

/// An application seldom expects that a request to its database fails.
const BETWEEN_SERVICES: Share = Share { first_max: 48, one_in: 2 };

/// Clients and the members of a cluster expect lost messages, and a replicated store has dozens of kinds.
const OTHER_MESSAGES: Share = Share { first_max: 16, one_in: 8 };

/// The variants of a suite's first round that precede each generation of seeds. One seed costs several passes, and a variant a part of one.
const SUITE_BATCH: usize = 192;

/// The most variants for each fresh seed, however little they cost.
const VARIANTS_PER_SEED_MAX: u64 = 16;

/// Storms, cold starts and heavy seeds get at most one of this many parts of the work. One storm of a Python application costs as
/// much as a whole first round.
const COSTLY_ONE_IN: u64 = 4;

/// A strike is charged this many times as much for a point within a database that serves an application.
const DATABASE_CHARGE: u64 = 8;

/// The variants after the first round draw one of these.
const SEQUELS: [Sequel; 4] = [Sequel::None, Sequel::None, Sequel::Quiet, Sequel::Restart];

/// The variants of one generation, while they are planned.
struct Batch {
    /// The seed of the campaign.
    base: Seed,
    planned: Vec<Variant>,
}

pub(super) type Candidate<'a> = (&'a str, &'a Point, &'a Place);

impl Sweep<'_> {
    /// Returns the variants of the calm run: each fault of the first round at each point, the requests between services first.
    pub(crate) fn plan_first_round(&mut self, base: Seed) -> Vec<Variant> {
        if self.has_suite {
            self.round = self.round_of_suite(base).into();
            return self.plan_round_of_suite(base);
        }
        let mut batch = Batch { base, planned: Vec::new() };
        while let Some(aim) = self.next_of_first_round(&batch)
            && batch.planned.len() < aim.share().first_max
        {
            self.add(aim, Sequel::None, &mut batch);
        }
        self.planned_first = self.planned;
        let rank = |Aim { at, key, strike, .. }: &Aim| {
            let earlier = self.points[&at.kind()][key].tries[strike].earlier;
            (earlier, self.strikes[*strike].first_round(), !at.is_between_services(), at.time())
        };
        sort_by_key(&mut batch.planned, |variant| variant.strike.as_ref().map(|it| rank(&it.aim)));
        batch.planned
    }

    /// Returns the next part of a suite's first round.
    fn plan_round_of_suite(&mut self, base: Seed) -> Vec<Variant> {
        let mut batch = Batch { base, planned: Vec::new() };
        while batch.planned.len() < SUITE_BATCH
            && let Some(aim) = self.round.pop_front()
        {
            self.add(aim, Sequel::None, &mut batch);
        }
        self.planned_first = self.planned;
        batch.planned
    }

    /// Returns as many variants as bring their work up to that of the seeds, or beyond it after costly seeds. Those of one seed come together, and in the order of their
    /// times, so that each one resumes from a snapshot that the one before has taken.
    pub(crate) fn plan(&mut self, base: Seed) -> Vec<Variant> {
        if !self.round.is_empty() {
            return self.plan_round_of_suite(base);
        }
        let (Account { runs: seeds, work }, variants) = (&self.seeds, &self.variants);
        // The first guess is that a variant costs a third of a seed.
        let mean = (variants.work + work / (3 * seeds).max(1)) / (variants.runs + 1);
        let due = (COSTLY_ONE_IN * self.costly_work).saturating_sub(*work).max(*work);
        let affordable = due.saturating_sub(variants.work) / mean.max(1);
        let count = affordable.min((seeds * VARIANTS_PER_SEED_MAX).saturating_sub(self.planned - self.planned_first));
        let mut batch = Batch { base, planned: Vec::new() };
        while (batch.planned.len() as u64) < count
            && let Some((aim, sequel)) = self.next(&batch)
        {
            self.add(aim, sequel, &mut batch);
        }
        sort_by_key(&mut batch.planned, |it| (it.index, it.strike.as_ref().map(|it| it.aim.at.time())));
        batch.planned
    }

    /// A fault that has caused an incident comes first. Then the first round gets its share of the turns, for the requests that seeds and
    /// recoveries reveal.
    fn next(&mut self, batch: &Batch) -> Option<(Aim, Sequel)> {
        if let Some(aim) = self.repeats.pop() {
            return Some((aim, Sequel::Repeat));
        }
        let first = self.next_of_first_round(batch).filter(|aim| self.planned.is_multiple_of(aim.share().one_in));
        first.map(|aim| (aim, Sequel::None)).or_else(|| {
            let sequel = SEQUELS[(mix(batch.base.0, self.planned) % SEQUELS.len() as u64) as usize];
            Some((self.next_by_weight(batch)?, sequel))
        })
    }

    /// Each shard has its own part of the first round. The program may have changed since the last campaign, so its strikes only come last.
    fn next_of_first_round(&self, batch: &Batch) -> Option<Aim> {
        let (own, shards) = self.shard;
        let strikes = (0..self.strikes.len()).filter(|strike| self.strikes[*strike].first_round().is_some());
        let all = strikes.flat_map(|strike| self.candidates(strike).map(move |candidate| (strike, candidate)));
        let due = all
            .filter(|(strike, (key, point, _))| point.tries[strike].planned == 0 && content_hash(key) % shards == own);
        let rank = |(strike, (key, point, place)): &(usize, Candidate<'_>)| {
            let order = (place.base.is_cold(), place.at.concerns_a_client(), self.strikes[*strike].first_round());
            (
                !place.at.is_between_services(),
                point.tried(*strike),
                order,
                self.cost(place, batch),
                mix(batch.base.0, content_hash(key)),
            )
        };
        due.min_by_key(rank).map(|(strike, (key, _, place))| self.aim(strike, key, place, batch))
    }

    /// The strikes take turns by their weights, so a kind of point with many keys starves no other one. A repetition is charged more,
    /// which leaves more to the strikes that still have new points.
    fn next_by_weight(&mut self, batch: &Batch) -> Option<Aim> {
        let mut turns: Vec<usize> = (0..self.strikes.len()).collect();
        sort_by_key(&mut turns, |strike| (self.charges[*strike] + 1) * 1_000 / self.strikes[*strike].weight);
        let (strike, (key, point, place)) = turns.into_iter().find_map(|it| Some((it, self.next_place(it, batch)?)))?;
        let factor = if self.is_within_database(place) { DATABASE_CHARGE } else { 1 };
        let (aim, charge) = (self.aim(strike, key, place, batch), (2 + point.tries[&strike].planned) * factor);
        self.charges[strike] += charge;
        Some(aim)
    }

    /// Returns the point that a strike has tried least, and among those the rarest one for its cost, with the place to strike.
    fn next_place(&self, strike: usize, batch: &Batch) -> Option<Candidate<'_>> {
        self.candidates(strike).min_by_key(|(key, point, place)| {
            // Counts span many more orders of magnitude than costs do.
            let price = u128::from(point.seen) * u128::from(self.cost(place, batch)).pow(2);
            // All that a first boot does is rare, and cold starts are full of faults anyway.
            let order = (point.tried(strike), self.is_within_database(place), place.base.is_cold());
            (order, price, mix(batch.base.0, content_hash(&(key, strike))))
        })
    }

    pub(super) fn candidates(&self, strike: usize) -> impl Iterator<Item = Candidate<'_>> {
        self.points.get(&self.strikes[strike].kind).into_iter().flatten().flat_map(move |(key, point)| {
            let open = point.of_seeds.iter().chain(&point.of_variant).filter(move |place| place.open.contains(&strike));
            open.map(move |place| (key.as_str(), point, place))
        })
    }

    /// Whether a point is a file, a line or background work of a database that an application uses. Its bugs are not those of the user.
    fn is_within_database(&self, place: &Place) -> bool {
        place.at.kind().class() != PointClass::Messages
            && self.databases.contains(place.at.group())
            && !self.applications.is_subset(&self.databases)
    }

    fn cost(&self, place: &Place, batch: &Batch) -> u64 {
        place.tail + self.approach(place, batch)
    }

    /// Estimates the work of reaching a place: a replay from the nearest snapshot, or the whole run so far.
    fn approach(&self, Place { base, index, at, .. }: &Place, batch: &Batch) -> u64 {
        let alone = if boots::is_recorded(*index, self.latest) { at.live_work() } else { self.boot_work + at.work() };
        let others = batch.planned.iter().flat_map(|other| &other.strike).filter(|it| Arc::ptr_eq(&it.aim.base, base));
        others.map(|other| other.aim.at.work().abs_diff(at.work())).fold(alone, u64::min)
    }

    fn aim(&self, strike: usize, key: &str, place: &Place, batch: &Batch) -> Aim {
        let (base, at) = (Arc::clone(&place.base), place.at.clone());
        Aim {
            base,
            index: place.index,
            at,
            approach: self.approach(place, batch),
            key: key.to_owned(),
            strike,
            is_brief: false,
        }
    }

    fn add(&mut self, aim: Aim, sequel: Sequel, batch: &mut Batch) {
        let Aim { base, index, at, key, strike, .. } = &aim;
        if let Some(point) = self.points.get_mut(&at.kind()).and_then(|points| points.get_mut(key)) {
            let places = point.of_seeds.iter_mut().chain(&mut point.of_variant);
            places.filter(|it| Arc::ptr_eq(&it.base, base)).for_each(|it| it.open.retain(|other| other != strike));
            point.tries.entry(*strike).or_default().planned += 1;
        }
        self.planned += 1;
        let (index, seed) = (*index, Hex(mix(mix(batch.base.0, *index), self.planned)));
        let variant = |tail| base.variant(self.spec, at, &self.strikes[*strike], seed, sequel, tail);
        let [(case, item), whole] = [Tail::Short, Tail::Whole].map(variant).map(|(mut case, item)| {
            // A base can be a variant itself.
            case.knobs.remove(BRIEF);
            case.knobs.extend(aim.is_brief.then(|| (BRIEF.to_owned(), 1)));
            (case, item)
        });
        let whole = (whole.0 != case).then_some(whole);
        batch.planned.push(Variant { case, index, seed, strike: Some(Struck { aim, item, whole }) });
    }
}

impl Aim {
    fn share(&self) -> Share {
        if self.at.is_between_services() { BETWEEN_SERVICES } else { OTHER_MESSAGES }
    }
}

impl Point {
    fn tried(&self, strike: usize) -> u64 {
        self.tries[&strike].planned.saturating_add(self.tries[&strike].earlier)
    }
}
