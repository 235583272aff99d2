//! The runs of one pair from one start. Each one stops the load there, sends the requests by a schedule, and reads the data.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use campaign::Reruns;
use databases::compare::{Difference, Noise};
use decoders::Session;
use fault_sweep::tally::Doubt;
use programs::host::experiment::{Experiment, Hold, Step};
use programs::host::transcript::{Call, Store, Transcript};
use sim::{Case, NodeId, Outcome, Time, content_hash};

use super::RaceJudge;
use super::work::{Placed, Routine, Work, accesses, end_of};
use crate::operations::experiments::{HANG, NOTHING, carry_out, plan};
use crate::operations::snapshot::{Baseline, Readers, Snapshot};
use crate::operations::trials::{Horizon, PAUSE, read};

/// The time from the stop of the load to the first request. An earlier request may still work after its response, and would be a third
/// party to the race.
const SETTLING: Duration = Duration::from_secs(1);

/// The time from one request of a serial order to the next. The jobs of the first one run meanwhile.
const GAP: Duration = Duration::from_secs(2);

/// The gap in a run that comes later. It differs, so that a value such as the mean age of two rows is seen to vary.
const LATER_GAP: Duration = Duration::from_secs(7);

/// The run without faults.
pub(super) struct Calm {
    pub(super) case: Case,
    pub(super) outcome: Outcome,
    pub(super) calls: Vec<Call>,
    /// Those that any service writes to.
    stores: BTreeMap<Store, Option<Session>>,
    hash: u64,
}

pub(super) struct Stage<'a> {
    judge: &'a RaceJudge,
    reruns: &'a Reruns<'a>,
    calm: &'a Calm,
    /// The machine and the time of the load's request in whose place the runs begin.
    driver: NodeId,
    start: Time,
    /// Each with the node that gets it.
    pub(super) requests: [Arc<Call>; 2],
    /// For each store, whether either request writes to it.
    needed: Vec<bool>,
}

/// Which requests a run sends, and when.
#[derive(Clone)]
pub(super) struct Schedule {
    pub(super) driver: NodeId,
    pub(super) start: Time,
    /// At most two.
    pub(super) requests: Vec<Arc<Call>>,
    /// It holds the first request. The second one is sent as it begins, unless the schedule is serial.
    pub(super) hold: Option<Hold>,
    pub(super) is_serial: bool,
    /// Whether all comes some seconds later, and with other random bytes.
    pub(super) is_later: bool,
}

/// What a run has shown.
pub(super) struct Trial {
    /// In the order of the schedule. If they have overlapped, only their requests count.
    pub(super) served: Vec<Work>,
    /// All accesses to stores since the start.
    pub(super) accesses: Vec<Placed>,
    pub(super) snapshot: Snapshot,
}

impl Calm {
    pub(super) fn new(case: Case, outcome: Outcome, Transcript { calls, mut stores, .. }: Transcript) -> Calm {
        stores.retain(|store, _| calls.iter().any(|call| call.may_commit() && store.serves(call)));
        Calm { hash: content_hash(&case), case: case.with_learned(&outcome), outcome, calls, stores }
    }
}

