//! Snapshots of short runs with fixed seeds.
//!
//! If they change, seeds or digests have changed. The changelog must mention it, and `docs/systems/development.md` has the steps.

mod raft;
mod ring;

use crate::registered;
use sim::{Case, End, Event, Expansion, FaultKind, Hex, NodeId, Outcome, PlanEvent, Record, RunOptions, Time};

/// Returns a case with three nodes, one client and no faults.
fn calm(scenario: &str, seed: u64, operations: u32, knobs: &[(&str, u64)]) -> Case {
    let mut case = registered(scenario).spec().expand(Hex(seed), &Expansion { without: FaultKind::ALL.to_vec() });
    case.knobs.extend(knobs.iter().map(|&(name, value)| (name.to_owned(), value)));
    case.nodes = [1, 2, 3].map(NodeId::node).to_vec();
    case.workload.clients.truncate(1);
    case.workload.clients[0].operations = operations;
    case.plan.heal.at_ns = Time::from_nanos(2_000_000_000);
    case
}

/// Runs a case that must pass.
fn run(case: &Case) -> (Vec<Record>, Outcome) {
    let mut records = Vec::new();
    let mut keep = |record: &Record| records.push(record.clone());
    let options = &mut RunOptions { trace: Some(&mut keep), ..RunOptions::default() };
    let outcome = registered(&case.scenario).run(case, options).expect("the case fits");
    assert_eq!(outcome.end, End::Passed);
    (records, outcome)
}

/// Returns the faults of a run, and its facts with these labels.
///
/// Each label must occur. Otherwise an accepted snapshot of a conflict could lose its conflict unnoticed.
fn outline(case: &Case, labels: &[&str]) -> String {
    let (records, outcome) = run(case);
    for label in labels {
        assert!(outcome.counts.contains_key(label), "the run has no fact `{label}`: choose another seed or fault");
    }
    let line = |record: &Record| {
        let text = match &record.what {
            Event::Fact(stated) if labels.contains(&stated.label) => stated.fact.clone(),
            Event::Plan(PlanEvent::Struck { .. } | PlanEvent::ItemEnded { .. }) => record.what.to_string(),
            _ => return None,
        };
        Some(format!("{}  {:2}  {text}\n", record.time, process(record)))
    };
    records.iter().filter_map(line).collect()
}

fn process(record: &Record) -> String {
    record.node.map_or("*".into(), |id| id.to_string())
}
