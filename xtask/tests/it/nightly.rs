//! The nightly campaign of this repository.

use tests::program::Desk;

use crate::xtask;

const COMMAND: &str = "campaign github --seeds 100000 --shards 4 --deny-miss";

#[test]
fn workflow_is_the_generated_one() {
    let desk = Desk::new("nightly");
    let written = xtask(&desk, &Vec::from_iter(COMMAND.split(' ')));
    assert_eq!(written.exit, Some(0), "{written:?}");
    let committed = include_str!("../../../.github/workflows/campaign.yml");
    assert!(desk.read(".github/workflows/campaign.yml").lines().eq(committed.lines()), "run `cargo xtask {COMMAND}`");
}
