//! The runs that end with the data after one operation: with its fault, and the reference runs without it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use decoders::Session;
use fault_sweep::tally::Doubt;
use programs::host::experiment::{Experiment, Step};
use programs::host::transcript::{Call, Reading, Store, Transcript};
use sim::Time;

use super::experiments::{Experiments, HANG, NOTHING};
use super::operation::Operation;
use super::reads;
use super::response::Wording;
use super::snapshot::{Readers, Snapshot};
use crate::status::reports_outage;

/// The time before a user would try again. It changes each digit of a clock from the seconds down.
pub(super) const PAUSE: Duration = Duration::from_nanos(5_111_111_111);

/// The time before a further try, if a stale pool or an open circuit breaker has failed the first one.
const BACK_OFF: Duration = Duration::from_secs(65);

/// The time in which the stores that need no login are read, and the requests that may bring a login to the others.
const READING: Duration = Duration::from_secs(1);
const LOGINS_MAX: usize = 3;

/// When the data are read.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Horizon {
    /// At the time of the request.
    Now,
    /// This suffices to clear most operations.
    Soon,
    /// A finding must outlast the later work of workers and timers.
    Late,
}

/// A run without the fault.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Reference {
    NoRequest,
    Once,
    Twice,
    /// The request comes some seconds later, and the kernels give other random bytes.
    Later,
    /// The struck service restarts, and gets no request.
    Restart,
}

/// What follows the disturbed operation.
#[derive(Clone, Default)]
pub(super) struct Sequel {
    /// Whether the same request is sent again.
    pub(super) retries: bool,
    /// The requests at the end.
    pub(super) reads: Vec<Arc<Call>>,
}

pub(super) struct Trials<'a> {
    pub(super) experiments: Experiments<'a>,
    pub(super) calm: &'a Transcript,
    subject: Subject,
    /// The stores that are read, and for each one whether the operation may write to it.
    pub(super) stores: BTreeMap<Store, Option<Session>>,
    pub(super) needed: Vec<bool>,
}

/// What a script knows of the operation.
#[derive(Clone)]
struct Subject {
    position: usize,
    request: Arc<Call>,
    stores: Vec<Store>,
}

