//! A failed run and its case.

use std::fmt;
use std::time::Duration;

use sim::labels::is_reserved;
use sim::{
    Case, Class, Digest, End, FaultKind, Item, ItemOutcome, Outcome, Record, RunOptions, Seed, Time, Violation,
    is_hosted, model, property_of,
};

use super::errors::{INCIDENT_FAILURE, IncidentKind, RunErrors, ServerError, is_incident};
use super::flaky::{CalmTests, TEST_FAILED, TEST_HUNG, TestId, TestNews};
use super::stored::{Expect, StoredCase};
use super::{RealInputs, RunError, Runs};
use crate::diagnosis::{self, Claim, Diagnosis, promise};
use crate::environment::progress::Phase;
use crate::environment::{unless_interrupted, wants_backtraces};
use crate::scenario::{DIVERGENCE, Scenario};
use crate::sorting::sort_by_key;
use crate::triage::{self, FailedRunKey, FailureKey, GroupKey, Similarity};

const TWIN_HINT: &str = "`twin` finds the first difference";
const FILE_HINT: &str =
    "a third run agrees with the second, so a real file may have changed after the first; otherwise try `twin`";

/// Begins the finding of an [accepted](Failure::accepted) failure, because [`Failure`] cannot get a field. No file has such a finding.
const ACCEPTED: &str = "accepted as ";

/// A boot of a typical server takes as long as this many events.
const RESTART_EVENTS: u64 = 500;

/// The failure of one run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Failure {
    /// The class, which decides the exit code.
    pub class: FailureClass,
    /// The signature, `suite::property`.
    pub signature: String,
    /// Separates failures of one signature, such as two different panics. Usually empty.
    pub identity: String,
    /// The explanation, one sentence.
    pub explanation: String,
    /// The virtual time of the violation.
    pub time: Time,
    /// The event of the violation.
    pub event: u64,
    /// The digest of the run.
    pub digest: Digest,
    /// The plan items that struck, in order.
    pub struck: Vec<Item>,
    /// The duration of the shrinking, if the case was just shrunk.
    pub shrink_time: Option<Duration>,
    /// The case with its fired items, reached labels and expected result.
    pub stored: Box<StoredCase>,
}

