//! The analysis beside a search through all serial orders, on short random histories.
//!
//! The search knows no graph. It uses the definitions by states of Crooks et al. (PODC 2017).

use std::collections::BTreeMap;

use effort::effort;
use sim::mix;

use super::*;
use crate::linearizability::Answer;

const KEYS: u64 = 3;

type Data = BTreeMap<u64, Vec<u64>>;

#[derive(Clone, Debug)]
struct Call {
    transaction: Transaction,
    answer: Answer<Reads>,
    /// The numbers of its two events.
    began: usize,
    ended: usize,
}

/// A database that breaks its promises by chance, and its clients.
struct Sloppy {
    seed: u64,
    draws: u64,
    /// All states so far.
    past: Vec<Data>,
    has_registers: bool,
}

impl Sloppy {
    fn below(&mut self, end: usize) -> usize {
        self.draws += 1;
        (mix(self.seed, self.draws) % end as u64) as usize
    }

    /// Returns up to five transactions, and perhaps a read of all keys after them.
    fn history(&mut self, has_final_read: bool) -> Vec<Call> {
        let count = 2 + self.below(4);
        let sloppiness = self.below(5);
        // Each transaction has three events: it begins, takes effect, and ends.
        let (mut stages, mut calls) = (vec![0; count], Vec::new());
        for event in 0..3 * count {
            let waiting: Vec<usize> = (0..count.min(calls.len() + 1)).filter(|at| stages[*at] < 3).collect();
            let at = waiting[self.below(waiting.len())];
            stages[at] += 1;
            match stages[at] {
                1 => calls.push(Call {
                    transaction: self.transaction(),
                    answer: Answer::Unknown,
                    began: event,
                    ended: 0,
                }),
                2 => calls[at].answer = self.carry_out(&calls[at].transaction, sloppiness),
                _ => calls[at].ended = event,
            }
        }
        if has_final_read {
            let transaction = Transaction::new((0..KEYS).map(|key| Access::Read { key }));
            let answer = Answer::Returned(transaction.apply(&mut self.past[self.past.len() - 1].clone()));
            calls.push(Call { transaction, answer, began: 3 * count, ended: 3 * count + 1 });
        }
        calls
    }

    fn transaction(&mut self) -> Transaction {
        Transaction::new((0..=self.below(3)).map(|_| {
            let (key, value) = (self.below(KEYS as usize) as u64, self.draws);
            match self.below(2) {
                0 => Access::Read { key },
                _ if self.has_registers => Access::Write { key, value },
                _ => Access::Append { key, value },
            }
        }))
    }

    /// 0 is a correct database. From 1 on it reads old snapshots, from 2 on one for each read, and 4 damages data.
    fn carry_out(&mut self, transaction: &Transaction, sloppiness: usize) -> Answer<Reads> {
        let (mut data, mut snapshot) = (self.past[self.past.len() - 1].clone(), self.below(self.past.len()));
        let mut reads = transaction.apply(&mut data);
        let at_reads = (0..).zip(&transaction.accesses).filter(|(_, access)| matches!(access, Access::Read { .. }));
        for ((at, _), found) in at_reads.zip(&mut reads).filter(|_| sloppiness > 0) {
            if sloppiness > 1 && self.below(2) == 0 {
                snapshot = self.below(self.past.len());
            }
            let so_far = Transaction::new(transaction.accesses[..=at].iter().copied());
            let is_own = so_far.accesses.iter().any(|own| !is_read(own) && own.key() == so_far.accesses[at].key());
            if !is_own || sloppiness == 1 {
                *found = so_far.apply(&mut self.past[snapshot].clone()).pop().expect("it ends with a read");
            }
        }
        if sloppiness == 4 {
            let mut lists: Vec<&mut Vec<u64>> =
                data.values_mut().chain(&mut reads).filter(|list| !list.is_empty()).collect();
            let chosen = self.below(2 * lists.len() + 1);
            lists.get_mut(chosen).into_iter().for_each(|list| self.damage(list));
        }
        let (has_effect, answer) = match self.below(12) {
            0 => (false, Answer::Unknown),
            1 | 2 => (true, Answer::Unknown),
            3 => (sloppiness == 3, Answer::Rejected),
            _ => (true, Answer::Returned(reads)),
        };
        self.past.extend(has_effect.then_some(data));
        answer
    }

    fn damage(&mut self, list: &mut Vec<u64>) {
        let [one, other] = [0; 2].map(|_| self.below(list.len()));
        match self.below(6) {
            0 => list[one] = 999,
            1 if !self.has_registers => list.push(list[one]),
            2 => _ = list.remove(one),
            _ => list.swap(one, other),
        }
    }
}

fn is_read(access: &Access) -> bool {
    matches!(access, Access::Read { .. })
}

