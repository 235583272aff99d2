//! A run of the sweep, and what a run tells the sweep.

use std::collections::BTreeMap;
use std::sync::Arc;

use sim::knobs::{PREEMPTION_PPM, SUITE_MS};
use sim::sweep::{Base, Occurrence, PointLog, Sighting, make_calm};
use sim::{
    CHOICE_PREFIX, Case, End, Expansion, Hex, Outcome, PlanStyle, RequestId, Seed, Spec, Time, content_hash, mix,
};

use super::budget::{AccountKey, CostEstimate};
use super::settings;
use crate::run::errors::{OperationNews, RequestTimings, without_faults};

/// The usual length of a variant after its point.
const TAIL_MS: u64 = 6_000;

/// The seeds among which the calm run looks for one that shares its warm-up.
const CALM_TRIES: u64 = 64;

/// A run of the sweep.
pub(crate) struct Variant {
    pub(crate) case: Case,
    /// The index of its seed in the campaign.
    pub(crate) index: u64,
    pub(super) seed: Seed,
    pub(super) role: VariantKind,
}

pub(super) enum VariantKind {
    /// It has no faults, and finds the first points. If there is one for each of several [settings](super::settings), it has its number.
    Calm(Option<u8>),
    Strike(Box<PlannedInjection>),
    /// It repeats a seed or the variant with this aim, and then waits for a periodic request.
    Wait(RequestId, Option<Box<TargetedFault>>),
    /// It repeats the variant with this aim, and further runs examine the operation that its fault has disturbed.
    Examination(Box<TargetedFault>),
    /// Further runs overlap two requests of the calm run.
    Overlap,
}

/// One fault at one occurrence of a point.
#[derive(Clone)]
pub(super) struct TargetedFault {
    pub(super) base: Arc<Base>,
    /// The index of the seed of the base.
    pub(super) index: u64,
    pub(super) at: Occurrence,
    /// The key under which the point counts, and the position of the strike.
    pub(super) key: String,
    pub(super) strike: usize,
    /// Whether the variant of a suite ends as soon as its traffic allows, and leaves out the pass after the heal.
    pub(super) is_brief: bool,
    /// Whether the fault also strikes the next occurrences.
    pub(super) is_repeated: bool,
    /// The most passes of a suite before the heal. A repeated fault would otherwise get one for each of its strikes.
    pub(super) passes_max: Option<u32>,
    /// The setting whose first round it belongs to.
    pub(super) setting: Option<u8>,
    pub(super) quote: CostEstimate,
}

/// Returns what the points of a request and its response have in common: their object, and the shape of a binary request.
pub(super) fn subject(name: &str, at: &Occurrence) -> u64 {
    content_hash(&(at.object(), name.strip_prefix(at.key())))
}

impl TargetedFault {
    pub(super) fn payer(&self) -> AccountKey {
        let TargetedFault { strike, at, .. } = self;
        AccountKey { strike: *strike, group: at.group().to_owned(), is_between_services: at.is_between_services() }
    }
}

/// The aim of a variant, and its place in the case.
pub(super) struct PlannedInjection {
    pub(super) aim: TargetedFault,
    /// The position of its plan item.
    pub(super) item: usize,
    /// The case and this position with a [whole tail](sim::sweep::Tail::Whole), if that differs.
    pub(super) whole: Option<(Case, usize)>,
}

/// What a run tells the sweep.
pub(crate) struct RunObservations {
    pub(super) work: u64,
    pub(super) boot_work: u64,
    /// The work of a tail at the pace of this run.
    pub(super) tail: u64,
    /// None after a failure, which most variants would only repeat.
    pub(super) base: Option<Base>,
    /// Its knobs, if a fault has struck.
    pub(super) tested: Option<BTreeMap<String, u64>>,
    pub(super) points: Vec<Sighting>,
    pub(super) rhythms: RequestTimings,
    pub(super) operation: OperationNews,
}

impl RunObservations {
    pub(crate) fn new(
        case: Case,
        outcome: &Outcome,
        log: &PointLog,
        mut rhythms: RequestTimings,
        operation: OperationNews,
    ) -> RunObservations {
        rhythms.end = outcome.time;
        let tested = outcome.faults.values().any(|count| count.fired > 0).then(|| case.knobs.clone());
        let base = || Base::new(case.with_learned(outcome), &outcome.items, outcome.plan_origin);
        let tail =
            log.work() * TAIL_MS / (outcome.plan_time(outcome.time).as_duration().as_millis() as u64).max(TAIL_MS);
        RunObservations {
            tail,
            tested,
            work: log.work(),
            boot_work: log.boot_work(),
            base: outcome.violation().is_none().then(base),
            points: log.take(),
            rhythms,
            operation,
        }
    }
}

