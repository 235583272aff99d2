//! Faults leave the clients room: the median seed answers at least half of its operations.

use campaign::Base;
use sim::{Expansion, Record, RunOptions, TracedEvent};
use squall_async::Scenario;

const SEEDS: u64 = 100;

/// Returns the share of answered operations in percent. Final reads do not count.
fn answered_percent(scenario: &Scenario, index: u64) -> u64 {
    let base = Base::parse("1").expect("a number");
    let case = scenario.spec().expand(base.seed(index), &Expansion::default());
    let (loads, mut answered) = (&case.workload.clients, 0);
    let mut count = |record: &Record| {
        if let TracedEvent::Responded { id, reply } = &record.what {
            let is_planned = loads.iter().any(|load| load.id == id.client && id.ordinal < load.operations);
            answered += u64::from(is_planned && !["no answer", "rejected"].contains(&reply.as_str()));
        }
    };
    let mut options = RunOptions { trace: Some(&mut count), ..RunOptions::default() };
    scenario.run(&case, &mut options).expect("the case belongs to the scenario");
    answered * 100 / loads.iter().map(|load| u64::from(load.count())).sum::<u64>()
}

fn assert_half_answered(scenario: &Scenario) {
    let mut shares: Vec<u64> = (0..SEEDS).map(|index| answered_percent(scenario, index)).collect();
    shares.sort_unstable();
    let [quartile, median] = [4, 2].map(|part| shares[(shares.len() - 1) / part]);
    println!("{}: median {median} %, lower quartile {quartile} %", scenario.name());
    assert!(median >= 50, "{shares:?}");
}

#[test]
fn sqlite() {
    assert_half_answered(&foreign_async::sqlite::durable());
}

#[test]
fn sqlite_lists() {
    assert_half_answered(&foreign_async::sqlite::lists::atomic());
}

#[test]
fn openraft() {
    assert_half_answered(&foreign_async::openraft::store());
}
