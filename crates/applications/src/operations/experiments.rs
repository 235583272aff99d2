//! The further runs of a disturbed run. Each one is the same up to the fault, and answers one question.

use std::sync::Arc;
use std::time::Duration;

use campaign::{Reruns, without_faults};
use programs::host::experiment::{Experiment, Script, Step};
use programs::host::transcript::{SharedTranscript, Transcript};
use sim::knobs::SUITE_MS;
use sim::sweep::make_calm;
use sim::{Case, CaseError, Cue, Fault, Item, ItemOutcome, Outcome, Point, Spec, Target, Time, Trigger, When};

use super::disturbed::{DisturbedRun, locate};
use super::leaks::has_grown;
use super::operation::Damage;
use crate::control::{CaseCache, ControlRun};
use crate::status::reports_outage;

/// An operation hangs after this time, and no later work excuses a finding. It exceeds the usual timeouts, and Go's keepalive.
pub(super) const HANG: Duration = Duration::from_secs(310);

/// The time for later work in a first, cheaper try. It outlasts a timer of one minute.
pub(super) const SETTLE: Duration = Duration::from_secs(65);

/// The time before a user would try again.
const PAUSE: Duration = Duration::from_secs(5);

/// The delay that stands in for the fault in a control run. No timeout is that short.
const NUDGE_NS: u64 = 20_000_000;

/// The faults in a search for a leak. It counts after the first one, after a few and after most, and ends with requests without a fault.
const REPETITIONS: usize = 48;
const COUNTED_AFTER: [usize; 3] = [1, 5, 40];
const RESENDS: usize = REPETITIONS + 16;

/// The ids of these faults begin here, far from those of any plan.
const FIRST_ID: u32 = 1 << 20;

/// No experiment reaches its heal, after which the run would wait for its stopped load.
const LONGEST: Duration = Duration::from_secs(3_600);

pub(super) struct Experiments<'a> {
    pub(super) spec: &'a Spec,
    pub(super) run: &'a DisturbedRun,
    pub(super) reruns: &'a Reruns<'a>,
    pub(super) calm: &'a CaseCache<Arc<Transcript>>,
}

const NOTHING: Step = Step::Wait(Duration::ZERO);

