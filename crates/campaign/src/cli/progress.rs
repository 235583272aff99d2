//! The progress line on a terminal, and interruption by a signal.

use std::io::{self, IsTerminal};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Once};

use indicatif::{ProgressBar, ProgressStyle};
use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag;

use super::color;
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
    static HANDLERS: Once = Once::new();
    HANDLERS.call_once(|| {
        let had_ctrl_c = Arc::default();
        // Without a handler, a signal ends the process as usual.
        let _ = flag::register_conditional_shutdown(SIGINT, super::Exit::Interrupted as i32, Arc::clone(&had_ctrl_c));
        for (signal, set) in [(SIGINT, &had_ctrl_c), (SIGINT, &*INTERRUPTED), (SIGTERM, &*INTERRUPTED)] {
            let _ = flag::register(signal, Arc::clone(set));
        }
    });
    Arc::clone(&INTERRUPTED)
}
