//! The version that each node boots.

use super::{Slot, State};
use crate::case::knobs::VERSIONS_BEHIND;
use crate::case::labels::{ROLLED_BACK, UPGRADED, UPGRADED_ALL};
use crate::case::model::VersionStep;
use crate::case::operator::Membership;
use crate::case::upgrades::Versions;
use crate::event::Event;

impl State {
    fn versions_of(&self, slot: Slot) -> Option<&Versions> {
        self.faults.versions.iter().find(|group| group.nodes.contains(&self.id(slot)))
    }

    fn first_version(&self, group: &Versions) -> usize {
        group.first(self.case.knob_if_on(VERSIONS_BEHIND).unwrap_or(0))
    }

    /// Returns the version of each node of a group, except for the spare ones.
    fn installed(&self, group: &Versions) -> Vec<usize> {
        group
            .nodes
            .iter()
            .filter(|id| self.cluster.membership(**id) != Membership::Spare)
            .filter_map(|id| Some(self.hosts[self.slot(*id)?].state.version))
            .collect()
    }

    pub(super) fn install_first_versions(&mut self) {
        for slot in 0..self.hosts.len() {
            self.hosts[slot].state.version = self.versions_of(slot).map_or(0, |group| self.first_version(group));
        }
    }

    /// Gives a spare node the oldest version that a member has.
    pub(super) fn install_version_of_members(&mut self, slot: Slot) {
        self.hosts[slot].state.version =
            self.versions_of(slot).and_then(|group| self.installed(group).into_iter().min()).unwrap_or(0);
    }

    /// Names the version of a process that boots. The process cannot do that itself: a panic would drop its actions.
    pub(super) fn emit_version(&mut self, slot: Slot) {
        if let Some(name) = self.versions_of(slot).map(|group| group.names[self.hosts[slot].state.version]) {
            self.note(slot, &Event::Version { name });
        }
    }

    /// Returns the reason why a node cannot take this step.
    pub(super) fn objection(&self, step: VersionStep, slot: Slot) -> Option<&'static str> {
        let Some(group) = self.versions_of(slot) else { return Some("the node has no versions") };
        group.objection(step, self.first_version(group), self.hosts[slot].state.version, &self.installed(group))
    }

    /// Changes the version of the next boot.
    pub(super) fn take_step(&mut self, step: VersionStep, slot: Slot) {
        let version = &mut self.hosts[slot].state.version;
        *version = if step == VersionStep::Upgrade { *version + 1 } else { *version - 1 };
        let group = self.versions_of(slot).expect("there was no objection");
        let is_complete = self.installed(group).iter().all(|version| version + 1 == group.names.len());
        let goal = if step == VersionStep::Upgrade { UPGRADED } else { ROLLED_BACK };
        for goal in [goal].into_iter().chain(is_complete.then_some(UPGRADED_ALL)) {
            *self.hosts[slot].state.counts.entry(goal).or_default() += 1;
        }
    }
}