/// What the first run of a failure has shown besides. A report without a run of its own has nothing else.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub(crate) struct FirstRun {
    /// The exit of a server that is behind the failure. Only a run without faults could tell whether its other errors matter.
    pub(crate) exit: Option<ServerError>,
    pub(crate) claim: Option<Claim>,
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
        if !runs.scenario.spec().has_executables() {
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
        let End::Failed(violation) = &outcome.end else { return None };
        let mut results = with_results(scenario, stored, outcome);
        if let Some(line) = accepted(scenario, &stored.case, outcome) {
            results.expect = Expect::Known { known: violation.signature.clone(), finding: format!("{ACCEPTED}{line}") };
        }
        Some(Failure {
            class: violation.class.into(),
            signature: violation.signature.clone(),
            identity: violation.identity.clone(),
            explanation: violation.explanation.clone(),
            time: violation.time,
            event: violation.event,
            digest: outcome.digest,
            struck: struck(&results.case, outcome),
            shrink_time: None,
            stored: Box::new(results),
        })
    }

    /// Returns the seed of the run.
    pub fn seed(&self) -> Seed {
        self.stored.case.seed
    }

    /// Returns the failures of a run of `squall test` besides that of its outcome.
    pub(crate) fn further(
        scenario: &Scenario,
        stored: &StoredCase,
        outcome: &Outcome,
        news: &TestNews,
    ) -> Vec<Failure> {
        let failure = |(id, violation): &(TestId, Violation)| {
            let mut own = outcome.clone();
            id.fail(violation.clone(), &mut own);
            Failure::of(scenario, stored, &own)
        };
        news.further.iter().filter_map(failure).collect()
    }

    /// Returns the test that has failed, if the failure is that of such a test.
    pub(crate) fn test(&self) -> Option<TestId> {
        TestId::of_case(&self.stored.case).filter(|_| [TEST_FAILED, TEST_HUNG].contains(&self.signature.as_str()))
    }

    /// Whether its test also fails without any delay.
    pub(crate) fn fails_calmly(&self, scenario: &Scenario) -> bool {
        self.test()
            .zip(scenario.constant::<CalmTests>())
            .is_some_and(|(id, calm)| calm.has_failure(id, &self.signature))
    }

    /// Returns the number in the name of its file. Several tests can fail in one seed.
    pub(crate) fn file_number(&self) -> u64 {
        self.test().map_or(self.seed().0, TestId::number)
    }

    /// Whether this is the expected failure of the scenario.
    pub fn is_expected(&self) -> bool {
        self.stored.expect == Expect::Signature(self.signature.clone())
    }

    /// Returns the document of a known failure.
    pub fn finding(&self) -> Option<&str> {
        self.stored.expect.finding()
    }

    /// Returns the name and the reason of the known failure, if the scenario [accepts](Scenario::accepting) this failure.
    pub(crate) fn accepted(&self) -> Option<&str> {
        self.finding()?.strip_prefix(ACCEPTED)
    }

    /// Returns the second half of the signature.
    pub fn property(&self) -> &str {
        property_of(&self.signature)
    }

    /// Decodes what its run has found. Only a further run has the [claim](Diagnosis::with_claim).
    pub(crate) fn diagnosis(&self) -> Diagnosis {
        let verdict = Diagnosis {
            signature: self.signature.clone(),
            identity: self.identity.clone(),
            message: self.explanation.clone(),
            known_as: self.accepted().map(String::from),
            digest: Some(self.digest),
            ..Diagnosis::default()
        };
        verdict.with_case(&self.stored.case, &self.struck)
    }

    pub(crate) fn key(&self) -> FailureKey {
        FailureKey::of(&self.diagnosis())
    }

    pub(crate) fn group_key(&self) -> GroupKey {
        GroupKey::of(&self.stored.case.scenario, &self.diagnosis())
    }

    pub(crate) fn run_key(&self) -> FailedRunKey {
        FailedRunKey::of(&self.diagnosis())
    }

    /// Tells how much it has in common with an earlier failure.
    pub(crate) fn compare(&self, earlier: &FailureKey) -> Similarity {
        triage::compare(earlier, &self.diagnosis())
    }

    /// Returns the knobs that its case has from a run, and not from the seed.
    pub(crate) fn learned_knobs(&self) -> Vec<(String, u64)> {
        diagnosis::stored::learned_knobs(&self.stored.case)
    }

    /// Whether its case has ended at an incident that is no failure.
    pub(crate) fn is_incident(&self) -> bool {
        is_incident(&self.signature)
    }

    /// Returns the kind of the incident at which its case has ended.
    fn incident_kind(&self) -> Option<IncidentKind> {
        IncidentKind::named(&self.identity).filter(|_| self.signature.starts_with(INCIDENT_FAILURE))
    }

    /// Whether it is a finding of the automatic checks. A service often has several, and each concerns one request. So a campaign
    /// goes on, and the user sees them all at once.
    pub(crate) fn is_of_automatic_checks(&self) -> bool {
        self.incident_kind().is_some_and(IncidentKind::is_proven)
    }

    /// Whether control runs have shown that it needs its only fault. The shrinker would repeat them for each candidate, in vain.
    pub(crate) fn is_proven_with_one_fault(&self) -> bool {
        self.is_of_automatic_checks() && self.struck.len() == 1
    }

    /// Whether it ends a campaign that does not keep going.
    pub(crate) fn ends_campaign(&self) -> bool {
        self.accepted().is_none() && !self.is_of_automatic_checks()
    }

    /// Says in plain words which promise it has broken.
    pub(crate) fn broken_promise(&self, spec: &sim::Spec) -> String {
        let of_incident = self.incident_kind().map(|kind| kind.broken_promise().to_owned());
        of_incident.unwrap_or_else(|| promise::broken(&self.signature, is_hosted(spec)))
    }

    /// Whether the failure has this signature and identity.
    pub(crate) fn shows(&self, signature: &str, identity: &str) -> bool {
        self.diagnosis().shows(signature, identity)
    }

    /// Whether a variant of a case has the failure of that case, and is known only if that is.
    pub(super) fn repeats(&self, first: &Failure) -> bool {
        self.shows(&first.signature, &first.identity) && self.accepted() == first.accepted()
    }

    /// Returns the failure with a case that [keeps its message](diagnosis::stored::keep_message).
    pub(crate) fn keeping_message(mut self) -> Failure {
        let diagnosis = self.diagnosis();
        diagnosis::stored::keep_message(&mut self.stored.case, &diagnosis);
        self
    }

    /// Estimates the work of a replay, in events. It is the same on each machine.
    pub(crate) fn cost(&self) -> u64 {
        let is_restart =
            |kind| [FaultKind::Crash, FaultKind::PowerLoss, FaultKind::Stop, FaultKind::Wipe].contains(&kind);
        let restarts = self.struck.iter().filter(|item| model::Item::decode(item).kind().is_some_and(is_restart));
        self.event + RESTART_EVENTS * restarts.count() as u64
    }

    /// Runs the case again, and records its inputs. If the second run differs, the difference replaces the failure, because no result is
    /// reliable then; a scenario with real inputs gets a third run. After a signal the failure may stay unconfirmed.
    pub(crate) fn confirmed(self, runs: &Runs<'_>) -> Failure {
        self.confirmed_by(runs, |case| runs.run(case).map(Rerun::from)).0
    }

    /// [Confirms](Self::confirmed) the failure, and returns the run for its report.
    pub(crate) fn confirmed_for_report(self, runs: &Runs<'_>) -> (Failure, Option<Rerun>) {
        self.confirmed_by(runs, |case| Rerun::for_report(runs, case))
    }

    fn confirmed_by(
        mut self,
        runs: &Runs<'_>,
        run: impl FnOnce(&Case) -> Result<Rerun, RunError>,
    ) -> (Failure, Option<Rerun>) {
        let _phase = self.phase(runs, "confirming");
        let mut case = self.stored.case.clone();
        let Some(rerun) = unless_interrupted(|| runs.recording_inputs(&mut case, run)) else { return (self, None) };
        self.stored.case = case;
        let Ok(rerun) = rerun else { return (self.diverged("the second was refused", TWIN_HINT), None) };
        let again = &rerun.outcome;
        let shown = again.violation().map(|violation| &violation.signature);
        if shown == Some(&self.signature) && again.digest == self.digest {
            return (self, Some(rerun));
        }
        let second = format!("the second {} with digest {}", shown.map_or("nothing,", String::as_str), again.digest);
        // `twin` finds nothing if somebody has installed a package between the two runs.
        let has_settled = runs.scenario.constant::<RealInputs>().is_some()
            && unless_interrupted(|| runs.run(&self.stored.case))
                .is_some_and(|third| third.is_ok_and(|third| third.digest == again.digest));
        (self.diverged(&second, if has_settled { FILE_HINT } else { TWIN_HINT }), Some(rerun))
    }

    /// Returns the line that begins with `FAILED`. Scripts read it.
    pub(crate) fn first_line(&self) -> String {
        let Failure { signature, time, event, digest, stored, .. } = self;
        let Case { scenario, seed, .. } = &stored.case;
        let verdict = if self.is_incident() { "INCIDENT" } else { "FAILED" };
        format!("{verdict} {scenario}  {signature}  seed {seed}  at {time}  event {event}  digest {digest}")
    }

    /// Returns that line, and below it the sentence of its diagnosis.
    pub(crate) fn verdict(&self, diagnosis: &Diagnosis) -> String {
        let known = diagnosis.known_as.as_ref().map(|line| format!("\n  known:  {line}")).unwrap_or_default();
        format!("{}\n  {}{known}", self.first_line(), diagnosis.sentence().replace('\n', "\n  "))
    }

    /// Begins a phase of the work on this failure, such as `explaining`.
    pub(crate) fn phase<'a>(&self, runs: &Runs<'a>, work: &str) -> Phase<'a> {
        let (scenario, signature, seed) = (runs.scenario.name(), &self.signature, self.seed());
        runs.watchdog.progress().phase(format!("{scenario}: {work} {signature} of seed {seed}"))
    }

    fn diverged(self, second: &str, hint: &str) -> Failure {
        let first = format!("the first showed {} with digest {}", self.signature, self.digest);
        Failure {
            class: FailureClass::Divergence,
            signature: DIVERGENCE.into(),
            identity: String::new(),
            explanation: format!("two runs of this case differ: {first}, {second}; {hint}"),
            ..self
        }
    }
}

