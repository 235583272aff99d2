//! Answers "is this the same failure?", from values and without a run.
//!
//! The failures of servers have two levels. A *symptom* gets a full report: it is the property, the service that has failed, and that
//! service's error or our diagnosis. Below a symptom, each different message or trigger is a [`Finding`], which gets a line and a case.
//!
//! | module | holds |
//! |---|---|
//! | `cause` | the values that a run leaves in the case of its failure |
//! | `trigger` | the faults that can have caused a failure |
//! | `key` | the symptom and the message, which reports pass on to the next campaign |
//! | `findings` | the findings among many failures, and the limits on their number |
//! | `likeness` | the failures that share a report |
//! | `similar` | the stored cases of which one is enough |
//! | `wording` | the comparison of texts, where there is no value |

mod cause;
mod findings;
mod key;
mod likeness;
mod similar;
#[cfg(test)]
mod tests;
mod trigger;
mod wording;

use sim::{Case, Digest, Item};

pub(crate) use self::cause::Cause;
pub(crate) use self::findings::{Admission, FURTHER_MAX, Finding, Marks, Member, admit, findings};
pub(crate) use self::key::{FailureKey, is_kept, keep_message, record};
pub(crate) use self::likeness::{ALIKE_MAX, Likeness};
pub(crate) use self::similar::SimilarityKey;
pub(crate) use self::trigger::{Class, Suspects, Trigger, needed_fault, record_trigger};
pub(crate) use self::wording::normalized;
pub use self::wording::{ALSO, released_wording};

/// What triage reads of a failed run.
#[derive(Clone, Copy)]
pub(crate) struct Sighting<'a> {
    pub(crate) signature: &'a str,
    pub(crate) identity: &'a str,
    pub(crate) explanation: &'a str,
    pub(crate) digest: Digest,
    /// The known failure of the scenario that describes it.
    pub(crate) accepted: Option<&'a str>,
    /// The case, with what [`record`] has added.
    pub(crate) case: &'a Case,
    /// The injected items, in order.
    pub(crate) struck: &'a [Item],
}

impl Sighting<'_> {
    /// Whether the failure has this signature and identity. Numbers in the identity do not matter.
    pub(crate) fn shows(&self, signature: &str, identity: &str) -> bool {
        self.signature == signature && key::is_same_identity(self.identity, identity)
    }
}

fn property_of(signature: &str) -> &str {
    signature.rsplit("::").next().unwrap_or(signature)
}

/// Shortens a hash for a case or a report. JavaScript and `jq` round numbers of more than 53 bits.
fn shortened(hash: u64) -> u64 {
    (hash >> 16).max(1)
}
