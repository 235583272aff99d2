//! The sentence by which a report states a failure. No key, verdict or pattern reads it, so it may change.
//!
//! Keep the id of a node a word of its own, so that a report can replace `n1` by the name of its host.

use sim::EngineClaim;
use sim::model::Wording;

use super::{Claim, Diagnosis, NodeCondition, Shortfall, UnrecoveredNode};

impl Diagnosis {
    /// Says what has gone wrong. Without a claim, that is the message.
    pub fn sentence(&self) -> String {
        match &self.claim {
            Some(Claim::OfEngine(claim)) => of_engine(claim),
            Some(Claim::NotRecovered(Shortfall { failed, waiting, .. }, bound)) => {
                let nodes = Vec::from_iter([failed].into_iter().chain(waiting).map(of_node));
                format!("{} within {bound:?} of the heal", nodes.join("; also, "))
            }
            None => self.message.clone(),
        }
    }

    /// Returns the sentence with the names of the hosts.
    pub(crate) fn named_sentence(&self, wording: &Wording) -> String {
        Vec::from_iter(self.sentence().lines().map(|line| wording.explanation(line))).join("\n")
    }

    /// Returns the first line of the sentence. Further lines have the state of a node, or the rest of a panic.
    pub(crate) fn headline(&self) -> String {
        self.sentence().lines().next().unwrap_or_default().to_owned()
    }
}

fn of_engine(claim: &EngineClaim) -> String {
    use EngineClaim::{Endless, Hung, Livelock, MessageStorm, NotReady, Panicked, Refused, Stopped, Unserved};
    match claim {
        Livelock { events } => format!("{events} events at one moment of virtual time"),
        MessageStorm { messages } => format!("{messages} messages are in flight"),
        Endless { events } => format!("the run has not ended after {events} events"),
        Refused { node, reason } => {
            format!("{node} refused to serve, although it met only faults that it must survive: {reason}")
        }
        Stopped { process, reason, had_disk_errors } => {
            let manner = match had_disk_errors {
                _ if process.is_client() => "",
                true => ", although it had recovered from its disk errors",
                false => " unexpectedly",
            };
            format!("{process} stopped{manner}: {reason}")
        }
        Panicked { process, location: None, message } => format!("{process} failed: {message}"),
        Panicked { process, location: Some((file, line)), message } => {
            format!("{process} panicked at {file}:{line}: {message}")
        }
        NotReady { bound, missing } => {
            format!("the cluster did not get ready within {bound:?}, without any fault: {missing}")
        }
        Unserved { client, bound } => {
            format!("{client} kept asking, and got no further answer within {bound:?} of the heal")
        }
        Hung { client, bound } => {
            format!("{client} did not end, and got no further answer within {bound:?} of the heal")
        }
    }
}

fn of_node(UnrecoveredNode { node, condition }: &UnrecoveredNode) -> String {
    let (problem, wrong_port) = match condition {
        NodeCondition::NotBooted => ("did not boot".to_owned(), &None),
        NodeCondition::NotReady(reason) => (reason.clone(), &None),
        NodeCondition::ClosedPorts { ports, wrong_port } => (format!("did not listen on {ports} again"), wrong_port),
        NodeCondition::CrashLoop { ending, wrong_port } => (format!("did not stay up (it last {ending})"), wrong_port),
        NodeCondition::SpinLoop(place) => (format!("did not leave its loop in {place}"), &None),
    };
    let wrong_port = wrong_port.as_ref().map(|it| format!(" (it last {it})")).unwrap_or_default();
    format!("{node} {problem}{wrong_port}")
}
