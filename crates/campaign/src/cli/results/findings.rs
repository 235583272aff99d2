//! The cause of a failure and the incidents of a scenario, as each form of the results shows them.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::{Failure, Scenario};
use crate::rows::{Row, Tone};

/// A longer plan has mostly faults that do not matter.
const ITEMS_MAX: usize = 10;

/// Damage that a system has survived.
#[derive(Serialize, Deserialize)]
pub(super) struct Incident {
    kind: String,
    message: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    comparison: Vec<String>,
    runs: u64,
    /// `new`, or `known` if the last campaign has listed it.
    state: String,
    plan: Vec<String>,
    pub(super) replay: Option<String>,
    #[serde(flatten)]
    rest: Map<String, Value>,
}

impl Incident {
    /// For example `exit, in 3 runs`.
    pub(super) fn heading(&self) -> String {
        let age = if self.state == "known" { ", as in the last campaign" } else { "" };
        format!("{}, in {} run{}{age}", self.kind, self.runs, if self.runs == 1 { "" } else { "s" })
    }

    /// Returns its message, its plan, and its operation with and without the fault.
    pub(super) fn text(&self) -> String {
        let comparison: String = self.comparison.iter().map(|line| format!("\n{line}")).collect();
        format!("{}{}{comparison}", self.message, plan_line(&self.plan))
    }
}

impl Failure {
    /// Returns its explanation, the lines with its cause, its plan, and its further triggers.
    pub(super) fn text(&self) -> String {
        let lines = |name: &str| {
            let all = self.rest.get(name).and_then(Value::as_array).into_iter().flatten();
            Vec::from_iter(all.filter_map(Value::as_str).map(str::to_owned))
        };
        let cause: String = lines("cause").iter().map(|line| format!("\n{line}")).collect();
        let also = |other: &Failure| {
            let line = other.rest.get("line").and_then(Value::as_str).unwrap_or_default();
            format!("\nalso:     {line}  {}", other.replay)
        };
        let others: String = self.others().iter().map(also).collect();
        let sentence = self.rest.get("sentence").and_then(Value::as_str).unwrap_or(&self.message);
        format!("{sentence}{cause}{}{others}", plan_line(&lines("plan")))
    }
}

impl Scenario {
    pub(super) fn incident_count(&self) -> u64 {
        self.incidents.len() as u64 + self.unlisted_incidents()
    }

    fn unlisted_incidents(&self) -> u64 {
        self.rest.get("more_incidents").and_then(Value::as_u64).unwrap_or_default()
    }

    /// Returns the lines about its incidents, for a terminal.
    pub(super) fn incident_rows(&self) -> Vec<Row> {
        let mut lines = Vec::new();
        for incident @ Incident { message, replay, .. } in &self.incidents {
            lines.push(Row::new(
                Tone::Doubt,
                "incident",
                format_args!(" in {} ({}): {message}", self.name, incident.heading()),
            ));
            // The message of any other incident names its service.
            let fault = incident.plan.last().filter(|_| incident.kind == "suite");
            lines.extend(fault.map(|fault| format!("  last fault: {fault}").into()));
            lines.extend(replay.iter().map(|replay| format!("  to see it: {replay}").into()));
        }
        if let more @ 1.. = self.unlisted_incidents() {
            lines.push(
                format!("{}: {more} less serious incidents are not listed; `known` can silence one", self.name).into(),
            );
        }
        lines
    }
}

fn plan_line(items: &[String]) -> String {
    let (earlier, last) = items.split_at(items.len().saturating_sub(ITEMS_MAX));
    match (earlier.len(), last.join(" · ")) {
        (_, last) if last.is_empty() => String::new(),
        (0, last) => format!("\nplan:     {last}"),
        (count, last) => format!("\nplan:     {count} earlier faults · {last}"),
    }
}