impl<'a> Stage<'a> {
    /// Takes the position of the request at which it starts. `usual` has the two requests as the calm run has served them.
    pub(super) fn new(
        judge: &'a RaceJudge,
        reruns: &'a Reruns<'a>,
        calm: &'a Calm,
        start: usize,
        usual: &[Work; 2],
        second_server: NodeId,
    ) -> Stage<'a> {
        let is_needed =
            |store: &Store| usual.iter().flat_map(Work::calls).any(|it| it.may_commit() && store.serves(it));
        let requests = [usual[0].request.clone(), Call { callee: second_server, ..usual[1].request.clone() }];
        let needed = calm.stores.keys().map(is_needed).collect();
        let (Call { caller: driver, connected, began, .. }, earlier) = (&calm.calls[start], &calm.calls[..start]);
        // A server may log an error for a connection on which no request comes. But a pool may have opened it long ago.
        let last_end = earlier.iter().rfind(|it| it.caller == *driver).map_or(Time::ZERO, end_of);
        let (driver, start) = (*driver, connected.filter(|time| *time > last_end).unwrap_or(*began));
        Stage { judge, reruns, calm, driver, start, requests: requests.map(Arc::new), needed }
    }

    /// Takes the positions of some of its requests.
    pub(super) fn serial(&self, order: &[usize]) -> Schedule {
        let requests = order.iter().map(|it| Arc::clone(&self.requests[*it])).collect();
        Schedule { driver: self.driver, start: self.start, requests, hold: None, is_serial: true, is_later: false }
    }

    pub(super) fn overlapped(&self, held: usize, hold: Hold) -> Schedule {
        Schedule { hold: Some(hold), is_serial: false, ..self.serial(&[held, 1 - held]) }
    }

    /// Returns the work for one request, if it comes first.
    pub(super) fn alone(&self, request: usize) -> Result<Work, Doubt> {
        Ok(self.run(&self.serial(&[request, 1 - request]), Horizon::Soon)?.served[0].clone())
    }

    pub(super) fn routine(&self) -> Result<Routine, Doubt> {
        Ok(Routine::of(&self.run(&self.serial(&[]), Horizon::Soon)?.accesses))
    }

    pub(super) fn run(&self, schedule: &Schedule, horizon: Horizon) -> Result<Arc<Trial>, Doubt> {
        let Schedule { start, requests, hold, is_serial, is_later, .. } = schedule;
        let requests = Vec::from_iter(requests.iter().map(|it| (it.callee, it.port, &it.bytes)));
        let logins = self.requests.each_ref().map(|it| (it.callee, &it.bytes));
        let key =
            (self.calm.hash, &self.needed, self.driver, logins, start, requests, hold, is_serial, is_later, horizon);
        self.judge.trials.get(&key).unwrap_or_else(|| {
            let trial = self.carry_out(schedule, horizon).map(Arc::new);
            self.judge.trials.insert(&key, trial.clone(), self.reruns.memo());
            trial
        })
    }

    /// Returns what one run has done otherwise than a reference run.
    pub(super) fn differences(
        &self,
        [usual, found]: [&Trial; 2],
        horizon: Horizon,
        noise: &Noise,
    ) -> Result<Vec<Difference>, Doubt> {
        // A job may write to a further store.
        let calls = || usual.accesses.iter().chain(&found.accesses).map(|(_, call)| call);
        let is_written = |store: &Store| calls().any(|call| call.may_commit() && store.serves(call));
        let needed = Vec::from_iter(self.calm.stores.keys().map(is_written));
        let before = self.run(&self.serial(&[]), horizon)?;
        Baseline { snapshot: &before.snapshot, needed: &needed }.compare(&usual.snapshot, &found.snapshot, noise)
    }

    pub(super) fn baseline<'s>(&'s self, snapshot: &'s Snapshot) -> Baseline<'s> {
        Baseline { snapshot, needed: &self.needed }
    }

    fn carry_out(&self, schedule: &Schedule, horizon: Horizon) -> Result<Trial, Doubt> {
        let needed = self.calm.stores.keys().zip(&self.needed).filter(|(_, is_needed)| **is_needed);
        let (own, stores, logins) =
            (schedule.clone(), Vec::from_iter(needed.map(|(it, _)| it.clone())), self.requests.clone());
        let steps = move |transcript: &Transcript| {
            let mut steps = own.steps(transcript);
            let ends = transcript.sent.iter().map(|it| transcript.end_of(*it)).collect::<Option<Vec<_>>>();
            // A request that hangs may hold a lock.
            if let Some(ends) = ends {
                let usual = own.second_turn() + horizon.after_request();
                let last = ends.into_iter().chain(own.hold.map(|it| it.until)).max();
                steps.push(Step::WaitUntil(last.map_or(usual, |it| usual.max(it + horizon.after_response()))));
                steps.extend(read(&stores, &logins, transcript));
            }
            steps
        };
        let readers = Arc::new(Readers::new(self.calm.stores.clone(), Arc::clone(&self.judge.chunks)));
        let experiment = Experiment { reader: Some(readers.clone()), ..schedule.experiment(steps) };
        let (_, transcript) = carry_out(self.reruns, &self.calm.case, experiment, &BTreeMap::new())?;
        let Transcript { calls, sent, read_at, .. } = &transcript;
        if sent.len() != schedule.requests.len() || sent.iter().any(|position| *position >= calls.len()) {
            return Err(Doubt::NoReference);
        }
        let (first, end) =
            (calls.partition_point(|it| it.time < schedule.start + SETTLING), read_at.map_or(calls.len(), |it| it.1));
        let ends = sent.iter().skip(1).chain([&end]);
        Ok(Trial {
            served: sent.iter().zip(ends).map(|(position, end)| Work::at(calls, *position, *end)).collect(),
            accesses: accesses(&Vec::from_iter((first..end).map(|at| (at, &calls[at])))),
            snapshot: readers.snapshot(&transcript, first, sent, &self.calm.calls),
        })
    }
}

impl Schedule {
    /// Returns its experiment for a run that somebody watches. That one ends at its incident.
    pub(super) fn into_replay(self) -> Experiment {
        self.clone().experiment(move |transcript| [self.steps(transcript), vec![Step::Wait(HANG)]].concat())
    }

    fn experiment(&self, steps: impl Fn(&Transcript) -> Vec<Step> + Send + Sync + 'static) -> Experiment {
        Experiment { hold: self.hold, reseeds: self.is_later, ..plan(self.driver, self.start, steps) }
    }

    fn origin(&self) -> Time {
        self.start + SETTLING + if self.is_later { PAUSE } else { Duration::ZERO }
    }

    fn second_turn(&self) -> Time {
        self.origin() + if self.is_later { LATER_GAP } else { GAP }
    }

    /// Returns the steps until its requests have ended. All schedules with the same first request are the same until their holds.
    fn steps(&self, transcript: &Transcript) -> Vec<Step> {
        let start = |number: usize| self.requests.get(number).map_or(NOTHING, |it| Step::Start(Arc::clone(it)));
        let end = |number: usize| transcript.sent.get(number).map_or(NOTHING, |it| Step::AwaitEnd(*it, HANG));
        let (wait, turn) = match (self.hold, self.is_serial) {
            (Some(hold), false) => (NOTHING, hold.from),
            // What was held needs its time too.
            (Some(hold), true) => (end(0), hold.until + (hold.until - hold.from)),
            (None, _) => (end(0), self.second_turn()),
        };
        vec![Step::WaitUntil(self.origin()), start(0), wait, Step::WaitUntil(turn), start(1), end(0), end(1)]
    }
}
