//! Answers "is this the same failure?", from findings and without a run.
//!
//! The failures of servers have two levels. A *symptom* gets a full report: it is the property, the service that has failed, and that
//! service's error or what it lacks to recover. Below a symptom, the [failures](AlikeFailures) with one message and one trigger get a
//! line and a case.
//!
//! | module | holds |
//! |---|---|
//! | `alike` | the failures that share a case, and the limits on their number |
//! | `similar` | the stored cases of which one is enough |
//! | `known` | the failures that an accepted case covers |
//! | `compare` | how much two failures have in common |
//! | `key` | the one key of a failure, which reports pass on to the next campaign |
//! | `acceptance` | the reason why a failure does not count |
//! | `trigger` | the faults that can have caused a failure |
//! | `words` | the parts of a message that are the same in all seeds |

mod acceptance;
mod alike;
mod compare;
mod key;
mod known;
mod similar;
#[cfg(test)]
mod tests;
mod trigger;
pub(crate) mod words;

pub use self::acceptance::Acceptance;
pub(crate) use self::alike::{
    ALIKE_MAX, AlikeFailures, DuplicateRuns, FURTHER_MAX, FailedRun, RunNovelty, admit, findings,
};
pub(crate) use self::compare::{Similarity, compare, may_replace, shows};
pub(crate) use self::key::{FailureKey, symptom_and_message};
pub(crate) use self::known::AcceptedCase;
pub(crate) use self::similar::CaseShape;
pub use self::trigger::SweptFault;
pub(crate) use self::trigger::{SuspectedFaults, Trigger, TriggerClass};
