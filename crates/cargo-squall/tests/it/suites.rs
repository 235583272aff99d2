//! A project's own tests as the workload. The table of verdicts has the broken servers.

use effort::effort;

use crate::archives::{image, layer_with};
use crate::compose::{project, squall};
use crate::folder::Folder;

const FUZZ: &str = "squall fuzz s.toml --base 1 --jobs 1";
const RESTARTS: &str = "faults.only = ['stop']";
const RESTART: &str = "squall replay s.toml --seed 1 --without stop --with 'at 3900ms stop n1 for 10ms'";

const DEPOSIT: &str = "a=/accounts/$SRANDOM; ask POST $a 201; ask PUT $a 200; ask GET $a 200; same sum $reason 1";
const FIXED_IDS: &str = "a=/accounts/a; ask POST $a 201; ask PUT $a 200; ask GET $a 200; same sum $reason 1";
const POLLING: &str = "j=/jobs/$SRANDOM; ask POST $j 201
    for _ in {1..8}; do sleep 0.5; ask GET $j 200; [ $reason = 1 ] && exit; done; same job $reason 1";

const API: &str = "nodes.api = { command = ['./ledger', '{db.addresses}'], ready.port = 8000, after = ['db'] }";
const WORKER: &str = "nodes.worker.command = ['bash', '-c', '. $0; server=db1/8000; while sleep 1; do (ask POST /work 200); done', 'ask.sh']";

/// The suite asks this host.
fn with_suite(host: &str, tests: &str, keys: &str) -> Folder {
    let folder = Folder::with(format!(
        "duration = '4s'
        recover_within = '20s'
        suite = ['bash', '-c', '. $0/run.sh', 'tests']
        nodes.db.command = ['./ledger']
        nodes.db.ready.port = 8000
        {keys}"
    ));
    folder.compile("ledger", &["-w"]);
    folder.run("mkdir -p tests/images").shows(0, "");
    // Only the archives beside a Compose file are too large for a copy.
    ["ask.sh", "tests/images/ask.sh"].iter().for_each(|name| folder.write(name, include_str!("guests/ask.sh")));
    folder.write("tests/run.sh", format!(". tests/images/ask.sh; server={host}/8000\n{tests}"));
    folder
}

#[test]
fn hidden_retry_is_a_failure_for_each_request() {
    let folder = with_suite("api1", DEPOSIT, &format!("faults.only = ['session_reset']\n{API}"));
    folder.run("squall run s.toml").shows(0, "with 3 requests, and can run again");
    let found = folder.run(&format!("{FUZZ} --seeds 1"));
    found.shows(1, "got 409, and no response reported an outage").shows(1, "usual status, so the service has hidden");
    assert!(found.after("fault:").contains("db:8000's answer to api's request \"PUT /accounts/#\""), "{found:?}");
    folder.run(found.after("replay:")).shows(1, "\"FAILED sum: received '2' in place of 1\"");
    folder.run(found.after("accept")).shows(0, "got 409");
    folder.run("squall fuzz s.toml --base 2 --seeds 1").shows(0, "(2 accepted findings)");
}

#[test]
fn suite_that_fails_without_faults_is_a_mistake_with_its_output() {
    let folder = with_suite("localhost", &format!("echo first line; server=localhost/1; {DEPOSIT}"), "");
    for command in ["fuzz --seeds 1", "run", "replay --seed 1"] {
        let ended = folder.run(&format!("squall s.toml {command}"));
        ended.shows(64, "line 3: suite: expected a suite that passes without faults").shows(64, "| first line");
        ended.shows(64, "on localhost, the suite finds only");
    }
    folder.run("ls sim-seeds").shows(2, "No such file");
    folder.run("sed -i 's/^ *suite = .*/suite = { command = [\"sleep\", 9], timeout = \"2s\" }/' s.toml").shows(0, "");
    folder.run("squall run s.toml").shows(64, "ran for its whole `timeout` of 2s");
}

#[test]
fn suite_that_keeps_exiting_early_has_not_recovered() {
    let tests = "ask GET /work 200; echo ok 1 - a; (: < /dev/tcp/extra1/8000) || exit 0; echo ok 2 - b";
    let extra = |server: &str| {
        format!("{RESTARTS}\nnodes.extra = {{ command = ['sh', '-c', '{server}'], ready = 'up' }}\ncopy = ['ledger']")
    };
    let replay = |server: &str| with_suite("db1", tests, &extra(server)).run(&RESTART.replace("n1", "n2"));
    replay("echo up; exec ./ledger").shows(0, "all properties hold");
    replay("echo up; [ ! -e booted ] || exec sleep 999; : > booted; sync; exec ./ledger")
        .shows(2, "exited with 0, but without a result for \"b\"");
}

