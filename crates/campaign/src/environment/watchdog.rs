//! Watches runs in real time: names the slow ones, abandons those that are overdue, and detects calls that never return.
//!
//! Limits on virtual time and events end every run, but that can take hours. The engine abandons a run between two events, and a hosted
//! program within one. A thread cannot be stopped from outside, so after a call of a state machine that hangs, the watchdog prints the
//! scenario and the seed, and ends the process. It rests while a debugger is attached.
//!
//! Limits nest, and the first one that a run exceeds ends it:
//!
//! | limit | holds for |
//! |---|---|
//! | [`limit_runs`], and a signal | each run within one of the functions below |
//! | [`within`] | the runs of one piece of work, such as a seed or a candidate of the shrinker |
//! | [`unless_slow`] | changed cases that only improve a report |

use std::cell::RefCell;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak, mpsc};
use std::time::Duration;
use std::{fmt, process};

use sim::{Probe, Seed};

use super::progress::{Audience, INTERRUPTED, Progress, SLOW};
use super::speed::on_this_machine;
use super::threads::Statistics;
use super::wall::Stopwatch;
use super::{debugger, test_clock};
use crate::quantity::Span;

/// The maximum duration of one call. A slow or busy machine gets more.
pub const STEP_LIMIT: Duration = Duration::from_secs(60);

/// The time that the runs in flight get after the time of a campaign or a search. One seed of a real cluster can take minutes.
pub(crate) const GRACE: Duration = Duration::from_secs(300);

/// The time between two rounds. The watchdog counts rounds, because the time on a clock includes the stops of a debugger and the sleep
/// of a laptop.
const ROUND: Duration = Duration::from_millis(100);

/// The least number of rounds within the limit of a call.
const ROUNDS_MIN: u32 = 8;

/// The time that a run with a limit gets after a signal. Docker and GitHub kill a job 10 s after its first signal.
const SIGNAL_GRACE: Duration = Duration::from_secs(2);

/// The time that all such runs together get after a signal.
const SIGNAL_LIMIT: Duration = Duration::from_secs(4);

/// The time after a signal at which a run that cannot be abandoned ends the process.
const SIGNAL_END: Duration = Duration::from_secs(6);

/// A changed case is slow after this time, plus a multiple of the longest finished run.
const CHANGED_CASE_TIME: Duration = Duration::from_secs(10);
const SLOWDOWN_MAX: u32 = 10;

/// The limit of [`limit_runs`], and the age of the longest finished run. They belong to the process, because a scenario can make its
/// first run before its command has a watchdog.
static RUN_TIME: Mutex<Duration> = Mutex::new(Duration::MAX);
static LONGEST: Mutex<Duration> = Mutex::new(Duration::ZERO);

/// Whether [`SIGNAL_LIMIT`] is over.
static IS_LATE: AtomicBool = AtomicBool::new(false);

/// A pulse has the number of the event below this bit, and from it on the progress within a call.
const PROGRESS: u64 = 1 << 40;

/// Watches runs on its own thread until it is dropped.
#[derive(Debug)]
pub struct Watchdog {
    watched: Arc<Mutex<Vec<Watched>>>,
    progress: Arc<Progress>,
    /// Dropping it ends the thread.
    _alive: mpsc::Sender<()>,
}

/// A run that has exceeded the limit of [`within`].
#[derive(Clone)]
pub(crate) struct Abandoned {
    /// Whether a signal was the reason.
    pub(crate) is_interrupted: bool,
    /// Its real time, its virtual time and its busy process.
    pub(crate) reason: String,
}

/// One watched run. Dropping it ends the watch.
pub(crate) struct Watch<'a> {
    watchdog: &'a Watchdog,
    pub(crate) signs: Arc<Signs>,
}

/// What a run shares with the watchdog.
#[derive(Default)]
pub(crate) struct Signs {
    pub(crate) pulse: AtomicU64,
    pub(crate) probe: Arc<Probe>,
}

struct Watched {
    scenario: String,
    seed: Seed,
    signs: Arc<Signs>,
    limit: Option<Limit>,
    last_event: u64,
    /// The time since its first round, which may have begun before the run.
    age: Option<Duration>,
    /// The times since its last event, and since a signal.
    quiet: Duration,
    interrupted: Duration,
    thread: Option<Statistics>,
    /// The [delay](Statistics::delay) of its thread in the first round after its last event.
    earlier_delay: Option<Duration>,
}

