//! The availability of the store.

use effort::effort;
use sim::Expansion;
use tests::program::Desk;

use crate::xtask;

#[test]
fn documented_table_is_up_to_date_and_has_all_kinds_of_fault() {
    let ended = xtask(&Desk::new("availability"), effort(&["availability", "--seeds=1"][..], &["availability"]));
    assert_eq!(ended.exit, Some(0), "{ended:?}");
    // With one seed, only the names of the rows are those of the document.
    let document = include_str!("../../../docs/systems/store-results.md");
    let names = Vec::from_iter(ended.stdout.lines().filter_map(|row| row.split('|').nth(1)));
    for part in effort(names, vec![&ended.stdout]) {
        assert!(document.contains(part), "copy the table of `cargo xtask availability`:\n{}", ended.stdout);
    }
    let store =
        all_scenarios::registry().into_iter().find(|scenario| scenario.name() == "store").expect("it is registered");
    for kind in store.spec().fault_kinds(&Expansion::default()) {
        assert!(ended.stdout.contains(&format!("`{kind}`")), "{kind} has no row");
    }
}
