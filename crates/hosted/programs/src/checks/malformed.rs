//! The malformed records of the Antithesis SDK.
//!
//! Such a record may be a broken assertion, so its run must not pass. But a refusal at once would hide the later records. So the run goes
//! on, and the refusal takes the place of its result, unless it has found a bug by then.

use std::collections::BTreeMap;

use sim::{Claim, Class, End, Finding, Io, NOT_SIMULATED, NodeId, Outcome};

use crate::run_state::StateSlot;
use crate::vocabulary::Vocabulary;

#[derive(Clone, Default)]
pub(crate) struct MalformedRecords {
    first: Option<String>,
    /// For each boot of a process, the refusal of its last record, in case that never ends.
    suspected: BTreeMap<(NodeId, u32), String>,
}

impl MalformedRecords {
    pub(crate) fn first_refusal(&self) -> Option<String> {
        self.first.iter().chain(self.suspected.values()).next().cloned()
    }
}

impl StateSlot<MalformedRecords> {
    /// `refusal` is a sentence without its subject.
    pub(super) fn note(&self, refusal: String, io: &Io<'_, Vocabulary>) {
        if let Some(mut refusals) = self.lock() {
            refusals.first.get_or_insert_with(|| format!("{} {refusal}", io.id()));
        }
    }

    /// Notes a refusal that holds unless this boot writes more.
    pub(super) fn suspect(&self, refusal: Option<String>, io: &Io<'_, Vocabulary>) {
        let Some(mut refusals) = self.lock() else { return };
        match refusal {
            Some(refusal) => refusals.suspected.insert((io.id(), io.incarnation()), format!("{} {refusal}", io.id())),
            None => refusals.suspected.remove(&(io.id(), io.incarnation())),
        };
    }
}

/// Refuses a run with a malformed record. That also explains missing progress, because the record may be `setup_complete`.
pub(crate) fn settle(outcome: &mut Outcome) {
    let Some(refusal) = outcome.caveats.malformed_record.as_deref() else { return };
    if outcome.violation().is_none_or(|violation| violation.class == Class::Liveness) {
        let claim = Claim::NotSimulated(refusal.into());
        outcome.end =
            End::Failed(Box::new(Finding::new(Class::Panic, NOT_SIMULATED, claim, outcome.time, outcome.events)));
    }
}