/// Tells whether a run of this age is overdue.
type Limit = Arc<dyn Fn(Duration) -> bool + Send + Sync>;

thread_local! {
    /// The run on this thread.
    static SIGNS: RefCell<Weak<Signs>> = const { RefCell::new(Weak::new()) };
    /// The limit for the runs on this thread, and the first one that has exceeded it.
    static LIMIT: RefCell<Option<Limit>> = const { RefCell::new(None) };
    static ABANDONED: RefCell<Option<Abandoned>> = const { RefCell::new(None) };
}

/// Tells the watchdog that a call makes progress. One call can replay all that a program has done in an earlier run.
pub fn show_progress() {
    if let Some(signs) = SIGNS.with_borrow(Weak::upgrade) {
        signs.pulse.fetch_add(PROGRESS, Ordering::Relaxed);
    }
}

/// Ends the present call to a process if the watchdog has abandoned the run of this thread.
pub fn halt_if_abandoned() {
    if is_abandoned() {
        sim::halt();
    }
}

/// Whether the watchdog has abandoned the run of this thread.
pub(crate) fn is_abandoned() -> bool {
    SIGNS.with_borrow(Weak::upgrade).is_some_and(|signs| signs.probe.is_abandoned())
}

/// Limits each further run of this process, in all phases of its command.
#[cfg(feature = "cli")]
pub(crate) fn limit_runs(time: Duration) {
    *lock(&RUN_TIME) = time;
}

/// Does some work with runs on this thread. The watchdog abandons each run at an age at which it `is_overdue`, at an outer limit, or
/// soon after a signal.
///
/// # Errors
/// Returns the first abandoned run. Real time has then decided the result of this work and of the work around it, so nobody gets those.
pub(crate) fn within<T>(
    is_overdue: impl Fn(Duration) -> bool + Send + Sync + 'static,
    work: impl FnOnce() -> T,
) -> Result<T, Abandoned> {
    let outer = LIMIT.take();
    let around = outer.clone();
    LIMIT.set(Some(Arc::new(move |age| is_overdue(age) || around.as_ref().is_some_and(|around| around(age)))));
    let result = work();
    let abandoned = if outer.is_some() { ABANDONED.with_borrow(Clone::clone) } else { ABANDONED.take() };
    LIMIT.set(outer);
    abandoned.map_or(Ok(result), Err)
}

/// Whether this thread is [`within`] some work, whose caller hears of an abandoned run.
pub(crate) fn is_within_limit() -> bool {
    LIMIT.with_borrow(Option::is_some)
}

/// Does some work with runs that have no limit of their own. Returns `None` if the results cannot wait for it.
pub(crate) fn unless_interrupted<T>(work: impl FnOnce() -> T) -> Option<T> {
    if IS_LATE.load(Ordering::Relaxed) { None } else { within(|_| false, work).ok() }
}

/// The same for runs that change a failing case. Without one of its faults, a case can take for ever.
pub(crate) fn unless_slow<T>(work: impl FnOnce() -> T) -> Option<T> {
    // The first comparison spares most commands the measurement.
    let is_slow =
        |age| age >= CHANGED_CASE_TIME && age >= on_this_machine(CHANGED_CASE_TIME) + *lock(&LONGEST) * SLOWDOWN_MAX;
    unless_interrupted(|| within(is_slow, work).ok())?
}

impl Watchdog {
    /// Creates a watchdog. It ends the process with exit code 70 if one call takes longer than `limit`, usually
    /// [`STEP_LIMIT`].
    pub fn new(limit: Duration) -> Watchdog {
        Watchdog::with_audience(limit, Audience::Nobody)
    }

