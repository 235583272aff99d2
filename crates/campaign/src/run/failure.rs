//! A failed run and its case.

use std::fmt;
use std::time::Duration;

use sim::labels::is_reserved;
use sim::{
    Annex, Case, Claim, Class, Digest, FaultKind, Finding, Identity, Item, ItemOutcome, Outcome, Record, RunOptions,
    Seed, Time, is_hosted,
};

use super::{RunError, Runs};
use crate::environment::progress::Phase;
use crate::environment::{unless_interrupted, wants_backtraces};
use crate::errors::{IncidentKind, RunErrors, ServerError, Severity};
use crate::figure::Figures;
use crate::parts::{FailedParts, PartId, Parts};
use crate::promise;
use crate::scenario::{DIVERGENCE, Scenario};
use crate::stored::{Expect, StoredCase, marks};
use crate::triage::{self, Acceptance, FailedRun, FailureKey, Similarity, SuspectedFaults, SweptFault};

const TWIN_HINT: &str = "`twin` finds the first difference";
const FILE_HINT: &str =
    "a third run agrees with the second, so a real file may have changed after the first; otherwise try `twin`";

/// A boot of a typical server takes as long as this many events.
const RESTART_EVENTS: u64 = 500;

/// The failure of one run.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Failure {
    /// The class, which decides the exit code.
    pub class: FailureClass,
    /// What the run has found.
    pub finding: Finding,
    /// The digest of the run.
    pub digest: Digest,
    /// The plan items that struck, in order.
    pub struck: Vec<Item>,
    /// The duration of the shrinking, if the case was just shrunk.
    pub shrink_time: Option<Duration>,
    /// The case with its fired items, reached labels and expected result.
    pub stored: Box<StoredCase>,
    /// The known failure that describes it, if the scenario [accepts](Scenario::accepting) it.
    pub(crate) accepted: Option<Acceptance>,
    /// The exit of a server that is behind it, for a report without a run of its own. Only a run without faults could tell whether the
    /// other errors matter.
    pub(crate) exit: Option<Box<ServerError>>,
    /// The [columns](ServerError::comparison) of the incident at which it has ended, for such a report.
    pub(crate) comparison: Figures,
    /// The [trail](FailedParts::trail) of its run, if it is a failed part of a fresh seed.
    pub(crate) trail: Option<Annex>,
    /// Its [rank](Parts::rarity) among the failures of a run with parts, and otherwise 0.
    pub(crate) rarity: u64,
}

/// A further run of a failing case.
pub(crate) struct Rerun {
    pub(crate) outcome: Outcome,
    /// Its trace, if it has kept one, and then also the backtrace of its panic.
    pub(crate) records: Option<Vec<Record>>,
    pub(crate) backtrace: Option<String>,
    /// The errors of the run with that trace.
    pub(crate) errors: RunErrors,
}

impl Rerun {
    /// Runs a failing case for its report. Executables keep their trace, which saves a slow run. That of a state machine can have
    /// millions of records.
    pub(crate) fn for_report(runs: &Runs<'_>, case: &Case) -> Result<Rerun, RunError> {
        if !runs.scenario.spec().has_executables {
            return runs.run(case).map(Rerun::from);
        }
        let (mut records, mut backtrace) = (Vec::new(), None);
        let options = RunOptions {
            trace: Some(&mut |record: &Record| records.push(record.clone())),
            backtrace: Some(&mut backtrace).filter(|_| wants_backtraces()),
            ..RunOptions::default()
        };
        let (outcome, errors) = runs.run_for_report(case, options)?;
        Ok(Rerun { outcome, records: Some(records), backtrace, errors })
    }
}

impl From<Outcome> for Rerun {
    fn from(outcome: Outcome) -> Rerun {
        Rerun { outcome, records: None, backtrace: None, errors: RunErrors::default() }
    }
}

