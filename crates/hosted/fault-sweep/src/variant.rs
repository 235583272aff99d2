//! A run of the sweep, and what a run tells the sweep.

use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;

use campaign::search::{Proposal, Survey};
use sim::knobs::{FIXED_LOAD_MS, PREEMPTION_PPM};
use sim::sweep::{Occurrence, PointLog, Sighting};
use sim::{CHOICE_PREFIX, Case, Expansion, Hex, Outcome, PlanStyle, RequestId, Seed, Spec, Time, content_hash, mix};

use super::budget::{AccountKey, CostEstimate};
use super::settings;
use crate::derivation::{Base, make_calm};
use crate::tally::{OperationNews, RunVerdicts};
use crate::timings::RequestTimings;
use campaign::without_faults;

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
    /// The case and this position with a [whole tail](crate::derivation::Tail::Whole), if that differs.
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
        Survey { case, points: log, mut recording, verdicts }: Survey,
        outcome: &Outcome,
    ) -> RunObservations {
        let mut rhythms: RequestTimings = mem::take(recording.edit());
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
            operation: verdicts.get::<RunVerdicts>().map(|it| it.operation.clone()).unwrap_or_default(),
        }
    }
}

/// Whether a project's own tests are the workload.
pub(super) fn has_suite(spec: &Spec) -> bool {
    spec.knobs.iter().any(|knob| knob.name == FIXED_LOAD_MS)
}

/// Returns the case of the calm run before a seed. Both have the same boot seed, so they can share a warm-up.
///
/// A suite's calm run is also its first pass without faults, which each replay repeats. So it has a fixed seed, and none of the optional
/// choices of Linux: a suite that fails by one of these is no mistake in the scenario file.
pub fn calm_case(spec: &Spec, expansion: &Expansion, first: Seed) -> Option<Case> {
    let is_fixed = has_suite(spec);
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
    /// Returns what a campaign needs to run it.
    pub(crate) fn proposal(&self, id: u64) -> Proposal {
        let of_case = |case: &Case, item: Option<usize>| Proposal {
            id,
            case: case.clone(),
            index: self.index,
            place: self.describe(case, item),
            points: Arc::new(self.log()),
            fault: item.zip(self.struck().map(|struck| struck.aim.at.object().to_owned())),
            longer: None,
        };
        let whole = self.struck().and_then(|struck| struck.whole.as_ref());
        let longer = whole.map(|(case, item)| Box::new(of_case(case, Some(*item))));
        Proposal { longer, ..of_case(&self.case, self.struck().map(|struck| struck.item)) }
    }

    /// Takes the case that has run for it. That can be the longer one, and has the options of the campaign.
    pub(crate) fn has_run_as(&mut self, case: &Case) {
        if let VariantKind::Strike(struck) = &mut self.role
            && let Some((_, item)) = struck.whole.take_if(|_| *case != self.case)
        {
            struck.item = item;
        }
        self.case.clone_from(case);
    }

    /// Returns the [calm runs](calm_case) before the seed at an index: one for each setting.
    pub(crate) fn calm(spec: &Spec, expansion: &Expansion, index: u64, first: Seed) -> Vec<Variant> {
        let Some(case) = calm_case(spec, expansion, first) else { return Vec::new() };
        // The seed selects among the occurrences of each point, which should differ between campaigns.
        let seed = if case.knobs.contains_key(FIXED_LOAD_MS) { first } else { case.seed };
        let cases = settings::covering(spec, expansion, &case);
        let are_several = cases.len() > 1;
        let calm =
            |(setting, case)| Variant { seed, case, index, role: VariantKind::Calm(are_several.then_some(setting)) };
        (0..).zip(cases).map(calm).collect()
    }

    pub(super) fn struck(&self) -> Option<&PlannedInjection> {
        if let VariantKind::Strike(struck) = &self.role { Some(struck) } else { None }
    }

    /// Returns the log for its points. Its base has reported those before the strike.
    fn log(&self) -> PointLog {
        match &self.role {
            VariantKind::Calm(_) => PointLog::new(self.seed, Time::ZERO).keeping_spreads(),
            VariantKind::Strike(strike) => {
                PointLog::new(self.seed, Time::from_nanos(strike.aim.at.time.as_nanos() + 1))
            }
            VariantKind::Wait(..) | VariantKind::Examination(_) | VariantKind::Overlap => {
                PointLog::new(self.seed, Time::MAX)
            }
        }
    }

    /// Names it in a message about its seed.
    fn describe(&self, case: &Case, item: Option<usize>) -> String {
        match &self.role {
            VariantKind::Calm(_) => "in the run without faults before it".to_owned(),
            VariantKind::Strike(strike) => format!("in its variant `{}`", case.plan.items[item.unwrap_or(strike.item)]),
            VariantKind::Wait(..) => "in its variant that waits for a periodic request".to_owned(),
            VariantKind::Examination(aim) => format!("in its variant that examines {}", aim.key),
            VariantKind::Overlap => "in its variant that overlaps two requests".to_owned(),
        }
    }
}
