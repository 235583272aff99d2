//! Disk requests and their results, and the repair of disks.

use std::mem;

use super::{Due, Input, Shell, Slot, State};
use crate::case::parts::Fault;
use crate::engine::disk::{Condition, CrashLosses, DIRECTORY, Edit, Misread, Place, SectorFate, Stamp, Written};
use crate::engine::process::sharing::install_shared;
use crate::engine::process::{FileEffect, HostState};
use crate::engine::tickets::Ticket;
use crate::event::{DiskEvent, Event, NameChange};
use crate::judge::survival::Service;
use crate::vocabulary::{
    Address, Chance, DiskError, Domain, Mixer, Request, Time, below, content_hash, exponential, mix,
};

/// The chances of faults in disk requests.
#[derive(Clone, Copy)]
pub(super) struct DiskChances {
    pub(super) kept: Chance,
    pub(super) torn: Chance,
    pub(super) delay: Chance,
    pub(super) delay_mean_ns: u64,
}

impl DiskChances {
    /// Ends all random delays of disks.
    pub(super) fn calm(&mut self) {
        self.delay = Chance::from_ppm(0);
    }

    fn of_host(self, host: &HostState) -> DiskChances {
        if host.has_atomic_sectors { DiskChances { torn: Chance::from_ppm(0), ..self } } else { self }
    }

    /// Returns the function for the fate of each unsynced sector of a node.
    fn fate_of(self, mixer: &Mixer, node: u64) -> impl FnMut(Place) -> SectorFate {
        move |Place { file, sector, request }| {
            let address = Address::new(node, u64::from(file) << 48 ^ sector, occurrence(request));
            let word = mixer.decide(Domain::Unsynced, address);
            if self.kept.hits(word) {
                return SectorFate::Kept;
            }
            mixer.drawn(Domain::Torn, self.torn, address).map_or(SectorFate::Old(mix(word, 1)), SectorFate::Torn)
        }
    }
}

impl State {
    pub(super) fn write(&mut self, slot: Slot, request: Request, at: u64, bytes: &[u8]) {
        self.write_hashed(slot, request, at, content_hash(bytes), bytes);
    }

    #[inline(always)]
    fn write_hashed(&mut self, slot: Slot, request: Request, at: u64, content: u64, bytes: impl Written) {
        let len = bytes.as_ref().len() as u64;
        let written = self.hosts[slot].state.disk.write(request, at, bytes);
        self.date_change(slot, Stamp::after(request));
        self.emit_plain(slot, Event::Disk(DiskEvent::Wrote { request, at, len, content }));
        self.answer(slot, request, written);
    }

    pub(super) fn truncate(&mut self, slot: Slot, request: Request, len: u64) {
        let cut = self.hosts[slot].state.disk.truncate(request, len);
        self.date_change(slot, Stamp::after(request));
        self.emit_plain(slot, Event::Disk(DiskEvent::Truncated { request, len }));
        self.answer(slot, request, cut);
    }

    /// Changes names. `back` is the second half of an exchange.
    pub(super) fn change_names(
        &mut self,
        slot: Slot,
        request: Request,
        change: NameChange,
        back: Option<NameChange>,
        edit: Edit,
    ) {
        for change in [change].into_iter().chain(back) {
            self.note(slot, &Event::Disk(DiskEvent::Renamed { request, change }));
        }
        let changed = self.hosts[slot].state.disk.change_names(request, edit);
        self.date_change(slot, Stamp::after(request));
        self.answer(slot, request, changed);
    }

    /// Carries out an effect that only a process with folders has.
    pub(super) fn carry_out_on_files(&mut self, slot: Slot, effect: FileEffect) {
        let host = &mut self.hosts[slot];
        match effect {
            FileEffect::Write { request, at, data } => self.write_hashed(slot, request, at, data.hash(), data),
            FileEffect::Punch { request, range } => {
                let (at, len) = (range.start, range.end - range.start);
                host.state.disk.punch(request, range);
                self.date_change(slot, Stamp::after(request));
                // A trace shows a hole as a write, because a reader finds the same bytes after a write of zeros.
                self.emit_plain(slot, Event::Disk(DiskEvent::Wrote { request, at, len, content: 0 }));
            }
            FileEffect::Attributes { file, stamp, attributes } => {
                host.state.disk.set_attributes(file, stamp, attributes);
                self.date_change(slot, stamp);
            }
            FileEffect::WriteBack(request) => host.state.disk.write_back(request),
            FileEffect::Close(request) => host.state.disk.close(request),
            FileEffect::Release(file) => host.state.disk.release(file),
            FileEffect::Failed(request, error) => {
                host.failed_requests += 1;
                self.emit_plain(slot, Event::Disk(DiskEvent::Failed { request, error }));
            }
            FileEffect::Recover(episode) => {
                if host.state.disk.recover(episode) {
                    self.detach_disk_faults(slot);
                }
            }
        }
    }

