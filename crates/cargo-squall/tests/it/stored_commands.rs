//! A stored case runs with the command that has found it, or is stale.

use crate::folder::Folder;

const TEST: &str = "squall test --base 1 --jobs 1 --no-shrink";
const CASE: &str = "sim-seeds/*/*.json";

/// A runner that prints TAP. Its second test fails after a stall of 5 ms, and then prints what it was given.
const TESTS: &str = r##"echo "ok 1 - works"
a=$(date +%s%N); b=$(date +%s%N)
[ $((b - a)) -lt 5000000 ] && echo "ok 2 - is_quick" && exit
[ -f .env ] && . ./.env
echo "not ok 2 - is_quick"; echo "# with $* $API_TOKEN $DB_PASSWORD $GH_PAT $(cat "$HOME/settings") in $HOME/bin"; exit 1
"##;

/// A server that fails long after the first run of a suite.
const SERVER: &str = "duration = '40s'
faults.only = []
nodes.a = { command = ['sh', '-c', 'sleep 30; echo BUG; sleep 99'], fail_on = 'BUG' }";

fn with_flaky_test() -> Folder {
    let folder = Folder::with("");
    folder.write("tests.sh", TESTS);
    folder.write("sound.sh", "echo 'ok 1 - sound'");
    folder
}

fn with_stored_case() -> Folder {
    let folder = with_flaky_test();
    folder.run(&format!("{TEST} --seeds 20 -- sh tests.sh")).shows(1, "replay: squall replay sim-seeds/tests/");
    folder
}

