//! The progress line on a terminal, and interruption by a signal.

use std::io::{self, IsTerminal};
use std::process;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

use indicatif::{ProgressBar, ProgressStyle};
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag;

use super::{Exit, color};
use crate::environment::progress::{Audience, INTERRUPTED};

/// Returns the reader of stderr.
pub(super) fn audience() -> Audience {
    // A dumb terminal hides the line.
    if !io::stderr().is_terminal() || color::is_ci() || ProgressBar::new_spinner().is_hidden() {
        return Audience::Log;
    }
    let style = ProgressStyle::with_template("{spinner} {msg}").expect("the template is right");
    let mut line: Option<ProgressBar> = None;
    Audience::Terminal(Box::new(move |text| match text {
        Some(text) => {
            let line = line.get_or_insert_with(|| ProgressBar::new_spinner().with_style(style.clone()));
            line.set_message(text);
            line.tick();
        }
        None => line.take().iter().for_each(ProgressBar::finish_and_clear),
    }))
}

/// Returns a flag set by Ctrl-C and by `SIGTERM`, so the campaign can still report its results. The second Ctrl-C ends the
/// process. A second `SIGTERM` does not, because `timeout` sends one to the process and one to its group.
pub fn interruption() -> Arc<AtomicBool> {
    ENDS_AT_ONCE.store(false, Ordering::SeqCst);
    Arc::clone(&INTERRUPTED)
}

/// Whether a signal has come that the process has caught.
pub fn is_interrupted() -> bool {
    INTERRUPTED.load(Ordering::Relaxed)
}

/// Lets a signal wait for some work, which [sees](is_interrupted) it and cleans up. It then ends the process, unless the command
/// [reports](interruption) its results.
pub fn deferring_signals<T>(work: impl FnOnce() -> T) -> T {
    let ends_at_once = ENDS_AT_ONCE.swap(false, Ordering::SeqCst);
    let result = work();
    ENDS_AT_ONCE.store(ends_at_once, Ordering::SeqCst);
    if ends_at_once && is_interrupted() {
        process::exit(Exit::Interrupted as i32);
    }
    result
}

/// Whether a signal ends the process. The first use installs the handlers.
static ENDS_AT_ONCE: LazyLock<Arc<AtomicBool>> = LazyLock::new(|| {
    let (ends_at_once, had_ctrl_c) = (Arc::new(AtomicBool::new(true)), Arc::default());
    // Without a handler, a signal ends the process as usual.
    for (signal, ends) in [(SIGINT, &had_ctrl_c), (SIGINT, &ends_at_once), (SIGTERM, &ends_at_once)] {
        let _ = flag::register_conditional_shutdown(signal, Exit::Interrupted as i32, Arc::clone(ends));
    }
    for (signal, set) in [(SIGINT, &had_ctrl_c), (SIGINT, &*INTERRUPTED), (SIGTERM, &*INTERRUPTED)] {
        let _ = flag::register(signal, Arc::clone(set));
    }
    ends_at_once
});
