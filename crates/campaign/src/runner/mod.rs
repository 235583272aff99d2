//! Runs many seeds of one scenario on several threads.
//!
//! The report does not depend on the number of threads. Outcomes are merged in the order of the seeds. After a failure
//! no new seed starts, lower seeds finish, and the report ends with the lowest failing seed. Only a limit of real time makes an
//! exception: a seed that exceeds it is abandoned, and enters no total.
//!
//! | module | holds |
//! |---|---|
//! | `fresh`, `proposed`, `dense`, `systematic` | one strategy each: the source of the case that runs at an index |
//! | `queue` | the order of the runs |
//! | `worker`, `witness` | the threads, and the check of the idle cores that help |
//! | `shard` | the parts of a campaign, and their merge |

mod dense;
mod fresh;
mod proposed;
mod queue;
mod shard;
mod systematic;
mod witness;
mod worker;

use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Condvar, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use sim::sweep::{PointLog, is_variant};
use sim::{Case, Expansion, RunOptions, Seed};

use self::queue::Queue;
pub use self::shard::Shard;
use self::worker::Worker;
use crate::environment::cores::Cores;
use crate::environment::wall::Stopwatch;
use crate::environment::{Base, Watchdog};
use crate::health_check::HealthCheck;
use crate::points::SweptPoint;
use crate::report::incidents::Incidents;
use crate::report::{Failed, Report, Run};
use crate::run::boots::{self, Boots};
use crate::run::{Failure, RunError, Runs};
use crate::scenario::Scenario;
use crate::search::{Scope, Start, Survey};
use crate::stored::StoredCase;

/// The settings of a campaign for one scenario.
#[derive(Clone, Debug)]
pub struct Campaign {
    /// The source of the seeds.
    pub base: Base,
    /// The number of seeds over all shards. `None` means no limit.
    pub seeds: Option<u64>,
    /// The campaign ends with the first seed that reaches this number of events in its shard. Unlike `time`, this limit ends it at
    /// the same seed on every machine. `None` means no limit.
    pub events: Option<u64>,
    /// The time after which no further seed starts. The first one always does.
    pub time: Option<Duration>,
    /// The number of threads.
    pub jobs: NonZeroUsize,
    /// The part of the seeds to run here.
    pub shard: Shard,
    /// Whether the campaign continues after a failure.
    pub keep_going: bool,
    /// Changes to the expansion of every seed, such as excluded fault kinds.
    pub expansion: Expansion,
    /// Whether the sweep of a suite has only its faults and races at writes, and then ends.
    pub is_quick: bool,
    /// Whether faults ignore the survival budget.
    pub unbounded: bool,
    /// The signatures of ignored properties, in addition to those of the scenario.
    pub ignored_properties: BTreeSet<String>,
    /// Accepted findings of health checks, in addition to those accepted by the scenario.
    pub allow: Vec<HealthCheck>,
}

/// How the caller of a campaign ends it, and what it hears meanwhile. All functions can run on any thread.
#[derive(Clone, Copy)]
pub(crate) struct Control<'a> {
    pub(crate) watchdog: &'a Watchdog,
    pub(crate) stop: &'a AtomicBool,
    /// Ends the campaign with the first seed after which it holds.
    pub(crate) is_enough: &'a (dyn Fn(&Report) -> bool + Sync),
    /// Whether no further seed starts at this time of the campaign. Those in flight still count.
    pub(crate) ends_early: &'a (dyn Fn(&Report, Duration) -> bool + Sync),
    /// These run in place of the seeds.
    pub(crate) variants: Option<Variants<'a>>,
    /// Whether variants strike the points of the seeds.
    pub(crate) sweeps: bool,
    /// The stored case to whose fault that sweep is confined.
    pub(crate) focus: Option<&'a StoredCase>,
    /// The points of the last campaign.
    pub(crate) swept_before: &'a [SweptPoint],
    /// A campaign with one job also uses the idle ones.
    pub(crate) cores: Option<&'a Cores>,
    /// Returns the real time for a seed that begins at this time of the campaign.
    pub(crate) seed_time: &'a (dyn Fn(Duration) -> Duration + Sync),
    /// Gets the report after each run.
    pub(crate) progress: &'a (dyn Fn(&Report) + Sync),
    /// Gets each failure that the scenario does not accept, before the report does, and without a wait for lower seeds.
    pub(crate) on_failure: &'a (dyn Fn(&Failure) + Sync),
    /// Gets the incidents of each run that does not end the campaign, and the real time for a further run.
    pub(crate) on_incidents: &'a (dyn Fn(&Incidents, Duration) + Sync),
    pub(crate) on_abandoned: &'a (dyn Fn(Seed, &str) + Sync),
}