#[test]
fn suite_that_runs_no_test_is_a_mistake() {
    let folder = with_suite("db1", "echo $GOFLAGS; cat tests/summary", "");
    for summary in
        ["ok 1 - a # SKIP", "0 examples, 0 failures", "<testsuite><testcase><skipped/></testcase></testsuite>"]
    {
        folder.write("tests/summary", format!("{summary}\n"));
        folder.fuzz(1).shows(64, "but it ran no test").shows(64, "| -count=1\n");
    }
    folder.write("tests/run.sh", ". tests/images/ask.sh; server=db1/8000; echo running 0 tests; ask GET /work 200");
    folder.run("squall run s.toml").shows(0, "with 1 request");
}

#[track_caller]
fn assert_correct(tests: &str, keys: &str, note: &str) {
    let folder = with_suite("db1", tests, keys);
    folder.run(&format!("{FUZZ} --seeds {} --sweep", effort(2, 60))).shows(0, note);
}

#[test]
fn suite_with_fixed_ids_passes() {
    assert_correct(FIXED_IDS, "", "the suite cannot run twice, so after the heal it must only fail as it does");
}

#[test]
fn suite_that_cleans_up_at_its_end_passes() {
    assert_correct(&format!("{FIXED_IDS}; ask DELETE $a 200"), "", " failed by leftovers");
}

#[test]
fn suite_that_polls_for_a_job_passes() {
    assert_correct(POLLING, WORKER, "PASS");
}

#[test]
fn suite_that_fills_a_page_in_its_fourth_pass_passes() {
    let fills = "(ask POST /accounts/a 201); ask PUT /accounts/a 200; ask GET /accounts/a 200; [ $reason -le 3 ]";
    assert_correct(fills, "", "tests under faults: ");
}

/// Returns a runner that prints the result of each of these tests as TAP.
fn tap(tests: &[(&str, &str)]) -> String {
    let test = |(number, (name, body)): (usize, &(&str, &str))| {
        format!(
            "if why=$({body}); then echo 'ok {number} - {name}'; else echo 'not ok {number} - {name}'; echo \"# $why\"; code=1; fi\n"
        )
    };
    format!("echo 'TAP version 13'\n{}exit $code", String::from_iter((1..).zip(tests).map(test)))
}

#[test]
fn retry_within_the_test_process_is_an_incident_that_names_its_test() {
    let retries = DEPOSIT.replace("ask PUT $a 200", "until (ask PUT $a 200) > /dev/null; do sleep 0.1; done");
    let keys = "faults.only = ['session_reset']";
    let folder = with_suite("db1", &tap(&[("plain", DEPOSIT), ("deposits", &retries)]), keys);
    folder.run("squall run s.toml").shows(0, "with 6 requests of 2 tests");
    let failed = folder.run(&format!("{FUZZ} --seeds 1 --sweep --no-shrink"));
    failed.shows(1, "had lost its connection; the code went on").shows(1, "\"FAILED deposits\"");
    folder.run(failed.after("replay:")).shows(1, "received '2' in place of 1");
}

#[test]
fn variants_end_early_and_alike_without_snapshots_and_on_two_jobs() {
    let tests = format!("({DEPOSIT}); first=$?; ({DEPOSIT}) && exit $first");
    let folder = with_suite("db1", &tests, "faults.only = ['session_reset', 'clog']");
    let sweep = |command: &str| {
        folder.run(&format!("{command} --seeds 1 --sweep --json out.json")).shows(0, " ended early), 0 undecided");
        serde_json::from_str::<serde_json::Value>(&folder.run("cat out.json").text).unwrap()["scenarios"][0]["sweep"]
            .take()
    };
    let usual = sweep(FUZZ);
    assert_eq!(usual["first_round"]["tried"], usual["first_round"]["known"]);
    assert_eq!(sweep("SIM_SNAPSHOT_MIB=0 squall fuzz s.toml --base 1 --jobs 2"), usual);
}

/// A test of a protocol that Squall cannot decode.
const GREETS: &str = r"exec 3<> /dev/tcp/$server; printf 'hello there\r\n\r\n' >&3; read -r _ <&3";