/// Makes the stored case one of a release that has recorded no command.
fn forget_command(folder: &Folder) {
    folder.run(&format!(r#"sed -i '/^  "command": {{/,/^  }},/d' {CASE}"#)).shows(0, "");
}

#[test]
fn case_runs_with_its_own_command_whatever_the_line_has() {
    let folder = with_stored_case();
    for line in [
        format!("squall replay {CASE}"),
        "squall corpus check".to_owned(),
        "squall corpus check --command 'sh sound.sh'".to_owned(),
        format!("{TEST} --seeds 1 -- sh sound.sh"),
    ] {
        let ended = folder.run(&line);
        folder.run(ended.shows(1, "test `is_quick` failed").after("replay:")).shows(1, "test `is_quick` failed");
    }
    folder.run("squall corpus prune").shows(0, "0 removed, 1 kept");

    folder.write("tests.sh", "echo 'ok 1 - works'; echo 'ok 2 - is_quick'");
    folder.run(&format!("squall replay {CASE} --save {CASE}")).shows(0, "this case now passes");
    folder.run(&format!("{TEST} --seeds 1 -- sh sound.sh")).shows(0, "1 stored case");
}

#[test]
fn case_runs_in_its_own_directory() {
    let folder = with_flaky_test();
    folder
        .run(&format!("touch Cargo.lock; mkdir web; mv tests.sh web; cd web; {TEST} --seeds 20 -- sh tests.sh"))
        .shows(1, "");
    folder.run("squall corpus check").shows(1, "test `is_quick` failed");
}

#[test]
fn case_that_cannot_run_is_stale_in_each_command_and_is_not_pruned() {
    for (edit, reason) in
        [("sed -i s/is_quick/is_fast/ tests.sh", "does not run its test"), ("rm tests.sh", "the command runs no test")]
    {
        let folder = with_stored_case();
        folder.run(edit).shows(0, "");
        let campaign = format!("{TEST} --seeds 1 -- sh sound.sh");
        for line in ["replay", "shrink"].map(|it| format!("squall {it} {CASE}")).into_iter().chain([campaign]) {
            folder.run(&line).shows(6, reason);
        }
        for verb in ["check", "migrate", "prune"] {
            folder.run(&format!("squall corpus {verb}")).shows(6, reason);
        }
        folder.run(&format!("squall replay {CASE} --bisect")).shows(125, "");
        folder.run(&format!("ls {CASE}")).shows(0, ".json");
    }
}

#[test]
fn renamed_test_is_noticed_even_if_the_runner_names_only_failures() {
    let folder = with_flaky_test();
    folder
        .write("tests.sh", TESTS.replace("echo \"ok", ": \"ok").replace("date +%s%N); b", "date +%s%N); echo runs; b"));
    folder.run(&format!("{TEST} --seeds 20 -- sh tests.sh")).shows(1, "test `is_quick` failed");
    folder
        .run("sed -i s/is_quick/is_brisk/ tests.sh; squall corpus check")
        .shows(6, "another test fails in place of its own");
}

#[test]
fn failure_with_a_name_that_no_passing_run_has_passes_after_its_fix() {
    let folder = with_flaky_test();
    folder.write("tests.sh", TESTS.replace("echo \"ok 2 - is_quick\" && ", "").replace("is_quick", "tear_down"));
    folder.run(&format!("{TEST} --seeds 20 -- sh tests.sh")).shows(1, "test `tear_down` failed");
    folder.write("tests.sh", "echo 'ok 1 - works'");
    folder.run("squall corpus check").shows(0, "this case now passes");
}

#[test]
fn older_case_takes_the_command_of_the_line_until_it_is_migrated() {
    let folder = with_stored_case();
    forget_command(&folder);
    folder.run("squall corpus check").shows(6, "pass that with --command");
    folder.run("squall corpus prune --command 'sh sound.sh'").shows(6, "0 removed");
    folder
        .run("squall corpus check --command 'sh tests.sh'")
        .shows(1, "replay: squall replay --command 'sh tests.sh' ");
    folder.run("squall corpus migrate --command 'sh tests.sh'").shows(0, "it still fails");
    folder.run("squall corpus check").shows(1, "test `is_quick` failed");
}

#[test]
fn case_of_a_suite_needs_no_option() {
    let folder = Folder::with(SERVER);
    folder.write("suite.sh", "echo 'ok 1 - sound'");
    let fuzz = "squall fuzz s.toml --base 1 --seeds 1 --jobs 1 --no-shrink";
    let found = folder.run(&format!("{fuzz} --suite 'sh suite.sh --password MadeUpWord'"));
    found.shows(1, "--suite 'sh suite.sh --password [secret:PASSWORD]'");
    folder.run("grep -r MadeUp sim-seeds").shows(1, "");
    let replay = found.after("replay:");
    folder.run(replay).shows(6, "set the variable PASSWORD");
    folder.run("squall corpus prune s.toml").shows(6, "0 removed");
    for line in [replay, "squall corpus check s.toml", fuzz] {
        folder.run(&format!("export PASSWORD=MadeUpWord; {line}")).shows(1, found.after("sim: FAILED"));
    }

    folder.run(&format!("rm {CASE}; {fuzz} --suite 'sh suite.sh'")).shows(1, "");
    forget_command(&folder);
    folder.run("squall corpus prune s.toml").shows(6, "0 removed");
}

#[test]
fn nothing_private_is_stored_or_printed() {
    let folder = with_flaky_test();
    folder.write(".env", "DB_PASSWORD='MadeUp1'");
    folder.run("mkdir -p out home/ann; echo set > home/ann/settings");
    let shell = "export HOME=\"$PWD/home/ann\" GH_PAT=MadeUp2";
    let command = "-- API_TOKEN=MadeUp3 sh tests.sh --password MadeUp4 $GH_PAT";
    let files = "--json out/r.json --junit out/r.xml --markdown out/r.md --html out/html";
    let found = folder.run(&format!("{shell}; {TEST} --seeds 20 {files} {command}"));
    found.shows(1, "with --password *** *** *** *** *** set");
    assert!(!found.text.contains("MadeUp"), "{}", found.text);
    folder.run("grep -r MadeUp out sim-seeds").shows(1, "");
    folder.run("grep -r home/ann sim-seeds").shows(1, "");

    let replay = found.after("replay:");
    folder.run(&format!("{shell}; {replay}")).shows(6, "set the variable API_TOKEN");
    folder.run(&format!("{shell}; {TEST} --seeds 1 {command}")).shows(1, "a stored case, ");
    for line in [replay, found.after("repeat").trim_start_matches("env ").split_once(' ').unwrap().1] {
        let ended = folder.run(&format!("{shell} API_TOKEN=MadeUp5 PASSWORD=MadeUp6; {line}"));
        assert!(!ended.shows(1, "test `is_quick` failed").text.contains("MadeUp"), "{}", ended.text);
    }
}
