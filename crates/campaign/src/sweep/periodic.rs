//! Suspects that a fault has stopped a periodic request, and plans a run that waits for that request.
//!
//! Most runs end before a slow timer is due. A wait in each of them would double the work of a campaign.

use std::collections::BTreeMap;
use std::time::Duration;

use sim::{Hex, Time};

use super::variant::{Aim, Role, Survey, Variant};
use crate::run::errors::RequestId;

/// The waits for one request. A fault can also just delay it, so the first one may show nothing.
const WAITS_MAX: u32 = 4;

/// A request is overdue after twice its longest gap, and this time.
const MARGIN: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct Periodic {
    /// The regular requests of the calm run.
    requests: BTreeMap<RequestId, Expected>,
    /// The suspicions that have no run yet.
    waits: Vec<(RequestId, Variant)>,
}

struct Expected {
    gap: Duration,
    waits: u32,
}

impl Periodic {
    pub(super) fn learn(&mut self, calm: &Survey) {
        self.requests = calm.rhythms.regular(calm.end).map(|(id, gap)| (id, Expected { gap, waits: 0 })).collect();
    }

    /// Takes a run that has passed. `strike` has its fault, and the time of the run at which that has struck.
    pub(super) fn suspect(&mut self, index: u64, survey: &Survey, strike: Option<(&Aim, Time)>) {
        let Some(base) = &survey.base else { return };
        let struck = strike.and_then(|(Aim { at, .. }, time)| {
            Some((RequestId::new(at.caller().filter(|id| !id.is_client())?, at.object()), time))
        });
        let is_suspect = |id: RequestId, gap: Duration| match (survey.rhythms.last(id), struck) {
            // A retry is no sign of life: the task may give up after it.
            (last, Some((own, time))) if own == id && last < time + gap / 2 => true,
            (last, _) => last + 2 * gap + MARGIN < survey.end,
        };
        let open = self.requests.iter().filter(|(_, expected)| expected.waits < WAITS_MAX);
        let suspects = open.filter(|(id, expected)| is_suspect(**id, expected.gap)).map(|(id, _)| *id);
        // One dead task can have had several requests.
        let Some(id) = suspects.min_by_key(|id| (struck.is_none_or(|(own, _)| own != *id), self.requests[id].waits))
        else {
            return;
        };
        if let Some(case) = base.awaiting(id.0).filter(|_| self.waits.iter().all(|(other, _)| *other != id)) {
            let role = Role::Wait(strike.map(|(aim, _)| Box::new(aim.clone())));
            self.waits.push((id, Variant { case, index, seed: Hex(id.0), role }));
        }
    }

    /// Takes a run that has waited for a request. Its control run knows which requests only the load has caused. What has stopped in the
    /// run itself needs no second report.
    pub(super) fn conclude(&mut self, survey: &Survey) {
        let Some(periodic) = &survey.rhythms.periodic else { return };
        self.requests.retain(|id, _| periodic.contains(id) && survey.rhythms.is_late(*id));
    }

    /// Returns the next wait. One at a time, because its control run can refute the other suspicions.
    pub(super) fn take_waits(&mut self) -> Vec<Variant> {
        self.waits.retain(|(id, _)| self.requests.contains_key(id));
        let Some((id, wait)) = self.waits.pop() else { return Vec::new() };
        self.requests.entry(id).and_modify(|expected| expected.waits += 1);
        vec![wait]
    }
}
