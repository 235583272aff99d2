//! Tells whether a run has tested nothing, although its properties hold. A campaign warns if most of its runs say so.

use std::collections::BTreeSet;
use std::time::Duration;

use programs::checks::activity::{DiskEffect, RunActivity};
use programs::host::context::HostContext;
use programs::run_state::RunState;
use programs::vocabulary::Vocabulary;
use sim::{
    BrokenProperty, Case, Caveats, Checks, Event, Fact, Gap, NodeId, Observed, PlanEvent, ProcessEvent, Shared, Time,
};

use super::properties::CHECK_PASSED;
use crate::model::ScenarioDescription;
use crate::workload::SCRIPT_STARTED;

#[derive(Clone, Default)]
pub(crate) struct VacuousRunCheck {
    /// Whether commands run inside the nodes. Their requests need no network.
    has_jobs: bool,
    /// Whether the scenario has faults. A seed that draws none must still tell, because it may be the only one.
    has_faults: bool,
    has_clients: bool,
    /// Whether the suite exchanges no data with a node, if there is one.
    is_suite_alone: Option<bool>,
    /// The time with faults.
    duration: Duration,
    /// The time between the end of the faults and the heal.
    heal_delay: Duration,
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
    /// The strongest effect of a check on the disks of the nodes, once one has passed.
    effect_of_checks: Option<DiskEffect>,
    activity: RunState<RunActivity>,
}

pub(crate) fn of(description: &ScenarioDescription) -> VacuousRunCheck {
    VacuousRunCheck {
        has_jobs: !description.tests.is_empty() || !description.actions.is_empty(),
        has_faults: !description.faults.are_off,
        has_clients: description.clients.is_some(),
        is_suite_alone: description.suite.as_ref().and_then(|(suite, _)| suite.is_alone()),
        heal_delay: description.heal_delay().unwrap_or_default(),
        ..VacuousRunCheck::default()
    }
}

impl VacuousRunCheck {
    fn is_script_short(&self, healed_at: Time) -> Option<bool> {
        let origin = healed_at.as_duration().saturating_sub(self.duration + self.heal_delay);
        let overlap = self.last_end.as_duration().saturating_sub(self.first_start?.as_duration().max(origin));
        Some(self.scripts.is_empty() && overlap < self.duration / 4)
    }

    /// A program without a port may test itself on its own disk.
    fn lacks_traffic(&self, activity: &RunActivity) -> bool {
        !self.has_jobs && !activity.has_traffic && (activity.has_open_port || !activity.has_written)
    }

    /// A check judges the notes of its client, or the data of the nodes. A service that never syncs may well have its data in memory.
    fn lacks_data(&self, activity: &RunActivity) -> Option<bool> {
        let are_nodes_empty = activity.has_synced && !activity.has_stored && !self.has_jobs;
        // Inside a node it sees no notes. Without clients, the nodes make their own data.
        if self.is_node_checked {
            let are_idle = !activity.has_traffic && !activity.has_written && !self.has_jobs;
            return Some(are_idle || (self.has_clients && are_nodes_empty));
        }
        Some((!self.is_check_answered? || are_nodes_empty) && !activity.has_notes)
    }

    /// Only a write shows that the service takes writes again. The clients of a model make one by themselves.
    fn lacks_final_write(&self, activity: &RunActivity) -> Option<bool> {
        self.first_start.and(self.effect_of_checks).map(|effect| effect < activity.requests.usual_effect())
    }

    fn on_passed_check(&mut self, id: NodeId) {
        let activity = self.activity.lock();
        self.effect_of_checks = self.effect_of_checks.max(Some(activity.requests.effect_of(id)));
        if id.is_client() {
            *self.is_check_answered.get_or_insert(false) |= activity.in_contact.contains(&id);
        } else {
            self.is_node_checked = true;
        }
    }
}

impl Checks<Vocabulary> for VacuousRunCheck {
    fn begin(&mut self, case: &Case) {
        self.duration = case.plan.heal.at_ns.as_duration();
    }

    fn share_state(&self, shared: &mut Shared) {
        HostContext::edit(shared).states.activity = self.activity.share();
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>, _: &mut Vec<BrokenProperty>) {
        let Observed { node, time, .. } = *observed;
        match observed.what {
            Event::Fact(fact) if fact.label() == SCRIPT_STARTED => {
                self.scripts.insert(node);
                if self.first_start.is_none() {
                    self.first_start = Some(time);
                    self.activity.lock().requests.start_counting();
                }
            }
            Event::Fact(fact) if fact.label() == CHECK_PASSED => self.on_passed_check(node),
            Event::Process(ProcessEvent::Booted { .. }) => {
                let mut activity = self.activity.lock();
                activity.in_contact.remove(&node);
                activity.requests.on_boot(node);
            }
            Event::Process(ProcessEvent::Died(_)) if self.healed_at.is_none() && self.scripts.contains(&node) => {
                self.scripts.remove(&node);
                self.last_end = time;
            }
            Event::Plan(PlanEvent::Healed { .. }) => self.healed_at = Some(time),
            _ => {}
        }
    }

    fn add_caveats(&self, caveats: &mut Caveats) {
        let Some(healed_at) = self.healed_at.filter(|_| self.has_faults) else { return };
        let (activity, is_script_short) = (self.activity.lock(), self.is_script_short(healed_at));
        let lacks_data = self.lacks_data(&activity);
        // These explain the silence better.
        let has_cause = [is_script_short, self.is_suite_alone].contains(&Some(true));
        let gaps = [
            (Gap::ShortScript, is_script_short),
            (Gap::NoTraffic, (!has_cause).then(|| self.lacks_traffic(&activity))),
            (Gap::SuiteWithoutRequests, self.is_suite_alone),
            (Gap::CheckWithoutData, lacks_data),
            (Gap::CheckWithoutWrite, self.lacks_final_write(&activity).filter(|_| lacks_data != Some(true))),
        ];
        caveats.gaps.extend(gaps.into_iter().filter_map(|(gap, is_open)| Some((gap, is_open?))));
    }
}
