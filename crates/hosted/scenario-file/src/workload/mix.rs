//! Gives each seed its own mix of operations, its own number of keys, and its own bulk data.
//!
//! With fixed weights, deletes keep a set small, and puts keep a text short. Some bugs need a run without them.

use adapters::KEYS;
use clients::Bulk;
use programs::vocabulary::Vocabulary;
use sim::knobs::{BULK_BYTES, MAP_KEYS, OPERATION_MIX};
use sim::sample::below;
use sim::{Io, OperationId, content_hash, mix};

use super::{PendingOperation, SharedWorkloadState};
use crate::model::clients::{Model, Workload};

/// A seed keeps this many quarters of the operations of a kind.
const QUARTERS_OF_WRITES: [u64; 4] = [4, 4, 1, 0];
/// Without reads, the orders of overlapping appends would multiply in the checker until the heal.
const QUARTERS_OF_READS: [u64; 4] = [4, 4, 4, 1];

/// The draws for one operation. A client that only reads can miss its mix in each of them.
const ROUNDS_MAX: u64 = 16;

/// A smaller value of the knob adds no bulk data, so about half of the seeds have none.
const BULK_BYTES_MIN: u64 = 1 << 10;
const BULK_ONE_IN: u64 = 8;
/// The limit for a run. Each replica has these bytes in the memory of the host.
const BULK_TOTAL_MAX: u64 = 8 << 20;

impl Model {
    /// Whether its seeds vary their mix. A queue that nobody reads could not be emptied in the time after the heal.
    pub(crate) fn has_mix(self) -> bool {
        !matches!(self, Model::Queue | Model::Lock | Model::Messages | Model::Replicated)
    }
}

/// Returns an operation before the heal. The warm-up has the usual mix, because many seeds share it.
pub(crate) fn draw(
    workload: &Workload,
    id: OperationId,
    course: &SharedWorkloadState<'_>,
    io: &Io<'_, Vocabulary>,
) -> Option<PendingOperation> {
    let in_round = |round| workload.model.draw_in_round(round, id, course, io);
    let Some(selector) = knob(OPERATION_MIX, io) else { return in_round(0) };
    let is_kept = |(round, request): &(u64, PendingOperation)| {
        below(mix(io.operation_draw(id, "mix"), *round), 4) < quarters(workload, selector, request)
    };
    let mut all = (0..ROUNDS_MAX).filter_map(|round| Some((round, in_round(round)?)));
    all.find(is_kept).map(|(_, request)| request).or_else(|| in_round(0))
}

/// One kind of write always stays, or the seed would test nothing.
fn quarters(workload: &Workload, selector: u64, request: &PendingOperation) -> u64 {
    let of = |all: [u64; 4], kind: &str| all[below(mix(selector, content_hash(kind)), 4) as usize];
    // A swap needs a put, and a removal needs an addition.
    let is_lasting = |verb: &&&str| ["write", "put", "append", "add", "add-and-read", "transfer"].contains(*verb);
    let lasting = workload.model.verbs().iter().filter(is_lasting).filter(|verb| !workload.skips(verb));
    let favourite = lasting.min_by_key(|verb| mix(content_hash(verb), selector));
    match request.verb() {
        _ if request.is_read() => of(QUARTERS_OF_READS, "read"),
        verb if workload.model.has_transactions() || favourite.is_none_or(|it| *it == verb) => 4,
        verb => of(QUARTERS_OF_WRITES, verb),
    }
}

/// The keys of a map that the clients read after the heal. The warm-up may have written the first three.
pub(super) fn final_keys(io: &Io<'_, Vocabulary>) -> u32 {
    io.find_knob(MAP_KEYS).unwrap_or(0).max(KEYS.len() as u64) as u32
}

/// Returns the key for an operation of a map, unless the usual one stays.
pub(super) fn key(id: OperationId, io: &Io<'_, Vocabulary>) -> Option<String> {
    let count = knob(MAP_KEYS, io)?;
    let index = match io.is_healed() {
        true => id.ordinal % final_keys(io),
        // Half of the operations contend for the first key.
        false => below(io.operation_draw(id, "key"), 2 * count).saturating_sub(count) as u32,
    };
    Some(KEYS.get(index as usize).map_or_else(|| format!("k{index}"), |key| (*key).to_owned()))
}

/// Returns the bulk data for a write of a built-in client, and adds them to the `total` of the run.
pub(crate) fn bulk(id: OperationId, total: &mut u64, io: &Io<'_, Vocabulary>) -> Option<Bulk> {
    let is_due = below(io.operation_draw(id, "bulk"), BULK_ONE_IN) == 0 && *total < BULK_TOTAL_MAX;
    let bytes = knob(BULK_BYTES, io).filter(|bytes| is_due && *bytes >= BULK_BYTES_MIN)?;
    *total += bytes;
    Some(Bulk(bytes as usize))
}

fn knob(name: &str, io: &Io<'_, Vocabulary>) -> Option<u64> {
    io.find_knob(name).filter(|value| *value > 0 && !io.is_warming_up())
}
