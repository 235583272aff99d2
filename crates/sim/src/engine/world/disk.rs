//! Disk requests and their results, the end of a process, and the repair of disks.

use std::mem;

use super::{Due, Hosted, Input, Slot, World};
use crate::case::fault::FaultKind;
use crate::engine::disk::{Condition, CrashLosses, Misread, Place, SectorFate};
use crate::engine::process::{Bytes, Effect, HostState};
use crate::engine::system::Types;
use crate::event::{Death, DiskEvent, Event, NameChange, ProcessEvent};
use crate::judge::survival::Service;
use crate::vocabulary::{
    Address, Chance, DiskError, Domain, Mixer, Protocol, Request, Time, below, content_hash, exponential, mix,
};

/// The time until a stopped process restarts, in nanoseconds.
const SUPERVISOR_NS: u64 = 100_000_000;

type FactOf<S> = <<S as Types>::Protocol as Protocol>::Fact;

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

impl<S: Types> World<S> {
    pub(super) fn write(&mut self, slot: Slot, request: Request, at: u64, bytes: Bytes) {
        let bytes = bytes.of(&self.effects.bytes);
        let (len, content) = (bytes.len() as u64, content_hash(bytes));
        let written = self.hosts[slot].state.disk.write(request, at, bytes);
        self.emit_plain(slot, Event::Disk(DiskEvent::Wrote { request, at, len, content }));
        self.answer(slot, request, written);
    }

    pub(super) fn truncate(&mut self, slot: Slot, request: Request, len: u64) {
        let cut = self.hosts[slot].state.disk.truncate(request, len);
        self.emit_plain(slot, Event::Disk(DiskEvent::Truncated { request, len }));
        self.answer(slot, request, cut);
    }

    pub(super) fn change_names(&mut self, slot: Slot, request: Request, change: NameChange) {
        self.emit(slot, &Event::Disk(DiskEvent::Renamed { request, change: change.clone() }));
        let changed = self.hosts[slot].state.disk.change_names(request, change);
        self.answer(slot, request, changed);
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
        let address = Address::new(host.state.id.key(), u64::from(request.file), occurrence(request));
        let mean = self.tuning.sync_ns;
        // Half to one and a half times the mean.
        let mut takes = mean / 2 + below(self.cluster.mixer.decide(Domain::Disk, address), mean + 1);
        // A busy disk gets no further delay. Otherwise a process with constant syncs would be behind forever, long
        // after the heal.
        let is_behind = host.disk_busy_until > self.observer.step.time.plus_nanos(chances.delay_mean_ns);
        let delay = self.cluster.mixer.drawn(Domain::DiskDelay, chances.delay, address).filter(|_| !is_behind);
        if let Some(word) = delay {
            takes = takes.saturating_add(exponential(word, chances.delay_mean_ns));
        }
        let begins = host.disk_busy_until.max(self.observer.step.time);
        host.disk_busy_until = begins.plus_nanos(takes);
        let completes = host.disk_busy_until;
        let takes_ns = completes.as_nanos() - self.now().as_nanos();
        self.emit_plain(slot, Event::Disk(DiskEvent::Syncing { request, takes_ns, is_delayed: delay.is_some() }));
        self.schedule(completes, Due::Synced(slot as u16, request));
    }

    /// Completes a sync. The order is: the disk, the facts that became true, the held messages, the process.
    pub(super) fn synced(&mut self, slot: Slot, request: Request) {
        let host = &mut self.hosts[slot];
        if host.is_gone() || host.state.incarnation != request.incarnation {
            return;
        }
        if host.state.disk.condition() == Condition::Stalled {
            // These syncs complete after the stall, in the same order.
            return host.stalled.push(request);
        }
        let mut facts = mem::take(&mut self.facts);
        let result = self.sync_now(slot, request, &mut facts);
        self.effects.list.extend(facts.drain(..).map(Effect::Fact));
        self.facts = facts;
        let waits = |waiting: &Request| waiting.file == request.file && *waiting <= request;
        self.release(slot, waits, result);
        self.report_result(slot, request, result);
    }

