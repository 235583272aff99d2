//! The sweep injects a fault at a moment that random seeds miss.

use super::folder::Folder;

const FUZZ: &str = "squall fuzz s.toml --base 1 --out found";

/// `order` selects the bug of the guest.
const SCENARIO: &str = r#"duration = "6s"
faults = { crash_model = "ext4", styles.long = 1, at_lines = false, only = ["crash", "unsynced_loss"], max_restarts = 3 }
clients.script = ["./phases", "ask", "{db.addresses}", "order"]
nodes.db = { command = ["./phases", "serve", "order"], folders = ["/data"], ready = "listening", fail_on = "BUG" }"#;

#[test]
fn crash_within_a_compaction_is_found_named_and_replayed() {
    let folder = Folder::with(SCENARIO);
    folder.compile("phases", &[]);
    folder.run(&format!("{FUZZ} --seeds 6")).shows(0, "PASS");
    let found = folder.run(&format!("{FUZZ} --seeds 6 --sweep --no-shrink -v"));
    found.shows(1, "after the line \"lost\"").shows(1, "found:  by the sweep of seed ");
    let plan = found.after("plan:");
    assert!(plan.contains("db's ") && plan.contains("`snapshot"), "{plan}");
    let replayed = folder.run(found.after("replay:"));
    assert_eq!(replayed.shows(1, "").after("sim: FAILED"), found.after("sim: FAILED"));
    assert!(found.after("fault:").contains("`snapshot"), "{found:?}");
    // A user can paste the point into another seed.
    let item = plan.split(" · ").find(|item| item.contains("`snapshot")).unwrap().replace('\'', r"'\''");
    let pasted = folder.run(&format!("squall replay s.toml --seed 1 --without crash --with '{item}'"));
    assert!(matches!(pasted.code, Some(0 | 1)), "{pasted:?}");

    folder.write("s.toml", SCENARIO.replace("order", "none"));
    folder.run(&format!("{FUZZ} --seeds 6 --sweep")).shows(0, "PASS");
}