/// The facts in one line, and the explanation below it.
impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "sim: {}", self.verdict(&self.diagnosis()))
    }
}

/// Returns the name and the reason of the known failure that covers the failure of a run.
pub(crate) fn accepted(scenario: &Scenario, case: &Case, outcome: &Outcome) -> Option<String> {
    scenario.accepted(outcome, || Some(Diagnosis::of_outcome(outcome)?.with_faults(case, &struck(case, outcome))))
}

/// Returns the case with the results of its run: the learned knobs, the healed core, the lines behind faults, the fired items and the reached labels.
pub(crate) fn with_results(scenario: &Scenario, stored: &StoredCase, outcome: &Outcome) -> StoredCase {
    let mut with_results = stored.clone();
    with_results.command = scenario.command().or(with_results.command);
    with_results.expect = expected(scenario, stored, outcome);
    with_results.case.plan.heal.core = with_results.case.plan.heal.core.or_else(|| outcome.core.clone());
    with_results.case.knobs.extend(outcome.learned_knobs());
    diagnosis::stored::record(&mut with_results.case, outcome);
    outcome.name_lines(&mut with_results.case.plan);
    with_results.fired = fired(&stored.case, outcome);
    with_results.reached = reached_labels(outcome);
    with_results
}

fn expected(scenario: &Scenario, stored: &StoredCase, outcome: &Outcome) -> Expect {
    // A passed run of a scenario with an expected failure is stored as "pass". Otherwise the case would be stale at
    // once.
    let Some(violation) = outcome.violation() else { return Expect::Pass };
    match &stored.expect {
        // Keep the mark of a known failure, or the case would count as a regression.
        Expect::Known { known, finding } if *known == violation.signature && !finding.starts_with(ACCEPTED) => {
            stored.expect.clone()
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
    sort_by_key(&mut struck, |(time, item)| (*time, item.id));
    struck.into_iter().map(|(_, item)| item).collect()
}

/// Returns the reached labels, without assertions and the counters of the harness. A fix may well leave no write unread, and must not make the case stale.
pub(crate) fn reached_labels(outcome: &Outcome) -> Vec<String> {
    let is_own = |label: &str| !is_reserved(label) && !label.starts_with(sim::ASSERTION_PREFIX);
    outcome.reached.keys().filter(|label| is_own(label)).map(|label| (*label).to_owned()).collect()
}

/// Returns the ids of the fired items.
pub(crate) fn fired(case: &Case, outcome: &Outcome) -> Vec<u32> {
    let items = case.plan.items.iter().zip(&outcome.items);
    items.filter(|(_, outcome)| matches!(outcome, ItemOutcome::Fired(_))).map(|(item, _)| item.id).collect()
}
