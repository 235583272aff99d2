//! Runs many seeds of one scenario on several threads.
//!
//! The report does not depend on the number of threads. Outcomes are merged in the order of the seeds. After a failure
//! no new seed starts, lower seeds finish, and the report ends with the lowest failing seed. Only a limit of real time makes an
//! exception: a seed that exceeds it is abandoned, and enters no total.
//!
//! A guided campaign runs in generations. The cases of a generation follow from the archive as it was at its beginning.
//! A [sweep](crate::sweep) puts variants between the seeds, which count in the same way. The `dense` variants follow the last seed.

mod dense;
mod queue;

use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;
use std::{fmt, iter, thread};

use sim::internal::dense::{Cues, variant as dense_variant};
use sim::internal::sweep::{PointLog, is_variant};
use sim::{Case, Digest, Evaluated, Expansion, RunOptions, Seed, Time};

use self::queue::{NoRun, Queue, Task};
use crate::environment::cores::Cores;
use crate::environment::progress::INTERRUPTED;
use crate::environment::threads::spawn_in;
use crate::environment::wall::Stopwatch;
use crate::environment::{Abandoned, Base, Watchdog, unless_interrupted, within};
use crate::report::incidents::Incidents;
use crate::report::{Failed, HarnessError, Report, Run, Sample, ShardReport, Undecided};
use crate::run::archive::{Archive, Explored, GENERATION};
use crate::run::boots::{self, Boots};
use crate::run::{Failure, RunError, Runs};
use crate::scenario::{HealthCheck, Scenario};
use crate::sorting::sort_by_key;
use crate::sweep::{Survey, Sweep, SweptPoint, Variant};

/// The idle cores that a campaign takes after one seed. A thread without a seed returns its core at once, so this also ends the loop.
const HELPERS_PER_SEED: usize = 4;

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
    /// Whether no further seed starts at this time of the campaign. Those in flight still count.
    pub(crate) ends_early: &'a (dyn Fn(&Report, Duration) -> bool + Sync),
    /// With cues, the dense variant of each seed runs in its place.
    pub(crate) dense: Option<&'a Cues>,
    /// Whether variants strike the points of the seeds.
    pub(crate) sweeps: bool,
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
    pub(crate) on_abandoned: &'a (dyn Fn(Seed, &str) + Sync),
}

