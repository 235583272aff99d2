//! The failures that a scenario accepts.
//!
//! Nothing here is an event, so a further one changes no run.

use std::collections::BTreeSet;
use std::sync::Arc;

use campaign::{Acceptance, IncidentKind, IncidentRules, Scenario, ServerError, Severity, with_incident_rules};
use sim::{
    ASSERTION_PREFIX, BrokenProperty, Caveats, Checks, Event, FaultKind, Finding, Io, NodeId, Observed, Outcome,
    ProcessEvent, Shared, is_of_engine, property_of,
};

use super::pattern::TextPattern;
use crate::host::context::HostContext;
use crate::host::errors::FinalIncident;
use crate::run_state::RunState;
use crate::vocabulary::Vocabulary;

/// The property by which a known failure silences an incident of any kind.
const INCIDENT: &str = "incident";

/// The properties that the engine judges in each scenario.
const OF_ENGINE: [&str; 9] = [
    INCIDENT,
    "stopped",
    "panic",
    "deadlock",
    "sanitizer",
    "not_ready",
    "no_progress",
    "message_storm",
    "too_many_events",
];

/// A failure that a test [accepts](crate::builder::program::Program::known), such as a bug of a server that you cannot fix. A failure must meet all its
/// conditions.
///
/// ```
/// # use squall_async::{FaultKind, KnownFailure};
/// let torn_log = KnownFailure::new("stopped", "The server relies on atomic writes of sectors.")
///     .output("log: checksum mismatch")
///     .fault(FaultKind::TornWrite);
/// ```
#[derive(Clone, Debug)]
#[must_use]
pub struct KnownFailure(pub(crate) KnownFailureRule);

/// The conditions of a known failure, from Rust or from a scenario file.
#[derive(Clone, Debug)]
pub struct KnownFailureRule {
    pub name: String,
    pub reason: String,
    /// The second half of a signature. The first one is the name of the scenario, and changes with a copy of its file.
    pub property: String,
    pub message: Option<TextPattern>,
    pub output: Option<TextPattern>,
    /// The tables and prefixes of keys whose data may differ after a fault.
    pub data: Option<TextPattern>,
    pub fault: Option<FaultKind>,
    /// Only the lines of these nodes count, if it has any.
    pub nodes: Option<Vec<NodeId>>,
}

#[deny(missing_docs)]
impl KnownFailure {
    /// Describes a failure of this property: the signature after `FAILED` in the report, or its second half. Reports print the reason.
    ///
    /// It also needs a [message](Self::message) or an [output](Self::output), or it would hide each further bug of the property.
    /// An assertion needs neither, because its name is its message.
    /// The property `incident` silences an incident of any kind.
    pub fn new(property: &str, reason: &str) -> KnownFailure {
        let (property, reason) = (property_of(property).to_owned(), reason.to_owned());
        let name = String::new();
        let [message, output, data] = [None, None, None];
        KnownFailure(KnownFailureRule { name, reason, property, message, output, data, fault: None, nodes: None })
    }

    /// Demands that the explanation of the failure contains this text. Each further call adds an alternative.
    pub fn message(self, text: &str) -> KnownFailure {
        KnownFailure(KnownFailureRule { message: Some(or_text(self.0.message, text)), ..self.0 })
    }

    /// Demands that the failed node has printed a line with this text since its last boot. Any node counts for a wrong or missing
    /// answer. Each further call adds an alternative.
    pub fn output(self, text: &str) -> KnownFailure {
        KnownFailure(KnownFailureRule { output: Some(or_text(self.0.output, text)), ..self.0 })
    }

    /// Demands that this kind of fault has struck in the run, on any node.
    pub fn fault(self, kind: FaultKind) -> KnownFailure {
        KnownFailure(KnownFailureRule { fault: Some(kind), ..self.0 })
    }
}

impl KnownFailureRule {
    fn concerns(&self, node: NodeId) -> bool {
        self.nodes.as_ref().is_none_or(|nodes| nodes.contains(&node))
    }

    /// Whether a finding has its property and its message.
    fn describes(&self, finding: &Finding) -> bool {
        let is_failing_incident = IncidentKind::named(finding.property())
            .is_some_and(|it| it.signature(Severity::Failure) == finding.signature);
        (finding.property() == self.property || (self.property == INCIDENT && is_failing_incident))
            && self.message.as_ref().is_none_or(|it| it.is_match(&finding.message()))
    }

    fn has_fault(&self, outcome: &Outcome) -> bool {
        self.fault.is_none_or(|kind| outcome.faults.get(&kind).is_some_and(|count| count.fired > 0))
    }

    /// Whether the data equal those of a reference run, apart from its tables. A further one that differs is news.
    fn covers_data(&self, error: &ServerError) -> bool {
        let covers = |it: &TextPattern| error.differing.iter().any(|all| all.iter().all(|table| it.is_match(table)));
        self.data.as_ref().is_none_or(covers)
    }