impl<'a> Trials<'a> {
    /// Takes the position of the operation's own request.
    pub(super) fn new(experiments: Experiments<'a>, calm: &'a Transcript, position: usize) -> Trials<'a> {
        let usual = Operation::at(&calm.calls, position);
        let is_needed = |store: &Store, session: &Option<Session>| match usual.attempts().next() {
            Some(_) => usual.attempts().any(|(_, call)| store.serves(call)),
            None => session.as_ref().is_some_and(Session::is_of_sql) && usual.queries().any(|it| store.serves(it)),
        };
        let is_written = |store: &Store| calm.calls.iter().any(|call| call.may_commit() && store.serves(call));
        let mut stores = calm.stores.clone();
        stores.retain(|store, session| is_needed(store, session) || is_written(store));
        let needed = Vec::from_iter(stores.iter().map(|(store, session)| is_needed(store, session)));
        let own = stores.keys().zip(&needed).filter(|(_, is_needed)| **is_needed).map(|(store, _)| store.clone());
        let subject = Subject { position, request: Arc::new(usual.request.clone()), stores: own.collect() };
        Trials { experiments, calm, subject, stores, needed }
    }

    /// Makes the run with the fault. If the operation hangs, it reads nothing.
    pub(super) fn disturbed(&self, horizon: Horizon, sequel: Sequel) -> Result<(Transcript, Snapshot), Doubt> {
        let (subject, run) = (self.subject.clone(), self.experiments.run);
        let steps = move |transcript: &Transcript| {
            let mut steps = vec![Step::AwaitEnd(subject.position, HANG)];
            if transcript.end_of(subject.position).is_some() {
                steps.extend(sequel.retries.then(|| subject.retries(transcript)).into_iter().flatten());
                steps.push(subject.settle(horizon, transcript));
                steps.extend(sequel.reads.iter().cloned().map(Step::Send));
                steps.extend(subject.read(transcript));
            }
            steps
        };
        let (experiment, readers) = self.plan(run.after_fault(), steps);
        let (_, transcript) = self.experiments.with_fault(&run.case, experiment)?;
        let snapshot = self.snapshot(&readers, &transcript, true);
        Ok((transcript, snapshot))
    }

    pub(super) fn reference(&self, reference: Reference, horizon: Horizon) -> Result<Arc<Snapshot>, Doubt> {
        let (case, memory) = (self.experiments.calm_case(), self.experiments.memory);
        let has_load = matches!(reference, Reference::Once | Reference::Twice);
        let start = if has_load { self.end_of_load() } else { self.subject.request.began };
        let restarted = (reference == Reference::Restart).then(|| self.experiments.run.struck().caller);
        let key = (&case, self.subject.position, start, reference, horizon, restarted);
        if let Some(known) = memory.references.get(&key) {
            return known;
        }
        let subject = self.subject.clone();
        let steps = move |transcript: &Transcript| {
            let (wait, send) = (Step::AwaitEnd(subject.position, HANG), Step::Send(Arc::clone(&subject.request)));
            let mut steps = match reference {
                Reference::NoRequest | Reference::Restart => Vec::new(),
                Reference::Once => vec![wait],
                Reference::Twice => vec![wait, Step::Wait(PAUSE), send],
                Reference::Later => vec![Step::Wait(PAUSE), send, Step::Wait(READING)],
            };
            steps.push(Step::WaitUntil(subject.request.time + horizon.after_request()));
            steps.extend(has_load.then(|| subject.settle(horizon, transcript)));
            steps.extend(subject.read(transcript));
            steps
        };
        let (experiment, readers) = self.plan(start, steps);
        let experiment = Experiment { reseeds: reference == Reference::Later, ..experiment };
        let restarts = BTreeMap::from_iter(restarted.map(|node| (node, start)));
        let found = self.experiments.carry_out(&case, experiment, &restarts);
        let found = found.map(|(_, transcript)| Arc::new(self.snapshot(&readers, &transcript, has_load)));
        memory.references.insert(&key, found.clone(), self.experiments.reruns.memo());
        found
    }

    /// Whether the page after the redirect shows a message once: a form leaves its error in the session, which may be a file. Words that
    /// stay may be the effect of a lost write.
    pub(super) fn lands_on_error(&self) -> bool {
        let (Subject { position, request, .. }, experiments) = (self.subject.clone(), self.experiments);
        let Some(usual) = reads::of_redirect(&request) else { return false };
        let follow = move |transcript: &Transcript| {
            let visit = || transcript.calls.get(position).and_then(reads::of_redirect).map_or(NOTHING, Step::Send);
            vec![Step::AwaitEnd(position, HANG), visit(), Step::Wait(PAUSE), visit()]
        };
        let page = |run: &Transcript, visit: usize| Some(Wording::of(run.calls.get(*run.sent.get(visit)?)?));
        let calm = |plan| page(&experiments.carry_out(&experiments.calm_case(), plan, &BTreeMap::new()).ok()?.1, 0);
        let has_message = || {
            let plan = experiments.plan(experiments.run.after_fault(), follow);
            let (_, found) = experiments.with_fault(&experiments.run.case, plan).ok()?;
            let once = calm(experiments.plan(self.end_of_load(), follow))?;
            let without = calm(experiments.plan(request.began, move |_| vec![Step::Send(Arc::clone(&usual))]))?;
            Some(page(&found, 0)?.has_news(&[page(&found, 1)?, once, without]))
        };
        has_message() == Some(true)
    }

    /// Whether a request writes nothing after the usual operation.
    pub(super) fn only_reads(&self, request: &Arc<Call>) -> bool {
        self.writes_of(request).is_some_and(|writes| writes.is_empty())
    }

    /// Whether a request makes all writes of the usual operation again, as on a server that ignores the method. That is no repair.
    pub(super) fn repeats_operation(&self, request: &Arc<Call>) -> bool {
        let usual = Operation::at(&self.calm.calls, self.subject.position);
        self.writes_of(request).is_none_or(|writes| usual.attempts().all(|(_, call)| writes.contains(&call.name)))
    }

    fn writes_of(&self, request: &Arc<Call>) -> Option<Vec<String>> {
        let steps = [Step::AwaitEnd(self.subject.position, HANG), Step::Wait(PAUSE), Step::Send(Arc::clone(request))];
        let experiment = self.experiments.plan(self.end_of_load(), move |_| steps.to_vec());
        let (_, run) = self.experiments.carry_out(&self.experiments.calm_case(), experiment, &BTreeMap::new()).ok()?;
        Some(Operation::at(&run.calls, *run.sent.first()?).attempts().map(|(_, call)| call.name.clone()).collect())
    }

    /// Returns a time at which the load has sent the same requests as at the fault. Most faults of one operation have the same.
    fn end_of_load(&self) -> Time {
        let until_fault = &self.calm.calls[self.subject.position..=self.experiments.run.fault.call];
        let last = until_fault.iter().rfind(|it| it.caller.is_client() || it.caller == self.subject.request.caller);
        last.unwrap_or(&self.subject.request).time + Duration::from_nanos(1)
    }

    fn plan(
        &self,
        start: Time,
        steps: impl Fn(&Transcript) -> Vec<Step> + Send + Sync + 'static,
    ) -> (Experiment, Arc<Readers>) {
        let readers = self.experiments.readers(self.stores.clone());
        (Experiment { reader: Some(readers.clone()), ..self.experiments.plan(start, steps) }, readers)
    }

    /// `has_load` says whether the load has sent the request.
    fn snapshot(&self, readers: &Readers, transcript: &Transcript, has_load: bool) -> Snapshot {
        let position = self.subject.position;
        let requests = Vec::from_iter(has_load.then_some(position).into_iter().chain(transcript.sent.iter().copied()));
        readers.snapshot(transcript, position, &requests, &self.calm.calls)
    }
}

