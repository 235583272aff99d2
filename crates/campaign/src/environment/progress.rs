//! What a command is doing: a line that changes on a terminal, and a new line from time to time in a log.
//!
//! The thread of the watchdog shows it, so a run that takes long cannot keep it silent.

use std::io::{self, Write};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{fmt, iter, thread};

use sim::Seed;

use super::threads::spawn_in;
use super::wall::Stopwatch;
use crate::inert::inert;
use crate::quantity::Span;

/// The longest time between two lines in a log. Some CI servers end a job after ten silent minutes.
const LOG_INTERVAL: Duration = Duration::from_secs(30);

/// A log does not mention a wait that is shorter than this.
pub(crate) const BRIEF: Duration = Duration::from_secs(3);

/// The time from which a run is slow.
pub(crate) const SLOW: Duration = Duration::from_secs(10);

/// Whether the process has had Ctrl-C or `SIGTERM`. Only the commands that can report their results then catch these.
pub(crate) static INTERRUPTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

/// Does work that precedes the display of its command, and prints `text` from time to time unless the work is brief.
pub(crate) fn with_progress<T>(text: impl Fn() -> String + Send, work: impl FnOnce() -> T) -> T {
    let (started, (working, ended)) = (Stopwatch::start(), mpsc::channel::<()>());
    thread::scope(|scope| {
        spawn_in(scope, move || {
            for wait in [BRIEF, SLOW].into_iter().chain(iter::repeat(LOG_INTERVAL)) {
                if ended.recv_timeout(wait) != Err(RecvTimeoutError::Timeout) {
                    return;
                }
                let _ = writeln!(io::stderr(), "sim: after {}, {}", Span(started.elapsed()), inert(&text()));
            }
        });
        // A panic of the work must end the other thread too.
        let _working = working;
        work()
    })
}

/// The reader of the progress.
#[cfg_attr(not(feature = "cli"), expect(dead_code, reason = "only commands have a log or a terminal"))]
pub(crate) enum Audience {
    /// A caller of the library has its own display.
    Nobody,
    /// A test mentions its progress only if it takes long.
    Test,
    Log,
    /// The function replaces the text of a line. `None` removes that line.
    Terminal(Box<Draw>),
}

type Draw = dyn FnMut(Option<String>) + Send;

/// The progress of one command or test.
pub(crate) struct Progress {
    started: Stopwatch,
    state: Mutex<State>,
}

struct State {
    audience: Audience,
    /// The innermost one is the last.
    phases: Vec<Arc<Shared>>,
    /// The time of the last line about the progress.
    logged_at: Duration,
    /// The last slow seed with such a line.
    named: Option<Seed>,
    has_acknowledged: bool,
}

/// A step of the work, until it is dropped.
pub(crate) struct Phase<'a> {
    progress: &'a Progress,
    shared: Arc<Shared>,
}

struct Shared {
    started: Stopwatch,
    text: Mutex<String>,
    /// Whether a round has passed since the last text. A seed can take less time than its text.
    wants_text: AtomicBool,
    /// Whether a log should name it before its next regular line.
    is_news: AtomicBool,
    /// Lines for the case that it still goes on, each with its time since the start.
    notices: Mutex<Vec<(Duration, String)>>,
}

impl Progress {
    pub(super) fn new(audience: Audience) -> Progress {
        let state =
            State { audience, phases: Vec::new(), logged_at: Duration::ZERO, named: None, has_acknowledged: false };
        Progress { started: Stopwatch::start(), state: Mutex::new(state) }
    }

