//! Decides after a run why its tests have failed. The verdict depends on the case alone, so a replay reaches the same one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use campaign::Scenario;
use campaign::internal::{AwaitedIncident, ErrorLog, Excuse, JudgedRun, Reruns, TestTally, first_fault, judged_by};
use programs::internal::host::restart::ScheduledRestarts;
use programs::internal::stock::Durability;
use sim::internal::labels::RECOVERY;
use sim::internal::{Revision, property_of};
use sim::{Case, CaseError, End, Fault, NodeId, Outcome, RunContext, Spec, Time, content_hash};

use super::controls::{Experiment, Original, is_restart};
use super::incident::{Charge, Incident, may_be_of_suite};
use super::logbook::{Log, Logbook};
use super::meddler::Mishap;
use crate::model::ScenarioDescription;
use crate::model::suite::evidence::{self, Suspect};
use crate::model::suite::norm::{Norm, flaky_note};
use crate::model::suite::pass::{Pass, Test, TestResult};
use crate::model::suite::{Status, Suite};

/// The most failed tests of one run that get control runs of their own.
const SUSPECTS_MAX: usize = 3;

/// A report runs its case many times.
const REMEMBERED_MAX: usize = 64;

/// The last words of the failure `recovery`, if a control run has shown this.
const AFTER_RESTART: &str = "; the service works again only after a restart";

#[derive(Clone, Default)]
struct Verdict {
    tally: TestTally,
    incident: Option<Incident>,
    recovery: Recovery,
}

/// What the control runs say about a suite that has kept failing after the heal.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Recovery {
    #[default]
    Unchanged,
    Excused,
    NeedsRestart,
}

struct Judge {
    description: Arc<ScenarioDescription>,
    spec: Spec,
    /// Runs the trial by the rules of commit 2b1b3309, unless that has happened.
    try_released: Box<dyn Fn() + Send + Sync>,
    verdicts: Mutex<BTreeMap<u64, Verdict>>,
}

/// The judgement of one run.
struct Hearing<'a> {
    description: &'a ScenarioDescription,
    reruns: &'a Reruns<'a>,
    original: Original<'a>,
    first_fault: Time,
    /// The only incident that matters.
    awaited: Option<u64>,
    suspects: usize,
    verdict: Verdict,
}

/// Lets control runs judge each run of a scenario with a suite.
pub(crate) fn with_judge(
    scenario: Scenario,
    description: Arc<ScenarioDescription>,
    try_released: Box<dyn Fn() + Send + Sync>,
) -> Scenario {
    let judge = Judge { description, spec: scenario.spec().clone(), try_released, verdicts: Mutex::default() };
    judged_by(scenario, move |case, reruns, run| judge.run(case, reruns, run))
}

impl Judge {
    fn run(&self, case: &Case, reruns: &Reruns<'_>, run: &mut JudgedRun<'_>) -> Result<Outcome, CaseError> {
        if !Revision::of(case).judges_by_controls() {
            (self.try_released)();
            return run(&|_| {});
        }
        let awaited = AwaitedIncident::of_case(case).map(|it| it.key).filter(|it| may_be_of_suite(*it));
        let (logbook, known) = (Arc::<Logbook>::default(), self.verdicts().get(&content_hash(case)).cloned());
        let add_logbook = |context: &mut RunContext| context.insert(Arc::clone(&logbook));
        let judge = |outcome: &Outcome| self.judge(case, outcome, &logbook.lock(), awaited, reruns);
        let (mut outcome, verdict) = if awaited.is_some() {
            // The run must end at its incident, so the verdict comes first.
            let verdict = match known {
                Some(verdict) => verdict,
                None => judge(&reruns.run(case, &add_logbook)?),
            };
            let incident = verdict.incident.clone().map(Arc::new);
            (run(&|context| incident.iter().for_each(|it| context.insert(Arc::clone(it))))?, verdict)
        } else {
            let outcome = run(&add_logbook)?;
            // A run that its observer has cut short says nothing about its case.
            let is_whole =
                logbook.lock().healed_at.is_some() && (outcome.violation().is_none() || misses_recovery(&outcome));
            if !is_whole || reruns.ends_at_heal() {
                return Ok(outcome);
            }
            let verdict = known.unwrap_or_else(|| judge(&outcome));
            (outcome, verdict)
        };
        self.remember(case, &verdict);
        verdict.apply(&mut outcome, reruns.constant::<ErrorLog>().as_deref());
        Ok(outcome)
    }

