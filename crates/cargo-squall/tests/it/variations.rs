//! A stored race outlasts the edits that do not fix it.

use crate::folder::Folder;

const CHECK: &str = "squall corpus check s.toml";

fn with_stored_race() -> Folder {
    let folder =
        Folder::with("duration = '50ms'\nfaults.only = []\nnodes.a = { command = ['./tickets'], fail_on = 'BUG' }");
    build(&folder, 0, false);
    folder.run("squall fuzz s.toml --base 1 --seeds 500 --jobs 1 --no-shrink").shows(1, "SIGABRT");
    folder
}

fn build(folder: &Folder, edit: u32, is_fixed: bool) {
    folder.compile("tickets", &["-pthread", &format!("-DEDIT={edit}"), &format!("-DFIXED={}", u8::from(is_fixed))]);
}

/// Makes an edit after which the stored case passes.
fn hide_race(folder: &Folder) {
    let passes = |edit: &u32| {
        build(folder, *edit, false);
        folder.run("squall replay s.toml sim-seeds/s/*.json").code == Some(0)
    };
    (1..12).find(passes).expect("an edit shifts the race");
}

#[test]
fn race_that_passes_by_chance_fails_in_a_variation_that_replays() {
    let folder = with_stored_race();
    hide_race(&folder);
    for command in [CHECK, "squall fuzz s.toml --seeds 1 --no-shrink"] {
        let ended = folder.run(command);
        ended.shows(1, "passes by chance, and this is its variation ");
        folder.run(ended.after("replay:")).shows(1, ended.after("sim: FAILED"));
    }
    assert_eq!(folder.run("ls sim-seeds/s/*.json").text.lines().count(), 1);

    // The user can call it fixed, until the next edit.
    folder.run("squall replay s.toml sim-seeds/s/*.json --save sim-seeds/s/*.json").shows(0, "");
    folder.run(CHECK).shows(0, "as expected");
    folder.run(&format!("echo >> tickets; {CHECK}")).shows(1, "passes by chance");
}

#[test]
fn fixed_race_passes() {
    let folder = with_stored_race();
    build(&folder, 0, true);
    assert_eq!(folder.run(CHECK).shows(0, "as expected").text.matches("other versions").count(), 1);
}

#[test]
fn variation_with_another_failure_does_not_count() {
    let folder = with_stored_race();
    folder.run("sed -i 's/sim::panic/s::output/' sim-seeds/s/*.json").shows(0, "");
    hide_race(&folder);
    folder.run(CHECK).shows(0, "as expected");
}
