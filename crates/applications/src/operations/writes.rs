//! Compares the writes of a disturbed operation with those that it makes without the fault.

use std::collections::{BTreeMap, BTreeSet};

use decoders::Effect;
use programs::host::transcript::{Call, Protocol};
use sim::sweep::Purpose;

use super::bookkeeping::Bookkeeping;
use super::operation::{Attribution, Committed, Damage, Disturbance, Operation, WriteName, attribute, committed};

/// What an operation has done until its response.
#[derive(Debug)]
pub(crate) enum Comparison<'a> {
    Survived,
    FailedCleanly,
    NotJudged,
    /// The second time that the write has taken effect.
    Repeated(Committed<'a>),
    /// These of the usual writes are missing, after the usual success or after an error.
    Missing(Vec<Committed<'a>>),
}

/// What the time after an operation has made of its missing writes.
#[derive(Debug)]
pub(crate) enum Sequel<'a> {
    Completed,
    NotJudged,
    StillMissing(Committed<'a>),
    /// The same request again has made the missing writes, but also this one a second time.
    Repeated(Committed<'a>),
}

pub(crate) fn compare<'a>(
    usual: &Operation<'a>,
    disturbed: &Operation<'a>,
    fault: Disturbance,
    bookkeeping: &Bookkeeping<'_>,
) -> Comparison<'a> {
    if usual.is_overlapped || disturbed.is_overlapped || usual.request.status().is_none() {
        return Comparison::NotJudged;
    }
    let has_usual_status = disturbed.request.status() == usual.request.status();
    let is_too_many = |(first, second): &(Committed<'_>, Committed<'_>)| {
        // With other values, only the write whose response was lost is surely the same one. An audit log has a line for each try.
        let is_same = || match first.position == fault.call {
            true => {
                (has_usual_status || first.write.content == second.write.content)
                    && !bookkeeping.is_of_background(second)
            }
            false => first.write.content == second.write.content && !bookkeeping.has(second),
        };
        (1..disturbed.rows(second)).contains(&usual.rows(second)) && is_same()
    };
    if let Some((_, second)) = repetitions(&disturbed.writes, fault).find(is_too_many) {
        return Comparison::Repeated(second);
    }
    let is_missing = |it: &Committed<'_>| match it.write.effect.is_cumulative() {
        true => disturbed.rows(it) < usual.rows(it),
        false => disturbed.rows(it) == 0,
    };
    let (mut missing, excused): (Vec<_>, Vec<_>) =
        usual.writes.iter().copied().filter(is_missing).partition(|it| bookkeeping.demands(it));
    // If the fault has struck the `INSERT` of a background job, the operation's `DELETE` finds no row.
    missing.retain(|it| excused.iter().all(|other| !it.may_undo(other)));
    // `HINCRBY stock apples 1` takes back `HINCRBY stock apples -1`, and has the same name.
    let contents = BTreeSet::from_iter(usual.writes.iter().map(|it| it.write.content));
    let is_unusual = |it: &&Committed<'_>| {
        usual.rows(it) == 0
            || (!disturbed.has_succeeded() && it.position > fault.call && !contents.contains(&it.write.content))
    };
    let (unusual, done): (Vec<&Committed<'_>>, Vec<_>) =
        disturbed.writes.iter().filter(|it| !bookkeeping.has(it)).partition(is_unusual);
    let is_undone = |it: &&Committed<'_>| unusual.iter().any(|other| other.touches(it));
    let is_opaque = |it: &Committed<'_>| it.write.effect == Effect::Unknown && disturbed.rows(it) != usual.rows(it);
    // A redirect can carry an error in a cookie or a session.
    let has_promised = matches!(disturbed.request.status(), Some(..300)) && disturbed.has_wording_of(usual);
    match (has_usual_status, disturbed.has_succeeded()) {
        _ if disturbed.has_undecoded_calls() || has_uncertain_write(disturbed, fault) => Comparison::NotJudged,
        (false, false) if done.iter().all(is_undone) => Comparison::FailedCleanly,
        _ if missing.is_empty() && usual.writes.iter().any(is_opaque) => Comparison::NotJudged,
        (true, _) if missing.is_empty() || disturbed.is_read() => Comparison::Survived,
        (false, false) if missing.is_empty() || disturbed.is_read() => Comparison::FailedCleanly,
        // A further write may leave the work to somebody else, as an outbox does.
        _ if !unusual.is_empty() || !usual.has_succeeded() => Comparison::NotJudged,
        (true, _) if has_promised => Comparison::Missing(missing),
        (false, false) if disturbed.request.status().is_some() && done.iter().any(|it| bookkeeping.demands(it)) => {
            Comparison::Missing(missing)
        }
        _ => Comparison::NotJudged,
    }
}

