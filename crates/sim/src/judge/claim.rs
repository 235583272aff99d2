//! What has gone wrong in a run, and the only words for it.
//!
//! The patterns of known failures match these words, and an accepted case holds their hash. So a rewording needs a line in the
//! changelog. Keep the id of a node a word of its own, so that a report can replace `n1` by the name of its host.

use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::vocabulary::{NodeId, Time};

/// The statement of a [`Finding`](crate::Finding). "The process" is the node of that finding.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the variants explain their fields")]
pub enum Claim {
    /// The explanation of a checker.
    Text(String),
    /// A closure has refused these states of nodes.
    OfStates { sentence: String, states: Vec<(NodeId, String)> },
    /// A script has failed at this file and line.
    ScriptFailed { place: String, message: String },
    /// One of a project's own tests has failed or hung. Without a name, their command has.
    TestFailed { test: Option<String>, has_hung: bool },
    /// The process has had an incident of this kind. The sentence has no subject.
    Incident { kind: &'static str, sentence: String },

    /// The process has panicked, at this file and line if they are known.
    Panicked { location: Option<(String, u32)>, message: String },
    /// The process has stopped itself. An earlier disk error of a node no longer excuses that.
    Stopped { reason: String, had_disk_errors: bool },
    /// The process has refused to serve, after faults that it must survive.
    Refused { reason: String },
    /// No thread of the process can run again. `threads` tells what each one waits for.
    Deadlock { threads: String, identity: String },
    /// A sanitizer has found a bug in the process.
    Sanitizer { summary: String, identity: String },

    /// The warm-up has not ended in time. The property says what is `missing`.
    NotReady { missing: String, bound: Duration },
    /// The progress of a liveness property is `missing` at this time after the heal.
    Overdue { missing: String, bound: Duration },
    /// A server has not recovered until this time after the heal.
    NotRecovered { shortfall: Box<Shortfall>, bound: Duration },
    /// A client has asked in vain until this time after the heal.
    Unserved { client: NodeId, bound: Duration },
    /// A client has neither ended nor had a response until this time after the heal.
    Hung { client: NodeId, bound: Duration },
    /// A control run has shown that only a restart cures this missing progress.
    NeedsRestart(Box<Claim>),

    /// This many events had one virtual time.
    Livelock { events: u64 },
    /// This many messages were in flight.
    MessageStorm { messages: usize },
    /// The run went on after this many events.
    Endless { events: u64 },

    /// The process needs something that the harness does not simulate. The sentence has no subject.
    NotSimulated(String),
    /// A program has reached a limit that only the harness has, so the claim that has followed proves nothing.
    AtFixedLimit { limit: String, then: Box<Claim> },
    /// The test itself is wrong.
    Mistake(Mistake),
}

/// What separates the findings of one signature.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(untagged, deny_unknown_fields)]
#[non_exhaustive]
pub enum Identity {
    /// Words whose numbers differ between seeds, such as the file and the message of a panic. Most findings have none.
    Text(String),
    /// One of a project's own tests.
    Test {
        /// Its name. `test_1` and `test_2` are two tests.
        test: String,
    },
}

/// A mistake that only a run can show, such as a program that an image lacks. Each text is one line.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Mistake {
    /// It is in a scenario in Rust.
    InTest(String),
    /// It is in a scenario file. The line names the key.
    InScenarioFile(String),
}

/// The server that keeps a system from recovering, and the reason.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Shortfall {
    /// The server to blame. If one server keeps exiting and others wait for it, this is the one that exits.
    pub failed: UnrecoveredNode,
    /// One of the servers that wait for the failed one.
    pub waiting: Option<UnrecoveredNode>,
    /// What the failed server lacks.
    pub gap: RecoveryGap,
    /// The time at which the failed server last exited by itself, unless it has stayed up since.
    pub last_exit: Option<Time>,
}

/// A server that has not recovered.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UnrecoveredNode {
    /// The server.
    pub node: NodeId,
    /// Its state at the deadline.
    pub condition: NodeCondition,
}

/// The state of a server that has not recovered. Each text is a verb phrase or a name from its supervisor.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
#[expect(missing_docs, reason = "the variants explain their fields")]
pub enum NodeCondition {
    /// The server has never started.
    NotBooted,
    /// The server is not ready, for this reason.
    NotReady(String),
    /// The server has served on these `ports`, and does not now. It may have opened a wrong port.
    ClosedPorts { ports: String, wrong_port: Option<String> },
    /// The server ends again and again, most recently with this `ending`.
    CrashLoop { ending: String, wrong_port: Option<String> },
    /// A thread of the server is in a spin loop at this place of the code.
    SpinLoop(String),
}

/// What a server lacks to count as recovered. Unlike its [`NodeCondition`], this is the same at each moment of a crash loop.
///
/// Stored cases and reports contain the numbers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum RecoveryGap {
    /// The server has not shown its sign of readiness.
    Readiness = 1,
    /// The server does not listen on a port on which it has served.
    Port = 2,
    /// The server or its worker ends again and again.
    Uptime = 3,
    /// A thread of the server is in a spin loop.
    Progress = 4,
}

