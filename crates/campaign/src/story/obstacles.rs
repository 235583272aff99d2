//! The absent calls, the limits and the outside names that the processes of a failure have met. They may be its cause, but most are harmless.

use sim::{Case, Finding, NodeId, Obstacle, Outcome, Wording, is_of_engine};

/// Returns the lines for the block of a failed run.
pub(super) fn lines(case: &Case, outcome: &Outcome, wording: &Wording) -> Vec<String> {
    let processes = match outcome.violation().and_then(only_node) {
        Some(node) => vec![node],
        None => case.nodes.iter().copied().chain(case.workload.clients.iter().map(|load| load.id)).collect(),
    };
    let absent = list(outcome, wording, &processes, |it| matches!(it, Obstacle::Absent(_)), "tried").map(|list| {
        format!("absent: {list} (Squall responds like a kernel without this feature; most programs do without it)")
    });
    let limits = list(outcome, wording, &processes, |it| matches!(it, Obstacle::Limit { .. }), "reached")
        .map(|list| format!("limits: {list}"));
    let outside =
        list(outcome, wording, &processes, |it| matches!(it, Obstacle::OutsideName(_)), "looked up").map(|list| {
            format!("outside: {list} (no machine of the simulation has such a name; a stub service can take it)")
        });
    absent.into_iter().chain(limits).chain(outside).collect()
}

/// Returns the node that has failed by itself. A client often fails because of a server.
fn only_node(violation: &Finding) -> Option<NodeId> {
    violation.node.filter(|node| !node.is_client()).filter(|node| match &violation.witnesses[..] {
        [] => is_of_engine(&violation.signature),
        witnesses => witnesses.iter().all(|witness| witness.node == *node),
    })
}

/// For example `n1, n2 tried bpf, ptrace · c1 tried bpf`.
fn list(
    outcome: &Outcome,
    wording: &Wording,
    processes: &[NodeId],
    is_listed: fn(&Obstacle) -> bool,
    verb: &str,
) -> Option<String> {
    let mut groups: Vec<(String, Vec<String>)> = Vec::new();
    for process in processes {
        let met = outcome.caveats.obstacles.iter().filter(|(id, obstacle)| id == process && is_listed(obstacle));
        let met = Vec::from_iter(met.map(|(_, obstacle)| obstacle.to_string()));
        match groups.iter_mut().find(|(_, known)| *known == met) {
            Some((names, _)) => *names += &format!(", {}", wording.node(*process)),
            None if met.is_empty() => {}
            None => groups.push((wording.node(*process), met)),
        }
    }
    let parts: Vec<String> = groups.iter().map(|(names, met)| format!("{names} {verb} {}", met.join(", "))).collect();
    (!parts.is_empty()).then(|| parts.join(" · "))
}