/// Takes the writes of a run whose load has ended with the disturbed operation.
///
/// `retries` are the operations of the same request, if it was sent again. `later` are the other writes after its response, without those
/// that also occur without the fault.
pub(crate) fn sequel<'a>(
    [usual, disturbed]: [&Operation<'a>; 2],
    missing: &[Committed<'a>],
    retries: &[Operation<'a>],
    later: &[Committed<'a>],
    bookkeeping: &Bookkeeping<'_>,
) -> Sequel<'a> {
    let retried = Vec::from_iter(retries.iter().flat_map(|it| &it.writes).copied());
    let is_made = |it: &Committed<'_>| retried.iter().chain(later).any(|other| other.touches(it));
    // A token may be valid only once, and a proxy knows nothing about the data.
    let is_refused = |it: &Operation<'_>| matches!(it.request.status(), None | Some(401 | 403 | 408 | 429 | 502..=504));
    let is_unknown = |it: &Committed<'_>| !bookkeeping.has(it) && missing.iter().all(|other| !it.touches(other));
    if retries.last().is_some_and(is_refused) || retries.iter().any(|it| it.is_overlapped) {
        return Sequel::NotJudged;
    }
    let all = [&disturbed.writes[..], &retried].concat();
    let is_twice = |it: &&Committed<'_>| {
        it.write.effect.is_cumulative()
            && bookkeeping.demands(it)
            && disturbed.rows(it) > 0
            && disturbed.rows(it) + retries.iter().map(|retry| retry.rows(it)).sum::<u64>() > usual.rows(it)
            && all.iter().all(|other| !other.may_undo(it))
    };
    match (missing.iter().rfind(|it| !is_made(it)), retried.iter().find(is_twice)) {
        (None, None) => Sequel::Completed,
        _ if later.iter().any(is_unknown) => Sequel::NotJudged,
        // The same request may have chosen another random key.
        (Some(_), _) if retried.iter().any(|it| usual.rows(it) == 0 && is_unknown(it)) => Sequel::NotJudged,
        (Some(write), _) => Sequel::StillMissing(*write),
        (None, Some(write)) => Sequel::Repeated(*write),
    }
}

/// Whether another route makes a write up, in a run that has lost it within the operation at `request`. Such a write is a lazy
/// initialisation, as that of an avatar which is drawn at its first use.
pub(crate) fn is_caught_up(lost: &Committed<'_>, request: usize, calm: &[Call], without: &[Call]) -> bool {
    // That route may also draw the avatar of another user, with or without the fault.
    let routes = |calls: &[Call]| {
        let mut counts = BTreeMap::<usize, usize>::new();
        for same in committed(calls, 0..calls.len()).into_iter().filter(|it| it.write.text == lost.write.text) {
            if let Attribution::Operation(position) = attribute(calls, same.position) {
                *counts.entry(position).or_default() += 1;
            }
        }
        let nths = counts.into_iter().flat_map(|(position, count)| (0..count).map(move |nth| (position, nth)));
        BTreeSet::from_iter(nths.map(|(position, nth)| (calls[position].name.clone(), nth)))
    };
    without.get(request).is_some_and(|it| it.status() == calm[request].status())
        && !routes(without).is_subset(&routes(calm))
}

/// Returns each write that has taken effect until the fault, with one of the same name after it, unless a further write may undo them.
pub(crate) fn repetitions<'a>(
    writes: &[Committed<'a>],
    fault: Disturbance,
) -> impl Iterator<Item = (Committed<'a>, Committed<'a>)> {
    let (before, after) = writes.split_at(writes.partition_point(|it| it.position <= fault.call));
    let is_kept =
        move |it: &&Committed<'a>| writes.iter().all(|other| other.position < it.position || !other.may_undo(it));
    let firsts = before.iter().rev().filter(|it| it.write.effect.is_cumulative()).filter(is_kept);
    let pairs = firsts.flat_map(move |first| after.iter().map(move |second| (*first, *second)));
    // A server that recognises the repetition of a `POST` responds with the same resource.
    pairs.filter(|(first, second)| {
        first.name() == second.name()
            && (first.call.protocol != Protocol::Http || resource(first.call) != resource(second.call))
    })
}

/// Returns the value of `"id"` in the body of a response, or else the whole body.
fn resource(call: &Call) -> &[u8] {
    const ID: &[u8] = b"\"id\"";
    let body = call.end.as_ref().map_or(&[][..], |end| end.body().0);
    let value = body.windows(ID.len()).position(|it| it == ID).map(|at| &body[at + ID.len()..]);
    value.and_then(|value| value.split(|byte| b",}".contains(byte)).next()).unwrap_or(body)
}

/// Returns the second time that a write without an operation has taken effect, if its program has sent it again right after the fault.
///
/// Without `calm`, the same requests without the fault, that is only a suspicion: a test may push the same element twice.
pub(crate) fn repetition_in_background<'a>(
    calls: &'a [Call],
    fault: Disturbance,
    calm: Option<&[Call]>,
) -> Option<Committed<'a>> {
    let struck = &calls[fault.call];
    let own = calls
        .iter()
        .enumerate()
        .skip(fault.call)
        .filter(|(_, it)| (it.caller, it.tests) == (struck.caller, struck.tests));
    let own = own.filter(|(_, call)| call.protocol == Protocol::Database && !call.writes().is_empty());
    // A pipeline loses several responses.
    let (lost, later): (Vec<_>, Vec<_>) =
        own.partition(|(_, it)| it.connection == struck.connection && it.time <= fault.time);
    let writes = |(position, call): &(usize, &'a Call)| {
        let (position, call) = (*position, *call);
        call.writes().iter().map(move |write| Committed { position, call, write })
    };
    let writes = Vec::from_iter(lost.iter().chain(later.iter().take(lost.len())).flat_map(writes));
    let last = Disturbance { call: lost.last()?.0, ..fault };
    let usual = calm.map(|calm| committed(calm, calm.len().min(last.call + 1)..calm.len())).unwrap_or_default();
    // The next test may make the same write after it has cleared the data. A loop that trims its list makes it at about the same time.
    let is_usual = |it: &Committed<'_>| {
        let cleared = usual.iter().find(|other| other.write.effect == Effect::Clears && other.touches(it));
        let same = usual.iter().find(|other| other.write.content == it.write.content);
        let latest = it.call.time + (it.call.time.max(fault.time) - fault.time);
        same.is_some_and(|same| same.call.time <= latest || cleared.is_none_or(|it| same.position < it.position))
    };
    let all = repetitions(&writes, last).filter(|(first, second)| first.write.content == second.write.content);
    all.map(|(_, second)| second).find(|it| !is_usual(it))
}

pub(crate) fn names<'a>(writes: &[Committed<'a>]) -> BTreeSet<WriteName<'a>> {
    writes.iter().map(Committed::name).collect()
}

/// Whether a write has no response, although its server may have got it.
pub(crate) fn has_uncertain_write(operation: &Operation<'_>, fault: Disturbance) -> bool {
    let struck = operation.calls.iter().find(|(position, _)| *position == fault.call).map(|(_, call)| call.connection);
    let is_refused =
        |call: &Call| matches!(fault.damage, Damage::LostRequest | Damage::Refusal) && Some(call.connection) == struck;
    let is_open = |call: &Call| call.end.as_ref().is_none_or(|end| end.status.is_none());
    operation.calls.iter().any(|(_, call)| call.purpose == Purpose::Write && is_open(call) && !is_refused(call))
}
