//! One run, from the first event to the outcome.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use intercept::VirtualTime;

use crate::case::fit::CaseError;
use crate::case::labels::{ASSERTION_PREFIX, RESTARTS};
use crate::case::model::{Case, Learned};
use crate::case::parts::FaultKind;
use crate::case::spec::{Spec, is_hosted};
use crate::engine::clock::Clock;
use crate::engine::context::RunContext;
use crate::engine::halt::HALTED;
use crate::engine::learning::{LoopRequest, settle};
use crate::engine::outcome::{Activity, End, Outcome};
use crate::engine::panics;
use crate::engine::probe::Probe;
use crate::engine::process::file_system::ShowDisk;
use crate::engine::relay::Relay;
use crate::engine::script::ScriptFn;
use crate::engine::system::{System, Types};
use crate::engine::world::{FoundDisks, Phase, Shell, State, Stuck, World};
use crate::event::Record;
use crate::judge::caveats::{Caveats, Obstacle};
use crate::judge::claim::Claim;
use crate::judge::finding::Finding;
use crate::judge::property::{Checks, Evaluated, Recovery};
use crate::vocabulary::{Time, map_of};

/// The further time for a client without an answer. Scenario files allow as much for a recovery.
const PATIENCE: Duration = Duration::from_secs(60);

/// A client that records no operations may just be slow. Beyond [`PATIENCE`] it gets up to this time, as long as that is cheap.
const LONGEST_PATIENCE: Duration = Duration::from_secs(600);
const PATIENT_EVENTS: u64 = 50_000;

/// Options for a run. They do not change its events.
#[derive(Default)]
pub struct RunOptions<'a> {
    /// Receives each record of the trace.
    pub trace: Option<&'a mut dyn FnMut(&Record)>,
    /// Receives the number of events during the run, for an observer in another thread.
    pub pulse: Option<&'a AtomicU64>,
    /// Whether the outcome contains the fates of messages and the starts of operations.
    pub fates: bool,
    /// Whether the run ends at the heal, without a demand for progress. The run of a script turns this off.
    pub until_heal: bool,
    /// Receives the backtrace of a panic in hosted code.
    pub backtrace: Option<&'a mut Option<String>>,
    /// The event that a debugger waits for. A breakpoint on `sim::sim_break` stops before the first call to a process in
    /// this event or later, or at the end of the run.
    pub break_at: Option<u64>,
}

impl<T: Types> System<T> {
    /// The checked properties, without any evaluation.
    pub fn properties(&self) -> Vec<Evaluated> {
        let mut properties = Vec::new();
        self.checks.properties(&mut properties);
        properties
    }

    /// Runs a case.
    ///
    /// # Errors
    /// Returns a [`CaseError`] if the case does not fit the system. Nothing runs then.
    pub fn run(&self, case: &Case, options: &mut RunOptions<'_>) -> Result<Outcome, CaseError> {
        self.run_showing_disks(case, options, None)
    }

    /// [Runs](Self::run) a case, and then shows the files that each restart has found.
    ///
    /// # Errors
    /// Returns a [`CaseError`] if the case does not fit the system.
    pub fn run_showing_disks(
        &self,
        case: &Case,
        options: &mut RunOptions<'_>,
        show: Option<&mut ShowDisk<'_>>,
    ) -> Result<Outcome, CaseError> {
        self.run_in(&RunContext::default(), None, case, options, show)
    }

    /// Like [`run_showing_disks`](Self::run_showing_disks), with a context, and with the script of a scripted scenario.
    ///
    /// # Errors
    /// Returns a [`CaseError`] if the case does not fit the system.
    pub fn run_in(
        &self,
        context: &RunContext,
        script: Option<&ScriptFn>,
        case: &Case,
        options: &mut RunOptions<'_>,
        show: Option<&mut ShowDisk<'_>>,
    ) -> Result<Outcome, CaseError> {
        let context = &RunContext { loop_request: LoopRequest::default(), ..context.clone() };
        let mut disks = show.is_some().then(Vec::new);
        let mut attempt =
            |case: &Case, options: &mut RunOptions<'_>| self.attempt(context, script, case, options, &mut disks);
        let outcome = last_attempt(&self.spec, context, case, options, &mut attempt)?;
        if let Some(show) = show {
            show_disks(&disks, show);
        }
        Ok(outcome)
    }

