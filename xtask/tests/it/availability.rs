//! The availability of the store.

use sim::Expansion;
use tests::program::Desk;

use crate::xtask;

#[test]
fn documented_table_is_up_to_date_and_has_all_kinds_of_fault() {
    let ended = xtask(&Desk::new("availability"), &["availability"]);
    assert_eq!(ended.exit, Some(0), "{ended:?}");
    assert!(
        include_str!("../../../docs/results/store-results.md").contains(&ended.stdout),
        "copy this table:\n{}",
        ended.stdout
    );
    let store =
        scenarios::registry().into_iter().find(|scenario| scenario.name() == "store").expect("it is registered");
    for kind in store.spec().fault_kinds(&Expansion::default()) {
        assert!(ended.stdout.contains(&format!("`{kind}`")), "{kind} has no row");
    }
}
