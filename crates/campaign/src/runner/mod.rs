//! Runs many seeds of one scenario on several threads.
//!
//! The report does not depend on the number of threads. Outcomes are merged in the order of the seeds. After a failure
//! no new seed starts, lower seeds finish, and the report ends with the lowest failing seed. Only a limit of real time makes an
//! exception: a seed that exceeds it is abandoned, and enters no total.
//!
//! A guided campaign runs in generations. The cases of a generation follow from the archive as it was at its beginning.

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;
use std::{fmt, iter, thread};

use sim::{Case, Digest, Evaluated, Expansion, RunOptions, Seed};

use crate::environment::cores::Cores;
use crate::environment::progress::INTERRUPTED;
use crate::environment::threads::spawn_in;
use crate::environment::wall::Stopwatch;
use crate::environment::{Abandoned, Base, Watchdog, unless_interrupted, within};
use crate::report::{Failed, HarnessError, Report, Run, Sample, ShardReport, Undecided};
use crate::run::archive::{Archive, Explored, GENERATION};
use crate::run::boots::{self, Boots};
use crate::run::{Failure, RunError, Runs};
use crate::scenario::{HealthCheck, Scenario};
use crate::sorting::sort_by_key;

/// The idle cores that a campaign takes after one seed. A thread without a seed returns its core at once, so this also ends the loop.
const HELPERS_PER_SEED: usize = 4;

/// A position that no seed has.
const NO_FAILURE: u64 = u64::MAX;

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
    /// Whether the campaign goes on from runs that reached new features. Only some runs have fresh seeds then.
    pub guided: bool,
    /// The number of threads.
    pub jobs: NonZeroUsize,
    /// The part of the seeds to run here.
    pub shard: Shard,
    /// Whether the campaign continues after a failure.
    pub keep_going: bool,
    /// Changes to the expansion of every seed, such as excluded fault kinds.
    pub expansion: Expansion,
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
    /// A campaign with one job also uses the idle ones.
    pub(crate) cores: Option<&'a Cores>,
    /// Returns the real time for a seed that begins at this time of the campaign.
    pub(crate) seed_time: &'a (dyn Fn(Duration) -> Duration + Sync),
    /// Gets the report after each run.
    pub(crate) progress: &'a (dyn Fn(&Report) + Sync),
    /// Gets each failure that the scenario does not accept, before the report does, and without a wait for lower seeds.
    pub(crate) on_failure: &'a (dyn Fn(&Failure) + Sync),
    pub(crate) on_abandoned: &'a (dyn Fn(Seed, &str) + Sync),
}

impl<'a> Control<'a> {
    pub(crate) fn new(watchdog: &'a Watchdog, stop: &'a AtomicBool) -> Control<'a> {
        Control {
            watchdog,
            stop,
            is_enough: &|_| false,
            cores: None,
            seed_time: &|_| Duration::MAX,
            progress: &|_| {},
            on_failure: &|_| {},
            on_abandoned: &|_, _| {},
        }
    }
}

/// One of several equal parts of the seeds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Shard {
    first: u64,
    of: u64,
}

impl Shard {
    /// All seeds.
    pub const WHOLE: Shard = Shard { first: 0, of: 1 };

    /// Returns part `number` of `of`, counted from 1, or `None` if there is no such part.
    pub fn new(number: u64, of: u64) -> Option<Shard> {
        (1..=of).contains(&number).then(|| Shard { first: number - 1, of })
    }

    /// Returns the number of this part, counted from 1.
    pub fn number(self) -> u64 {
        self.first + 1
    }

    /// Returns the number of all parts.
    pub fn count(self) -> u64 {
        self.of
    }

    /// Returns how many of the seeds of a campaign belong to this part.
    pub fn share(self, seeds: u64) -> u64 {
        seeds.saturating_sub(self.first).div_ceil(self.of)
    }
}

