//! The content of a snapshot: the applied entries as facts, and the state machine.
//!
//! The checkers compare whole logs, so a snapshot lists even the entries that the core has removed.

use std::sync::Arc;

use oracle::consensus::Entry;

use super::Machine;

/// Returns the content of a snapshot after these entries, from index 1 on.
pub(crate) fn encode(entries: &[Entry], machine: &impl Machine) -> Arc<[u8]> {
    let mut state = Vec::with_capacity(8 + 16 * entries.len());
    state.extend_from_slice(&(entries.len() as u64).to_le_bytes());
    for entry in entries {
        state.extend_from_slice([entry.term, entry.payload].map(u64::to_le_bytes).as_flattened());
    }
    state.extend(machine.save());
    state.into()
}

/// Returns the entries and the saved state machine of a snapshot.
pub fn decode(state: &[u8]) -> (Vec<Entry>, &[u8]) {
    let (count, rest) = state.split_first_chunk().expect("the number of entries");
    let (entries, machine) = rest.split_at(u64::from_le_bytes(*count) as usize * 16);
    let (words, _) = entries.as_chunks().0.as_chunks::<2>();
    let entry = |(index, [term, payload]): (u64, &[[u8; 8]; 2])| Entry {
        index,
        term: u64::from_le_bytes(*term),
        payload: u64::from_le_bytes(*payload),
    };
    ((1..).zip(words).map(entry).collect(), machine)
}

#[cfg(test)]
mod tests {
    use super::super::Indices;
    use super::*;

    #[test]
    fn entries_are_read_back() {
        let entries = [(1, 1, 7), (2, 3, 9)].map(|(index, term, payload)| Entry { index, term, payload });
        let (read, _) = decode(&encode(&entries, &Indices));
        assert_eq!(read, entries);
    }
}
