//! Chooses the next variants: the [budget](super::budget) names a fault, and the fault takes its least tried point.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use sim::sweep::{Occurrence, PointClass};
use sim::{Hex, Seed, content_hash, mix};

use super::budget::{AccountKey, CostEstimate};
use super::quick::QUICK_BATCH;
use super::suspicions::LEAK_SHARE;
use super::variant::{PlannedInjection, TargetedFault, Variant, VariantKind, subject};
use super::{AMBIGUOUS_TRIES, InjectionPoint, PointOccurrence, Sweep};
use crate::derivation::{Sequel, Tail};
use campaign::boots;

/// The variants that are planned at once. The first results correct the estimates soon, and later batches keep many jobs busy.
const BATCH_MIN: u64 = 8;
const BATCH_MAX: u64 = 64;

/// The most variants before the first seed, and for each seed, however little they cost.
const FIRST_VARIANTS_MAX: u64 = 48;
const VARIANTS_PER_SEED_MAX: u64 = 16;

/// The halvings of the price of a pair that the first round lacks, and the doublings of that of a point within a stock database.
const HEAD_START: i32 = 3;

/// The doublings for each earlier try. With fewer, a fault with a high weight would get its third try before a light one its first.
const RETRY_DOUBLINGS: i32 = 4;

/// About this many variants share the way to a point. Otherwise no fault would ever be the first to go deep into a long seed.
const SHARERS: u64 = 8;

/// Any variant that is not of the first round draws one of these.
const SEQUELS: [Sequel; 4] = [Sequel::None, Sequel::None, Sequel::Quiet, Sequel::Restart];

/// The variants that are being planned.
struct VariantBatch {
    /// The seed of the campaign.
    base: Seed,
    planned: Vec<Variant>,
}

pub(super) type CandidateOccurrence<'a> = (&'a str, &'a InjectionPoint, &'a PointOccurrence);

/// The next variant of one account.
struct NextVariant {
    aim: TargetedFault,
    weight: u64,
    is_of_first_round: bool,
}