    fn attempt(
        &self,
        context: &RunContext,
        script: Option<&ScriptFn>,
        case: &Case,
        options: &mut RunOptions<'_>,
        disks: &mut FoundDisks,
    ) -> Result<Outcome, CaseError> {
        panics::watch(options.backtrace.is_some());
        // A hosted program has its virtual time in another process, and the code that drives it needs real time for its limits.
        let _time = VirtualTime::enabled(!is_hosted(&self.spec));
        Clock::of(case).publish(Time::ZERO);
        let mut world = World::with_context(self, case, context.clone())?;
        prepare(world.state_mut(), options);
        world.state_mut().found_disks = disks.is_some().then(Vec::new);
        let probe = context.probe.as_deref();
        if let Some(script) = script {
            script.run(&mut world, Clock::of(case), &mut |state| after_step(state, options, probe));
            // The shrinker sets this by the heal of the case, which a script does not use.
            options.until_heal = false;
        }
        drive(&mut world, options, probe, None);
        // While the clients finish, the system is busy again, and a property such as "at rest" no longer holds.
        let recoveries = recoveries(&world);
        if let Some(until) = world.state().finish_by().filter(|_| !options.until_heal) {
            drive(&mut world, options, probe, Some(until));
            await_answers(&mut world, options, probe, until);
            await_ends(&mut world, options, probe, until);
        }
        *disks = world.state_mut().found_disks.take();
        Ok(finish(&mut world, recoveries, options))
    }
}

type Attempt<'a> = dyn FnMut(&Case, &mut RunOptions<'_>) -> Result<Outcome, CaseError> + 'a;

/// Runs a case until it [learns](crate::repeat_with_loop) nothing more. A debugger sees only that attempt, and so does a trace
/// unless it is [live](RunContext::is_live).
fn last_attempt(
    spec: &Spec,
    context: &RunContext,
    case: &Case,
    options: &mut RunOptions<'_>,
    attempt: &mut Attempt<'_>,
) -> Result<Outcome, CaseError> {
    let request = &context.loop_request;
    if options.trace.is_none() && options.break_at.is_none() || !spec.has_executables {
        return settle(case, request, &mut |case| attempt(case, options));
    }
    let RunOptions { pulse, fates, until_heal, .. } = *options;
    if options.break_at.is_some() {
        let mut plain = RunOptions { pulse, until_heal, ..RunOptions::default() };
        let first = settle(case, request, &mut |case| attempt(case, &mut plain))?;
        let mut outcome = attempt(&case.clone().with_learned(&first), options)?;
        outcome.learned = first.learned;
        return Ok(outcome);
    }
    let RunOptions { trace: Some(trace), backtrace, .. } = options else { unreachable!("it has no debugger") };
    let (mut relay, is_live) = (Relay::default(), context.is_live);
    let outcome = settle(case, request, &mut |case| {
        relay.begin_attempt();
        let mut keep = |record: &Record| {
            relay.take(record);
            // The next attempt goes on where this one breaks off.
            if is_live && !request.is_made() {
                relay.pass(trace);
            }
        };
        let backtrace = backtrace.as_deref_mut();
        attempt(case, &mut RunOptions { trace: Some(&mut keep), pulse, fates, until_heal, backtrace, break_at: None })
    })?;
    relay.finish(&mut |record| {
        // A slow reader of the trace must not look like a call that hangs.
        pulse.inspect(|pulse| pulse.store(record.event, Ordering::Relaxed));
        trace(record);
    });
    Ok(outcome)
}

fn prepare(state: &mut State, options: &RunOptions<'_>) {
    if options.trace.is_some() {
        state.observer.start_trace();
    }
    if options.fates {
        state.keep_fates();
    }
    state.break_at = options.break_at.unwrap_or(u64::MAX);
}

/// The timed driver: fires the earliest event until the run has made its progress. With `finish_by`, it goes on until the clients
/// have finished, or until this time.
#[inline(never)]
fn drive<T: Types>(world: &mut World<T>, options: &mut RunOptions<'_>, probe: Option<&Probe>, finish_by: Option<Time>) {
    while world.violation().is_none() {
        let phase = world.state().phase();
        if phase != Phase::Safety && (options.until_heal || phase == Phase::Over && has_finished(world, finish_by)) {
            return;
        }
        match world.earliest() {
            Some(pending) => world.fire(pending),
            None => return <dyn Shell>::demand_now(world),
        }
        after_step(world.state_mut(), options, probe);
    }
}

#[inline(always)]
fn after_step(state: &mut State, options: &mut RunOptions<'_>, probe: Option<&Probe>) {
    if let Some(pulse) = options.pulse {
        pulse.store(state.observer.step.number, Ordering::Relaxed);
    }
    if let Some(trace) = &mut options.trace {
        pass_records(state, trace);
    }
    if let Some(probe) = probe.filter(|probe| probe.is_asked()) {
        state.answer_probe(probe);
    }
}

/// Gives a client that still asks in vain at the end of its time some more, and then fails the run.
fn await_answers<T: Types>(world: &mut World<T>, options: &mut RunOptions<'_>, probe: Option<&Probe>, finish_by: Time) {
    for second in 1..=PATIENCE.as_secs() {
        if world.state().unserved(finish_by).is_none() {
            return;
        }
        drive(world, options, probe, Some(finish_by + Duration::from_secs(second)));
    }
    <dyn Shell>::fail_if_unserved(world, finish_by, PATIENCE);
    if let Some(trace) = &mut options.trace {
        pass_records(world.state_mut(), trace);
    }
}

