//! The records of the Raft core as bytes.

use std::fmt;
use std::sync::Arc;

use raft::{Entry, HardState, Index, NodeId, Payload, Position, Record, Snapshot, Term};

use super::members;
use crate::replicated::{Origin, Stored};

impl Stored for Record {
    fn encode(&self, bytes: &mut Vec<u8>) {
        encode(self, bytes);
    }

    fn decode(bytes: &[u8]) -> Option<Record> {
        decode(bytes)
    }

    fn is_snapshot(&self) -> bool {
        matches!(self, Record::Snapshot { .. })
    }
}

/// The records of one write, for a trace. Without them a reader cannot tell a wrong write from a wrong recovery.
pub(super) struct Described<'a> {
    pub(super) records: &'a [Record],
    pub(super) origin: Origin,
}

impl fmt::Display for Described<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let index = |index| self.origin.stated(index);
        let state = |HardState { term, voted_for }: &HardState| match (self.origin.stated_term(*term), voted_for) {
            (term, Some(candidate)) => format!("term {term} with a vote for {candidate}"),
            (term, None) => format!("term {term} without a vote"),
        };
        let are_entries = |one: &Record, next: &Record| matches!((one, next), (Record::Append(_), Record::Append(_)));
        let parts = self.records.chunk_by(are_entries).map(|part| match &part[0] {
            Record::HardState(hard_state) => state(hard_state),
            Record::Truncate { from } => format!("a truncation from entry {}", index(*from)),
            Record::Append(entry) if part.len() == 1 => format!("entry {}", index(entry.index)),
            Record::Append(entry) => format!("{} entries from entry {}", part.len(), index(entry.index)),
            Record::Snapshot { hard_state, snapshot, entries } => {
                let (last, state) = (index(snapshot.last.index), state(hard_state));
                format!("a snapshot through entry {last} ({state}, {} further entries)", entries.len())
            }
        });
        write!(f, "records {}", parts.collect::<Vec<_>>().join(", "))
    }
}

const HARD_STATE: u8 = 1;
const TRUNCATE: u8 = 2;
const APPEND_NOOP: u8 = 3;
const APPEND_COMMAND: u8 = 4;
const SNAPSHOT: u8 = 5;
const APPEND_MEMBERS: u8 = 6;

/// Appends the bytes of a record.
fn encode(record: &Record, bytes: &mut Vec<u8>) {
    let mut put = |kind: u8, words: [u64; 2], content: &[u8]| {
        bytes.push(kind);
        words.iter().for_each(|word| bytes.extend_from_slice(&word.to_le_bytes()));
        bytes.extend_from_slice(content);
    };
    match record {
        // A node's name is never 0.
        Record::HardState(HardState { term, voted_for }) => {
            put(HARD_STATE, [term.0, voted_for.map_or(0, |id| id.0)], &[])
        }
        Record::Snapshot { hard_state: HardState { term, voted_for }, snapshot, entries } => {
            put(SNAPSHOT, [term.0, voted_for.map_or(0, |id| id.0)], &[]);
            [snapshot.last.term.0, snapshot.last.index.0]
                .iter()
                .for_each(|word| bytes.extend_from_slice(&word.to_le_bytes()));
            bytes.extend(members::encode(&snapshot.members));
            framed(bytes, |bytes| bytes.extend_from_slice(&snapshot.state));
            for entry in entries {
                framed(bytes, |bytes| encode(&Record::Append(entry.clone()), bytes));
            }
        }
        Record::Truncate { from } => put(TRUNCATE, [from.0, 0], &[]),
        Record::Append(Entry { term, index, payload: Payload::Noop }) => put(APPEND_NOOP, [term.0, index.0], &[]),
        Record::Append(Entry { term, index, payload: Payload::Command(command) }) => {
            put(APPEND_COMMAND, [term.0, index.0], command);
        }
        Record::Append(Entry { term, index, payload: Payload::Members(members) }) => {
            put(APPEND_MEMBERS, [term.0, index.0], &members::encode(members));
        }
    }
}

