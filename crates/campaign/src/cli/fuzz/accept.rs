//! The command `accept` that the verdict offers.

use std::collections::BTreeSet;
use std::path::Path;

use sim::is_hosted;

use super::super::{Context, shell_line};
use super::Fuzzed;
use crate::pipeline::{Cause, HandledFailure, Problem};
use crate::scenario::Scenario;

impl Fuzzed<'_> {
    /// Returns the command that accepts the new findings and gaps of a scenario. The failures of a state machine are bugs of the test's
    /// own author, who needs no such hint.
    pub(super) fn accept_command(&self, scenario: &Scenario) -> Option<String> {
        let Context { program, place, .. } = self.context;
        let is_own = |it: &&HandledFailure| it.counts() && it.failure.stored.case.scenario == scenario.name();
        let failures = self.findings.failures().filter(is_own).filter(|_| is_hosted(scenario.spec()) && !self.is_shard);
        let cases = Vec::from_iter(failures.filter_map(HandledFailure::path));
        let gap = |problem: &Problem| match &problem.cause {
            Cause::Untested { warning, .. } if warning.is_gap => {
                Some(if warning.goal.is_some() { warning.name() } else { warning.check.name().to_owned() })
            }
            _ => None,
        };
        let problems = self.findings.problems.iter().filter(|it| it.scenario == scenario.name());
        let gaps = BTreeSet::from_iter(problems.filter_map(gap));
        // Without any name, the command takes each stored case that fails.
        let is_stored = |case: &&Path| case.starts_with(&place.corpus);
        let needs_names = !gaps.is_empty() || !cases.iter().all(is_stored) || self.context.only_scenario().is_none();
        let mut words =
            Vec::from_iter(cases.iter().filter(|_| needs_names).map(|it| place.shown(it).display().to_string()));
        words.extend(gaps.iter().map(|gap| format!("--gap={gap}")));
        if !gaps.is_empty() && self.context.only_scenario().is_none() {
            words.push(format!("--scenario={}", scenario.name()));
        }
        let arguments = program.arguments(&shell_line(&words));
        (cases.len() + gaps.len() > 0).then(|| format!("{} accept {arguments}", program.name).trim_end().to_owned())
    }
}
