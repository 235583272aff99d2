//! The threads that the scheduler has held back for long. That is a fault, although no plan has it.

use std::cmp::Reverse;
use std::time::Duration;

use sim::{Record, Remark, STARVATION_MIN, Wording};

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
        if let Some(Remark::Starvation { length_ns, .. }) = record.remark()
            && let length = Duration::from_nanos(*length_ns)
            && length >= STARVATION_MIN
        {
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
    pub fn describe(&self, wording: &Wording) -> Vec<String> {
        let describe = |(_, record): (u64, &Record)| {
            let Remark::Starvation { thread, length_ns, .. } = record.remark()? else { return None };
            let length = Duration::from_nanos(*length_ns);
            Some(format!("at {} starve {thread} of {} for {length:.1?}", record.time, wording.node(record.node?)))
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

/// Returns the text of a switch between threads.
pub(super) fn switch(record: &Record) -> Option<String> {
    record.remark()?.switch()
}