    /// Creates a watchdog that also shows the [progress](Self::progress).
    pub(crate) fn with_audience(limit: Duration, audience: Audience) -> Watchdog {
        let (watched, progress) = (Arc::new(Mutex::new(Vec::new())), Arc::new(Progress::new(audience)));
        let (alive, dropped) = mpsc::channel::<()>();
        let (runs, display, round) = (Arc::clone(&watched), Arc::clone(&progress), ROUND.min(limit / ROUNDS_MIN));
        super::threads::spawn(move || {
            let mut signal = None;
            while dropped.recv_timeout(round) == Err(mpsc::RecvTimeoutError::Timeout) {
                // Whoever has sent the signal waits by the clock, so rounds would not do.
                if INTERRUPTED.load(Ordering::Relaxed)
                    && signal.get_or_insert_with(Stopwatch::start).elapsed() >= SIGNAL_LIMIT
                {
                    IS_LATE.store(true, Ordering::Relaxed);
                }
                if !debugger::is_attached() {
                    let slow = make_round(&mut lock(&runs), round, limit);
                    display.show(slow);
                }
            }
        });
        Watchdog { watched, progress, _alive: alive }
    }

    pub(crate) fn progress(&self) -> &Progress {
        &self.progress
    }

    pub(crate) fn watch(&self, scenario: &str, seed: Seed) -> Watch<'_> {
        let signs = Arc::new(Signs::default());
        SIGNS.set(Arc::downgrade(&signs));
        // The work has lost its result already.
        if ABANDONED.with_borrow(Option::is_some) {
            signs.probe.abandon();
        }
        lock(&self.watched).push(Watched {
            scenario: scenario.to_owned(),
            seed,
            signs: Arc::clone(&signs),
            limit: LIMIT.with_borrow(Clone::clone),
            last_event: 0,
            age: None,
            quiet: Duration::ZERO,
            interrupted: Duration::ZERO,
            thread: Statistics::of_this_thread(),
            earlier_delay: None,
        });
        Watch { watchdog: self, signs }
    }
}

impl Watch<'_> {
    /// Notes that the run has halted. If the watchdog has asked for that, [`within`] returns an error.
    pub(crate) fn halted(&self) {
        let watched = lock(&self.watchdog.watched);
        let own = watched.iter().find(|watched| Arc::ptr_eq(&watched.signs, &self.signs));
        if let Some(own) = own.filter(|_| self.signs.probe.is_abandoned()) {
            let (is_interrupted, reason) = (own.is_interrupted(), format!("abandoned after {own}"));
            ABANDONED.with_borrow_mut(|first| _ = first.get_or_insert(Abandoned { is_interrupted, reason }));
        }
    }
}

impl Drop for Watch<'_> {
    fn drop(&mut self) {
        let own =
            lock(&self.watchdog.watched).extract_if(.., |watched| Arc::ptr_eq(&watched.signs, &self.signs)).next();
        if let Some(age) = own.and_then(|own| own.age).filter(|_| !self.signs.probe.is_abandoned()) {
            let mut longest = lock(&LONGEST);
            *longest = age.max(*longest);
        }
    }
}

impl Watched {
    fn is_interrupted(&self) -> bool {
        self.interrupted >= SIGNAL_GRACE || IS_LATE.load(Ordering::Relaxed)
    }

    /// Adds a round, and abandons the run if it is overdue.
    fn grow_older(&mut self, round: Duration) {
        let event = self.signs.pulse.load(Ordering::Relaxed);
        (self.quiet, self.earlier_delay) = match event == self.last_event {
            true => (self.quiet + round, self.earlier_delay.or_else(|| self.delay())),
            false => (Duration::ZERO, None),
        };
        self.last_event = event;
        if INTERRUPTED.load(Ordering::Relaxed) {
            self.interrupted += round;
        }
        if event % PROGRESS < test_clock::first_event() && !self.is_interrupted() {
            return;
        }
        let age = *self.age.insert(self.age.map_or(Duration::ZERO, |age| age + round));
        let is_too_old = age >= *lock(&RUN_TIME);
        match &self.limit {
            Some(is_overdue) if is_too_old || is_overdue(age) || self.is_interrupted() => self.signs.probe.abandon(),
            _ => self.signs.probe.sample(),
        }
    }

    fn delay(&self) -> Option<Duration> {
        self.thread.as_ref()?.delay()
    }

    /// Whether its present call has had this time, without the time that other processes have taken from it.
    fn hangs(&self, limit: Duration) -> bool {
        let stolen = || self.delay().zip(self.earlier_delay).map(|(now, earlier)| now.saturating_sub(earlier));
        // The first comparison spares most commands the measurement.
        self.quiet > limit && self.quiet.saturating_sub(stolen().unwrap_or_default()) > on_this_machine(limit)
    }
}

