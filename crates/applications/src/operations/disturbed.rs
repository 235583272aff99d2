//! A run whose only fault has struck a request to a dependency, and what that run alone tells.

use std::cmp::Reverse;
use std::time::Duration;

use campaign::{OperationNews, Reaction, Route, RouteEntry, without_faults};
use programs::host::experiment::has_gone_on;
use programs::host::transcript::{Call, Transcript};
use sim::{
    Action, Case, DependencyFault, Examination, Fault, ItemOutcome, Outcome, Spec, Time, content_hash, is_disturbance,
};

use super::operation::{Attribution, Damage, Disturbance, Operation, attribute};
use super::writes::{has_uncertain_write, repetition_in_background, repetitions};
use crate::Application;

pub(super) struct DisturbedRun {
    /// Its case, without the knobs of an examination.
    pub(super) case: Case,
    /// The position of the fault in the plan.
    pub(super) item: usize,
    pub(super) transcript: Transcript,
    pub(super) fault: Disturbance,
    pub(super) attribution: Attribution,
    pub(super) end: Time,
}

/// Returns the position of the only fault of a case, if that waits for a point.
pub(super) fn only_fault(spec: &Spec, case: &Case) -> Option<usize> {
    let faults = Vec::from_iter((0..case.plan.items.len()).filter(|at| is_disturbance(spec, &case.plan.items[*at])));
    let [position] = faults[..] else { return None };
    let mut rest = case.clone();
    let has_point = rest.plan.items.remove(position).point().is_some();
    rest.learned.incident = None;
    (has_point && rest == without_faults(spec, case)).then_some(position)
}

/// Finds the request at which the item at a position has struck.
pub(super) fn locate(case: &Case, item: usize, outcome: &Outcome, calls: &[Call]) -> Option<Disturbance> {
    let ItemOutcome::Fired(time) = *outcome.items.get(item)? else { return None };
    let item = &case.plan.items[item];
    let point = item.point()?;
    let passage = |(position, call): (usize, &Call)| match call.points.each_ref().map(|it| it.as_deref() == Some(point))
    {
        [true, _] => Some((call.time, Reverse(position), false)),
        [_, true] => Some((call.end.as_ref()?.time, Reverse(position), true)),
        _ => None,
    };
    // A retry on another connection of a pool can pass the point at the same time.
    let (_, Reverse(call), is_response) =
        calls.iter().enumerate().filter_map(passage).filter(|it| it.0 <= time).max()?;
    let damage = match (&item.action, is_response) {
        (Action::Inject(Fault::Clog), true) => Damage::Delay,
        (Action::FailDependency(DependencyFault::Silence), true) => Damage::Silence,
        (Action::Inject(Fault::SessionReset) | Action::FailDependency(_), true) => Damage::LostResponse,
        (Action::Inject(Fault::SessionReset), false) => Damage::LostRequest,
        (Action::FailDependency(_), false) => Damage::Refusal,
        _ => return None,
    };
    calls[call].is_of_dependency.then_some(Disturbance { call, time, damage })
}

impl DisturbedRun {
    pub(super) fn new(spec: &Spec, case: &Case, outcome: &Outcome, transcript: Transcript) -> Option<DisturbedRun> {
        let item = only_fault(spec, case)?;
        let fault = locate(case, item, outcome, &transcript.calls)?;
        let (mut case, attribution) = (case.clone().with_learned(outcome), attribute(&transcript.calls, fault.call));
        case.mode.examination = None;
        Some(DisturbedRun { case, item, transcript, fault, attribution, end: outcome.time })
    }

    pub(super) fn struck(&self) -> &Call {
        &self.transcript.calls[self.fault.call]
    }

    /// Returns the position of the operation's own request.
    pub(super) fn request(&self) -> Option<usize> {
        if let Attribution::Operation(position) = self.attribution { Some(position) } else { None }
    }

    /// Returns the first moment after the fault.
    pub(super) fn after_fault(&self) -> Time {
        self.fault.time + Duration::from_nanos(1)
    }

    /// Whether the process of a suite has done nothing since the fault.
    ///
    /// A silent connection does not count: a test need not give its client the timeout that a deployment has.
    pub(super) fn has_stalled(&self) -> bool {
        let caller = self.struck().caller;
        let is_error = matches!(self.fault.damage, Damage::LostRequest | Damage::Refusal | Damage::LostResponse);
        let has_reacted = self.transcript.calls[self.fault.call..]
            .iter()
            .any(|it| it.caller == caller && it.connection != self.struck().connection);
        caller.is_client() && is_error && !has_reacted && !has_gone_on(&self.transcript, caller, self.fault.time)
    }

