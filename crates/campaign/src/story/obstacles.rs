//! The absent calls, the limits and the outside names that the processes of a failure have met. They may be its cause, but most are harmless.

use sim::labels::OUTSIDE_PREFIX;
use sim::model::Wording;
use sim::{ABSENT_PREFIX, Case, LIMIT_PREFIX, NodeId, Outcome, PROCESS_PREFIX, Violation, is_of_engine};

/// Returns the lines for the block of a failed run.
pub(super) fn lines(case: &Case, outcome: &Outcome, wording: &Wording) -> Vec<String> {
    let processes = match outcome.violation().and_then(only_node) {
        Some(node) => vec![node],
        None => case.nodes.iter().copied().chain(case.workload.clients.iter().map(|load| load.id)).collect(),
    };
    let absent = list(outcome, wording, &processes, ABSENT_PREFIX, "tried").map(|list| {
        format!("absent: {list} (Squall responds like a kernel without this feature; most programs do without it)")
    });
    let limits = list(outcome, wording, &processes, LIMIT_PREFIX, "reached").map(|list| format!("limits: {list}"));
    let outside = list(outcome, wording, &processes, OUTSIDE_PREFIX, "looked up").map(|list| {
        format!("outside: {list} (no machine of the simulation has such a name; a stub service can take it)")
    });
    absent.into_iter().chain(limits).chain(outside).collect()
}

/// Returns the node that has failed by itself. A client often fails because of a server.
fn only_node(violation: &Violation) -> Option<NodeId> {
    violation.node.filter(|node| !node.is_client()).filter(|node| match &violation.witnesses[..] {
        [] => is_of_engine(&violation.signature),
        witnesses => witnesses.iter().all(|witness| witness.node == *node),
    })
}

/// For example `n1, n2 tried bpf, ptrace · c1 tried bpf`.
fn list(outcome: &Outcome, wording: &Wording, processes: &[NodeId], kind: &str, verb: &str) -> Option<String> {
    let mut groups: Vec<(String, Vec<&str>)> = Vec::new();
    for process in processes {
        let prefix = format!("{PROCESS_PREFIX}{process}.{kind}");
        let met: Vec<&str> = outcome.reached.keys().filter_map(|label| label.strip_prefix(&prefix)).collect();
        match groups.iter_mut().find(|(_, known)| *known == met) {
            Some((names, _)) => *names += &format!(", {}", wording.node(*process)),
            None if met.is_empty() => {}
            None => groups.push((wording.node(*process), met)),
        }
    }
    let parts: Vec<String> = groups.iter().map(|(names, met)| format!("{names} {verb} {}", met.join(", "))).collect();
    (!parts.is_empty()).then(|| parts.join(" · "))
}