    fn verdicts(&self) -> MutexGuard<'_, BTreeMap<u64, Verdict>> {
        self.verdicts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn remember(&self, case: &Case, verdict: &Verdict) {
        let mut verdicts = self.verdicts();
        if verdicts.len() == REMEMBERED_MAX {
            verdicts.clear();
        }
        verdicts.insert(content_hash(case), verdict.clone());
    }

    fn judge(&self, case: &Case, outcome: &Outcome, log: &Log, awaited: Option<u64>, reruns: &Reruns<'_>) -> Verdict {
        let Some(norm) = self.description.suite.as_ref().and_then(Suite::norm) else { return Verdict::default() };
        let case = &case.clone().with_learned(outcome);
        let mut hearing = Hearing {
            description: &self.description,
            reruns,
            original: Original { spec: &self.spec, case, log, norm: &norm },
            first_fault: first_fault(&self.spec, case, outcome),
            awaited,
            suspects: 0,
            verdict: Verdict::default(),
        };
        for at in (0..log.passes.len()).filter(|at| !log.passes[*at].is_final) {
            hearing.hear_pass(at);
        }
        if misses_recovery(outcome) && log.is_suite_missing {
            hearing.verdict.recovery = hearing.hear_recovery();
        }
        hearing.verdict
    }
}

fn misses_recovery(outcome: &Outcome) -> bool {
    outcome.violation().is_some_and(|it| property_of(&it.signature) == RECOVERY)
}

impl Verdict {
    fn apply(self, outcome: &mut Outcome, errors: Option<&ErrorLog>) {
        // A server that is not ready fails the run, whatever the suite did.
        let is_of_suite = misses_recovery(outcome) && errors.is_none_or(|log| log.lock().shortfall.is_none());
        match (&mut outcome.end, self.recovery) {
            (End::Failed(_), Recovery::Excused) if is_of_suite => outcome.end = End::Passed,
            (End::Failed(violation), Recovery::NeedsRestart) if is_of_suite => violation.explanation += AFTER_RESTART,
            _ => {}
        }
        if let Some(mut errors) = errors.map(ErrorLog::lock) {
            errors.tests = self.tally;
            if let Some(incident) = self.incident {
                errors.add(incident.error);
            }
        }
    }
}

