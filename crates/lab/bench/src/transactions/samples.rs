//! Small histories from correct and from broken databases.

use adya::r#gen::{GenOpts, Kind, Rng};
use adya::sim::{self, Isolation, SimOpts};
use serde_json::{Value, json};

use super::database::{self, Shape};

/// Returns one history from each source, in JSON.
pub(super) fn all(kind: Kind, transactions: u64, seed: u64) -> Vec<String> {
    let clients = 2 + (seed % 4) as usize;
    let theirs = |isolation| {
        let (txns, r#gen) = (transactions as usize, GenOpts { kind, key_count: 3, ..GenOpts::default() });
        sim::run(&SimOpts { isolation, processes: clients, txns, abort_rate: 0.1, info_rate: 0.1, r#gen, seed })
    };
    let ours = |lag_max| database::history(Shape { kind, transactions, clients, lag_max, seed });
    vec![
        theirs(Isolation::Serializable),
        theirs(Isolation::SnapshotIsolation),
        theirs(Isolation::ReadCommitted),
        theirs(Isolation::ReadUncommitted),
        theirs(Isolation::LostUpdate),
        ours(0),
        ours(3),
        with_a_wrong_read(&ours(0), kind, seed),
    ]
}

/// Changes the result of one read. A broken database often has several anomalies, and one of them would hide that another is missed.
fn with_a_wrong_read(history: &str, kind: Kind, seed: u64) -> String {
    let mut events: Vec<Value> = history.lines().map(|line| line.parse().expect("the generator writes JSON")).collect();
    let answers = events.iter_mut().filter(|event| event["type"] == "ok");
    let accesses = answers.flat_map(|answer| answer["value"].as_array_mut().expect("a list of accesses"));
    let mut results: Vec<_> = accesses.filter(|access| access[0] == "r").map(|read| &mut read[2]).collect();
    let mut random = Rng::new(seed);
    let (index, value) = (random.below(results.len() as u64) as usize, json!(1 + random.below(4)));
    match (kind, results.get_mut(index)) {
        (_, None) => {}
        (Kind::RwRegister, Some(result)) => **result = if random.chance(0.2) { Value::Null } else { value },
        (Kind::ListAppend, Some(result)) => {
            let list = result.as_array_mut().expect("a list");
            match random.below(4) {
                0 => list.push(value),
                1 => list.reverse(),
                _ => _ = list.pop(),
            }
        }
    }
    Value::Array(events).to_string()
}
