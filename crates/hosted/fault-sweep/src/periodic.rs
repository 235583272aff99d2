//! Suspects that a fault has stopped a periodic request, and plans a run that waits for that request.
//!
//! Most runs end before a slow timer is due. A wait in each of them would double the work of a campaign.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use sim::{Hex, RequestId, Spec, Time};

use super::variant::{RunObservations, TargetedFault, Variant, VariantKind};
use crate::timings::RequestTimings;

/// A request is overdue after twice its longest gap, and this time.
const MARGIN: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct PeriodicRequests {
    /// The regular requests of the calm run, each with its longest gap.
    gaps: BTreeMap<RequestId, Duration>,
    /// Each fault gets one wait for a request, and so do all seeds together. A fault at the request itself counts separately.
    suspicions: BTreeSet<(RequestId, Option<usize>, bool)>,
    waits: VecDeque<(RequestId, Variant)>,
}

impl PeriodicRequests {
    pub(super) fn learn(&mut self, calm: &RequestTimings) {
        self.gaps = calm.regular().collect();
    }

    /// Takes a run. `strike` has its fault, and the time of the run at which that has struck.
    pub(super) fn suspect(
        &mut self,
        spec: &Spec,
        index: u64,
        survey: &RunObservations,
        strike: Option<(&TargetedFault, Time)>,
    ) {
        let (Some(base), rhythms) = (&survey.base, &survey.rhythms) else { return };
        let struck = strike.and_then(|(TargetedFault { at, .. }, time)| {
            let id = RequestId::new(at.caller().filter(|id| !id.is_client())?, at.object());
            // A retry is no sign of life: the task may give up after it.
            (rhythms.last(id) < time + *self.gaps.get(&id)? / 2).then_some((id, true))
        });
        let overdue = self.gaps.iter().filter(|(id, gap)| rhythms.last(**id) + 2 * **gap + MARGIN < rhythms.end);
        let suspects = struck.into_iter().chain(overdue.map(|(id, _)| (*id, false)));
        let mut suspicions = suspects.map(|(id, is_struck)| (id, strike.map(|(aim, _)| aim.strike), is_struck));
        // One dead task can have had several requests, and one wait shows them all.
        if let Some(suspicion @ (id, ..)) = suspicions.find(|it| !self.suspicions.contains(it))
            && let Some(case) = base.awaiting(spec, id)
        {
            self.suspicions.insert(suspicion);
            let role = VariantKind::Wait(id, strike.map(|(aim, _)| Box::new(aim.clone())));
            self.waits.push_back((id, Variant { case, index, seed: Hex(sim::content_hash(&id)), role }));
        }
    }

    /// Takes a run that has waited for a request. If that has stopped, so may have others of the same task.
    pub(super) fn conclude(&mut self, awaited: RequestId, rhythms: &RequestTimings) {
        let Some(control) = &rhythms.control else { return };
        // Only the load has caused these.
        self.gaps.retain(|id, gap| !control.lacks(*id, *gap));
        if rhythms.stopped(awaited, control).is_some() {
            let stopped =
                Vec::from_iter(self.gaps.iter().filter(|(id, gap)| rhythms.lacks(**id, **gap)).map(|(id, _)| *id));
            self.gaps.retain(|id, _| !stopped.iter().chain([&awaited]).any(|other| other.is_like(*id)));
        }
    }

    /// Returns the next wait. They run one by one, because each can answer the other suspicions.
    pub(super) fn next_wait(&mut self) -> Option<Variant> {
        self.waits.retain(|(id, _)| self.gaps.contains_key(id));
        self.waits.pop_front().map(|(_, wait)| wait)
    }
}