/// Returns the case of the calm run before a seed. Both have the same boot seed, so they can share a warm-up.
///
/// A suite's calm run is also its first pass without faults, which each replay repeats. So it has a fixed seed, and none of the optional
/// choices of Linux: a suite that fails by one of these is no mistake in the scenario file.
pub fn calm_case(spec: &Spec, expansion: &Expansion, first: Seed) -> Option<Case> {
    let is_fixed = spec.knobs.iter().any(|knob| knob.name == SUITE_MS);
    let first = if is_fixed { Hex(1) } else { first };
    let expand = |number| spec.expand(spec.share_boot(Hex(mix(first.0, number)), first), expansion);
    let is_warm = |case: &Case| matches!(case.settings.style, Some(PlanStyle::Long | PlanStyle::Storm));
    let mut case = without_faults(spec, &(0..CALM_TRIES).map(expand).find(is_warm)?);
    make_calm(spec, &mut case);
    // Preemption holds threads back, which costs time and can change the requests.
    case.knobs.get_mut(PREEMPTION_PPM).into_iter().for_each(|ppm| *ppm = 0);
    if is_fixed {
        let choices = spec.knobs.iter().filter(|knob| knob.name.starts_with(CHOICE_PREFIX));
        case.knobs.extend(choices.map(|choice| (choice.name.clone(), *choice.values.start())));
        case.mode.is_brief = true;
    }
    Some(case)
}

impl Variant {
    /// Returns the [calm runs](calm_case) before the seed at an index: one for each setting.
    pub(crate) fn calm(spec: &Spec, expansion: &Expansion, index: u64, first: Seed) -> Vec<Variant> {
        let Some(case) = calm_case(spec, expansion, first) else { return Vec::new() };
        // The seed selects among the occurrences of each point, which should differ between campaigns.
        let seed = if case.knobs.contains_key(SUITE_MS) { first } else { case.seed };
        let cases = settings::covering(spec, expansion, &case);
        let are_several = cases.len() > 1;
        let calm =
            |(setting, case)| Variant { seed, case, index, role: VariantKind::Calm(are_several.then_some(setting)) };
        (0..).zip(cases).map(calm).collect()
    }

    pub(crate) fn is_calm(&self) -> bool {
        matches!(self.role, VariantKind::Calm(_))
    }

    pub(super) fn struck(&self) -> Option<&PlannedInjection> {
        if let VariantKind::Strike(struck) = &self.role { Some(struck) } else { None }
    }

    /// Returns the log for its points. Its base has reported those before the strike.
    pub(crate) fn log(&self) -> PointLog {
        match &self.role {
            VariantKind::Calm(_) => PointLog::new(self.seed, Time::ZERO).keeping_spreads(),
            VariantKind::Strike(strike) => {
                PointLog::new(self.seed, Time::from_nanos(strike.aim.at.time().as_nanos() + 1))
            }
            VariantKind::Wait(..) | VariantKind::Examination(_) | VariantKind::Overlap => {
                PointLog::new(self.seed, Time::MAX)
            }
        }
    }

    /// Gives it a whole tail if its early heal may be the cause of this outcome, and says whether it must run again. A check can need a
    /// file that the workload writes after ten seconds.
    pub(crate) fn lengthen(&mut self, outcome: &Outcome) -> bool {
        let is_doubtful = outcome.end != End::Passed && outcome.plan_time(outcome.time) >= self.case.plan.heal.at_ns;
        let VariantKind::Strike(strike) = &mut self.role else { return false };
        strike.whole.take_if(|_| is_doubtful).map(|whole| (self.case, strike.item) = whole).is_some()
    }

    /// Returns the object of its point, and its case without the fault there and without the faults that follow.
    pub(crate) fn control(&self) -> Option<(&str, Case)> {
        let (strike, mut case) = (self.struck()?, self.case.clone());
        case.plan.items.truncate(strike.item);
        Some((strike.aim.at.object(), case))
    }

    /// Names it in a message about its seed.
    pub(crate) fn describe(&self) -> String {
        match &self.role {
            VariantKind::Calm(_) => "in the run without faults before it".to_owned(),
            VariantKind::Strike(strike) => format!("in its variant `{}`", self.case.plan.items[strike.item]),
            VariantKind::Wait(..) => "in its variant that waits for a periodic request".to_owned(),
            VariantKind::Examination(aim) => format!("in its variant that examines {}", aim.key),
            VariantKind::Overlap => "in its variant that overlaps two requests".to_owned(),
        }
    }
}