/// For example `2/4`, counted from 1.
impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.number(), self.of)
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
            guided: false,
            jobs: NonZeroUsize::MIN,
            shard: Shard::WHOLE,
            keep_going: false,
            expansion: Expansion::default(),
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
        let mut shared = Mutex::new(Shared {
            next: 0,
            end: if self.guided { GENERATION } else { u64::MAX },
            explored: Vec::new(),
            folded: 0,
            failed_at: Arc::new(AtomicU64::new(NO_FAILURE)),
            waiting: BTreeMap::new(),
            is_enough: &ends,
            report: self.empty_report(scenario),
        });
        let runs = Runs { scenario, watchdog };
        let started = Stopwatch::start();
        let (mut archive, boots, witness) = (Archive::default(), Boots::default(), OnceLock::new());
        loop {
            Worker {
                campaign: self,
                runs,
                archive: &archive,
                boots: &boots,
                control,
                started: &started,
                shared: &shared,
            }
            .run_generation(&witness);
            let shared = shared.get_mut().unwrap_or_else(PoisonError::into_inner);
            // The generation is incomplete, so a limit or a failure has ended the campaign.
            if shared.next < shared.end {
                break;
            }
            shared.explored.drain(..).for_each(|run| archive.add(run));
            shared.end += GENERATION;
        }
        let shared = shared.into_inner().unwrap_or_else(PoisonError::into_inner);
        let mut report = shared.report;
        drop(boots);
        // A checker may read a thread-local of its test, or share a static with another run.
        if let Some(witness) = witness.get() {
            let again = |index, learned: &[_]| self.run_seed(runs, &archive, index, learned);
            let repeats = |failed: &Failed| {
                again(failed.index, &failed.failure.learned_knobs())
                    .is_ok_and(|run| run.failure.is_some_and(|it| it.digest == failed.failure.digest))
            };
            let unrepeated =
                report.failures.iter().find(|failed| !repeats(failed)).map(|it| self.seed(scenario, it.index));
            let unrepeated = unrepeated.or(report.error.as_ref().map(|error| error.seed));
            let Witness { index, learned, seen } = witness;
            if unrepeated.is_some() || *seen != Witness::of(*index, &again(*index, learned)).seen {
                let mut alone = self.run_with(scenario, Control { cores: None, ..control });
                alone.unrepeated = unrepeated;
                return alone;
            }
        }
        report.wall_time = started.elapsed();
        report
    }

    /// Returns the report of a campaign with [`keep_going`](Self::keep_going) from the parts of its shards, in any order. Its wall time
    /// is their sum. Give each shard at most once.
    ///
    /// This repeats a few runs of each shard. The report lists those that differ as [`divergences`](Report::divergences).
    pub fn merge(&self, scenario: &Scenario, watchdog: &Watchdog, parts: &[&ShardReport]) -> Report {
        let mut report = self.empty_report(scenario);
        parts.iter().for_each(|part| report.add_totals(part));
        report.missing_seeds = self.seeds.map_or(0, |seeds| seeds.saturating_sub(report.seeds));
        let mut samples: Vec<&Sample> = parts.iter().flat_map(|part| &part.samples).collect();
        sort_by_key(&mut samples, |sample| sample.index);
        let text = |done| format!("{}: repeating {done} of {} seeds of the shards", scenario.name(), samples.len());
        let phase = watchdog.progress().phase(text(0));
        for (done, sample @ Sample { index, digest, failure, learned }) in samples.iter().copied().enumerate() {
            phase.update(|| text(done));
            // After a signal, the remaining time belongs to the failures.
            if failure.is_none() && INTERRUPTED.load(Ordering::Relaxed) {
                continue;
            }
            let again = || self.run_seed(Runs { scenario, watchdog }, &Archive::default(), *index, learned);
            let Some(again) = unless_interrupted(again) else {
                if let Some((signature, _)) = failure {
                    let (name, seed) = (scenario.name(), self.seed(scenario, *index));
                    watchdog.progress().print(&format!(
                        "{name}  seed {seed}: showed {signature} in its shard, and the interrupted merge lacks it"
                    ));
                }
                continue;
            };
            let again = again.ok().filter(|again| again.outcome.digest.as_u64() == digest.0).map(|again| again.failure);
            match (failure, again) {
                (None, Some(None)) => {}
                (Some((_, hits)), Some(Some(failure))) => report.take_failure(failure, *index, *hits),
                _ => {
                    // The pipeline looks for the place at which its runs part.
                    report.first_passed.extend(failure.is_none().then(|| sample.clone()));
                    let ended =
                        failure.as_ref().map_or("passed".into(), |(signature, _)| format!("showed {signature}"));
                    report.divergences.push(format!(
                        "seed {} {ended} in its shard, and runs differently here",
                        self.seed(scenario, *index)
                    ));
                }
            }
        }
        report
    }

    fn empty_report(&self, scenario: &Scenario) -> Report {
        let mut report = Report::new(scenario, &self.expansion, &self.allow);
        report.ignored_properties = &scenario.spec().ignored_properties | &self.ignored_properties;
        report
    }

    pub(crate) fn seed(&self, scenario: &Scenario, index: u64) -> Seed {
        boots::seed(self.base, scenario.spec(), index)
    }

    /// Returns the case with the options of this campaign.
    pub(crate) fn with_options(&self, case: Case) -> Case {
        Case { unbounded: self.unbounded, ignored_properties: self.ignored_properties.clone(), ..case }
    }

    /// `learned` has the knobs from an earlier run of this seed.
    fn run_seed(
        &self,
        runs: Runs<'_>,
        archive: &Archive,
        index: u64,
        learned: &[(String, u64)],
    ) -> Result<Run, RunError> {
        let (spec, seed) = (runs.scenario.spec(), self.seed(runs.scenario, index));
        let variant = archive.variant(spec, &self.expansion, seed);
        let is_fresh = variant.is_none();
        let mut case = self.with_options(variant.unwrap_or_else(|| spec.expand(seed, &self.expansion)));
        case.knobs.extend(learned.iter().cloned());
        let outcome = runs.run_with(&case, RunOptions { features: self.guided, ..RunOptions::default() })?;
        let kinds = case.fault_kinds();
        let stored = case.into();
        let failure = Failure::of(runs.scenario, &stored, &outcome);
        // Most variants of a failed run would show the same failure.
        let explored =
            (self.guided && failure.is_none()).then(|| Explored::new(stored.case.with_learned(&outcome), &outcome));
        Ok(Run { index, seed, is_fresh, kinds, outcome, failure, explored })
    }
}

