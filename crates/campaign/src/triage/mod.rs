//! Answers "is this the same failure?", from diagnoses and without a run.
//!
//! The failures of servers have two levels. A *symptom* gets a full report: it is the property, the service that has failed, and that
//! service's error or what it lacks to recover. Below a symptom, each different message or trigger is a [`Finding`], which gets a line
//! and a case.
//!
//! | module | holds |
//! |---|---|
//! | `findings` | the findings among many failures, and the limits on their number |
//! | `group` | the failures that share a report |
//! | `similar` | the stored cases of which one is enough |
//! | `known` | the failures that an accepted case covers |
//! | `compare` | how much two failures have in common |
//! | `released` | the keys and identities that earlier releases have stored |
//! | `key` | the symptom and the message, which reports pass on to the next campaign |

mod compare;
mod findings;
mod group;
mod key;
mod known;
mod released;
mod similar;
#[cfg(test)]
mod tests;

pub(crate) use self::compare::{Similarity, compare, may_replace};
pub(crate) use self::findings::{DuplicateRuns, FURTHER_MAX, FailedRunKey, Finding, RunNovelty, admit, findings};
pub(crate) use self::group::{ALIKE_MAX, GroupKey};
pub(crate) use self::key::FailureKey;
pub(crate) use self::known::KnownFinding;
pub(crate) use self::released::has_blamed_a_neighbour;
pub(crate) use self::similar::SimilarityKey;