impl<'a> Control<'a> {
    pub(crate) fn new(watchdog: &'a Watchdog, stop: &'a AtomicBool) -> Control<'a> {
        Control {
            watchdog,
            stop,
            is_enough: &|_| false,
            ends_early: &|_, _| false,
            dense: None,
            sweeps: false,
            swept_before: &[],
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
        let (spec, Shard { first, of }) = (scenario.spec(), self.shard);
        let sweep =
            control.sweeps.then(|| Sweep::new(spec, &self.expansion, (first, of), control.swept_before)).flatten();
        let has_calm =
            sweep.as_ref().is_some_and(Sweep::has_first_round) && self.seeds.is_none_or(|seeds| first < seeds);
        let mut calm =
            has_calm.then(|| Variant::calm(spec, &self.expansion, first, self.seed(scenario, first))).flatten();
        calm.iter_mut().for_each(|calm| calm.case = self.with_options(calm.case.clone()));
        let (sweeps, ended) = (sweep.is_some(), Condvar::new());
        let mut queue = Mutex::new(Queue::new(self, sweep, calm, &ends, self.empty_report(scenario)));
        let runs = Runs { scenario, watchdog };
        let started = Stopwatch::start();
        let (mut archive, boots, witness) = (Archive::default(), Boots::new(sweeps), OnceLock::new());
        loop {
            Worker {
                campaign: self,
                runs,
                archive: &archive,
                boots: &boots,
                control,
                started: &started,
                sweeps,
                queue: &queue,
                ended: &ended,
            }
            .run_generation(&witness);
            let queue = queue.get_mut().unwrap_or_else(PoisonError::into_inner);
            // The generation is incomplete, so a limit or a failure has ended the campaign.
            if queue.started < queue.end {
                break;
            }
            queue.explored.drain(..).for_each(|run| archive.add(run));
            queue.end += GENERATION;
        }
        let mut report = queue.into_inner().unwrap_or_else(PoisonError::into_inner).into_report();
        drop(boots);
        // A checker may read a thread-local of its test, or share a static with another run.
        if let Some(witness) = witness.get() {
            let again = |index, learned: &[_]| self.run_seed(runs, &archive, index, learned, None);
            let repeats = |Failed { failure, index, .. }: &Failed| {
                let again = match &failure.stored.case {
                    case if is_variant(case) => self.run_case(runs, case.clone(), *index, None),
                    _ => again(*index, &failure.learned_knobs()),
                };
                again.is_ok_and(|run| run.failure.is_some_and(|it| it.digest == failure.digest))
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
        for (done, sample @ Sample { index, digest, failure, learned, variant }) in samples.iter().copied().enumerate()
        {
            phase.update(|| text(done));
            // After a signal, the remaining time belongs to the failures.
            if failure.is_none() && INTERRUPTED.load(Ordering::Relaxed) {
                continue;
            }
            let again = || match variant {
                Some(stored) => self.run_case(Runs { scenario, watchdog }, stored.case.clone(), *index, None),
                None => self.run_seed(Runs { scenario, watchdog }, &Archive::default(), *index, learned, None),
            };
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
        log: Option<PointLog>,
    ) -> Result<Run, RunError> {
        let (spec, seed) = (runs.scenario.spec(), self.seed(runs.scenario, index));
        let variant = archive.variant(spec, &self.expansion, seed);
        let is_fresh = variant.is_none();
        let mut case = self.with_options(variant.unwrap_or_else(|| spec.expand(seed, &self.expansion)));
        case.knobs.extend(learned.iter().cloned());
        Ok(Run { is_fresh, ..self.run_case(runs, case, index, log)? })
    }

    /// Runs a case that comes from the seed at an index. With a log, the run has a survey for the sweep.
    pub(crate) fn run_case(
        &self,
        runs: Runs<'_>,
        case: Case,
        index: u64,
        log: Option<PointLog>,
    ) -> Result<Run, RunError> {
        let log = log.map(Arc::new);
        let (outcome, errors) = match &log {
            Some(log) => runs.run_logging_points(&case, log)?,
            None => runs.run_with_errors(&case, RunOptions { features: self.guided, ..RunOptions::default() })?,
        };
        let (seed, kinds) = (self.seed(runs.scenario, index), case.fault_kinds());
        let incidents = Incidents::of_run(runs.scenario, &case, &outcome, &errors);
        let stored = case.into();
        let failure = Failure::of(runs.scenario, &stored, &outcome);
        let (survey, explored) = match log {
            Some(log) => (Some(Survey::new(stored.case, &outcome, &log)), None),
            // Most variants of a failed run would show the same failure.
            None if self.guided && failure.is_none() => {
                (None, Some(Explored::new(stored.case.with_learned(&outcome), &outcome)))
            }
            None => (None, None),
        };
        Ok(Run { index, seed, is_fresh: false, kinds, outcome, failure, incidents, explored, survey, variant: None })
    }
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
    sweeps: bool,
    queue: &'a Mutex<Queue<'b>>,
    /// Tells the idle workers of a sweep that a run has ended.
    ended: &'a Condvar,
}

/// Counts a run as ended, even if its worker panics. The others would wait for ever.
struct Running<'a, 'b>(&'a Worker<'a, 'b>);

impl Drop for Running<'_, '_> {
    fn drop(&mut self) {
        self.0.queue().running -= 1;
        if self.0.sweeps {
            self.0.ended.notify_all();
        }
    }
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
        let Some(Task { position, index, mut variant, failed_at }) = self.next() else { return false };
        let _running = Running(self);
        let (scenario, time) = (self.runs.scenario, (self.control.seed_time)(self.started.elapsed()));
        // A slow system must leave its first seed some time, and a calm run without an end is no undecided seed.
        let is_calm = variant.as_ref().is_some_and(Variant::is_calm);
        let time = self.campaign.time.filter(|_| is_calm).map_or(time, |all| time.min(all / 2));
        let is_needless = move || position > failed_at.load(Ordering::Relaxed);
        let is_cancelled = is_needless.clone();
        let run = within(move |age| age >= time || is_cancelled(), || self.run(index, variant.as_mut()));
        if let (Some(witness), Ok(run), None) = (witness, &run, &variant) {
            witness.get_or_init(|| Witness::of(index, run));
        }
        let seed = || self.campaign.seed(scenario, index);
        let with_place = |reason: String| match &variant {
            Some(variant) => format!("{reason}, {}", variant.describe()),
            None if self.control.dense.is_some() => {
                format!("{reason}, in its dense variant; the base {} repeats the campaign", self.campaign.base)
            }
            None => reason,
        };
        let run = match run {
            _ if is_needless() => Err(NoRun::Cancelled),
            Ok(Ok(run)) => {
                run.failure.iter().filter(|failure| failure.accepted().is_none()).for_each(self.control.on_failure);
                Ok(Run { variant, ..run })
            }
            Ok(Err(error)) => {
                let (scenario, seed, reason) = (scenario.name().to_owned(), seed(), with_place(error.to_string()));
                Err(NoRun::Error(HarnessError { scenario, seed, reason }))
            }
            Err(_) if is_calm => Err(NoRun::Cancelled),
            Err(Abandoned { is_interrupted, reason }) => {
                let undecided = Undecided { runs: 1, seed: seed(), index, reason: with_place(reason) };
                (self.control.on_abandoned)(seed(), &undecided.reason);
                Err(if is_interrupted { NoRun::Cancelled } else { NoRun::Abandoned(undecided) })
            }
        };
        let mut queue = self.queue();
        queue.finish(position, run);
        (self.control.progress)(&queue.report);
        true
    }

    fn run(&self, index: u64, variant: Option<&mut Variant>) -> Result<Run, RunError> {
        let Worker { campaign, runs, archive, boots, .. } = *self;
        if let Some(variant) = variant {
            let run = |variant: &Variant| {
                let run = || campaign.run_case(runs, variant.case.clone(), index, Some(variant.log()));
                if variant.is_calm() { boots.memo(index) } else { boots.memo_of_variant(index) }.run(run)
            };
            let short = run(variant)?;
            return if variant.lengthen(&short.outcome) { run(variant) } else { Ok(short) };
        }
        if let Some(cues) = self.control.dense {
            let case =
                dense_variant(runs.scenario.spec(), campaign.seed(runs.scenario, index), &campaign.expansion, cues);
            return campaign.run_case(runs, campaign.with_options(case), index, None);
        }
        let log = || self.sweeps.then(|| PointLog::new(campaign.seed(runs.scenario, index), Time::ZERO));
        let run = || campaign.run_seed(runs, archive, index, &[], log());
        if self.sweeps || runs.scenario.spec().has_boot_seeds() { boots.memo(index).run(run) } else { run() }
    }

    fn queue(&self) -> MutexGuard<'_, Queue<'b>> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the next run, or `None` if the campaign is over.
    fn next(&self) -> Option<Task> {
        let mut queue = self.queue();
        loop {
            // A scenario without any seed would pass.
            let out_of_time =
                queue.started > 0 && self.campaign.time.is_some_and(|time| self.started.elapsed() >= time);
            let ends_early = (self.control.ends_early)(&queue.report, self.started.elapsed());
            if out_of_time || ends_early || self.control.stop.load(Ordering::Relaxed) {
                queue.close();
                return None;
            }
            // The first round must leave the first seed its time.
            let is_due = self.campaign.time.is_some_and(|time| self.started.elapsed() >= time / 2);
            match queue.next(is_due) {
                // The end of another run may bring further variants.
                None if self.sweeps && queue.running > 0 => {
                    queue = self.ended.wait(queue).unwrap_or_else(PoisonError::into_inner);
                }
                task => return task,
            }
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
