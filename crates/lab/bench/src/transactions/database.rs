//! A simulated database that is correct, as a source of long histories.

use std::collections::BTreeMap;

use adya::r#gen::{Gen, GenOpts, Kind, Rng, TxnOp, op_line};

/// The form of a history.
#[derive(Clone, Copy, Debug)]
pub(super) struct Shape {
    pub(super) kind: Kind,
    pub(super) transactions: u64,
    pub(super) clients: usize,
    /// A transaction that only reads sees the state of up to so many transactions before. That is serializable, but not strictly.
    pub(super) lag_max: u64,
    pub(super) seed: u64,
}

const KEYS: usize = 10;
const ABORTED_SHARE: f64 = 0.05;
const UNKNOWN_SHARE: f64 = 0.02;

/// A transaction takes effect in a step of its own, so the order of the answers is not the serial order.
enum Client {
    Idle,
    Waiting(Vec<TxnOp>),
    /// An aborted transaction has no results.
    Served(Vec<TxnOp>, Option<Results>),
}

/// The values that each access found, if it is a read.
type Results = Vec<Option<Vec<i64>>>;

/// Returns a history as lines of JSON, in Jepsen's form.
pub(super) fn history(Shape { kind, transactions, clients, lag_max, seed }: Shape) -> String {
    let (mut workload, mut random) =
        (Gen::new(GenOpts { kind, key_count: KEYS, ..GenOpts::default() }, seed), Rng::new(!seed));
    let (mut store, mut text) = (Store::default(), String::new());
    let mut clients: Vec<(usize, Client)> = (0..clients).map(|process| (process, Client::Idle)).collect();
    let (count, mut invoked, mut index) = (clients.len(), 0, 0);
    while index < 2 * transactions {
        let (process, client) = &mut clients[random.below(count as u64) as usize];
        let mut write = |event, accesses: &[TxnOp], results: &[_]| {
            text += &op_line(index as usize, event, *process, index, accesses, results, kind == Kind::ListAppend);
            index += 1;
        };
        *client = match std::mem::replace(client, Client::Idle) {
            Client::Idle if invoked == transactions => Client::Idle,
            Client::Idle => {
                let accesses = workload.txn();
                write("invoke", &accesses, &[]);
                invoked += 1;
                Client::Waiting(accesses)
            }
            Client::Waiting(accesses) => {
                let results = (!random.chance(ABORTED_SHARE)).then(|| store.run(&accesses, random.below(lag_max + 1)));
                Client::Served(accesses, results)
            }
            Client::Served(accesses, _) if random.chance(UNKNOWN_SHARE) => {
                write("info", &accesses, &[]);
                // In Jepsen, a process ends with its first unknown operation.
                *process += count;
                Client::Idle
            }
            Client::Served(accesses, results) => {
                write(if results.is_some() { "ok" } else { "fail" }, &accesses, &results.unwrap_or_default());
                Client::Idle
            }
        };
    }
    text
}

#[derive(Default)]
struct Store {
    /// All writes to each key, with the number of their transaction. A register shows the last one.
    writes: BTreeMap<i64, Vec<(u64, i64)>>,
    committed: u64,
}

impl Store {
    fn run(&mut self, accesses: &[TxnOp], lag: u64) -> Results {
        self.committed += 1;
        let only_reads = accesses.iter().all(|access| matches!(access, TxnOp::Read(_)));
        let visible = self.committed.saturating_sub(if only_reads { lag } else { 0 });
        let run = |access: &TxnOp| match *access {
            TxnOp::Read(key) => {
                let writes = self.writes.get(&key).into_iter().flatten();
                Some(writes.filter(|(number, _)| *number <= visible).map(|(_, value)| *value).collect())
            }
            TxnOp::Append(key, value) | TxnOp::Write(key, value) => {
                self.writes.entry(key).or_default().push((self.committed, value));
                None
            }
        };
        accesses.iter().map(run).collect()
    }
}
