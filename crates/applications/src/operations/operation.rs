//! An *operation* is an HTTP request to a service, with the requests that the service makes for it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::Duration;

use decoders::{Effect, Write, wording};
use programs::host::transcript::{Call, Protocol};
use sim::sweep::Purpose;
use sim::{NodeId, Time};

use crate::status::reports_outage;

/// A request that has been open for this long when another one begins is a stream or a long poll, and makes no calls.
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
}

/// For whom a program has made a request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Attribution {
    /// The position of the operation's own request.
    Operation(usize),
    /// It serves no request: it is a worker, or the application runs within the process of a test.
    Background,
    /// It serves several, and this is the latest one.
    Ambiguous(usize),
}

pub(crate) struct Operation<'a> {
    pub(crate) request: &'a Call,
    /// The requests that were made for it, also by the services that it calls, each with its position.
    pub(crate) calls: Vec<(usize, &'a Call)>,
    pub(crate) writes: Vec<Committed<'a>>,
    rows: BTreeMap<WriteName<'a>, u64>,
    /// Whether one of these services has begun another operation meanwhile.
    pub(crate) is_overlapped: bool,
    /// The position of the first request after its end.
    pub(crate) end: usize,
}

/// A write, with the request that has committed it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Committed<'a> {
    pub(crate) position: usize,
    pub(crate) call: &'a Call,
    pub(crate) write: &'a Write,
}

/// What the same write has in common in all runs: its port, its verb and its object.
pub(crate) type WriteName<'a> = (u16, &'a str, &'a str);

/// Tells for whom the request at a position was made. If services call each other, the operation is the outermost request.
pub(crate) fn attribute(calls: &[Call], position: usize) -> Attribution {
    let is_open = |call: &Call| call.end.as_ref().is_none_or(|end| end.calls > position);
    let is_served = |call: &Call| call.callee == calls[position].caller && call.protocol == Protocol::Http;
    let mut open = (0..position).rev().filter(|at| is_served(&calls[*at]) && is_open(&calls[*at]));
    match (open.next(), open.next()) {
        (None, _) => Attribution::Background,
        (Some(latest), Some(other)) if calls[latest].time < calls[other].time + IDLE_AFTER => {
            Attribution::Ambiguous(latest)
        }
        (Some(latest), _) => match attribute(calls, latest) {
            Attribution::Background => Attribution::Operation(latest),
            outer => outer,
        },
    }
}

impl<'a> Operation<'a> {
    /// Returns the operation of the HTTP request at a position.
    pub(crate) fn at(all: &'a [Call], position: usize) -> Operation<'a> {
        let request = &all[position];
        let end = request.end.as_ref().map_or(all.len(), |end| end.calls);
        let (mut services, mut calls, mut is_overlapped) = (BTreeSet::from([request.callee]), Vec::new(), false);
        for (at, call) in all.iter().enumerate().take(end).skip(position + 1) {
            if services.contains(&call.caller) {
                services.extend((call.protocol == Protocol::Http).then_some(call.callee));
                calls.push((at, call));
            } else {
                is_overlapped |= call.protocol == Protocol::Http && services.contains(&call.callee);
            }
        }
        let mut writes = committed(all, position + 1..end);
        writes.retain(|it| calls.binary_search_by_key(&it.position, |(at, _)| *at).is_ok());
        let mut rows = BTreeMap::new();
        writes.iter().for_each(|it| *rows.entry(it.name()).or_default() += it.write.rows);
        Operation { request, calls, writes, rows, is_overlapped, end }
    }

    /// Returns the rows of its writes that have the name of this one.
    pub(crate) fn rows(&self, like: &Committed<'_>) -> u64 {
        self.rows.get(&like.name()).copied().unwrap_or(0)
    }

    /// Whether both responses have the same words. GraphQL and many forms report an error with the status 200.
    pub(crate) fn has_wording_of(&self, other: &Operation<'_>) -> bool {
        let bodies =
            self.request.end.as_ref().zip(other.request.end.as_ref()).map(|(own, other)| [own.body(), other.body()]);
        bodies.is_some_and(|[own, other]| own.1 == other.1 && wording(own.0).eq(wording(other.0)))
    }

    /// Whether its method promises that it changes nothing.
    pub(crate) fn is_read(&self) -> bool {
        self.request.purpose != Purpose::Write
    }

    pub(crate) fn has_succeeded(&self) -> bool {
        self.request.status().is_some_and(|status| status < 400)
    }

    /// Whether its result is one that tells of an outage.
    pub(crate) fn has_reported_outage(&self) -> bool {
        self.request.status().is_none_or(reports_outage)
    }

    pub(crate) fn has_undecoded_calls(&self) -> bool {
        self.calls.iter().any(|(_, call)| call.protocol == Protocol::Undecoded)
    }
}

/// Returns the writes of the requests at some positions.
///
/// A request to a service that makes requests of its own is no write, because those tell better what it has done.
pub(crate) fn committed(calls: &[Call], positions: Range<usize>) -> Vec<Committed<'_>> {
    let callers: BTreeSet<NodeId> = calls[positions.clone()].iter().map(|call| call.caller).collect();
    let own = positions.map(|position| (position, &calls[position]));
    let own = own.filter(|(_, call)| call.protocol != Protocol::Http || !callers.contains(&call.callee));
    own.flat_map(|(position, call)| call.writes().iter().map(move |write| Committed { position, call, write }))
        .collect()
}

impl<'a> Committed<'a> {
    pub(crate) fn name(&self) -> WriteName<'a> {
        (self.call.port, &self.write.verb, &self.write.object)
    }

    /// Whether it may change the same data as another write.
    pub(crate) fn touches(&self, other: &Committed<'_>) -> bool {
        let (own, object) = (&self.write.object, &other.write.object);
        // `DELETE /orders/#` belongs to `POST /orders`.
        let is_within = self.call.protocol == Protocol::Http && own.starts_with(object);
        self.call.port == other.call.port && (own.is_empty() || own == object || is_within)
    }

    /// Whether it may take back a write that adds or takes. `DEL list` before `RPUSH list` makes a repetition harmless.
    pub(crate) fn may_undo(&self, other: &Committed<'_>) -> bool {
        let is_opposite = match self.write.effect {
            Effect::Unknown => true,
            Effect::Adds => other.write.effect == Effect::Takes,
            Effect::Takes | Effect::Clears => other.write.effect == Effect::Adds,
            Effect::Sets | Effect::Expires => false,
        };
        is_opposite && self.touches(other)
    }
}
