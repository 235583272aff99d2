//! Values as bytes.

use serde::Serialize;
use serde::de::DeserializeOwned;

pub(crate) fn encode(value: &impl Serialize) -> Vec<u8> {
    // Most records are short, and an empty vector would grow several times for each.
    postcard::to_extend(value, Vec::with_capacity(128)).expect("invariant: all values are plain data")
}

/// Decodes a command or a snapshot.
pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> T {
    postcard::from_bytes(bytes).expect("invariant: Raft returns the bytes that this crate encoded")
}