    /// Tells the writeback clock of a change.
    #[inline]
    fn date_change(&mut self, slot: Slot, change: Stamp) {
        if let Some(flusher) = &mut self.hosts[slot].flusher {
            flusher.record(change, self.observer.step.time);
        }
    }

    /// Lets the writeback clock catch up. This must precede all that can lose unsynced data, or that holds writeback up.
    #[inline]
    pub(super) fn write_back_old(&mut self, slot: Slot) {
        let host = &mut self.hosts[slot];
        if let Some(flusher) = &mut host.flusher
            && matches!(host.state.disk.condition(), Condition::Sound | Condition::Full)
            && (host.service != Service::Paused || host.state.is_suspended)
        {
            flusher.catch_up(&mut host.state.disk, self.observer.step.time);
        }
    }

    /// Makes all data and names durable at once, like `sync`. Syncs in flight still complete at their time.
    pub(super) fn write_back_all(&mut self, slot: Slot) {
        let HostState { incarnation, disk, .. } = &mut self.hosts[slot].state;
        disk.flush(disk.stamp(*incarnation));
    }

    /// Takes a recovered disk from the item that has struck it. Otherwise the end of that item would end a later fault.
    fn detach_disk_faults(&mut self, slot: Slot) {
        for (state, item) in self.items.iter_mut().zip(&self.case.plan.items) {
            if matches!(item.fault(), Some(Fault::IoError | Fault::NoSpace)) {
                state.struck.retain(|(struck, _)| *struck != slot);
            }
        }
    }

    /// Adds the files that the last call has installed to the trace.
    pub(super) fn note_installed(&mut self, slot: Slot) {
        let installed = mem::take(&mut self.hosts[slot].state.installed);
        if !installed.is_empty() {
            self.observer.note_installed(&self.hosts[slot].state, &installed);
        }
    }

    /// Copies the disk of a restart, if the run keeps them. The boot has chosen what it reads, and has had no effect yet.
    pub(super) fn keep_found_disk(&mut self, slot: Slot) {
        let HostState { id, incarnation, disk, .. } = &self.hosts[slot].state;
        if let Some(found) =
            self.found_disks.as_mut().filter(|_| *incarnation > 1 && self.cluster.context.halt.is_none())
        {
            let mut disk = disk.clone();
            // The process already sees the names that it has changed.
            disk.mount();
            install_shared(&mut disk, &self.cluster.context, *id, true);
            found.push((*id, *incarnation, disk));
        }
    }

    /// Reports a failed request at once. Successful requests are not reported, except for syncs.
    fn answer(&mut self, slot: Slot, request: Request, result: Result<(), DiskError>) {
        if let Err(error) = result {
            self.schedule(self.now(), Due::Failed(slot as u16, request, error));
        }
    }

    pub(super) fn sync(&mut self, slot: Slot, request: Request) {
        let chances = self.disk_chances;
        let host = &mut self.hosts[slot];
        // All folders have one key, as in the cases that were stored when a disk had only one.
        let file = if host.state.disk.is_folder(request.file) { DIRECTORY } else { request.file };
        let address = Address::new(host.state.id.key(), u64::from(file), occurrence(request));
        let mean = self.speed.sync_ns;
        // Half to one and a half times the mean.
        let mut takes = mean / 2 + below(self.cluster.mixer.decide(Domain::Disk, address), mean + 1);
        // A busy disk gets no further delay. Otherwise a process with constant syncs would be behind forever, long
        // after the heal.
        let is_behind = host.disk_busy_until > self.observer.step.time.plus_nanos(chances.delay_mean_ns);
        let delay = self
            .cluster
            .mixer
            .drawn(Domain::DiskDelay, chances.delay, address)
            .filter(|_| !is_behind && !host.state.is_spared);
        if let Some(word) = delay {
            takes = takes.saturating_add(exponential(word, chances.delay_mean_ns));
        }
        let begins = host.disk_busy_until.max(self.observer.step.time);
        host.disk_busy_until = begins.plus_nanos(takes);
        let completes = host.disk_busy_until;
        let takes_ns = completes.as_nanos() - self.now().as_nanos();
        self.emit_plain(slot, Event::Disk(DiskEvent::Syncing { request, takes_ns, is_delayed: delay.is_some() }));
        self.schedule(completes, Due::Synced(slot as u16, request));
        if self.hosts[slot].state.actor.barrier == Some(request) {
            self.set_blocked(slot, true);
        }
    }

    /// Lets an actor wait for its sync, or go on. It would otherwise judge a lease by the time before a stall, and act after it.
    fn set_blocked(&mut self, slot: Slot, is_blocked: bool) {
        self.hosts[slot].busy_until = if is_blocked { Time::MAX } else { self.now() };
        self.hosts[slot].state.actor.is_blocked = is_blocked;
        self.renew_deadline(slot);
        self.queue_ready(slot);
    }

