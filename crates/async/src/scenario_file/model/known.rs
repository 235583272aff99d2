//! The tables `[known.NAME]`: failures that a scenario accepts.
//!
//! Nothing here is an event, so a new table changes no run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::Deserialize;
use sim::{
    ASSERTION_PREFIX, Checks, Event, FaultKind, Finding, Io, NodeId, Observed, Outcome, PROCESS_PREFIX, ProcessEvent,
    RunContext, RunState, Violation,
};

use super::goals::Name;
use crate::record::interned;
use crate::scenario_file::toml::values::Pattern;
use crate::vocabulary::Vocabulary;

/// The properties that a program can violate, apart from its assertions.
const PROPERTIES: [&str; 18] = [
    "linearizability",
    "isolation",
    "bank",
    "messages",
    "client",
    "check",
    "command",
    "output",
    "init",
    "recovery",
    "stopped",
    "panic",
    "deadlock",
    "sanitizer",
    "not_ready",
    "no_progress",
    "message_storm",
    "too_many_events",
];

#[derive(Clone, Default, Deserialize)]
#[serde(try_from = "BTreeMap<Name, Known>")]
pub(crate) struct KnownFaults(Arc<BTreeMap<Name, Known>>);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Known {
    reason: String,
    property: Property,
    message: Option<Pattern>,
    output: Option<Pattern>,
    fault: Option<FaultKind>,
}

/// The second half of a signature. The first one is the name of the file, and changes with a copy.
#[derive(Deserialize)]
#[serde(try_from = "String")]
struct Property(String);

/// Brings the matches of the patterns `output` into the outcome of a run.
#[derive(Clone)]
pub(crate) struct Listener(RunState<Heard>);

#[derive(Clone, Default)]
struct Heard {
    faults: KnownFaults,
    /// The labels of the patterns that each node has matched since its last boot.
    labels: BTreeMap<NodeId, BTreeSet<&'static str>>,
}

/// Takes a line of a node.
pub(crate) fn hear(line: &str, io: &Io<'_, Vocabulary>) {
    let Some(mut heard) = io.context().lock::<Heard>() else { return };
    let Heard { faults, labels } = &mut *heard;
    for (name, known) in faults.0.iter() {
        if known.output.as_ref().is_some_and(|pattern| pattern.0.is_match(line)) {
            let label = interned(&format!("{PROCESS_PREFIX}{}{}", io.id(), label_end(name)));
            labels.entry(io.id()).or_default().insert(label);
        }
    }
}

impl KnownFaults {
    pub(crate) fn listener(&self) -> Listener {
        let heard = RunState::<Heard>::default();
        heard.lock().faults = self.clone();
        Listener(heard)
    }

    /// Returns the name and the reason of the first table that describes the failure of a run, as one line.
    pub(crate) fn find(&self, outcome: &Outcome) -> Option<String> {
        let violation = outcome.violation()?;
        let (name, known) = self.0.iter().find(|(name, known)| {
            violation.signature.rsplit("::").next() == Some(&known.property.0)
                && known.message.as_ref().is_none_or(|pattern| pattern.0.is_match(&violation.explanation))
                && known.fault.is_none_or(|kind| outcome.faults.get(&kind).is_some_and(|count| count.fired > 0))
                && (known.output.is_none() || was_printed(name, violation, outcome))
        })?;
        let reason = known.reason.replace(char::is_control, " ");
        Some(format!("{}: {}", name.0, reason.split_whitespace().collect::<Vec<_>>().join(" ")))
    }
}

/// The line of one node must not excuse the exit of another. A failure of the whole cluster can have its cause in any node.
fn was_printed(name: &Name, violation: &Violation, outcome: &Outcome) -> bool {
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
    nodes.any(|node| failed.is_none_or(|failed| failed.to_string() == node))
}

fn label_end(name: &Name) -> String {
    format!(".known.{}", name.0)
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

impl TryFrom<BTreeMap<Name, Known>> for KnownFaults {
    type Error = String;

    fn try_from(tables: BTreeMap<Name, Known>) -> Result<KnownFaults, String> {
        for (Name(name), Known { reason, message, output, .. }) in &tables {
            if reason.trim().is_empty() {
                return Err(format!("known.{name}: expected a `reason`, received an empty one"));
            }
            if message.is_none() && output.is_none() {
                return Err(format!("known.{name}: expected a pattern in `message` or `output`, received neither"));
            }
            // A stray `|` would accept every failure of the property.
            if let Some(Pattern(any)) = message.iter().chain(output).find(|pattern| pattern.0.is_match("")) {
                return Err(format!("known.{name}: expected a pattern that needs some text, received `{any}`"));
            }
        }
        Ok(KnownFaults(Arc::new(tables)))
    }
}

impl TryFrom<String> for Property {
    type Error = String;

    fn try_from(text: String) -> Result<Property, String> {
        let name = text.rsplit("::").next().unwrap_or_default();
        match PROPERTIES.contains(&name) || name.starts_with(ASSERTION_PREFIX) {
            true => Ok(Property(name.to_owned())),
            false => {
                Err(format!("expected one of {} or {ASSERTION_PREFIX}NAME, received `{text}`", PROPERTIES.join(", ")))
            }
        }
    }
}
