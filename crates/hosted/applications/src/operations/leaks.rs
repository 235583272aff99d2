//! Repeats a fault to find a leak, and tells one from a pool that grows to its limit.

use std::collections::BTreeMap;
use std::sync::Arc;

use campaign::without_faults;
use programs::host::experiment::{Experiment, Step};
use programs::host::transcript::{Call, Sample, Transcript};
use sim::{ItemOutcome, Time, Trigger, When};

use super::experiments::{Experiments, HANG, NOTHING};
use super::incident::OperationBug;
use super::operation::Operation;
use super::resource::Resource;

/// The faults in a search. It counts after the first one, after a few and after most, and ends with requests without a fault.
const REPETITIONS: usize = 48;
const COUNTED_AFTER: [usize; 3] = [1, 5, 40];
const REQUESTS: usize = REPETITIONS + 16;

/// While nothing grows, only a pool can run out, and the usual ones have fewer connections.
const POOL_MAX: usize = 32;

/// The ids of these faults begin here, far from those of any plan.
const FIRST_ID: u32 = 1 << 20;

/// A pool can replace this many connections or threads at once.
const GROWTH_MIN: u32 = 3;

/// What a node holds after the first repetition of a fault, after a few, after most of them, and minutes after the last one.
type Samples = [Sample; 4];

/// A request that is sent again and again, and the call of its service at which the fault strikes.
#[derive(Clone)]
struct Repetition {
    position: usize,
    request: Arc<Call>,
    struck: Call,
}

/// Returns a leak of the operation at a position, with the runs without and with the faults.
pub(super) fn search(
    experiments: Experiments<'_>,
    position: usize,
) -> Option<(OperationBug<'static>, Transcript, Transcript)> {
    let run = experiments.run;
    let repetition = Repetition {
        position,
        request: Arc::new(run.transcript.calls[position].clone()),
        struck: run.struck().clone(),
    };
    let experiment = |is_calm| {
        let repetition = repetition.clone();
        let plan = experiments.plan(run.after_fault(), move |transcript| repetition.steps(transcript, is_calm));
        Experiment { counted: Some(run.struck().caller), ..plan }
    };
    let (mut case, item) = (run.case.clone(), &run.case.plan.items[run.item]);
    let trigger = item.when.trigger.clone()?;
    case.plan.items.extend((1..=REPETITIONS as u32).map(|more| {
        let when = When::on(Trigger { nth: trigger.nth + more, ..trigger.clone() }, item.when.time);
        item.clone().with_id(FIRST_ID + more).with_when(when)
    }));
    let (outcome, repeated) = experiments.with_fault(&case, experiment(false)).ok()?;
    let fired = |it: &ItemOutcome| if let ItemOutcome::Fired(time) = it { Some(*time) } else { None };
    let faults = Vec::from_iter(outcome.items.iter().filter_map(fired));

    let mut suspects = Samples::try_from(&repeated.samples[..]).map_or(Vec::new(), |it| leaked(&it, &faults).collect());
    suspects
        .extend((faults.len() >= GROWTH_MIN as usize && repetition.is_starved(&repeated)).then_some(Resource::Pool));
    suspects.first()?;
    let (_, calm) =
        experiments.carry_out(&without_faults(experiments.spec, &run.case), experiment(true), &BTreeMap::new()).ok()?;
    let needs_faults = |resource: &Resource| match resource {
        Resource::Pool => !repetition.is_starved(&calm),
        _ => !grows_anyway(*resource, &calm.samples),
    };
    let resource = suspects.into_iter().find(needs_faults)?;
    Some((OperationBug::Leak { resource, faults: faults.len() }, calm, repeated))
}

