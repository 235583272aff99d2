//! `cargo squall` in made-up projects, as their users run it.

mod ci;
mod hidden;
mod place;
mod probes;

use std::path::Path;
use std::process::Command;

use serde_json::Value;

use self::place::{Project, counter, flawed_counter, package, run};
use crate::schema::Schema;
use crate::tutorial::cargo::PROFILE;
use tests::program::{Block, Ended};

#[test]
fn new_project_finds_and_replays_a_bug() {
    let project = Project::with_test("newcomer", &flawed_counter("counter"));
    let failed = project.run("SIM_BASE=1 cargo test");
    let found = Block::within(&failed.stdout);
    let case = found.replay.strip_prefix("cargo squall replay ").expect("the hint names the installed program");

    let replayed = project.run(&found.replay);
    assert_eq!((replayed.exit, Block::within(&replayed.stderr)), (Some(1), found.clone()), "{replayed:?}");
    let traced = project.run(&format!("cargo squall replay {case} --trace text"));
    assert!(traced.stdout.contains("fact Counted(1)") && traced.exit == Some(1), "{traced:?}");
    let viewed = format!("SIM_VIEW=run.html SIM_CASE={case} cargo test");
    assert!(project.run(&viewed).exit == Some(101) && project.0.read("run.html").contains("Counted(1)"));
    // The reader of a pipe may leave early.
    let first = project.run(&format!("cargo squall replay {case} --trace text | head -n 1"));
    assert_eq!((first.stdout.lines().count(), Block::within(&first.stderr)), (1, found.clone()));

    // Relative paths start in the directory of the user. Printed ones start in the workspace, and work anywhere.
    let shrunk = project.run_in("src", &[], &format!("cargo squall shrink ../{case} --time 1s --save smaller.json"));
    assert_eq!(shrunk.exit, Some(1), "{shrunk:?}");
    let smaller = Block::within(&shrunk.stderr).replay;
    assert_eq!(smaller, "cargo squall replay src/smaller.json");
    assert_eq!(project.run_in("src", &[], &smaller).exit, Some(1));

    let seed = found.seed();
    let explained = project.must_run(&format!("cargo squall explain --scenario counter --seed {seed}"));
    assert!(explained.stdout.starts_with(&format!("counter  seed {seed}\n  nodes:    n1")), "{explained:?}");
    let twins = project.must_run("cargo squall twin --seeds 3");
    assert!(
        twins.stdout.starts_with("counter: 3 seeds, ") && twins.stdout.ends_with(": identical in both processes\n")
    );
    assert!(project.must_run("cargo squall list").stdout.starts_with("counter\n  topology:   1 to 3 nodes"));
    assert!(
        project.must_run("cargo squall corpus list").stdout.starts_with(&format!("{case}: counter::never_twice  "))
    );
    assert_eq!(project.run("cargo squall corpus check").exit, Some(1));

    project.0.write("tests/counter.rs", &counter("counter"));
    let passed = project.must_run("cargo squall fuzz --seeds 100 --base 1");
    assert!(passed.stdout.starts_with("PASS counter: `never_twice` held\n  tested   100 random runs "), "{passed:?}");
    let repeat = |ended: &Ended| Some(ended.stdout.split_once("\n  repeat   ")?.1.to_owned());
    assert_eq!(repeat(&project.must_run(&repeat(&passed).expect("the verdict has a command"))), repeat(&passed));
}

