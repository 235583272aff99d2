//! The sweep: it strikes each distinct point of a campaign's runs. The cheap faults at requests come first, and then the rarest points.
//!
//! It works in generations. The variants after some seeds follow from all runs before them, and their number from counts of work. So
//! neither the clock nor the number of jobs changes them.
//!
//! | module | holds |
//! |---|---|
//! | here | what the sweep knows |
//! | `choice` | the choice of the next variants |
//! | `suite` | the first round of a scenario with a suite |
//! | `order` | the order of that round |
//! | `variant` | one run of the sweep, and what it tells |
//! | `keys` | the defence against random text |

mod choice;
mod keys;
mod order;
mod suite;
mod variant;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sim::internal::knobs::SUITE_MS;
use sim::internal::sweep::{Base, Occurrence, PointClass, PointKind, Strike};
use sim::{Expansion, ItemOutcome, Outcome, Spec, Time};

use self::keys::{Keys, begins_with};
use self::variant::{Aim, Struck};
pub(crate) use self::variant::{Survey, Variant};
use crate::run::boots;
use crate::sorting::{map_of, sort_by_key};

/// The occurrences of a point that are kept from fresh seeds. The latest ones still have their snapshots.
const PLACES_OF_SEEDS: usize = 2;

/// The incidents whose faults are repeated. A server can have a new one for each request.
const INCIDENTS_MAX: usize = 16;

/// The state of a sweep.
pub(crate) struct Sweep<'a> {
    spec: &'a Spec,
    has_suite: bool,
    /// The number of its shard, from 0 on, and that of all.
    shard: (u64, u64),
    strikes: Vec<Strike>,
    /// What each strike has been charged for its variants.
    charges: Vec<u64>,
    keys: BTreeMap<PointClass, Keys>,
    points: BTreeMap<PointKind, BTreeMap<String, Point>>,
    /// The points of the last campaign.
    previous: BTreeMap<&'a str, &'a SweptPoint>,
    /// The groups that get queries, and the groups of nodes that send them.
    databases: BTreeSet<String>,
    applications: BTreeSet<String>,
    /// The keys of the incidents that variants have caused, and the faults that wait for their repetition.
    incidents: BTreeSet<u64>,
    repeats: Vec<Aim>,
    /// The responses to writes in the calm run of a suite, and the part of its first round that is not planned yet.
    writes: Vec<Occurrence>,
    round: VecDeque<Aim>,
    seeds: Account,
    /// The part of their work that storms, cold starts and heavy seeds have taken.
    costly_work: u64,
    /// Without those before the first seed.
    variants: Account,
    /// The variants so far, with those that still run, and those of them before the first seed.
    planned: u64,
    planned_first: u64,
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
    /// The strikes of earlier campaigns.
    earlier: u64,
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

/// A point in a report.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct SweptPoint {
    pub(crate) class: PointClass,
    pub(crate) point: String,
    /// The number of its occurrences.
    pub(crate) seen: u64,
    /// How often each possible fault has struck it.
    pub(crate) faults: BTreeMap<String, u64>,
    /// The same for all campaigns before this one, without the faults that never have.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) earlier: BTreeMap<String, u64>,
}

impl SweptPoint {
    /// Returns the strikes of a fault in this campaign and in the earlier ones.
    fn all_strikes(&self, fault: &str) -> u64 {
        [&self.faults, &self.earlier]
            .into_iter()
            .filter_map(|counts| counts.get(fault))
            .fold(0, |sum, it| it.saturating_add(sum))
    }
}