/// The class of a failure.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum FailureClass {
    /// Two runs of one case differ.
    Divergence,
    /// A safety property was violated, or hosted code panicked.
    Safety,
    /// Demanded progress is missing, or the run exceeded a limit.
    Liveness,
}

impl From<Class> for FailureClass {
    fn from(class: Class) -> FailureClass {
        match class {
            Class::Safety | Class::Panic => FailureClass::Safety,
            Class::Liveness | Class::Limit => FailureClass::Liveness,
        }
    }
}

impl Failure {
    /// Returns the failure of a run, if it failed.
    pub fn of(scenario: &Scenario, stored: &StoredCase, outcome: &Outcome) -> Option<Failure> {
        let finding = outcome.violation()?;
        let results = with_results(scenario, stored, outcome);
        let rarity = |parts: &dyn Parts| parts.rarity(&results.case, failed_part(&results.case, finding));
        Some(Failure {
            class: finding.class.into(),
            finding: finding.clone(),
            digest: outcome.digest,
            struck: struck(&results.case, outcome),
            shrink_time: None,
            accepted: accepted(scenario, &stored.case, stored.swept_fault, outcome),
            exit: None,
            comparison: Figures::default(),
            trail: None,
            rarity: scenario.search().parts().map_or(0, rarity),
            stored: Box::new(results),
        })
    }

    /// Adds the exit or the incident behind it, and the disturbed request, from the errors of its run.
    pub(crate) fn with_exit(mut self, errors: &RunErrors) -> Failure {
        self.stored.request = errors.verdicts.request.clone().or(self.stored.request);
        // Its sentence quotes a log line, which may have a secret of this seed.
        let exit = errors.exit_behind(&self.finding).filter(|_| crate::secrets::knows_all());
        let incident = self.stored.case.learned.incident.and_then(|key| errors.awaited(key));
        let comparison = incident.filter(|_| crate::secrets::knows_all()).map(|it| it.comparison.clone());
        let trail = errors.failed_parts.as_ref().map(|failed| failed.trail.clone());
        Failure { exit: exit.cloned().map(Box::new), comparison: comparison.unwrap_or_default(), trail, ..self }
    }

    /// Returns the seed of the run.
    pub fn seed(&self) -> Seed {
        self.stored.case.seed
    }

    /// Returns the failed parts of a run besides that of its outcome.
    pub(crate) fn further(
        scenario: &Scenario,
        stored: &StoredCase,
        outcome: &Outcome,
        failed: &FailedParts,
    ) -> Vec<Failure> {
        let failure = |(id, violation): &(PartId, Finding)| {
            let mut own = outcome.clone();
            id.fail(violation.clone(), &mut own);
            Some(Failure { trail: Some(failed.trail.clone()), ..Failure::of(scenario, stored, &own)? })
        };
        failed.further.iter().filter_map(failure).collect()
    }

    /// Returns the part that has failed, if the failure is that of a part.
    pub(crate) fn part(&self) -> Option<PartId> {
        failed_part(&self.stored.case, &self.finding)
    }

    /// Whether its part fails in the same way in the baseline.
    pub(crate) fn fails_in_baseline(&self, scenario: &Scenario) -> bool {
        self.part()
            .zip(scenario.search().parts())
            .is_some_and(|(part, parts)| parts.baseline(part).failure == Some(self.finding.signature.as_str()))
    }

    /// Returns the number in the name of its file. Several parts can fail in one seed.
    pub(crate) fn file_number(&self) -> u64 {
        self.part().map_or(self.seed().0, PartId::number)
    }

    /// Whether this is the expected failure of the scenario.
    pub fn is_expected(&self) -> bool {
        self.accepted.is_none() && self.stored.expect == Expect::Signature(self.finding.signature.clone())
    }

    /// Whether its scenario accepts it, or its case is marked as known.
    pub fn is_known(&self) -> bool {
        self.accepted.is_some() || self.stored.expect.finding().is_some()
    }