    /// Begins a phase that a log names unless it is [brief](BRIEF).
    pub(crate) fn phase(&self, text: String) -> Phase<'_> {
        self.begin(text, true)
    }

    /// Begins the work that the user has asked for. It needs no line of its own.
    pub(crate) fn main_phase(&self, text: String) -> Phase<'_> {
        self.begin(text, false)
    }

    /// Prints a line at once. A test runner would hold back that of `eprintln!`, and lose it if the test is killed.
    pub(crate) fn print(&self, line: &str) {
        lock(&self.state).print(line);
    }

    /// Prints the report of a failure, which has its own prefix.
    pub(crate) fn print_report(&self, report: &str) {
        lock(&self.state).write(report);
    }

    /// Shows the present phase, and the slowest run if it is [slow](SLOW).
    pub(super) fn show(&self, slow: Option<(Seed, String)>) {
        let (mut state, now) = (lock(&self.state), self.started.elapsed());
        if matches!(state.audience, Audience::Nobody) {
            return;
        }
        state.acknowledge();
        let notices: Vec<String> = state.phases.iter().flat_map(|phase| phase.due_notices()).collect();
        notices.iter().for_each(|notice| state.print(notice));

        let (phase, (seed, slow)) = (state.phases.last().cloned(), slow.unzip());
        let parts: Vec<String> = phase.iter().map(|phase| phase.take_text()).chain(slow).collect();
        let (text, silence) = (parts.join("; "), now.saturating_sub(state.logged_at));
        let is_new_seed = seed.is_some() && seed != state.named;
        let is_due = match (&mut state.audience, phase) {
            (Audience::Terminal(draw), Some(_)) => return draw(Some(format!("{} {text}", Span(now)))),
            (Audience::Test, _) => !text.is_empty() && silence >= LOG_INTERVAL,
            (_, Some(phase)) if phase.take_news() => true,
            _ => !text.is_empty() && silence >= if is_new_seed { SLOW } else { LOG_INTERVAL },
        };
        if is_due {
            (state.logged_at, state.named) = (now, seed);
            state.print(&format!("after {}, {text}", Span(now)));
        }
    }

    fn begin(&self, text: String, is_news: bool) -> Phase<'_> {
        let shared = Arc::new(Shared {
            started: Stopwatch::start(),
            text: Mutex::new(text),
            wants_text: AtomicBool::new(true),
            is_news: AtomicBool::new(is_news),
            notices: Mutex::default(),
        });
        lock(&self.state).phases.push(Arc::clone(&shared));
        Phase { progress: self, shared }
    }
}

impl fmt::Debug for Progress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Progress").finish_non_exhaustive()
    }
}

impl Phase<'_> {
    /// Replaces its text, unless the last one is very recent.
    pub(crate) fn update(&self, text: impl FnOnce() -> String) {
        if self.shared.wants_text.load(Ordering::Relaxed) {
            self.shared.wants_text.store(false, Ordering::Relaxed);
            *lock(&self.shared.text) = text();
        }
    }

    /// Prints a line after a delay, if the phase has not ended by then.
    pub(crate) fn notice(&self, delay: Duration, line: String) {
        lock(&self.shared.notices).push((self.shared.started.elapsed().saturating_add(delay), line));
    }
}

impl Drop for Phase<'_> {
    fn drop(&mut self) {
        let mut state = lock(&self.progress.state);
        state.phases.retain(|phase| !Arc::ptr_eq(phase, &self.shared));
        // The results may follow before the next round.
        state.acknowledge();
        state.clear();
    }
}

impl Shared {
    fn take_text(&self) -> String {
        self.wants_text.store(true, Ordering::Relaxed);
        lock(&self.text).clone()
    }

    fn take_news(&self) -> bool {
        self.started.elapsed() >= BRIEF && self.is_news.swap(false, Ordering::Relaxed)
    }

    fn due_notices(&self) -> Vec<String> {
        let elapsed = self.started.elapsed();
        lock(&self.notices).extract_if(.., |(due, _)| *due <= elapsed).map(|(_, line)| line).collect()
    }
}

impl State {
    fn acknowledge(&mut self) {
        if INTERRUPTED.load(Ordering::Relaxed) && !std::mem::replace(&mut self.has_acknowledged, true) {
            self.print("interrupted: the results so far follow; a second Ctrl-C ends at once");
        }
    }

    fn print(&mut self, line: &str) {
        self.write(&format!("sim: {line}"));
    }

    fn write(&mut self, text: &str) {
        if !matches!(self.audience, Audience::Nobody) {
            self.clear();
            // A closed pipe does not end the campaign.
            let _ = io::stderr().write_all(inert(&format!("{text}\n")).as_bytes());
        }
    }

    fn clear(&mut self) {
        if let Audience::Terminal(draw) = &mut self.audience {
            draw(None);
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