    /// The line of any known failure is no news as an incident either. Only its own lines count, or it would silence each later one.
    fn silences(&self, error: &ServerError, outcome: &Outcome) -> bool {
        let message = format!("{} {}", error.host, error.sentence);
        let is_described = |pattern: &TextPattern| pattern.is_match(&message);
        let has_output = self.output.as_ref().map(|pattern| error.lines.iter().any(|line| pattern.is_match(line)));
        self.has_fault(outcome)
            && self.concerns(error.node)
            && match self.property == INCIDENT || error.incident.is_some_and(|kind| kind.name() == self.property) {
                true => {
                    has_output != Some(false)
                        && self.covers_data(error)
                        && self.message.as_ref().is_none_or(is_described)
                }
                false => has_output == Some(true),
            }
    }

    /// Returns its first mistake, in a scenario with these signatures.
    pub(crate) fn mistake(&self, signatures: &[String]) -> Option<String> {
        let own: Vec<&str> = signatures.iter().map(|signature| property_of(signature)).collect();
        if let Some(expected) = expected_property(&self.property, &own) {
            Some(format!("no property is called `{}`: expected {expected}", self.property))
        } else if self.reason.trim().is_empty() {
            Some("expected a reason that is not empty".into())
        } else if self.message.is_none() && self.output.is_none() && needs_pattern(&self.property) {
            Some("expected a text in `message` or `output`".into())
        } else if self.message.iter().chain(&self.output).any(|pattern| pattern.is_match("")) {
            Some("expected no empty text, which would accept each failure of the property".into())
        } else {
            None
        }
    }
}

fn or_text(earlier: Option<TextPattern>, text: &str) -> TextPattern {
    let mut texts = if let Some(TextPattern::AnyOf(texts)) = earlier { texts } else { Vec::new() };
    texts.push(text.to_owned());
    TextPattern::AnyOf(texts)
}

/// `stopped` covers each exit of each server, but an assertion makes one claim.
pub fn needs_pattern(property: &str) -> bool {
    !property.starts_with(ASSERTION_PREFIX)
}

/// Lists the valid properties, unless this is one. `own` are those of the scenario.
pub fn expected_property(property: &str, own: &[&str]) -> Option<String> {
    let all = [own, &OF_ENGINE].concat();
    (!all.contains(&property) && !is_of_incidents(property) && !property.starts_with(ASSERTION_PREFIX))
        .then(|| format!("one of {} or {ASSERTION_PREFIX}NAME", all.join(", ")))
}

/// Whether a property stands for all incidents, or for those of one kind.
pub fn is_of_incidents(property: &str) -> bool {
    property == INCIDENT || IncidentKind::named(property).is_some()
}

/// Brings the matches of the patterns `output` and `data` into the outcome of a run.
#[derive(Clone)]
pub struct KnownOutputCheck(RunState<OutputMatches>, RunState<FinalIncident>);

#[derive(Clone, Default)]
struct OutputMatches {
    failures: Arc<[KnownFailureRule]>,
    /// The names of the patterns that each process has matched since its last boot.
    matched: BTreeSet<(NodeId, String)>,
}

impl OutputMatches {
    fn hear(&mut self, id: NodeId, line: &str) {
        for known in self.failures.iter().filter(|known| known.concerns(id)) {
            if known.output.as_ref().is_some_and(|pattern| pattern.is_match(line)) {
                self.matched.insert((id, known.name.clone()));
            }
        }
    }
}

/// Takes a line of a node or a client.
pub fn hear(line: &str, io: &Io<'_, Vocabulary>) {
    HostContext::of(io.shared()).states.on_line.iter().for_each(|on_line| on_line(io.id(), line));
}

pub fn listener(failures: &Arc<[KnownFailureRule]>) -> KnownOutputCheck {
    let heard = RunState::<OutputMatches>::default();
    heard.lock().failures = Arc::clone(failures);
    KnownOutputCheck(heard, RunState::default())
}

/// Lets a scenario accept these failures, and gives it its rules for incidents.
pub fn accept(scenario: Scenario, failures: &Arc<[KnownFailureRule]>, fail_on: Vec<IncidentKind>) -> Scenario {
    let (accepted, silenced) = (Arc::clone(failures), Arc::clone(failures));
    let is_known =
        Box::new(move |error: &ServerError, outcome: &Outcome| silenced.iter().any(|it| it.silences(error, outcome)));
    let scenario = scenario.accepting(move |outcome| find(&accepted, outcome));
    with_incident_rules(scenario, IncidentRules { fail_on, is_known })
}

/// Returns the first known failure that describes the finding of a run.
fn find(failures: &[KnownFailureRule], outcome: &Outcome) -> Option<Acceptance> {
    let finding = outcome.violation()?;
    let known = failures.iter().find(|known| {
        known.describes(finding)
            && known.has_fault(outcome)
            && ((known.output.is_none() && known.data.is_none()) || was_printed(&known.name, blamed(finding), outcome))
    })?;
    Some(Acceptance::new(&known.name, &known.reason))
}