#[test]
fn workspace_with_two_tests_prints_hints_that_work() {
    let members = "[workspace]\nresolver = \"3\"\nmembers = [\"plain\", \"one\", \"two\"]\n";
    let plain = "[package]\nname = \"workspace-plain\"\nversion = \"0.1.0\"\nedition = \"2024\"\n";
    // The configuration of cargo has variables for tests.
    let checks_variable = "assert_eq!(std::env::var(\"COUNTER\").as_deref(), Ok(\"set\"));\n    squall::scenario::";
    let project = Project::new(
        "workspace",
        &[
            (".cargo/config.toml", "[env]\nCOUNTER = \"set\"\n"),
            ("Cargo.toml", &format!("{members}{PROFILE}")),
            ("plain/Cargo.toml", plain),
            ("plain/src/lib.rs", ""),
            ("one/Cargo.toml", &package("workspace-one", "")),
            ("one/src/lib.rs", ""),
            ("one/tests/one.rs", &flawed_counter("one")),
            ("two/Cargo.toml", &package("workspace-two", "")),
            ("two/src/lib.rs", ""),
            ("two/tests/two.rs", &counter("two").replace("squall::scenario::", checks_variable)),
        ],
    );
    let mut runners = vec!["cargo test --no-fail-fast"];
    match Command::new("cargo-nextest").arg("--version").output() {
        Ok(_) => runners.push("cargo nextest run --no-fail-fast"),
        Err(_) => println!("cargo-nextest is not installed, so only `cargo test` runs"),
    }
    for runner in runners {
        for directory in [".", "one"] {
            for (replay, exit) in [("cargo squall replay", 1), ("", 101)] {
                let ended = project.run_in(directory, &[("SIM_REPLAY", replay), ("SIM_BASE", "1")], runner);
                let text = format!("{}{}", ended.stdout, ended.stderr);
                let hint = hint(&text);
                let expected =
                    if replay.is_empty() { "SIM_CASE=sim-seeds/one/" } else { "cargo squall replay sim-seeds/one/" };
                assert!(hint.starts_with(expected), "{runner}: {hint}");
                let pasted = project.run_in(directory, &[("SIM_REPLAY", replay)], &hint);
                let text = format!("{}{}", pasted.stdout, pasted.stderr);
                assert_eq!((pasted.exit, self::hint(&text)), (Some(exit), hint), "{pasted:?}");
            }
        }
    }

    let both = project.run("cargo squall fuzz --seeds 20 --base 1 --json both.json");
    assert_eq!(both.exit, Some(1), "{both:?}");
    let report: Value = serde_json::from_str(&project.0.read("both.json")).expect("the report is JSON");
    assert_eq!((&report["exit"], &report["scenarios"][0]["name"]), (&1.into(), &"two".into()), "{report}");
    assert_eq!(report["stored_cases"][0]["failure"]["signature"], "one::never_twice");
    project.must_run("cargo squall --package workspace-two fuzz --seeds 20");
    let green = project.must_run("cargo squall fuzz one two --ignore-property one::never_twice --seeds 20").stdout;
    let counts =
        ["PASS ", "\nPASS 2 scenarios: ", "\n  tested   40 random runs "].map(|part| green.matches(part).count());
    assert_eq!(counts, [1, 1, 1], "one summary for all tests: {green}");
    let unwritten = project.run("cargo squall fuzz two --seeds 20 --html both.json/page.html");
    assert!(unwritten.exit == Some(64) && unwritten.stdout.contains("tested   20 random runs"), "{unwritten:?}");
    assert_refused(&project.run("cargo squall fuzz one three"), "no scenario matches `three`; the tests have one, two");
    let listed = project.must_run("cargo squall list --json").stdout;
    let listed: Value = serde_json::from_str(&listed).expect("one list for all tests");
    assert_eq!((&listed[0]["name"], &listed[1]["name"]), (&"one".into(), &"two".into()));
}

#[test]
fn bundle_of_two_tests_runs_without_cargo() {
    let project = Project::with_test("bundle", &flawed_counter("flawed"));
    project.0.write("tests/sound.rs", &counter("sound"));
    project.must_run("SECRET=hunter2 cargo squall campaign scripts --seeds 60 --shards 2");
    assert!(!project.0.read("sim-campaign/bin/squall-tests.json").contains("hunter2"));
    let merged =
        project.run("PATH=/usr/bin:/bin; sim-campaign/shard 7 1 && sim-campaign/shard 7 2 && sim-campaign/merge 7");
    assert_eq!(merged.exit, Some(1), "{merged:?}");
    assert_eq!(project.run(&Block::within(&merged.stderr).replay).exit, Some(1));

    project.run("cargo squall fuzz --seeds 60 --night 7 --keep-going --json whole.json");
    let [merged, whole] = ["sim-campaign/nights/7/report.json", "whole.json"].map(|file| {
        let report: Value = serde_json::from_str(&project.0.read(file)).expect("the report is JSON");
        Schema::named("report").accept(&report);
        [0, 1].map(|index| report["scenarios"][index]["digest"].as_str().expect("a digest").to_owned())
    });
    assert_eq!(merged, whole);
}

