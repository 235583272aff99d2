//! Runs that take hours of real time.

use crate::folder::Folder;

/// The client is idle, and the server never waits.
fn busy(script: &str) -> Folder {
    Folder::with(format!(
        "duration = '1h'\nfaults.only = []\nnodes.db.command = ['sh', '-c', 'echo begun; {script}']
        clients.script = ['sleep', '9999']"
    ))
}

#[test]
fn abandoned_seed_names_its_busy_node_and_leaves_no_process() {
    // The first loop never ends its step, and the second one runs in a child.
    for script in ["while :; do :; done", "while :; do echo > /dev/null; done & wait"] {
        // The first second has up to 32 events, and each short sleep one more. So the clock starts when only the server is at work.
        let folder = busy(&format!("sleep 1; for _ in $(seq 60); do sleep 0.001; done; {script}"));
        let ended = folder.run("SQUALL_TEST_CLOCK_FROM_EVENT=45 \"$0\" fuzz s.toml --base 1 --seeds 1 --seed-time 1s");
        ended.shows(5, "abandoned after ").shows(5, "of virtual time, busy in n1 db1");
        let left =
            folder.run("for p in /proc/[0-9]*; do [ $p/cwd -ef . ] && [ $p/exe -ef \"$0\" ] && echo $p; done; :");
        assert_eq!(left.text, "");
    }
}

#[test]
fn trace_and_logs_are_written_before_the_end_of_the_run() {
    let folder = busy("while :; do echo > /dev/null; done");
    let ended = folder.run(
        "mkfifo trace; \"$0\" replay s.toml --seed 1 --trace text --logs logs > trace &
        grep -m 1 '| begun' trace; kill -KILL $!; cat logs/db1.log",
    );
    assert_eq!(ended.shows(0, "s  begun").text.matches("begun").count(), 2, "{}", ended.text);
}

#[test]
fn limit_for_a_computation_follows_the_speed_of_the_machine() {
    let run = |percent: u32, condition: &str| {
        let script = format!("i=0; while {condition}; do i=$((i+1)); done; sleep 99");
        // The limit of an ordinary machine is 10 s, so the kernel would end the loop first.
        Folder::with(format!("duration = '1s'\nnodes.db.command = ['sh', '-c', '{script}']"))
            .run(&format!("ulimit -t 9; SQUALL_TEST_CLOCK_PERCENT={percent} \"$0\" run s.toml"))
    };
    run(5, ":").shows(1, "FAILED sim::panic");
    run(5_000, "[ $i -lt 200000 ]").shows(0, "all properties hold");
}

#[test]
fn loop_in_generated_code_is_an_incident_and_no_failure() {
    let folder = Folder::with("duration = '2s'\nfaults.only = []\nnodes.db.command = ['./generated_loop']");
    folder.compile("generated_loop", &["-pthread"]);
    let squall = |line: &str| folder.run(&format!("SQUALL_TEST_CLOCK_PERCENT=5 \"$0\" {line}"));
    // Its only run has no verdict.
    let ended = squall("fuzz s.toml --base 1 --seeds 1 --out found");
    ended.shows(5, "(spin, in 1 run): db1 cannot go on: a thread spins without end in generated code");
    assert!(!ended.text.contains("FAILED"), "{}", ended.text);
    squall(ended.after("to see it: squall")).shows(0, "sim: INCIDENT s  sim::incident::spin");
}

/// Prints a line, and never ends, although it lets virtual time pass.
const ENDLESS: &str =
    "echo waiting for nothing; while :; do i=0; while [ $i -lt 50000 ]; do i=$((i+1)); done; sleep 0.001; done";

#[test]
fn limit_ends_the_first_run_and_shows_its_last_output() {
    let folder = Folder::with("nodes.db.command = ['sleep', '9999']\nsuite = ['sh', 'tests.sh']");
    folder.write("tests.sh", ENDLESS);
    for line in ["fuzz s.toml --seed-time 3s", "test --seed-time 3s -- sh tests.sh"] {
        let ended = folder.run(&format!("squall {line}"));
        ended.shows(5, "the first run, without faults or delays, was abandoned").shows(5, "  | waiting for nothing");
    }
}

#[test]
fn time_for_shrinking_ends_a_candidate_that_never_would() {
    // The tests fail if several naps are late, and never end if only one is.
    let folder = Folder::with("");
    folder.compile("late_naps", &[]);
    let ended = folder.run("squall test --jobs 1 --base 1 --seeds 2 --shrink-time 2s --verbose -- ./late_naps");
    ended.shows(1, "sim::test_failed").shows(1, "cut short");
}

#[test]
fn processes_of_twin_end_with_it() {
    let folder = busy("while :; do echo > /dev/null; done");
    let ended = folder.run(
        "count() { for p in /proc/[0-9]*; do [ $p/cwd -ef . ] && [ $p/exe -ef \"$0\" ] && echo; done | wc -l; }
        \"$0\" twin s.toml --seed 1 > out 2>&1 &
        until [ $(count) -gt 4 ]; do sleep 0.1; done; kill -KILL $!
        for _ in $(seq 100); do [ $(count) = 0 ] && break; sleep 0.1; done; echo $(count) left",
    );
    assert_eq!(ended.text, "0 left\n");
}

#[test]
fn signal_ends_cargo_and_its_children() {
    let folder = Folder::with("");
    // The pipe stays open while one of them lives.
    folder.write("cargo", "#!/bin/sh\n{ echo begun; sleep 30; echo survived; } > pipe & wait");
    let ended = folder.run(&format!(
        "chmod +x cargo; mkfifo pipe; PATH=.:$PATH '{}' fuzz & {{ read -r _; kill $!; cat; }} < pipe; wait $!",
        env!("CARGO_BIN_EXE_cargo-squall")
    ));
    assert_eq!((ended.code, ended.text.as_str()), (Some(130), ""));
}