    /// Says why it [is known](Self::is_known).
    pub fn excuse(&self) -> Option<String> {
        let accepted = self.accepted.as_ref().map(|acceptance| format!("accepted as {acceptance}"));
        accepted.or_else(|| self.stored.expect.finding().map(String::from))
    }

    /// Returns the faults that can be its trigger. Only the failures of servers are told apart by them, and a state machine has hundreds.
    pub(crate) fn suspects(&self) -> SuspectedFaults {
        let struck = if self.finding.causes.is_some() { &self.struck[..] } else { &[] };
        SuspectedFaults::of(&self.stored.case, struck, self.stored.swept_fault)
    }

    pub(crate) fn key(&self) -> FailureKey {
        FailureKey::of(&self.finding, self.accepted.as_ref())
    }

    /// Whether both [share a report](FailureKey::is_alike), or are the same run.
    pub(crate) fn is_alike(&self, other: &Failure) -> bool {
        let (own, key) = (self.key(), other.key());
        self.stored.case.scenario == other.stored.case.scenario
            && (own.is_alike(&key) || (self.digest == other.digest && own == key))
    }

    pub(crate) fn failed_run(&self) -> FailedRun {
        FailedRun::new(self.key(), self.suspects())
    }

    /// Tells how much it has in common with an earlier failure.
    pub(crate) fn compare(&self, earlier: &FailureKey) -> Similarity {
        triage::compare(earlier, &self.key())
    }

    /// Whether its case has ended at an incident that is no failure.
    pub(crate) fn is_incident(&self) -> bool {
        Severity::of(&self.finding) == Severity::Listed
    }

    /// Whether it is a finding of the automatic checks. A service often has several, and each concerns one request. So a campaign
    /// goes on, and the user sees them all at once.
    pub(crate) fn is_of_automatic_checks(&self) -> bool {
        IncidentKind::of(&self.finding).is_some_and(IncidentKind::is_proven)
    }

    /// Whether control runs have shown that it needs its only fault or its overlap. The shrinker would repeat them for each candidate, in vain.
    pub(crate) fn is_proven_with_one_fault(&self) -> bool {
        self.is_of_automatic_checks() && self.struck.len() + usize::from(self.stored.case.mode.overlap.is_some()) == 1
    }

    /// Whether it ends a campaign that does not keep going.
    pub(crate) fn ends_campaign(&self) -> bool {
        self.accepted.is_none() && !self.is_of_automatic_checks()
    }

    /// Says in plain words which promise it has broken.
    pub(crate) fn broken_promise(&self, spec: &sim::Spec) -> String {
        let of_incident = IncidentKind::of(&self.finding).map(|kind| kind.broken_promise().to_owned());
        of_incident.unwrap_or_else(|| promise::broken(&self.finding.signature, is_hosted(spec)))
    }

    /// Whether the failure has this signature and identity.
    pub(crate) fn shows(&self, signature: &str, identity: &Identity) -> bool {
        triage::shows(&self.finding, signature, identity)
    }

    /// Whether two failures have one signature and identity.
    pub(crate) fn has_identity_of(&self, other: &Failure) -> bool {
        self.shows(&other.finding.signature, &other.finding.identity())
    }

    /// Whether a variant of a case has the failure of that case, and is known only if that is.
    pub(super) fn repeats(&self, first: &Failure) -> bool {
        self.has_identity_of(first) && self.accepted == first.accepted
    }

    /// Whether an edit of its case with this finding [can take its place](triage::may_replace).
    pub(super) fn may_become(&self, edited: &Finding) -> bool {
        triage::may_replace(&self.finding, self.stored.kept_message, edited)
    }

    /// Returns the failure with a case that [keeps its message](StoredCase::kept_message).
    pub(crate) fn keeping_message(mut self) -> Failure {
        self.stored.kept_message = triage::symptom_and_message(&self.finding);
        self
    }

