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

use serde::{Deserialize, Serialize};
use sim::internal::sweep::{Base, Occurrence, PointClass, PointKind, PointLog, Strike, Tail};
use sim::{Case, End, Expansion, Hex, ItemOutcome, Outcome, Seed, Spec, Time, content_hash, mix};

use self::keys::{Keys, begins_with};
use crate::run::boots;
use crate::sorting::sort_by_key;

/// The occurrences of a point that are kept from fresh seeds. The latest ones still have their snapshots.
const PLACES_OF_SEEDS: usize = 2;

/// The most variants for each fresh seed, however little they cost.
const VARIANTS_PER_SEED_MAX: u64 = 16;

/// The usual length of a variant after its point.
const TAIL_MS: u64 = 6_000;

/// The state of a sweep.
pub(crate) struct Sweep<'a> {
    spec: &'a Spec,
    strikes: Vec<Strike>,
    /// What each strike has been charged for its variants.
    charges: Vec<u64>,
    keys: BTreeMap<PointClass, Keys>,
    points: BTreeMap<PointKind, BTreeMap<String, Point>>,
    seeds: Account,
    variants: Account,
    /// The variants so far, with those that still run.
    planned: u64,
    /// The index of the last seed, and the work of a shared warm-up.
    latest: u64,
    boot_work: u64,
}

#[derive(Default)]
struct Account {
    runs: u64,
    work: u64,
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
    /// The estimated work of a variant after it.
    tail: u64,
    /// The strikes that it admits, and has not had.
    open: Vec<usize>,
}

/// The variants of one generation, while they are planned.
struct Batch<'a> {
    /// The seed of the campaign.
    base: Seed,
    planned: &'a [Variant],
}

/// A run that strikes one point.
pub(crate) struct Variant {
    pub(crate) case: Case,
    /// The index of its seed in the campaign.
    pub(crate) index: u64,
    base: Arc<Base>,
    at: Occurrence,
    /// The estimated work of reaching it.
    approach: u64,
    /// The key under which the point counts, and the position of the strike.
    key: String,
    strike: usize,
    /// The position of the plan item of the strike.
    item: usize,
    /// Its case and this position with a [whole tail](Tail::Whole), if that is longer.
    whole: Option<(Case, usize)>,
    seed: Seed,
}

/// A point in a report.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct SweptPoint {
    pub(crate) class: PointClass,
    pub(crate) point: String,
    /// The number of its occurrences.
    pub(crate) seen: u64,
    /// How often each possible fault has struck it.
    pub(crate) faults: BTreeMap<String, u64>,
}

/// What a run tells the sweep.
pub(crate) struct Survey {
    work: u64,
    boot_work: u64,
    /// The work of a tail at the pace of this run.
    tail: u64,
    /// None after a failure, which most variants would only repeat.
    base: Option<Base>,
    points: Vec<(Occurrence, u64)>,
}

impl Survey {
    pub(crate) fn new(case: Case, outcome: &Outcome, log: &PointLog) -> Survey {
        let base = || Base::new(case.with_learned(outcome), &outcome.items, outcome.plan_origin());
        let tail =
            log.work() * TAIL_MS / (outcome.plan_time(outcome.time).as_duration().as_millis() as u64).max(TAIL_MS);
        Survey {
            tail,
            work: log.work(),
            boot_work: log.boot_work(),
            base: outcome.violation().is_none().then(base),
            points: log.take(),
        }
    }
}

impl Variant {
    /// Returns the log for its points. Its base has reported those before the strike.
    pub(crate) fn log(&self) -> PointLog {
        PointLog::new(self.seed, Time::from_nanos(self.at.time().as_nanos() + 1))
    }

    /// Gives it a whole tail if its early heal may be the cause of this outcome, and says whether it must run again. A check can need a
    /// file that the workload writes after ten seconds.
    pub(crate) fn lengthen(&mut self, outcome: &Outcome) -> bool {
        let is_doubtful = outcome.end != End::Passed && outcome.plan_time(outcome.time) >= self.case.plan.heal.at_ns;
        self.whole.take_if(|_| is_doubtful).map(|whole| (self.case, self.item) = whole).is_some()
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
        Some(Sweep {
            spec,
            strikes,
            charges,
            keys: BTreeMap::new(),
            points: BTreeMap::new(),
            seeds,
            variants,
            planned: 0,
            latest: 0,
            boot_work: 0,
        })
    }

    /// Returns the generation of the seed at an index. Two of them make a [round](crate::run::boots) of seeds with one boot.
    pub(crate) fn generation(index: u64) -> u64 {
        (4 * u128::from(index) + 1).isqrt() as u64
    }

    /// Takes the next fresh seed.
    pub(crate) fn take_seed(&mut self, index: u64, survey: Survey) {
        self.seeds.add(survey.work + if boots::boots(index) { survey.boot_work } else { 0 });
        (self.latest, self.boot_work) = (index, self.boot_work.max(survey.boot_work));
        self.take_points(index, survey, |point, place| {
            point.of_seeds.drain(..(point.of_seeds.len() + 1).saturating_sub(PLACES_OF_SEEDS));
            point.of_seeds.push(place);
        });
    }

