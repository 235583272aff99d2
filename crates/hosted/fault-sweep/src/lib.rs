//! The sweep: it strikes each distinct point of a campaign's runs. The cheap faults at requests come first, and then the rarest points.
//!
//! It works in batches. Each one follows from all runs before it, and from counts of their work. So neither the clock nor the number of
//! jobs changes it.
//!
//! # Map
//!
//! | module | holds |
//! |---|---|
//! | here | what the sweep knows |
//! | `search` | its interface to a campaign |
//! | `choice` | the choice of the next variants |
//! | `suite` | the faults that the calm run of a suite offers |
//! | `order` | the order of the cheap ones |
//! | `schedule` | the share of the costly ones |
//! | `periodic` | the runs that wait for a periodic request |
//! | `suspicions` | the runs that examine a disturbed operation |
//! | `overlaps` | the runs that overlap two requests |
//! | `quick` | the short round of `--quick` |
//! | `focus` | the round that looks for the failure of one stored case |
//! | `variant` | one run of the sweep, and what it tells |
//! | `derivation` | the faults that are possible at each kind of point, and the case with one of them |
//! | `mode` | what a stored case says about examinations and overlapped requests |
//! | `tally` | the verdicts on routes, pairs of requests and tests, and their place in a report |
//! | `timings` | the times of the requests of one run |
//! | `settings` | the values of small knobs, each of which gets a first round |
//! | `budget` | the rule that divides the work |
//! | `keys` | the defence against random text and random bytes |

mod budget;
mod choice;
mod derivation;
mod focus;
mod keys;
mod mode;
mod order;
mod overlaps;
mod periodic;
mod quick;
mod schedule;
mod search;
mod settings;
mod suite;
mod suspicions;
pub mod tally;
mod timings;
mod variant;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use campaign::{IncidentKind, ServerError, SweptPoint, UntestedValues, boots};
use sim::sweep::{Occurrence, PointClass, PointKind, Sighting};
use sim::{Expansion, ItemOutcome, NodeId, Outcome, Spec, Time, content_hash, mix};

use self::budget::{CostEstimate, WorkBudget};
use self::derivation::{Base, Sequel, Strike};
pub use self::derivation::{demands_periodic_requests, make_calm};
pub(crate) use self::focus::Focus;
use self::keys::{BinaryMessageShapes, PointKeyTrie, begins_with, is_merged};
pub use self::mode::{Examination, LoadRequest};
use self::overlaps::Overlaps;
use self::periodic::PeriodicRequests;
use self::schedule::SuiteSchedule;
pub use self::search::SweepSearch;
use self::suspicions::Suspicions;
pub use self::timings::{DependencyRequest, RequestTimings};
pub use self::variant::calm_case;
use self::variant::{PlannedInjection, TargetedFault, VariantKind, has_suite, subject};
pub(crate) use self::variant::{RunObservations, Variant};

/// The occurrences of a point that are kept from fresh seeds. The latest ones still have their snapshots.
const PLACES_OF_SEEDS: usize = 2;

/// The occurrences that lose their response, of a point whose requests look alike.
const AMBIGUOUS_TRIES: usize = 4;

/// The further occurrences that lose their response, of a write that needs no test as its judge. Another route may treat it otherwise.
const TRIES_OF_JUDGED: usize = 2;

/// The incidents whose faults are repeated. A server can have a new one for each request.
const INCIDENTS_MAX: usize = 16;

