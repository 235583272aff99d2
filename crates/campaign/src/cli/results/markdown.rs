//! The results as Markdown: a table, the failures with the new ones first, and the worth of the silence.

use std::fmt::Write;

use serde_json::Value;

use super::{Results, Simulation};
use crate::sorting::sort_by_key;

impl Results {
    pub(super) fn markdown(&self) -> String {
        let simulations = self.simulations();
        let mut text = String::from("| simulation | seeds | result |\n|---|--:|---|\n");
        for simulation in &simulations {
            let _ = writeln!(text, "| {} | {} | {} |", simulation.name, simulation.seeds, result(simulation));
        }
        let failures = simulations.iter().flat_map(|it| it.failures.iter().map(|failure| (it.name, failure)));
        let mut failures: Vec<_> = failures.collect();
        sort_by_key(&mut failures, |(_, failure)| !failure.is_new());
        for (name, failure) in failures {
            text += &section(name, &failure.signature, &failure.age(), &failure.message, &failure.replay);
        }
        for (name, fixed) in simulations.iter().flat_map(|it| it.fixed.iter().map(|fixed| (it.name, fixed))) {
            text += &section(name, &fixed.signature, "fixed", &fixed.message, &fixed.replay);
        }
        for stored in self.stored_cases.iter().filter(|stored| stored.fixed) {
            let _ = write!(text, "\nFixed: `{}`\n", stored.case);
        }
        let silence: String = simulations.iter().flat_map(silence).collect();
        if !silence.is_empty() {
            let _ = write!(text, "\n**Further seeds**\n\n{silence}");
        }
        text + &self.range()
    }

    /// Names the seeds, and the command that runs them again.
    fn range(&self) -> String {
        let text = |name: &str| self.heading.get(name).and_then(Value::as_str);
        let night = self.heading.get("night").filter(|night| **night != 0).map(|night| format!("night {night} of "));
        let range = text("base").map(|base| format!("\nThe seeds belong to {}base {base}.", night.unwrap_or_default()));
        let again = text("command").map(|command| format!(" `{command}` runs them again in one process."));
        range.map(|range| range + &again.unwrap_or_default() + "\n").unwrap_or_default()
    }
}

fn result(Simulation { failures, problems, fixed, .. }: &Simulation<'_>) -> String {
    let new = failures.iter().filter(|failure| failure.is_new()).count();
    let mut parts: Vec<String> = Vec::new();
    parts.extend((!failures.is_empty()).then(|| format!("{} failed, {new} new", failures.len())));
    parts.extend(problems.iter().map(|it| format!("{}{}", it.message, if it.counts() { "" } else { " (not new)" })));
    parts.extend(parts.is_empty().then(|| "passed".to_owned()));
    parts.extend((!fixed.is_empty()).then(|| format!("{} fixed", fixed.len())));
    parts.join("; ")
}

fn section(scenario: &str, signature: &str, age: &str, message: &str, replay: &str) -> String {
    format!("\n**{signature}** ({age}) in `{scenario}`\n\n{message}\n\n```console\n$ {replay}\n```\n")
}

fn silence(simulation: &Simulation<'_>) -> Vec<String> {
    let lines = simulation.silence.iter().chain(simulation.fixed.iter().map(|fixed| &fixed.evidence));
    lines.map(|line| format!("- `{}`: {line}\n", simulation.name)).collect()
}
