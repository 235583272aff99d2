//! The progress line, and interruption by a signal.

use std::io::{self, Write};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag;
use sim::Shrunk;

use crate::environment::wall::Stopwatch;
use crate::quantity::{Quantity, Span};
use crate::report::Report;

/// The time between two lines in a log. Some CI servers end a job after ten silent minutes.
const LOG_INTERVAL_S: u64 = 30;

/// All steps share the pace of the log, because a long campaign can consist of short steps.
static LOG: LazyLock<(Stopwatch, Pace)> = LazyLock::new(|| (Stopwatch::start(), Pace::default()));

/// A line on stderr that changes in place. If stderr is not a terminal, it is printed from time to time.
pub(super) struct ProgressLine(ProgressBar);

impl ProgressLine {
    pub(super) fn new() -> ProgressLine {
        LazyLock::force(&LOG);
        let style = ProgressStyle::with_template("{spinner} {elapsed} {msg}").expect("the template is right");
        ProgressLine(ProgressBar::new_spinner().with_style(style))
    }

    /// Shows the progress of a campaign.
    pub(super) fn campaign(&self, report: &Report) {
        self.show(|| {
            let (seeds, events) = (Quantity(report.seeds), Quantity(report.events));
            let failed: u64 = report.unaccepted().map(|failed| failed.hits).sum();
            let known: u64 = report.accepted().map(|(_, failed)| failed.hits).sum();
            let counts = [(failed, "failed"), (known, "known")].into_iter().filter(|(count, _)| *count > 0);
            let counts: String = counts.map(|(count, what)| format!(", {count} {what}")).collect();
            format!("{}: {seeds} seeds, {events} events{counts}", report.scenario)
        });
    }

    /// Shows the progress of the shrinker.
    pub(super) fn shrinking(&self, scenario: &str, signature: &str, shrunk: &Shrunk) {
        let Shrunk { from, to, runs, .. } = shrunk;
        self.show(|| {
            format!("{scenario}: shrinking {signature}, {} -> {} faults, {runs} runs", from.faults, to.faults)
        });
    }

    pub(super) fn show(&self, text: impl FnOnce() -> String) {
        if !self.0.is_hidden() {
            self.0.set_message(text());
            self.0.tick();
        } else if let (started, pace) = &*LOG
            && pace.is_due(started.elapsed())
        {
            let _ = writeln!(io::stderr(), "sim: after {}, {}", Span(started.elapsed()), text());
        }
    }
}

impl Drop for ProgressLine {
    fn drop(&mut self) {
        self.0.finish_and_clear();
    }
}

/// The number of the last interval with a line.
#[derive(Default)]
struct Pace(AtomicU64);

impl Pace {
    fn is_due(&self, elapsed: Duration) -> bool {
        let interval = elapsed.as_secs() / LOG_INTERVAL_S;
        self.0.fetch_max(interval, Ordering::Relaxed) < interval
    }
}

/// Returns a flag set by Ctrl-C and by `SIGTERM`, so the campaign can still report its results. The second Ctrl-C ends the
/// process. A second `SIGTERM` does not, because `timeout` sends one to the process and one to its group.
pub fn interruption() -> Arc<AtomicBool> {
    static INTERRUPTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(|| {
        let (interrupted, had_ctrl_c) = (Arc::default(), Arc::default());
        // Without a handler, a signal ends the process as usual.
        let _ = flag::register_conditional_shutdown(SIGINT, super::Exit::Interrupted as i32, Arc::clone(&had_ctrl_c));
        for (signal, set) in [(SIGINT, &had_ctrl_c), (SIGINT, &interrupted), (SIGTERM, &interrupted)] {
            let _ = flag::register(signal, Arc::clone(set));
        }
        interrupted
    });
    Arc::clone(&INTERRUPTED)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn log_gets_one_line_in_each_interval_but_the_first() {
        let pace = Pace::default();
        let due = [0, 29, 30, 31, 59, 200, 201, 210].into_iter().filter(|time| pace.is_due(Duration::from_secs(*time)));
        assert_eq!(due.collect::<Vec<_>>(), [30, 200, 210]);
    }
}
