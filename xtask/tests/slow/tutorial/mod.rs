//! The tutorials and the guides for Rust, followed in empty directories, and the behavior of the test of the lock service.

pub mod cargo;
pub mod folder;
pub mod sample;

use std::fs;
use std::path::Path;
pub use tests::program::root;

use manual::followed::{
    ACTOR_GUIDES, ASYNC_SERVICE, DATABASE, ELECTION, LOCK_SERVICE, PROGRAM_GUIDES, QUICK_START, REPLICATED_LOG,
    RUST_TUTORIALS, STORAGE_ENGINE,
};
use manual::{Step, steps};
use serde_json::Value;

use self::folder::Folder;
use tests::program::Block;

#[test]
fn each_document_recommends_the_same_profile() {
    for document in RUST_TUTORIALS {
        assert!(read(&root().join(document)).contains(cargo::PROFILE), "{document} lacks:\n{}", cargo::PROFILE);
    }
}

#[test]
fn commands_of_the_quick_start_print_the_documented_output() {
    let folder = Folder::empty("tickets");
    let steps = steps(QUICK_START);
    assert_eq!(steps.iter().filter(|step| step.fails()).count(), 1, "one bug");
    steps.iter().for_each(|step| folder.follow(step));
}

#[test]
fn commands_of_the_election_print_the_documented_output() {
    let folder = Folder::empty("election");
    let steps = steps(ELECTION);
    assert_eq!(steps.iter().filter(|step| step.fails()).count(), 1, "one bug");
    let (flawed, fix) = steps.split_at(steps.iter().position(Step::fails).expect("a command fails") + 1);
    flawed.iter().for_each(|step| folder.follow(step));
    assert!(read(&folder.path.join("tests/election.rs")).lines().count() <= 60, "the test that finds the bug is short");
    fix.iter().for_each(|step| folder.follow(step));

    let readme = read(&root().join("README.md"));
    let test =
        readme.split("```rust\n").nth(1).and_then(|rest| rest.split("```").next()).expect("the README has a test");
    folder.write("tests/gossip.rs", test);
    let passed = folder.run("cargo test --test gossip");
    assert!(passed.stdout.contains("test result: ok. 1 passed"), "{passed:?}");
    let needed = test.lines().find(|line| line.contains("without this line")).expect("a comment marks it");
    folder.edit("tests/gossip.rs", needed, "");
    assert!(folder.paste("cargo test --test gossip").heading.starts_with("sim: FAILED gossip  gossip::agree  "));
}

#[test]
fn commands_of_the_tutorial_print_the_documented_output() {
    let folder = Folder::empty("lock-service");
    let steps = steps(LOCK_SERVICE);
    assert_eq!(
        steps.iter().filter(|step| step.fails()).count(),
        4,
        "two bugs; one of them is also replayed and shrunk"
    );
    steps.iter().for_each(|step| folder.follow(step));
    assert!(folder.tree_has("simulation", "squall-sim") && !folder.tree_has("lock", "squall-sim"));
}

#[test]
fn commands_of_the_log_tutorial_print_the_documented_output() {
    let folder = Folder::empty("replicated-log");
    let steps = steps(REPLICATED_LOG);
    assert_eq!(steps.iter().filter(|step| step.fails()).count(), 1, "one bug");
    steps.iter().for_each(|step| folder.follow(step));
}