impl Horizon {
    /// All runs read at the same time if they can, so that their timers have done the same.
    pub(super) fn after_request(self) -> Duration {
        match self {
            Horizon::Now => Duration::ZERO,
            Horizon::Soon => Duration::from_secs(2),
            Horizon::Late => HANG + BACK_OFF + 4 * PAUSE,
        }
    }

    pub(super) fn after_response(self) -> Duration {
        match self {
            Horizon::Now => Duration::ZERO,
            Horizon::Soon => Duration::from_secs(1),
            Horizon::Late => HANG,
        }
    }
}

impl Subject {
    fn settle(&self, horizon: Horizon, transcript: &Transcript) -> Step {
        let end = transcript.end_of(self.position).unwrap_or(self.request.time);
        Step::WaitUntil((self.request.time + horizon.after_request()).max(end + horizon.after_response()))
    }

    fn retries(&self, transcript: &Transcript) -> [Step; 5] {
        let last = transcript.sent.last().and_then(|position| transcript.calls.get(*position));
        let has_failed = last.is_none_or(|call| call.status().is_none_or(reports_outage));
        let send = || Step::Send(Arc::clone(&self.request));
        let again = |step| if has_failed { step } else { NOTHING };
        [Step::Wait(PAUSE), send(), again(Step::Wait(BACK_OFF)), again(send()), again(send())]
    }

    fn read(&self, transcript: &Transcript) -> Vec<Step> {
        read(&self.stores, std::slice::from_ref(&self.request), transcript)
    }
}

/// Returns the steps that read the data. A service without an idle connection to one of these stores logs in for a request, and the reader
/// takes that connection before any statement.
pub(super) fn read(stores: &[Store], requests: &[Arc<Call>], transcript: &Transcript) -> Vec<Step> {
    let awaits = stores.iter().any(|store| transcript.readings.get(store) == Some(&Reading::AwaitsLogin));
    let since = transcript.read_at.filter(|_| awaits);
    let login = |(delay, request)| match since {
        Some((time, _)) => [Step::WaitUntil(time + delay), Step::Send(Arc::clone(request)), Step::Read],
        None => [NOTHING, NOTHING, Step::Read],
    };
    // A fault may still keep the service from its store.
    let delays = [READING; LOGINS_MAX].into_iter().chain([BACK_OFF]);
    [Step::Read].into_iter().chain(delays.zip(requests.iter().cycle()).flat_map(login)).collect()
}