    pub(super) fn route(&self, application: &Application) -> Option<Route> {
        let (Attribution::Operation(position) | Attribution::Ambiguous(position)) = self.attribution else {
            return None;
        };
        let request = &self.transcript.calls[position];
        let (service, dependency) =
            (application.service_name(request.callee), application.service_name(self.struck().callee));
        Some(Route { service, route: request.name.clone(), dependency })
    }

    pub(super) fn news(&self, application: &Application) -> OperationNews {
        let (entry, route, damage) = (self.glance(application), self.route(application), self.fault.damage);
        let operation = self.request().map(|position| Operation::at(&self.transcript.calls, position));
        // An error has told the client, so no test can add anything.
        let is_write_judged = damage == Damage::LostResponse
            && operation.as_ref().is_some_and(|it| {
                it.request.status().is_some() && it.has_reported_outage() && !it.has_undecoded_calls()
            });
        let mut news = OperationNews { is_write_judged, ..OperationNews::default() };
        if let RouteEntry::Suspected(key) = entry {
            news.suspicions.push((key, Examination::Operation));
        }
        if operation.is_some_and(|it| it.request.end.is_some()) && !matches!(damage, Damage::Delay | Damage::Silence) {
            // An error and a broken connection take different paths through a client.
            let key = content_hash(&(route.as_ref().map(words), &self.struck().name, damage == Damage::Refusal));
            news.suspicions.push((key, Examination::Leak));
        }
        route.into_iter().for_each(|route| news.routes.add(route, entry));
        news
    }

    /// Returns what is plain without further runs, or else the key that all variants with the same doubt have.
    pub(super) fn glance(&self, application: &Application) -> RouteEntry {
        let (calls, fault, route) = (&self.transcript.calls, self.fault, self.route(application));
        let pair = [self.struck().caller, self.struck().callee].map(|node| application.service_name(node));
        let operation = match self.attribution {
            Attribution::Operation(position) => Operation::at(calls, position),
            Attribution::Background if let Some(again) = repetition_in_background(calls, fault, None) => {
                return RouteEntry::Suspected(content_hash(&(pair, &self.struck().name, again.name())));
            }
            Attribution::Background if self.has_stalled() => {
                return RouteEntry::Suspected(content_hash(&(pair, fault.damage)));
            }
            Attribution::Background | Attribution::Ambiguous(_) => return RouteEntry::Seen(Reaction::NotJudged),
        };
        let is_known =
            !operation.is_overlapped && !operation.has_undecoded_calls() && !has_uncertain_write(&operation, fault);
        let is_repeated = repetitions(&operation.writes, fault).next().is_some();
        let has_only_waited = fault.damage == Damage::Delay
            && operation.calls.iter().all(|(_, call)| call.end.is_some())
            && operation.request.end.as_ref().is_some_and(|end| end.time > self.end_of_delay());
        let status = operation.request.status();
        RouteEntry::Seen(match (&operation.request.end, operation.is_read()) {
            // Nearly each client without keepalive does that, whatever the route is.
            (None, _) if waits_on_silence(calls, fault) => return RouteEntry::Suspected(content_hash(&pair)),
            (None, _) => {
                return RouteEntry::Suspected(content_hash(&(
                    route.as_ref().map(words),
                    &self.struck().name,
                    fault.damage,
                )));
            }
            (_, true) if !is_repeated && operation.has_reported_outage() => Reaction::FailedCleanly,
            (_, true) if !is_repeated && operation.has_succeeded() => Reaction::Survived,
            _ if is_known && operation.has_reported_outage() && operation.writes.is_empty() => Reaction::FailedCleanly,
            _ if is_known && has_only_waited && !is_repeated && operation.has_succeeded() => Reaction::Survived,
            _ if operation.is_overlapped || operation.has_undecoded_calls() => Reaction::NotJudged,
            _ => {
                let writes = Vec::from_iter(operation.writes.iter().map(|it| (it.name(), it.write.rows)));
                return RouteEntry::Suspected(content_hash(&(route.as_ref().map(words), status, writes, is_known)));
            }
        })
    }

    fn end_of_delay(&self) -> Time {
        self.fault.time + Duration::from_nanos(self.case.plan.items[self.item].lasts_ns.unwrap_or(0))
    }
}

/// Whether a caller still waits on its silent connection. One that has closed it has got an error, and hangs for another reason.
pub(super) fn waits_on_silence(calls: &[Call], fault: Disturbance) -> bool {
    fault.damage == Damage::Silence && !calls[fault.call].is_last
}

fn words(Route { service, route, dependency }: &Route) -> [&str; 3] {
    [service, route, dependency]
}