/// The cases of a further campaign, which follows the seeds of a state machine.
#[derive(Clone, Copy)]
pub(crate) struct Variants<'a> {
    /// Returns the case at an index.
    case: &'a (dyn Fn(u64) -> Case + Sync),
    /// Their name in a message, such as "its dense variant".
    name: &'static str,
}

impl<'a> Control<'a> {
    pub(crate) fn new(watchdog: &'a Watchdog, stop: &'a AtomicBool) -> Control<'a> {
        Control {
            watchdog,
            stop,
            is_enough: &|_| false,
            ends_early: &|_, _| false,
            variants: None,
            sweeps: false,
            focus: None,
            swept_before: &[],
            cores: None,
            seed_time: &|_| Duration::MAX,
            progress: &|_| {},
            on_failure: &|_| {},
            on_incidents: &|_, _| {},
            on_abandoned: &|_, _| {},
        }
    }
}

impl Campaign {
    /// Creates a campaign on one thread that ends with the first failure.
    pub fn new(base: Base, seeds: u64) -> Campaign {
        Campaign {
            base,
            seeds: Some(seeds),
            events: None,
            time: None,
            jobs: NonZeroUsize::MIN,
            shard: Shard::WHOLE,
            keep_going: false,
            expansion: Expansion::default(),
            is_quick: false,
            unbounded: false,
            ignored_properties: BTreeSet::new(),
            allow: Vec::new(),
        }
    }

    /// Runs seeds until the number of seeds or events, the time or `stop` ends the campaign, or a seed fails. Calls `progress`
    /// with the report after each run.
    ///
    /// If the engine panics or rejects the case of a seed, the report ends there and contains the error.
    pub fn run(
        &self,
        scenario: &Scenario,
        watchdog: &Watchdog,
        stop: &AtomicBool,
        progress: &(dyn Fn(&Report) + Sync),
    ) -> Report {
        self.run_with(scenario, Control { progress, ..Control::new(watchdog, stop) })
    }

    /// Runs like [`run`](Self::run).
    pub(crate) fn run_with(&self, scenario: &Scenario, control: Control<'_>) -> Report {
        let Control { watchdog, is_enough, .. } = control;
        let ends = |report: &Report| self.events.is_some_and(|events| report.events >= events) || is_enough(report);
        let Shard { first, of } = self.shard;
        let scope = control.focus.map_or(if self.is_quick { Scope::Quick } else { Scope::Whole }, Scope::FaultOf);
        let start = Start {
            spec: scenario.spec(),
            expansion: &self.expansion,
            shard: (first, of),
            previous: control.swept_before,
            scope,
        };
        let mut planner = control.sweeps.then(|| scenario.search().begin(start)).flatten();
        let baselines = planner.as_mut().map(|planner| self.baselines(scenario, &mut **planner)).unwrap_or_default();
        let (sweeps, ended) = (planner.is_some(), Condvar::new());
        let queue = Mutex::new(Queue::new(self, planner, baselines, &ends, self.empty_report(scenario)));
        let runs = Runs::new(scenario, watchdog);
        let started = Stopwatch::start();
        let boots = Boots::new(sweeps, scenario.baseline_memo.clone());
        let witness = OnceLock::new();
        Worker {
            campaign: self,
            runs,
            boots: &boots,
            control,
            started: &started,
            sweeps,
            queue: &queue,
            ended: &ended,
        }
        .run_all(&witness);
        let mut report = queue.into_inner().unwrap_or_else(PoisonError::into_inner).into_report();
        drop(boots);
        if let Some(witness) = witness.get() {
            let again = |index, learned: &_| match control.variants {
                Some(variants) => self.run_variant(runs, variants, index),
                None => self.run_fresh(runs, index, learned, None),
            };
            let repeats = |Failed { failure, index, .. }: &Failed| {
                let again = match &failure.stored.case {
                    case if is_variant(case) => self.run_case(runs, case.clone(), *index, None),
                    case => again(*index, &case.learned),
                };
                again.is_ok_and(|run| run.failure.is_some_and(|it| it.digest == failure.digest))
            };
            let unrepeated =
                report.failures.iter().find(|failed| !repeats(failed)).map(|it| self.seed(scenario, it.index));
            let unrepeated = unrepeated.or(report.error.as_ref().map(|error| error.seed));
            if unrepeated.is_some() || !witness.repeats(again) {
                let mut alone = self.run_with(scenario, Control { cores: None, ..control });
                alone.unrepeated = unrepeated;
                return alone;
            }
        }
        report.wall_time = started.elapsed();
        report
    }

