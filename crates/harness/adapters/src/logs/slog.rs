//! The bridge from crate `slog`.

use std::fmt::{Arguments, Write};

use ::slog::{Drain, KV, Key, Level, Logger, Never, OwnedKVList, Record, Serializer, o};

/// Returns a logger of crate `slog`, for code that expects one.
pub fn slog_logger() -> Logger {
    Logger::root(Notes, o!())
}

struct Notes;

impl Drain for Notes {
    type Ok = ();
    type Err = Never;

    fn is_enabled(&self, _: Level) -> bool {
        sim::takes_notes()
    }

    fn log(&self, record: &Record<'_>, values: &OwnedKVList) -> Result<(), Never> {
        if sim::takes_notes() {
            let mut line = Line(format!("{} {}: {}", record.level().as_str(), record.module(), record.msg()));
            let written = record.kv().serialize(record, &mut line).and_then(|()| values.serialize(record, &mut line));
            written.expect("a text takes any value");
            sim::note(line.0);
        }
        Ok(())
    }
}

/// A line that ends with keys and values.
struct Line(String);

impl Serializer for Line {
    fn emit_arguments(&mut self, key: Key, value: &Arguments<'_>) -> ::slog::Result {
        Ok(write!(self.0, ", {key}: {value}")?)
    }
}
