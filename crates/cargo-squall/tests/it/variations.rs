//! A stored race outlasts the edits that do not fix it.

use crate::folder::Folder;

const CHECK: &str = "squall corpus check s.toml";
const REPLAY: &str = "squall replay s.toml sim-seeds/s/*.json";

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
        folder.run("squall replay s.toml sim-seeds/s/*.json --bisect").code == Some(0)
    };
    (1..12).find(passes).expect("an edit shifts the race");
}

#[test]
fn race_that_passes_by_chance_fails_in_a_variation_that_replays() {
    let folder = with_stored_race();
    hide_race(&folder);
    // A fresh seed that meets the race itself would end the campaign before the variations.
    let mut campaigns = (1..50).map(|base| format!("squall fuzz s.toml --seeds 1 --no-shrink --base {base}"));
    let passes_alone =
        |fuzz: &String| folder.run(&format!("rm -rf empty; export SIM_DIR=empty; {fuzz}")).code == Some(0);
    for command in [REPLAY, CHECK, &campaigns.find(passes_alone).expect("a seed misses the race")] {
        let ended = folder.run(command);
        ended.shows(1, "fails in the same way");
        folder.run(ended.after("replay:")).shows(1, ended.after("sim: FAILED"));
    }
    assert_eq!(folder.run("ls sim-seeds/s/*.json").text.lines().count(), 1);

    // Saving the passing run must not hide the bug either.
    folder.run(&format!("{REPLAY} --save sim-seeds/s/*.json")).shows(1, "fails in the same way");
    folder.run(&format!("{REPLAY} --bisect")).shows(1, "");
}

#[test]
fn migration_replaces_the_case_of_a_moved_race() {
    let (folder, migrate) = (with_stored_race(), "squall corpus migrate s.toml");
    hide_race(&folder);
    folder.run(migrate).shows(0, "found sim::panic again in variation ");
    folder.run(&format!("{REPLAY} --bisect")).shows(1, "");
    folder.run(migrate).shows(0, "up to date; it still fails");
}

#[test]
fn variation_with_another_failure_does_not_count() {
    let folder = with_stored_race();
    folder.run("sed -i 's/sim::panic/s::output/' sim-seeds/s/*.json").shows(0, "");
    hide_race(&folder);
    folder.run(CHECK).shows(0, "this case now passes").shows(0, "failed in another way");
}

#[test]
fn known_case_excuses_a_variation() {
    let folder = with_stored_race();
    hide_race(&folder);
    folder.run(CHECK).shows(1, "fails in the same way");
    let known = r#"s/"expect": "pass"/"expect": {"known": "sim::panic", "finding": "race.md"}/"#;
    folder.run(&format!("sed '{known}' target/sim/cases/s/*.new.json > sim-seeds/s/known.json")).shows(0, "");
    folder.run(CHECK).shows(0, "known failure").shows(0, "this case now passes");
}

#[test]
fn fixed_race_passes_and_its_search_runs_once_and_ends_with_the_time() {
    let folder = with_stored_race();
    build(&folder, 0, true);
    let is_cut_short = || {
        let ended = folder.run("squall fuzz s.toml --base 1 --time 1ms");
        ended.shows(0, "PASS").text.contains("the search was cut short")
    };
    assert!(is_cut_short());
    assert_eq!(folder.run(CHECK).shows(0, "this case now passes").text.matches("other versions").count(), 1);
    assert!(!is_cut_short());
    build(&folder, 1, true);
    assert!(is_cut_short());
}

#[test]
fn endless_variation_is_undecided() {
    let scenario = |script: &str| {
        format!(
            "duration = '50ms'\nfaults.only = []\nnodes.a = {{ command = ['sh', '-c', '{script}'], fail_on = 'BUG' }}"
        )
    };
    let luck = "luck=$(od -An -N8 -tx8 /dev/urandom)";
    let folder = Folder::with(scenario(&format!("{luck}; echo BUG $luck.; sleep 99")));
    let found = folder.run("squall fuzz s.toml --base 1 --seeds 1 --no-shrink");
    let (_, rest) = found.shows(1, "BUG ").text.split_once("BUG ").expect("it has just been seen");
    // Only the stored run has its own random number, and comes to rest.
    let endless = "for _ in $(seq 30); do sleep 0.001; done; while :; do :; done";
    folder.write("s.toml", scenario(&format!("{luck}; [ $luck = {} ] && exec sleep 99; {endless}", &rest[..16])));
    // A run that comes to rest has fewer events.
    let ended = folder.run("SQUALL_TEST_CLOCK_FROM_EVENT=20 \"$0\" fuzz s.toml --base 1 --seeds 1 --seed-time 1ms");
    ended.shows(5, "it passes, but its variation ").shows(5, "UNDECIDED");
}
