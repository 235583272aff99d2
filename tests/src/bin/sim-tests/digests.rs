//! Prints the digests of all deterministic scenarios.

use effort::effort;
use sim::{Expansion, RunOptions};

pub(super) fn main() {
    let base = campaign::Base::parse("0x1db7c2a945e36f08").expect("a base in hex");
    for scenario in all_scenarios::registry() {
        if scenario.expected.must_diverge() {
            continue;
        }
        for seed in (0..effort(5, 50)).map(|index| base.seed(index)) {
            let case = scenario.spec().expand(seed, &Expansion::default());
            let outcome = scenario.run(&case, &mut RunOptions::default()).expect("an expanded case fits its scenario");
            println!("{} {seed} {} {}", scenario.name(), outcome.events, outcome.digest);
        }
    }
}
