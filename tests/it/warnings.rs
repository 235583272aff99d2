//! A part of a test without effect gets a warning, and leaves the test green.

use crate::program::Desk;

#[test]
fn each_ignored_part_gets_one_warning_and_a_sound_scenario_none() {
    let ended = Desk::new("warnings").paste("SIM_BASE=1 SIM_SEEDS=100 warnings");
    assert_eq!(ended.exit, Some(0), "{ended:?}");
    let warnings: Vec<&str> = ended.stderr.lines().filter_map(|line| line.strip_prefix("sim: warning: ")).collect();
    insta::assert_snapshot!(warnings.join("\n"));
}