/// Returns the process whose output can excuse a finding. Without one, that of any server can.
fn blamed(finding: &Finding) -> Option<NodeId> {
    match (finding.node, finding.shortfall()) {
        // A client that crashes has a bug of its own. One whose response breaks a property has only revealed another's.
        (Some(node), _) => Some(node).filter(|_| !node.is_client() || is_of_engine(&finding.signature)),
        (None, Some(shortfall)) => Some(shortfall.failed.node),
        // A user's property returns only text, such as `n2 has no leader`.
        (None, None) => finding.message().split(' ').next()?.parse().ok().filter(|id: &NodeId| !id.is_client()),
    }
}

/// The line of one node must not excuse the exit of another. A failure of the whole cluster can have its cause in any node.
/// The line of a client excuses only a failure of this client.
fn was_printed(name: &str, blamed: Option<NodeId>, outcome: &Outcome) -> bool {
    let counts = |id: NodeId| match id.is_client() {
        true => outcome.violation().is_some_and(|violation| violation.node == Some(id)),
        false => blamed.is_none_or(|blamed| blamed == id),
    };
    outcome.caveats.known_output.iter().any(|(id, matched)| matched == name && counts(*id))
}

impl Checks<Vocabulary> for KnownOutputCheck {
    fn share_state(&self, shared: &mut Shared) {
        let (states, matches) = (&mut HostContext::edit(shared).states, self.0.share());
        states.on_line = Some(Arc::new(move |id, line| matches.lock().iter_mut().for_each(|it| it.hear(id, line))));
        states.final_incident = self.1.share();
    }

    /// A program prints nothing before the event of its boot.
    fn observe(&mut self, observed: &Observed<'_, Vocabulary>, _: &mut Vec<BrokenProperty>) {
        if let Event::Process(ProcessEvent::Booted { .. }) = observed.what {
            self.0.lock().matched.retain(|(id, _)| *id != observed.node);
        }
    }

    fn add_caveats(&self, caveats: &mut Caveats) {
        let heard = self.0.lock();
        caveats.known_output.clone_from(&heard.matched);
        if let Some(error) = &self.1.lock().0 {
            let covering = heard.failures.iter().filter(|known| known.data.is_some() && known.covers_data(error));
            caveats.known_output.extend(covering.map(|known| (error.node, known.name.clone())));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use sim::{Claim, Class, NodeCondition, RecoveryGap, Shortfall, Time, UnrecoveredNode};

    use super::*;
    use crate::supervision::sign::ReadySignal;

    /// The messages of the properties `output` and `incident` quote a program, and the tests of `squall fuzz` match those.
    #[test]
    fn patterns_of_the_manual_and_the_examples_describe_their_findings() {
        let bound = Duration::from_secs(60);
        let silence = ReadySignal::Line(TextPattern::AnyOf(Vec::new())).missing();
        let failed = UnrecoveredNode { node: NodeId::node(1), condition: NodeCondition::NotReady(silence) };
        let shortfall = Box::new(Shortfall { failed, waiting: None, gap: RecoveryGap::Readiness, last_exit: None });
        let table = [
            ("s::recovery", "printed no line that matches `ready`", Claim::NotRecovered { shortfall, bound }),
            ("s::recovery", "within", Claim::Overdue { missing: "c1 got no answer".into(), bound }),
            ("sim::stopped", "exit", Claim::Stopped { reason: "called exit(1)".into(), had_disk_errors: false }),
        ];
        for (signature, text, claim) in table {
            let finding = Finding::new(Class::Safety, signature, claim, Time::ZERO, 0);
            let describes = |property, text| KnownFailure::new(property, "why").message(text).0.describes(&finding);
            assert!(describes(signature, text), "{text}: {}", finding.message());
            assert!(!describes("panic", text) && !describes(signature, "other words"));
        }
    }

    #[test]
    fn blamed_server_comes_from_the_shortfall_and_only_else_from_the_first_word() {
        let [n1, n2] = [1, 2].map(NodeId::node);
        let blamed = |node, claim| {
            let mut finding = Finding::new(Class::Liveness, "s::recovery", claim, Time::ZERO, 0);
            finding.node = node;
            blamed(&finding)
        };
        let [failed, waiting] = [n1, n2].map(|node| UnrecoveredNode { node, condition: NodeCondition::NotBooted });
        let shortfall = Shortfall { failed, waiting: Some(waiting), gap: RecoveryGap::Uptime, last_exit: None };
        let text = |text: &str| Claim::Text(text.into());
        assert_eq!(
            blamed(None, Claim::NotRecovered { shortfall: Box::new(shortfall), bound: Duration::ZERO }),
            Some(n1)
        );
        assert_eq!(blamed(None, text("n2 has no leader")), Some(n2));
        assert_eq!(blamed(None, text("c1 got no answer")), None);
        assert_eq!(blamed(Some(NodeId::client(1)), text("n2 has returned an old value")), None);
    }
}