/// The state shared by the workers. Positions count the seeds of this shard from 0.
struct Shared<'a> {
    next: u64,
    /// The end of the current generation.
    end: u64,
    /// The merged runs of a guided campaign in this generation.
    explored: Vec<Explored>,
    /// The next position to merge into the report.
    folded: u64,
    /// The lowest failed position, if a failure ends the campaign. The watchdog abandons the runs of higher ones.
    failed_at: Arc<AtomicU64>,
    /// Finished positions, waiting for a lower one.
    waiting: BTreeMap<u64, Result<Run, NoRun>>,
    /// Whether the merged runs end the campaign. Later runs do not count, even if they are finished.
    is_enough: &'a (dyn Fn(&Report) -> bool + Sync),
    report: Report,
}

/// The reason why a seed has no run.
enum NoRun {
    Error(HarnessError),
    /// It took too long.
    Abandoned(Undecided),
    /// A signal or the failure of a lower seed has ended the campaign.
    Cancelled,
}

/// What a run on an idle core has tested. The thread of the test must see the same.
struct Witness {
    index: u64,
    learned: Vec<(String, u64)>,
    seen: Option<(Digest, Vec<Evaluated>)>,
}

impl Witness {
    fn of(index: u64, run: &Result<Run, RunError>) -> Witness {
        let learned = run.iter().flat_map(|run| run.outcome.learned_knobs()).collect();
        Witness {
            index,
            learned,
            seen: run.as_ref().ok().map(|run| (run.outcome.digest, run.outcome.properties.clone())),
        }
    }
}

struct Worker<'a, 'b> {
    campaign: &'a Campaign,
    runs: Runs<'a>,
    archive: &'a Archive,
    boots: &'a Boots,
    control: Control<'a>,
    started: &'a Stopwatch,
    shared: &'a Mutex<Shared<'b>>,
}