impl<'a> Hearing<'a> {
    fn passes(&self) -> &'a [Pass] {
        &self.original.log.passes
    }

    fn norm(&self) -> &'a Norm {
        self.original.norm
    }

    /// Returns the passes of a control run. A case that its scenario refuses has none.
    fn run(&self, Experiment { case, control }: Experiment) -> Vec<Pass> {
        let logbook = Arc::<Logbook>::default();
        let add = |context: &mut RunContext| {
            context.insert(Arc::clone(&logbook));
            context.insert(Arc::new(control.clone()));
            context.insert(Arc::new(ScheduledRestarts(control.restarts.clone())));
        };
        _ = self.reruns.run(&case, &add);
        std::mem::take(&mut logbook.lock().passes)
    }

    /// Judges the tests of a pass that has begun before the heal.
    fn hear_pass(&mut self, at: usize) {
        let pass = &self.passes()[at];
        if let Some((broken, stuck)) = evidence::stuck_after(pass, self.norm()) {
            self.verdict.incident =
                self.charge(Charge::Stuck(broken, stuck.len()), at, stuck[0]).or(self.verdict.incident.take());
        }
        let mut mirrors = None;
        for (position, test) in pass.tests.iter().enumerate() {
            let is_under_faults = pass.began + test.time.end >= self.first_fault;
            let excuse = match test.result {
                TestResult::Skipped => continue,
                TestResult::Passed if !is_under_faults => continue,
                TestResult::Passed => None,
                TestResult::Failed(_) => match evidence::read(self.passes(), at, position, self.norm()) {
                    Err(Excuse::Leftovers) if !is_under_faults => continue,
                    _ if !is_under_faults => Some(Excuse::Flaky),
                    Err(excuse) => Some(excuse),
                    Ok(suspect) => self.examine(&suspect, &mut mirrors),
                },
            };
            self.verdict.tally.count(excuse);
            if excuse == Some(Excuse::Flaky) && !self.norm().is_flaky(test) {
                self.verdict.tally.note(flaky_note(test.name.as_deref()));
            }
        }
    }

    /// Returns the incident for a test, unless the run has one or waits for another.
    fn charge(&self, charge: Charge, at: usize, position: usize) -> Option<Incident> {
        let node = self.description.suite.as_ref()?.machine;
        let incident = Incident::new(charge, (at, position), &self.passes()[at], node, self.norm());
        (self.verdict.incident.is_none() && self.awaited.is_none_or(|key| key == incident.error.key))
            .then_some(incident)
    }

    /// Looks for an excuse in control runs. A test without one is the incident of the run.
    fn examine(&mut self, suspect: &Suspect, mirrors: &mut Option<Mirrors>) -> Option<Excuse> {
        let Some(incident) = self.charge(Charge::Hidden(*suspect), suspect.pass, suspect.test) else {
            return Some(Excuse::Unexamined);
        };
        let test = &self.passes()[suspect.pass].tests[suspect.test];
        if suspect.is_spoiled {
            let passes = Vec::from_iter(0..=suspect.pass);
            // The mirrors of an earlier test lack the requests that have broken since.
            let signs = self.norm().signs(&self.passes()[suspect.pass]);
            let broken = signs[..test.exchanges.start].iter().filter(|it| **it).count();
            if mirrors.as_ref().is_none_or(|it| it.broken != broken) {
                if !self.may_examine() {
                    return Some(Excuse::Unexamined);
                }
                *mirrors = Some(Mirrors { broken, ..self.mirror(&passes, suspect.test, &[test]) });
            }
            if mirrors
                .as_ref()
                .is_some_and(|it| !it.is_faithful || it.explains(test, self.passes(), suspect.pass, self.norm()))
            {
                return Some(Excuse::Leftovers);
            }
        }
        if !self.may_examine() {
            return Some(Excuse::Unexamined);
        }
        let fails_alike = |passes: Vec<Pass>| passes.get(suspect.pass).is_some_and(|pass| pass.fails_like(test));
        if self.original.outage(suspect).is_some_and(|outage| fails_alike(self.run(outage))) {
            return Some(Excuse::Told);
        }
        let forgetful = self.forgetful();
        let nodes = BTreeSet::from_iter(forgetful.keys().copied());
        if !nodes.is_empty() && !fails_alike(self.run(self.original.kept_data(&nodes, Some(suspect)))) {
            forgetful.into_values().for_each(|note| self.verdict.tally.note(note));
            return Some(Excuse::Loss);
        }
        if fails_alike(self.run(self.original.time(suspect))) {
            return Some(if self.original.has_moved_time(suspect) { Excuse::Time } else { Excuse::Flaky });
        }
        self.verdict.incident = Some(incident);
        None
    }

    fn may_examine(&mut self) -> bool {
        self.suspects += 1;
        self.suspects <= SUSPECTS_MAX
    }

    /// Judges a suite that has failed until the end of the run.
    fn hear_recovery(&mut self) -> Recovery {
        let (log, norm) = (self.original.log, self.norm());
        let finals = Vec::from_iter(log.final_passes().map(|(at, _)| at));
        let (Some(&first), Some(&last)) = (finals.first(), finals.last()) else { return Recovery::Unchanged };
        let (pass, mut failed) = (&log.passes[last], norm.regressions(&log.passes[last]));
        let forgetful = self.forgetful();
        let is_cured = |passes: Vec<Pass>, failed: &[&Test]| {
            let is_clean =
                |pass: &Pass| norm.regressions(pass).iter().all(|it| failed.iter().all(|test| test.name != it.name));
            let is_whole = |pass: &&Pass| pass.end.as_ref().is_some_and(|end| !end.is_killed) && !norm.is_hollow(pass);
            passes.iter().filter(|pass| pass.is_final).filter(is_whole).any(is_clean)
        };
        let nodes = BTreeSet::from_iter(forgetful.keys().copied());
        if !nodes.is_empty() && is_cured(self.run(self.original.kept_data(&nodes, None)), &failed) {
            forgetful.into_values().for_each(|note| self.verdict.tally.note(note));
            return self.excuse(Excuse::Loss);
        }
        let results = |test: &Test| norm.first_unusual(&pass.exchanges[test.exchanges.clone()]);
        let is_killed = pass.end.as_ref().is_some_and(|end| end.is_killed);
        if is_killed || norm.is_hollow(pass) || failed.iter().any(|test| results(test).is_some_and(|it| it.is_outage()))
        {
            return Recovery::Unchanged;
        }
        // The first pass after the heal can meet a stale connection. All later ones have the same start.
        let mirrored = Vec::from_iter((0..first).chain((first < last).then_some(first)).chain([last]));
        let mirrors = self.mirror(&mirrored, 0, &failed);
        failed.retain(|test| !mirrors.explains(test, &log.passes, last, norm));
        let Some(&test) = failed.first() else { return self.excuse(Excuse::Leftovers) };
        let restart_helps = is_cured(self.run(self.original.restart(self.description, &log.passes[first])), &failed);
        // A restart also clears the leftovers in a server's memory.
        if restart_helps && mirrors.is_faithful {
            return Recovery::NeedsRestart;
        }
        let has_error = |test: &&Test| results(test).is_some_and(|it| matches!(it.status, Status::Http(500..)));
        let has_leftovers = log.passes[..first].iter().any(|it| it.has_failed() || norm.signs(it).contains(&true));
        if !has_leftovers || (mirrors.is_faithful && failed.iter().any(has_error)) {
            return Recovery::Unchanged;
        }
        let position = pass.tests.iter().position(|it| std::ptr::eq(it, test)).expect("the test is of this pass");
        self.verdict.incident =
            self.charge(Charge::Unexplained { restart_helps }, last, position).or(self.verdict.incident.take());
        Recovery::Excused
    }

    fn excuse(&mut self, excuse: Excuse) -> Recovery {
        self.verdict.tally.count(Some(excuse));
        Recovery::Excused
    }

    /// Interrupts these passes without faults, first with the effect of each broken request, and then without it, until that `explains`
    /// the failed tests.
    fn mirror(&self, passes: &[usize], position: usize, failed: &[&Test]) -> Mirrors {
        let (originals, last) = (self.passes(), passes[passes.len() - 1]);
        let mut mirrors = Mirrors::default();
        for mishap in [Mishap::LostResponse, Mishap::LostRequest] {
            let experiment = self.original.leftovers(passes, position, mishap);
            let is_plain = experiment.control.scripts.values().flatten().all(|(_, it)| *it != mishap);
            let copies = self.run(experiment);
            let is_repeated = |(at, copy): (&usize, &Pass)| {
                let earlier = originals[*at].failed_tests().filter(|(it, _)| *at != last || *it < position);
                let earlier = earlier.filter(|(_, test)| !self.norm().is_flaky(test));
                let has_failed =
                    |test: &Test| copy.test_named(test.name.as_deref()).is_some_and(|it| it.error().is_some());
                originals[*at].is_final || earlier.into_iter().all(|(_, test)| has_failed(test))
            };
            mirrors.is_faithful |= copies.len() == passes.len() && passes.iter().zip(&copies).all(is_repeated);
            mirrors.passes.extend(copies.into_iter().nth(passes.len() - 1));
            if is_plain || failed.iter().all(|test| mirrors.explains(test, originals, last, self.norm())) {
                break;
            }
        }
        mirrors
    }

    /// Returns the stock databases whose settings let them lose data in a restart of this run, each with a line for the summary.
    fn forgetful(&self) -> BTreeMap<NodeId, String> {
        let mut found = BTreeMap::new();
        for (item, nodes) in self.original.log.strikes.iter().filter(|(item, _)| is_restart(item)) {
            let needed = if item.fault() == Some(Fault::Stop) { Durability::Kill } else { Durability::Crash };
            for &node in nodes {
                let Some(group) = self.description.layout.group_of(node).map(|it| &self.description.nodes[it]) else {
                    continue;
                };
                let Some(stock) = group.stock.filter(|stock| group.durability(stock) < needed) else { continue };
                let note = format!(
                    "tests failed because {} lost data in a restart, as its settings allow; with `{}` {} keeps its data",
                    group.name, stock.durable_settings, stock.name
                );
                found.insert(node, note);
            }
        }
        found
    }
}

/// The last passes of the control runs for leftovers.
#[derive(Default)]
struct Mirrors {
    passes: Vec<Pass>,
    /// Whether the same earlier tests have failed in one of these runs. A test that has given up by itself has no request to break.
    is_faithful: bool,
    /// The number of broken requests before the test for which they ran.
    broken: usize,
}

impl Mirrors {
    fn explains(&self, test: &Test, originals: &[Pass], at: usize, norm: &Norm) -> bool {
        self.passes.iter().any(|mirror| norm.repeats_failure(mirror, &originals[at], test))
    }
}