#[test]
fn only_failures_that_the_merge_base_lacks_count() {
    let manifest = package("merge-base", PROFILE);
    let project = Project::new(
        "merge-base",
        &[
            ("Cargo.toml", &manifest),
            ("src/lib.rs", ""),
            ("tests/all/main.rs", "mod fixed;\nmod new;\nmod old;\n"),
            ("tests/all/old.rs", &flawed_counter("old")),
        ],
    );
    let write = |fixed: &str, new: &str| {
        project.0.write("tests/all/fixed.rs", fixed);
        project.0.write("tests/all/new.rs", new);
    };
    write(&flawed_counter("fixed"), &counter("new"));
    project.init();
    assert_eq!(project.run("cargo squall fuzz --seeds 50 --base 1 --keep-going").exit, Some(1));
    // The merge base shares no compiled dependencies, and optimising them would take minutes.
    project.0.write("Cargo.toml", &package("merge-base", ""));
    project.commit("Fail in two ways");
    project.0.write("Cargo.toml", &manifest);

    project.must_run("git switch --quiet --create change");
    write(&counter("fixed"), &flawed_counter("new"));
    project.commit("Fix one failure, and add another");
    let compare = "cargo squall fuzz --seeds 50 --base 1 --against main --markdown summary.md --junit junit.xml --json report.json";
    let failed = project.run(compare);
    let judged = |line: &str| failed.stderr.lines().filter(|printed| printed.starts_with(line)).count();
    assert_eq!(failed.exit, Some(1), "{failed:?}");
    assert_eq!(judged("sim: new here: sim-seeds/new/never_twice-"), 1, "{failed:?}");
    assert_eq!(judged("sim: fixed here: sim-seeds/fixed/never_twice-"), 1, "{failed:?}");
    assert!(judged("sim: already on the merge base: sim-seeds/old/never_twice-") > 0, "{failed:?}");
    assert!(project.0.read("summary.md").contains("\nFixed: `sim-seeds/fixed/never_twice-"));
    assert!(project.0.read("junit.xml").contains("tests=\"3\" failures=\"1\""));
    let report: Value = serde_json::from_str(&project.0.read("report.json")).expect("the report is JSON");
    assert!(report["stored_cases"].to_string().contains("\"fixed\":true"), "{report}");
    Schema::named("report").accept(&report);

    // A relative path starts in the directory of the user, for the merge base too.
    let moved = project.run_in("src", &[], "cargo squall fuzz old --seeds 50 --base 1 --against main --out found");
    assert_eq!(moved.exit, Some(0), "{moved:?}");
    assert!(moved.stderr.contains("sim: already on the merge base: src/found/old/never_twice-"), "{moved:?}");
    let replay = Block::within(&moved.stderr).replay;
    assert_eq!(project.run_in("src", &[], &replay).exit, Some(1), "{replay}");

    write(&counter("fixed"), &counter("new"));
    let excused = project.must_run(compare);
    assert!(excused.stderr.contains("sim: already on the merge base: "), "{excused:?}");
    assert!(!excused.stderr.contains("sim: new here"), "{excused:?}");
    assert_eq!(project.must_run("git worktree list").stdout.lines().count(), 1, "the clone has no other worktree");

    assert_refused(&project.run("cargo squall fuzz --against main --sed 5"), "unexpected argument '--sed' found");
    let wrong = project.run("cargo squall fuzz --against nowhere");
    assert_refused(&wrong, "--against nowhere: found no merge base");
}

