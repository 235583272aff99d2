//! Sees in the traffic that a program may have sent a write again right after its fault.

use programs::host::transcript::{Call, Protocol};

use super::operation::{Disturbance, has_committed};

/// The commits whose responses are lost, and as many that follow them, each with its position.
pub(super) struct Retry<'a> {
    pub(super) lost: Vec<(usize, &'a Call)>,
    pub(super) again: Vec<(usize, &'a Call)>,
}

impl<'a> Retry<'a> {
    /// Returns none unless both have the same names. That is only a suspicion: a test may push two elements.
    pub(super) fn find(calls: &'a [Call], fault: Disturbance) -> Option<Retry<'a>> {
        let struck = &calls[fault.call];
        let own = commits(calls, fault.call, struck).take_while(|(_, it)| it.tests == struck.tests);
        // A pipeline loses several responses.
        let (lost, mut again): (Vec<_>, Vec<_>) =
            own.partition(|(_, it)| it.connection == struck.connection && it.time <= fault.time);
        again.truncate(lost.len());
        let is_same = lost.iter().map(|(_, it)| &it.name).eq(again.iter().map(|(_, it)| &it.name));
        (is_same && !lost.is_empty() && !fault.damage.precedes_effect()).then_some(Retry { lost, again })
    }
}

/// Returns the commits of one caller to a database, from a position on.
pub(super) fn commits<'a>(calls: &'a [Call], from: usize, like: &Call) -> impl Iterator<Item = (usize, &'a Call)> {
    let is_commit = |it: &Call| has_committed(it) && it.end.as_ref().is_some_and(|end| !end.is_in_transaction);
    let is_own = move |it: &Call| (it.caller, it.callee, it.protocol) == (like.caller, like.callee, Protocol::Database);
    calls.iter().enumerate().skip(from).filter(move |(_, it)| is_own(it) && is_commit(it))
}
