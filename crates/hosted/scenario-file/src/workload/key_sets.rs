//! Moves transactions to new keys from time to time, as Elle does.
//!
//! A database creates a row by other code than it changes one. With fixed keys, that code would run only at the start of a seed.

use std::time::Duration;

use oracle::isolation::{Access, Transaction};
use programs::vocabulary::Vocabulary;
use sim::{Io, OperationId};

use super::SharedWorkloadState;
use super::load::WARM_UP_OPERATIONS;
use crate::{INTERVAL_MS, KEY_SET_INTERVALS};

/// Then the first set comes again. The clients must be able to read all sets after the heal.
const SETS_MAX: u64 = 128;

/// The distance between the first keys of two sets.
const STRIDE: u64 = 10;

/// Returns the number of sets that each client reads after the heal.
pub(crate) fn final_reads(course: &SharedWorkloadState<'_>, io: &Io<'_, Vocabulary>) -> u32 {
    (set_at(course.duration, course, io) + 1).min(SETS_MAX).div_ceil(io.clients().len() as u64) as u32
}

/// A client that has fallen behind must still meet the others, so its own ordinal does not decide. At a steady pace the time does, and
/// otherwise the client that has come furthest.
fn set_at(time: Duration, course: &SharedWorkloadState<'_>, io: &Io<'_, Vocabulary>) -> u64 {
    let intervals = course.furthest_ordinal.map(|ordinal| ordinal.saturating_sub(WARM_UP_OPERATIONS).into());
    intervals.unwrap_or_else(|| time.as_millis() as u64 / io.knob(INTERVAL_MS)) / io.knob(KEY_SET_INTERVALS)
}

/// Moves a transaction to the keys of its time. After the heal, the clients share the sets.
pub(crate) fn moved(
    mut transaction: Transaction,
    id: OperationId,
    course: &SharedWorkloadState<'_>,
    io: &Io<'_, Vocabulary>,
) -> Transaction {
    let set = match io.is_healed() {
        true => {
            let position = io.clients().iter().take_while(|client| **client != id.client).count();
            u64::from(id.ordinal % final_reads(course, io)) * io.clients().len() as u64 + position as u64
        }
        false => set_at(course.elapsed(io), course, io),
    };
    for access in &mut transaction.accesses {
        if let Access::Read { key } | Access::Append { key, .. } | Access::Write { key, .. } = access {
            *key += set % SETS_MAX * STRIDE;
        }
    }
    transaction
}
