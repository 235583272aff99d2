//! The results on one screen: a row for each scenario, their total, what was tested and what is left, the warnings, the incidents, and the verdict.

use std::borrow::Cow;
use std::fmt::Write;
use std::time::Duration;

use serde_json::{Map, Value};

use super::super::Exit;
use super::{Failure, Results, Scenario};
use crate::inert::inert;
use crate::logs::plain;
use crate::pipeline::Warning;
use crate::quantity::{Quantity, Span, in_words};
use crate::report::choices::{ABSENT_CALLS, REACHED_LIMITS};
use crate::report::coverage::FAULT;

/// The limit for the summary together with the lines about known failures. It leaves two of 40 lines to `cargo squall`.
const LINES_MAX: usize = 38;

/// The figures of a scenario, or their sum.
#[derive(Default)]
struct Row {
    cases: u64,
    seeds: u64,
    events: u64,
    answered: u64,
    faults: u64,
    goals_hit: u64,
    goals: u64,
    failed: u64,
    virtual_ns: u64,
    wall_ns: u64,
}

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
        let width = self.scenarios.iter().map(|scenario| scenario.name.chars().count()).fold(8, usize::max);
        let mut text = format!(
            "{:width$}  cases   seeds   events answered   faults     goals  failed   virtual      wall  digest\n",
            "scenario"
        );
        let mut total = Row::default();
        for scenario in &self.scenarios {
            let mut row = Row::default();
            row.add(scenario);
            total.add(scenario);
            let _ = writeln!(text, "{:width$}{}  {}", scenario.name, row.text(), string(scenario.rest.get("digest")));
        }
        if self.scenarios.len() > 1 {
            let _ = writeln!(text, "{:width$}{}", "total", total.text());
        }
        text.push('\n');
        for scenario @ Scenario { name, rest, .. } in &self.scenarios {
            if let Some(line) = scenario.tested_faults() {
                let _ = writeln!(text, "{name}: {line}");
            }
            let sweep = rest.get("sweep");
            for progress in sweep.into_iter().chain(sweep.and_then(|sweep| sweep.get("first_round"))) {
                let _ = writeln!(text, "{name}: {}", string(progress.get("line")));
            }
            for note in rest.get("notes").and_then(|notes| notes.as_array()).into_iter().flatten() {
                let _ = writeln!(text, "{name}: {}", plain(note.as_str().unwrap_or_default()));
            }
        }
        let known = self.scenarios.iter().flat_map(|scenario| &scenario.failures).filter(|it| it.known).count();
        let mut groups = self.groups();
        let incidents: Vec<String> = self.scenarios.iter().flat_map(Scenario::incident_lines).collect();
        fold(&mut groups, LINES_MAX.saturating_sub(text.lines().count() + incidents.len() + known + 1));
        groups.iter().for_each(|group| group.write(&mut text, self.scenarios.len()));
        incidents.iter().for_each(|line| _ = writeln!(text, "{}", plain(line)));
        inert(&(text + &self.verdict(known)))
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
        // After a find, the user needs a fix, and no more seeds.
        let has_found = matches!(self.exit(), Exit::Safety | Exit::Liveness | Exit::Divergence)
            || self.scenarios.iter().flat_map(|scenario| &scenario.failures).any(|failure| !failure.known);
        for scenario @ Scenario { name, fixed, .. } in &self.scenarios {
            let warnings = scenario.warnings().filter(|[kind, ..]| !has_found || *kind != Warning::FewSeeds.kind());
            for [kind, seen, advice] in warnings {
                add(format!("warning: {kind}"), advice, (name.as_str(), seen.into()));
            }
            fixed.iter().for_each(|fixed| add("fixed: failure".to_owned(), "", (name, fixed.evidence.as_str().into())));
        }
        groups
    }

    /// Returns the last line.
    fn verdict(&self, known: usize) -> String {
        let mut text = match self.exit() {
            Exit::Clean => "passed".to_owned(),
            Exit::Interrupted => "interrupted".to_owned(),
            exit => format!("failed with exit code {}", exit as u8),
        };
        if known > 0 {
            let _ = write!(text, ", with {known} known {}", if known == 1 { "failure" } else { "failures" });
        }
        if let count @ 1.. = self.scenarios.iter().map(|scenario| scenario.incidents.len()).sum::<usize>() {
            let _ = write!(text, ", with {count} {}", if count == 1 { "incident" } else { "incidents" });
        }
        let untested = self.scenarios.iter().filter_map(|it| Some(format!("{} {}", it.name, it.untested()?)));
        let untested: Vec<String> = untested.collect();
        if !untested.is_empty() {
            let _ = write!(text, "{} {}", if self.exit() == Exit::Clean { ", but" } else { ";" }, untested.join(", "));
        }
        // A test that dies leaves no base.
        if let Some(base) = self.heading.get("base").and_then(Value::as_str) {
            let _ = write!(text, "; base {base}");
        }
        if let night @ 1.. = number(self.heading.get("night")) {
            let _ = write!(text, ", night {night}");
        }
        text + "; --verbose shows the faults, facts and goals of each scenario\n"
    }
}

