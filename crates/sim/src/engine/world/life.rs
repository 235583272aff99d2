//! The boot and the end of a process.

use std::mem;

use super::{Due, Input, Phase, Shell, Slot};
use crate::case::parts::FaultKind;
use crate::engine::disk::{Blow, CrashLosses, SectorFate};
use crate::engine::process::{Rare, Stop};
use crate::engine::tickets::Ticket;
use crate::event::{Death, Event, ProcessEvent};
use crate::judge::survival::Service;
use crate::vocabulary::{Refusal, Time};

/// The time until a stopped process restarts, in nanoseconds.
const SUPERVISOR_NS: u64 = 100_000_000;

/// A node that exits within this time of its boot may be in a crash loop.
const QUICK_EXIT: Time = Time::from_nanos(10_000_000_000);
/// From this number of such exits on, its supervisor waits for [`CRASH_LOOP_NS`]. A minute would otherwise cost 600 boots.
const CRASH_LOOP_EXITS: u32 = 5;
const CRASH_LOOP_NS: u64 = 2_000_000_000;

impl dyn Shell {
    /// Boots the process of a slot.
    pub(super) fn start(&mut self, slot: Slot) {
        let now = self.now();
        let host = &mut self.hosts[slot];
        host.state.incarnation += 1;
        host.state.draws.clear();
        host.state.stopping = None;
        host.state.script_answer = None;
        host.state.has_error = false;
        host.state.is_stop_planned = false;
        host.state.restart_delay_ns = None;
        host.state.is_disk_excuse_over = false;
        host.state.syncs_surviving = false;
        host.state.is_machine = false;
        host.state.has_new_disk = host.state.disk.mount();
        host.requests_before_boot = host.state.disk.requests();
        host.service = Service::Up;
        let uptime = host.clock.monotonic(now);
        host.state.ahead_until = Time::from_nanos(host.state.ahead_until.as_nanos().saturating_sub(uptime.as_nanos()));
        host.clock.boot(now);
        host.busy_until = now;
        host.disk_busy_until = now;
        let incarnation = host.state.incarnation;
        self.emit(slot, Event::Process(ProcessEvent::Booted { incarnation }));
        self.emit_version(slot);
        self.hosts[slot].state.disk.begin_reading();
        let called = self.call_boot(slot, uptime);
        self.note_installed(slot);
        self.keep_found_disk(slot);
        // Misreads are known only after the boot. Their events come before the effects of the boot.
        self.end_reading(slot);
        if let Ok(Ok(_)) = called {
            self.settle_boot(slot);
        }
        self.conclude(slot, called);
    }

    /// Syncs the surviving files, if a boot has asked for it. If the disk does not work, the boot has no effects, and the process
    /// stops.
    fn settle_boot(&mut self, slot: Slot) {
        if self.hosts[slot].state.syncs_surviving
            && let Err(error) = self.sync_surviving(slot)
        {
            let host = &mut self.hosts[slot];
            host.failed_requests += 1;
            host.state.stopping = Some(format!("the sync at boot: {error}"));
            host.has_effects_left = true;
            self.abandon();
        }
    }

    #[cold]
    pub(super) fn refuse(&mut self, slot: Slot, refusal: Refusal) {
        self.abandon();
        self.drop_process(slot);
        let host = &mut self.hosts[slot];
        host.wanted = Time::MAX;
        host.service = Service::Refused;
        self.set_deadline(slot, Time::MAX);
        self.emit(slot, Event::Process(ProcessEvent::Refused { reason: refusal.0.clone() }));
        self.disconnect(slot);
        self.judge_refusal(slot, &refusal);
    }

    /// Carries out an effect that few steps have.
    pub(super) fn carry_out_rare(&mut self, slot: Slot, rare: Rare) {
        match rare {
            Rare::Names { request, change, back, edit } => self.change_names(slot, request, change, back, edit),
            Rare::Files(effect) => self.carry_out_on_files(slot, effect),
            Rare::Invoke(id, operation) => self.emit_call(slot, &Event::Invoked { id, operation: &operation }),
            Rare::Respond(id, reply) => self.emit_call(slot, &Event::Responded { id, reply: &reply }),
            Rare::Note(note) => self.emit_note(slot, note),
            Rare::Stop(reason) => self.stop_itself(slot, &reason),
            // The world has counted it.
            Rare::Line(_) | Rare::Answer(_) | Rare::Point(_) | Rare::Published(_) => {}
            Rare::Wake(id, after_ns) => {
                self.slot(id).into_iter().for_each(|slot| self.schedule_after(after_ns, Due::Wake(slot as u16)))
            }
            Rare::EndRun => (self.phase, self.finish_within) = (Phase::Over, None),
            // A boot or a death must not begin between two effects.
            Rare::Quiet(millis) => self.schedule_after(0, Due::Quiet(millis)),
            Rare::Script(request) => self.accept_request(slot, request),
            Rare::Changed(id) => {
                self.slot(id).into_iter().for_each(|slot| self.schedule_after(0, Due::Changed(slot as u16)))
            }
        }
    }

    pub(super) fn crash(&mut self, slot: Slot) {
        let losses = self.crash_disk(slot);
        if losses.falsifies_fact {
            let host = &mut self.hosts[slot].state;
            host.caveats.get_or_insert_default().false_facts.insert(host.id);
        }
        self.end_machine(slot, &losses, Blow::Unsynced(&losses.changes));
    }

