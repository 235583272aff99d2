//! The results on one screen: a line for each of several scenarios, their notes, warnings and incidents, and the [verdict](super::verdict).

use std::borrow::Cow;
use std::fmt::Write;

use serde_json::Value;

use super::{Results, Scenario};
use crate::inert::inert;
use crate::logs::plain;
use crate::report::choices::{ABSENT_CALLS, REACHED_LIMITS};

/// The limit for the summary together with the lines about known failures. It leaves two of 40 lines to `cargo squall`.
const LINES_MAX: usize = 38;

/// The warnings of one kind, the fixed failures, the absent calls, or the reached limits.
struct Group<'a> {
    /// For example `warning: unjudged`.
    heading: String,
    advice: &'a str,
    /// Each scenario with its details.
    items: Vec<(&'a str, Cow<'a, str>)>,
    /// Whether it takes one line, without the details.
    is_folded: bool,
}

impl Results {
    /// Returns the summary for a terminal. Warnings of one kind share a line if the text would not fit on a screen.
    pub fn summary(&self) -> String {
        let mut text = String::new();
        for scenario in self.scenarios.iter().filter(|_| self.scenarios.len() > 1) {
            let _ = writeln!(text, "{}", self.line_of(scenario));
        }
        for Scenario { name, rest, .. } in &self.scenarios {
            for note in rest.get("notes").and_then(|notes| notes.as_array()).into_iter().flatten() {
                let _ = writeln!(text, "{name}: {}", plain(note.as_str().unwrap_or_default()));
            }
        }
        let known = self.scenarios.iter().flat_map(|scenario| &scenario.failures).filter(|it| it.known).count();
        let mut groups = self.groups();
        let incidents: Vec<String> = self.scenarios.iter().flat_map(Scenario::incident_lines).collect();
        let verdict = self.verdict();
        let taken = text.lines().count() + incidents.len() + known + verdict.lines().count() + 1;
        fold(&mut groups, LINES_MAX.saturating_sub(taken));
        groups.iter().for_each(|group| group.write(&mut text, self.scenarios.len()));
        incidents.iter().for_each(|line| _ = writeln!(text, "{}", plain(line)));
        let gap = if text.is_empty() { "" } else { "\n" };
        inert(&format!("{text}{gap}{verdict}"))
    }

    fn groups<'a>(&'a self) -> Vec<Group<'a>> {
        let mut groups: Vec<Group<'a>> = Vec::new();
        let mut add =
            |heading: String, advice, item: (_, Cow<'a, str>)| match groups.iter_mut().find(|it| it.heading == heading)
            {
                Some(group) => group.items.push(item),
                None => groups.push(Group { heading, advice, is_folded: item.1.is_empty(), items: vec![item] }),
            };
        for Scenario { name, rest, .. } in &self.scenarios {
            let [absent, limits] = ["absent_calls", "reached_limits"].map(|key| {
                let entries = rest.get(key).and_then(Value::as_array).into_iter().flatten();
                entries.filter_map(Value::as_str).collect::<Vec<_>>().join(", ")
            });
            for (heading, list) in [(ABSENT_CALLS, absent), (REACHED_LIMITS, limits)] {
                if !list.is_empty() {
                    add(heading.to_owned(), "", (name.as_str(), list.into()));
                }
            }
        }
        for scenario @ Scenario { name, fixed, .. } in &self.scenarios {
            for [kind, seen, advice] in self.warnings(scenario) {
                add(format!("warning: {kind}"), advice, (name.as_str(), seen.into()));
            }
            fixed.iter().for_each(|fixed| add("fixed: failure".to_owned(), "", (name, fixed.evidence.as_str().into())));
        }
        groups
    }
}

impl Group<'_> {
    fn line_count(&self) -> usize {
        if self.is_folded { 1 } else { self.items.len() }
    }

    /// The advice is the same for all items, so only the last line has it.
    fn write(&self, text: &mut String, scenario_count: usize) {
        let Group { heading, advice, items, is_folded } = self;
        let lines: Vec<String> = if *is_folded {
            let mut names: Vec<&str> = items.iter().map(|(name, _)| *name).collect();
            names.dedup();
            let is_everywhere = scenario_count > 1 && names.len() == scenario_count;
            vec![format!("{heading} in {}", if is_everywhere { "all scenarios".to_owned() } else { names.join(", ") })]
        } else {
            items.iter().map(|(name, seen)| format!("{heading} in {name}: {seen}")).collect()
        };
        let _ = writeln!(text, "{}{}{advice}", lines.join("\n"), if advice.is_empty() { "" } else { "; " });
    }
}

/// Folds the longest groups until all fit into this number of lines, or until all are folded.
fn fold(groups: &mut [Group<'_>], room: usize) {
    while groups.iter().map(Group::line_count).sum::<usize>() > room {
        match groups.iter_mut().max_by_key(|group| group.line_count()) {
            Some(longest) if longest.line_count() > 1 => longest.is_folded = true,
            _ => break,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Returns the summary of scenarios that each miss two goals. The first one also fails a health check.
    fn summary(scenario_count: usize) -> String {
        let scenario = |index: usize| {
            let missed = |goal: &str| json!({ "kind": "missed_goal", "seen": goal, "advice": "try" });
            let mut warnings = vec![missed("one"), missed("two")];
            warnings.extend((index == 0).then(|| json!({ "kind": "unjudged", "seen": "often", "advice": "help" })));
            json!({ "name": format!("s{index}"), "seeds": 5, "wall_ns": 1, "failures": [], "warnings": warnings })
        };
        let scenarios: Vec<Value> = (0..scenario_count).map(scenario).collect();
        let results =
            json!({ "exit": 0, "exit_otherwise": 0, "problems": [], "scenarios": scenarios, "stored_cases": [] });
        serde_json::from_str::<Results>(&results.to_string()).expect("a report").summary()
    }

    #[test]
    fn warnings_keep_their_details_while_they_fit() {
        let lines = "warning: missed_goal in s9: one\nwarning: missed_goal in s9: two; try\n";
        assert!(summary(10).contains(lines), "{}", summary(10));
        assert!(summary(10).lines().count() <= LINES_MAX);
    }

    #[test]
    fn longest_kind_of_warning_is_folded_first() {
        let lines = "\nwarning: missed_goal in all scenarios; try\nwarning: unjudged in s0: often; help\n\nPASS ";
        assert!(summary(12).contains(lines), "{}", summary(12));
    }

    #[test]
    fn rows_and_kinds_of_warning_are_never_left_out() {
        assert_eq!(summary(50).lines().count(), 50 + 2 + 1 + 4);
    }
}