impl Repetition {
    fn steps(&self, transcript: &Transcript, is_calm: bool) -> Vec<Step> {
        let has_grown = transcript.samples.iter().any(|it| has_grown(&transcript.samples[0], it));
        let is_stuck =
            self.is_starved(transcript) || transcript.sent.last().is_some_and(|it| transcript.end_of(*it).is_none());
        // A request that is refused the second time never comes to the fault again.
        let meets_fault =
            || self.last(transcript).is_some_and(|it| it.calls.iter().any(|(_, it)| it.name == self.struck.name));
        let sent = transcript.sent.len();
        let goes_on =
            !is_stuck && (is_calm || has_grown || sent < COUNTED_AFTER[1] || (sent < POOL_MAX && meets_fault()));
        let send = || Step::Send(Arc::clone(&self.request));
        let requests = (1..=REQUESTS).flat_map(|number| {
            [
                if goes_on { send() } else { NOTHING },
                if COUNTED_AFTER.contains(&number) { Step::Count } else { NOTHING },
            ]
        });
        // A node counts only in a step, and an idle one takes none.
        let end = [Step::Wait(HANG), send(), Step::Count].into_iter().filter(|_| is_calm || has_grown || is_stuck);
        [Step::AwaitEnd(self.position, HANG)].into_iter().chain(requests).chain(end).collect()
    }

    fn last<'t>(&self, transcript: &'t Transcript) -> Option<Operation<'t>> {
        let position = transcript.sent.last().filter(|it| **it < transcript.calls.len())?;
        Some(Operation::at(&transcript.calls, *position))
    }

    /// Whether the last request has failed or waited without any call to the dependency, as it does at an empty pool.
    fn is_starved(&self, transcript: &Transcript) -> bool {
        let reaches = |(_, call): &(usize, &Call)| call.callee == self.struck.callee;
        let has_failed = |it: &Operation<'_>| it.request.status().is_none_or(|status| status >= 500);
        self.last(transcript).is_some_and(|it| has_failed(&it) && !it.calls.iter().any(reaches))
    }
}

/// Whether further repetitions are worth their time.
fn has_grown(from: &Sample, to: &Sample) -> bool {
    Resource::COUNTED.iter().any(|it| it.growth(from, to) > 0)
}

/// Returns the resources that have grown with the faults at these times.
fn leaked([first, _, most, last]: &Samples, faults: &[Time]) -> impl Iterator<Item = Resource> {
    let keeps_growing = move |resource: Resource, from: &Sample, to: &Sample| {
        let faults = faults.iter().filter(|time| (from.time..to.time).contains(time)).count() as u32;
        resource.growth(from, to) >= GROWTH_MIN.max(faults.div_ceil(2)) && faults >= GROWTH_MIN
    };
    Resource::COUNTED.into_iter().filter(move |resource| match resource {
        // Each of these takes a connection out of its pool, so the limit of the pool is no excuse.
        Resource::Transactions => resource.growth(first, last) >= GROWTH_MIN,
        _ => keeps_growing(*resource, first, most) && keeps_growing(*resource, most, last),
    })
}

/// Whether a resource also grows with the same requests without faults, as a pool of Java does until it has all its threads.
fn grows_anyway(resource: Resource, calm: &[Sample]) -> bool {
    calm.first().zip(calm.last()).is_none_or(|(first, last)| resource.growth(first, last) >= GROWTH_MIN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pool_that_grows_to_its_limit_is_no_leak_unless_it_holds_transactions() {
        let faults = Vec::from_iter((0..48).map(Time::from_nanos));
        for (counts, is_leak) in
            [([3, 7, 42, 50], true), ([3, 7, 42, 44], false), ([3, 7, 10, 10], false), ([3, 7, 42, 3], false)]
        {
            let samples = [0, 1, 2, 3].map(|at| {
                let time = Time::from_nanos([1, 5, 40, 99][at]);
                Sample { time, sockets: counts[at], threads: counts[at], transactions: counts[at] }
            });
            let found = Vec::from_iter(leaked(&samples, &faults));
            let expected =
                Resource::COUNTED.into_iter().filter(|it| is_leak || (*it == Resource::Transactions && counts[3] > 3));
            assert_eq!(found, Vec::from_iter(expected), "{counts:?}");
        }
    }
}
