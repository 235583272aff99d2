//! Basic types for all other modules: time, ids, messages, facts, hashes and keyed randomness.

use std::collections::{BTreeMap, BTreeSet};

mod annex;
mod decision;
mod hash;
mod id;
mod interned;
mod label;
mod notice;
mod payload;
mod plain;
pub mod sample;
mod signature;
mod status;
mod time;

pub use self::annex::Annex;
pub(crate) use self::decision::{Address, Mixer};
pub use self::decision::{Domain, Salts};
pub(crate) use self::hash::fold;
pub use self::hash::{ContentHasher, Digest, content_hash, hash_printed, mix};
pub use self::id::{Hex, NodeId, OperationId, Request, Seed};
pub use self::interned::interned;
pub use self::notice::{DiskError, Link, Refusal};
pub use self::payload::{Channel, Fact, NoFact, Payload, Protocol, SegmentKind};
pub use self::plain::{Plain, PlainProtocol};
pub(crate) use self::sample::{Chance, exponential};
pub use self::sample::{PPM, below};
pub use self::signature::{STOPPED, is_of_engine, property_of};
pub use self::status::{Epoch, Status};
pub use self::time::Time;
pub use self::time::{Span, nanos};

/// Collects a map by insertion. `collect` would compile a sort for each iterator.
pub fn map_of<K: Ord, V>(entries: impl IntoIterator<Item = (K, V)>) -> BTreeMap<K, V> {
    let mut map = BTreeMap::new();
    map.extend(entries);
    map
}

/// Collects a set by insertion, for the same reason.
pub(crate) fn set_of<T: Ord>(items: impl IntoIterator<Item = T>) -> BTreeSet<T> {
    let mut set = BTreeSet::new();
    set.extend(items);
    set
}
