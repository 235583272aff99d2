//! Whether a failure also happens on ext4. Maintainers doubt a failure that only the letter of POSIX allows.

use sim::knobs::{DELAYED_APPENDS, UNSYNCED_KEPT_PPM};
use sim::{
    Action, Case, CrashModel, Domain, Fault, Hex, NOT_SIMULATED, Outcome, RunOptions, WRITEBACK, has_crash_models, mix,
};

use super::Runs;
use super::failure::Failure;
use crate::stored::StoredCase;

const ALL_PPM: u64 = 1_000_000;

/// The origin of [another failure](NotOnExt4::other), for its report.
pub(crate) const FOUND: &str = "by running the case of another failure on ext4";

/// The highest number of variations.
const VARIATIONS: u32 = 64;

/// The chances of unsynced data to survive, which the variations take in turn. `None` is that of the failing case.
const KEPT_PPM: [Option<u64>; 5] = [None, Some(500_000), Some(900_000), Some(100_000), Some(990_000)];

/// The decisions about unsynced data.
const DOMAINS: [Domain; 2] = [Domain::Unsynced, Domain::Torn];

/// The variations that did not show a failure on ext4.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct NotOnExt4 {
    pub(crate) variations: u32,
    /// The number of those that did not pass either.
    pub(crate) failed: u32,
    /// The first other failure among them. One missing sync can leave garbage under POSIX, and an empty file on ext4.
    pub(crate) other: Option<Box<Failure>>,
}

/// Whether it is an open question if this failure happens on ext4. The answer can take one run.
pub(super) fn is_open(runs: &Runs<'_>, failure: &Failure) -> bool {
    let has_models = has_crash_models(runs.scenario.spec());
    let applies = failure.stored.case.settings.crash_model.map_or(has_models, |model| model != CrashModel::Ext4);
    applies && needs_loss(runs, failure)
}

/// Whether the failure disappears if its crashes keep all unsynced data and names. The answer can take one run.
pub(crate) fn needs_loss(runs: &Runs<'_>, failure: &Failure) -> bool {
    may_lose(failure) && again(runs, failure, keeping(failure.stored.case.clone(), ALL_PPM)).is_none()
}

/// Whether a crash has struck that can lose unsynced data.
pub(crate) fn may_lose(failure: &Failure) -> bool {
    let has_crash = failure.struck.iter().any(|item| is_crash(&item.action));
    has_crash && failure.stored.case.knobs.get(UNSYNCED_KEPT_PPM).is_some_and(|kept| *kept < ALL_PPM)
}

/// Whether an action can lose unsynced data.
pub(super) fn is_crash(action: &Action) -> bool {
    matches!(action, Action::Inject(Fault::Crash | Fault::PowerLoss))
}

/// Returns the same failure of a case with the model of ext4. After the first few variations, each needs the consent of `goes_on`.
pub(super) fn find(runs: &Runs<'_>, failure: &Failure, goes_on: &dyn Fn() -> bool) -> Result<Failure, NotOnExt4> {
    let _phase = failure.phase(runs, "looking on ext4 for");
    let (mut other, mut failed) = (None, 0);
    for number in 0..VARIATIONS {
        if number as usize > KEPT_PPM.len() && !goes_on() {
            return Err(NotOnExt4 { variations: number, other, failed });
        }
        // Each one runs to its end, because another property may fail only after the heal.
        let Some((mut found, outcome)) = failure_of(runs, failure, variation(&failure.stored.case, number), false)
        else {
            continue;
        };
        if is_same(failure, &found, &outcome) {
            return Ok(found);
        }
        failed += 1;
        if other.is_none() && found.accepted.is_none() && found.finding.signature != NOT_SIMULATED {
            (found.stored.shrunk, found.stored.found, found.stored.note) = (None, None, String::new());
            other = Some(Box::new(found));
        }
    }
    Err(NotOnExt4 { variations: VARIATIONS, other, failed })
}

/// Returns the case on ext4: first as it is, then without any unsynced data, and then with other fates for this data.
///
/// The plan and the workload stay. So the same failure is unlikely to have another cause.
fn variation(case: &Case, number: u32) -> Case {
    let mut case = case.clone();
    case.settings.crash_model = Some(CrashModel::Ext4);
    // The real ext4 has the clock and delays appends, even if the failing case does not.
    case.knobs.extend([WRITEBACK, DELAYED_APPENDS].map(|knob| (knob.to_owned(), 1)));
    let loses_all = case.knobs[UNSYNCED_KEPT_PPM] == 0;
    match number {
        0 => return case,
        1 if !loses_all => return keeping(case, 0),
        _ => {}
    }
    let renew = |salt: &mut Hex| salt.0 = mix(salt.0, u64::from(number));
    DOMAINS.into_iter().for_each(|domain| renew(case.salts.entry(domain).or_insert(Hex(0))));
    for item in &mut case.plan.items {
        match &mut item.action {
            Action::Reseed { domain, salt } if DOMAINS.contains(domain) => renew(salt),
            _ => {}
        }
    }
    // A salt changes little if nothing survives.
    match KEPT_PPM[number as usize % KEPT_PPM.len()].or(loses_all.then_some(ALL_PPM / 2)) {
        Some(ppm) => keeping(case, ppm),
        None => case,
    }
}

fn keeping(mut case: Case, ppm: u64) -> Case {
    case.knobs.insert(UNSYNCED_KEPT_PPM.to_owned(), ppm);
    case
}

/// Returns the failure of another case, if it is the same one.
fn again(runs: &Runs<'_>, failure: &Failure, case: Case) -> Option<Failure> {
    let until_heal = failure.finding.time < case.plan.heal.at_ns;
    let (found, outcome) = failure_of(runs, failure, case, until_heal)?;
    is_same(failure, &found, &outcome).then_some(found)
}

fn failure_of(runs: &Runs<'_>, first: &Failure, case: Case, until_heal: bool) -> Option<(Failure, Outcome)> {
    let outcome = runs.run_variant(&case, RunOptions { until_heal, ..RunOptions::default() }).ok()?;
    let stored = StoredCase { case, ..(*first.stored).clone() };
    Some((Failure::of(runs.scenario, &stored, &outcome)?, outcome))
}

/// As for the shrinker, a failure needs the same signature and identity, and must come before the heal if the first one does.
fn is_same(first: &Failure, found: &Failure, outcome: &Outcome) -> bool {
    let is_late = outcome.plan_time(first.finding.time) < found.stored.case.plan.heal.at_ns && outcome.core.is_some();
    !is_late && found.repeats(first) && first.may_become(&found.finding)
}
