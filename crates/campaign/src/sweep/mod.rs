//! The sweep: it strikes each distinct point of a campaign's runs, the rarest first.
//!
//! It works in generations. The variants after some seeds follow from all runs before them, and their number from counts of work. So
//! neither the clock nor the number of jobs changes them.
//!
//! | module | holds |
//! |---|---|
//! | here | the choice of the next variants |
//! | `keys` | the defence against random text |

mod keys;

use std::collections::BTreeMap;
use std::sync::Arc;

use sim::internal::sweep::{Base, Occurrence, PointKind, PointLog, Strike};
use sim::{Case, Expansion, Hex, ItemOutcome, Outcome, Seed, Spec, Time, content_hash, mix};

use self::keys::{Keys, begins_with};
use crate::report::swept::SweptPoint;
use crate::sorting::sort_by_key;

/// The occurrences of a point that are kept from fresh seeds. The latest ones still have their snapshots.
const PLACES_OF_SEEDS: usize = 2;

/// The most variants for each fresh seed, however little they cost.
const VARIANTS_PER_SEED_MAX: u64 = 16;

/// A variant replays the processes that were alive at its point, from their last snapshots. That is about this part of the work so far.
const REPLAYED_PART: u64 = 3;

/// The state of a sweep.
pub(crate) struct Sweep<'a> {
    spec: &'a Spec,
    strikes: Vec<Strike>,
    /// What each strike has been charged for its variants.
    charges: Vec<u64>,
    kinds: BTreeMap<PointKind, Kind>,
    seeds: Account,
    variants: Account,
    /// The variants so far, with those that still run.
    planned: u64,
}

#[derive(Default)]
struct Account {
    runs: u64,
    work: u64,
}

/// The points of one kind.
#[derive(Default)]
struct Kind {
    keys: Keys,
    points: BTreeMap<String, Point>,
}

#[derive(Default)]
struct Point {
    seen: u64,
    /// The latest last.
    of_seeds: Vec<Place>,
    of_variant: Option<Place>,
    /// By the position of each strike that it has admitted.
    tries: BTreeMap<usize, Tries>,
}

#[derive(Default)]
struct Tries {
    planned: u64,
    struck: u64,
}

/// An occurrence of a point, in a run that has passed.
struct Place {
    base: Arc<Base>,
    /// The index of the seed of this run.
    index: u64,
    at: Occurrence,
    /// The strikes that it admits, and has not had.
    open: Vec<usize>,
}

/// A run that strikes one point.
pub(crate) struct Variant {
    pub(crate) case: Case,
    /// The index of its seed in the campaign.
    pub(crate) index: u64,
    at: Occurrence,
    /// The key under which the point counts, and the position of the strike.
    key: String,
    strike: usize,
    /// The position of the plan item of the strike.
    item: usize,
    seed: Seed,
}

/// What a run tells the sweep.
pub(crate) struct Survey {
    work: u64,
    /// None after a failure, which most variants would only repeat.
    base: Option<Base>,
    points: Vec<(Occurrence, u64)>,
}

impl Survey {
    pub(crate) fn new(case: Case, outcome: &Outcome, log: &PointLog) -> Survey {
        let base = || Base::new(case.with_learned(outcome), &outcome.items, outcome.plan_origin());
        Survey { work: log.work(), base: outcome.violation().is_none().then(base), points: log.take() }
    }
}

impl Variant {
    /// Returns the log for its points. Its base has reported those before the strike.
    pub(crate) fn log(&self) -> PointLog {
        PointLog::new(self.seed, Time::from_nanos(self.at.time().as_nanos() + 1))
    }

    /// Names it in a message about its seed.
    pub(crate) fn describe(&self) -> String {
        format!("in its variant `{}`", self.case.plan.items[self.item])
    }
}