/// Gives a client that has neither ended nor had a response some more time, and then fails the run.
fn await_ends<T: Types>(world: &mut World<T>, options: &mut RunOptions<'_>, probe: Option<&Probe>, finish_by: Time) {
    let (mut waited, events_max) = (Duration::ZERO, world.events() + PATIENT_EVENTS);
    while waited < PATIENCE || (waited < LONGEST_PATIENCE && world.events() < events_max) {
        if world.state().hung_clients(finish_by).next().is_none() {
            return;
        }
        waited += Duration::from_secs(1);
        drive(world, options, probe, Some(finish_by + waited));
    }
    <dyn Shell>::fail_if_hung(world, finish_by, waited);
    if let Some(trace) = &mut options.trace {
        pass_records(world.state_mut(), trace);
    }
}

fn has_finished(world: &mut (dyn Shell + 'static), finish_by: Option<Time>) -> bool {
    finish_by.is_none_or(|until| world.has_waited_enough() || world.earliest().is_none_or(|next| next.time() > until))
}

fn recoveries(world: &(dyn Shell + 'static)) -> Vec<Recovery> {
    let mut recoveries = Vec::new();
    if world.met() {
        world.recoveries(&mut recoveries);
    }
    recoveries
}

fn show_disks(disks: &FoundDisks, show: &mut ShowDisk<'_>) {
    for (node, incarnation, disk) in disks.iter().flatten() {
        show(*node, *incarnation, &disk.surviving());
    }
}

fn pass_records(state: &mut State, trace: &mut dyn FnMut(&Record)) {
    // The reader of a trace is no part of the run.
    let _time = VirtualTime::enabled(false);
    state.observer.take_records().iter().for_each(trace);
}

/// A program has got an error that Linux would not have given it. It may cope, but if the run fails, that proves nothing.
///
/// No refused `fork` explains a memory error, or answers that contradict each other. These have several witnesses.
fn blame_fixed_limit(violation: &mut Finding, caveats: &Caveats) {
    let limit = caveats.obstacles.iter().find_map(|(_, obstacle)| match obstacle {
        Obstacle::Limit { amount, key: None } => Some(amount),
        _ => None,
    });
    let stands = [panics::NOT_SIMULATED, panics::SANITIZER, HALTED].contains(&violation.signature.as_str());
    if let Some(limit) = limit.filter(|_| !stands && violation.witnesses.len() < 2) {
        violation.claim = Claim::AtFixedLimit { limit: limit.to_owned(), then: Box::new(violation.claim.clone()) };
        panics::NOT_SIMULATED.clone_into(&mut violation.signature);
    }
}

fn finish(world: &mut (dyn Shell + 'static), mut recoveries: Vec<Recovery>, options: &mut RunOptions<'_>) -> Outcome {
    if world.breaks() {
        crate::sim_break(world.observer.step.number);
    }
    if let Some(backtrace) = &mut options.backtrace {
        **backtrace = panics::take_backtrace();
    }
    let fates = world.take_fates();
    let (observer, tally) = (&world.observer, &world.observer.tally);
    let mut end = match (&observer.violation, world.stuck()) {
        (Some(violation), _) => End::Failed(violation.clone()),
        (None, Some(Stuck::Unrecoverable(reason))) => End::Unrecoverable(reason),
        (None, Some(Stuck::Unknown(reason))) => End::Undecided(reason.clone()),
        (None, None) => End::Passed,
    };
    let mut counts = map_of(tally.facts.entries().iter().copied());
    counts.extend([("invoked", tally.invoked), ("responded", tally.responded)]);
    let mut reached = map_of(tally.reached.entries().iter().copied());
    for (label, times) in world.counted() {
        let count = reached.entry(label).or_default();
        *count = count.saturating_add(times);
    }
    world.reached(&mut reached);
    let (longest_outage, restarts) = world.disruption().unzip();
    reached.extend(restarts.map(|count| (RESTARTS, count)));
    let mut caveats = Caveats::default();
    world.add_caveats(&mut caveats);
    world.add_own_caveats(&mut caveats);
    reached.retain(|label, _| !label.starts_with(ASSERTION_PREFIX) || !observer.ignores(label));
    if let End::Failed(violation) = &mut end {
        blame_fixed_limit(violation, &caveats);
    }
    if end != End::Passed {
        recoveries.clear();
    }
    let mut properties = Vec::new();
    world.properties(&mut properties);
    properties.retain(|evaluated| !observer.ignores(evaluated.property));
    Outcome {
        end,
        digest: observer.digest,
        events: observer.step.number,
        time: world.now(),
        plan_origin: world.plan_origin(),
        longest_outage,
        trigger_lines: world.trigger_lines(),
        caveats,
        items: world.item_outcomes().collect(),
        subjects: world.item_subjects().collect(),
        fates,
        starts: world.starts(),
        faults: map_of(FaultKind::ALL.map(|kind| (kind, tally.fault(kind)))),
        counts,
        activity: Activity {
            messages: world.messages(),
            disk_requests: world.disk_requests(),
            overlapping: tally.overlapping(),
        },
        reached,
        properties,
        recoveries,
        learned: Learned::default(),
        core: world.core().map(<[_]>::to_vec),
    }
}