    /// Estimates the work of a replay, in events. It is the same on each machine.
    pub(crate) fn cost(&self) -> u64 {
        let is_restart =
            |kind| [FaultKind::Crash, FaultKind::PowerLoss, FaultKind::Stop, FaultKind::Wipe].contains(&kind);
        let restarts = self.struck.iter().filter(|item| item.kind().is_some_and(is_restart));
        self.finding.event + RESTART_EVENTS * restarts.count() as u64
    }

    /// Runs the case again, and records its inputs. If the second run differs, the difference replaces the failure, because no result is
    /// reliable then; a scenario with real inputs gets a third run. After a signal the failure may stay unconfirmed.
    pub(crate) fn confirmed(self, runs: &Runs<'_>) -> Failure {
        self.confirmed_by(runs, |runs, case| runs.run(case).map(Rerun::from)).0
    }

    /// [Confirms](Self::confirmed) the failure, and returns the run for its report.
    pub(crate) fn confirmed_for_report(self, runs: &Runs<'_>) -> (Failure, Option<Rerun>) {
        self.confirmed_by(runs, Rerun::for_report)
    }

    fn confirmed_by(
        mut self,
        runs: &Runs<'_>,
        run: impl Fn(&Runs<'_>, &Case) -> Result<Rerun, RunError>,
    ) -> (Failure, Option<Rerun>) {
        let _phase = self.phase(runs, "confirming");
        let again = |runs: &Runs<'_>| run(runs, &self.stored.case);
        // An application often has several such findings, and each boot can take a minute.
        let confirm = || match self.is_of_automatic_checks() {
            true => runs.recording_shared_files(again),
            false => runs.recording_files(again),
        };
        let Some((rerun, files)) = unless_interrupted(confirm) else { return (self, None) };
        self.stored.files = files;
        let Ok(rerun) = rerun else { return (self.diverged("the second was refused", TWIN_HINT), None) };
        let again = &rerun.outcome;
        let shown = again.violation().map(|violation| &violation.signature);
        if shown == Some(&self.finding.signature) && again.digest == self.digest {
            return (self, Some(rerun));
        }
        let second = format!("the second {} with digest {}", shown.map_or("nothing,", String::as_str), again.digest);
        // `twin` finds nothing if somebody has installed a package between the two runs.
        let has_settled = runs.scenario.real_inputs.is_some()
            && unless_interrupted(|| runs.run(&self.stored.case))
                .is_some_and(|third| third.is_ok_and(|third| third.digest == again.digest));
        (self.diverged(&second, if has_settled { FILE_HINT } else { TWIN_HINT }), Some(rerun))
    }

    /// Returns the word for it, and the rest of the line that this word begins. Scripts read that line.
    pub(crate) fn first_line(&self) -> (&'static str, String) {
        let Failure { finding: Finding { signature, time, event, .. }, digest, stored, .. } = self;
        let Case { scenario, seed, .. } = &stored.case;
        let word = if self.is_incident() { "INCIDENT" } else { "FAILED" };
        (word, format!(" {scenario}  {signature}  seed {seed}  at {time}  event {event}  digest {digest}"))
    }

    /// Returns that line, and below it the message.
    pub(crate) fn verdict(&self) -> String {
        let (word, facts) = self.first_line();
        let known = self.accepted.as_ref().map(|it| format!("\n  known:  {it}")).unwrap_or_default();
        format!("{word}{facts}\n  {}{known}", self.finding.message().replace('\n', "\n  "))
    }

    /// Begins a phase of the work on this failure, such as `explaining`.
    pub(crate) fn phase<'a>(&self, runs: &Runs<'a>, work: &str) -> Phase<'a> {
        let (scenario, signature, seed) = (runs.scenario.name(), &self.finding.signature, self.seed());
        runs.watchdog.progress().phase(format!("{scenario}: {work} {signature} of seed {seed}"))
    }

    fn diverged(mut self, second: &str, hint: &str) -> Failure {
        let first = format!("the first showed {} with digest {}", self.finding.signature, self.digest);
        DIVERGENCE.clone_into(&mut self.finding.signature);
        self.finding.claim = Claim::Text(format!("two runs of this case differ: {first}, {second}; {hint}"));
        Failure { class: FailureClass::Divergence, ..self }
    }
}