impl<'a> Sweep<'a> {
    /// Returns none if no fault of the scenario can strike at a point.
    pub(crate) fn new(spec: &'a Spec, expansion: &Expansion) -> Option<Sweep<'a>> {
        let strikes = Some(Strike::all(spec, expansion)).filter(|strikes| !strikes.is_empty())?;
        let (charges, seeds, variants) = (vec![0; strikes.len()], Account::default(), Account::default());
        Some(Sweep { spec, strikes, charges, kinds: BTreeMap::new(), seeds, variants, planned: 0 })
    }

    /// Returns the generation of the seed at an index. Two of them make a [round](crate::run::boots) of seeds with one boot.
    pub(crate) fn generation(index: u64) -> u64 {
        (4 * u128::from(index) + 1).isqrt() as u64
    }

    /// Takes the next fresh seed.
    pub(crate) fn take_seed(&mut self, index: u64, survey: Survey) {
        self.seeds.add(survey.work);
        self.take_points(index, survey, |point, place| {
            point.of_seeds.drain(..(point.of_seeds.len() + 1).saturating_sub(PLACES_OF_SEEDS));
            point.of_seeds.push(place);
        });
    }

    /// Takes the next variant.
    pub(crate) fn take_variant(&mut self, variant: &Variant, outcome: &Outcome, survey: Survey) {
        let Variant { index, at, key, strike, item, .. } = variant;
        self.variants.add(survey.work.saturating_sub(at.work()) + at.work() / REPLAYED_PART);
        let point = self.kinds.get_mut(&at.kind()).and_then(|kind| kind.points.get_mut(key));
        if let Some(tries) = point.and_then(|point| point.tries.get_mut(strike)) {
            tries.struck += u64::from(matches!(outcome.items[*item], ItemOutcome::Fired(_)));
        }
        self.take_points(*index, survey, |point, place| point.of_variant = Some(place));
    }

    fn take_points(&mut self, index: u64, Survey { base, points, .. }: Survey, keep: fn(&mut Point, Place)) {
        let base = base.map(Arc::new);
        for (at, count) in points {
            let Kind { keys, points } = self.kinds.entry(at.kind()).or_default();
            let key = keys.add(at.key(), index.isqrt(), &mut |data| points.retain(|key, _| !begins_with(key, data)));
            let point = points.entry(key).or_default();
            point.seen += count;
            let Some(base) = &base else { continue };
            let admits = |strike: &usize| base.admits(self.spec, &at, &self.strikes[*strike]);
            let open: Vec<usize> = (0..self.strikes.len()).filter(admits).collect();
            open.iter().for_each(|strike| _ = point.tries.entry(*strike).or_default());
            if !open.is_empty() {
                keep(point, Place { base: Arc::clone(base), index, at, open });
            }
        }
    }

    /// Returns as many variants as bring their work up to that of the seeds. Those of one seed come together, and in the order of their
    /// times, so that each one resumes from a snapshot that the one before has taken.
    pub(crate) fn plan(&mut self, base: Seed) -> Vec<Variant> {
        let (Account { runs: seeds, work }, variants) = (&self.seeds, &self.variants);
        // The first guess is that a variant costs a third of a seed.
        let mean = (variants.work + work / (3 * seeds).max(1)) / (variants.runs + 1);
        let affordable = work.saturating_sub(variants.work) / mean.max(1);
        let count = affordable.min((seeds * VARIANTS_PER_SEED_MAX).saturating_sub(self.planned));
        let mut planned: Vec<Variant> = (0..count).map_while(|_| self.next_variant(base)).collect();
        sort_by_key(&mut planned, |variant| (variant.index, variant.at.time()));
        planned
    }

    /// The strikes take turns by their weights, so a kind of point with many keys starves no other one. A repetition is charged more,
    /// which leaves more to the strikes that still have new points.
    fn next_variant(&mut self, base: Seed) -> Option<Variant> {
        let mut turns: Vec<usize> = (0..self.strikes.len()).collect();
        sort_by_key(&mut turns, |strike| (self.charges[*strike] + 1) * 1_000 / self.strikes[*strike].weight);
        let (strike, key) = turns.into_iter().find_map(|strike| Some((strike, self.next_point(strike, base)?)))?;
        let point = self.kinds.get_mut(&self.strikes[strike].kind)?.points.get_mut(&key)?;
        let tries = point.tries.entry(strike).or_default();
        self.charges[strike] += 2 + tries.planned;
        tries.planned += 1;
        // Every other try takes a variant, which has had a fault just before.
        let prefers_variant = tries.planned.is_multiple_of(2);
        let places =
            point.of_seeds.iter_mut().map(|it| (false, it)).chain(point.of_variant.iter_mut().map(|it| (true, it)));
        let open = places.filter(|(_, place)| place.open.contains(&strike));
        let (_, place) = open.min_by_key(|(is_variant, place)| (*is_variant != prefers_variant, place.at.work()))?;
        place.open.retain(|other| *other != strike);

        self.planned += 1;
        let seed = Hex(mix(mix(base.0, place.index), self.planned));
        let (case, item) = place.base.variant(self.spec, &place.at, &self.strikes[strike], seed);
        Some(Variant { case, index: place.index, at: place.at.clone(), key, strike, item, seed })
    }

    /// Returns the point that a strike has tried least, and among those the rarest.
    fn next_point(&self, strike: usize, base: Seed) -> Option<String> {
        let points = self.kinds.get(&self.strikes[strike].kind)?.points.iter();
        let is_open =
            |point: &Point| point.of_seeds.iter().chain(&point.of_variant).any(|it| it.open.contains(&strike));
        let rank = |(key, point): &(&String, &Point)| {
            (point.tries[&strike].planned, point.seen, mix(base.0, content_hash(&(key, strike))))
        };
        points.filter(|(_, point)| is_open(point)).min_by_key(rank).map(|(key, _)| key.clone())
    }

    /// Returns the points at which some fault can strike.
    pub(crate) fn points(&self) -> impl Iterator<Item = SweptPoint> {
        let points = self.kinds.iter().flat_map(|(kind, all)| all.points.iter().map(move |point| (*kind, point)));
        points.filter(|(_, (_, point))| !point.tries.is_empty()).map(|(kind, (key, point))| {
            let faults = point.tries.iter().map(|(strike, tries)| (self.strikes[*strike].name.clone(), tries.struck));
            SweptPoint { class: kind.class(), point: key.clone(), seen: point.seen, faults: faults.collect() }
        })
    }
}

impl Account {
    fn add(&mut self, work: u64) {
        self.runs += 1;
        self.work += work;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_generations_make_a_round() {
        let starts = (1..50).filter(|index| Sweep::generation(*index) != Sweep::generation(index - 1));
        assert_eq!(Vec::from_iter(starts), [1, 2, 4, 6, 9, 12, 16, 20, 25, 30, 36, 42, 49]);
    }
}