/// Stands in the place of a test's name.
const COMMAND: &str = "the command";

impl Claim {
    pub(super) fn identity(&self) -> Identity {
        Identity::Text(match self {
            Claim::TestFailed { test, .. } => {
                return Identity::Test { test: test.as_deref().unwrap_or(COMMAND).into() };
            }
            // A smaller case must fail at the same line of its script.
            Claim::ScriptFailed { place, .. } => place.clone(),
            Claim::Incident { kind, .. } => (*kind).to_owned(),
            // The line of a panic moves with every edit.
            Claim::Panicked { location, message } => {
                format!("{}: {message}", location.as_ref().map_or("", |(file, _)| file))
            }
            Claim::Stopped { reason, .. } | Claim::Refused { reason } | Claim::NotSimulated(reason) => reason.clone(),
            Claim::Deadlock { identity, .. } | Claim::Sanitizer { identity, .. } => identity.clone(),
            Claim::AtFixedLimit { limit, .. } => limit.clone(),
            _ => String::new(),
        })
    }

    /// Returns its words, with this process as their subject.
    pub(super) fn about(&self, node: Option<NodeId>) -> impl fmt::Display {
        fmt::from_fn(move |f| self.write(node, f))
    }

    fn write(&self, node: Option<NodeId>, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let subject = node.map(|id| format!("{id} ")).unwrap_or_default();
        let overdue = |missing: &dyn fmt::Display, bound| format!("{missing} within {bound:?} of the heal");
        f.write_str(&match self {
            Claim::Text(text) => text.clone(),
            Claim::OfStates { sentence, states } => {
                sentence.clone() + &String::from_iter(states.iter().map(|(node, state)| format!("\n{node} is {state}")))
            }
            Claim::ScriptFailed { place, message } => format!("the script failed at {place}: {message}"),
            Claim::TestFailed { test, has_hung } => {
                let test = test.as_ref().map_or(COMMAND.to_owned(), |name| format!("test `{name}`"));
                format!("{test} {}", if *has_hung { "hung" } else { "failed" })
            }
            Claim::Incident { sentence, .. } | Claim::NotSimulated(sentence) => format!("{subject}{sentence}"),

            Claim::Panicked { location: None, message } => format!("{subject}failed: {message}"),
            Claim::Panicked { location: Some((file, line)), message } => {
                format!("{subject}panicked at {file}:{line}: {message}")
            }
            Claim::Stopped { reason, .. } if node.is_some_and(NodeId::is_client) => {
                format!("{subject}stopped: {reason}")
            }
            Claim::Stopped { reason, had_disk_errors: false } => format!("{subject}stopped unexpectedly: {reason}"),
            Claim::Stopped { reason, had_disk_errors: true } => {
                format!("{subject}stopped, although it had recovered from its disk errors: {reason}")
            }
            Claim::Refused { reason } => {
                format!("{subject}refused to serve, although it met only faults that it must survive: {reason}")
            }
            Claim::Deadlock { threads, .. } => format!("{subject}has a deadlock: {threads}"),
            Claim::Sanitizer { summary, .. } => format!("{subject}has a report of {summary}"),

            Claim::NotReady { missing, bound } => {
                format!("the cluster did not get ready within {bound:?}, without any fault: {missing}")
            }
            Claim::Overdue { missing, bound } => overdue(missing, bound),
            Claim::NotRecovered { shortfall, bound } => overdue(shortfall, bound),
            Claim::Unserved { client, bound } => {
                overdue(&format_args!("{client} kept asking, and got no further answer"), bound)
            }
            Claim::Hung { client, bound } => {
                overdue(&format_args!("{client} did not end, and got no further answer"), bound)
            }
            Claim::NeedsRestart(claim) => {
                format!("{}; the service works again only after a restart", claim.about(node))
            }

            Claim::Livelock { events } => format!("{events} events at one moment of virtual time"),
            Claim::MessageStorm { messages } => format!("{messages} messages are in flight"),
            Claim::Endless { events } => format!("the run has not ended after {events} events"),

            Claim::AtFixedLimit { limit, then } => format!(
                "a program has reached the limit of {limit}, and the run has then failed: {}\nway out: configure fewer workers",
                then.about(node)
            ),
            Claim::Mistake(mistake) => mistake.to_string(),
        })
    }
}

/// Its words, without a subject.
impl fmt::Display for Claim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write(None, f)
    }
}

impl Identity {
    /// Whether it separates nothing.
    pub fn is_empty(&self) -> bool {
        self.as_str().is_empty()
    }

    /// Returns its words, or the name of its test.
    pub fn as_str(&self) -> &str {
        let (Identity::Text(text) | Identity::Test { test: text }) = self;
        text
    }
}