/// Returns the record with these bytes, if there is one.
fn decode(content: &[u8]) -> Option<Record> {
    let (kind, rest) = content.split_first()?;
    let (first, rest) = rest.split_first_chunk()?;
    let (second, command) = rest.split_first_chunk()?;
    let (first, second) = (u64::from_le_bytes(*first), u64::from_le_bytes(*second));
    let hard_state = || HardState { term: Term(first), voted_for: (second > 0).then_some(NodeId(second)) };
    let append = |payload| Record::Append(Entry { term: Term(first), index: Index(second), payload });
    match (*kind, command) {
        (HARD_STATE, []) => Some(Record::HardState(hard_state())),
        (SNAPSHOT, content) => {
            let (term, content) = content.split_first_chunk()?;
            let (index, content) = content.split_first_chunk()?;
            let (members, mut frames) = members::decode(content)?;
            let state = next_frame(&mut frames)?;
            let mut entries = Vec::new();
            while !frames.is_empty() {
                let Record::Append(entry) = decode(next_frame(&mut frames)?)? else { return None };
                entries.push(entry);
            }
            let last = Position { term: Term(u64::from_le_bytes(*term)), index: Index(u64::from_le_bytes(*index)) };
            Some(Record::Snapshot {
                hard_state: hard_state(),
                snapshot: Snapshot { last, members: Arc::new(members), state: Arc::from(state) },
                entries,
            })
        }
        (TRUNCATE, []) => Some(Record::Truncate { from: Index(first) }),
        (APPEND_NOOP, []) => Some(append(Payload::Noop)),
        (APPEND_COMMAND, command) => Some(append(Payload::Command(Arc::from(command)))),
        (APPEND_MEMBERS, content) => match members::decode(content)? {
            (members, []) => Some(append(Payload::Members(Arc::new(members)))),
            _ => None,
        },
        _ => None,
    }
}

/// Adds the bytes that `write` adds, after their length.
fn framed(bytes: &mut Vec<u8>, write: impl FnOnce(&mut Vec<u8>)) {
    bytes.extend([0; 8]);
    let start = bytes.len();
    write(bytes);
    let len = (bytes.len() - start) as u64;
    bytes[start - 8..start].copy_from_slice(&len.to_le_bytes());
}

fn next_frame<'a>(bytes: &mut &'a [u8]) -> Option<&'a [u8]> {
    let len = u64::from_le_bytes(*bytes.split_off(..8)?.first_chunk()?);
    bytes.split_off(..usize::try_from(len).ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_are_read_back_and_other_bytes_are_refused() {
        let entry = |index, payload| Entry { term: Term(3), index: Index(index), payload };
        let members = raft::Members::new(vec![NodeId(1), NodeId(2)], vec![NodeId(3)]).expect("different nodes");
        let members = Arc::new(members);
        let records = [
            Record::HardState(HardState { term: Term(3), voted_for: None }),
            Record::HardState(HardState { term: Term(3), voted_for: Some(NodeId(2)) }),
            Record::Append(entry(1, Payload::Noop)),
            Record::Append(entry(2, Payload::Command(Arc::from(*b"x=1")))),
            Record::Append(entry(3, Payload::Command(Arc::from(*b"")))),
            Record::Append(entry(4, Payload::Members(Arc::clone(&members)))),
            Record::Truncate { from: Index(2) },
            Record::Snapshot {
                hard_state: HardState { term: Term(4), voted_for: Some(NodeId(2)) },
                snapshot: Snapshot {
                    last: entry(3, Payload::Noop).position(),
                    members: Arc::clone(&members),
                    state: Arc::from(*b"x=1"),
                },
                entries: vec![entry(4, Payload::Noop), entry(5, Payload::Command(Arc::from(*b"x=2")))],
            },
        ];
        for record in records {
            let mut content = Vec::new();
            encode(&record, &mut content);
            assert_eq!(decode(&content), Some(record));
        }
        for nothing in [b"".as_slice(), &[HARD_STATE], &[99; 17], &[TRUNCATE; 18], &[SNAPSHOT; 18]] {
            assert_eq!(decode(nothing), None, "{nothing:?}");
        }
    }
}
