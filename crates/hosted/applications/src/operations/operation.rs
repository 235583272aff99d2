//! An *operation* is an HTTP request to a service, with the requests that the service makes for it.

use std::collections::BTreeSet;
use std::time::Duration;

use programs::host::transcript::{Call, Protocol};
use sim::Time;
use sim::sweep::Purpose;

use crate::status::reports_outage;

/// A request that has been open for this long is a stream or a long poll, and makes no calls.
pub(super) const IDLE_AFTER: Duration = Duration::from_secs(1);

/// The only fault of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Disturbance {
    /// The position of the request at which it has struck.
    pub(crate) call: usize,
    pub(crate) time: Time,
    pub(crate) damage: Damage,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Damage {
    /// The server has not carried out the request: its connection is reset, or it gets an error.
    LostRequest,
    Refusal,
    /// The server has carried out the request.
    LostResponse,
    Delay,
    Silence,
    /// These strike a transaction of SQLite before its first write.
    Kill,
    BusyDatabase,
    FullDisk,
}

pub(crate) struct Operation<'a> {
    pub(crate) request: &'a Call,
    /// The requests that were made for it, also by the services that it calls, each with its position.
    pub(crate) calls: Vec<(usize, &'a Call)>,
    /// Whether one of these services has worked for another request meanwhile.
    pub(crate) is_overlapped: bool,
}

impl Damage {
    /// Whether a client gets an error on its connection at once.
    pub(crate) fn is_error(self) -> bool {
        matches!(self, Damage::LostRequest | Damage::Refusal | Damage::LostResponse)
    }

    /// Whether the struck request has surely had no effect.
    pub(crate) fn precedes_effect(self) -> bool {
        !matches!(self, Damage::LostResponse | Damage::Delay | Damage::Silence)
    }
}

/// Returns the position of the request for which the call at a position was made. If services call each other, that is the outermost one.
///
/// A worker serves none, and neither does an application that runs within the process of its tests.
pub(crate) fn attribute(calls: &[Call], position: usize) -> Option<usize> {
    let is_served = |call: &Call| call.callee == calls[position].caller && call.protocol == Protocol::Http;
    let mut open = (0..position).rev().filter(|at| is_served(&calls[*at]) && is_open_at(&calls[*at], position));
    let latest = open.next()?;
    let recent = open.take_while(|at| calls[latest].time < calls[*at].time + IDLE_AFTER);
    let own = [latest].into_iter().chain(recent).find(|at| !only_waits(&calls[*at])).unwrap_or(latest);
    Some(attribute(calls, own).unwrap_or(own))
}

fn is_open_at(call: &Call, position: usize) -> bool {
    call.end.as_ref().is_none_or(|end| end.calls > position)
}

fn only_waits(call: &Call) -> bool {
    call.purpose != Purpose::Write && call.end.as_ref().is_none_or(|end| end.time >= call.time + IDLE_AFTER)
}

/// Whether a request may have changed data, and its server has said that it has succeeded.
pub(crate) fn has_committed(call: &Call) -> bool {
    call.may_commit() && call.has_succeeded()
}

impl<'a> Operation<'a> {
    /// Returns the operation of the HTTP request at a position.
    pub(crate) fn at(all: &'a [Call], position: usize) -> Operation<'a> {
        let request = &all[position];
        let end = request.end.as_ref().map_or(all.len(), |end| end.calls);
        let (mut services, mut calls) = (BTreeSet::from([request.callee]), Vec::new());
        let recent = all[..position].iter().rev().take_while(|it| request.time < it.time + IDLE_AFTER);
        let mut others = Vec::from_iter(recent.filter(|it| is_open_at(it, position)));
        for (at, call) in all.iter().enumerate().take(end).skip(position + 1) {
            if services.contains(&call.caller) {
                services.extend((call.protocol == Protocol::Http).then_some(call.callee));
                calls.push((at, call));
            } else {
                others.push(call);
            }
        }
        let competes = |it: &&Call| it.protocol == Protocol::Http && services.contains(&it.callee) && !only_waits(it);
        Operation { request, is_overlapped: others.iter().any(competes), calls }
    }

    /// Returns the requests that may have changed data. Each of them may also have failed, or may lack its response.
    pub(crate) fn attempts(&self) -> impl Iterator<Item = (usize, &'a Call)> {
        self.calls.iter().copied().filter(|(_, call)| call.may_commit())
    }

    /// Returns the requests that a database has carried out.
    pub(crate) fn queries(&self) -> impl Iterator<Item = &'a Call> {
        let is_query = |call: &&Call| call.protocol == Protocol::Database && call.purpose != Purpose::Handshake;
        self.calls.iter().map(|(_, call)| *call).filter(is_query).filter(|call| call.has_succeeded())
    }

    /// Whether its result is one that tells of an outage.
    pub(crate) fn has_reported_outage(&self) -> bool {
        self.request.status().is_none_or(reports_outage)
    }
}