impl Default for Identity {
    fn default() -> Identity {
        Identity::Text(String::new())
    }
}

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (place, line) = match self {
            Mistake::InTest(line) => ("test", line),
            Mistake::InScenarioFile(line) => ("scenario file", line),
        };
        write!(f, "a mistake in the {place}: {}", line.replace(char::is_control, " "))
    }
}

impl fmt::Display for Shortfall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.failed.fmt(f)?;
        self.waiting.iter().try_for_each(|waiting| write!(f, "; also, {waiting}"))
    }
}

impl fmt::Display for UnrecoveredNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let node = self.node;
        let last = |it: &Option<String>| it.as_ref().map_or(String::new(), |it| format!(" (it last {it})"));
        match &self.condition {
            NodeCondition::NotBooted => write!(f, "{node} did not boot"),
            NodeCondition::NotReady(reason) => write!(f, "{node} {reason}"),
            NodeCondition::ClosedPorts { ports, wrong_port } => {
                write!(f, "{node} did not listen on {ports} again{}", last(wrong_port))
            }
            NodeCondition::CrashLoop { ending, wrong_port } => {
                write!(f, "{node} did not stay up (it last {ending}){}", last(wrong_port))
            }
            NodeCondition::SpinLoop(place) => write!(f, "{node} did not leave its loop in {place}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const N1: NodeId = NodeId::node(1);
    const C1: NodeId = NodeId::client(1);
    const BOUND: Duration = Duration::from_secs(60);

    fn stopped(had_disk_errors: bool) -> Claim {
        Claim::Stopped { reason: "called exit(1)".into(), had_disk_errors }
    }

    /// Users' patterns and accepted cases depend on these words.
    #[test]
    fn each_claim_has_its_words() {
        use Claim::{Endless, Hung, Livelock, MessageStorm, NotReady, Panicked, Refused, TestFailed, Unserved};
        let panicked = |location| Panicked { location, message: "oops".into() };
        for (claim, message) in [
            (Livelock { events: 9 }, "9 events at one moment of virtual time"),
            (MessageStorm { messages: 9 }, "9 messages are in flight"),
            (Endless { events: 9 }, "the run has not ended after 9 events"),
            (
                Refused { reason: "torn".into() },
                "n1 refused to serve, although it met only faults that it must survive: torn",
            ),
            (stopped(false), "n1 stopped unexpectedly: called exit(1)"),
            (stopped(true), "n1 stopped, although it had recovered from its disk errors: called exit(1)"),
            (panicked(None), "n1 failed: oops"),
            (panicked(Some(("a.rs".into(), 7))), "n1 panicked at a.rs:7: oops"),
            (
                NotReady { bound: BOUND, missing: "n1 did not boot".into() },
                "the cluster did not get ready within 60s, without any fault: n1 did not boot",
            ),
            (Hung { client: C1, bound: BOUND }, "c1 did not end, and got no further answer within 60s of the heal"),
            (Unserved { client: C1, bound: BOUND }, "c1 kept asking, and got no further answer within 60s of the heal"),
            (TestFailed { test: Some("adds".into()), has_hung: false }, "test `adds` failed"),
            (TestFailed { test: None, has_hung: true }, "the command hung"),
            (Claim::Mistake(Mistake::InScenarioFile("a\nb".into())), "a mistake in the scenario file: a b"),
        ] {
            assert_eq!(claim.about(Some(N1)).to_string(), message);
        }
        assert_eq!(stopped(true).about(Some(C1)).to_string(), "c1 stopped: called exit(1)");
    }

    #[test]
    fn each_condition_of_a_server_has_its_words() {
        use NodeCondition::{ClosedPorts, CrashLoop, NotBooted, NotReady, SpinLoop};
        let crash_loop = CrashLoop { ending: "called exit(1)".into(), wrong_port: None };
        for (condition, waiting, message) in [
            (NotReady("printed no line".into()), None, "n1 printed no line"),
            (
                ClosedPorts { ports: "port 80".into(), wrong_port: Some("opened port 81".into()) },
                None,
                "n1 did not listen on port 80 again (it last opened port 81)",
            ),
            (crash_loop, Some(NotBooted), "n1 did not stay up (it last called exit(1)); also, n2 did not boot"),
            (SpinLoop("main".into()), None, "n1 did not leave its loop in main"),
        ] {
            let failed = UnrecoveredNode { node: N1, condition };
            let waiting = waiting.map(|condition| UnrecoveredNode { node: NodeId::node(2), condition });
            let shortfall = Box::new(Shortfall { failed, waiting, gap: RecoveryGap::Uptime, last_exit: None });
            let claim = Claim::NotRecovered { shortfall, bound: BOUND };
            assert_eq!(claim.to_string(), format!("{message} within 60s of the heal"));
        }
    }

    #[test]
    fn identity_of_a_panic_has_no_line() {
        let at = |line| Claim::Panicked { location: Some(("a.rs".into(), line)), message: "oops".into() }.identity();
        assert_eq!([at(7), at(8)], ["a.rs: oops"; 2].map(|text| Identity::Text(text.into())));
    }
}
