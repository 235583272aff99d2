//! A Compose project whose own tests are the workload.

use serde_json::json;

use super::archives::{SQUALL, image, layer_with};
use super::folder::Folder;

/// After a restart, the server refuses each deposit.
const PROJECT: &str = "services:
  db: { image: db, command: [/ledger], volumes: [./ledger:/ledger:ro], expose: [8000], environment: [AFTER_RESTART=read-only] }
  tests: { image: db, depends_on: [db], volumes: [./tests.sh:/tests.sh:ro], environment: [server=db/8000], command: bash /tests.sh }
x-squall: { suite: tests, duration: 4s, recover_within: 20s, faults: { only: [stop] } }";

const TESTS: &str = concat!(
    include_str!("../../../../crates/cargo-squall/tests/it/guests/ask.sh"),
    "a=/accounts/$SRANDOM; ask POST $a 201; ask PUT $a 200; ask GET $a 200; same sum $reason 1",
);

#[test]
fn service_that_stays_read_only_is_found_and_replayed_and_its_fix_passes() {
    let folder = Folder::with("");
    folder.run("mkdir images").shows(0, "");
    folder.write("images/db.tar", image(json!({}), &[&layer_with(&["/bin/bash", "/bin/sync"])]));
    folder.compile("ledger", &["-w"]);
    folder.write("tests.sh", TESTS);
    folder.write("c.yaml", PROJECT);
    let run = |line: &str| folder.run(&line.replacen("squall", SQUALL, 1));

    let fuzz = "squall fuzz c.yaml --base 1 --jobs 1 --seeds 4 --no-shrink --out found";
    let found = run(fuzz);
    let replay = found.shows(2, "received '500' in place of 200").after("replay:");
    assert_eq!(run(replay).shows(2, "").after("sim: FAILED"), found.after("sim: FAILED"));

    folder.write("c.yaml", PROJECT.replace("read-only", "works"));
    run(replay).shows(0, "all properties hold");
    run(fuzz).shows(0, "PASS");
}
