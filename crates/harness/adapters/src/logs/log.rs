//! The bridge from crate `log`.

use std::sync::Once;

use ::log::{LevelFilter, Log, Metadata, Record};

/// Installs a logger for crate `log`. Call it before the first run, for example where you build the scenario. Further
/// calls do nothing.
///
/// # Panics
/// If the program has another logger.
pub fn install_log() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| {
        ::log::set_logger(&Notes).expect("the program has no other logger");
        ::log::set_max_level(LevelFilter::Trace);
    });
}

struct Notes;

impl Log for Notes {
    fn enabled(&self, _: &Metadata<'_>) -> bool {
        sim::takes_notes()
    }

    fn log(&self, record: &Record<'_>) {
        sim::note(format_args!("{} {}: {}", record.level(), record.target(), record.args()));
    }

    fn flush(&self) {}
}