/// The state of a sweep.
pub(crate) struct Sweep<'a> {
    spec: &'a Spec,
    has_suite: bool,
    /// Whether it ends after its [quick] round.
    is_quick: bool,
    /// The only fault of that round, if it looks for the failure of a stored case.
    focus: Option<Focus>,
    /// Whether the scenario allows faults, but the quick round has found no write to disturb in any shard.
    pub(crate) lacks_writes: bool,
    /// The number of its shard, from 0 on, and that of all.
    shard: (u64, u64),
    strikes: Vec<Strike>,
    budget: WorkBudget,
    keys: BTreeMap<PointClass, PointKeyTrie>,
    shapes: BinaryMessageShapes,
    points: BTreeMap<PointKind, BTreeMap<String, InjectionPoint>>,
    /// The points of the last campaign.
    previous: BTreeMap<&'a str, &'a SweptPoint>,
    /// The groups that get queries, and the groups of nodes that send them.
    databases: BTreeSet<String>,
    applications: BTreeSet<String>,
    /// The nodes that get queries. `BEGIN` is none, but goes to a database too.
    database_nodes: BTreeSet<NodeId>,
    /// Whether any message has gone from one service to another.
    has_services: bool,
    /// Whether any message has used TLS. A certificate from the start of the run would not be valid an hour before it.
    has_certificates: bool,
    /// The keys of the failures and incidents of variants, and how often each [`subject`] of points has only repeated these.
    outcomes: BTreeSet<u64>,
    repeating: BTreeMap<u64, i32>,
    /// The number of the incidents whose faults are repeated, and those of the faults that still wait for that.
    incidents: usize,
    repeats: Vec<TargetedFault>,
    periodic: PeriodicRequests,
    suspicions: Suspicions,
    /// None unless the load may send HTTP requests.
    overlaps: Option<Overlaps>,
    /// The faults in the calm run of a suite that are not planned yet.
    schedule: SuiteSchedule<TargetedFault>,
    pub(crate) untested: UntestedValues,
    /// The variants that have been planned for the first round of each setting.
    turns: BTreeMap<u8, u64>,
    /// The numbers of the fresh seeds, and of all runs.
    seeds: u64,
    runs: u64,
    /// The variants so far, with those that still run, and those of them that no limit counts.
    planned: u64,
    unlimited: u64,
    /// The index of the last seed, and the work of a shared warm-up.
    latest: u64,
    boot_work: u64,
}

#[derive(Default)]
struct InjectionPoint {
    seen: u64,
    /// Whether different requests may hide behind it.
    is_ambiguous: bool,
    /// Many occurrences in the calm run, in the order of their times.
    spread: Vec<Occurrence>,
    /// The places in the calm run that no seed replaces: a few of the `spread`, or with a suite the first one.
    further: Vec<PointOccurrence>,
    /// The latest last.
    of_seeds: Vec<PointOccurrence>,
    of_variant: Option<PointOccurrence>,
    /// By the position of each strike that it has admitted.
    tries: BTreeMap<usize, InjectionCounts>,
}

#[derive(Default)]
struct InjectionCounts {
    planned: u64,
    struck: u64,
    /// The strikes of earlier campaigns.
    earlier: u64,
    /// The settings whose first round still lacks it.
    lacking: BTreeSet<u8>,
}

/// An occurrence of a point, in a run that has passed.
#[derive(Clone)]
struct PointOccurrence {
    base: Arc<Base>,
    /// The index of the seed of this run.
    index: u64,
    at: Occurrence,
    /// The estimated work of a variant after it.
    tail: u64,
    /// The strikes that it admits, and has not had.
    open: Vec<usize>,
    /// The setting of its calm run, if it is kept for the first round of that.
    setting: Option<u8>,
}

impl PointOccurrence {
    /// Whether the operation of a variant at it can be compared with the same one without the fault.
    fn is_judged(&self, spec: &Spec) -> bool {
        self.at.is_between_services() && self.base.is_calm_run_of_file(spec)
    }
}