#[test]
fn runner_that_prints_its_results_at_its_end_blames_no_test_for_a_broken_connection() {
    let tests = tap(&[("first", GREETS), ("second", GREETS), ("third", GREETS)]);
    let tests = format!("results=$({tests}); code=$?; echo \"$results\"; exit $code");
    assert_correct(&tests, "faults.only = ['session_reset']", " told of the fault");
}

#[test]
fn tests_that_overlap_share_their_requests() {
    let tests = format!(
        "for n in 1 2 3; do ({DEPOSIT}) & ids[n]=$!; done
        for n in 1 2 3; do wait ${{ids[n]}} && echo ok $n || {{ echo not ok $n; code=1; }}; done; exit $code"
    );
    assert_correct(&tests, "faults.only = ['session_reset']", ", 0 undecided");
}

#[test]
fn process_that_never_connects_again_gets_a_whole_run_and_an_incident() {
    let test = format!("[ ! -e /tmp/$$ ] && {{ ({GREETS}) || ! touch /tmp/$$; }}");
    let tests = tap(&["a", "b", "c", "d", "e"].map(|name| (name, test.as_str())));
    let folder = with_suite("db1", &format!("rm -f /tmp/$$\n{tests}"), "faults.only = ['session_reset']");
    folder
        .run(&format!("{FUZZ} --seeds 1 --sweep"))
        .shows(1, "never reached a server again after `a request \"hello there\"`");
}

#[test]
fn flaky_test_is_named_and_judges_nothing() {
    let flaky = "(ask POST /accounts/n 201); ask PUT /accounts/n 200; ask GET /accounts/n 200; [ $reason != 2 ]";
    assert_correct(&tap(&[("plain", DEPOSIT), ("second time", flaky)]), "", "the test \"second time\" is flaky");
}

#[test]
fn suite_whose_token_expires_passes() {
    let expires = "end=$((EPOCHSECONDS + 2)); exec 3<> /dev/tcp/$server; printf 'GET /work HTTP/1.1\\r\\n\\r\\n' >&3; read -r _ <&3
        same token $((EPOCHSECONDS <= end)) 1";
    let folder = with_suite("db1", expires, "faults.only = ['clog']");
    folder.run("sed -i 's/^duration = .*/duration = \"20s\"/' s.toml").shows(0, "");
    folder.run(&format!("{FUZZ} --seeds 1 --sweep")).shows(0, " failed by time alone");
}

#[test]
fn service_that_only_a_restart_cures_fails_its_recovery() {
    let keys = format!("faults.only = ['session_reset']\n{}", API.replace("after =", "env.GIVES_UP = '1', after ="));
    // Like many services, this one needs its dependency at its start.
    let keys =
        keys.replace("['./ledger', ", "['bash', '-c', 'sleep 0.1; : <> /dev/tcp/db1/8000 && exec ./ledger $0', ");
    let folder = with_suite("api1", &format!("ask POST /work 200; {DEPOSIT}"), &format!("copy = ['ledger']\n{keys}"));
    let failed = folder.run(&format!("{FUZZ} --time 1m --no-shrink -v"));
    // Its retries also give wrong results.
    failed.shows(1, "works again only after a restart").shows(1, "by the sweep");
}

