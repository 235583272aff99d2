//! `squall test` finds, shrinks and explains the flaky tests of an unchanged program. `.ci/slow suites` has a real pytest.

use std::fs;
use std::process::Command;

use effort::effort;

use crate::folder::{Ended, Folder};

const TEST: &str = "squall test --base 1 --jobs 1";

fn project() -> Folder {
    let folder =
        Folder::with("nodes.db = { command = ['./service', 'serve', 'counter', 'sound'], ready = 'listening' }");
    folder.compile("flaky", &["-g", "-pthread"]);
    folder
}

/// Returns the place of the guest's line with this comment.
fn line(comment: &str) -> String {
    let number = include_str!("guests/flaky.c").lines().position(|line| line.ends_with(comment)).unwrap() + 1;
    format!("flaky.c:{number}")
}

fn cases(folder: &Folder) -> usize {
    folder.run("ls sim-seeds/tests").text.lines().filter(|name| name.ends_with(".json")).count()
}

#[test]
fn each_flaky_test_gets_a_case_that_replays_until_it_is_fixed() {
    let (folder, command) = (project(), "-- ./flaky waits_a_second counts_too_late waits_briefly needs_bpf");
    let found = folder.run(&format!("{TEST} --seeds 100 {command}"));
    found.shows(1, "test `counts_too_late` failed in ").shows(1, "test `waits_briefly` failed in ");
    found.shows(1, &format!("had woken or started a thread, at {}", env!("CARGO_MANIFEST_DIR")));
    found.shows(1, &line("// The line of the race.")).shows(1, "| # it got 0").shows(1, " delays is enough");
    found.shows(1, "UNTESTED tests: test `needs_bpf` fails in every seed").shows(1, "has tried: bpf");
    assert_eq!((cases(&folder), found.text.matches("sim: FAILED").count()), (2, 2), "{}", found.text);
    for replay in found.text.lines().filter_map(|line| line.strip_prefix("  replay: ")) {
        let replayed = folder.run(&format!("export OTHER=shell; {replay}"));
        found.shows(1, replayed.shows(1, "then test `").after("sim: FAILED"));
        folder.run(&format!("{} --no-open", replay.replace(" replay ", " view "))).shows(0, ".html");
    }

    let stored = folder.run(&format!("{TEST} --seeds 20 {command}"));
    assert_eq!((cases(&folder), stored.shows(1, "a stored case, ").text.matches("sim: FAILED").count()), (2, 2));
    folder.compile("flaky", &["-g", "-pthread", "-DFIXED"]);
    folder.run(&found.after("accept").replace("WHY", "later")).shows(64, "it fails no campaign");
    folder
        .run(&format!("squall accept --gap always_fails --reason later --command '{}'", &command[3..]))
        .shows(0, "bpf");
    folder.run(&format!("{TEST} --seeds 20 --time 2s {command}")).shows(0, "this case now passes");
}

#[test]
fn no_stall_exceeds_the_limit() {
    let (folder, seeds) = (project(), effort(300, 5_000));
    let run = |options: &str| folder.run(&format!("{TEST} --seeds {seeds} {options} -- ./flaky waits_a_second"));
    run("").shows(0, "at most 800 ms");
    let found = run("--max-stall 4s");
    found.shows(1, "squall fuzz --command './flaky waits_a_second' --max-stall 4000ms ");
    folder.run(found.after("replay:")).shows(1, found.after("sim: FAILED"));
    run("--max-stall 2h").shows(64, "--max-stall: expected at most 60s");
}

#[test]
fn delay_aims_at_the_timer_of_another_thread() {
    project().run(&format!("{TEST} --seeds 40 -- ./flaky waits_long")).shows(1, " waited 70");
}

#[test]
fn loop_on_the_clock_starves_no_other_thread() {
    project().run(&format!("{TEST} --seeds 30 --max-stall 10ms -- ./flaky polls_the_clock")).shows(0, "1 test passed");
}