#[test]
fn bisection_finds_the_commit_with_the_bug() {
    let project = Project::with_test("bisection", &counter("counter"));
    project.init();
    let manifest = package("bisection", PROFILE);
    let before = manifest.replace("squall = ", "# squall = ");
    let (safe, flawed) = (counter("counter"), flawed_counter("counter"));
    let commits = [
        ("Before the tool", &before, "", ""),
        ("Test the counter", &manifest, &safe, ""),
        ("Break the build", &manifest, &safe, "fn"),
        ("Repair the build", &manifest, &safe, ""),
        ("Plant the bug", &manifest, &flawed, ""),
        ("Change something else", &manifest, &flawed, "// A comment."),
    ];
    for (message, manifest, test, library) in commits {
        project.0.write("Cargo.toml", manifest);
        project.0.write("tests/counter.rs", test);
        project.0.write("src/lib.rs", library);
        project.commit(message);
    }
    let failed = project.run("cargo squall fuzz --seeds 50 --base 1 --out target");
    let case = Block::within(&failed.stderr).replay.replace("cargo squall replay ", "");
    project.must_run(&format!("cp {case} target/case.json"));
    for untestable in ["main~3", "main~5"] {
        project.must_run(&format!("git checkout --quiet {untestable}"));
        let judged = project.run("cargo squall replay --bisect target/case.json");
        assert_eq!(judged.exit, Some(125), "{untestable}: {judged:?}");
    }
    project.must_run("git bisect start main main~5");
    let found = project.must_run("git bisect run cargo squall replay --bisect target/case.json");
    assert!(found.stdout.contains(" is the first bad commit") && found.stdout.contains("Plant the bug"), "{found:?}");
    let absent = project.run("cargo squall replay --bisect target/absent.json");
    assert_eq!(absent.exit, Some(128), "git must stop");
}

#[test]
fn refusals_say_what_to_do() {
    let nowhere = run(Path::new("/"), &[], "cargo squall fuzz");
    assert_refused(&nowhere, "found no project here");

    let project = Project::with_test("refusals", "#[test]\nfn nothing() {}\n");
    assert_refused(&project.run("cargo squall fuzz"), "no test here calls `check()`");
    assert_refused(&project.run("cargo squall fuz"), "a similar subcommand exists");
    assert_refused(
        &project.run("cargo squall -p refusal fuzz"),
        "--package: expected one of refusals; received `refusal`",
    );
    project.0.write("tests/counter.rs", "fn");
    assert_refused(&project.run("cargo squall fuzz"), "the tests do not build: see the errors above");
    project.0.write("tests/counter.rs", &counter("counter"));
    project.0.write("tests/second.rs", &counter("counter").replace("counts_no", "repeats_no"));
    assert_refused(
        &project.run("cargo squall fuzz"),
        "scenario `counter` is in two tests, `counts_no_number_twice` and `repeats_no_number_twice`: rename it in one of them",
    );
    project.0.write("tests/second.rs", "");
    assert_refused(&project.run("cargo squall fuzz clock"), "no scenario matches `clock`; the tests have counter");
    assert_refused(&project.run("cargo squall replay absent.json"), "absent.json: No such file");
    project.0.write("Cargo.toml", &package("refusals", "").replace("squall = ", "# squall = "));
    assert_refused(&project.run("cargo squall fuzz"), "no package here depends on `squall`");
}

/// Checks for one line of this program, which contains the text.
fn assert_refused(ended: &Ended, text: &str) {
    let lines: Vec<&str> = ended.stderr.lines().filter(|line| line.starts_with("sim: ")).collect();
    assert_eq!((ended.exit, lines.len()), (Some(64), 1), "{ended:?}");
    assert!(lines[0].contains(text), "expected `{text}`: {ended:?}");
}

/// Returns the last replay command in the output of a test runner, which may indent it.
fn hint(text: &str) -> String {
    let hint = text.lines().filter_map(|line| line.trim().strip_prefix("replay: ")).next_back();
    hint.unwrap_or_else(|| panic!("no hint in {text}")).to_owned()
}
