//! Watches runs in real time: names the slow ones, abandons those that are overdue, and detects calls that never return.
//!
//! Limits on virtual time and events end every run, but that can take hours. The engine abandons a run between two events, and a hosted
//! program within one. A thread cannot be stopped from outside, so after a call of a state machine that hangs, the watchdog prints the
//! scenario and the seed, and ends the process. It rests while a debugger is attached.

use std::cell::RefCell;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak, mpsc};
use std::time::Duration;
use std::{fmt, process};

use sim::Seed;
use sim::internal::Probe;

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

/// Whether that time is over.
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

/// Gives the present call of this thread the whole limit again.
pub(crate) fn show_progress() {
    if let Some(signs) = SIGNS.with_borrow(Weak::upgrade) {
        signs.pulse.fetch_add(PROGRESS, Ordering::Relaxed);
    }
}

/// Ends the present call to a process if the watchdog has abandoned the run of this thread.
pub fn halt_if_abandoned() {
    if SIGNS.with_borrow(Weak::upgrade).is_some_and(|signs| signs.probe.is_abandoned()) {
        sim::halt();
    }
}

/// Does some work with runs on this thread. The watchdog abandons each run at an age at which it `is_overdue`, or soon after a signal.
///
/// # Errors
/// Returns the first abandoned run. Real time has then decided the result of the work, so nobody gets it.
pub(crate) fn within<T>(
    is_overdue: impl Fn(Duration) -> bool + Send + Sync + 'static,
    work: impl FnOnce() -> T,
) -> Result<T, Abandoned> {
    let (outer, earlier) = (LIMIT.replace(Some(Arc::new(is_overdue))), ABANDONED.take());
    let result = work();
    LIMIT.set(outer);
    ABANDONED.replace(earlier).map_or(Ok(result), Err)
}

/// Does some work with runs that only a signal limits. Returns `None` if the results cannot wait for it.
pub(crate) fn unless_interrupted<T>(work: impl FnOnce() -> T) -> Option<T> {
    if IS_LATE.load(Ordering::Relaxed) { None } else { within(|_| false, work).ok() }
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
        lock(&self.watchdog.watched).retain(|watched| !Arc::ptr_eq(&watched.signs, &self.signs));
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
        match &self.limit {
            Some(is_overdue) if is_overdue(age) || self.is_interrupted() => self.signs.probe.abandon(),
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

fn lock(watched: &Mutex<Vec<Watched>>) -> MutexGuard<'_, Vec<Watched>> {
    watched.lock().unwrap_or_else(PoisonError::into_inner)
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
}