impl Sweep<'_> {
    /// Returns the first variants after the calm run, or after a generation of seeds.
    pub(crate) fn plan(&mut self, base: Seed) -> Vec<Variant> {
        // An abandoned seed does not count, and must not begin the round again.
        if self.has_suite && self.seeds == 0 && self.schedule.progress() == (0, 0) {
            self.schedule = match &self.focus {
                Some(focus) => self.focused_schedule(focus, base),
                None if self.is_quick => self.quick_schedule(),
                None => self.schedule_of_suite(base),
            };
        }
        self.schedule.end_turn_of_seeds();
        let faults = self.plan_faults(base);
        self.with_examinations_and_pairs(faults, LEAK_SHARE)
    }

    /// Returns further variants, or none if it is the turn of the seeds. Those of one seed come together, and in the order of their times,
    /// so that each one resumes from a snapshot that the one before has taken.
    pub(crate) fn plan_more(&mut self, base: Seed) -> Vec<Variant> {
        let faults = self.plan_faults(base);
        let leaks = faults.len().div_ceil(LEAK_SHARE);
        self.with_examinations_and_pairs(faults, leaks)
    }

    fn with_examinations_and_pairs(&mut self, faults: Vec<Variant>, leaks: usize) -> Vec<Variant> {
        let mut runs = match &self.focus {
            Some(focus) => self.suspicions.next_runs(if focus.seeks_leak { usize::MAX } else { 0 }),
            None if self.is_quick => self.suspicions.first_runs(),
            None => self.suspicions.next_runs(leaks),
        };
        let pairs = self.overlaps.as_mut().map(|overlaps| overlaps.next_runs(faults.len(), runs.len()));
        runs.extend(pairs.into_iter().flatten());
        runs.extend(faults);
        runs
    }

    fn plan_faults(&mut self, base: Seed) -> Vec<Variant> {
        let mut batch = VariantBatch { base, planned: Vec::new() };
        if self.is_quick {
            for aim in self.schedule.next_of_first_round(QUICK_BATCH) {
                self.add_unlimited(aim, self.focus.as_ref().map_or(Sequel::None, |focus| focus.sequel), &mut batch);
            }
            return batch.planned;
        }
        if !self.schedule.is_empty() && self.schedule.is_past_first_round() {
            self.schedule.extend_first_round(self.discovered(base));
        }
        if !self.schedule.is_empty() {
            self.plan_for_suite(&mut batch);
            return batch.planned;
        }
        // What an earlier variant has found or suspected comes first.
        while let Some(aim) = self.repeats.pop() {
            self.add_unlimited(aim, Sequel::Repeat, &mut batch);
        }
        batch.planned.extend(self.periodic.next_wait());
        if !batch.planned.is_empty() {
            return batch.planned;
        }
        let left =
            (FIRST_VARIANTS_MAX + self.seeds * VARIANTS_PER_SEED_MAX).saturating_sub(self.planned - self.unlimited);
        let mut offers = self.offers(0..self.strikes.len(), &batch);
        let weights = offers.values().map(|offer| offer.weight).sum();
        while (batch.planned.len() as u64) < (self.planned / 8).clamp(BATCH_MIN, BATCH_MAX).min(left) {
            let turns = offers.iter().map(|(payer, it)| (self.budget.turn(payer, it.weight, it.aim.quote), payer));
            let Some((_, payer)) = turns.min().filter(|(turn, _)| *turn <= self.budget.turn_of_seeds(weights)) else {
                break;
            };
            let payer = payer.clone();
            let NextVariant { aim, is_of_first_round, .. } = offers.remove(&payer).expect("it has the turn");
            let sequel = SEQUELS[(mix(base.0, self.planned) % SEQUELS.len() as u64) as usize];
            self.budget.reserve(&payer, aim.quote);
            self.add(aim, if is_of_first_round { Sequel::None } else { sequel }, &mut batch);
            offers.retain(|other, _| other.strike != payer.strike);
            offers.extend(self.offers(payer.strike..payer.strike + 1, &batch));
        }
        batch.planned.sort_by_key(|it| (it.index, it.struck().map(|it| it.aim.at.time)));
        batch.planned
    }

    /// Plans cheap variants, and the costly ones that [their share](super::schedule) allows.
    fn plan_for_suite(&mut self, batch: &mut VariantBatch) {
        // What an earlier variant has found or suspected comes first.
        if self.schedule.room() > 0 {
            match self.repeats.pop() {
                Some(aim) => self.add_unlimited(aim, Sequel::Repeat, batch),
                None => batch.planned.extend(self.periodic.next_wait()),
            }
        }
        for aim in self.schedule.next_batch(batch.planned.len()) {
            self.add_unlimited(aim, Sequel::None, batch);
        }
    }

    /// Returns the offer of each account of some strikes: the point with the fewest doublings, writes first, and then the rarest one
    /// for its cost.
    fn offers(&self, strikes: Range<usize>, batch: &VariantBatch) -> BTreeMap<AccountKey, NextVariant> {
        let mut best = BTreeMap::new();
        for strike in strikes {
            for candidate @ (key, point, place) in self.candidates(strike) {
                // Counts span many more orders of magnitude than costs do.
                let cost = self.estimate(strike, place) + self.approach(place, batch) / SHARERS;
                let price = u128::from(point.seen) * u128::from(cost).pow(2);
                // All that a first boot does is rare, and cold starts are full of faults anyway.
                let order = (self.doublings(strike, candidate), point.tried(strike), place.base.is_cold());
                let is_judged = self.strikes[strike].disturbs_one_request() && place.is_judged(self.spec);
                // The first rounds of the settings take turns.
                let turn =
                    self.round_of(strike, place).map_or(u64::MAX, |it| self.turns.get(&it).copied().unwrap_or(0));
                let rank = (
                    order,
                    place.at.purpose(),
                    !is_judged,
                    turn,
                    price,
                    mix(batch.base.0, content_hash(&(key, strike))),
                );
                let known =
                    best.entry((strike, place.at.group(), place.at.is_between_services())).or_insert((rank, candidate));
                if rank < known.0 {
                    *known = (rank, candidate);
                }
            }
        }
        let offers = best.into_iter().map(|((strike, ..), (_, candidate))| self.offer(strike, candidate, batch));
        offers.map(|offer| (offer.aim.payer(), offer)).collect()
    }

    fn offer(
        &self,
        strike: usize,
        candidate @ (key, _, place): CandidateOccurrence<'_>,
        batch: &VariantBatch,
    ) -> NextVariant {
        let mut aim = TargetedFault::new(strike, key, place, &place.at);
        let (estimate, approach) = (self.estimate(strike, place), self.approach(place, batch));
        aim.quote = self.budget.quote(&aim.payer(), estimate, approach, self.doublings(strike, candidate));
        // An application seldom expects that its database fails. Clients and the members of a cluster expect lost messages.
        let factor = match place.at.kind().class() {
            PointClass::Messages if place.at.is_between_services() => 4,
            PointClass::Messages => 1,
            _ => 2,
        };
        let weight = self.strikes[strike].weight * factor;
        let is_of_first_round = self.strikes[strike].first_round().is_some() && self.planned_at(strike, candidate) == 0;
        NextVariant { aim, weight, is_of_first_round }
    }

    /// Returns the setting in whose first round a strike at this place would be.
    fn round_of(&self, strike: usize, place: &PointOccurrence) -> Option<u8> {
        place.setting.filter(|_| self.strikes[strike].first_round().is_some())
    }

    /// Returns the earlier tries at a point. Those with other settings say nothing about the first round of this one.
    fn planned_at(&self, strike: usize, (_, point, place): CandidateOccurrence<'_>) -> u64 {
        if self.round_of(strike, place).is_some() { 0 } else { point.tries[&strike].planned }
    }

    /// Returns how often the price of a variant doubles, for what is known about its point.
    fn doublings(&self, strike: usize, candidate @ (key, point, place): CandidateOccurrence<'_>) -> i32 {
        let (tries, planned, at) = (&point.tries[&strike], self.planned_at(strike, candidate), &place.at);
        let own = match point.is_ambiguous && self.strikes[strike].loses_response() {
            true => planned / AMBIGUOUS_TRIES as u64,
            false => planned,
        };
        // Without any other application, a client may be the library under test.
        let is_of_application = at.is_between_services() || (at.concerns_a_client() && !self.has_services);
        // Each shard has its own part of the first round. The program may have changed since the last campaign, so that one does not count.
        let is_due = planned == 0
            && is_of_application
            && self.strikes[strike].first_round().is_some()
            && content_hash(key) % self.shard.1 == self.shard.0;
        let tried = match is_due {
            true => -HEAD_START,
            false => RETRY_DOUBLINGS * own.min(u64::from(u16::MAX)) as i32 + i32::from(tries.earlier > 0),
        };
        let repeats = self.repeating.get(&subject(key, at)).copied().unwrap_or(0);
        tried + repeats + if self.is_within_database(place) { HEAD_START } else { 0 }
    }

    pub(super) fn candidates(&self, strike: usize) -> impl Iterator<Item = CandidateOccurrence<'_>> {
        self.points.get(&self.strikes[strike].kind).into_iter().flatten().flat_map(move |(key, point)| {
            let places = point.further.iter().chain(&point.of_seeds).chain(&point.of_variant);
            places.filter(move |place| place.open.contains(&strike)).map(move |place| (key.as_str(), point, place))
        })
    }

    /// Whether a point is a file, a line or background work of a database that an application uses. Its bugs are not those of the user.
    fn is_within_database(&self, place: &PointOccurrence) -> bool {
        place.at.kind().class() != PointClass::Messages
            && self.databases.contains(place.at.group())
            && !self.applications.is_subset(&self.databases)
    }

    fn estimate(&self, strike: usize, place: &PointOccurrence) -> u64 {
        self.strikes[strike].estimate(place.tail, self.boot_work)
    }

    /// Estimates the work of reaching a place: a replay from the nearest snapshot, or the whole run so far.
    fn approach(&self, PointOccurrence { base, index, at, .. }: &PointOccurrence, batch: &VariantBatch) -> u64 {
        let alone = if boots::is_recorded(*index, self.latest) { at.live_work } else { self.boot_work + at.work };
        let others = batch.planned.iter().filter_map(Variant::struck).filter(|it| Arc::ptr_eq(&it.aim.base, base));
        others.map(|other| other.aim.at.work.abs_diff(at.work)).fold(alone, u64::min)
    }

    fn add_unlimited(&mut self, aim: TargetedFault, sequel: Sequel, batch: &mut VariantBatch) {
        self.add(aim, sequel, batch);
        self.unlimited += 1;
    }

    fn add(&mut self, mut aim: TargetedFault, sequel: Sequel, batch: &mut VariantBatch) {
        aim.is_repeated = self.strikes[aim.strike].sequel(self.spec, sequel) == Sequel::Repeat;
        let TargetedFault { base, index, at, key, strike, .. } = &aim;
        if let Some(point) = self.points.get_mut(&at.kind()).and_then(|points| points.get_mut(key)) {
            let same = point.further.iter_mut().filter(|place| place.at == *at);
            let of_runs = point.of_seeds.iter_mut().chain(&mut point.of_variant);
            for place in same.chain(of_runs).filter(|place| Arc::ptr_eq(&place.base, base)) {
                place.open.retain(|other| other != strike);
            }
            point.tries.entry(*strike).or_default().planned += 1;
        }
        self.planned += 1;
        if let Some(setting) = aim.setting.filter(|_| self.strikes[*strike].first_round().is_some()) {
            *self.turns.entry(setting).or_default() += 1;
        }
        let (index, seed) = (*index, Hex(mix(mix(batch.base.0, *index), self.planned)));
        let [(case, item), whole] = [Tail::Short, Tail::Whole].map(|tail| {
            let (mut case, item) = base.variant(self.spec, at, &self.strikes[*strike], seed, sequel, tail);
            // A base can be a variant itself.
            case.mode.is_brief = aim.is_brief && tail == Tail::Short;
            if let Some((load, passes)) = case.workload.clients.last_mut().zip(aim.passes_max) {
                load.operations = load.operations.min(passes);
                load.starts_ns.split_off(&passes);
            }
            (case, item)
        });
        let whole = (whole.0 != case).then_some(whole);
        batch.planned.push(Variant {
            case,
            index,
            seed,
            role: VariantKind::Strike(Box::new(PlannedInjection { aim, item, whole })),
        });
    }
}

impl TargetedFault {
    /// Aims at one occurrence of a place's point.
    pub(super) fn new(strike: usize, key: &str, place: &PointOccurrence, at: &Occurrence) -> TargetedFault {
        TargetedFault {
            base: Arc::clone(&place.base),
            index: place.index,
            at: at.clone(),
            key: key.to_owned(),
            strike,
            is_brief: false,
            is_repeated: false,
            passes_max: None,
            setting: place.setting,
            quote: CostEstimate::default(),
        }
    }
}

impl InjectionPoint {
    fn tried(&self, strike: usize) -> u64 {
        self.tries[&strike].planned.saturating_add(self.tries[&strike].earlier)
    }
}