#[test]
fn commands_of_the_async_tutorial_print_the_documented_output() {
    let folder = Folder::empty("votes");
    let steps = steps(ASYNC_SERVICE);
    assert_eq!(steps.iter().filter(|step| step.fails()).count(), 1, "one bug");
    let (flawed, fix) = steps.split_at(steps.iter().position(Step::fails).expect("a command fails") + 1);
    flawed.iter().for_each(|step| folder.follow(step));

    // The release stored this case for the same bug.
    folder.write("released/votes/votes.json", &read(&root().join("tests/released/cases/votes.json")));
    for line in ["cargo squall replay released/votes/votes.json", "SIM_DIR=\"$PWD/released\" cargo squall corpus check"]
    {
        let ended = folder.run(line);
        assert_eq!(ended.exit, Some(1), "{ended:?}");
        let Block { heading, replay } = Block::within(&ended.stderr);
        assert!(heading.starts_with("sim: FAILED votes  votes::linearizability  "), "{heading}");
        assert!(replay.contains("votes/votes.json"), "{replay}");
        assert!(!ended.stdout.contains("STALE") && !ended.stderr.contains("STALE"), "{ended:?}");
    }

    // The filter forbids what the default profile of Docker forbids.
    let confined = "cc \"$SQUALL/crates/cargo-squall/tests/it/guests/confined.c\" -o confined && \
                    SIM_DIR=confined-seeds SIM_BASE=1 ./confined \"$(command -v cargo)\" test";
    assert!(folder.paste(confined).heading.starts_with("sim: FAILED votes  votes::linearizability  "));
    fix.iter().for_each(|step| folder.follow(step));
    let repaired = folder.run(confined);
    assert_eq!(repaired.exit, Some(0), "{repaired:?}");
}

#[test]
fn commands_of_the_database_tutorial_print_the_documented_output() {
    let folder = Folder::empty("seats");
    let steps = steps(DATABASE);
    assert_eq!(steps.iter().filter(|step| step.fails()).count(), 1, "one bug");
    steps.iter().for_each(|step| folder.follow(step));
    assert!(read(&folder.path.join("tests/seats.rs")).lines().count() <= 40, "the test is short");
}

#[test]
fn commands_of_the_crash_tutorial_print_the_documented_output() {
    let folder = Folder::empty("orders");
    let steps = steps(STORAGE_ENGINE);
    assert_eq!(steps.iter().filter(|step| step.fails()).count(), 1, "one bug");
    steps.iter().for_each(|step| folder.follow(step));
}

#[test]
fn commands_of_the_actor_guides_print_the_documented_output() {
    follow_guides("election", ELECTION, &ACTOR_GUIDES);
}

#[test]
fn commands_of_the_program_guides_print_the_documented_output() {
    follow_guides("tickets", QUICK_START, &PROGRAM_GUIDES);
}

/// Follows guides for Rust, one after the other, in the project that a tutorial creates before its first test.
fn follow_guides(name: &str, tutorial: &str, guides: &[&str]) {
    let folder = Folder::empty(name);
    steps(tutorial).iter().take_while(|step| !step.fails()).for_each(|step| folder.follow(step));
    for guide in guides {
        steps(guide).iter().for_each(|step| folder.follow(step));
    }
}

#[test]
fn printed_command_replays_a_failure() {
    let lock = Folder::flawed();
    let failed = lock.cargo_test(&[("SIM_VERBOSE", "1")]);
    assert_eq!(failed.exit, Some(101), "{failed:?}");
    assert!(failed.stdout.contains("\n  found:  seed "), "expected the base and the position: {}", failed.stdout);
    let block = Block::within(&failed.stdout);
    assert!(block.heading.starts_with("sim: FAILED lock  lock::one_holder  seed 0x"), "{}", block.heading);
    let case = block.replay.strip_prefix("SIM_CASE=sim-seeds/lock/one_holder-");
    let command = case.and_then(|case| case.split_once(' ')).map(|(_, command)| command);
    assert_eq!(
        command,
        Some("cargo test -p simulation --test lock at_most_one_holder -- --exact --include-ignored"),
        "{}",
        block.replay
    );

    let kept: Value = serde_json::from_str(&read(&lock.path.join(file(&block)))).expect("a case is JSON");
    assert_eq!(kept["found"]["by"], "test at_most_one_holder");
    let (from, to) = (&kept["shrunk"]["from"]["faults"], &kept["shrunk"]["to"]["faults"]);
    assert!(to.as_u64() < from.as_u64() && failed.stdout.contains("\n  shrunk: "), "{kept}: {}", failed.stdout);

    // The heading contains signature, seed, time, event and digest.
    assert_eq!(lock.paste(&block.replay), block);
    assert_eq!(Block::within(&lock.cargo_test(&[]).stdout), block, "the stored case runs first");
    let again = lock.cargo_test(&[("SIM_VERBOSE", "1")]);
    assert!(again.stdout.contains(" by test at_most_one_holder"), "{}", again.stdout);
    let by_seed = lock.cargo_test(&[("SIM_SEED", block.seed())]);
    assert_eq!(Block::within(&by_seed.stdout), block);
}

