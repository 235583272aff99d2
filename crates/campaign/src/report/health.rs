//! Health checks: signs of a campaign that tests less than it seems to, with advice.
//!
//! Each check looks at the whole campaign. A single seed may well have no faults or operations.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sim::{CLIENT_ATTEMPTS, CLIENT_CONTACTS, Expansion, FaultClass, FaultKind, Outcome, prescribes_faults};

use crate::health_check::HealthCheck;
use crate::quantity::Quantity;
use crate::report::gaps::{self, Gaps, SEEDS_MIN};
use crate::report::ignored::Ignored;
use crate::report::{FaultTotal, Report, Unrecoverable, Warning};
use crate::scenario::Scenario;

/// The minimum number of seeds for health checks.
pub const HEALTH_SEEDS: u64 = 100;

/// The minimum for [`HealthCheck::AllOperationsFailed`]. A slow program may run only a few seeds, and chance does not leave ten of
/// them without any answer.
const UNANSWERED_SEEDS: u64 = 10;

/// Runs with fewer events are too short to test anything. Three nodes that only boot, heal and make progress need five
/// events.
const EVENTS_MIN: u64 = 20;

/// Additional data for the health checks.
#[derive(Clone, Debug)]
pub(crate) struct HealthData {
    pub(super) signs: Signs,
    pub(crate) ignored: Ignored,
    is_scripted: bool,
    /// The possible fault kinds.
    kinds: Vec<FaultKind>,
    /// Whether the user has left any kind of fault on.
    pub(crate) has_faults: bool,
    /// Whether the command has left out kinds of fault, which a goal of the scenario may need.
    pub(crate) is_narrowed: bool,
    gap_of_faults: Option<Warning>,
    clients_max: u16,
    processes_max: u16,
    allowed: Vec<HealthCheck>,
}

impl HealthData {
    pub(crate) fn new(scenario: &Scenario, expansion: &Expansion, allowed: &[HealthCheck]) -> HealthData {
        let spec = scenario.spec();
        let kinds = spec.fault_kinds(expansion);
        let (is_scripted, is_narrowed) = (spec.is_scripted, !expansion.without.is_empty());
        HealthData {
            signs: Signs::default(),
            ignored: Ignored::default(),
            is_scripted,
            is_narrowed,
            gap_of_faults: gaps::of_faults(spec, &kinds, is_narrowed || prescribes_faults(spec)),
            kinds,
            has_faults: FaultKind::ALL
                .into_iter()
                .any(|kind| spec.faults.class(kind) != FaultClass::Excluded && !expansion.without.contains(&kind)),
            clients_max: *spec.clients.end(),
            processes_max: spec.nodes.end().saturating_add(*spec.clients.end()),
            allowed: scenario.expected.allow.iter().chain(allowed).copied().collect(),
        }
    }
}

/// The totals of some runs that only health checks need.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Signs {
    /// The number of runs with fewer than [`EVENTS_MIN`] events.
    short: u64,
    messages: u64,
    overlapping: u64,
    all_runs: Judged,
    /// The runs in which an operation had no answer.
    with_timeouts: Judged,
    gaps: Gaps,
}

impl Signs {
    pub(super) fn of(outcome: &Outcome) -> Signs {
        let extents = || outcome.properties.iter().map(|evaluated| evaluated.extent);
        let run = Judged { runs: 1, unjudged: extents().any(|extent| extent.unjudged).into() };
        Signs {
            short: u64::from(outcome.events < EVENTS_MIN),
            messages: outcome.activity.messages,
            overlapping: outcome.activity.overlapping,
            all_runs: run,
            with_timeouts: if extents().any(|extent| extent.timeouts) { run } else { Judged::default() },
            gaps: Gaps::of(outcome),
        }
    }

    pub(super) fn merge(&mut self, Signs { short, messages, overlapping, all_runs, with_timeouts, gaps }: Signs) {
        self.short += short;
        self.messages += messages;
        self.overlapping += overlapping;
        self.all_runs.merge(all_runs);
        self.with_timeouts.merge(with_timeouts);
        self.gaps.merge(gaps);
    }
}

/// The number of runs in which a checker gave up.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct Judged {
    runs: u64,
    unjudged: u64,
}

impl Judged {
    fn merge(&mut self, Judged { runs, unjudged }: Judged) {
        self.runs += runs;
        self.unjudged += unjudged;
    }

    fn is_gap(self) -> bool {
        self.unjudged >= SEEDS_MIN && self.unjudged * 2 > self.runs
    }

    /// Returns a finding above 1 %.
    fn finding(self, runs: &str) -> Option<String> {
        let Judged { runs: all, unjudged } = self;
        (unjudged * 100 > all).then(|| format!("a checker gave up in {unjudged} of {all} {runs}"))
    }
}

impl Report {
    /// Returns the warnings about the totals, without those that the scenario or the campaign allows. With fewer than
    /// [`HEALTH_SEEDS`] seeds there are none, except that ten seeds must have an answer.
    pub fn symptoms(&self) -> impl Iterator<Item = Warning> {
        let seeds_min = |check| if check == HealthCheck::AllOperationsFailed { UNANSWERED_SEEDS } else { HEALTH_SEEDS };
        let judged = HealthCheck::of_totals().filter(move |check| self.seeds >= seeds_min(*check));
        judged.filter_map(|check| self.symptom(check))
    }

