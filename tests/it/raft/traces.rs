//! Snapshots of short runs with fixed seeds.
//!
//! If they change, seeds or digests have changed. The changelog must mention it.

use sim::{Case, Event, Expansion, FaultKind, Hex, NodeId, PlanEvent, Record, RunOptions, Time};

use crate::registered;

/// Returns a case with three nodes, one client and no faults.
fn calm(seed: u64) -> Case {
    let mut case = registered("raft").spec().expand(Hex(seed), &Expansion { without: FaultKind::ALL.to_vec() });
    case.knobs.extend([("first_term_bits".into(), 1), ("client_window".into(), 1), ("transfers".into(), 0)]);
    case.nodes = [1, 2, 3].map(NodeId::node).to_vec();
    case.workload.clients.truncate(1);
    case.workload.clients.iter_mut().for_each(|load| load.operations = 2);
    case.plan.heal.at_ns = Time::from_nanos(2_000_000_000);
    case
}

/// Returns the first `lines` facts, operations and replies of a run, with its digest.
fn story(case: &Case, lines: usize) -> String {
    let mut printed = Vec::new();
    let mut keep = |record: &Record| match record.what {
        Event::Fact(_) | Event::Invoked { .. } | Event::Responded { .. } | Event::Plan(PlanEvent::Healed { .. }) => {
            printed.push(format!(
                "{:?} {} {}",
                record.time,
                record.node.map_or("*".into(), |id| id.to_string()),
                record.what
            ));
        }
        _ => {}
    };
    let options = &mut RunOptions { trace: Some(&mut keep), ..RunOptions::default() };
    let outcome = registered("raft").run(case, options).expect("the case fits");
    printed.truncate(lines);
    printed.push(format!("{} events, digest {}", outcome.events, outcome.digest));
    printed.join("\n")
}

/// Returns the first `lines` lines of the full trace, like `replay --trace text`.
fn trace(case: &Case, lines: usize) -> String {
    let mut printed = Vec::new();
    let mut keep = |record: &Record| printed.push(record.to_string());
    let options = &mut RunOptions { trace: Some(&mut keep), ..RunOptions::default() };
    registered("raft").run(case, options).expect("the case fits");
    printed.truncate(lines);
    printed.join("\n")
}

#[test]
fn facts_of_an_election_and_two_operations() {
    insta::assert_snapshot!(story(&calm(2), 80));
}

#[test]
fn trace_of_the_first_events() {
    insta::assert_snapshot!(trace(&calm(2), 42));
}
