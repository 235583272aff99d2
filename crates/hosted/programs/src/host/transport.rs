//! The messages between the engine and the process of a node, and the translation between their clocks.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use os::Ended;
use os::delay::DelayPlan;
use os::message::{Answer, Input, Output, Patient, Pause, Step, Time as Clocks};
use os::packet::Packet;
use sim::sweep::HEAL_HORIZON_NS;
use sim::{Io, Probe, Time};

use super::{choices, disk};
use crate::launch::runner::{BootMessage, BootRunner};
use crate::vocabulary::Vocabulary;

/// The most that a node learns of the time until the heal. It exceeds the longest starvation, so it changes no run. With the exact
/// time in each step, two cases with different heals could share no recording.
const HEAL_HORIZON: Duration = Duration::from_nanos(HEAL_HORIZON_NS);

/// With this, a supervisor lets all processes of its run take a snapshot, each before its next step.
#[derive(Default)]
pub struct SnapshotRequests(AtomicU64);

impl SnapshotRequests {
    pub fn request(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }

    fn count(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

/// The connection to the process of one boot. It does not interpret the actions of the program.
pub(super) struct ProcessChannel {
    probe: Option<Arc<Probe>>,
    process: BootRunner,
    /// With the number of those that it has served.
    snapshot_requests: Option<(Arc<SnapshotRequests>, u64)>,
    /// The time for which the machine had been up when this program started.
    pub(super) started_ns: u64,
    /// The time at which the node continues by itself.
    pub(super) wakes_at: Option<Time>,
    /// Whether only the kernel ran in the last step.
    pub(super) was_suspended: bool,
    /// Whether an experiment has stopped its program.
    pub(super) is_stopped: bool,
    /// Whether the node still behaves as the boot seed says.
    is_warming_up: bool,
    /// The delays that a test runner gets with its next step. That is an event of its own, at which a debugger finds the program loaded.
    pub(super) plan: Option<Box<DelayPlan>>,
    /// Whether it has got any.
    has_parted: bool,
    patient: Patient,
    /// The acknowledgements that wait for the next step.
    held: Vec<(u64, Packet)>,
}

impl ProcessChannel {
    pub(super) fn new(
        process: BootRunner,
        started_ns: u64,
        snapshot_requests: Option<Arc<SnapshotRequests>>,
        io: &Io<'_, Vocabulary>,
    ) -> ProcessChannel {
        ProcessChannel {
            probe: io.context().probe.clone(),
            process,
            snapshot_requests: snapshot_requests.map(|it| (Arc::clone(&it), it.count())),
            started_ns,
            wakes_at: None,
            was_suspended: false,
            is_stopped: false,
            is_warming_up: io.follows_boot_seed(),
            plan: None,
            has_parted: false,
            patient: Patient::default(),
            held: Vec::new(),
        }
    }

    /// The clocks must not show less than those of the last process, which ran ahead of the engine.
    pub(super) fn clocks_at_boot(&self, io: &Io<'_, Vocabulary>) -> Clocks {
        let (now, ahead_ns) = (self.clocks(io), io.ahead_until().as_nanos().saturating_sub(io.now().as_nanos()));
        Clocks { monotonic_ns: now.monotonic_ns + ahead_ns, wall_ns: now.wall_ns + ahead_ns }
    }

    /// Keeps a packet for the next step, or returns it if it cannot wait.
    pub(super) fn hold(&mut self, packet: Packet, io: &Io<'_, Vocabulary>) -> Option<Packet> {
        let now_ns = self.clocks(io).monotonic_ns;
        if !self.patient.can_wait(&packet, now_ns) {
            return Some(packet);
        }
        self.held.push((now_ns, packet));
        None
    }

    pub(super) fn leave_recording(&mut self) {
        self.process.leave_recording();
    }

    /// Whether the node needs a step even without an input.
    pub(super) fn is_due(&self, io: &Io<'_, Vocabulary>) -> bool {
        let pause_begins_or_ends = self.was_suspended != (io.is_suspended() || self.is_stopped);
        pause_begins_or_ends || self.wakes_at.is_some_and(|time| time <= io.now())
    }

    /// `news` has what other nodes have done to its shared volumes and its zone since its last step.
    pub(super) fn step(
        &mut self,
        news: impl Iterator<Item = Input>,
        input: Option<Input>,
        io: &mut Io<'_, Vocabulary>,
    ) -> Result<Pause, Ended> {
        self.was_suspended = io.is_suspended() || self.is_stopped;
        let step = Step {
            time: self.clocks(io),
            trouble: disk::trouble(io),
            until_heal_ns: until_heal_ns(io),
            is_healed: is_healed(io),
            is_suspended: self.was_suspended,
            held: std::mem::take(&mut self.held),
            inputs: self.end_warm_up(io).into_iter().chain(self.take_plan()).chain(news).chain(input).collect(),
        };
        self.exchange(&encode(&step), io)
    }

    /// Returns the first input that depends on the seed of the case, if it is due.
    fn end_warm_up(&mut self, io: &mut Io<'_, Vocabulary>) -> Option<Input> {
        (self.is_warming_up && !io.follows_boot_seed()).then(|| {
            self.is_warming_up = false;
            self.process.end_warm_up();
            Input::EndWarmUp(Box::new(choices::behaviour(io)))
        })
    }

    /// Other runs part from this one at its first plan.
    fn take_plan(&mut self) -> Option<Input> {
        let plan = self.plan.take()?;
        if !std::mem::replace(&mut self.has_parted, true) {
            self.process.end_warm_up();
        }
        Some(Input::Delay(plan))
    }

    pub(super) fn boot(&mut self, message: BootMessage, io: &mut Io<'_, Vocabulary>) -> Result<Pause, Ended> {
        let key = self.process.begin(message);
        self.exchange(&key, io)
    }

    /// Lets the node run until it waits.
    fn exchange(&mut self, message: &[u8], io: &mut Io<'_, Vocabulary>) -> Result<Pause, Ended> {
        self.probe.iter().for_each(|probe| probe.call(io.id(), io.run_time()));
        if let Some((requests, served)) = self.snapshot_requests.as_mut().filter(|(it, served)| it.count() > *served) {
            *served = requests.count();
            self.process.request_snapshot();
        }
        let Answer { mut pause, monotonic_ns } = self.process.exchange(message)?;
        io.set_ahead_until(Time::from_nanos(monotonic_ns - self.started_ns));
        self.wakes_at =
            pause.deadline_ns.map(|deadline_ns| Time::from_nanos(deadline_ns.saturating_sub(self.started_ns)));
        self.patient = std::mem::take(&mut pause.patient);
        Ok(pause)
    }

    /// Asks a node whose program has ended for one last answer. No time passes.
    pub(super) fn ask(&mut self, inputs: Vec<Input>) -> Option<Output> {
        let outputs = self.process.exchange(&encode(&Step { inputs, ..Step::default() })).ok()?.pause.outputs;
        outputs
            .into_iter()
            .find(|output| matches!(output, Output::Backtrace(_) | Output::Remains(_) | Output::Threads(_)))
    }

    fn clocks(&self, io: &Io<'_, Vocabulary>) -> Clocks {
        Clocks { monotonic_ns: self.started_ns + io.now().as_nanos(), wall_ns: io.wall().as_nanos() }
    }
}

/// Threads can starve until then. That is a fault, so the warm-up and a spared node have none.
pub(super) fn until_heal_ns(io: &Io<'_, Vocabulary>) -> u64 {
    if io.is_warming_up() || io.is_spared() || io.is_quiet() {
        0
    } else {
        io.until_heal().min(HEAL_HORIZON).as_nanos() as u64
    }
}

pub(super) fn is_healed(io: &Io<'_, Vocabulary>) -> bool {
    !io.is_warming_up() && io.until_heal().is_zero()
}

pub(super) fn encode(message: &impl serde::Serialize) -> Vec<u8> {
    // Most steps fit.
    let mut bytes = Vec::with_capacity(256);
    os::message::encode(message, &mut bytes);
    bytes
}
