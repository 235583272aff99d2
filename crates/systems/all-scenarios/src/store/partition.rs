//! The sequential specification of one partition, and the operations of clients.

use std::collections::BTreeMap;

use oracle::linearizability::Model;
use store::{Action, Batch, Operation, Output, Page};

/// The number of partitions in the workload.
pub const PARTITIONS: u64 = 6;

const KEYS: [&str; 3] = ["x", "y", "z"];

/// The keys of one partition. It ignores the limit on the bytes of a page.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Partition(BTreeMap<String, String>);

/// Returns a random operation. `below` draws a number below its first argument, for a label.
pub fn operation(below: impl Fn(u64, &'static str) -> u64) -> Operation {
    let key = |label| KEYS[below(KEYS.len() as u64, label) as usize].to_owned();
    // Conditions hold only for common values, and only rare values show which write a read has seen.
    let common = |label| ["a", "b"].get(below(3, label) as usize).map(|value| (*value).to_owned());
    let rare = || below(100_000, "value").to_string();
    let action = match below(12, "action") {
        0..=2 => Action::put(key("key"), rare()),
        3 => Action::delete(key("key")),
        4 | 5 => Action::compare_and_swap(&key("key"), common("from"), common("to")),
        6 => Action::Write(Batch {
            set: [(key("key"), common("to")), (key("other"), Some(rare()))].into(),
            ..Batch::default()
        }),
        7..=9 => Action::Get(key("key")),
        _ => Action::Scan { from: key("key"), limit: 1 + below(3, "limit") as u32 },
    };
    Operation { partition: name(below(PARTITIONS, "partition")), action }
}

/// Returns a read of a whole partition. Consecutive turns read all partitions, so no lost write stays unseen.
pub fn final_read(turn: u64) -> Operation {
    Operation {
        partition: name(turn % PARTITIONS),
        action: Action::Scan { from: String::new(), limit: KEYS.len() as u32 },
    }
}

fn name(partition: u64) -> String {
    format!("p{partition}")
}

impl Model for Partition {
    type Operation = Operation;
    type Output = Output;
    type Key = String;

    fn key(operation: &Operation) -> String {
        operation.partition.clone()
    }

    fn apply(&mut self, operation: &Operation) -> Output {
        match &operation.action {
            Action::Get(key) => Output::Value(self.0.get(key).cloned()),
            Action::Scan { from, limit } => {
                let mut rest = self.0.clone().into_iter().filter(|(key, _)| key >= from);
                let items = rest.by_ref().take(*limit as usize).collect();
                Output::Page(Page { items, next: rest.next().map(|(key, _)| key) })
            }
            Action::Write(Batch { expect, set })
                if expect.iter().all(|(key, value)| self.0.get(key) == value.as_ref()) =>
            {
                self.0.retain(|key, _| !set.contains_key(key));
                self.0.extend(set.iter().filter_map(|(key, value)| Some((key.clone(), value.clone()?))));
                Output::Written
            }
            Action::Write(_) => Output::Conflict,
        }
    }

    fn writes(operation: &Operation, output: Option<&Output>) -> bool {
        matches!(operation.action, Action::Write(_)) && output != Some(&Output::Conflict)
    }

    fn reads(operation: &Operation) -> bool {
        !matches!(&operation.action, Action::Write(batch) if batch.expect.is_empty())
    }
}
