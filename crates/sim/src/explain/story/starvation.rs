//! The threads that the scheduler has held back for long. That is a fault, although no plan has it.

use std::cmp::Reverse;
use std::time::Duration;

use crate::case::parts::SWITCH_NOTE;
use crate::event::{Event, Record};
use crate::vocabulary::Time;

/// A starvation of this length is a fault. A shorter one is as ordinary as a time slice.
pub const STARVATION_MIN: Duration = Duration::from_millis(1);

/// Stands between the thread and the time in the note about a starvation.
pub const STARVES_FOR: &str = " starves for ";

/// The number of starvations that a report names.
const NAMED_MAX: usize = 3;

/// The longest starvations of a run.
#[derive(Default)]
pub struct Starvations {
    /// In their order, each with its length and the ordinal of its record.
    longest: Vec<(Duration, u64, Record)>,
    count: usize,
    heard: u64,
}

impl Starvations {
    /// Takes the next record.
    pub fn observe(&mut self, record: &Record) {
        if let Some(length) = parts(record).and_then(|(_, length)| parse(length)).filter(|it| *it >= STARVATION_MIN) {
            self.count += 1;
            self.longest.push((length, self.heard, record.clone()));
            let shortest = (0..self.longest.len()).min_by_key(|index| (self.longest[*index].0, Reverse(*index)));
            if let Some(shortest) = shortest.filter(|_| self.longest.len() > NAMED_MAX) {
                self.longest.remove(shortest);
            }
        }
        self.heard += 1;
    }

    /// Describes them like the items of a plan, such as ``at 0.100s starve thread 2 `writer` of n1 for 1.2s``.
    pub fn describe(&self, plan_origin: Time) -> Vec<String> {
        let describe = |(_, record): (u64, &Record)| {
            let ((name, length), node) = parts(record).zip(record.node)?;
            let time = Time::from_nanos(record.time.as_nanos().saturating_sub(plan_origin.as_nanos()));
            Some(format!("at {time} starve {name} of {node} for {length}"))
        };
        let rest = match self.count - self.longest.len() {
            0 => None,
            1 => Some("1 more starvation".to_owned()),
            count => Some(format!("{count} more starvations")),
        };
        self.records().filter_map(describe).chain(rest).collect()
    }

    pub(super) fn records(&self) -> impl Iterator<Item = (u64, &Record)> {
        self.longest.iter().map(|(_, ordinal, record)| (*ordinal, record))
    }
}

/// Returns the text of a note about a switch between threads.
pub(super) fn switch(record: &Record) -> Option<&str> {
    let Event::Note { text } = &record.what else { return None };
    text.strip_prefix(SWITCH_NOTE)
}

/// Returns the thread and the length of a starvation.
fn parts(record: &Record) -> Option<(&str, &str)> {
    let (name, rest) = switch(record)?.split_once(STARVES_FOR)?;
    Some((name, rest.split(' ').next()?))
}

/// Reads a length in tenths of milliseconds or of seconds, such as `1.2s`.
fn parse(length: &str) -> Option<Duration> {
    let (number, tenth_us) =
        length.strip_suffix("ms").zip(Some(100)).or(length.strip_suffix('s').zip(Some(100_000)))?;
    Some(Duration::from_micros(number.replace('.', "").parse::<u64>().ok()?.saturating_mul(tenth_us)))
}
