//! A run whose only fault has struck a request to a dependency, and what that run alone tells.

use std::cmp::Reverse;
use std::time::Duration;

use campaign::without_faults;
use fault_sweep::Examination;
use fault_sweep::tally::{Doubt, OperationNews, Reaction, Route, RouteEntry};
use programs::host::transcript::{Call, Protocol, Transcript};
use sim::{
    Action, Case, DependencyFault, Fault, ItemOutcome, Outcome, Spec, Time, TransactionFault, content_hash,
    is_disturbance,
};

use super::operation::{Damage, Disturbance, Operation, attribute, has_committed};
use super::response::Wording;
use super::retry::Retry;
use crate::Application;

pub(super) struct DisturbedRun {
    /// Its case, without the knobs of an examination.
    pub(super) case: Case,
    /// The position of the fault in the plan.
    pub(super) item: usize,
    pub(super) transcript: Transcript,
    pub(super) fault: Disturbance,
    /// The position of the operation's own request, if the struck one was made for any.
    pub(super) request: Option<usize>,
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
        (Action::Inject(Fault::Stop), _) if calls[call].protocol == Protocol::Sqlite => Damage::Kill,
        (Action::FailTransaction(TransactionFault::BusyDatabase), _) => Damage::BusyDatabase,
        (Action::FailTransaction(_), _) => Damage::FullDisk,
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
        let request =
            attribute(&transcript.calls, fault.call).filter(|it| !is_past(&transcript.calls, *it, fault.time));
        let mut case = case.clone().with_learned(outcome);
        Examination::remove_from(&mut case);
        Some(DisturbedRun { case, item, transcript, fault, request, end: outcome.time })
    }

    pub(super) fn struck(&self) -> &Call {
        &self.transcript.calls[self.fault.call]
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
        let has_reacted = self.transcript.calls[self.fault.call..]
            .iter()
            .any(|it| it.caller == caller && it.connection != self.struck().connection);
        caller.is_client()
            && self.fault.damage.is_error()
            && !has_reacted
            && !self.transcript.has_gone_on(caller, self.fault.time)
    }

    pub(super) fn route(&self, application: &Application) -> Option<Route> {
        let request = &self.transcript.calls[self.request?];
        let dependency = match self.struck() {
            Call { protocol: Protocol::Sqlite, name, .. } => name.clone(),
            struck => application.service_name(struck.callee),
        };
        Some(Route { service: application.service_name(request.callee), route: request.name.clone(), dependency })
    }

    pub(super) fn news(&self, application: &Application) -> OperationNews {
        let (entry, route, damage) = (self.glance(application), self.route(application), self.fault.damage);
        let operation = self.request.map(|position| Operation::at(&self.transcript.calls, position));
        // An error has told the client, so no test can add anything.
        let is_write_judged = damage == Damage::LostResponse
            && self.struck().protocol != Protocol::Undecoded
            && operation.as_ref().is_some_and(|it| it.request.status().is_some() && it.has_reported_outage());
        let mut news = OperationNews { is_write_judged, ..OperationNews::default() };
        if let RouteEntry::Suspected(key) = entry {
            news.suspicions.push((key, Examination::Operation));
        }
        if operation.is_some_and(|it| it.request.end.is_some()) && damage.is_error() {
            // An error and a broken connection take different paths through a client. So do the errors of a database: only some of them
            // end the connection, or its transaction.
            let is_of_database = self.struck().protocol == Protocol::Database;
            let error =
                (damage == Damage::Refusal).then(|| is_of_database.then_some(&self.case.plan.items[self.item].action));
            let key = content_hash(&(route.as_ref().map(words), &self.struck().name, error));
            news.suspicions.push((key, Examination::Leak));
        }
        route.into_iter().for_each(|route| news.routes.add(route, entry));
        news
    }

    /// Whether the struck request has been sent again within its operation, and has succeeded then.
    pub(super) fn is_made_up(&self, operation: &Operation<'_>) -> bool {
        operation
            .calls
            .iter()
            .any(|(at, call)| *at > self.fault.call && call.name == self.struck().name && call.has_succeeded())
    }

    /// Whether the same commits may have left other data, because the service has gone on without a result.
    fn may_have_changed_values(&self, operation: &Operation<'_>) -> bool {
        let goes_on = !operation.has_reported_outage() || operation.attempts().any(|(at, _)| at > self.fault.call);
        goes_on && !self.is_made_up(operation)
    }

    /// Returns what is plain without further runs, or else the key that all variants with the same doubt have.
    pub(super) fn glance(&self, application: &Application) -> RouteEntry {
        let (calls, fault, route) = (&self.transcript.calls, self.fault, self.route(application));
        let pair = [self.struck().caller, self.struck().callee].map(|node| application.service_name(node));
        let Some(position) = self.request else {
            return match Retry::find(calls, fault) {
                Some(_) => RouteEntry::Suspected(content_hash(&(pair, &self.struck().name))),
                None if self.has_stalled() => RouteEntry::Suspected(content_hash(&(pair, fault.damage))),
                None => RouteEntry::Seen(Reaction::NotJudged(Doubt::Background)),
            };
        };
        let (operation, route) = (Operation::at(calls, position), route.as_ref().map(words));
        // Two runs that have committed the same, and have got the same response, share their examination.
        let has_effect = |(at, _): &(usize, &Call)| *at != fault.call || !fault.damage.precedes_effect();
        let attempts = operation.attempts().filter(has_effect);
        let attempts =
            Vec::from_iter(attempts.map(|(_, call)| (call.point(), has_committed(call), call.writes().len())));
        let status = operation.request.status();
        let struck = self.may_have_changed_values(&operation).then(|| (self.struck().point(), fault.damage));
        RouteEntry::Suspected(match &operation.request.end {
            // Nearly each client without keepalive does that, whatever the route is.
            None if waits_on_silence(calls, fault) => content_hash(&pair),
            None => content_hash(&(route, self.struck().point(), fault.damage)),
            Some(_) if self.struck().protocol == Protocol::Undecoded => {
                return RouteEntry::Seen(Reaction::NotJudged(Doubt::Undecoded));
            }
            Some(_) if attempts.is_empty() && operation.has_reported_outage() => match operation.queries().next() {
                Some(_) => content_hash(&route),
                None => return RouteEntry::Seen(Reaction::FailedCleanly),
            },
            Some(_) => {
                let wording = status.is_some_and(|status| status < 400).then(|| Wording::of(operation.request));
                content_hash(&(route, status, wording, attempts, struck))
            }
        })
    }
}

/// Whether the request at a position has ended, and its caller has sent the next one, before a time. A call that is still open then
/// does not belong to the request. It is usually the long poll of a worker on the same node.
pub(super) fn is_past(calls: &[Call], position: usize, time: Time) -> bool {
    let Call { caller, end: Some(end), .. } = &calls[position] else { return false };
    calls[end.calls..].iter().take_while(|it| it.time < time).any(|it| it.caller == *caller)
}

/// Whether a caller still waits on its silent connection. One that has closed it has got an error, and hangs for another reason.
pub(super) fn waits_on_silence(calls: &[Call], fault: Disturbance) -> bool {
    fault.damage == Damage::Silence && !calls[fault.call].is_last
}

fn words(Route { service, route, dependency }: &Route) -> [&str; 3] {
    [service, route, dependency]
}
