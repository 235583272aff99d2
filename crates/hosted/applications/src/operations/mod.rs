//! Finds repeated, lost and half-done writes, hangs and leaks, without a written check.
//!
//! A variant with one fault at a request to a dependency only *suspects*, from its own traffic. The sweep then repeats one variant for each
//! suspicion with an examination in its mode, and the data at the end of further runs of that case decide. So the verdict depends on the case alone.
//!
//! | module | holds |
//! |---|---|
//! | here | makes each run, and adds the verdict to its errors |
//! | `disturbed` | a run with its only fault, and what that run alone tells |
//! | `examination` | chooses the judge for a suspicion |
//! | `verdict` | the verdict on an operation, from its data |
//! | `comparison` | how these data differ from those of a reference run |
//! | `trials`, `reads` | the runs that end with the data, and the requests that may repair them |
//! | `retry`, `background` | the verdict on a retry without an operation |
//! | `leaks`, `resource` | the verdict on what a service holds after many faults |
//! | `experiments` | makes the further runs |
//! | `snapshot`, `traffic` | the data of stores, and those that only the traffic shows |
//! | `response` | tells the usual response from an error |
//! | `incident`, `writes` | the key and the sentence of a finding, and the write that they name |
//! | `side_by_side`, `rows` | the operation without the fault and with it, and the rows that differ |
//! | `operation` | the fault, and the operation that it has disturbed |
//! | `races` | the same judge for two requests that overlap, without any fault |

mod background;
mod comparison;
mod disturbed;
mod examination;
mod experiments;
mod incident;
mod leaks;
mod operation;
mod races;
mod reads;
mod resource;
mod response;
mod retry;
mod rows;
mod side_by_side;
mod snapshot;
#[cfg(test)]
mod tests;
mod traffic;
mod trials;
mod verdict;
mod writes;

use std::sync::Arc;

use campaign::{IncidentKind, JudgedRun, Reruns, Scenario, ServerError, judged_by};
use fault_sweep::Examination;
use fault_sweep::tally::{OperationNews, Reaction, RouteEntry, RunVerdicts, TestTally};
use programs::host::context::HostContext;
use programs::host::transcript::Transcript;
use sim::{Case, CaseError, Outcome, Spec};

use self::disturbed::{DisturbedRun, only_fault};
use self::experiments::{Experiments, Memory};
use self::incident::Verdict;
use self::races::RaceJudge;
use crate::Application;
use crate::control::{CaseCache, ControlRun, transcribe};

/// The variants that wait for their examinations.
const VARIANTS_MAX: usize = 64;

/// The verdicts that are kept. The report of a finding comes after all other examinations, and runs its case several times.
const VERDICTS_MAX: usize = 4_096;

struct OperationJudge {
    application: Arc<Application>,
    spec: Spec,
    memory: Memory,
    /// The last variants. Their examinations follow in the next batch of the sweep.
    variants: CaseCache<Variant>,
    incidents: CaseCache<Option<ServerError>>,
}

/// The outcome of a case with one fault, and its run if that fault has struck a dependency.
type Variant = (Outcome, Option<Arc<DisturbedRun>>);

/// Lets control runs judge each operation that the sweep disturbs, and each pair that it overlaps.
pub fn with_judge(scenario: Scenario, application: Arc<Application>) -> Scenario {
    let (memory, variants, incidents) = (Memory::default(), CaseCache::new(VARIANTS_MAX), CaseCache::new(VERDICTS_MAX));
    let races = RaceJudge::new(Arc::clone(&application), scenario.spec().clone(), Arc::clone(&memory.chunks));
    let judge = OperationJudge { application, spec: scenario.spec().clone(), memory, variants, incidents };
    judged_by(scenario, move |case, reruns, run| match races.is_concerned(case, reruns) {
        true => races.run(case, reruns, run),
        false => judge.run(case, reruns, run),
    })
}

/// What the caller of a run wants from the [`OperationJudge`].
enum Question {
    /// The case has no single fault, or nobody reads a verdict on it.
    Nothing,
    /// The sweep asks what its fault has disturbed, and whether that deserves an examination.
    Glance,
    /// Further runs must decide what the fault has done.
    Examine(Examination),
    /// The case is that of the finding with this key, and its run must end there.
    Show(Examination, u64),
}

impl OperationJudge {
    fn question(&self, case: &Case, reruns: &Reruns<'_>) -> Question {
        let question = match (Examination::of(case), case.learned.incident) {
            (Some(examination), Some(key)) => Question::Show(examination, key),
            (Some(examination), None) => Question::Examine(examination),
            (None, _) if reruns.is_for_search() => Question::Glance,
            (None, _) => Question::Nothing,
        };
        if only_fault(&self.spec, case).is_some() { question } else { Question::Nothing }
    }

