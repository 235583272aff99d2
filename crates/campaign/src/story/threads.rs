//! The threads of hosted programs in a failing run.

use sim::internal::Starvations;
use sim::{Case, Event, Outcome, Record, SWITCHES, THREAD_NOTE};

/// What a report says about threads.
#[derive(Default)]
pub(super) struct Threads {
    switches: u64,
    pub(super) starvations: Starvations,
    /// What each one waits for at the end, after the name of its node.
    waits: Vec<String>,
}

impl Threads {
    pub(super) fn count(&mut self, outcome: &Outcome) {
        self.switches = outcome.reached.get(SWITCHES).copied().unwrap_or(0);
    }

    pub(super) fn observe(&mut self, record: &Record) {
        self.starvations.observe(record);
        if let (Some(node), Event::Note { text }) = (record.node, &record.what) {
            self.waits.extend(text.strip_prefix(THREAD_NOTE).map(|wait| format!("{node}  {wait}")));
        }
    }

    /// For example `PCT with depth 2, 1 switch`.
    pub(super) fn schedule(&self, case: &Case) -> Option<String> {
        let schedule = case.thread_schedule().filter(|_| self.switches > 0)?;
        Some(format!("{schedule}, {} {}", self.switches, if self.switches == 1 { "switch" } else { "switches" }))
    }

    /// Returns a paragraph with the waits.
    pub(super) fn waits(&self) -> Option<String> {
        (!self.waits.is_empty()).then(|| format!("sim: the threads at the end\n  {}", self.waits.join("\n  ")))
    }
}
