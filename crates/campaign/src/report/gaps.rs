//! Gaps: the ways in which a campaign with faults and properties can still test nothing.
//!
//! For `check_without_write`, only the writes between a request and its response count, and only syncs if the script caused syncs.
//! For a check inside a node, `check_without_data` ignores the files of clients: the nodes must have written or got data during the faults.

use serde::{Deserialize, Deserializer, Serialize};
use sim::{FaultClass, FaultKind, Gap, Outcome, Spec};

use crate::scenario::HealthCheck;

/// Chance can leave a few seeds of a good scenario without work.
pub(crate) const SEEDS_MIN: u64 = 5;

/// The gaps that each run judges for itself.
const OF_RUNS: [Gap; 6] = [
    Gap::ShortScript,
    Gap::NoTraffic,
    Gap::CheckWithoutData,
    Gap::NoDataRead,
    Gap::CheckWithoutWrite,
    Gap::SuiteWithoutRequests,
];

/// The gaps that leave nothing to test. The others hide one kind of bug.
pub(crate) const TOTAL: [Gap; 6] =
    [Gap::ShortScript, Gap::NoTraffic, Gap::CheckWithoutData, Gap::NoDataRead, Gap::NoCrash, Gap::SuiteWithoutRequests];

pub(crate) fn name(gap: Gap) -> &'static str {
    match gap {
        Gap::ShortScript => "short_script",
        Gap::NoTraffic => "no_traffic",
        Gap::CheckWithoutData => "check_without_data",
        Gap::NoDataRead => "no_data_read",
        Gap::CheckWithoutWrite => "check_without_write",
        Gap::NoUnsyncedLoss => "no_unsynced_loss",
        Gap::NoCrash => "no_crash",
        Gap::SuiteWithoutRequests => "suite_without_requests",
    }
}

/// Whoever allows this health check accepts the gap too.
pub(crate) fn relative(gap: Gap) -> HealthCheck {
    match gap {
        Gap::ShortScript | Gap::NoTraffic | Gap::SuiteWithoutRequests => HealthCheck::NothingHappened,
        Gap::CheckWithoutData | Gap::NoDataRead | Gap::CheckWithoutWrite => HealthCheck::PropertyNeverEvaluated,
        Gap::NoUnsyncedLoss | Gap::NoCrash => HealthCheck::NoFaultFired,
    }
}

fn finding(gap: Gap) -> &'static str {
    match gap {
        Gap::ShortScript => "the script ran for less than a quarter of the time with faults",
        Gap::NoTraffic => "no machine sent data to another one during the faults",
        Gap::CheckWithoutData => "the check had no data to judge",
        Gap::NoDataRead => "no operation returned data that a client had written",
        Gap::CheckWithoutWrite => "the script wrote data during the faults, but the check wrote none after them",
        Gap::NoUnsyncedLoss => "no crash could lose data, so a missing sync would pass",
        Gap::NoCrash => "no fault could be injected, because only a crash loses unsynced data",
        Gap::SuiteWithoutRequests => {
            "the suite exchanged no data with any server, so no fault reached the project's code"
        }
    }
}

pub(crate) fn advice(gap: Gap) -> &'static str {
    match gap {
        Gap::ShortScript => "let it repeat its requests until the heal kills it",
        Gap::NoTraffic => {
            "these seeds tested only restarts, so add clients or test commands; in a Compose file, a published port of HTTP is enough if it answers `/` or a page in `x-squall.paths`"
        }
        Gap::CheckWithoutData => {
            "let the clients write data and note each acknowledgement in a file, and let the check ask the nodes for it"
        }
        Gap::NoDataRead => "view one seed: the writes may all fail, or the clients may never read what they write",
        Gap::CheckWithoutWrite => {
            "a server that refuses each write after a restart would pass, so let the check write a value too"
        }
        Gap::NoUnsyncedLoss => "add the kind of fault `unsynced_loss`",
        Gap::NoCrash => "add the kind of fault `crash`",
        Gap::SuiteWithoutRequests => {
            "a server that the tests start or mock by themselves gets no faults, so let them use the servers of the scenario"
        }
    }
}

/// Whether enough of the runs that have `judged` this gap have it.
fn is_usual(gap: Gap, open: u64, judged: u64) -> bool {
    match gap {
        // Faults can refuse all writes of a script. A check that writes leaves this gap in no run.
        Gap::CheckWithoutWrite => open * 4 > judged,
        _ => open * 4 > judged * 3,
    }
}

/// Returns the gap that these possible kinds of fault leave.
pub(super) fn of_faults(spec: &Spec, kinds: &[FaultKind], are_narrowed: bool) -> Option<Gap> {
    let crashes = kinds.contains(&FaultKind::Crash) || kinds.contains(&FaultKind::PowerLoss);
    if crashes && !kinds.contains(&FaultKind::UnsyncedLoss) {
        return Some(Gap::NoUnsyncedLoss);
    }
    let needs_crash = [FaultKind::UnsyncedLoss, FaultKind::TornWrite].map(|kind| spec.faults.class(kind));
    (kinds.is_empty() && !are_narrowed && needs_crash != [FaultClass::Excluded; 2]).then_some(Gap::NoCrash)
}

/// The gaps of some runs.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Gaps {
    /// For each of [`OF_RUNS`], the runs that have judged it, and those of them that have it.
    #[serde(deserialize_with = "padded")]
    judged: [u64; OF_RUNS.len()],
    #[serde(deserialize_with = "padded")]
    open: [u64; OF_RUNS.len()],
    uses_disks: bool,
}

/// The shards of earlier versions know fewer gaps.
fn padded<'de, D: Deserializer<'de>>(deserializer: D) -> Result<[u64; OF_RUNS.len()], D::Error> {
    let counts = Vec::<u64>::deserialize(deserializer)?;
    Ok(std::array::from_fn(|position| counts.get(position).copied().unwrap_or(0)))
}

impl Gaps {
    pub(super) fn of(outcome: &Outcome) -> Gaps {
        let mut gaps = Gaps { uses_disks: outcome.activity.disk_requests > 0, ..Gaps::default() };
        for (position, gap) in OF_RUNS.iter().enumerate() {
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

    /// Returns the number of runs with a gap, if runs judge it.
    pub(super) fn runs_with(self, gap: Gap) -> Option<u64> {
        OF_RUNS.iter().position(|other| *other == gap).map(|position| self.open[position])
    }

    /// Returns the usual gaps of the runs and that of the faults, each with its finding. Fewer than [`SEEDS_MIN`] runs
    /// count only if the campaign `has_passed`, because a failure cuts its run short.
    pub(super) fn findings(self, of_faults: Option<Gap>, has_passed: bool) -> impl Iterator<Item = (Gap, String)> {
        let runs = OF_RUNS.into_iter().zip(self.open.into_iter().zip(self.judged));
        let usual =
            runs.filter(move |&(gap, (open, judged))| is_usual(gap, open, judged) && (open >= SEEDS_MIN || has_passed));
        // A program without files has nothing to lose.
        let of_faults = of_faults.filter(|gap| self.uses_disks || *gap == Gap::NoCrash);
        usual
            .map(|(gap, (open, judged))| (gap, format!("in {open} of {judged} seeds, {}", finding(gap))))
            .chain(of_faults.map(|gap| (gap, finding(gap).to_owned())))
    }
}
