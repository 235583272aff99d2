//! The results on one screen: a line for each of several scenarios, their notes, warnings and incidents, and the [verdict](super::verdict).

use std::borrow::Cow;

use serde_json::Value;

use super::{Results, Scenario};
use crate::report::choices::{ABSENT_CALLS, REACHED_LIMITS};
use crate::rows::{Row, Rows, Tone};

/// The limit for the summary together with the lines about known failures. It leaves two of 40 lines to `cargo squall`.
const LINES_MAX: usize = 38;

/// The warnings of one kind, the fixed failures, the absent calls, or the reached limits.
struct Group<'a> {
    /// The kind of a warning, or the words of any other group.
    heading: &'a str,
    /// Only a warning has it.
    advice: Option<&'a str>,
    /// Each scenario with its details.
    items: Vec<(&'a str, Cow<'a, str>)>,
    /// Whether it takes one line, without the details.
    is_folded: bool,
}

impl Results {
    /// Returns the summary for a terminal. Warnings of one kind share a line if the text would not fit on a screen.
    pub fn summary(&self) -> Rows {
        let mut rows =
            Vec::from_iter(self.scenarios.iter().filter(|_| self.scenarios.len() > 1).map(|it| self.line_of(it)));
        for Scenario { name, rest, .. } in &self.scenarios {
            let notes = rest.get("notes").and_then(Value::as_array).into_iter().flatten();
            rows.extend(notes.map(|note| Row::from(format!("{name}: {}", note.as_str().unwrap_or_default()))));
        }
        let known = self.scenarios.iter().flat_map(|scenario| &scenario.failures).filter(|it| it.known).count();
        let incidents = Vec::from_iter(self.scenarios.iter().flat_map(Scenario::incident_rows));
        let (mut groups, verdict) = (self.groups(), self.verdict());
        let taken: usize =
            rows.iter().chain(&incidents).chain(&verdict.0).map(|row| row.to_string().lines().count()).sum();
        fold(&mut groups, LINES_MAX.saturating_sub(taken + known + 1));
        rows.extend(groups.iter().flat_map(|group| group.rows(self.scenarios.len())).chain(incidents));
        rows.extend((!rows.is_empty()).then(Row::default));
        Rows(rows).followed_by(verdict)
    }

    fn groups<'a>(&'a self) -> Vec<Group<'a>> {
        let mut groups: Vec<Group<'a>> = Vec::new();
        let mut add = |heading, advice: Option<&'a str>, item: (_, Cow<'a, str>)| match groups
            .iter_mut()
            .find(|it| it.heading == heading)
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
                    add(heading, None, (name.as_str(), list.into()));
                }
            }
        }
        for scenario @ Scenario { name, fixed, .. } in &self.scenarios {
            for [kind, seen, advice] in self.warnings(scenario) {
                add(kind, Some(advice), (name.as_str(), seen.into()));
            }
            fixed.iter().for_each(|fixed| add("fixed: failure", None, (name, fixed.evidence.as_str().into())));
        }
        groups
    }
}

impl Group<'_> {
    fn line_count(&self) -> usize {
        if self.is_folded { 1 } else { self.items.len() }
    }

    /// The advice is the same for all items, so only the last line has it.
    fn rows(&self, scenario_count: usize) -> Vec<Row> {
        let Group { heading, advice, items, is_folded } = self;
        let mut lines: Vec<String> = if *is_folded {
            let mut names: Vec<&str> = items.iter().map(|(name, _)| *name).collect();
            names.dedup();
            let is_everywhere = scenario_count > 1 && names.len() == scenario_count;
            vec![format!("{heading} in {}", if is_everywhere { "all scenarios".to_owned() } else { names.join(", ") })]
        } else {
            items.iter().map(|(name, seen)| format!("{heading} in {name}: {seen}")).collect()
        };
        let Some(advice) = advice else { return lines.into_iter().map(Row::from).collect() };
        if let Some(last) = lines.last_mut().filter(|_| !advice.is_empty()) {
            *last += &format!("; {advice}");
        }
        lines.iter().map(|line| Row::new(Tone::Doubt, "warning:", format_args!(" {line}"))).collect()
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
        serde_json::from_str::<Results>(&results.to_string()).expect("a report").summary().to_string()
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
