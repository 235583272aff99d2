//! The messages of failures, in the words of the releases.
//!
//! **Do not reword them.** Users' patterns match these words, and stored keys hash them. To improve a report, edit `sentence`.

use sim::{NodeId, Outcome, Violation, is_of_engine, overdue_message};

use super::{Claim, NodeCondition, Shortfall, UnrecoveredNode, stored};

/// Separates the node that keeps exiting from a node that waits for it. The releases up to 2b1b3309 named only the waiting node.
const ALSO: &str = "; also, ";

impl Claim {
    pub(super) fn message(&self) -> String {
        match self {
            Claim::OfEngine(claim) => claim.message(),
            Claim::NotRecovered(shortfall, bound) => overdue_message(&shortfall.message(), *bound),
        }
    }
}

impl Shortfall {
    /// Returns the text for `Liveness::missing`.
    pub fn message(&self) -> String {
        let also = self.waiting.as_ref().map(|waiting| format!("{ALSO}{}", waiting.message()));
        self.failed.message() + &also.unwrap_or_default()
    }
}

impl UnrecoveredNode {
    /// Returns the text for `WarmUp::Starting`.
    pub fn message(&self) -> String {
        let node = self.node;
        let last = |it: &Option<String>| it.as_ref().map_or(String::new(), |it| format!(" (it last {it})"));
        match &self.condition {
            NodeCondition::NotBooted => format!("{node} did not boot"),
            NodeCondition::NotReady(reason) => format!("{node} {reason}"),
            NodeCondition::ClosedPorts { ports, wrong_port } => {
                format!("{node} did not listen on {ports} again{}", last(wrong_port))
            }
            NodeCondition::CrashLoop { ending, wrong_port } => {
                format!("{node} did not stay up (it last {ending}){}", last(wrong_port))
            }
            NodeCondition::SpinLoop(place) => format!("{node} did not leave its loop in {place}"),
        }
    }
}

/// Returns each form of a violation's message that the pattern of a known failure may match, with the process that it blames.
pub fn messages_to_match(violation: &Violation, outcome: &Outcome) -> [(String, Option<NodeId>); 2] {
    let (message, earlier) = (violation.explanation.clone(), earlier_message(&violation.explanation));
    let [blamed, blamed_earlier] = match (violation.node, stored::unrecovered_nodes(outcome)) {
        // A client that crashes has a bug of its own. One whose response breaks a property has only revealed another's.
        (Some(node), _) => [Some(node).filter(|_| !node.is_client() || is_of_engine(&violation.signature)); 2],
        (None, [Some(failed), waiting]) => [Some(failed), waiting.or(Some(failed))],
        (None, [None, _]) => [server_at_start(&message), server_at_start(&earlier)],
    };
    [(message, blamed), (earlier, blamed_earlier)]
}

/// A user's property returns only text, such as `n2 has no leader`. The known failures of the releases rely on its first word.
fn server_at_start(message: &str) -> Option<NodeId> {
    message.split(' ').next()?.parse().ok().filter(|id: &NodeId| !id.is_client())
}

/// Returns a message as the releases up to 2b1b3309 had it. A failure of a shard or a stored report has only its text.
pub(crate) fn earlier_message(explanation: &str) -> String {
    let text = explanation.rsplit_once(ALSO).map_or(explanation, |(_, rest)| rest);
    with_location(text).unwrap_or_else(|| {
        let text = earlier_suite_message(text);
        text.replacen(" stopped unexpectedly: ", " stopped, although none of its disk requests had failed: ", 1)
    })
}

/// Returns the message of an incident `suite` as commit 605ddbae may have had it. That release overlooked some changed statuses, and
/// called each error a lost connection.
pub(crate) fn earlier_suite_message(text: &str) -> String {
    const HIDDEN: [&str; 2] = ["failed the suite although ", ", so the service has hidden a fault"];
    const WRONG: [&str; 2] = ["failed the suite with a wrong result after `", "; the code went on without an error"];
    let split = |[start, end]: [&str; 2]| {
        let from = text.find(start)? + start.len();
        let to = from + text[from..].find(end)?;
        Some((&text[..from], &text[from..to], &text[to..]))
    };
    if let Some((start, _, end)) = split(HIDDEN) {
        return format!("{start}each request got its usual status{end}");
    }
    let Some((start, damage, end)) = split(WRONG) else { return text.to_owned() };
    let request = damage.rsplit_once('`').map_or(damage, |(request, _)| request);
    let quote = end[WRONG[1].len()..].trim_start_matches(", and may have repeated that request");
    format!("{start}{request}` had lost its connection{}, and may have repeated that request{quote}", WRONG[1])
}

/// Adds `at :0` to a broken assertion without a location, as the releases up to 2b1b3309 did.
pub(super) fn with_location(explanation: &str) -> Option<String> {
    let (assertion, details) =
        explanation.split_at(explanation.find("\"), with ").map_or(explanation.len(), |at| at + 2));
    let is_unplaced = assertion.contains(" broke the assertion ") && assertion.ends_with("\")");
    is_unplaced.then(|| format!("{assertion} at :0{details}"))
}
