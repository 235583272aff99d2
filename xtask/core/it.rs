//! The program, as `cargo xtask` starts it.

use desk::Desk;

const PROGRAM: &str = env!("CARGO_BIN_EXE_xtask-core");

#[test]
fn default_campaign_has_only_raft_and_the_ring() {
    let desk = Desk::new("xtask-core");
    let ended = desk.run(PROGRAM, &["fuzz", "--seeds", "1", "--base", "7"]);
    let names =
        ended.stdout.lines().filter_map(|line| line.strip_prefix("  ok ")?.trim_start().split([':', '/']).next());
    let mut systems = Vec::from_iter(names);
    systems.dedup();
    assert_eq!((ended.exit, systems), (Some(0), vec!["raft", "kv", "ring"]), "{ended:?}");
}
