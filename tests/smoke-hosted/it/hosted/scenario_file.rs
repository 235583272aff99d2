//! A server and its clients from a TOML file.

use std::fs;

use super::folder::{Folder, service};

#[test]
fn a_lost_write_shrinks_to_one_crash_and_its_printed_commands_work() {
    let folder = Folder::with(service("counter", "flawed"));
    let found = folder.run("squall fuzz s.toml --base 1 --jobs 1 --seeds 200");
    found.shows(1, "planned faults is enough").shows(1, "crash");
    let replay = found.after("replay:");
    let replayed = folder.run(replay);
    assert_eq!(replayed.shows(1, "").after("sim: FAILED"), found.after("sim: FAILED"));
    assert!(
        ["other versions", "gets a message that differs from the previous one"]
            .iter()
            .all(|it| !replayed.text.contains(it)),
        "{}",
        replayed.text
    );
    folder.run(&format!("{} --no-open", replayed.after("view:"))).shows(0, ".html");

    // The next campaign runs the stored case as a regression test.
    let next = folder.run("squall fuzz s.toml --base 2 --seeds 1 --without crash,power_loss --no-shrink");
    assert_eq!(next.shows(1, "").after("sim: FAILED"), found.after("sim: FAILED"));

    folder.write("s.toml", format!("copy = ['notes']\n{}", service("counter", "flawed")));
    folder.write("notes", "old");
    folder.run("squall replay s.toml --scenario s --seed 1 --save noted.json");
    folder.write("notes", "new");
    assert!(folder.run("squall replay s.toml noted.json").text.contains("other versions of [\"notes\"]"));
    folder.write("s.toml", service("counter", "flawed"));

    // Bytes behind its end change nothing in a program.
    folder.write("service", [fs::read(folder.0.join("service")).expect("the server"), vec![0]].concat());
    folder.run(replay).shows(1, "the case was recorded with other versions of [\"service\"]");

    folder.write("s.toml", service("counter", "sound"));
    folder.run(replay).shows(0, "all properties hold");
}