    /// Whether the scenario or the campaign allows the warnings of a check.
    pub(crate) fn allows(&self, check: HealthCheck) -> bool {
        self.health_data.allowed.iter().any(|allowed| *allowed == check || check.allowed_by() == Some(*allowed))
    }

    /// Whether clients tried to reach the nodes and never did, and nobody has allowed that.
    pub(crate) fn lacks_contact(&self) -> bool {
        self.total(CLIENT_ATTEMPTS) > 0 && self.total(CLIENT_CONTACTS) == 0 && !self.allows(HealthCheck::NoContact)
    }

    /// Returns the warnings about the gaps of runs and of faults that nobody has allowed.
    pub(crate) fn gaps(&self) -> impl Iterator<Item = Warning> {
        let HealthData { signs, gap_of_faults, .. } = &self.health_data;
        signs.gaps.warnings(gap_of_faults.clone(), self.has_passed()).filter(|it| !self.allows(it.check))
    }

    /// Whether so few seeds show a warning that they may have been unlucky.
    pub(crate) fn may_be_chance(&self, warning: &Warning) -> bool {
        let seeds = match warning.check {
            HealthCheck::NoContact | HealthCheck::AllOperationsFailed => Some(self.seeds),
            check => self.health_data.signs.gaps.runs_with(check),
        };
        self.has_passed() && seeds.is_some_and(|seeds| seeds < SEEDS_MIN)
    }

    /// Returns the warning of [`HealthCheck::AllOperationsFailed`] if the seeds are too few for it to be a symptom.
    pub(crate) fn unanswered_so_far(&self) -> Option<Warning> {
        let is_judged = (1..UNANSWERED_SEEDS).contains(&self.seeds) && self.has_passed();
        self.symptom(HealthCheck::AllOperationsFailed).filter(|_| is_judged)
    }

    /// Returns a warning if a checker has given up in most seeds, and nobody has allowed that.
    pub(crate) fn mostly_unjudged(&self) -> Option<Warning> {
        let all_runs = self.health_data.signs.all_runs;
        let seen = all_runs.finding("seeds").filter(|_| all_runs.is_gap() && !self.allows(HealthCheck::NeverJudged));
        seen.map(|seen| Warning::new(HealthCheck::NeverJudged, seen))
    }

    /// Whether each seed has run to its end without a new failure.
    pub(crate) fn has_passed(&self) -> bool {
        self.unaccepted().next().is_none()
            && self.error.is_none()
            && self.without_verdict().is_none()
            && self.missing_seeds == 0
    }

    fn symptom(&self, check: HealthCheck) -> Option<Warning> {
        self.seen(check).filter(|_| !self.allows(check)).map(|seen| Warning::new(check, seen))
    }

    /// Returns the finding of a check of the totals, or `None` if it passes.
    fn seen(&self, check: HealthCheck) -> Option<String> {
        let seeds = self.seeds;
        let invoked = self.total("invoked");
        let HealthData { signs, kinds, clients_max, processes_max, .. } = &self.health_data;
        let Signs { short, messages, overlapping, all_runs, with_timeouts, .. } = signs;
        match check {
            // A script can be short, and asserts by itself what must happen.
            HealthCheck::NothingHappened if self.health_data.is_scripted => None,
            HealthCheck::NothingHappened if short * 2 > seeds => {
                Some(format!("{short} of {seeds} runs ended within {EVENTS_MIN} events"))
            }
            HealthCheck::NothingHappened => {
                (*processes_max > 1 && *messages == 0).then(|| format!("no message was sent in {seeds} runs"))
            }
            HealthCheck::NoFaultFired => {
                let has_swept = self.swept.as_ref().is_some_and(|swept| swept.variants > 0);
                let none = self.faults.values().all(|total| total.fired == 0) && !has_swept;
                let on = kinds.len();
                (none && on > 0)
                    .then(|| format!("no fault was injected in {seeds} runs, although {on} kinds were possible"))
            }
            // A client that connects before it records an operation invokes none, if the server never listens. Other clients may
            // well work without operations.
            HealthCheck::AllOperationsFailed if invoked == 0 => {
                let none = *clients_max > 0 && self.properties.contains_key("linearizability");
                none.then(|| format!("clients invoked no operation in {seeds} runs"))
            }
            HealthCheck::AllOperationsFailed => {
                let none = self.answered() == 0;
                none.then(|| format!("clients invoked {} operations and received no answer", Quantity(invoked)))
            }
            HealthCheck::NoOperationOverlapped => {
                let none = *clients_max > 1 && invoked > 0 && *overlapping == 0;
                none.then(|| format!("none of {} operations overlapped with one of another client", Quantity(invoked)))
            }
            HealthCheck::PropertyNeverEvaluated => {
                let never = self.properties.iter().filter(|(_, times)| **times == 0).map(|(name, _)| *name);
                let never: Vec<&str> = never.collect();
                let names = never.join("`, `");
                (!never.is_empty()).then(|| format!("`{names}` was never evaluated in {seeds} seeds"))
            }
            HealthCheck::AllStuck => {
                let undecided = self.undecided.as_ref().map_or(0, |undecided| undecided.runs);
                let unrecoverable = self.unrecoverable.as_ref().map_or(0, |stuck| stuck.runs);
                let all = unrecoverable + undecided == seeds;
                all.then(|| format!("of {seeds} runs, {unrecoverable} were unrecoverable and {undecided} undecided"))
            }
            HealthCheck::TooMuchWithheld => withheld(&self.faults),
            HealthCheck::BeyondHelp => self.unrecoverable_runs(),
            HealthCheck::Unjudged => {
                all_runs.finding("runs").or_else(|| with_timeouts.finding("runs with unanswered operations"))
            }
            _ => unreachable!("`{check}` is no check of the totals"),
        }
    }