#[test]
fn sleep_for_no_time_lasts_for_the_timer_slack_as_on_linux() {
    let folder = project();
    folder.run("./flaky sleeps_for_no_time").shows(0, "ok 1");
    folder.run(&format!("{TEST} --seeds 3 -- ./flaky sleeps_for_no_time")).shows(0, "1 test passed");
}

#[test]
fn small_writes_are_split_only_on_request() {
    let folder = project();
    folder.run(&format!("{TEST} --seeds 100 -- ./flaky reads_once")).shows(0, "PASS");
    folder.run(&format!("{TEST} --seeds 100 --rare -- ./flaky reads_once")).shows(1, "which Linux hardly ever does");
}

#[test]
fn each_kind_of_failure_is_told_with_its_cause() {
    let folder = project();
    let run =
        |test: &str| folder.run(&format!("rm -rf sim-seeds; {TEST} --seeds 100 -- ./flaky waits_a_second {test}"));
    run("expects_instant_delivery").shows(1, "data from thread 1 `flaky` arrived ");
    run("loses_an_update").shows(1, " in `count` (flaky+0x");
    run("draws_a_number").shows(1, "other random bytes");
    run("crashes_sometimes").shows(1, "then test `crashes_sometimes` failed (it was killed by signal 6 (SIGABRT))");
    run("hangs_sometimes").shows(2, "test `hangs_sometimes` hung").shows(2, &line("// The line of the hang."));
}

#[test]
fn broken_test_hides_no_crash_and_an_unknown_culprit_is_not_guessed() {
    let found = project().run(&format!("{TEST} --seeds 100 -- ./flaky needs_bpf crashes_sometimes waits_a_second"));
    found.shows(1, "tests: the command failed in ").shows(1, "test `crashes_sometimes` had not ended");
}

#[test]
fn test_that_always_hangs_is_no_success() {
    let ended = project().run(&format!("{TEST} --seeds 3 --max-stall 1ms -- ./flaky waits_a_second hangs_always"));
    ended.shows(4, "the command hangs in every seed at ").shows(4, "tests_not_run");
}

/// A runner that obeys the variables of the plugins. Its tests are commands.
fn with_runner(tests: &[&str]) -> Folder {
    let folder = project();
    folder.write("all", tests.join("\n"));
    let script = r##"grep -vxFf "${SQUALL_SKIPPED:-/dev/null}" "${SQUALL_TESTS:-all}" | grep -xFf all | while read -r test; do
        echo "# started $test"
        if $test > /dev/null; then echo "ok 1 - $test"; else echo "not ok 1 - $test"; fi
    done"##;
    folder.write("runner", script);
    folder
}

#[test]
fn test_that_depends_on_the_order_is_reported_with_the_other_one() {
    let run = |tests: &[&str]| with_runner(tests).run(&format!("{TEST} --seeds 4 -- sh runner"));
    run(&["touch a", "true", "cat a"]).shows(1, "fails alone, and passes after `touch a`");
    run(&["cat s.toml", "true", "rm s.toml"]).shows(1, "passes alone, and fails after `rm s.toml`");
    run(&["touch a", "true", "cat s.toml"]).shows(0, "3 tests passed");

    let folder = with_runner(&["cat s.toml", "rm s.toml"]);
    let found = folder.run(&format!("{TEST} --seeds 4 -- sh runner"));
    folder.write("all", "cat s.toml\nrm -f s.toml");
    folder.run(found.after("replay:")).shows(6, "STALE");
}

#[test]
fn test_that_hangs_is_left_out_and_a_flaky_one_runs_alone() {
    let folder = with_runner(&["./flaky hangs_always", "true", "./flaky expects_instant_delivery"]);
    let found = folder.run(&format!("{TEST} --seeds 100 -- sh runner"));
    found.shows(1, "the other tests run without it").shows(1, "test `./flaky expects_instant_delivery` failed in ");
    let case = folder.run("cat sim-seeds/tests/*.json");
    let case: serde_json::Value = serde_json::from_str(&case.text).unwrap();
    assert_eq!(case["mode"]["tests"], serde_json::json!(["./flaky expects_instant_delivery"]));
}