impl<'b> Worker<'_, 'b> {
    /// Runs the current generation on all threads. The first run on an idle core leaves a witness.
    fn run_generation(&self, witness: &OnceLock<Witness>) {
        thread::scope(|scope| match self.campaign.jobs.get() {
            // Test runners capture output by thread, so a single job stays on the caller's thread.
            1 => {
                while self.run_next(None) {
                    let idle = || self.control.cores?.take_idle(self.started.elapsed());
                    for core in iter::from_fn(idle).take(HELPERS_PER_SEED) {
                        spawn_in(scope, move || while !core.is_wanted() && self.run_next(Some(witness)) {});
                    }
                }
            }
            jobs => (0..jobs).for_each(|_| _ = spawn_in(scope, || while self.run_next(None) {})),
        });
    }

    /// Returns false if the campaign is over.
    fn run_next(&self, witness: Option<&OnceLock<Witness>>) -> bool {
        let Some((position, index, failed_at)) = self.next() else { return false };
        let (scenario, time) = (self.runs.scenario, (self.control.seed_time)(self.started.elapsed()));
        let is_needless = move || position > failed_at.load(Ordering::Relaxed);
        let run = || self.campaign.run_seed(self.runs, self.archive, index, &[]);
        let run = || if scenario.spec().has_boot_seeds() { self.boots.memo(index).run(run) } else { run() };
        let is_cancelled = is_needless.clone();
        let run = within(move |age| age >= time || is_cancelled(), run);
        if let (Some(witness), Ok(run)) = (witness, &run) {
            witness.get_or_init(|| Witness::of(index, run));
        }
        let seed = || self.campaign.seed(scenario, index);
        let run = match run {
            _ if is_needless() => Err(NoRun::Cancelled),
            Ok(Ok(run)) => {
                run.failure.iter().filter(|failure| failure.accepted().is_none()).for_each(self.control.on_failure);
                Ok(run)
            }
            Ok(Err(error)) => {
                let (scenario, seed, reason) = (scenario.name().to_owned(), seed(), error.to_string());
                Err(NoRun::Error(HarnessError { scenario, seed, reason }))
            }
            Err(Abandoned { is_interrupted, reason }) => {
                (self.control.on_abandoned)(seed(), &reason);
                let undecided = Undecided { runs: 1, seed: seed(), index, reason };
                Err(if is_interrupted { NoRun::Cancelled } else { NoRun::Abandoned(undecided) })
            }
        };
        self.finish(position, run);
        true
    }

    fn shared(&self) -> MutexGuard<'_, Shared<'b>> {
        self.shared.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the next position, the index of its seed and the lowest failed position, or `None` if the campaign is over.
    fn next(&self) -> Option<(u64, u64, Arc<AtomicU64>)> {
        let mut shared = self.shared();
        // A scenario without any seed would pass.
        let out_of_time = shared.next > 0 && self.campaign.time.is_some_and(|time| self.started.elapsed() >= time);
        let is_over = shared.failed_at.load(Ordering::Relaxed) != NO_FAILURE || (shared.is_enough)(&shared.report);
        if out_of_time || self.control.stop.load(Ordering::Relaxed) || is_over {
            return None;
        }
        let Shard { first, of } = self.campaign.shard;
        let position = shared.next;
        let index = first + position * of;
        if position >= shared.end || self.campaign.seeds.is_some_and(|seeds| index >= seeds) {
            return None;
        }
        shared.next += 1;
        Some((position, index, Arc::clone(&shared.failed_at)))
    }

    fn finish(&self, position: u64, run: Result<Run, NoRun>) {
        let mut shared = self.shared();
        let ends = match &run {
            Ok(run) => run.failure.as_ref().is_some_and(|it| it.accepted().is_none()) && !self.campaign.keep_going,
            // Runs after a harness error prove nothing.
            Err(NoRun::Error(_)) => true,
            Err(NoRun::Abandoned(_) | NoRun::Cancelled) => false,
        };
        if ends {
            shared.failed_at.fetch_min(position, Ordering::Relaxed);
        }
        shared.waiting.insert(position, run);
        shared.fold();
        (self.control.progress)(&shared.report);
    }
}