    /// Syncs the surviving files, if a boot has asked for it. If the disk does not work, the boot has no effects, and the process
    /// stops.
    pub(super) fn settle_boot(&mut self, slot: Slot) {
        if self.hosts[slot].state.syncs_surviving
            && let Err(error) = self.sync_surviving(slot)
        {
            let host = &mut self.hosts[slot];
            host.failed_requests += 1;
            host.state.stopping = Some(format!("the sync at boot: {error}"));
            self.abandon();
        }
    }

    fn sync_surviving(&mut self, slot: Slot) -> Result<(), DiskError> {
        let HostState { incarnation, disk, .. } = &self.hosts[slot].state;
        let (incarnation, condition) = (*incarnation, disk.condition());
        for file in disk.unsynced() {
            // The facts about these changes are stated, so they must not get lost here.
            if matches!(condition, Condition::Stalled | Condition::Failing) {
                return Err(DiskError::Io);
            }
            // The number 0 precedes all requests of this boot. Their effects follow later. No facts wait yet.
            self.sync_now(slot, Request { incarnation, number: 0, file }, &mut Vec::new())?;
        }
        Ok(())
    }

    /// Carries out a sync, and adds the facts that became true to `facts`.
    fn sync_now(&mut self, slot: Slot, request: Request, facts: &mut Vec<FactOf<S>>) -> Result<(), DiskError> {
        let HostState { id, disk, .. } = &mut self.hosts[slot].state;
        let result = disk.synced(request, facts, self.disk_chances.fate_of(&self.cluster.mixer, id.key()));
        let event = match result {
            Ok(()) => DiskEvent::Synced { request },
            Err(error) => DiskEvent::Failed { request, error },
        };
        self.emit_plain(slot, Event::Disk(event));
        result
    }

    /// Handles the failure of a request other than a sync.
    pub(super) fn request_failed(&mut self, slot: Slot, request: Request, error: DiskError) {
        let host = &self.hosts[slot];
        let is_canceled = host.is_gone() || host.state.incarnation != request.incarnation;
        self.emit(slot, &Event::Disk(DiskEvent::Failed { request, error }));
        if !is_canceled {
            self.release(slot, |waiting| *waiting == request, Err(error));
            self.report_result(slot, request, Err(error));
        }
    }

    /// Sends the messages held for a request, or discards them if it failed.
    fn release(&mut self, slot: Slot, waits: impl Fn(&Request) -> bool, result: Result<(), DiskError>) {
        let host = &mut self.hosts[slot];
        for (waited, to, message) in host.withheld.extract_if(.., |(request, ..)| waits(request)) {
            match result {
                Ok(()) if host.state.disk.failure_of(waited).is_none() => {
                    self.effects.list.push(Effect::Send { to, message, after: None })
                }
                _ => self.flights.discard(message),
            }
        }
    }

    /// Carries out the consequences of a request, and reports its result to the process.
    fn report_result(&mut self, slot: Slot, request: Request, result: Result<(), DiskError>) {
        let incarnation = self.hosts[slot].state.incarnation;
        self.hosts[slot].failed_requests += u32::from(result.is_err());
        self.perform(slot);
        let host = &self.hosts[slot];
        // A durable fact can trigger a plan item, so the process may be dead by now.
        if host.state.incarnation != incarnation || host.service == Service::Down {
            return;
        }
        let input = Input::Disk(request, result);
        if host.service == Service::Up && host.busy_until <= self.now() && host.inbox.is_empty() {
            self.call(slot, input);
        } else {
            self.wait(slot, input);
        }
    }

    pub(super) fn crash(&mut self, slot: Slot) {
        let mixer = self.cluster.mixer.clone();
        let fate = self.disk_chances.fate_of(&mixer, self.hosts[slot].state.id.key());
        let losses = self.hosts[slot].state.disk.crash(fate);
        self.end_machine(slot, losses);
    }