/// For example `12.0 s, at 3.250s of virtual time, busy in n2 db2`.
impl fmt::Display for Watched {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let probe = &self.signs.probe;
        write!(f, "{}, at {} of virtual time", Span(self.age.unwrap_or_default()), probe.time())?;
        probe.busiest().map_or(Ok(()), |process| write!(f, ", busy in {process}"))
    }
}

impl fmt::Debug for Watched {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} seed {}: {self}", self.scenario, self.seed)
    }
}

/// Returns the oldest slow run, and a sentence about it.
fn make_round(all: &mut [Watched], round: Duration, limit: Duration) -> Option<(Seed, String)> {
    for watched in all.iter_mut() {
        watched.grow_older(round);
        if watched.interrupted >= SIGNAL_END {
            eprintln!(
                "sim: {}  seed {}: its run does not end, so there are no results",
                watched.scenario, watched.seed
            );
            process::exit(super::threads::INTERRUPTED_CODE);
        }
        // The first round may have begun before the call.
        if watched.hangs(limit.saturating_add(round)) {
            let Watched { scenario, seed, last_event, .. } = watched;
            let event = *last_event % PROGRESS;
            eprintln!(
                "sim: WATCHDOG {scenario}  seed {seed}  the call after event {event} did not return within {limit:?}"
            );
            process::exit(super::threads::EXIT_CODE);
        }
    }
    let mut slow = all.iter().filter(|watched| watched.age >= Some(SLOW));
    let (oldest, more) = (slow.next()?, slow.count());
    let more = if more == 0 { String::new() } else { format!(" (1 of {} slow runs)", more + 1) };
    Some((oldest.seed, format!("seed {} has run for {oldest}{more}", oldest.seed)))
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_within_a_call_restarts_the_count_and_keeps_the_number_of_the_event() {
        let watchdog = Watchdog::new(STEP_LIMIT);
        let watch = watchdog.watch("slow", sim::Hex(1));
        watch.signs.pulse.store(7, Ordering::Relaxed);
        let mut watched = lock(&watchdog.watched);
        for _ in 0..2 * ROUNDS_MIN {
            show_progress();
            make_round(&mut watched, STEP_LIMIT / ROUNDS_MIN, STEP_LIMIT);
        }
        assert_eq!((watched[0].quiet, watched[0].last_event % PROGRESS), (Duration::ZERO, 7));
    }

    #[test]
    fn slow_run_is_named_and_only_one_with_a_limit_is_abandoned() {
        let watchdog = Watchdog::new(STEP_LIMIT);
        let free = watchdog.watch("free", sim::Hex(1));
        let limited = within(|age| age >= SLOW, || watchdog.watch("limited", sim::Hex(2))).ok().unwrap();
        let mut watched = lock(&watchdog.watched);
        assert_eq!(make_round(&mut watched, ROUND, STEP_LIMIT), None);
        assert!(!limited.signs.probe.is_abandoned());
        let (seed, sentence) = make_round(&mut watched, SLOW, STEP_LIMIT).unwrap();
        assert!(seed == sim::Hex(1) && sentence.ends_with("of virtual time (1 of 2 slow runs)"), "{sentence}");
        assert_eq!([&free, &limited].map(|watch| watch.signs.probe.is_abandoned()), [false, true]);
    }

    #[test]
    fn outer_limit_ends_an_inner_run_and_all_later_ones_and_neither_work_has_a_result() {
        let watchdog = Watchdog::new(STEP_LIMIT);
        let run = || {
            let watch = watchdog.watch("inner", sim::Hex(1));
            make_round(&mut lock(&watchdog.watched), ROUND, STEP_LIMIT);
            watch.halted();
        };
        let is_abandoned_at_once = || watchdog.watch("later", sim::Hex(2)).signs.probe.is_abandoned();
        assert!(within(|_| true, || assert!(unless_interrupted(run).is_none() && is_abandoned_at_once())).is_err());
        assert!(unless_interrupted(run).is_some() && !is_abandoned_at_once());
    }
}
