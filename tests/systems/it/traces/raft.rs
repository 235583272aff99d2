//! Three Raft nodes elect n2, and a client proposes two commands.

use sim::{Case, Event, Item, PlanEvent, Record};

use super::{outline, process, run};

fn calm(seed: u64) -> Case {
    super::calm("raft", seed, 2, &[("first_term_bits", 1), ("client_window", 1), ("transfers", 0)])
}

fn with_fault(fault: &str) -> Case {
    let mut case = calm(2);
    case.plan.items.push(Item::parse(fault).expect("a plan item"));
    case
}

/// Returns the first `lines` facts, operations and replies of a run, with its digest.
fn story(case: &Case, lines: usize) -> String {
    let (mut records, outcome) = run(case);
    records.retain(|record| {
        matches!(
            record.what,
            Event::Fact(_) | Event::Invoked { .. } | Event::Responded { .. } | Event::Plan(PlanEvent::Healed { .. })
        )
    });
    let line = |record: &Record| format!("{:?} {} {}\n", record.time, process(record), record.what);
    let printed: String = records.iter().take(lines).map(line).collect();
    format!("{printed}{} events, digest {}", outcome.events, outcome.digest)
}

/// Returns the first `lines` lines of the full trace, like `replay --trace text`.
fn trace(case: &Case, lines: usize) -> String {
    let (records, _) = run(case);
    Vec::from_iter(records.iter().take(lines).map(Record::to_string)).join("\n")
}

#[test]
fn facts_of_an_election_and_two_operations() {
    insta::assert_snapshot!(story(&calm(2), 80));
}

#[test]
fn trace_of_the_first_events() {
    insta::assert_snapshot!(trace(&calm(2), 42));
}

#[test]
fn crash_of_the_leader() {
    let case = with_fault("at 0.3s crash n2 for 1s");
    let trace = outline(&case, &["restarted", "recovered", "voted", "elected", "appended", "committed"]);
    assert!(trace.contains("elected in term 2"), "the crash has missed the leader:\n{trace}");
    let description = "The leader crashes, and another node takes over. The old leader reads its log and catches up.";
    insta::with_settings!({ description => description }, { insta::assert_snapshot!(trace) });
}

#[test]
fn healed_partition_with_a_conflicting_log() {
    let case = with_fault("at 0.25s cut off n2+c1 for 1s");
    let trace = outline(&case, &["elected", "deposed", "appended", "truncated", "committed"]);
    let description =
        "The leader is cut off with the client, and appends each retry. The next leader overwrites these entries.";
    insta::with_settings!({ description => description }, { insta::assert_snapshot!(trace) });
}
