//! The kinds of line that a failing run prints, and a passing one does not.

use std::collections::BTreeMap;

use sim::{Case, End, NodeId, Record, Remark, RunOptions, Time};

use crate::errors::{RunErrors, without_faults};
use crate::run::Runs;
use crate::text::plain;
use crate::text::template;

/// The lines of a run, by template.
#[derive(Default)]
pub(crate) struct Kinds(BTreeMap<String, Kind>);

/// The first line with a template.
pub(crate) struct Kind {
    /// Its position among the kinds.
    pub(crate) order: usize,
    pub(crate) time: Time,
    pub(crate) node: NodeId,
    pub(crate) text: String,
    /// The remark, if the line is one of the harness.
    pub(crate) remark: Option<Remark>,
    /// The number of such lines, of all processes.
    pub(crate) count: u64,
}

impl Kinds {
    pub(crate) fn observe(&mut self, record: &Record) {
        let Some((node, line)) = record.node.zip(record.log_line()) else { return };
        let (order, template) = (self.0.len(), template(&line));
        if !template.is_empty() {
            let first = || Kind {
                order,
                time: record.time,
                node,
                text: plain(&line),
                remark: record.remark().cloned(),
                count: 0,
            };
            self.0.entry(template).or_insert_with(first).count += 1;
        }
    }

    /// Returns the kinds that the case does not print without its faults, and the errors that it has then. If it does not pass then, it
    /// returns no kinds. This can take one run.
    pub(crate) fn unusual(mut self, runs: &Runs<'_>, case: &Case, has_errors: bool) -> (Kinds, RunErrors) {
        let calm = without_faults(runs.scenario.spec(), case);
        if (self.0.is_empty() && !has_errors) || calm == *case {
            return Default::default();
        }
        let mut forget = |record: &Record| _ = record.log_line().map(|line| self.0.remove(&template(&line)));
        let mut run = |runs: &Runs<'_>| {
            runs.run_watched(&calm, RunOptions { trace: Some(&mut forget), ..RunOptions::default() }, None, &|_| {})
        };
        // Most findings of a suite have the same run without faults, and an application can take a minute to boot.
        match if let Some(memo) = &runs.scenario.baseline_memo { runs.with_memo(memo, run) } else { run(runs) } {
            Ok((outcome, errors)) if matches!(outcome.end, End::Passed) => (self, errors),
            _ => Default::default(),
        }
    }

    /// Whether a line is of one of these kinds.
    pub(crate) fn contains(&self, line: &str) -> bool {
        !self.0.is_empty() && self.0.contains_key(&template(line))
    }

    pub(crate) fn in_order(&self) -> Vec<&Kind> {
        let mut kinds: Vec<&Kind> = self.0.values().collect();
        kinds.sort_by_key(|kind| kind.order);
        kinds
    }
}