#[test]
fn early_exit_with_success_is_a_failure_until_it_is_fixed() {
    let (folder, test) = (project(), format!("{TEST} --seeds 40 -- sh runner"));
    let runner = |on_delay: &str| {
        let wait = "./flaky waits_briefly > /dev/null";
        folder.write("runner", format!("echo ok 1 - a; {wait} || {on_delay}; echo ok 2 - b; echo ok 3 - c"));
    };
    runner("exit 0");
    let found = folder.run(&test);
    found.shows(1, "then the command exited with 0, but without a result for `b` and `c`");
    folder.run(found.after("replay:")).shows(1, found.after("sim: FAILED"));
    runner("true");
    folder.run(found.after("replay:")).shows(0, "");
}

#[test]
fn test_that_always_ends_its_runner_is_left_out() {
    let ended = with_runner(&["true", "exit 0", "cat all"]).run(&format!("{TEST} --seeds 3 -- sh runner"));
    ended.shows(4, "test `exit 0` fails in every seed: the command exited with 0").shows(4, "the other tests run");
}

#[test]
fn junit_report_selects_its_failed_tests() {
    let folder = with_runner(&["true", "./flaky expects_instant_delivery"]);
    let run = |failed: &str| {
        folder.write("r.xml", format!("<testsuite><testcase name='{failed}'><failure/></testcase></testsuite>"));
        folder.run(&format!("{TEST} --seeds 100 --no-shrink --failed-in r.xml -- sh runner"))
    };
    run("true").shows(0, "the seeds run only the tests that have failed");
    run("./flaky expects_instant_delivery").shows(1, "test `./flaky expects_instant_delivery` failed in ");
    let with_end = |end: &str| {
        let runner = format!("sh -c 'sh runner; [ -z $SQUALL_TESTS ] || {end}'");
        folder.write("r.xml", "<testsuite><testcase name='true'><failure/></testcase></testsuite>");
        folder.run(&format!("rm -rf sim-seeds; {TEST} --seeds 100 --no-shrink --failed-in r.xml -- {runner}"))
    };
    with_end("exit 3").shows(0, "1 test passed");
    with_end("kill -9 $$").shows(4, "the command fails in every seed");
    with_end("./flaky expects_instant_delivery > /dev/null").shows(1, "the command failed in ");
    folder.run(&format!("{TEST} --failed-in all -- sh runner")).shows(64, "all: ");
}

#[test]
fn command_that_tests_nothing_fails() {
    let folder = project();
    let run = |command: &str| folder.run(&format!("{TEST} --seeds 3 -- {command}"));
    run("./flaky").shows(64, "the command runs no test");
    run("sh -c 'sleep 1; echo 1 runs, 0 assertions, 0 failures, 0 errors, 1 skips'").shows(64, "or skips all");
    run("true").shows(64, "it prints nothing, and starts no thread");
    run("sh -c 'echo no such option; exit 2'").shows(64, "| no such option");
    run("./missing").shows(64, "\"./missing\": no such file");
    run("./flaky needs_bpf").shows(4, "UNTESTED tests: no test has passed in any seed");
    folder.run("squall test ./flaky").shows(64, "<COMMAND>");
}

