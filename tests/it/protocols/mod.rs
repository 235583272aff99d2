//! Textbook protocols with textbook bugs, which scripts tell and dense variants find.

mod caspaxos;
mod raft;
mod two_phase;

use std::time::Duration;

use campaign::Scenario;
use effort::effort;
use sim::dense::{Attack, Cues, variant};
use sim::{Case, Expansion, Hex, NodeId, RunOptions};

const MS: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);
const N1: NodeId = NodeId::node(1);
const N2: NodeId = NodeId::node(2);
const N3: NodeId = NodeId::node(3);

/// Asserts that a script fails with its bug in each seed, and in none without it.
#[track_caller]
fn assert_tells(broken: &Scenario, fixed: &Scenario, signature: &str) {
    let seeds = 0..effort(30, 1_000);
    fixed.try_check(seeds.clone()).unwrap();
    for run in seeds.map(|seed| broken.run_seed(seed)) {
        assert_eq!(run.outcome.violation().map(|it| it.signature.as_str()), Some(signature), "{}", run.trace());
    }
    let error = broken.try_check([0]).unwrap_err();
    assert!(error.failure().is_some_and(|shrunk| shrunk.finding.signature == signature), "{error}");
}

fn with_held_messages(scenario: &Scenario, seed: u64) -> Case {
    let cues = Cues { facts: Vec::new(), has_writes: true, attack: Attack::Reordering };
    variant(scenario.spec(), Hex(seed), &Expansion::default(), &cues)
}

fn first_violation(scenario: &Scenario, variants: u64) -> Option<String> {
    (0..variants).find_map(|seed| {
        let outcome = scenario.run(&with_held_messages(scenario, seed), &mut RunOptions::default());
        Some(outcome.expect("the case fits").violation()?.signature.clone())
    })
}

fn encode(words: &[u64]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_le_bytes()).collect()
}

fn decode(bytes: &[u8]) -> Vec<u64> {
    bytes.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect()
}