impl Experiments<'_> {
    /// What happens without the fault?
    pub(super) fn calm(&self) -> Option<Arc<Transcript>> {
        let mut case = without_faults(self.spec, &self.run.case);
        if case.mode.is_calm && case.knobs.contains_key(SUITE_MS) {
            make_calm(self.spec, &mut case);
            case.mode.is_brief = true;
        }
        let calm = self.calm.get_or_find(&case, || Ok(Arc::new(self.transcribe(ControlRun::new(&case))?.1)));
        calm.ok().filter(|calm| self.begins_alike(calm))
    }

    /// Does the operation end, if its client waits for a long time?
    pub(super) fn long_wait(&self) -> Option<Transcript> {
        Some(self.with_fault(self.run.case.clone(), Box::new(|_, step| (step == 0).then_some(Step::AwaitEnd(HANG))))?.1)
    }

    /// Does anybody make the missing writes later?
    pub(super) fn settled(&self, time: Duration) -> Option<Transcript> {
        Some(self.with_fault(self.run.case.clone(), settle(time))?.1)
    }

    /// Does the same request again repair the data? A stale pool or an open circuit breaker can fail the first tries.
    pub(super) fn retried(&self, time: Duration) -> Option<Transcript> {
        let script = move |transcript: &Transcript, step: usize| {
            let last = transcript.resent.last().and_then(|position| transcript.calls.get(*position));
            let has_failed = last.is_none_or(|call| call.status().is_none_or(reports_outage));
            let again = if has_failed { Step::Resend } else { NOTHING };
            let steps = [
                Step::AwaitEnd(HANG),
                Step::Wait(PAUSE),
                Step::Resend,
                Step::Wait(time),
                again,
                again,
                Step::Wait(PAUSE),
            ];
            steps.get(step).copied()
        };
        Some(self.with_fault(self.run.case.clone(), Box::new(script))?.1)
    }

    /// Does the operation make the same writes if only the time moves, and what else is written afterwards?
    pub(super) fn nudged(&self, time: Duration) -> Option<Transcript> {
        let (mut case, struck) = (self.run.case.clone(), self.run.struck());
        let is_at_request = matches!(self.run.fault.damage, Damage::LostRequest | Damage::Refusal);
        let (from, to) = if is_at_request { (struck.caller, struck.callee) } else { (struck.callee, struck.caller) };
        let item = &mut case.plan.items[self.run.item];
        (item.action, item.target, item.lasts_ns) = (Fault::Clog.into(), Target::Link { from, to }, Some(NUDGE_NS));
        Some(self.experiment(case, settle(time))?.1)
    }

    /// What does the rest of the load do if the fault is the loss of another request, at a position of the `calm` run?
    pub(super) fn without_request(&self, calm: &Transcript, position: usize) -> Option<Transcript> {
        let (mut case, item, point) = (self.run.case.clone(), self.item(), calm.calls[position].points[0].as_ref()?);
        let nth = calm.calls[..=position].iter().filter(|it| it.points[0].as_ref() == Some(point)).count() as u32;
        let trigger = Trigger { cue: Cue::Point(point.clone()), node: None, nth, point: Point::Effects(0) };
        let reset = Item::new(When::on(trigger, Time::ZERO), Fault::SessionReset, Target::Subject);
        case.plan.items[self.run.item] = reset.with_id(item.id);
        self.with_whole_load(case)
    }

    /// What does the rest of the load do after the fault?
    pub(super) fn whole(&self) -> Option<Transcript> {
        self.with_whole_load(self.run.case.clone())
    }

    /// A brief run of a suite ends at the first request that works again.
    fn with_whole_load(&self, mut case: Case) -> Option<Transcript> {
        case.mode.is_brief = false;
        Some(self.transcribe(ControlRun::new(&case)).ok()?.1)
    }

    /// What does the service hold while the fault strikes the same request again and again? Also returns the times of these faults.
    pub(super) fn repeated(&self) -> Option<(Transcript, Vec<Time>)> {
        let (mut case, item) = (self.run.case.clone(), self.item());
        let trigger = item.when.trigger.clone()?;
        case.plan.items.extend((1..=REPETITIONS as u32).map(|more| {
            let when = When::on(Trigger { nth: trigger.nth + more, ..trigger.clone() }, item.when.time);
            item.clone().with_id(FIRST_ID + more).with_when(when)
        }));
        let (outcome, transcript) = self.with_fault(case, Box::new(repeat))?;
        let times =
            outcome.items.iter().filter_map(|it| if let ItemOutcome::Fired(time) = it { Some(*time) } else { None });
        Some((transcript, times.collect()))
    }

    /// What does it hold after the same requests without faults?
    pub(super) fn repeated_calmly(&self) -> Option<Transcript> {
        Some(self.experiment(without_faults(self.spec, &self.run.case), Box::new(repeat))?.1)
    }

    fn item(&self) -> &Item {
        &self.run.case.plan.items[self.run.item]
    }

    fn with_fault(&self, case: Case, script: Box<Script>) -> Option<(Outcome, Transcript)> {
        let (outcome, transcript) = self.experiment(case, script)?;
        let fault = locate(&self.run.case, self.run.item, &outcome, &transcript.calls)?;
        (fault.call == self.run.fault.call).then_some((outcome, transcript))
    }

    /// Returns none unless the experiment has taken all its steps. A server that exits meanwhile ends the run.
    fn experiment(&self, mut case: Case, script: Box<Script>) -> Option<(Outcome, Transcript)> {
        let (run, request) = (self.run, self.run.request());
        case.plan.heal.at_ns = case.plan.heal.at_ns + LONGEST;
        let driver = run.transcript.calls[request.unwrap_or(run.fault.call)].caller;
        let experiment =
            Arc::new(Experiment { start: run.after_fault(), driver, request, counted: run.struck().caller, script });
        let (outcome, transcript) = self.transcribe(ControlRun::new(&case).with(experiment)).ok()?;
        (transcript.is_complete && self.begins_alike(&transcript)).then_some((outcome, transcript))
    }

    fn transcribe(&self, run: ControlRun<'_>) -> Result<(Outcome, Transcript), CaseError> {
        let (outcome, transcript) = run.with_requests().record::<SharedTranscript>(self.reruns)?;
        Ok((outcome, transcript.take()))
    }

    /// Whether a run has the same requests up to the fault, so that each has the same position.
    fn begins_alike(&self, other: &Transcript) -> bool {
        let own = &self.run.transcript.calls[..=self.run.fault.call];
        own.len() <= other.calls.len()
            && own.iter().zip(&other.calls).all(|(own, other)| (own.caller, &own.name) == (other.caller, &other.name))
    }
}

fn settle(time: Duration) -> Box<Script> {
    Box::new(move |_, step| [Step::AwaitEnd(HANG), Step::Wait(time)].get(step).copied())
}

fn repeat(transcript: &Transcript, step: usize) -> Option<Step> {
    if matches!(&transcript.samples[..], [first, few] if !has_grown(first, few)) {
        return None;
    }
    // An empty pool lets each further request wait.
    let is_stuck =
        transcript.resent.last().is_some_and(|it| transcript.calls.get(*it).is_none_or(|it| it.end.is_none()));
    let resend = if is_stuck { NOTHING } else { Step::Resend };
    let requests =
        (1..=RESENDS).flat_map(|sent| [resend, if COUNTED_AFTER.contains(&sent) { Step::Count } else { NOTHING }]);
    // A node counts only in a step, and an idle one takes none.
    let end = [Step::Wait(HANG), Step::Resend, Step::Count];
    [Step::AwaitEnd(HANG)].into_iter().chain(requests).chain(end).nth(step)
}
