//! Passes on the trace of a run that may [start again](crate::repeat_with_loop).

use crate::event::Record;

/// The records of the present attempt, and behind them the rest of the last one.
#[derive(Default)]
pub(super) struct Relay {
    records: Vec<Record>,
    /// The number of those of the present attempt.
    taken: usize,
    /// The number of those that the reader has.
    passed: usize,
}

impl Relay {
    pub(super) fn begin_attempt(&mut self) {
        self.taken = 0;
    }

    pub(super) fn take(&mut self, record: &Record) {
        if self.records.get(self.taken) != Some(record) {
            self.forget_rest();
            self.records.push(record.clone());
        }
        self.taken += 1;
    }

    /// Passes on the records that the reader lacks.
    pub(super) fn pass(&mut self, trace: &mut dyn FnMut(&Record)) {
        self.records[..self.taken].iter().skip(self.passed).for_each(trace);
        self.passed = self.passed.max(self.taken);
    }

    /// Passes on the rest of the last attempt.
    pub(super) fn finish(mut self, trace: &mut dyn FnMut(&Record)) {
        self.forget_rest();
        self.pass(trace);
    }

    /// The present attempt parts from the last one here. If the reader has more of that one, it needs all records again.
    fn forget_rest(&mut self) {
        self.records.truncate(self.taken);
        if self.passed > self.taken {
            self.passed = 0;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::Event;
    use crate::vocabulary::{Digest, Time};

    /// Returns what a reader gets from attempts with one record for each letter.
    fn read(attempts: &[&str], is_live: bool) -> String {
        let (mut relay, mut read) = (Relay::default(), String::new());
        let mut trace = |record: &Record| read.extend(char::from_u32(record.event as u32));
        for attempt in attempts {
            relay.begin_attempt();
            for event in attempt.chars().map(u64::from) {
                let what = Event::Note { text: String::new() };
                relay.take(&Record {
                    event,
                    time: Time::ZERO,
                    node: None,
                    causes: None,
                    what,
                    digest: Digest::START,
                    segment: None,
                });
                is_live.then(|| relay.pass(&mut trace));
            }
        }
        relay.finish(&mut trace);
        read
    }

    #[test]
    fn live_trace_begins_again_only_after_a_difference() {
        for (attempts, live) in [(["ab", "abc"], "abc"), (["abc", "axy"], "abcaxy"), (["abc", "ab"], "abcab")] {
            assert_eq!([read(&attempts, true), read(&attempts, false)], [live, attempts[1]]);
        }
    }
}