impl Shared<'_> {
    /// Merges finished runs in order, up to the lowest failed position.
    fn fold(&mut self) {
        while self.folded <= self.failed_at.load(Ordering::Relaxed) && !(self.is_enough)(&self.report) {
            let Some(run) = self.waiting.remove(&self.folded) else { break };
            match run {
                Ok(mut run) => {
                    self.explored.extend(run.explored.take());
                    self.report.take(run);
                }
                Err(NoRun::Error(error)) => self.report.error = Some(error),
                Err(NoRun::Abandoned(seed)) => {
                    self.report.abandoned = Undecided::sum(self.report.abandoned.take(), Some(seed));
                }
                Err(NoRun::Cancelled) => {}
            }
            self.folded += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;
    use crate::environment::STEP_LIMIT;
    use crate::scenario::silence::Silence;

    thread_local! {
        static IS_TEST: Cell<bool> = const { Cell::new(false) };
    }

    /// It judges only on the thread of its test. On another one it calls a function.
    #[derive(Clone)]
    struct NeedsItsThread(fn());

    impl sim::Checker<Silence> for NeedsItsThread {
        fn observe(&mut self, _: &sim::Observed<'_, Silence>) -> sim::Judgement {
            if IS_TEST.get() {
                return sim::Judgement::Holds;
            }
            self.0();
            sim::Judgement::Irrelevant
        }
    }

    /// Returns the reports of the same seeds with idle cores and without. They end only after an idle core has run one.
    fn with_help(elsewhere: fn()) -> (Report, Report) {
        IS_TEST.set(true);
        let scenario =
            crate::scenario::<sim::Idle<Silence>>("silence").checker("thread", NeedsItsThread(elsewhere)).build();
        let (cores, watchdog) = (Cores::new(4, Duration::ZERO), Watchdog::new(STEP_LIMIT));
        let campaign = Campaign::new(Base::parse("1").expect("a number"), u64::MAX);
        let (stop, helped_at) = (AtomicBool::new(false), OnceLock::new());
        let watch = |report: &Report| _ = (!IS_TEST.get()).then(|| helped_at.set(report.seeds));
        let is_enough = |report: &Report| helped_at.get().is_some_and(|seeds| report.seeds >= seeds + 50);
        let control = Control { progress: &watch, is_enough: &is_enough, ..Control::new(&watchdog, &stop) };
        let run = |cores| campaign.run_with(&scenario, Control { cores, ..control });
        (run(Some(&cores)), run(None))
    }

    #[test]
    fn failure_that_needs_another_thread_is_only_a_warning() {
        let (helped, alone) = with_help(|| panic!("on another thread"));
        assert_eq!((helped.digest, helped.failures.len(), helped.error), (alone.digest, 0, None));
        assert_eq!((helped.unrepeated.is_some(), alone.unrepeated), (true, None));
    }

    #[test]
    fn checker_that_is_blind_on_another_thread_still_sees_all_seeds() {
        let (helped, alone) = with_help(|| ());
        assert_eq!(helped.properties, alone.properties);
    }

    #[test]
    fn idle_cores_are_used_and_change_no_result() {
        let scenario = crate::scenario::<sim::Idle<Silence>>("silence").build();
        let run = |count: usize| {
            let (cores, were_all_used) = (Cores::new(count, Duration::ZERO), AtomicBool::new(false));
            let _own = cores.take();
            let watch =
                |_: &Report| _ = were_all_used.fetch_or(cores.take_idle(Duration::ZERO).is_none(), Ordering::Relaxed);
            let (watchdog, stop) = (Watchdog::new(STEP_LIMIT), AtomicBool::new(false));
            let campaign = Campaign::new(Base::parse("1").expect("a number"), 100);
            let control = Control { progress: &watch, cores: Some(&cores), ..Control::new(&watchdog, &stop) };
            let report = campaign.run_with(&scenario, Control { is_enough: &|it| it.seeds >= 60, ..control });
            (report.seeds, report.events, report.digest, were_all_used.into_inner())
        };
        let alone = run(1);
        assert_eq!((alone.0, alone.3), (60, true));
        assert_eq!(run(2), alone);
    }
}