    /// Ends the process. Its machine keeps running, with all unsynced data in the page cache.
    pub(super) fn stop(&mut self, slot: Slot) {
        let facts = self.hosts[slot].state.disk.lose_process();
        self.end_process(slot, Death::Process, &facts);
    }

    /// Kills the machine. It will restart under its old name with an empty disk.
    pub(super) fn wipe(&mut self, slot: Slot) {
        // Wipe the disk first. Otherwise the crash would state facts about writes that are gone with the disk.
        self.hosts[slot].state.disk.wipe();
        let losses = self.hosts[slot].state.disk.crash(|_| SectorFate::Old(0));
        self.end_machine(slot, losses);
        self.hosts[slot].suffered.insert(FaultKind::Wipe);
    }

    fn end_machine(&mut self, slot: Slot, losses: CrashLosses<FactOf<S>>) {
        let CrashLosses { kept, dropped, torn, facts } = losses;
        for (kind, count) in [(FaultKind::UnsyncedLoss, dropped), (FaultKind::TornWrite, torn)] {
            if count > 0 {
                self.hosts[slot].suffered.insert(kind);
            }
        }
        self.end_process(slot, Death::Machine { kept, dropped, torn }, &facts);
    }

    /// Stops a process at its own request. Its supervisor will restart it.
    pub(super) fn stop_itself(&mut self, slot: Slot, reason: &str) {
        self.emit(slot, &Event::Process(ProcessEvent::Stopped { reason: reason.to_owned() }));
        let failed_requests = self.hosts[slot].failed_requests;
        self.stop(slot);
        if failed_requests == 0 {
            return self.fail_by_stop(slot, reason);
        }
        let incarnation = self.hosts[slot].state.incarnation;
        self.schedule(self.now().plus_nanos(SUPERVISOR_NS), Due::Supervised(slot as u16, incarnation));
    }

    /// Restarts a process that stopped itself, unless it has already restarted.
    pub(super) fn supervised(&mut self, slot: Slot, incarnation: u32) {
        let host = &self.hosts[slot];
        let is_down = host.service == Service::Down && host.state.incarnation == incarnation;
        self.emit(slot, &Event::Process(ProcessEvent::Supervised { restarts: is_down }));
        if is_down {
            self.restart(slot);
        }
    }

    /// Ends a process. Only its disk remains. `facts` became true with its death.
    fn end_process(&mut self, slot: Slot, death: Death, facts: &[FactOf<S>]) {
        let host = &mut self.hosts[slot];
        host.process = Hosted::Gone;
        host.wanted = Time::MAX;
        host.service = Service::Down;
        host.failed_requests = 0;
        host.ready_queued = false;
        host.stalled.clear();
        host.withheld.drain(..).for_each(|(_, _, message)| self.flights.discard(message));
        host.held.drain(..).filter_map(|effect| effect.message()).for_each(|message| self.flights.discard(message));
        host.held_bytes.clear();
        for waiting in mem::take(&mut host.inbox) {
            if let Input::Message(index) = waiting.input {
                drop(self.flights.take(index));
            }
        }
        self.set_deadline(slot, Time::MAX);
        self.disconnect(slot);
        let died = Event::Process(ProcessEvent::Died(death));
        self.observer.note(&self.hosts[slot].state, &died);
        // Checkers receive the facts about kept writes before the death. Otherwise they would reject them as facts of a
        // dead process.
        facts.iter().for_each(|fact| self.emit(slot, &Event::Fact(fact)));
        self.set_off_by_crash(slot, facts);
        self.observer.judge(&self.hosts[slot].state, &died);
        self.look_for_progress();
    }

    /// Ends the reads of a boot, and emits its misread, if there was one.
    pub(super) fn end_reading(&mut self, slot: Slot) {
        if let Some(Misread { name: file, sector, from }) = self.hosts[slot].state.disk.end_reading() {
            self.emit(slot, &Event::Disk(DiskEvent::Misread { file, sector, from }));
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