/// Whether some order of the `left` transactions can follow the `placed` ones. `states` has the state before each, and the last one.
fn has_order(level: Level, calls: &[Call], placed: &mut Vec<usize>, states: &mut Vec<Data>) -> bool {
    let is_left = |at: &usize| !placed.contains(at) && calls[*at].answer != Answer::Rejected;
    let left: Vec<usize> = (0..calls.len()).filter(is_left).collect();
    let returned: Vec<&Call> =
        left.iter().map(|at| &calls[*at]).filter(|call| call.answer != Answer::Unknown).collect();
    returned.is_empty()
        || left.into_iter().any(|at| {
            let is_early =
                level == Level::StrictSerializable && returned.iter().any(|other| other.ended < calls[at].began);
            if is_early || !is_explained(level, &calls[at], states) {
                return false;
            }
            let mut next = states[states.len() - 1].clone();
            calls[at].transaction.apply(&mut next);
            placed.push(at);
            states.push(next);
            let is_found = has_order(level, calls, placed, states);
            placed.pop();
            states.pop();
            is_found
        })
}

/// Whether a transaction with this answer may commit after these states.
fn is_explained(level: Level, Call { transaction, answer, .. }: &Call, states: &[Data]) -> bool {
    let Answer::Returned(reads) = answer else { return true };
    let (last, results) = (&states[states.len() - 1], |state: &Data| transaction.apply(&mut state.clone()));
    let accesses = &transaction.accesses;
    match level {
        Level::ReadCommitted => {
            (0..accesses.len()).filter(|at| is_read(&accesses[*at])).enumerate().all(|(read, at)| {
                let is_own = accesses[..at].iter().any(|own| !is_read(own) && own.key() == accesses[at].key());
                states[if is_own { states.len() - 1 } else { 0 }..]
                    .iter()
                    .any(|state| results(state)[read] == reads[read])
            })
        }
        Level::SnapshotIsolation => states.iter().any(|snapshot| {
            let is_unchanged = |write: &Access| snapshot.get(&write.key()) == last.get(&write.key());
            results(snapshot) == *reads && accesses.iter().filter(|access| !is_read(access)).all(is_unchanged)
        }),
        Level::Serializable | Level::StrictSerializable => results(last) == *reads,
    }
}

fn analyse(level: Level, calls: &[Call]) -> Option<Anomaly> {
    let mut history = History::new(level);
    for event in 0..3 * calls.len() {
        for (id, call) in (0..).zip(calls) {
            if call.began == event {
                history.invoke(id, &call.transaction).expect("the values are unique");
            } else if call.ended == event {
                history.answer(id, call.answer.clone()).expect("each read has a result");
            }
        }
    }
    history.anomaly(&())
}

/// Whether the last transaction reads each append that may have taken effect, or none of its transaction.
fn is_all_read(calls: &[Call]) -> bool {
    let values = |call: &Call| if let Answer::Returned(reads) = &call.answer { reads.concat() } else { Vec::new() };
    let (last, all) = (values(&calls[calls.len() - 1]), calls.iter().flat_map(values).collect::<Vec<_>>());
    calls.iter().all(|call| {
        let value = |access: &Access| if let Access::Append { value, .. } = access { Some(*value) } else { None };
        let appended = || call.transaction.accesses.iter().filter_map(value);
        let has_effect = matches!(call.answer, Answer::Returned(_)) || appended().any(|value| all.contains(&value));
        !has_effect || appended().all(|value| last.contains(&value))
    })
}

/// Returns how often each anomaly was confirmed, and how many histories were `valid` or had an anomaly that was `missed`.
fn compare(has_registers: bool) -> BTreeMap<String, u32> {
    let mut counts = BTreeMap::new();
    for seed in 0..effort(4_000, 40_000) {
        let calls = Sloppy { seed, draws: 0, past: vec![Data::new()], has_registers }.history(seed % 4 > 0);
        for level in Level::ALL.iter().copied() {
            let is_valid = has_order(level, &calls, &mut Vec::new(), &mut vec![Data::new()]);
            let name = match analyse(level, &calls) {
                Some(anomaly) => {
                    assert!(!is_valid, "seed {seed}, {level}: false alarm {anomaly:#?} in {calls:#?}");
                    let mut ids: Vec<u64> = anomaly.transactions.iter().map(|involved| involved.id).collect();
                    ids.dedup();
                    assert!(ids.len() >= anomaly.cycle.len(), "seed {seed}, {level}: a cycle is simple: {anomaly:#?}");
                    anomaly.name()
                }
                None if is_valid => "valid".to_owned(),
                None => {
                    let is_hidden = has_registers || level == Level::SnapshotIsolation && !is_all_read(&calls);
                    assert!(is_hidden, "seed {seed}, {level}: missed an anomaly in {calls:#?}");
                    "missed".to_owned()
                }
            };
            *counts.entry(name).or_default() += 1;
        }
    }
    println!("{counts:#?}");
    counts
}

#[test]
fn with_lists_each_anomaly_is_real_and_none_is_missed() {
    let counts = compare(false);
    let names =
        ["valid", "garbage read", "duplicate element", "incompatible order", "internal inconsistency", "G1a", "G1b"];
    let cycles = ["lost update", "G0", "G1c", "G-single", "G2-item", "G-single-realtime"];
    let rare = effort(None, Some("G-nonadjacent"));
    for name in names.into_iter().chain(cycles).chain(rare) {
        assert!(counts.contains_key(name), "no history was {name}");
    }
}

#[test]
fn with_registers_each_anomaly_is_real() {
    let counts = compare(true);
    for name in ["valid", "garbage read", "G1a", "lost update", "G-single", "G2-item", "G-single-realtime"] {
        assert!(counts.contains_key(name), "no history was {name}");
    }
}
