//! The failures that the engine finds by itself, as values.
//!
//! A [`Violation`](super::check::Violation) cannot get a field, so it holds only the message of a claim. The value reaches a report
//! through a [`ClaimLog`].

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::context::RunContext;
use crate::case::stored::labels::RECOVERY;
use crate::vocabulary::NodeId;

/// What the engine says about a run that it has failed.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the variants explain their fields")]
pub enum EngineClaim {
    /// This many events had one virtual time.
    Livelock { events: u64 },
    /// This many messages were in flight.
    MessageStorm { messages: usize },
    /// The run went on after this many events.
    Endless { events: u64 },
    /// A node has refused to serve, after faults that it must survive.
    Refused { node: NodeId, reason: String },
    /// A process has stopped itself. An earlier disk error of a node no longer excuses that.
    Stopped { process: NodeId, reason: String, had_disk_errors: bool },
    /// A process has panicked, at this file and line if they are known.
    Panicked { process: NodeId, location: Option<(String, u32)>, message: String },
    /// The warm-up has not ended in time. The property says what is `missing`.
    NotReady { bound: Duration, missing: String },
    /// A client has asked in vain until this time after the heal.
    Unserved { client: NodeId, bound: Duration },
    /// A client has neither ended nor had a response until this time after the heal.
    Hung { client: NodeId, bound: Duration },
}

impl EngineClaim {
    /// Returns the explanation of its violation.
    ///
    /// **These words are a released form.** Users' patterns match them, and stored keys hash them. Reports print the sentences of
    /// `campaign::diagnosis::sentence`, which may change.
    pub fn message(&self) -> String {
        match self {
            EngineClaim::Livelock { events } => format!("{events} events at one moment of virtual time"),
            EngineClaim::MessageStorm { messages } => format!("{messages} messages are in flight"),
            EngineClaim::Endless { events } => format!("the run has not ended after {events} events"),
            EngineClaim::Refused { node, reason } => {
                format!("{node} refused to serve, although it met only faults that it must survive: {reason}")
            }
            EngineClaim::Stopped { process, reason, .. } if process.is_client() => {
                format!("{process} stopped: {reason}")
            }
            EngineClaim::Stopped { process, reason, had_disk_errors: false } => {
                format!("{process} stopped unexpectedly: {reason}")
            }
            EngineClaim::Stopped { process, reason, had_disk_errors: true } => {
                format!("{process} stopped, although it had recovered from its disk errors: {reason}")
            }
            EngineClaim::Panicked { process, location: None, message } => format!("{process} failed: {message}"),
            EngineClaim::Panicked { process, location: Some((file, line)), message } => {
                format!("{process} panicked at {file}:{line}: {message}")
            }
            EngineClaim::NotReady { bound, missing } => {
                format!("the cluster did not get ready within {bound:?}, without any fault: {missing}")
            }
            EngineClaim::Unserved { client, bound } => {
                overdue_message(&format!("{client} kept asking, and got no further answer"), *bound)
            }
            EngineClaim::Hung { client, bound } => {
                overdue_message(&format!("{client} did not end, and got no further answer"), *bound)
            }
        }
    }
}

/// Returns the explanation of a liveness property whose progress is `missing`. It is a released form too.
pub fn overdue_message(missing: &str, bound: Duration) -> String {
    format!("{missing} within {bound:?} of the heal")
}

/// The constant in the context of a run that receives the engine's claim.
#[derive(Default)]
pub struct ClaimLog(Mutex<LoggedClaim>);

/// What a run has written into its [`ClaimLog`].
#[derive(Default)]
pub struct LoggedClaim {
    /// The last claim. It may belong to an abandoned attempt, or a judge may have replaced its violation.
    pub claim: Option<EngineClaim>,
    /// The bound of the property `recovery` in this case.
    pub recovery_bound: Option<Duration>,
}

impl ClaimLog {
    /// Locks the log.
    pub fn lock(&self) -> MutexGuard<'_, LoggedClaim> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn note_claim(context: &RunContext, claim: &EngineClaim) {
        if let Some(log) = context.get_ref::<ClaimLog>() {
            log.lock().claim = Some(claim.clone());
        }
    }

    pub(super) fn note_bound(context: &RunContext, property: &str, bound: Duration) {
        if let Some(log) = context.get_ref::<ClaimLog>().filter(|_| property == RECOVERY) {
            log.lock().recovery_bound = Some(bound);
        }
    }
}
