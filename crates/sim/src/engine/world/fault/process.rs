//! Faults of processes and their machines.

use std::{fmt, mem};

use crate::case::knobs::{KILL_CHILD_PPM, SIGCONT_PPM, SIGSTOP_PPM, SIGTERM_PPM};
use crate::case::model::Action;
use crate::case::parts::{Fault, FaultKind};
use crate::engine::world::{Due, Shell, Slot};
use crate::event::{Event, ProcessEvent, SignalEvent};
use crate::judge::survival::Service;
use crate::vocabulary::{Span, Time};

const NOT_A_PROCESS_FAULT: &str = "not a process fault";

pub(super) fn write(fault: Fault, f: &mut fmt::Formatter<'_>, target: &dyn fmt::Display) -> fmt::Result {
    match fault {
        Fault::Crash => write!(f, "crash {target}"),
        Fault::PowerLoss => write!(f, "cut the power of {target}"),
        Fault::Stop => write!(f, "stop {target}"),
        Fault::Wipe => write!(f, "wipe {target}"),
        Fault::Pause => write!(f, "pause {target}"),
        Fault::Slow { service_ns } => write!(f, "slow {target} by {} a call", Span(service_ns)),
        _ => unreachable!("{NOT_A_PROCESS_FAULT}: {fault:?}"),
    }
}

pub(super) fn size(fault: Fault) -> Option<u64> {
    if let Fault::Slow { service_ns } = fault { Some(service_ns) } else { None }
}

pub(super) fn resized(fault: Fault, size: u64) -> Fault {
    if let Fault::Slow { .. } = fault { Fault::Slow { service_ns: size } } else { fault }
}

impl dyn Shell {
    pub(super) fn can_strike_process(&self, kind: FaultKind, slot: Slot) -> bool {
        let host = &self.hosts[slot];
        match kind {
            FaultKind::Stop if self.would_skip_sigterm(&Action::Inject(Fault::Stop), slot) => false,
            FaultKind::Pause => host.service == Service::Up,
            FaultKind::Slow => host.slowed_by_ns == 0,
            FaultKind::Stop if host.termination.is_some() => false,
            _ => host.service != Service::Down,
        }
    }

    pub(super) fn strike_process(&mut self, fault: Fault, slot: Slot, item: usize) {
        let is_running = self.hosts[slot].service == Service::Up;
        let action = self.case.plan.items[item].action.clone();
        let may_spare = is_running && self.hosts[slot].state.has_children && matches!(action, Action::Inject(_));
        match fault {
            Fault::Crash | Fault::PowerLoss => self.crash(slot),
            Fault::Stop if is_running && action == Action::StopGracefully => self.terminate(slot, item),
            // A graceful stop would let the process finish what it does at the point.
            Fault::Stop if self.case.plan.items[item].point().is_some() => self.stop(slot),
            // The next line of a script relies on the end of the program.
            Fault::Stop if self.is_of_script(item) && self.has_connections() => self.stop(slot),
            Fault::Stop if may_spare && self.chooses(KILL_CHILD_PPM, item, slot) => {
                self.items[item].spares_process = true;
                self.schedule_after(0, Due::KillChild(slot as u16, item as u32));
            }
            Fault::Stop if is_running && self.chooses(SIGTERM_PPM, item, slot) => self.terminate(slot, item),
            Fault::Stop => self.stop(slot),
            Fault::Wipe => self.wipe(slot),
            Fault::Pause => self.pause(slot, item),
            Fault::Slow { service_ns } => self.hosts[slot].slowed_by_ns = service_ns,
            _ => unreachable!("{NOT_A_PROCESS_FAULT}: {fault:?}"),
        }
    }

    pub(super) fn end_process_fault(&mut self, fault: Fault, slot: Slot, same_life: bool) {
        match (fault, self.hosts[slot].service) {
            (Fault::Slow { .. }, _) => self.hosts[slot].slowed_by_ns = 0,
            (Fault::Pause, Service::Paused) if same_life => self.resume(slot),
            // The process crashed during its pause. The item of the crash restarts it.
            (Fault::Pause, _) => {}
            (_, Service::Down) if same_life => self.restart(slot),
            (Fault::Stop, _) if same_life => {
                self.hosts[slot].termination.iter_mut().for_each(|termination| termination.is_restart_due = true);
            }
            _ => {}
        }
    }

    fn pause(&mut self, slot: Slot, item: usize) {
        self.write_back_old(slot);
        self.hosts[slot].gets_continue = self.chooses(SIGCONT_PPM, item, slot);
        self.hosts[slot].service = Service::Paused;
        // Between two effects the kernel is ahead of the world. It would retransmit an answer whose write is still held.
        let suspends = !self.hosts[slot].has_effects_left && self.chooses(SIGSTOP_PPM, item, slot);
        self.hosts[slot].state.is_suspended = suspends;
        self.renew_deadline(slot);
        self.emit(slot, Event::Process(ProcessEvent::Paused));
        if suspends {
            self.emit_signal(slot, SignalEvent::Suspend);
        }
    }

    pub(in crate::engine::world) fn resume(&mut self, slot: Slot) {
        self.hosts[slot].service = Service::Up;
        if mem::take(&mut self.hosts[slot].state.is_suspended) {
            // Its kernel has taken the inputs, so nothing else may wake the process.
            self.hosts[slot].wanted = Time::ZERO;
        }
        self.emit(slot, Event::Process(ProcessEvent::Resumed));
        let gets_continue = mem::take(&mut self.hosts[slot].gets_continue);
        self.perform_held(slot);
        self.deliver_after_pause(slot, gets_continue);
        self.renew_deadline(slot);
        self.queue_ready(slot);
    }
}
