//! The bridge from crate `tracing`.

use std::io::{self, Write};
use std::sync::Once;

use tracing_subscriber::filter::dynamic_filter_fn;
use tracing_subscriber::fmt::layer;
use tracing_subscriber::prelude::*;

/// Installs a global subscriber for crate `tracing`. The lines contain the spans of an event. Call it before the first run,
/// for example where you build the scenario. Further calls do nothing.
///
/// # Panics
/// If the program has another global subscriber.
pub fn install_tracing() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| {
        // Only a dynamic filter is asked for each event. Others are asked once for each place in the code.
        let filter = dynamic_filter_fn(|_, _| sim::takes_notes());
        let lines = layer().without_time().with_ansi(false).with_writer(|| Notes).with_filter(filter);
        tracing_subscriber::registry().with(lines).init();
    });
}

struct Notes;

impl Write for Notes {
    /// Receives a whole line.
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        sim::note(String::from_utf8_lossy(line).trim());
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