    fn empty_report(&self, scenario: &Scenario) -> Report {
        let mut report = Report::new(scenario, &self.expansion, &self.allow);
        report.ignored_properties = &scenario.spec().ignored_properties | &self.ignored_properties;
        report
    }

    pub(crate) fn seed(&self, scenario: &Scenario, index: u64) -> Seed {
        scenario.search().seed(index, boots::seed(self.base, scenario.spec(), index))
    }

    /// Returns the case with the options of this campaign.
    pub(crate) fn with_options(&self, mut case: Case) -> Case {
        (case.unbounded, case.ignored_properties) = (self.unbounded, self.ignored_properties.clone());
        case
    }

    fn run_variant(&self, runs: Runs<'_>, variants: Variants<'_>, index: u64) -> Result<Run, RunError> {
        self.run_case(runs, self.with_options((variants.case)(index)), index, None)
    }

    /// Runs a further campaign after the seeds. `done` words its progress for a number of runs.
    fn run_variants(
        &self,
        scenario: &Scenario,
        variants: Variants<'_>,
        of_seeds: &Report,
        done: &(dyn Fn(u64) -> String + Sync),
        control: Control<'_>,
    ) -> Report {
        let text = |count| format!("{}: {} seeds, {}", scenario.name(), of_seeds.seeds, done(count));
        let phase = control.watchdog.progress().main_phase(text(0));
        let of_variants = Control {
            variants: Some(variants),
            is_enough: &|_| false,
            progress: &|report| phase.update(|| text(report.seeds)),
            seed_time: &|elapsed| (control.seed_time)(of_seeds.wall_time + elapsed),
            ..control
        };
        self.run_with(scenario, of_variants)
    }

    /// Runs a case that comes from the seed at an index. With a log, the run has a survey for the search.
    pub(crate) fn run_case(
        &self,
        runs: Runs<'_>,
        case: Case,
        index: u64,
        log: Option<Arc<PointLog>>,
    ) -> Result<Run, RunError> {
        let (outcome, errors) = match &log {
            Some(log) => runs.run_logging_points(&case, log)?,
            None => runs.run_with_errors(&case, RunOptions::default())?,
        };
        let (seed, kinds) = (self.seed(runs.scenario, index), case.fault_kinds());
        let incidents = Incidents::of_run(runs.scenario, &case, &outcome, &errors);
        let stored = case.into();
        let failure = Failure::of(runs.scenario, &stored, &outcome).map(|it| it.with_exit(&errors));
        let further =
            errors.failed_parts.iter().flat_map(|it| Failure::further(runs.scenario, &stored, &outcome, it)).collect();
        let verdicts = errors.verdicts.annex;
        let survey = log.map(|points| Survey {
            case: stored.case,
            points,
            recording: errors.recording,
            verdicts: verdicts.clone(),
        });
        Ok(Run {
            index,
            seed,
            is_fresh: false,
            kinds,
            outcome,
            failure,
            further,
            incidents,
            verdicts,
            survey,
            proposal: None,
        })
    }
}