    /// Ends the process. Its machine keeps running, with all unsynced data in the page cache.
    pub(super) fn stop(&mut self, slot: Slot) {
        let facts = self.hosts[slot].state.disk.lose_process();
        let has_held = self.drop_held(slot);
        let host = &mut self.hosts[slot];
        let is_cut_short = mem::take(&mut host.has_effects_left) || has_held || !host.withheld.is_empty();
        self.end_process(slot, Death::Process, Blow::Unsynced(&[]), &facts);
        self.call_stop(slot, Stop { is_cut_short });
    }

    /// Kills the machine. It will restart under its old name with an empty disk.
    pub(super) fn wipe(&mut self, slot: Slot) {
        self.empty_disk(slot);
        self.hosts[slot].suffered.insert(FaultKind::Wipe);
    }

    fn empty_disk(&mut self, slot: Slot) {
        // Wipe the disk first. Otherwise the crash would state facts about writes that are gone with the disk.
        self.hosts[slot].state.disk.wipe();
        let losses = self.hosts[slot].state.disk.crash(0, |_| SectorFate::Old(0));
        self.end_machine(slot, &losses, Blow::Wipe);
    }

    fn end_machine(&mut self, slot: Slot, losses: &CrashLosses<Ticket>, blow: Blow<'_>) {
        let CrashLosses { kept, dropped, torn, .. } = *losses;
        for (kind, count) in [(FaultKind::UnsyncedLoss, dropped), (FaultKind::TornWrite, torn)] {
            if count > 0 {
                self.hosts[slot].suffered.insert(kind);
            }
        }
        self.cancel_termination(slot);
        self.drop_held(slot);
        self.drop_process(slot);
        self.end_process(slot, Death::Machine { kept, dropped, torn }, blow, &losses.facts);
    }

    /// Stops a process at its own request. Its supervisor will restart it, or the item of its graceful stop.
    fn stop_itself(&mut self, slot: Slot, reason: &str) {
        self.emit(slot, Event::Process(ProcessEvent::Stopped { reason: reason.to_owned() }));
        let host = &self.hosts[slot];
        let was_asked = host.termination.is_some_and(|termination| termination.is_delivered);
        let may_stop = host.state.is_stop_planned
            || (host.failed_requests > 0 && !host.state.is_disk_excuse_over)
            || (was_asked && !host.state.has_error);
        let incarnation = host.state.incarnation;
        let was_terminating = self.end_termination(slot);
        if self.hosts[slot].state.is_spared {
            self.write_back_all(slot);
        }
        self.stop(slot);
        if !may_stop {
            self.fail_by_stop(slot, reason);
        } else if !was_terminating {
            let usual_ns = if self.count_exit(slot) { CRASH_LOOP_NS } else { SUPERVISOR_NS };
            let delay_ns = self.hosts[slot].state.restart_delay_ns.unwrap_or(usual_ns);
            self.schedule_after(delay_ns, Due::Supervised(slot as u16, incarnation));
        }
    }

    /// Counts an exit, and returns whether the supervisor backs off.
    fn count_exit(&mut self, slot: Slot) -> bool {
        let (now, backs_off) = (self.now(), self.faults.backs_off() && !self.id(slot).is_client());
        let host = &mut self.hosts[slot];
        host.quick_exits = if host.clock.monotonic(now) < QUICK_EXIT { host.quick_exits + 1 } else { 0 };
        backs_off && host.quick_exits >= CRASH_LOOP_EXITS
    }

    /// Restarts a process that stopped itself, unless it has already restarted.
    pub(super) fn supervised(&mut self, slot: Slot, incarnation: u32) {
        let host = &self.hosts[slot];
        let is_down = host.service == Service::Down && host.state.incarnation == incarnation;
        self.emit(slot, Event::Process(ProcessEvent::Supervised { restarts: is_down }));
        if is_down {
            if mem::take(&mut self.hosts[slot].state.wants_new_disk) {
                self.empty_disk(slot);
            }
            self.restart(slot);
        }
    }

    /// Ends a process for the engine and the checkers. `facts` became true with its death.
    fn end_process(&mut self, slot: Slot, death: Death, blow: Blow<'_>, facts: &[Ticket]) {
        let host = &mut self.hosts[slot];
        host.wanted = Time::MAX;
        host.service = Service::Down;
        host.state.is_suspended = false;
        host.state.actor.is_blocked = false;
        host.state.role = None;
        host.failed_requests = 0;
        host.has_lost_child = false;
        host.script_request = None;
        host.awaited_labels.clear();
        host.ready_queued = false;
        host.stalled.clear();
        let (withheld, inbox) = (mem::take(&mut host.withheld), mem::take(&mut host.inbox));
        withheld.into_iter().for_each(|(_, _, message)| self.discard(message));
        for waiting in inbox {
            if let Input::Message(message) = waiting.input {
                self.lose(message);
            }
        }
        self.set_deadline(slot, Time::MAX);
        self.disconnect(slot);
        let died = Event::Process(ProcessEvent::Died(death));
        self.note(slot, &died);
        let state = self.state_mut();
        // The notes about losses compare all names.
        state.hosts[slot].state.installed = mem::take(&mut state.hosts[slot].state.unnamed);
        state.note_installed(slot);
        state.observer.note_losses(&state.hosts[slot].state, blow);
        // Checkers receive the facts about kept writes before the death. Otherwise they would reject them as facts of a
        // dead process.
        let labels = self.emit_last_facts(slot, facts);
        self.set_off_by_crash(slot, &labels);
        self.judge(slot, died);
    }
}
