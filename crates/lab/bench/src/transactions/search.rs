//! The arbiter for short histories: a search through all orders of commits, which knows no graph.
//!
//! It uses the definitions by states of Crooks et al. (PODC 2017).

use std::collections::BTreeMap;

use oracle::isolation::{Access, Level, Reads, Transaction};
use oracle::linearizability::Answer;

use super::judges::{Event, Parsed};

type State = BTreeMap<u64, Vec<u64>>;

/// A transaction that may have committed.
struct Call<'a> {
    transaction: &'a Transaction,
    began: usize,
    /// The position and the results of its answer, unless that is unknown.
    returned: Option<(usize, &'a Reads)>,
}

/// Whether some order explains all answers at this level.
pub(super) fn is_valid(history: &Parsed, level: Level) -> bool {
    let mut calls = BTreeMap::new();
    for (position, (id, event)) in history.events.iter().enumerate() {
        match event {
            Event::Invoked(transaction) => _ = calls.insert(id, Call { transaction, began: position, returned: None }),
            Event::Answered(Answer::Returned(reads)) => {
                calls.get_mut(id).expect("it was invoked").returned = Some((position, reads));
            }
            Event::Answered(Answer::Rejected) => _ = calls.remove(id),
            Event::Answered(Answer::Unknown) => {}
        }
    }
    let calls: Vec<_> = calls.values().collect();
    let reads_the_future = calls.iter().any(|reader| calls.iter().any(|writer| foresees(reader, writer)));
    !reads_the_future && can_follow(&calls, &[State::new()], level)
}

/// Whether a call returned a value before its writer began. The weaker levels ignore real time, but no database can do that.
fn foresees(reader: &Call<'_>, writer: &Call<'_>) -> bool {
    let Some((_, reads)) = reader.returned.filter(|(ended, _)| *ended < writer.began) else { return false };
    let keys = reader.transaction.accesses.iter().filter(|access| is_read(access)).map(|read| read.key());
    let is_written = |key, value| {
        let writes = [Access::Append { key, value }, Access::Write { key, value }];
        writer.transaction.accesses.iter().any(|access| writes.contains(access))
    };
    keys.zip(reads).any(|(key, values)| values.iter().any(|value| is_written(key, *value)))
}

/// Whether the remaining calls can commit after these states. Unknown ones may be left over.
fn can_follow(calls: &[&Call<'_>], states: &[State], level: Level) -> bool {
    let can_be_next = |(index, call): (usize, &&Call<'_>)| {
        let is_early = calls.iter().any(|other| other.returned.is_some_and(|(ended, _)| ended < call.began));
        let fits = call.returned.is_none_or(|(_, reads)| can_read(call.transaction, reads, states, level));
        if !fits || is_early && level == Level::StrictSerializable {
            return false;
        }
        let mut next = states[states.len() - 1].clone();
        call.transaction.apply(&mut next);
        can_follow(&[&calls[..index], &calls[index + 1..]].concat(), &[states, &[next]].concat(), level)
    };
    calls.iter().all(|call| call.returned.is_none()) || calls.iter().enumerate().any(can_be_next)
}

/// Whether a transaction that commits after these states can have these results.
fn can_read(transaction: &Transaction, reads: &Reads, states: &[State], level: Level) -> bool {
    let (accesses, last) = (&transaction.accesses, &states[states.len() - 1]);
    let results = |state: &State| transaction.apply(&mut state.clone());
    let written = |end: usize| accesses[..end].iter().filter(|access| !is_read(access)).map(|write| write.key());
    match level {
        Level::ReadCommitted => {
            (0..accesses.len()).filter(|at| is_read(&accesses[*at])).enumerate().all(|(nth, at)| {
                // A write locks its key until the commit.
                let is_locked = written(at).any(|key| key == accesses[at].key());
                states.iter().any(|state| results(if is_locked { last } else { state })[nth] == reads[nth])
            })
        }
        Level::SnapshotIsolation => states.iter().any(|snapshot| {
            results(snapshot) == *reads && written(accesses.len()).all(|key| snapshot.get(&key) == last.get(&key))
        }),
        _ => results(last) == *reads,
    }
}

fn is_read(access: &Access) -> bool {
    matches!(access, Access::Read { .. })
}
