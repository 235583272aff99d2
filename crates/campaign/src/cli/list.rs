//! The command `list` prints the scenarios.

use std::collections::BTreeMap;

use serde::Serialize;
use sim::{CHOICE_PREFIX, FaultClass, FaultKind};

use super::args::List;
use super::{CommandResult, Context, Exit};
use crate::scenario::{CoverageGoal, Exemption, Scenario};

#[derive(Serialize)]
struct Entry {
    name: String,
    about: &'static str,
    must_fail: Option<&'static str>,
    nodes: [u16; 2],
    clients: [u16; 2],
    properties: Vec<String>,
    ignored_properties: Vec<String>,
    goals: Vec<GoalEntry>,
    exempt: Vec<ExemptionEntry>,
    allow: Vec<&'static str>,
    knobs: Vec<KnobEntry>,
    triggers: Vec<&'static str>,
    tolerated: Vec<&'static str>,
    detected: Vec<&'static str>,
    excluded: Vec<&'static str>,
}

#[derive(Serialize)]
struct GoalEntry {
    label: &'static str,
    needs_seeds: u64,
}

#[derive(Serialize)]
struct ExemptionEntry {
    label: &'static str,
    reason: &'static str,
}

#[derive(Serialize)]
struct KnobEntry {
    name: String,
    min: u64,
    max: u64,
}

impl Context<'_> {
    pub(super) fn list(&self, arguments: &List) -> CommandResult {
        let entries: Vec<Entry> = self.scenarios.iter().map(entry).collect();
        if arguments.json {
            print_line!("{}", serde_json::to_string_pretty(&entries).expect("a list is plain data"));
        } else {
            entries.iter().for_each(print);
        }
        Ok(Exit::Clean)
    }
}

fn entry(scenario: &Scenario) -> Entry {
    let Scenario { about, expected, .. } = scenario;
    let spec = scenario.spec();
    let of = |class: FaultClass| {
        let classed = FaultKind::ALL.into_iter().filter(|kind| spec.faults.class(*kind) == class);
        classed.map(FaultKind::name).collect()
    };
    let knobs = spec.knobs.iter();
    let knobs =
        knobs.map(|knob| KnobEntry { name: knob.name.clone(), min: *knob.values.start(), max: *knob.values.end() });
    Entry {
        name: spec.name.clone(),
        about,
        must_fail: expected.must_fail,
        nodes: [*spec.nodes.start(), *spec.nodes.end()],
        clients: [*spec.clients.start(), *spec.clients.end()],
        properties: scenario.signatures().to_vec(),
        ignored_properties: spec.ignored_properties.iter().cloned().collect(),
        goals: expected
            .goals
            .iter()
            .map(|&CoverageGoal { label, needs_seeds }| GoalEntry { label, needs_seeds })
            .collect(),
        exempt: expected.exempt.iter().map(|&Exemption { label, reason }| ExemptionEntry { label, reason }).collect(),
        allow: expected.allow.iter().map(|check| check.name()).collect(),
        knobs: knobs.collect(),
        triggers: spec.triggers.clone(),
        tolerated: of(FaultClass::Tolerated),
        detected: of(FaultClass::Detected),
        excluded: of(FaultClass::Excluded),
    }
}

fn print(entry: &Entry) {
    print_line!("{}", entry.name);
    if !entry.about.is_empty() {
        print_line!("  {}", entry.about);
    }
    if let Some(signature) = &entry.must_fail {
        print_line!("  must fail:  {signature}");
    }
    print_line!("  topology:   {}, {}", count(entry.nodes, "nodes"), count(entry.clients, "clients"));
    let (choices, knobs): (Vec<_>, Vec<_>) = entry.knobs.iter().partition(|knob| knob.name.starts_with(CHOICE_PREFIX));
    let knobs: Vec<String> = knobs.iter().map(|knob| format!("{} {}..{}", knob.name, knob.min, knob.max)).collect();
    let choices: Vec<&str> = choices.iter().filter(|knob| knob.max > 0).map(|knob| knob.name.as_str()).collect();
    line("properties", &entry.properties.join(", "));
    line("ignores", &entry.ignored_properties.join(", "));
    line("knobs", &knobs.join(", "));
    line("choices", &choices.join(", "));
    line("triggers", &entry.triggers.join(", "));
    let mut goals: BTreeMap<u64, Vec<&str>> = BTreeMap::new();
    entry.goals.iter().for_each(|goal| goals.entry(goal.needs_seeds).or_default().push(goal.label));
    for (needs_seeds, labels) in goals {
        line("goals", &format!("{} (in {needs_seeds} seeds)", labels.join(", ")));
    }
    entry.exempt.iter().for_each(|exempt| line("exempt", &format!("{}: {}", exempt.label, exempt.reason)));
    line("allows", &entry.allow.join(", "));
    line("tolerates", &entry.tolerated.join(", "));
    line("detects", &entry.detected.join(", "));
    line("excludes", &entry.excluded.join(", "));
    print_line!("");
}

fn count([fewest, most]: [u16; 2], what: &str) -> String {
    match (fewest, most) {
        (_, 0) => format!("no {what}"),
        _ if fewest == most => format!("{most} {what}"),
        _ => format!("{fewest} to {most} {what}"),
    }
}

fn line(heading: &str, text: &str) {
    if !text.is_empty() {
        print_line!("  {:<11} {text}", format!("{heading}:"));
    }
}
