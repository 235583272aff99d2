//! Signals: a stop that begins with SIGTERM, and a pause that ends with SIGCONT.
//!
//! From the strike to the end of its process, a graceful stop is a [`Termination`]:
//!
//! | meanwhile | consequence |
//! |---|---|
//! | the process stops itself, for any reason | it stays down until the end of the item |
//! | the item ends | the process restarts as soon as it has ended |
//! | the grace period passes, or the heal comes | the process is killed |
//! | the faults end, and the heal is delayed | the grace period goes on, and a node of the core restarts as soon as its process has ended |
//! | a pause | the grace period goes on |
//! | a crash or a wipe | its item restarts the process |
//! | another stop | it finds nothing to strike |

use super::{Due, Input, Shell, Slot, State};
use crate::case::knobs::{DEFAULT_GRACE_NS, GRACE_NS};
use crate::case::model::Action;
use crate::case::parts::FaultKind;
use crate::engine::process::Signal;
use crate::event::{Event, Remark, SignalEvent};
use crate::judge::survival::Service;
use crate::vocabulary::{Address, Chance, Domain, PPM, content_hash};

/// A graceful stop whose process still runs.
#[derive(Clone, Copy)]
pub(super) struct Termination {
    /// The position of the plan item.
    item: usize,
    /// Whether the process has received the signal.
    pub(super) is_delivered: bool,
    /// Whether the item has ended.
    pub(super) is_restart_due: bool,
}

impl State {
    /// Decides a choice for one process of a plan item.
    pub(super) fn chooses(&self, knob: &str, item: usize, slot: Slot) -> bool {
        let ppm = self.cluster.knobs.get(knob).map_or(0, |ppm| u64::from(PPM).min(*ppm) as u32);
        let address = Address::new(self.id(slot).key(), self.case.plan.items[item].id.into(), content_hash(knob));
        self.cluster.mixer.drawn(Domain::Damage, Chance::from_ppm(ppm), address).is_some()
    }

    /// Shortens a hold so that it ends with the faults. The process ends a hold, so `mend` cannot.
    pub(super) fn clamp_hold(&self, lasts_ns: u64) -> u64 {
        let left = |delay| self.cluster.heal_at.as_duration().saturating_sub(self.now().as_duration() + delay);
        self.faults.heal_delay().map_or(lasts_ns, |delay| lasts_ns.min(left(delay).as_nanos() as u64))
    }

    /// Whether the faults have ended, and the heal waits only for graceful stops.
    pub(super) fn awaits_shutdowns(&self) -> bool {
        self.early_core.is_some()
    }

    /// Whether this action must stop a process gracefully, although that process is paused and cannot handle SIGTERM.
    pub(super) fn would_skip_sigterm(&self, action: &Action, slot: Slot) -> bool {
        let must_be_graceful = *action == Action::StopGracefully
            || (action.kind() == Some(FaultKind::Stop) && self.faults.heal_delay().is_some());
        must_be_graceful && self.hosts[slot].service == Service::Paused
    }

    /// The time from the stop signal of a process to its kill.
    pub(super) fn grace_ns(&self, slot: Slot) -> u64 {
        self.hosts[slot].state.grace_ns.or_else(|| self.case.knob_if_on(GRACE_NS)).unwrap_or(DEFAULT_GRACE_NS)
    }

    /// Begins a graceful stop. The signal has an event of its own, because the item may strike between two effects.
    pub(super) fn terminate(&mut self, slot: Slot, item: usize) {
        let host = &mut self.hosts[slot];
        host.termination = Some(Termination { item, is_delivered: false, is_restart_due: false });
        let incarnation = host.state.incarnation;
        self.schedule_after(0, Due::Terminate(slot as u16));
        self.schedule_after(self.grace_ns(slot), Due::Kill(slot as u16, incarnation));
    }

    /// Ends a graceful stop by the end of its process. Returns whether there was one.
    pub(super) fn end_termination(&mut self, slot: Slot) -> bool {
        let Some(termination) = self.hosts[slot].termination.take() else { return false };
        if termination.is_restart_due {
            self.schedule_after(0, Due::Supervised(slot as u16, self.hosts[slot].state.incarnation));
        }
        true
    }

    /// Ends a graceful stop by the death of the machine. The item of the stop no longer restarts the process.
    pub(super) fn cancel_termination(&mut self, slot: Slot) {
        if let Some(Termination { item, .. }) = self.hosts[slot].termination.take() {
            self.items[item].struck.retain(|(struck, _)| *struck != slot);
        }
    }
}

impl dyn Shell {
    /// Mends the cluster as the heal does, but kills no process that still shuts down. Checkers and clients wait for the heal.
    pub(super) fn end_faults(&mut self) {
        self.note(0, &Event::Remark(Remark::FaultsEnd));
        self.kill_parents();
        let (core, end) = (self.choose_core(), self.cluster.heal_at.plus_nanos(1));
        self.extend_quiet(end);
        self.early_core = Some(core.clone());
        self.mend(&core);
    }

    /// Delivers a pending SIGTERM. It interrupts a busy process, and waits for a paused one.
    pub(super) fn deliver_terminate(&mut self, slot: Slot) {
        let host = &mut self.hosts[slot];
        let Some(termination) = &mut host.termination else { return };
        if host.service == Service::Up && !termination.is_delivered {
            termination.is_delivered = true;
            self.emit_signal(slot, SignalEvent::Terminate);
            self.call(slot, Input::Signal(Signal::Terminate));
        }
    }

    /// Delivers the signals of a process that has resumed.
    pub(super) fn deliver_after_pause(&mut self, slot: Slot, gets_continue: bool) {
        if gets_continue && self.hosts[slot].service == Service::Up {
            self.emit_signal(slot, SignalEvent::Continue);
            self.call(slot, Input::Signal(Signal::Continue));
        }
        self.deliver_answer(slot);
        self.deliver_terminate(slot);
    }

    /// Kills a process at the end of its grace period, if it still runs.
    pub(super) fn grace_ends(&mut self, slot: Slot, incarnation: u32) {
        if self.hosts[slot].state.incarnation == incarnation && self.end_termination(slot) {
            self.kill(slot, SignalEvent::KillOverdue);
        }
    }

    /// Kills all terminating processes before the heal. Otherwise a healed node would end while its progress is demanded.
    pub(super) fn kill_terminating(&mut self) {
        for slot in 0..self.hosts.len() {
            if self.hosts[slot].termination.take().is_some() {
                self.kill(slot, SignalEvent::KillAtHeal);
            }
        }
    }

    pub(super) fn kill(&mut self, slot: Slot, signal: SignalEvent) {
        self.emit_signal(slot, signal);
        self.stop(slot);
    }
}
