//! Gaps: the ways in which a campaign with faults and properties can still test nothing.
//!
//! For `check_without_write`, only the writes between a request and its response count, and only syncs if the script caused syncs.
//! For a check inside a node, `check_without_data` ignores the files of clients: the nodes must have written or got data during the faults.

use serde::{Deserialize, Serialize};
use sim::{FaultClass, FaultKind, Gap, Outcome, Spec};

use super::Warning;
use crate::health_check::HealthCheck;

/// Chance can leave a few seeds of a good scenario without work.
pub(crate) const SEEDS_MIN: u64 = 5;

/// Each gap that a run judges for itself, with its check and its finding. The report of a shard has their counts in this order.
const OF_RUNS: [(Gap, HealthCheck, &str); 6] = [
    (Gap::ShortScript, HealthCheck::ShortScript, "the script ran for less than a quarter of the time with faults"),
    (Gap::NoTraffic, HealthCheck::NoTraffic, "no machine sent data to another one during the faults"),
    (Gap::CheckWithoutData, HealthCheck::CheckWithoutData, "the check had no data to judge"),
    (Gap::NoDataRead, HealthCheck::NoDataRead, "no operation returned data that a client had written"),
    (
        Gap::CheckWithoutWrite,
        HealthCheck::CheckWithoutWrite,
        "the script wrote data during the faults, but the check wrote none after them",
    ),
    (
        Gap::SuiteWithoutRequests,
        HealthCheck::SuiteWithoutRequests,
        "the suite exchanged no data with any server, so no fault reached the project's code",
    ),
];

/// Whether enough of the runs that have `judged` this gap have it.
fn is_usual(gap: Gap, open: u64, judged: u64) -> bool {
    match gap {
        // Faults can refuse all writes of a script. A check that writes leaves this gap in no run.
        Gap::CheckWithoutWrite => open * 4 > judged,
        _ => open * 4 > judged * 3,
    }
}

/// Returns the warning about a gap that these possible kinds of fault leave.
pub(super) fn of_faults(spec: &Spec, kinds: &[FaultKind], are_narrowed: bool) -> Option<Warning> {
    let crashes = kinds.contains(&FaultKind::Crash) || kinds.contains(&FaultKind::PowerLoss);
    if crashes && !kinds.contains(&FaultKind::UnsyncedLoss) {
        return Some(Warning::new(
            HealthCheck::NoUnsyncedLoss,
            "no crash could lose data, so a missing sync would pass",
        ));
    }
    let needs_crash = [FaultKind::UnsyncedLoss, FaultKind::TornWrite].map(|kind| spec.faults.class(kind));
    (kinds.is_empty() && !are_narrowed && needs_crash != [FaultClass::Excluded; 2]).then(|| {
        Warning::new(HealthCheck::NoCrash, "no fault could be injected, because only a crash loses unsynced data")
    })
}

/// The gaps of some runs.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Gaps {
    /// For each of [`OF_RUNS`], the runs that have judged it, and those of them that have it.
    judged: [u64; OF_RUNS.len()],
    open: [u64; OF_RUNS.len()],
    uses_disks: bool,
}

impl Gaps {
    pub(super) fn of(outcome: &Outcome) -> Gaps {
        let mut gaps = Gaps { uses_disks: outcome.activity.disk_requests > 0, ..Gaps::default() };
        for (position, (gap, ..)) in OF_RUNS.iter().enumerate() {
            if let Some(is_open) = outcome.caveats.gaps.get(gap) {
                (gaps.judged[position], gaps.open[position]) = (1, u64::from(*is_open));
            }
        }
        gaps
    }

    pub(super) fn merge(&mut self, Gaps { judged, open, uses_disks }: Gaps) {
        self.judged.iter_mut().zip(judged).for_each(|(sum, runs)| *sum += runs);
        self.open.iter_mut().zip(open).for_each(|(sum, runs)| *sum += runs);
        self.uses_disks |= uses_disks;
    }

    /// Returns the number of runs with the gap of a check, if runs judge it.
    pub(super) fn runs_with(self, check: HealthCheck) -> Option<u64> {
        OF_RUNS.iter().position(|(_, other, _)| *other == check).map(|position| self.open[position])
    }

    /// Returns the warnings about the usual gaps of the runs and that of the faults. Fewer than [`SEEDS_MIN`] runs
    /// count only if the campaign `has_passed`, because a failure cuts its run short.
    pub(super) fn warnings(self, of_faults: Option<Warning>, has_passed: bool) -> impl Iterator<Item = Warning> {
        let runs = OF_RUNS.into_iter().zip(self.open.into_iter().zip(self.judged));
        let usual = runs
            .filter(move |&((gap, ..), (open, judged))| {
                is_usual(gap, open, judged) && (open >= SEEDS_MIN || has_passed)
            })
            .map(|((_, check, finding), (open, judged))| {
                Warning::new(check, format!("in {open} of {judged} seeds, {finding}"))
            });
        // A program without files has nothing to lose.
        usual.chain(of_faults.filter(|it| self.uses_disks || it.check == HealthCheck::NoCrash))
    }
}