/// The facts in one line, and the explanation below it.
impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "sim: {}", self.verdict())
    }
}

/// Returns the known failure that covers the finding of a run.
pub(crate) fn accepted(scenario: &Scenario, case: &Case, swept: SweptFault, outcome: &Outcome) -> Option<Acceptance> {
    scenario.accepted(outcome, || SuspectedFaults::of(case, &struck(case, outcome), swept))
}

/// Returns the case with the results of its run: what it has learned, the healed core, the lines behind faults, the fired items and the reached labels.
pub(crate) fn with_results(scenario: &Scenario, stored: &StoredCase, outcome: &Outcome) -> StoredCase {
    let mut with_results = stored.clone();
    with_results.command = scenario.command().or(with_results.command);
    with_results.expect = expected(scenario, stored, outcome);
    with_results.case.plan.heal.core = with_results.case.plan.heal.core.or_else(|| outcome.core.clone());
    with_results.case.learned.extend(&outcome.learned);
    if let Some(parts) = scenario.search().parts().filter(|_| outcome.violation().is_some()) {
        let part = PartId::of_case(&with_results.case);
        with_results.case.learned.is_part_unlisted = part.is_some_and(|part| parts.baseline(part).is_unlisted);
    }
    with_results.kept_message = stored.kept_message.and(outcome.violation()).and_then(triage::symptom_and_message);
    outcome.name_lines(&mut with_results.case.plan);
    with_results.fired = fired(&stored.case, outcome);
    with_results.reached = reached_labels(outcome);
    with_results
}

fn failed_part(case: &Case, finding: &Finding) -> Option<PartId> {
    PartId::of_case(case).filter(|_| matches!(finding.claim, Claim::TestFailed { .. }))
}

fn expected(scenario: &Scenario, stored: &StoredCase, outcome: &Outcome) -> Expect {
    // A passed run of a scenario with an expected failure is stored as "pass", because it has not shown that failure.
    let Some(violation) = outcome.violation() else { return Expect::Pass };
    match &stored.expect {
        // Keep the mark of a known failure, or the case would count as a regression.
        Expect::Known { known, finding } if marks(known, violation) => {
            Expect::Known { known: violation.signature.clone(), finding: finding.clone() }
        }
        _ => scenario.expected.must_fail.map_or(Expect::Pass, |signature| Expect::Signature(signature.into())),
    }
}

fn struck(case: &Case, outcome: &Outcome) -> Vec<Item> {
    let time = |(item, outcome): (&Item, &ItemOutcome)| match outcome {
        ItemOutcome::Fired(time) => Some((*time, item.clone())),
        ItemOutcome::Withheld(_) | ItemOutcome::Never => None,
    };
    let mut struck: Vec<(Time, Item)> = case.plan.items.iter().zip(&outcome.items).filter_map(time).collect();
    struck.sort_by_key(|(time, item)| (*time, item.id));
    struck.into_iter().map(|(_, item)| item).collect()
}

/// Returns the reached labels, without assertions and the counters of the harness. A fix may well leave no write unread, while its case tests as much as before.
pub(crate) fn reached_labels(outcome: &Outcome) -> Vec<String> {
    let is_own = |label: &str| !is_reserved(label) && !label.starts_with(sim::ASSERTION_PREFIX);
    outcome.reached.keys().filter(|label| is_own(label)).map(|label| (*label).to_owned()).collect()
}

/// Returns the ids of the fired items.
pub(crate) fn fired(case: &Case, outcome: &Outcome) -> Vec<u32> {
    let items = case.plan.items.iter().zip(&outcome.items);
    items.filter(|(_, outcome)| matches!(outcome, ItemOutcome::Fired(_))).map(|(item, _)| item.id).collect()
}
