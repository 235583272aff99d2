//! Campaigns whose clients never reach a node.

use crate::program::{Desk, Ended};

const FUZZ: &str = "figures fuzz --seeds 6 --base 1";

#[test]
fn campaign_without_a_contact_fails_with_one_line_of_advice() {
    let desk = Desk::new("no_contact/fuzz");
    // The tables of `--verbose` have each warning too.
    for (option, lines) in [("", 1), ("--verbose", 2), ("--deny-miss", 1)] {
        assert_eq!(verdict(&desk.paste(&format!("ATTEMPTS=3 {FUZZ} {option}"))), (Some(4), lines), "{option}");
    }
}

#[test]
fn check_names_the_missing_contact_rather_than_the_missing_answers() {
    let desk = Desk::new("no_contact/check");
    for operations in ["", "OPERATIONS=3 UNANSWERED=3"] {
        assert_eq!(verdict(&desk.paste(&format!("ATTEMPTS=3 {operations} figures"))), (Some(101), 1), "{operations}");
    }
}

#[test]
fn only_the_merge_judges_shards() {
    let desk = Desk::new("no_contact/shards");
    for shard in 1..=2 {
        let ended = desk.paste(&format!("ATTEMPTS=3 {FUZZ} --shard {shard}/2 --json {shard}.json"));
        assert_eq!(verdict(&ended), (Some(0), 0));
    }
    assert_eq!(verdict(&desk.paste("ATTEMPTS=3 figures merge 1.json 2.json")), (Some(4), 1));
}

#[test]
fn campaign_passes_with_some_contact_without_attempts_or_by_permission() {
    let desk = Desk::new("no_contact/passes");
    for (figures, option) in [
        ("ATTEMPTS=3 CONTACTS=0-1", ""),
        ("ATTEMPTS=0 CONTACTS=0", ""),
        ("ATTEMPTS=3", "--allow all_operations_failed"),
    ] {
        assert_eq!(verdict(&desk.paste(&format!("{figures} {FUZZ} {option}"))), (Some(0), 0), "{figures} {option}");
    }
}

#[test]
fn failure_keeps_its_exit_code() {
    let ended = Desk::new("no_contact/failure").paste(&format!("BUG=1 ATTEMPTS=3 {FUZZ} --no-shrink"));
    assert_eq!(verdict(&ended), (Some(1), 1), "{ended:?}");
}

/// Returns the exit code, and the number of lines with the advice.
fn verdict(ended: &Ended) -> (Option<i32>, usize) {
    let has_advice = |line: &&str| ["address", "port", "loopback"].iter().all(|word| line.contains(word));
    (ended.exit, ended.stdout.lines().chain(ended.stderr.lines()).filter(has_advice).count())
}