#[test]
fn variant_runs_a_later_test_that_reads_the_write_of_an_earlier_one() {
    let tests = [
        ("creates", "ask POST $a 201"),
        ("same name", "ask PUT $a 200"),
        ("same name", "ask GET /work 200"),
        ("same name", "ask GET $a 200; same sum $reason 1"),
    ];
    let keys = format!("faults.only = ['session_reset']\n{API}");
    let folder = with_suite("api1", &format!("a=/accounts/$SRANDOM\n{}", tap(&tests)), &keys);
    let found = folder.run(&format!("{FUZZ} --seeds 1 --sweep"));
    found.shows(1, r#""FAILED same name" · "FAILED sum: received '2' in place of 1""#);
}

#[test]
fn suite_that_creates_its_data_only_once_passes() {
    let creates = "(ask GET /accounts/z 200) || for a in a b c d e f z; do (ask POST /accounts/$a 201); done";
    assert_correct(&format!("{creates}; ask GET /accounts/z 200"), &format!("{RESTARTS}\n{API}"), "PASS");
}

#[test]
fn each_pass_finds_the_plugin_for_pytest() {
    with_suite("db1", "test -s $PYTHONPATH/squall_tap.py", "").run("squall run s.toml").shows(0, "can run again");
}

#[test]
fn cached_result_neither_passes_a_broken_service_nor_fails_a_correct_one() {
    let cached = "[ -e result ] || { (ask GET /work 200); echo $? > result; }; exit $(< result)";
    let folder = with_suite("db1", cached, &format!("{RESTARTS}\nnodes.db.env.AFTER_RESTART = 'unavailable'"));
    folder.run(RESTART).shows(2, "`GET /work` got 503");
    folder.run("sed -i /AFTER_RESTART/d s.toml").shows(0, "");
    folder.run(&format!("{FUZZ} --seeds 4 --sweep")).shows(0, "the runner caches its results");
}

#[test]
fn suite_that_asks_no_server_has_tested_nothing() {
    with_suite("db1", "true", "").run(&format!("{FUZZ} --seeds 2")).shows(4, "--gap=suite_without_requests");
}

#[test]
fn leftovers_and_slow_passes_do_not_excuse_a_service_that_stays_broken() {
    let undecoded = r"exec 3<> /dev/tcp/$server; printf 'hello\r\n\r\n' >&3; read -r _ <&3";
    for (tests, defect, symptom) in [
        (FIXED_IDS, "hangs", "`POST /accounts/a` got no response"),
        (undecoded, "hangs", "got no answer, and was killed"),
        (&format!("ask POST /work 200; {DEPOSIT}; ask DELETE $a 200"), "read-only", "` got 500"),
        (
            "until (ask GET /work 200); do sleep 1; done",
            "unavailable",
            "`GET /work` got 503, and the suite on c1 did not end",
        ),
    ] {
        let folder = with_suite("db1", tests, &format!("{RESTARTS}\nnodes.db.env.AFTER_RESTART = '{defect}'"));
        folder.run(RESTART).shows(2, symptom);
        folder.run("sed -i /AFTER_RESTART/d s.toml").shows(0, "");
        folder.run(RESTART).shows(0, "all properties hold");
    }
}

#[test]
fn request_on_a_connection_that_the_server_has_closed_hides_no_fault() {
    let tests = r"trap '' PIPE; ask GET /work 200; exec 4<> /dev/tcp/$server; sleep 1.5
        printf 'GET /work HTTP/1.1\r\n\r\n' >&4; read -r _ <&4";
    let folder = with_suite("db1", tests, RESTARTS);
    folder.run(&format!("{FUZZ} --seeds 8")).shows(0, "PASS");
}

#[test]
fn compose_service_or_command_runs_the_suite_by_a_key_or_a_flag() {
    let services = "services:
  db: { image: db, command: [/ledger], volumes: [./ledger:/ledger:ro], expose: [8000], environment: [server=db/8000] }
  tests:
    { image: db, profiles: [test], depends_on: [db], volumes: [./t:/t], environment: [server=db/8000], command: bash /t/run.sh }";
    let folder = project(services);
    folder.write("images/db.tar", image(serde_json::json!({}), &[&layer_with(&["/bin/bash", "/bin/sync"])]));
    folder.compile("ledger", &["-w"]);
    folder.run("mkdir t").shows(0, "");
    folder.write("t/run.sh", format!("{}\n{DEPOSIT}", include_str!("guests/ask.sh")));
    for flag in ["--suite tests run", "run --suite='bash t/run.sh'"] {
        let ended = squall(&folder, flag);
        assert_eq!(ended.shows(0, "with 3 requests").after("ready:"), "db (n1) at 1.000s");
    }
    folder.write("c.yaml", format!("{services}\nx-squall: {{ suite: tests }}"));
    squall(&folder, "replay --seed 1 --save case.json").shows(0, "all properties hold");

    // Without its suite, the case would pass unchecked.
    folder.write("c.yaml", services);
    squall(&folder, "replay case.json").shows(64, "case.json: the case needs the suite");
    squall(&folder, "replay case.json --suite tests").shows(0, "all properties hold");
    squall(&folder, "run --suite absent").shows(64, ": --suite: cannot run \"absent\"");
    folder.write("c.yaml", format!("{services}\nx-squall: {{ suite: {{ service: web }} }}"));
    squall(&folder, "run").shows(64, "x-squall.suite.service: expected one of the active services [\"db\"]");
}
