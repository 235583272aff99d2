//! What the services do for one request.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use programs::host::transcript::{Call, Protocol};
use sim::sweep::Purpose;
use sim::{NodeId, Time};

use crate::operations::operation::{IDLE_AFTER, Operation, has_committed};
use crate::operations::response::Wording;

/// A request to a store, with its position in the transcript.
pub(super) type Placed = (usize, Call);

/// One request, served alone.
#[derive(Clone)]
pub(super) struct Work {
    pub(super) request: Call,
    /// Its accesses until the response.
    pub(super) own: Vec<Placed>,
    /// Those of workers, and those after the response. Heartbeats and polls are among them.
    pub(super) later: Vec<Placed>,
}

/// The tables and the keys that some calls use, each with its store. A function or a script may use any, which the empty name stands for.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Objects(BTreeSet<(NodeId, String)>);

/// The calls that services make without any request, by their sender and their name.
pub(super) struct Routine(BTreeSet<(NodeId, String)>);

/// Returns the requests to stores among some calls. A proxy is no store, and neither is a service that passes its work on.
pub(super) fn accesses(calls: &[(usize, &Call)]) -> Vec<Placed> {
    let callers = BTreeSet::from_iter(calls.iter().map(|(_, call)| call.caller));
    let is_passed_on = |call: &Call| call.protocol == Protocol::Http && callers.contains(&call.callee);
    let is_access = |call: &Call| call.is_of_dependency && call.purpose != Purpose::Handshake && !is_passed_on(call);
    calls.iter().filter(|(_, call)| is_access(call)).map(|(at, call)| (*at, (*call).clone())).collect()
}

/// Whether a call writes, or commits a write.
pub(super) fn writes(call: &Call) -> bool {
    call.purpose == Purpose::Write || call.may_commit()
}

impl Work {
    /// Takes the position of a request, and that at which its work ends at the latest.
    pub(super) fn at(calls: &[Call], position: usize, end: usize) -> Work {
        let operation = Operation::at(calls, position);
        let own = BTreeSet::from_iter(operation.calls.iter().map(|(at, _)| *at));
        let others = Vec::from_iter((position + 1..end).filter(|at| !own.contains(at)).map(|at| (at, &calls[at])));
        Work { request: calls[position].clone(), own: accesses(&operation.calls), later: accesses(&others) }
    }

    pub(super) fn calls(&self) -> impl Iterator<Item = &Call> + Clone {
        self.own.iter().map(|(_, call)| call)
    }

    /// Returns the accesses of the jobs that it has started.
    pub(super) fn jobs<'a>(&'a self, routine: &'a Routine) -> impl Iterator<Item = &'a Placed> + Clone {
        // A worker ends by waiting for its next job.
        let is_prompt = |call: &Call| call.end.as_ref().is_some_and(|end| end.time < call.time + IDLE_AFTER);
        self.later.iter().filter(move |(_, call)| !routine.has(call) && is_prompt(call))
    }

    pub(super) fn has_committed(&self) -> bool {
        self.calls().any(has_committed)
    }

    /// Returns the time from its start to its response, and to the last call of its jobs.
    pub(super) fn duration(&self, routine: Option<&Routine>) -> Duration {
        let jobs = routine.into_iter().flat_map(|routine| self.jobs(routine)).map(|(_, call)| call);
        jobs.chain([&self.request]).map(end_of).max().unwrap_or(self.request.time) - self.request.began
    }

    /// Whether another response to the same request is as good as this one. A form fails with a 200 or a redirect.
    pub(super) fn has_response_of(&self, other: &Call) -> bool {
        let is_plain = matches!(other.status(), Some(201..300 | 400..));
        self.request.status() == other.status() && (is_plain || self.distance_to(other) == 0)
    }

    pub(super) fn distance_to(&self, other: &Call) -> usize {
        Wording::of(other).distance(&Wording::of(&self.request))
    }
}

pub(super) fn end_of(call: &Call) -> Time {
    call.end.as_ref().map_or(call.time, |end| end.time)
}

/// Counts the writes of some calls by their name and their result. `DELETE 0` is not the write that `DELETE 1` is.
pub(super) fn effects<'a>(calls: impl Iterator<Item = &'a Call>) -> BTreeMap<(&'a str, &'a str), usize> {
    let mut counts = BTreeMap::new();
    for call in calls.filter(|call| call.purpose == Purpose::Write && call.has_succeeded()) {
        *counts.entry((call.name.as_str(), call.end.as_ref().map_or("", |end| &end.text))).or_default() += 1;
    }
    counts
}

/// Whether some calls have all effects of others.
pub(super) fn covers<'a, 'b>(found: impl Iterator<Item = &'a Call>, usual: impl Iterator<Item = &'b Call>) -> bool {
    let found = effects(found);
    effects(usual).iter().all(|(effect, count)| found.get(effect).is_some_and(|own| own >= count))
}

impl Objects {
    pub(super) fn used_by<'a>(calls: impl IntoIterator<Item = &'a Call>) -> Objects {
        let of_call = |call: &'a Call| {
            let path = call.name.split_once(' ').filter(|_| call.protocol == Protocol::Http).map(|(_, path)| path);
            call.objects.iter().map(String::as_str).chain(path).map(|name| (call.callee, name.to_owned()))
        };
        Objects(calls.into_iter().flat_map(of_call).collect())
    }

    pub(super) fn written_by<'a>(calls: impl IntoIterator<Item = &'a Call>) -> Objects {
        let mut all = BTreeSet::new();
        for call in calls.into_iter().filter(|call| has_committed(call)) {
            let named = call.writes().iter().filter(|write| !write.object.is_empty());
            let mut own = BTreeSet::from_iter(named.map(|write| (call.callee, write.object.clone())));
            if own.len() < call.writes().len().max(1) && call.purpose == Purpose::Write {
                own.extend(Objects::used_by([call]).0);
            }
            let is_in_transaction = call.end.as_ref().is_some_and(|end| end.is_in_transaction);
            all.extend((own.is_empty() && !is_in_transaction).then(|| (call.callee, String::new())));
            all.extend(own);
        }
        Objects(all)
    }

    /// Whether these written ones are among some others.
    pub(super) fn meet(&self, others: &Objects) -> bool {
        let meets = |own: &(NodeId, String)| match own {
            (store, name) if name.is_empty() => others.0.iter().any(|(other, _)| other == store),
            _ => others.0.contains(own),
        };
        self.0.iter().any(meets)
    }
}

impl Routine {
    pub(super) fn of(calls: &[Placed]) -> Routine {
        Routine(calls.iter().map(|(_, call)| (call.caller, call.name.clone())).collect())
    }

    pub(super) fn has(&self, call: &Call) -> bool {
        self.0.contains(&(call.caller, call.name.clone()))
    }
}
