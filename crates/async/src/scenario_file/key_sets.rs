//! Moves transactions to new keys from time to time, as Elle does.
//!
//! A database creates a row by other code than it changes one. With fixed keys, that code would run only at the start of a seed.

use std::ops::RangeInclusive;

use oracle::isolation::{Access, Transaction};
use sim::{Io, OperationId};

use super::{INTERVAL_MS, progress};
use crate::vocabulary::Vocabulary;

/// The knob with the operations of a client that use one set of keys.
pub(super) const OPERATIONS: &str = "operations_per_key_set";
pub(super) const OPERATIONS_RANGE: RangeInclusive<u64> = 1..=255;

/// Then the first set comes again. The clients must be able to read all sets after the heal.
const SETS_MAX: u64 = 128;

/// The distance between the first keys of two sets.
const STRIDE: u64 = 10;

/// Returns the number of sets that each client reads after the heal.
pub(super) fn final_reads(io: &Io<'_, Vocabulary>) -> u32 {
    let operations = progress::duration().as_millis() as u64 / io.knob(INTERVAL_MS);
    (operations / io.knob(OPERATIONS) + 1).min(SETS_MAX).div_ceil(io.clients().len() as u64) as u32
}

/// Moves a transaction to the keys of its time. After the heal, the clients share the sets.
pub(super) fn moved(mut transaction: Transaction, id: OperationId, io: &Io<'_, Vocabulary>) -> Transaction {
    let set = match io.is_healed() {
        true => {
            let position = io.clients().iter().take_while(|client| **client != id.client).count();
            u64::from(id.ordinal % final_reads(io)) * io.clients().len() as u64 + position as u64
        }
        false => u64::from(id.ordinal) / io.knob(OPERATIONS),
    };
    for access in &mut transaction.accesses {
        if let Access::Read { key } | Access::Append { key, .. } | Access::Write { key, .. } = access {
            *key += set % SETS_MAX * STRIDE;
        }
    }
    transaction
}
