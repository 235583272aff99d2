//! The history in `tests/released`, which release 0.1.0 accepted.

use tests::program::Desk;

use crate::xtask;

#[test]
fn history_is_accepted_with_both_operations() {
    let desk = Desk::new("released/history");
    let history = desk.write("history.jsonl", include_str!("../../../tests/released/history.jsonl"));
    let ended = xtask(&desk, &["history", "--model", "map", history]);
    let verdict = "history.jsonl: linearizable (2 operations, 0 without a response)\n";
    assert_eq!((ended.exit, ended.stdout.as_str()), (Some(0), verdict), "{ended:?}");
}