impl<'a> Sweep<'a> {
    /// Returns none if no fault of the scenario can strike at a point, and it has no requests to overlap.
    pub(crate) fn new(
        spec: &'a Spec,
        has_http_load: bool,
        expansion: &Expansion,
        shard: (u64, u64),
        previous: &'a [SweptPoint],
    ) -> Option<Sweep<'a>> {
        let strikes = Strike::all(spec, expansion);
        let overlaps = has_http_load.then(|| Overlaps::new(!strikes.is_empty()));
        if strikes.is_empty() && overlaps.is_none() {
            return None;
        }
        Some(Sweep {
            spec,
            has_suite: has_suite(spec),
            is_quick: false,
            focus: None,
            lacks_writes: false,
            shard,
            strikes,
            budget: WorkBudget::default(),
            keys: BTreeMap::from([(PointClass::Messages, PointKeyTrie::of_messages())]),
            shapes: BinaryMessageShapes::default(),
            points: BTreeMap::new(),
            previous: BTreeMap::from_iter(previous.iter().map(|point| (point.point.as_str(), point))),
            databases: BTreeSet::new(),
            applications: BTreeSet::new(),
            database_nodes: BTreeSet::new(),
            has_services: false,
            has_certificates: false,
            outcomes: BTreeSet::new(),
            repeating: BTreeMap::new(),
            incidents: 0,
            repeats: Vec::new(),
            periodic: PeriodicRequests::default(),
            suspicions: Suspicions::default(),
            overlaps,
            schedule: SuiteSchedule::default(),
            untested: settings::untested(spec),
            turns: BTreeMap::new(),
            seeds: 0,
            runs: 0,
            planned: 0,
            unlimited: 0,
            latest: 0,
            boot_work: 0,
        })
    }

    /// Whether the scenario may have requests to overlap.
    pub(crate) fn has_overlaps(&self) -> bool {
        self.overlaps.is_some()
    }

    /// Whether the scenario allows a fault of the first round.
    pub(crate) fn has_first_round(&self) -> bool {
        self.strikes.iter().any(|strike| strike.first_round().is_some() || (self.has_suite && strike.restarts_server()))
    }

    /// Returns how many variants of a suite's first round have run, and their whole number.
    pub(crate) fn first_round_progress(&self) -> (usize, usize) {
        if self.is_quick { self.quick_progress() } else { self.schedule.progress() }
    }

    /// Takes the next fresh seed.
    pub(crate) fn take_seed(&mut self, index: u64, survey: RunObservations) {
        self.seeds += 1;
        self.overlaps.iter_mut().for_each(Overlaps::take_seed);
        survey.tested.iter().for_each(|knobs| self.untested.remove(knobs));
        self.schedule.charge_costly(survey.work + if boots::boots(index) { survey.boot_work } else { 0 });
        self.periodic.suspect(self.spec, index, &survey, None);
        self.take_base(index, boots::boots(index), survey);
    }

    fn take_base(&mut self, index: u64, has_booted: bool, survey: RunObservations) -> Option<Arc<Base>> {
        self.budget.charge_seed(survey.work + if has_booted { survey.boot_work } else { 0 }, survey.tail);
        (self.latest, self.boot_work) = (index, self.boot_work.max(survey.boot_work));
        self.take_points(index, survey, |point, place| {
            point.of_seeds.drain(..(point.of_seeds.len() + 1).saturating_sub(PLACES_OF_SEEDS));
            point.of_seeds.push(place);
        })
    }

    /// Takes the next run of the sweep, with the key of its failure, and each serious incident with its time in the plan.
    pub(crate) fn take_variant(
        &mut self,
        variant: &Variant,
        outcome: &Outcome,
        survey: RunObservations,
        failure: Option<u64>,
        incidents: &[(&ServerError, Time)],
    ) {
        survey.tested.iter().for_each(|knobs| self.untested.remove(knobs));
        // The pairs of one setting are enough, and their results have no other name.
        if let Some(overlaps) = self.overlaps.as_mut().filter(|_| !matches!(variant.role, VariantKind::Calm(Some(1..))))
        {
            // Only with a suite do all shards have the same calm run.
            overlaps.take(variant, &survey.operation, if self.has_suite { self.shard } else { (0, 1) });
        }
        let PlannedInjection { aim, item, .. } = match &variant.role {
            VariantKind::Overlap => return,
            VariantKind::Calm(_) if !self.has_first_round() => return,
            VariantKind::Calm(setting) => return self.take_calm(variant, *setting, survey),
            VariantKind::Strike(struck) => &**struck,
            VariantKind::Examination(aim) => {
                self.suspicions.ended += 1;
                self.take_outcome(aim, failure, incidents);
                return self.spare_judged(aim, &survey);
            }
            VariantKind::Wait(request, aim) => {
                self.schedule.charge_costly(survey.work);
                self.periodic.conclude(*request, &survey.rhythms);
                if let Some(aim) = aim {
                    self.take_outcome(aim, failure, incidents);
                }
                return;
            }
        };
        let TargetedFault { at, key, strike, quote, .. } = aim;
        let mut is_repetition = false;
        if let ItemOutcome::Fired(time) = outcome.items[*item] {
            let point = self.points.get_mut(&at.kind()).and_then(|points| points.get_mut(key));
            if let Some(tries) = point.and_then(|point| point.tries.get_mut(strike)) {
                tries.struck += 1;
                tries.lacking.retain(|setting| Some(*setting) != aim.setting);
            }
            is_repetition = self.take_outcome(aim, failure, incidents);
            self.periodic.suspect(self.spec, variant.index, &survey, Some((aim, time)));
            self.suspicions.take(variant, aim, &survey.operation);
            self.spare_judged(aim, &survey);
        }
        if is_repetition {
            *self.repeating.entry(subject(key, at)).or_default() += 1;
        }
        let work = survey.work.saturating_sub(at.work);
        if quote.is_due() {
            self.budget.settle(&aim.payer(), *quote, work, is_repetition);
        } else if aim.is_brief {
            self.schedule.charge_cheap(work);
            if outcome.caveats.needs_whole_run {
                self.schedule.follow_up(subject(key, at), TargetedFault { is_brief: false, ..aim.clone() });
            }
        } else {
            self.schedule.charge_costly(work);
        }
        // A variant of a run with whole passes would repeat them all, in a round whose variants must be cheap.
        if !aim.is_brief && !self.schedule.is_empty() {
            return;
        }
        self.take_points(variant.index, survey, |point, place| point.of_variant = Some(place));
    }

    fn spare_judged(&mut self, aim: &TargetedFault, survey: &RunObservations) {
        if survey.operation.is_write_judged {
            self.schedule.thin_first_round(TRIES_OF_JUDGED, |it| (it.strike, &it.key) == (aim.strike, &aim.key));
        }
    }

    fn take_calm(&mut self, calm: &Variant, setting: Option<u8>, survey: RunObservations) {
        let is_first = self.runs == 0;
        if is_first {
            self.periodic.learn(&survey.rhythms);
        }
        let Some(base) = self.take_base(calm.index, true, survey) else { return };
        if is_first && !self.has_suite {
            self.keep_ambiguous_places(calm);
        }
        for point in self.points.values_mut().flat_map(BTreeMap::values_mut) {
            let is_own = |place: &PointOccurrence| Arc::ptr_eq(&place.base, &base);
            let Some(place) = point.of_seeds.iter().rfind(|place| is_own(place)) else { continue };
            let of_round = |strike: &usize| setting.is_some() && self.strikes[*strike].first_round().is_some();
            for strike in place.open.iter().filter(|strike| of_round(strike)) {
                point.tries.entry(*strike).or_default().lacking.extend(setting);
            }
            if self.has_suite {
                // A variant of a seed has several passes and no early end, so the calm run stays the cheaper place.
                point.further.extend(point.of_seeds.drain(..).map(|place| PointOccurrence { setting, ..place }));
                continue;
            }
            // Only a variant of the calm run has its operation judged, so seeds must not replace these places.
            let is_judged = |strike: &usize| place.is_judged(self.spec) && self.strikes[*strike].disturbs_one_request();
            let open = Vec::from_iter(place.open.iter().copied().filter(|it| is_judged(it) || of_round(it)));
            if !open.is_empty() {
                point.further.insert(0, PointOccurrence { open, setting, ..place.clone() });
            }
        }
    }

    /// Keeps further occurrences of each response whose requests look alike.
    fn keep_ambiguous_places(&mut self, calm: &Variant) {
        let strike = self.strikes.iter().position(Strike::loses_response);
        let responses = self.points.get_mut(&PointKind::Answer).into_iter().flatten();
        for (key, point) in responses.filter(|(_, point)| point.is_ambiguous) {
            let Some((PointOccurrence { base, index, at: first, tail, .. }, strike)) =
                point.of_seeds.last().zip(strike)
            else {
                continue;
            };
            let others = order::spread(point.spread.len(), mix(calm.seed.0, content_hash(key)));
            let others = others.into_iter().map(|at| &point.spread[at]).filter(|at| *at != first);
            let place = |at: &Occurrence| PointOccurrence {
                base: Arc::clone(base),
                index: *index,
                at: at.clone(),
                tail: *tail,
                open: vec![strike],
                setting: None,
            };
            let admitted = others.filter(|at| base.admits(self.spec, at, &self.strikes[strike]));
            point.further = admitted.take(AMBIGUOUS_TRIES).map(place).collect();
        }
    }

    /// Takes the failure and the incidents after a fault. Returns whether there are any, and all of them are known.
    fn take_outcome(&mut self, aim: &TargetedFault, failure: Option<u64>, incidents: &[(&ServerError, Time)]) -> bool {
        let caused = Vec::from_iter(incidents.iter().filter(|(_, time)| *time >= aim.at.time).map(|(error, _)| *error));
        let new = Vec::from_iter(caused.iter().filter(|error| self.outcomes.insert(error.key.id)));
        let is_new_failure = failure.is_some_and(|key| self.outcomes.insert(key));
        let is_repeatable = self.strikes[aim.strike].sequel(self.spec, Sequel::Repeat) == Sequel::Repeat;
        // A wrong result of a suite or an operation is as clear as it can be, and a repetition would take many passes.
        let may_grow = new.iter().any(|error| error.incident != Some(IncidentKind::Suite) && error.quota().is_none());
        if may_grow && !aim.is_repeated && failure.is_none() && is_repeatable && self.incidents < INCIDENTS_MAX {
            self.incidents += 1;
            self.repeats.push(TargetedFault { is_brief: false, quote: CostEstimate::default(), ..aim.clone() });
        }
        (failure.is_some() || !caused.is_empty()) && new.is_empty() && !is_new_failure
    }

    /// Returns the run as a base, unless it has failed.
    fn take_points(
        &mut self,
        index: u64,
        RunObservations { tail, base, mut points, .. }: RunObservations,
        keep: fn(&mut InjectionPoint, PointOccurrence),
    ) -> Option<Arc<Base>> {
        let (base, is_calm) = (base.map(Arc::new), self.runs == 0 && self.seeds == 0);
        self.runs += 1;
        self.has_services |= points.iter().any(|sighting| sighting.at.is_between_services());
        self.has_certificates |= points.iter().any(|sighting| sighting.at.is_encrypted());
        // The short keys show which names are random.
        points.sort_by_key(|sighting| sighting.name.len());
        for Sighting { name, count, at, spread } in points {
            if let Some(database) = at.queried_group() {
                self.databases.insert(database.to_owned());
                self.database_nodes.extend(at.callee());
                self.applications.extend((!at.concerns_a_client()).then(|| at.group().to_owned()));
            }
            let forget =
                &mut |data: &str| self.points.values_mut().for_each(|it| it.retain(|key, _| !begins_with(key, data)));
            let name = self.shapes.name(at.key(), &name, self.runs, index);
            let key = self.keys.entry(at.kind().class()).or_default().add(name, index.isqrt(), forget);
            let (previous, is_merged) = (self.previous.get(key.as_str()), is_merged(&key));
            let point = self.points.entry(at.kind()).or_default().entry(key).or_default();
            point.seen += count;
            point.is_ambiguous |= at.kind() == PointKind::Answer && (is_merged || (at.is_opaque() && count > 1));
            if is_calm {
                point.spread.extend(if spread.is_empty() && is_merged { vec![at.clone()] } else { spread });
                point.spread.sort_by_key(|at| at.time);
            }
            let Some(base) = &base else { continue };
            let admits = |it: &Strike| base.admits(self.spec, &at, it) && !(self.has_certificates && it.steps_back());
            let open = Vec::from_iter((0..self.strikes.len()).filter(|strike| admits(&self.strikes[*strike])));
            for strike in &open {
                let earlier = previous.map_or(0, |point| point.all_strikes(&self.strikes[*strike].name));
                point.tries.entry(*strike).or_insert(InjectionCounts { earlier, ..InjectionCounts::default() });
            }
            if !open.is_empty() {
                keep(point, PointOccurrence { base: Arc::clone(base), index, at, tail, open, setting: None });
            }
        }
        base
    }

    /// Returns the points at which some fault can strike.
    pub(crate) fn points(&self) -> impl Iterator<Item = SweptPoint> {
        let points = self.points.iter().flat_map(|(kind, all)| all.iter().map(move |point| (*kind, point)));
        points.filter(|(_, (_, point))| !point.tries.is_empty()).map(|(kind, (key, point))| {
            let tries = || point.tries.iter().map(|(strike, tries)| (self.strikes[*strike].name.clone(), tries));
            let faults = BTreeMap::from_iter(tries().map(|(name, tries)| (name, tries.struck)));
            let earlier =
                BTreeMap::from_iter(tries().map(|(name, tries)| (name, tries.earlier)).filter(|(_, count)| *count > 0));
            let (seen, ambiguous) = (point.seen, point.is_ambiguous);
            let unfinished = tries().filter(|(_, tries)| !tries.lacking.is_empty()).map(|(name, _)| name).collect();
            SweptPoint { class: kind.class(), point: key.clone(), seen, ambiguous, faults, earlier, unfinished }
        })
    }
}