#[test]
fn command_runs_as_in_the_shell_and_changes_no_file() {
    let folder = project();
    let script = r#"[ "$A $B $PWD" = "1 2 $1" ] && [ $(nproc) = 2 ] && [ $(ls | grep -c found) = 0 ] && echo new > s.toml && rm flaky && echo "ok 1 - shell""#;
    let ended = folder.run(&format!(r#"export A=1; {TEST} --seeds 3 --out found -- B=2 sh -c '{script}' sh "$PWD""#));
    ended.shows(0, "1 test passed");
    folder.run("test -x flaky && cat s.toml").shows(0, "nodes.db");
}

#[test]
fn first_try_of_a_test_counts() {
    let folder = project();
    let found = folder.run(&format!("{TEST} --seeds 60 -- sh -c './flaky waits_briefly || echo ok 2 - waits_briefly'"));
    folder.run(found.shows(1, "test `waits_briefly` failed in ").after("replay:")).shows(1, "| # it got 0");
}

#[test]
fn expected_failures_and_those_of_a_nested_runner_do_not_count() {
    let script = "./flaky needs_bpf; ./flaky waits_briefly | sed 's/^/  /'; echo 'not ok 1 - known # TODO'; ./flaky waits_a_second";
    let ended = project().run(&format!(r#"{TEST} --seeds 60 -- sh -c "{script}""#));
    assert!(!ended.shows(0, "PASS").text.contains("always_fails"), "{}", ended.text);
}

#[test]
fn go_caches_no_result_and_keeps_the_flags_of_its_user() {
    let folder = Folder::with("");
    folder.write("env", "GOFLAGS=-tags=stored");
    let run = |variables: &str| folder.run(&format!("{TEST} -- {variables} sh -c 'echo $GOFLAGS $GODEBUG.; exit 2'"));
    run("").shows(64, "| -count=1 -test.v ").shows(64, " goindex=0.");
    run("GOENV=env").shows(64, " -tags=stored goindex=0.");
    run("GOENV=env GOFLAGS=-count=3 GODEBUG=panicnil=1").shows(64, " -count=3 goindex=0,panicnil=1.");
}

#[test]
fn servers_of_a_file_run_beside_the_tests() {
    let folder = project();
    let script =
        "./service ask 10.0.0.1 read && ./service ask 127.0.0.1 read && getent hosts db1 && ./flaky waits_briefly";
    let found = folder.run(&format!("{TEST} s.toml --seeds 60 -- sh -c '{script}'"));
    let replay = found.shows(1, "s-tests: test `waits_briefly` failed in ").after("replay:");
    folder.run(replay).shows(1, "sim: FAILED s-tests  sim::test_failed");
}

#[test]
fn shards_find_what_one_campaign_finds() {
    let (folder, command) = (project(), "./flaky counts_too_late waits_briefly needs_bpf");
    for shard in 1..=2 {
        folder.run(&format!("{TEST} --seeds 60 --shard {shard}/2 --json {shard}.json -- {command}"));
    }
    let rates = |ended: Ended| {
        Vec::from_iter(ended.shows(1, "").text.lines().filter(|it| it.starts_with("tests: test")).map(String::from))
    };
    let merged = rates(folder.run(&format!("squall merge 1.json 2.json --out merged --command '{command}'")));
    assert_eq!((merged.len(), merged), (2, rates(folder.run(&format!("{TEST} --seeds 60 --no-shrink -- {command}")))));
}

#[test]
fn cargo_builds_the_tests_natively() {
    let folder = Folder::with("");
    folder.write("Cargo.toml", "package = { name = 'app', edition = '2024' }\nlib.path = 'lib.rs'");
    folder.write(
        "lib.rs",
        r#"#[test]
        fn sleeps() {
            assert_eq!(std::env::var("CARGO_PKG_NAME").unwrap(), "app");
            let thread = std::thread::spawn(|| std::fs::read("lib.rs").unwrap());
            std::thread::sleep(std::time::Duration::from_millis(10));
            assert!(thread.is_finished());
        }
        #[test]
        fn broken() { panic!() }"#,
    );
    let run = |line: &str| {
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!("\"$0\" {line}"), env!("CARGO_BIN_EXE_cargo-squall")]).current_dir(&folder.0);
        let output = shell.env_remove("CARGO_TARGET_DIR").env_remove("CARGO_MANIFEST_DIR").output().unwrap();
        Ended { code: output.status.code(), text: String::from_utf8([output.stdout, output.stderr].concat()).unwrap() }
    };
    let found = run("squall test sleeps --base 1 --seeds 100 -- --exact --test-threads 1");
    let replay = found.shows(1, "panicked at lib.rs:6").after("replay: cargo");
    assert!(!found.text.contains("broken") && fs::exists(folder.0.join("sim-seeds/tests")).unwrap());
    run(replay).shows(1, "then test `app sleeps` failed");
    run("squall corpus check").shows(1, "then test `app sleeps` failed");
    run("squall test nothing").shows(64, "the command runs no test");
}