    /// Syncs the files that a boot has found.
    pub(super) fn sync_surviving(&mut self, slot: Slot) -> Result<(), DiskError> {
        let HostState { incarnation, disk, .. } = &self.hosts[slot].state;
        let (incarnation, condition) = (*incarnation, disk.condition());
        for file in disk.unsynced() {
            // The facts about these changes are stated, so they must not get lost here.
            if matches!(condition, Condition::Stalled | Condition::Failing) {
                return Err(DiskError::Io);
            }
            // The number 0 precedes all requests of this boot. Their effects follow later. No facts wait yet.
            self.sync_now(slot, Request { incarnation, number: 0, file })?;
        }
        Ok(())
    }

    /// Carries out a sync, and adds the facts that became true to `self.facts`.
    fn sync_now(&mut self, slot: Slot, request: Request) -> Result<(), DiskError> {
        self.write_back_old(slot);
        let chances = self.disk_chances.of_host(&self.hosts[slot].state);
        let HostState { id, disk, .. } = &mut self.hosts[slot].state;
        let result = disk.synced(request, &mut self.facts, chances.fate_of(&self.cluster.mixer, id.key()));
        let event = match result {
            Ok(()) => DiskEvent::Synced { request },
            Err(error) => DiskEvent::Failed { request, error },
        };
        self.emit_plain(slot, Event::Disk(event));
        result
    }

    /// Decides the fate of all unsynced data of a machine that loses its power.
    pub(super) fn crash_disk(&mut self, slot: Slot) -> CrashLosses<Ticket> {
        self.write_back_old(slot);
        let chances = self.disk_chances.of_host(&self.hosts[slot].state);
        let HostState { id, incarnation, disk, .. } = &mut self.hosts[slot].state;
        // No sector has the number of this key.
        let draw =
            self.cluster.mixer.decide(Domain::Unsynced, Address::new(id.key(), 1 << 46, u64::from(*incarnation)));
        disk.crash(draw, chances.fate_of(&self.cluster.mixer, id.key()))
    }

    /// Ends the reads of a boot, and emits its misread, if there was one.
    pub(super) fn end_reading(&mut self, slot: Slot) {
        if let Some(Misread { name: file, sector, from }) = self.hosts[slot].state.disk.end_reading() {
            self.note(slot, &Event::Disk(DiskEvent::Misread { file, sector, from }));
        }
    }
}

impl dyn Shell {
    /// Completes a sync. The order is: the disk, the facts that became true, the held messages, the process.
    pub(super) fn synced(&mut self, slot: Slot, request: Request) {
        let state = self.state_mut();
        let host = &mut state.hosts[slot];
        if host.is_gone() || host.state.incarnation != request.incarnation {
            return;
        }
        if host.state.disk.condition() == Condition::Stalled {
            // These syncs complete after the stall, in the same order.
            return host.stalled.push(request);
        }
        let result = state.sync_now(slot, request);
        self.report_result(slot, Request { incarnation: 0, number: 0, ..request }, request, result);
    }

    /// Handles the failure of a request other than a sync.
    pub(super) fn request_failed(&mut self, slot: Slot, request: Request, error: DiskError) {
        let host = &self.hosts[slot];
        let is_canceled = host.is_gone() || host.state.incarnation != request.incarnation;
        self.emit(slot, Event::Disk(DiskEvent::Failed { request, error }));
        if !is_canceled {
            self.report_result(slot, request, request, Err(error));
        }
    }

    /// Carries out the consequences of the requests from `first` to `request` on one file, and reports the result to the process.
    fn report_result(&mut self, slot: Slot, first: Request, request: Request, result: Result<(), DiskError>) {
        self.release(slot, first..=request, result);
        let state = self.state();
        let host = &state.hosts[slot];
        // A durable fact can trigger a plan item, so the process may be dead by now.
        if host.state.incarnation != request.incarnation || host.service == Service::Down {
            return;
        }
        if host.state.actor.barrier == Some(request) {
            // After a failure the barrier stays, and drops all that the actor does until it learns of it.
            self.hosts[slot].state.actor.barrier.take_if(|_| result.is_ok());
            self.set_blocked(slot, false);
        }
        let (state, input) = (self.state(), Input::Disk(request, result));
        let host = &state.hosts[slot];
        if host.service == Service::Up && host.busy_until <= state.now() && host.inbox.is_empty() {
            self.call(slot, input);
        } else {
            self.wait(slot, input);
        }
    }

    /// Repairs a disk, and completes its waiting syncs.
    pub(super) fn mend_disk(&mut self, slot: Slot) {
        self.hosts[slot].state.disk.set_condition(Condition::Sound);
        // Complete them now, before a newer sync that is due at the same time.
        for request in mem::take(&mut self.hosts[slot].stalled) {
            self.synced(slot, request);
        }
    }
}

fn occurrence(request: Request) -> u64 {
    u64::from(request.number) | u64::from(request.incarnation) << 32
}