    fn run(&self, case: &Case, reruns: &Reruns<'_>, run: &mut JudgedRun<'_>) -> Result<Outcome, CaseError> {
        let errors = |outcome: &Outcome| {
            reruns.request().errors.as_deref().filter(|_| outcome.violation().is_none() && !reruns.ends_at_heal())
        };
        match self.question(case, reruns) {
            Question::Nothing => run(&|_| {}),
            Question::Glance => {
                let (outcome, run) = self.disturbed(case, transcribe(run)?);
                if let Some((errors, run)) = errors(&outcome).zip(run) {
                    run.news(&self.application).report(&mut errors.lock());
                    self.variants.insert(case, (outcome.clone(), Some(run)), reruns.memo());
                }
                Ok(outcome)
            }
            Question::Examine(examination) => {
                // The sweep has just run the variant, and needs no trace of it.
                let (outcome, run) = match reruns.is_for_search() {
                    true => self.variant(case, reruns)?,
                    false => self.disturbed(case, transcribe(run)?),
                };
                if let Some((errors, run)) = errors(&outcome).zip(run) {
                    let (reaction, incident) = self.examine(&run, examination, reruns);
                    self.incidents.insert(&without_learned(case), incident.clone(), reruns.memo());
                    let mut errors = errors.lock();
                    // The variant itself has counted its tests.
                    RunVerdicts::of(&mut errors).tests = TestTally::default();
                    self.news(&run, examination, reaction).report(&mut errors);
                    incident.into_iter().for_each(|incident| errors.add(incident));
                }
                Ok(outcome)
            }
            Question::Show(examination, awaited) => {
                let mut incident = self.incident(case, examination, reruns)?.filter(|it| it.key.matches(awaited));
                // An acceptance is compared with the key that its case has stored.
                incident.iter_mut().filter(|it| it.key.aliases.contains(&awaited)).for_each(|it| it.key.id = awaited);
                let incident = incident.map(Arc::new);
                run(&|context| HostContext::edit(&mut context.shared).incident.clone_from(&incident))
            }
        }
    }

    fn disturbed(&self, case: &Case, (outcome, transcript): (Outcome, Transcript)) -> Variant {
        let run = DisturbedRun::new(&self.spec, case, &outcome, transcript);
        (outcome, run.map(Arc::new))
    }

    /// Returns the variant that a case examines.
    fn variant(&self, case: &Case, reruns: &Reruns<'_>) -> Result<Variant, CaseError> {
        let mut case = case.clone();
        Examination::remove_from(&mut case);
        case.learned.incident = None;
        if let Some(known) = self.variants.get(&case) {
            return Ok(known);
        }
        Ok(self.disturbed(&case, reruns.share(true, |reruns| ControlRun::new(&case).transcribe(reruns))?))
    }

    fn examine(
        &self,
        run: &DisturbedRun,
        examination: Examination,
        reruns: &Reruns<'_>,
    ) -> (Reaction, Option<ServerError>) {
        let experiments = Experiments { spec: &self.spec, run, reruns, memory: &self.memory };
        match examination::examine(experiments, examination, &self.application) {
            Verdict::Found(it) => (Reaction::Finding(it.incident.expect("a finding is an incident")), Some(*it)),
            Verdict::Cleared(reaction) => (reaction, None),
        }
    }

    fn incident(
        &self,
        case: &Case,
        examination: Examination,
        reruns: &Reruns<'_>,
    ) -> Result<Option<ServerError>, CaseError> {
        let find = |reruns: &Reruns<'_>| {
            Ok(self.variant(case, reruns)?.1.and_then(|run| self.examine(&run, examination, reruns).1))
        };
        self.incidents.get_or_find(&without_learned(case), reruns, || reruns.share(false, find))
    }

    fn news(&self, run: &DisturbedRun, examination: Examination, reaction: Reaction) -> OperationNews {
        // A test that reads the write would only show the same bug again.
        let is_write_judged = reaction == Reaction::Finding(IncidentKind::RepeatedWrite);
        let mut news = OperationNews { is_write_judged, ..OperationNews::default() };
        let entry = match (examination, reaction, run.glance(&self.application)) {
            (Examination::Leak, Reaction::Finding(_), _) => Some(RouteEntry::Seen(reaction)),
            (Examination::Operation, _, RouteEntry::Suspected(key)) => Some(RouteEntry::Examined(key, reaction)),
            _ => None,
        };
        run.route(&self.application).zip(entry).into_iter().for_each(|(route, entry)| news.routes.add(route, entry));
        news
    }
}

/// A finding fails its run, so its case runs again with what it has learned. That needs no second examination.
fn without_learned(case: &Case) -> Case {
    let mut case = case.clone();
    case.learned = sim::Learned::default();
    case
}