    /// Returns the unrecoverable runs, unless the scenario expects them. Unlike a health check, this needs no minimum of seeds.
    pub(crate) fn unexpectedly_unrecoverable(&self) -> Option<Unrecoverable> {
        let is_allowed = self.allows(HealthCheck::BeyondHelp);
        self.unrecoverable
            .filter(|stuck| stuck.runs == self.seeds || (!is_allowed && self.unrecoverable_runs().is_some()))
    }

    /// Reports unrecoverable runs if the survival budget withheld faults to prevent them, or if they are more than a quarter.
    ///
    /// A few can be correct if the budget withholds nothing: under `AllReturn` a node with bit rot may refuse to serve, and
    /// `recoverable` rightly answers `No`. Runs without a budget are never classified as unrecoverable.
    fn unrecoverable_runs(&self) -> Option<String> {
        let (Unrecoverable { runs, seed, reason, .. }, seeds) = (self.unrecoverable?, self.seeds);
        let has_withheld = self.faults.values().any(|total| total.withheld > 0);
        // `AllStuck` reports a campaign without any other run.
        let are_many = runs * 4 > seeds && runs < seeds;
        let although = if has_withheld { ", although faults were withheld" } else { "" };
        (has_withheld || are_many)
            .then(|| format!("{runs} of {seeds} runs were unrecoverable{although}; the first is {seed}: {reason}"))
    }
}

/// Returns a finding if at least 30 % of the due faults were withheld. Faults that strike at a boot do not count: they
/// can be withheld when they are due, but they strike only at a later boot. If one of ten is withheld and no node boots
/// again, the share would be 100 %.
fn withheld(faults: &BTreeMap<FaultKind, FaultTotal>) -> Option<String> {
    let due = || faults.iter().filter(|(kind, _)| !kind.is_by_chance() && !kind.strikes_at_boot());
    let (kind, most) = due().max_by_key(|(_, total)| total.withheld)?;
    let withheld: u64 = due().map(|(_, total)| total.withheld).sum();
    let all: u64 = due().map(|(_, total)| total.fired + total.withheld).sum();
    (withheld > 0 && withheld * 10 >= all * 3).then(|| {
        let (withheld, all) = (Quantity(withheld), Quantity(all));
        let (most, of_kind) = (Quantity(most.withheld), Quantity(most.fired + most.withheld));
        format!("{withheld} of {all} due faults were withheld, mostly {kind} ({most} of {of_kind})")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the finding for kinds with these numbers of fired and withheld faults.
    fn seen(faults: &[(FaultKind, u64, u64)]) -> Option<String> {
        let total = |fired, withheld| FaultTotal { fired, withheld, ..FaultTotal::default() };
        withheld(&faults.iter().map(|(kind, fired, withheld)| (*kind, total(*fired, *withheld))).collect())
    }

    #[test]
    fn unjudged_runs_are_a_finding_above_one_percent() {
        let judged = |unjudged| Judged { runs: 200, unjudged }.finding("runs");
        assert_eq!(judged(2), None);
        assert_eq!(judged(3).as_deref(), Some("a checker gave up in 3 of 200 runs"));
    }

    #[test]
    fn unjudged_runs_are_a_gap_if_they_are_the_majority_and_no_chance() {
        let gaps = [(200, 100), (200, 101), (4, 4), (5, 5)].map(|(runs, unjudged)| Judged { runs, unjudged }.is_gap());
        assert_eq!(gaps, [false, true, false, true]);
    }

    #[test]
    fn faults_at_boot_do_not_count_as_withheld() {
        let finding = "3 of 10 due faults were withheld, mostly crash (3 of 7)";
        assert_eq!(seen(&[(FaultKind::Crash, 4, 3), (FaultKind::Pause, 3, 0)]).as_deref(), Some(finding));
        assert_eq!(seen(&[(FaultKind::Crash, 4, 2), (FaultKind::Pause, 3, 0)]), None);
        assert_eq!(
            seen(&[(FaultKind::Crash, 8, 1), (FaultKind::StaleRead, 0, 9)]),
            None,
            "stale reads strike at a later boot"
        );
        assert_eq!(seen(&[(FaultKind::MisdirectedRead, 1, 9)]), None);
    }
}