impl<'a> Sweep<'a> {
    /// Returns none if no fault of the scenario can strike at a point.
    pub(crate) fn new(
        spec: &'a Spec,
        expansion: &Expansion,
        shard: (u64, u64),
        previous: &'a [SweptPoint],
    ) -> Option<Sweep<'a>> {
        let strikes = Some(Strike::all(spec, expansion)).filter(|strikes| !strikes.is_empty())?;
        let has_suite = spec.knobs.iter().any(|knob| knob.name == SUITE_MS);
        Some(Sweep {
            spec,
            has_suite,
            shard,
            charges: vec![0; strikes.len()],
            strikes,
            keys: map_of(has_suite.then(|| (PointClass::Messages, Keys::of_suite()))),
            points: BTreeMap::new(),
            previous: map_of(previous.iter().map(|point| (point.point.as_str(), point))),
            databases: BTreeSet::new(),
            applications: BTreeSet::new(),
            incidents: BTreeSet::new(),
            repeats: Vec::new(),
            writes: Vec::new(),
            round: VecDeque::new(),
            seeds: Account::default(),
            costly_work: 0,
            variants: Account::default(),
            planned: 0,
            planned_first: 0,
            latest: 0,
            boot_work: 0,
        })
    }

    /// Whether the scenario allows a fault of the first round.
    pub(crate) fn has_first_round(&self) -> bool {
        self.strikes.iter().any(|strike| strike.first_round().is_some() || (self.has_suite && strike.restarts_server()))
    }

    /// Returns the generation of the seed at an index. Two of them make a [round](crate::run::boots) of seeds with one boot.
    pub(crate) fn generation(index: u64) -> u64 {
        (4 * u128::from(index) + 1).isqrt() as u64
    }

    /// Takes the next fresh seed.
    pub(crate) fn take_seed(&mut self, index: u64, survey: Survey) {
        self.seeds.add(survey.work + if boots::boots(index) { survey.boot_work } else { 0 });
        self.costly_work += if survey.is_costly { survey.work } else { 0 };
        self.take_base(index, survey);
    }

    fn take_base(&mut self, index: u64, mut survey: Survey) {
        self.writes.append(&mut survey.writes);
        (self.latest, self.boot_work) = (index, self.boot_work.max(survey.boot_work));
        self.take_points(index, survey, |point, place| {
            point.of_seeds.drain(..(point.of_seeds.len() + 1).saturating_sub(PLACES_OF_SEEDS));
            point.of_seeds.push(place);
        });
    }

    /// Takes the next variant, with the key of each serious incident and its time in the plan.
    pub(crate) fn take_variant(
        &mut self,
        variant: &Variant,
        outcome: &Outcome,
        survey: Survey,
        incidents: &[(u64, Time)],
    ) {
        let Some(Struck { aim, item, .. }) = &variant.strike else { return self.take_base(variant.index, survey) };
        let Aim { at, approach, key, strike, .. } = aim;
        if self.seeds.runs > 0 {
            self.variants.add(survey.work.saturating_sub(at.work()) + approach);
        }
        let has_fired = matches!(outcome.items[*item], ItemOutcome::Fired(_));
        let point = self.points.get_mut(&at.kind()).and_then(|points| points.get_mut(key));
        if let Some(tries) = point.and_then(|point| point.tries.get_mut(strike)) {
            tries.struck += u64::from(has_fired);
        }
        let known = self.incidents.len();
        let caused = incidents.iter().filter(|(_, time)| has_fired && *time >= at.time() && known < INCIDENTS_MAX);
        self.incidents.extend(caused.map(|(key, _)| key));
        self.repeats.extend(
            (self.incidents.len() > known && outcome.violation().is_none())
                .then(|| Aim { is_brief: false, ..aim.clone() }),
        );
        self.take_points(variant.index, survey, |point, place| point.of_variant = Some(place));
    }

    fn take_points(&mut self, index: u64, Survey { tail, base, mut points, .. }: Survey, keep: fn(&mut Point, Place)) {
        let base = base.map(Arc::new);
        // The short keys show which names are random.
        sort_by_key(&mut points, |(at, _)| at.key().len());
        for (at, count) in points {
            if let Some(database) = at.database() {
                self.databases.insert(database.to_owned());
                self.applications.extend((!at.concerns_a_client()).then(|| at.group().to_owned()));
            }
            let forget =
                &mut |data: &str| self.points.values_mut().for_each(|it| it.retain(|key, _| !begins_with(key, data)));
            let key = self.keys.entry(at.kind().class()).or_default().add(at.key(), index.isqrt(), forget);
            let previous = self.previous.get(key.as_str());
            let point = self.points.entry(at.kind()).or_default().entry(key).or_default();
            point.seen += count;
            let Some(base) = &base else { continue };
            let admits = |strike: &usize| base.admits(self.spec, &at, &self.strikes[*strike]);
            let open: Vec<usize> = (0..self.strikes.len()).filter(admits).collect();
            for strike in &open {
                let earlier = previous.map_or(0, |point| point.all_strikes(&self.strikes[*strike].name));
                point.tries.entry(*strike).or_insert(Tries { earlier, ..Tries::default() });
            }
            if !open.is_empty() {
                keep(point, Place { base: Arc::clone(base), index, at, tail, open });
            }
        }
    }

    /// Returns the points at which some fault can strike.
    pub(crate) fn points(&self) -> impl Iterator<Item = SweptPoint> {
        let points = self.points.iter().flat_map(|(kind, all)| all.iter().map(move |point| (*kind, point)));
        points.filter(|(_, (_, point))| !point.tries.is_empty()).map(|(kind, (key, point))| {
            let tries = || point.tries.iter().map(|(strike, tries)| (self.strikes[*strike].name.clone(), tries));
            let faults = map_of(tries().map(|(name, tries)| (name, tries.struck)));
            let earlier = map_of(tries().map(|(name, tries)| (name, tries.earlier)).filter(|(_, count)| *count > 0));
            SweptPoint { class: kind.class(), point: key.clone(), seen: point.seen, faults, earlier }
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