    /// Takes the next variant.
    pub(crate) fn take_variant(&mut self, variant: &Variant, outcome: &Outcome, survey: Survey) {
        let Variant { index, at, approach, key, strike, item, .. } = variant;
        self.variants.add(survey.work.saturating_sub(at.work()) + approach);
        let point = self.points.get_mut(&at.kind()).and_then(|points| points.get_mut(key));
        if let Some(tries) = point.and_then(|point| point.tries.get_mut(strike)) {
            tries.struck += u64::from(matches!(outcome.items[*item], ItemOutcome::Fired(_)));
        }
        self.take_points(*index, survey, |point, place| point.of_variant = Some(place));
    }

    fn take_points(&mut self, index: u64, Survey { tail, base, mut points, .. }: Survey, keep: fn(&mut Point, Place)) {
        let base = base.map(Arc::new);
        // The short keys show which names are random.
        sort_by_key(&mut points, |(at, _)| at.key().len());
        for (at, count) in points {
            let forget =
                &mut |data: &str| self.points.values_mut().for_each(|it| it.retain(|key, _| !begins_with(key, data)));
            let key = self.keys.entry(at.kind().class()).or_default().add(at.key(), index.isqrt(), forget);
            let point = self.points.entry(at.kind()).or_default().entry(key).or_default();
            point.seen += count;
            let Some(base) = &base else { continue };
            let admits = |strike: &usize| base.admits(self.spec, &at, &self.strikes[*strike]);
            let open: Vec<usize> = (0..self.strikes.len()).filter(admits).collect();
            open.iter().for_each(|strike| _ = point.tries.entry(*strike).or_default());
            if !open.is_empty() {
                keep(point, Place { base: Arc::clone(base), index, at, tail, open });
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
        let mut planned = Vec::new();
        while (planned.len() as u64) < count
            && let Some(variant) = self.next_variant(&Batch { base, planned: &planned })
        {
            planned.push(variant);
        }
        sort_by_key(&mut planned, |variant| (variant.index, variant.at.time()));
        planned
    }

    /// The strikes take turns by their weights, so a kind of point with many keys starves no other one. A repetition is charged more,
    /// which leaves more to the strikes that still have new points.
    fn next_variant(&mut self, batch: &Batch<'_>) -> Option<Variant> {
        let mut turns: Vec<usize> = (0..self.strikes.len()).collect();
        sort_by_key(&mut turns, |strike| (self.charges[*strike] + 1) * 1_000 / self.strikes[*strike].weight);
        let (strike, (key, place)) = turns.into_iter().find_map(|it| Some((it, self.next_place(it, batch)?)))?;
        let (key, approach) = (key.to_owned(), self.approach(place, batch));
        let (base, index, at) = (Arc::clone(&place.base), place.index, place.at.clone());

        let point = self.points.get_mut(&at.kind())?.get_mut(&key)?;
        let places = point.of_seeds.iter_mut().chain(&mut point.of_variant);
        places.filter(|it| Arc::ptr_eq(&it.base, &base)).for_each(|it| it.open.retain(|other| *other != strike));
        let tries = point.tries.get_mut(&strike)?;
        self.charges[strike] += 2 + tries.planned;
        tries.planned += 1;
        self.planned += 1;

        let seed = Hex(mix(mix(batch.base.0, index), self.planned));
        let [(case, item), whole] =
            [Tail::Short, Tail::Whole].map(|tail| base.variant(self.spec, &at, &self.strikes[strike], seed, tail));
        let whole = (whole.0.plan.heal.at_ns > case.plan.heal.at_ns).then_some(whole);
        Some(Variant { case, index, base, at, approach, key, strike, item, whole, seed })
    }

    /// Returns the point that a strike has tried least, and among those the rarest one for its cost, with the place to strike.
    fn next_place(&self, strike: usize, batch: &Batch<'_>) -> Option<(&str, &Place)> {
        let points = self.points.get(&self.strikes[strike].kind)?.iter();
        let places = points.flat_map(|(key, point)| {
            let open = point.of_seeds.iter().chain(&point.of_variant).filter(|place| place.open.contains(&strike));
            open.map(move |place| (key.as_str(), point, place))
        });
        let rank = |(key, point, place): &(&str, &Point, &Place)| {
            // Counts span many more orders of magnitude than costs do.
            let price = u128::from(point.seen) * u128::from(place.tail + self.approach(place, batch)).pow(2);
            // All that a first boot does is rare, and cold starts are full of faults anyway.
            (point.tries[&strike].planned, place.base.is_cold(), price, mix(batch.base.0, content_hash(&(key, strike))))
        };
        places.min_by_key(rank).map(|(key, _, place)| (key, place))
    }

    /// Estimates the work of reaching a place: a replay from the nearest snapshot, or the whole run so far.
    fn approach(&self, Place { base, index, at, .. }: &Place, batch: &Batch<'_>) -> u64 {
        let alone = if boots::is_recorded(*index, self.latest) { at.live_work() } else { self.boot_work + at.work() };
        let others = batch.planned.iter().filter(|other| Arc::ptr_eq(&other.base, base));
        others.map(|other| other.at.work().abs_diff(at.work())).fold(alone, u64::min)
    }

    /// Returns the points at which some fault can strike.
    pub(crate) fn points(&self) -> impl Iterator<Item = SweptPoint> {
        let points = self.points.iter().flat_map(|(kind, all)| all.iter().map(move |point| (*kind, point)));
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
