//! Recognises the failures that a scenario accepts.
//!
//! Nothing here is an event, so a new table changes no run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use sim::{
    Checks, Event, Finding, Io, NodeId, Observed, Outcome, PROCESS_PREFIX, ProcessEvent, RunContext, RunState,
    Violation,
};

use crate::record::interned;
use crate::scenario_file::model::KnownFailure;
use crate::vocabulary::Vocabulary;

/// Brings the matches of the patterns `output` into the outcome of a run.
#[derive(Clone)]
pub(crate) struct Listener(RunState<Heard>);

#[derive(Clone, Default)]
struct Heard {
    failures: Arc<[KnownFailure]>,
    /// The labels of the patterns that each node has matched since its last boot.
    labels: BTreeMap<NodeId, BTreeSet<&'static str>>,
}

/// Takes a line of a node or a client.
pub(crate) fn hear(line: &str, io: &Io<'_, Vocabulary>) {
    let Some(mut heard) = io.context().lock::<Heard>() else { return };
    let Heard { failures, labels } = &mut *heard;
    for known in failures.iter() {
        if known.output.as_ref().is_some_and(|pattern| pattern.is_match(line)) {
            let label = interned(&format!("{PROCESS_PREFIX}{}{}", io.id(), label_end(&known.name)));
            labels.entry(io.id()).or_default().insert(label);
        }
    }
}

pub(crate) fn listener(failures: &Arc<[KnownFailure]>) -> Listener {
    let heard = RunState::<Heard>::default();
    heard.lock().failures = Arc::clone(failures);
    Listener(heard)
}

/// Returns the name and the reason of the first table that describes the failure of a run, as one line.
pub(crate) fn find(failures: &[KnownFailure], outcome: &Outcome) -> Option<String> {
    let violation = outcome.violation()?;
    let known = failures.iter().find(|known| {
        violation.signature.rsplit("::").next() == Some(&known.property)
            && known.message.as_ref().is_none_or(|pattern| pattern.is_match(&violation.explanation))
            && known.fault.is_none_or(|kind| outcome.faults.get(&kind).is_some_and(|count| count.fired > 0))
            && (known.output.is_none() || was_printed(&known.name, violation, outcome))
    })?;
    let reason = known.reason.replace(char::is_control, " ");
    Some(format!("{}: {}", known.name, reason.split_whitespace().collect::<Vec<_>>().join(" ")))
}

/// The line of one node must not excuse the exit of another. A failure of the whole cluster can have its cause in any node.
/// The line of a client excuses only a failure of this client.
fn was_printed(name: &str, violation: &Violation, outcome: &Outcome) -> bool {
    let failed = match violation.node {
        // A client that crashes has a bug of its own.
        Some(node) => (!node.is_client() || violation.signature.starts_with("sim::")).then_some(node),
        // The explanation of a missing recovery begins with the node that is not ready.
        None => violation
            .explanation
            .split(' ')
            .next()
            .and_then(|word| word.parse::<NodeId>().ok())
            .filter(|it| !it.is_client()),
    };
    let end = label_end(name);
    let mut nodes = outcome.reached.keys().filter_map(|label| label.strip_prefix(PROCESS_PREFIX)?.strip_suffix(&end));
    let counts = |id: NodeId| match id.is_client() {
        true => violation.node == Some(id),
        false => failed.is_none_or(|failed| failed == id),
    };
    nodes.any(|node| node.parse().is_ok_and(counts))
}

fn label_end(name: &str) -> String {
    format!(".known.{name}")
}

impl Checks<Vocabulary> for Listener {
    fn share_state(&self, context: &mut RunContext) {
        context.share(&self.0);
    }

    /// A program prints nothing before the event of its boot.
    fn observe(&mut self, observed: &Observed<'_, Vocabulary>, _: &mut Vec<Finding>) {
        if let Event::Process(ProcessEvent::Booted { .. }) = observed.what {
            self.0.lock().labels.remove(&observed.node);
        }
    }

    fn reached(&self, goals: &mut BTreeMap<&'static str, u64>) {
        goals.extend(self.0.lock().labels.values().flatten().map(|label| (*label, 1)));
    }
}
