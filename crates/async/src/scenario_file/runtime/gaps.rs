//! Tells whether a run has tested nothing, although its properties hold. A campaign warns if most of its runs say so.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use campaign::internal::Gap;
use sim::internal::model::Item;
use sim::{Case, Checks, Event, Fact, Finding, NodeId, Observed, PlanEvent, ProcessEvent, RunContext, RunState, Time};

use super::properties::CHECK_PASSED;
use crate::checks::activity::Activity;
use crate::scenario_file::model::Description;
use crate::scenario_file::workload::SCRIPT_STARTED;
use crate::vocabulary::Vocabulary;

#[derive(Clone, Default)]
pub(crate) struct Gaps {
    /// Whether commands run inside the nodes. Their requests need no network.
    has_jobs: bool,
    has_faults: bool,
    has_clients: bool,
    /// The time with faults.
    duration: Duration,
    healed_at: Option<Time>,
    /// The clients whose script runs.
    scripts: BTreeSet<NodeId>,
    /// The start of the first script, and the last end before the heal.
    first_start: Option<Time>,
    last_end: Time,
    /// Whether a check has got data from a node, once one has passed.
    is_check_answered: Option<bool>,
    /// Whether a check has passed inside a node.
    is_node_checked: bool,
    activity: RunState<Activity>,
}

pub(crate) fn of(description: &Description) -> Gaps {
    Gaps {
        has_jobs: !description.tests.is_empty() || !description.actions.is_empty(),
        has_clients: description.clients.is_some(),
        ..Gaps::default()
    }
}

impl Gaps {
    fn is_script_short(&self, healed_at: Time) -> Option<bool> {
        let origin = healed_at.as_duration().saturating_sub(self.duration);
        let overlap = self.last_end.as_duration().saturating_sub(self.first_start?.as_duration().max(origin));
        Some(self.scripts.is_empty() && overlap < self.duration / 4)
    }

    /// A program without a port may test itself on its own disk.
    fn lacks_traffic(&self, activity: &Activity) -> bool {
        !self.has_jobs && !activity.has_traffic && (activity.has_open_port || !activity.has_written)
    }

    /// A check judges the notes of its client, or the data of the nodes. A service that never syncs may well have its data in memory.
    fn lacks_data(&self, activity: &Activity) -> Option<bool> {
        let are_nodes_empty = activity.has_synced && !activity.has_stored && !self.has_jobs;
        // Inside a node it sees no notes. Without clients, the nodes make their own data.
        if self.is_node_checked {
            let are_idle = !activity.has_traffic && !activity.has_written && !self.has_jobs;
            return Some(are_idle || (self.has_clients && are_nodes_empty));
        }
        Some((!self.is_check_answered? || are_nodes_empty) && !activity.has_notes)
    }
}

impl Checks<Vocabulary> for Gaps {
    fn begin(&mut self, case: &Case) {
        self.has_faults = case.plan.items.iter().any(|item| Item::decode(item).kind().is_some());
        self.duration = case.plan.heal.at_ns.as_duration();
    }

    fn share_state(&self, context: &mut RunContext) {
        context.share(&self.activity);
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>, _: &mut Vec<Finding>) {
        let Observed { node, time, .. } = *observed;
        match observed.what {
            Event::Fact(fact) if fact.label() == SCRIPT_STARTED => {
                self.scripts.insert(node);
                self.first_start.get_or_insert(time);
            }
            Event::Fact(fact) if fact.label() == CHECK_PASSED && !node.is_client() => self.is_node_checked = true,
            Event::Fact(fact) if fact.label() == CHECK_PASSED => {
                *self.is_check_answered.get_or_insert(false) |= self.activity.lock().in_contact.contains(&node);
            }
            Event::Process(ProcessEvent::Booted { .. }) => _ = self.activity.lock().in_contact.remove(&node),
            Event::Process(ProcessEvent::Died(_)) if self.healed_at.is_none() && self.scripts.contains(&node) => {
                self.scripts.remove(&node);
                self.last_end = time;
            }
            Event::Plan(PlanEvent::Healed { .. }) => self.healed_at = Some(time),
            _ => {}
        }
    }

    fn reached(&self, labels: &mut BTreeMap<&'static str, u64>) {
        let Some(healed_at) = self.healed_at.filter(|_| self.has_faults) else { return };
        let (activity, is_script_short) = (self.activity.lock(), self.is_script_short(healed_at));
        let gaps = [
            (Gap::ShortScript, is_script_short),
            // A short script explains the silence better.
            (Gap::NoTraffic, (is_script_short != Some(true)).then(|| self.lacks_traffic(&activity))),
            (Gap::CheckWithoutData, self.lacks_data(&activity)),
        ];
        labels.extend(gaps.into_iter().filter_map(|(gap, is_open)| Some(gap.count(is_open?))));
    }
}