#[test]
fn in_ci_a_failure_does_not_change_the_corpus_and_can_be_replayed() {
    let lock = Folder::flawed();
    let failed = lock.cargo_test(&[("CI", "true")]);
    let block = Block::within(&failed.stdout);
    assert!(block.replay.starts_with("SIM_CASE=target/sim/cases/lock/one_holder-"), "{}", block.replay);
    assert!(!lock.path.join("sim-seeds").exists());
    assert_eq!(lock.paste(&block.replay), block);
}

#[test]
fn test_passes_after_the_fix_and_prints_its_counts() {
    let lock = Folder::repaired();
    let passed = lock.cargo_test(&[]);
    assert_eq!(passed.exit, Some(0), "{passed:?}");
    let verdict = "\nPASS lock: `granted` and `one_holder` held\n  tested   200 random runs with ";
    assert!(passed.stdout.contains(verdict), "expected the number of seeds: {}", passed.stdout);
    assert!(!lock.path.join("sim-seeds").exists(), "expected no stored case");

    let refused = lock.cargo_test(&[("SIM_SEED", "abc")]);
    assert_eq!(refused.exit, Some(101));
    let expected = "sim: SIM_SEED: expected 0x… or decimal, of 64 bits; received `abc`\n";
    assert!(refused.stdout.contains(expected), "{}", refused.stdout);

    let seed = lock.cargo_test(&[("SIM_SEED", "0x2a")]);
    assert_eq!(seed.exit, Some(0), "{seed:?}");
    assert!(seed.stdout.contains("lock: seed 0x000000000000002a passed, "), "{}", seed.stdout);
}

#[test]
fn test_skips_a_case_of_another_scenario() {
    let lock = Folder::flawed();
    let block = Block::within(&lock.cargo_test(&[]).stdout);
    let path = file(&block);
    lock.edit(path, "\"scenario\": \"lock\"", "\"scenario\": \"clock\"");
    let passed = lock.cargo_test(&[("SIM_CASE", path)]);
    assert_eq!(passed.exit, Some(0), "{passed:?}");
    assert!(
        passed.stdout.contains("lock: skipped, because SIM_CASE is a case of scenario `clock`"),
        "{}",
        passed.stdout
    );
}

#[test]
fn backtrace_of_a_panic_leads_to_its_caller() {
    let lock = Folder::repaired();
    let file = "lock/src/lib.rs";
    lock.edit(file, "impl Server {", "fn fail(ticket: Ticket) {\n    panic!(\"{ticket:?}\");\n}\n\nimpl Server {");
    lock.edit(file, "        self.holder = None;", "        fail(ticket);\n        self.holder = None;");
    let source = read(&lock.path.join(file));
    let caller = source.lines().position(|line| line == "        fail(ticket);").expect("it was just added") + 1;

    let quiet = lock.cargo_test(&[("SIM_SEED", "1")]).stdout;
    assert!(quiet.contains("  sim::panic  ") && !quiet.contains("backtrace of the panic"), "{quiet}");
    let failed = lock.cargo_test(&[("SIM_SEED", "1"), ("RUST_BACKTRACE", "1")]).stdout;
    assert_eq!(Block::within(&failed), Block::within(&quiet));
    let backtrace = failed.split("sim: backtrace of the panic\n").nth(1).expect("a backtrace");
    let calls: Vec<&str> = backtrace.lines().take_while(|line| !line.is_empty()).collect();
    assert!(calls[0].ends_with("fail"), "{backtrace}");
    assert!(calls[3].ends_with(&format!("{file}:{caller}:9")), "{backtrace}");
    assert!(calls.last().is_some_and(|line| line.contains("src/server.rs:")), "{backtrace}");
}

/// The stored case in the replay command of a block.
fn file(block: &Block) -> &str {
    let variable = block.replay.split(' ').next().expect("a command has a first word");
    variable.strip_prefix("SIM_CASE=").expect("a case replays it")
}

pub fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}
