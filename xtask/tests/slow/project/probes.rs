//! `--instrument` and `--coverage`.

use serde_json::Value;

use super::place::{Project, counter, package};
use crate::schema::Schema;
use crate::tutorial::cargo::PROFILE;
use crate::tutorial::root;
use tests::program::Block;

const THREADS: &str = include_str!("threads.rs");

fn project(name: &str) -> Project {
    let hosted = root().join("crates/async");
    let manifest = format!("squall-async.path = \"{}\"\nparking_lot = \"0.12\"\n{PROFILE}", hosted.display());
    let (manifest, counter) = (package(name, &manifest), counter("counter"));
    let files =
        [("Cargo.toml", &*manifest), ("src/lib.rs", ""), ("tests/threads.rs", THREADS), ("tests/counter.rs", &counter)];
    Project::new(name, &files)
}

/// Returns the number of the line with this text.
fn line(text: &str) -> usize {
    THREADS.lines().position(|line| line.contains(text)).expect("the test has this line") + 1
}

#[test]
fn races_between_calls_are_found_shrunk_and_replayed() {
    let project = project("probes");
    for name in ["two_atomics", "two_locks", "lost_update"] {
        let found =
            project.run(&format!("cargo squall fuzz --instrument {name} --seeds 200 --base 1 --shrink-time 5m"));
        assert_eq!(found.exit, Some(1), "{found:?}");
        let switches = found.stderr.lines().find_map(|line| line.strip_prefix("  threads: ")).unwrap_or_default();
        assert!(switches.ends_with(", 1 switch") || switches.ends_with(", 2 switches"), "{found:?}");
        assert!(found.stderr.contains(" at tests/threads.rs:"), "{found:?}");

        let block = Block::within(&found.stderr);
        assert!(block.replay.starts_with("cargo squall --instrument replay sim-seeds/"), "{block:?}");
        for command in [block.replay.clone(), block.replay.replace(" --instrument", "")] {
            let replayed = project.run(&command);
            assert_eq!((replayed.exit, Block::within(&replayed.stderr).replay), (Some(1), block.replay.clone()));
        }
    }
    // `cargo test` names the cases that it cannot run, and `prune` makes their build.
    let plain = project.must_run("cargo test --test threads && cargo squall corpus prune && ls sim-seeds/*/*.json");
    assert_eq!(plain.stderr.matches("`cargo test` builds no probes").count(), 3, "{plain:?}");
    assert_eq!(plain.stdout.lines().filter(|line| line.ends_with(".json")).count(), 3, "{plain:?}");

    project.must_run("cargo squall fuzz --instrument 'right/*' spins --seeds 30 --base 1");
    project.must_run("cargo squall twin --instrument 'right/*' spins --seeds 10 --base 1");
    let deadlock = project.run("cargo squall fuzz --instrument transfers --seeds 200 --base 1");
    let place = format!(", in threads::transfer at tests/threads.rs:{}:", line("the second lock"));
    assert!(deadlock.stderr.contains("sim::deadlock") && deadlock.stderr.matches(&place).count() == 2, "{deadlock:?}");
    let endless =
        project.run("cargo squall fuzz --instrument endless --seeds 1 --base 1 --no-shrink --without crash,stop");
    assert!(endless.stderr.contains("a billion basic blocks without a system call"), "{endless:?}");
}

#[test]
fn coverage_has_the_lines_of_crashed_nodes_and_of_state_machines_and_shards_merge_it() {
    let project = project("coverage");
    let fuzz = "cargo squall fuzz recovers counter --seeds 20 --base 1";
    let whole = project.must_run(&format!("{fuzz} --coverage whole.info --json whole.json --verbose"));
    assert!(
        whole.stdout.contains(&format!("tests/threads.rs:{}  threads::never_called\n", line("fn never_called"))),
        "{whole:?}"
    );
    assert!(!whole.stdout.contains("threads::recovers\n"), "{whole:?}");
    let lcov = project.0.read("whole.info");
    let files: Vec<&str> = lcov.lines().filter_map(|line| line.strip_prefix("SF:")).collect();
    assert_eq!(files, ["tests/counter.rs", "tests/threads.rs"]);
    let (of_counter, of_threads) = lcov.split_once("end_of_record").expect("there are two files");
    assert!(of_counter.lines().any(|line| line.starts_with("FNDA:1,") && line.ends_with("::boot")), "{of_counter}");
    for (text, count) in [("only after a crash", 1), ("// no seed", 0)] {
        assert!(of_threads.contains(&format!("\nDA:{},{count}\n", line(text))), "{text}: {of_threads}");
    }

    let report = |file: &str| serde_json::from_str::<Value>(&project.0.read(file)).expect("a report is JSON");
    Schema::named("report").accept(&report("whole.json"));
    project.must_run(&format!("{fuzz} --instrument --json probed.json"));
    assert_eq!(report("probed.json")["scenarios"][1]["digest"], report("whole.json")["scenarios"][1]["digest"]);

    for shard in 1..=2 {
        project.must_run(&format!("{fuzz} --shard {shard}/2 --json {shard}.json --coverage {shard}.info"));
    }
    project.must_run("cargo squall merge 1.json 2.json --coverage merged.info");
    assert_eq!(project.0.read("merged.info"), lcov);
    let refused = project.run("cargo squall merge probed.json --coverage merged.info");
    assert!(refused.stderr.ends_with("probed.json: expected the report of a shard with --coverage\n"), "{refused:?}");
}
