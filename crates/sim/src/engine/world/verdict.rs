//! Failures that the engine itself finds: limits, panics, refusals, stops, and missing progress.

use std::time::Duration;

use super::{Phase, Shell, Slot, State};
use crate::case::labels::RECOVERY;
use crate::case::spec::FaultClass;
use crate::engine::panics::{NOT_SIMULATED, Panicked};
use crate::event::{Event, Remark};
use crate::judge::claim::{Claim, Mistake};
use crate::judge::finding::{Class, Finding};
use crate::judge::property::BrokenProperty;
use crate::judge::survival::{Recoverable, Service};
use crate::vocabulary::STOPPED;
use crate::vocabulary::{NodeId, Refusal, Time};

/// The reason for a run without progress that is not a failure.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Stuck {
    /// Progress was impossible.
    Unrecoverable(&'static str),
    /// The survival does not know whether progress was possible.
    Unknown(String),
}

impl State {
    /// Fails the run if it passed a limit.
    #[inline]
    pub(super) fn check_limits(&mut self, in_flight: usize) {
        let limits = self.limits;
        if self.observer.step.number >= limits.events
            || self.events_now >= limits.events_at_once
            || in_flight >= limits.messages_in_flight
        {
            self.fail_by_limit(in_flight);
        }
    }

    #[cold]
    fn fail_by_limit(&mut self, in_flight: usize) {
        let limits = self.limits;
        let (signature, claim) = if self.events_now >= limits.events_at_once {
            ("sim::no_progress", Claim::Livelock { events: self.events_now })
        } else if in_flight >= limits.messages_in_flight {
            ("sim::message_storm", Claim::MessageStorm { messages: in_flight })
        } else {
            ("sim::too_many_events", Claim::Endless { events: self.observer.step.number })
        };
        self.observer.fail(self.observer.finding(Class::Limit, signature, claim));
    }

    /// Fails the run by a process that has failed by itself.
    fn fail_by_process(&mut self, slot: Slot, class: Class, signature: &str, claim: Claim) {
        let finding = self.observer.finding(class, signature, claim);
        self.observer.fail(Finding { node: Some(self.id(slot)), ..finding });
    }

    /// Ends the run without a verdict, because the call of a script at this place has a mistake.
    pub(crate) fn fail_by_mistake(&mut self, place: &str, reason: &str) {
        let mistake = Mistake::InTest(format!("{place}: {}", reason.replace(char::is_control, " ")));
        self.observer.fail(self.observer.finding(Class::Panic, NOT_SIMULATED, Claim::Mistake(mistake)));
    }

    /// A process may refuse to serve only after a fault that its scenario classes as detected.
    #[cold]
    pub(super) fn judge_refusal(&mut self, slot: Slot, refusal: &Refusal) {
        if self.hosts[slot].suffered.iter().any(|kind| self.faults.class(kind) == FaultClass::Detected) {
            return;
        }
        self.fail_by_process(slot, Class::Safety, "sim::refused", Claim::Refused { reason: refusal.0.clone() });
    }

    /// A process stopped itself without an excuse.
    #[cold]
    pub(super) fn fail_by_stop(&mut self, slot: Slot, reason: &str) {
        if self.observer.is_halted {
            return;
        }
        let had_disk_errors = self.hosts[slot].state.is_disk_excuse_over;
        let claim = Claim::Stopped { reason: reason.to_owned(), had_disk_errors };
        self.fail_by_process(slot, Class::Safety, STOPPED, claim);
    }

    /// Returns a client that has not finished, and has asked in vain since before this time. A client need not know how to avoid a node
    /// that stays down, so this demands nothing unless the heal has repaired all.
    pub(crate) fn unserved(&self, since: Time) -> Option<NodeId> {
        let (nodes, clients) = self.hosts.split_at(self.cluster.nodes.len());
        let is_demanded = self.observer.violation.is_none()
            && self.core().is_some_and(|core| core.len() == nodes.len())
            && !self.has_waited_enough()
            && !self.observer.ignores(RECOVERY);
        let mut working =
            clients.iter().filter(|host| is_demanded && !host.is_gone() && !host.state.load.is_finished());
        working
            .find(|host| host.state.load.unserved_since.is_some_and(|start| start <= since))
            .map(|host| host.state.id)
    }

    fn core_is_refused(&self) -> bool {
        let mut core = self.core.iter().flatten().filter_map(|id| self.slot(*id));
        core.any(|slot| self.hosts[slot].service == Service::Refused)
    }
}

impl dyn Shell {
    #[cold]
    pub(super) fn fail_by_panic(&mut self, slot: Slot, panicked: Panicked) {
        self.abandon();
        let Panicked { file, line, message, verdict } = panicked;
        let location = (!file.is_empty()).then_some((file, line));
        let (signature, claim) = verdict.unwrap_or(("sim::panic", Claim::Panicked { location, message }));
        self.fail_by_process(slot, Class::Panic, signature, claim);
    }

    /// Handles overdue progress. It is a failure only if the healed core could have made it.
    #[cold]
    pub(super) fn fail_by_progress(&mut self, broken: BrokenProperty) {
        self.phase = Phase::Over;
        // The survival budget does not limit a script, so it cannot excuse one.
        match if self.cluster.is_scripted { Recoverable::Yes } else { self.recoverable(&self.damage()) } {
            // Without a survival budget, the system does not promise progress.
            _ if !self.bounded => {}
            // The core of a stored case was sound at first. After an edit of the case it can be damaged.
            _ if self.core_is_refused() => {
                self.stuck = Some(Stuck::Unrecoverable("a node of the healed core refused to serve"));
            }
            Recoverable::Yes => {
                let violation = self.observer.finding_of(Class::Liveness, broken);
                self.fail_with_threads(violation);
            }
            Recoverable::No(reason) => self.stuck = Some(Stuck::Unrecoverable(reason)),
            Recoverable::Unknown => self.stuck = Some(Stuck::Unknown(broken.claim.to_string())),
        }
    }

    /// Fails the run if a client is still [unserved](State::unserved), although it has had `patience` beyond its time to finish.
    pub(crate) fn fail_if_unserved(&mut self, finish_by: Time, patience: Duration) {
        let Some(client) = self.unserved(finish_by) else { return };
        let bound = finish_by - self.cluster.heal_at + patience;
        self.fail_by_progress(BrokenProperty::without_witness(RECOVERY, Claim::Unserved { client, bound }));
    }

    /// Fails a run without progress. Its trace tells what each thread waits for.
    pub(crate) fn fail_with_threads(&mut self, violation: Finding) {
        self.observer.fail(violation);
        if !self.observer.is_tracing() {
            return;
        }
        for slot in 0..self.hosts.len() {
            for text in self.threads(slot) {
                self.note(slot, &Event::Remark(Remark::ThreadWaits { text }));
            }
        }
    }

    /// Ends the run once all demanded progress was made.
    pub(super) fn look_for_progress(&mut self) {
        if matches!(self.phase, Phase::Liveness(_)) && self.met() && !self.has_open_change() {
            self.phase = Phase::Over;
        }
    }
}
