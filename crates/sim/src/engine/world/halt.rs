//! A run that has reached the moment of its [`Halt`].

use std::mem;
use std::sync::Arc;

use super::{Due, Input, Phase, Shell, State};
use crate::engine::halt::HALTED;
use crate::engine::probe::Probe;
use crate::engine::process::Signal;
use crate::engine::process::sharing::install_shared;
use crate::judge::claim::Claim;
use crate::judge::finding::Class;
use crate::judge::survival::Service;

impl Due {
    /// Whether a halt cancels it.
    pub(super) fn is_of_plan(self) -> bool {
        matches!(
            self,
            Due::Item(_)
                | Due::ItemEnd(_)
                | Due::Kill(..)
                | Due::RestartParent(..)
                | Due::Remove(..)
                | Due::Changed(_)
                | Due::WarmUp(_)
                | Due::Quiet(_)
                | Due::QuietEnds
                | Due::FaultsEnd
                | Due::Heal
                | Due::Demand
        )
    }
}

impl State {
    pub(super) fn schedule_halt(&mut self) {
        if let Some(halt) = self.cluster.context.halt {
            self.schedule(halt.at, Due::Halt);
        }
    }

    /// Tells a probe of the event that has just ended, and halts if the run is abandoned.
    #[cold]
    pub(crate) fn answer_probe(&mut self, probe: &Probe) {
        let step = self.observer.step;
        let called = self.hosts.iter().find(|host| host.state.last_step == step.number).map(|host| host.state.id);
        let halted = self.observer.violation.as_ref().and_then(|violation| violation.node);
        probe.answer(step.time, called.or(halted));
        if probe.is_abandoned() {
            self.end_by_halt(String::new());
        }
    }

    fn end_by_halt(&mut self, explanation: String) {
        self.observer.fail(self.observer.finding(Class::Limit, HALTED, Claim::Text(explanation)));
    }

    /// Keeps each disk as its process sees it, with the page cache.
    fn keep_present_disks(&mut self) {
        let Some(kept) = &mut self.found_disks else { return };

        for host in self.hosts.iter().map(|host| &host.state) {
            let mut disk = host.disk.clone();
            disk.mount();
            disk.disarm();
            install_shared(&mut disk, &self.cluster.context, host.id, false);
            disk.begin_reading();
            kept.push((host.id, host.incarnation, disk));
        }
    }
}

impl dyn Shell {
    /// Begins the halt, or ends a visit whose time is over.
    pub(super) fn halt(&mut self) {
        let Some((id, limit)) = self.cluster.context.halt.and_then(|halt| halt.visit) else {
            self.keep_present_disks();
            return self.end_by_halt(String::new());
        };
        if mem::replace(&mut self.observer.is_halted, true) {
            return self.end_by_halt(format!("still runs the command after {limit:?} of virtual time"));
        }
        let (slot, now) = (self.slot(id).expect("the case has the visited process"), self.now());
        match self.hosts[slot].service {
            Service::Up => {}
            Service::Paused => return self.end_by_halt(format!("is paused at {now}")),
            Service::Down | Service::Refused => return self.end_by_halt(format!("is down at {now}")),
        }
        (self.armed, self.aims, self.lines) = Default::default();
        if self.phase == Phase::Safety {
            // A client would poll without a pause for a heal that is overdue.
            let cluster = Arc::make_mut(&mut self.cluster);
            cluster.heal_at = cluster.heal_at.max(now + 2 * limit);
        } else {
            // No progress ends this phase.
            self.phase = Phase::Healing;
        }
        self.schedule(now + limit, Due::Halt);
        self.call(slot, Input::Signal(Signal::Visit));
    }
}
