//! Detects calls to hosted code that never return.
//!
//! Limits on virtual time and events end every run, so only a single call can hang. A thread cannot be stopped from
//! outside, so the watchdog prints the scenario and the seed, and ends the process. It rests while a debugger is attached.

use std::cell::RefCell;
use std::process;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak, mpsc};
use std::thread;
use std::time::Duration;

use sim::Seed;

use crate::environment::debugger;

/// The maximum duration of one call.
pub const STEP_LIMIT: Duration = Duration::from_secs(60);

/// The exit code after a hanging call.
const EXIT_CODE: i32 = 70;

/// The number of rounds within the limit. The watchdog counts rounds, because the time on a clock includes the stops of a
/// debugger and the sleep of a laptop.
const ROUNDS: u32 = 8;

/// A pulse has the number of the event below this bit, and from it on the progress within a call.
const PROGRESS: u64 = 1 << 40;

/// Watches runs on its own thread until it is dropped.
#[derive(Debug)]
pub struct Watchdog {
    watched: Arc<Mutex<Vec<Watched>>>,
    /// Dropping it ends the thread.
    _alive: mpsc::Sender<()>,
}

#[derive(Debug)]
struct Watched {
    scenario: String,
    seed: Seed,
    pulse: Arc<AtomicU64>,
    last_event: u64,
    /// The number of rounds since the last event.
    quiet_rounds: u32,
}

/// One watched run. Dropping it ends the watch.
pub(crate) struct Watch<'a> {
    watchdog: &'a Watchdog,
    pub(crate) pulse: Arc<AtomicU64>,
}

thread_local! {
    /// The pulse of the run on this thread.
    static PULSE: RefCell<Weak<AtomicU64>> = const { RefCell::new(Weak::new()) };
}

/// Gives the present call of this thread the whole limit again.
pub(crate) fn show_progress() {
    if let Some(pulse) = PULSE.with_borrow(Weak::upgrade) {
        pulse.fetch_add(PROGRESS, Ordering::Relaxed);
    }
}

impl Watchdog {
    /// Creates a watchdog. It ends the process with exit code 70 if one call takes longer than `limit`, usually
    /// [`STEP_LIMIT`].
    pub fn new(limit: Duration) -> Watchdog {
        let watched = Arc::new(Mutex::new(Vec::new()));
        let (alive, dropped) = mpsc::channel::<()>();
        let shared = Arc::clone(&watched);
        #[expect(clippy::disallowed_methods, reason = "the watchdog runs outside of the simulation")]
        thread::spawn(move || {
            while dropped.recv_timeout(limit / ROUNDS) == Err(mpsc::RecvTimeoutError::Timeout) {
                if !debugger::is_attached() {
                    check_calls(&shared, limit);
                }
            }
        });
        Watchdog { watched, _alive: alive }
    }

    pub(crate) fn watch(&self, scenario: &str, seed: Seed) -> Watch<'_> {
        let pulse = Arc::new(AtomicU64::new(0));
        PULSE.set(Arc::downgrade(&pulse));
        let watched =
            Watched { scenario: scenario.to_owned(), seed, pulse: Arc::clone(&pulse), last_event: 0, quiet_rounds: 0 };
        self.watched.lock().unwrap_or_else(PoisonError::into_inner).push(watched);
        Watch { watchdog: self, pulse }
    }
}

impl Drop for Watch<'_> {
    fn drop(&mut self) {
        let mut watched = self.watchdog.watched.lock().unwrap_or_else(PoisonError::into_inner);
        watched.retain(|watched| !Arc::ptr_eq(&watched.pulse, &self.pulse));
    }
}

fn check_calls(watched: &Mutex<Vec<Watched>>, limit: Duration) {
    for watched in watched.lock().unwrap_or_else(PoisonError::into_inner).iter_mut() {
        let event = watched.pulse.load(Ordering::Relaxed);
        if event != watched.last_event {
            watched.last_event = event;
            watched.quiet_rounds = 0;
            continue;
        }
        watched.quiet_rounds += 1;
        // The first round may have begun before the call.
        if watched.quiet_rounds > ROUNDS {
            let (Watched { scenario, seed, .. }, event) = (watched, event % PROGRESS);
            eprintln!(
                "sim: WATCHDOG {scenario}  seed {seed}  the call after event {event} did not return within {limit:?}"
            );
            process::exit(EXIT_CODE);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_within_a_call_restarts_the_count_and_keeps_the_number_of_the_event() {
        let watchdog = Watchdog::new(STEP_LIMIT);
        let watch = watchdog.watch("slow", sim::Hex(1));
        watch.pulse.store(7, Ordering::Relaxed);
        for _ in 0..2 * ROUNDS {
            show_progress();
            check_calls(&watchdog.watched, STEP_LIMIT);
        }
        let watched = &watchdog.watched.lock().unwrap()[0];
        assert_eq!((watched.quiet_rounds, watched.last_event % PROGRESS), (0, 7));
    }
}
