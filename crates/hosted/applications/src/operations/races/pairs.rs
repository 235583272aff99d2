//! The pairs of requests that may have a race: each one that writes with itself, and with those that use the same data.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use fault_sweep::LoadRequest;
use programs::host::transcript::{Call, Protocol};
use sim::NodeId;

use super::work::{Objects, Work, effects};

/// The kinds of request that are kept, and their pairs. A path can have random words.
const KINDS_MAX: usize = 1_024;
const PAIRS_MAX: usize = 4_096;

pub(super) struct Pair {
    /// That of the first request.
    pub(super) server: NodeId,
    pub(super) requests: [LoadRequest; 2],
}

/// The requests of one route that make the same writes. Some applications have one route for all their work.
struct Kind {
    used: Objects,
    written: Objects,
    first: Sent,
    last: Sent,
}

/// A request of the load, with its position in the transcript.
#[derive(Clone)]
struct Sent {
    position: usize,
    name: LoadRequest,
}

/// Returns the position of a request in a transcript.
pub(super) fn locate(calls: &[Call], LoadRequest { route, earlier }: &LoadRequest) -> Option<usize> {
    (0..calls.len()).filter(|at| is_of_load(&calls[*at]) && calls[*at].name == *route).nth(*earlier as usize)
}

/// Returns the pairs of a calm run. Those with the same request twice come first, and then those that are about the same resource.
pub(super) fn of_load(calls: &[Call]) -> Vec<Pair> {
    let (mut counts, mut numbers) = (BTreeMap::<&str, u32>::new(), BTreeMap::new());
    let (mut kinds, mut nearest) = (Vec::<Kind>::new(), BTreeMap::new());
    for (position, request) in calls.iter().enumerate().filter(|(_, call)| is_of_load(call)) {
        let count = counts.entry(&request.name).or_default();
        let sent = Sent { position, name: LoadRequest { route: request.name.clone(), earlier: *count } };
        *count += 1;
        let is_fit = request.status().is_some_and(|status| status < 500) && !request.bytes.is_empty();
        let Some(work) = is_fit.then(|| Work::at(calls, position, position)).filter(Work::has_committed) else {
            continue;
        };
        let writes = Vec::from_iter(effects(work.calls()).into_keys().map(|(name, _)| name.to_owned()));
        let number = *numbers.entry((&request.name, writes)).or_insert(kinds.len());
        if number == kinds.len() {
            if number == KINDS_MAX {
                continue;
            }
            let (used, written) = (Objects::used_by(work.calls()), Objects::written_by(work.calls()));
            kinds.push(Kind { used, written, first: sent.clone(), last: sent.clone() });
        }
        // Two buyers can take the last seat, although one buyer cannot take it twice.
        let is_other =
            |(other, it): &(usize, &Kind)| *other != number || calls[it.last.position].bytes != request.bytes;
        for (other, earlier) in kinds.iter().enumerate().filter(is_other).filter(|(_, it)| it.meets(&kinds[number])) {
            let rank =
                (Reverse(common_segments(&calls[earlier.last.position], request)), position - earlier.last.position);
            let pair = || (rank, [earlier.last.clone(), sent.clone()]);
            let known = nearest.entry([other.min(number), other.max(number)]).or_insert_with(pair);
            if rank < known.0 {
                *known = pair();
            }
        }
        kinds[number].last = sent;
    }
    let mut mixed = Vec::from_iter(nearest.into_values());
    mixed.sort_by_key(|(rank, [first, _])| (*rank, first.position));
    let twice = kinds.into_iter().map(|kind| [kind.first.clone(), kind.first]);
    let pair = |both: [Sent; 2]| Pair { server: calls[both[0].position].callee, requests: both.map(|it| it.name) };
    twice.chain(mixed.into_iter().map(|(_, both)| both)).take(PAIRS_MAX).map(pair).collect()
}

fn is_of_load(call: &Call) -> bool {
    call.protocol == Protocol::Http && !call.is_of_dependency && call.ordinal.is_some()
}

/// Returns how much of their paths two requests share, as `/notes/7` and `/notes/7/archive` do.
fn common_segments(one: &Call, other: &Call) -> usize {
    let [own, other] = [one, other].map(|call| call.text.split(['/', '?']).skip(1).filter(|it| !it.is_empty()));
    own.zip(other).take_while(|(own, other)| own == other).count()
}

impl Kind {
    fn meets(&self, other: &Kind) -> bool {
        self.written.meet(&other.used) || other.written.meet(&self.used) || self.written.meet(&other.written)
    }
}
