//! The threads of hosted programs in a failing run.

use explain::Starvations;
use sim::{Case, NodeId, Outcome, Record, Remark, SWITCHES, Wording};

/// What a report says about threads.
#[derive(Default)]
pub(super) struct Threads {
    switches: u64,
    pub(super) starvations: Starvations,
    /// What each one waits for at the end, with its node.
    waits: Vec<(NodeId, String)>,
}

impl Threads {
    pub(super) fn count(&mut self, outcome: &Outcome) {
        self.switches = outcome.reached.get(SWITCHES).copied().unwrap_or(0);
    }

    pub(super) fn observe(&mut self, record: &Record) {
        self.starvations.observe(record);
        if let (Some(node), Some(Remark::ThreadWaits { text })) = (record.node, record.remark()) {
            self.waits.push((node, text.clone()));
        }
    }

    /// For example `PCT with depth 2, 1 switch`.
    pub(super) fn schedule(&self, case: &Case) -> Option<String> {
        let schedule = case.settings.thread_schedule.filter(|_| self.switches > 0)?;
        Some(format!("{schedule}, {} {}", self.switches, if self.switches == 1 { "switch" } else { "switches" }))
    }

    /// Returns a paragraph with the waits.
    pub(super) fn waits(&self, wording: &Wording) -> Option<String> {
        let waits = Vec::from_iter(self.waits.iter().map(|(node, wait)| format!("{}  {wait}", wording.node(*node))));
        (!waits.is_empty()).then(|| format!("sim: the threads at the end\n  {}", waits.join("\n  ")))
    }
}