impl Scenario {
    /// Names the kinds of fault that the seeds of hosted programs have injected, and those that are left. State machines run so many
    /// seeds that a kind is left only by mistake, which has a warning.
    fn tested_faults(&self) -> Option<String> {
        self.median_seed.as_ref()?;
        let entries = |name: &str| self.rest.get(name).and_then(Value::as_object).into_iter().flatten();
        let fired = entries("faults").filter(|(_, total)| number(total.get("fired")) > 0);
        let tested: Vec<&str> = fired.map(|(kind, _)| kind.as_str()).collect();
        let sought = entries("reach").filter(|(_, goal)| goal.get("exempt").is_none());
        let kinds = sought.filter_map(|(goal, _)| goal.strip_prefix(FAULT));
        let left: Vec<&str> = kinds.filter(|kind| !tested.contains(kind)).collect();
        let seeds = if self.seeds == 1 { "the seed has" } else { "the seeds have" };
        Some(match (tested.is_empty(), left.is_empty()) {
            (true, _) => format!("{seeds} injected no fault"),
            (false, true) => format!("{seeds} injected each enabled kind of fault: {}", in_words(&tested)),
            (false, false) => format!("{seeds} injected {}; not yet {}", in_words(&tested), in_words(&left)),
        })
    }
}

impl Row {
    fn add(&mut self, Scenario { seeds, wall_ns, failures, rest, .. }: &Scenario) {
        let entries = |name: &str| rest.get(name).and_then(Value::as_object).into_iter().flat_map(Map::values);
        self.cases += number(rest.get("cases"));
        self.seeds += seeds;
        self.events += number(rest.get("events"));
        self.answered += number(rest.get("answered"));
        self.faults += entries("faults").map(|kind| number(kind.get("fired"))).sum::<u64>();
        for goal in entries("reach").filter(|goal| goal.get("exempt").is_none()) {
            self.goals_hit += u64::from(string(goal.get("state")) == "hit");
            self.goals += 1;
        }
        self.failed += failures.iter().map(|Failure { rest, .. }| number(rest.get("hits"))).sum::<u64>();
        // A night on a cluster simulates centuries.
        self.virtual_ns = self.virtual_ns.saturating_add(number(rest.get("virtual_ns")));
        self.wall_ns += wall_ns;
    }

    fn text(&self) -> String {
        let Row { cases, failed, .. } = self;
        let [seeds, events, answered, faults] = [self.seeds, self.events, self.answered, self.faults].map(Quantity);
        let [spent, wall] = [self.virtual_ns, self.wall_ns].map(|nanos| Span(Duration::from_nanos(nanos)));
        let goals = format!("{}/{}", self.goals_hit, self.goals);
        format!(
            " {cases:>6} {seeds:>7} {events:>8} {answered:>8} {faults:>8} {goals:>9} {failed:>7} {spent:>9} {wall:>9}"
        )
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

/// The tests of a project can have an older release than `cargo squall`, so a field can be absent.
fn number(field: Option<&Value>) -> u64 {
    field.and_then(Value::as_u64).unwrap_or_default()
}

fn string(field: Option<&Value>) -> &str {
    field.and_then(Value::as_str).unwrap_or_default()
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

    /// Returns the summary of one scenario with these further fields.
    fn summary_of(exit: Exit, fields: Value) -> String {
        let mut scenario = json!({ "name": "db", "seeds": 5, "wall_ns": 1, "failures": [] });
        scenario.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        let results = json!({
            "exit": exit as u8, "exit_otherwise": 0, "problems": [], "scenarios": [scenario], "stored_cases": []
        });
        serde_json::from_str::<Results>(&results.to_string()).expect("a report").summary()
    }

    #[test]
    fn hosted_programs_name_the_tested_faults_and_those_that_are_left() {
        let reach = json!({ "fault:crash": {}, "fault:loss": { "exempt": "why" }, "fault:pause": {}, "voted": {} });
        for (crashes, pauses, expected) in
            [(0, 0, "no fault"), (2, 0, "crash; not yet pause"), (2, 1, "each enabled kind of fault: crash and pause")]
        {
            let faults = json!({ "crash": { "fired": crashes }, "pause": { "fired": pauses } });
            let mut fields = json!({ "faults": faults, "reach": reach, "choices": { "sim.os.split_ppm": 7 } });
            assert!(summary_of(Exit::Clean, fields.clone()).contains("\n\npassed; "), "a state machine has no line");
            fields["median_seed"] = json!({ "restarts": 1, "longest_outage_ns": 1 });
            let text = summary_of(Exit::Clean, fields);
            assert!(text.contains(&format!("\n\ndb: the seeds have injected {expected}\npassed; ")), "{text}");
        }
    }

    #[test]
    fn only_a_campaign_without_a_find_asks_for_more_seeds() {
        let fields = json!({ "warnings": [{ "kind": "few_seeds", "seen": "", "advice": "raise --time" }] });
        let exits = [Exit::Clean, Exit::Missed, Exit::Safety, Exit::Liveness];
        let asks = exits.map(|exit| summary_of(exit, fields.clone()).contains("raise --time"));
        assert_eq!(asks, [true, true, false, false]);
    }

    #[test]
    fn warnings_keep_their_details_while_they_fit() {
        let lines = "warning: missed_goal in s10: one\nwarning: missed_goal in s10: two; try\n";
        assert!(summary(11).contains(lines), "{}", summary(11));
        assert_eq!(summary(11).lines().count(), LINES_MAX);
    }

    #[test]
    fn longest_kind_of_warning_is_folded_first() {
        let lines = "\n\nwarning: missed_goal in all scenarios; try\nwarning: unjudged in s0: often; help\npassed; ";
        assert!(summary(12).contains(lines), "{}", summary(12));
    }

    #[test]
    fn rows_and_kinds_of_warning_are_never_left_out() {
        assert_eq!(summary(50).lines().count(), 50 + 2 + 4);
    }
}
