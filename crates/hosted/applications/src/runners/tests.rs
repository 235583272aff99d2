use super::*;

/// The output of real runners: without a test, and with one beside a skipped one.
const OUTPUTS: [(&str, &str); 22] = [
    ("1..0 # SKIP no database", "1..2\nok 1 a # skip\nok 2 b"),
    ("ok 1 - a # SKIP\nnot ok 2 - b # TODO", "ok 1 - a # SKIP\nnot ok 2 - b"),
    ("s\nRan 1 test in 0.000s\nOK (skipped=1)", "Ran 2 tests in 0.000s\nOK (skipped=1)"),
    ("Ran 0 tests in 0.000s\nOK", "s.\nRan 1 test in 0.000s\nOK (skipped=1)"),
    ("=== 3 deselected in 0.01s ===", "=== 1 passed, 3 deselected, 1 warning in 0.01s ==="),
    ("0 runs, 0 assertions, 0 failures, 0 errors, 0 skips", "1 runs, 0 assertions, 0 failures, 0 errors, 0 skips"),
    ("1 runs, 0 assertions, 0 failures, 0 errors, 1 skips", "2 runs, 1 assertions, 0 failures, 0 errors, 1 skips"),
    ("2 examples, 0 failures, 2 pending", "1 example, 0 failures"),
    ("No tests were found!!!", "1/1 Test #1: a ......   Passed    0.01 sec"),
    (" 1/12 Test  #1: a ...***Skipped   0.00 sec", " 1/12 Test  #1: a ...***Failed    0.01 sec"),
    ("--- SKIP: TestA (0.00s)\nPASS\nok  \ta\t0.005s", "ok  \ta\t0.007s\n?   \tb\t[no test files]"),
    ("testing: warning: no tests to run\nPASS\nok  \ta\t0.002s", "--- PASS: TestA (0.00s)\nok  \ta\t0.002s"),
    ("ok  \ta\t0.003s [no tests to run]", r#"{"Time":"2027","Action":"output","Output":"--- PASS: TestA"}"#),
    ("test result: ok. 0 passed; 0 failed; 1 ignored", "test result: ok. 1 passed; 0 failed; 1 ignored"),
    ("Summary [   0.001s] 0 tests run: 0 passed, 3 skipped", "Summary [   0.1s] 1 test run: 1 passed, 1 skipped"),
    (
        "    ok 1 - a # SKIP\n      ...\nok 1 - group\n# suites 1\n# pass 0\n# fail 0",
        "ok 1 - a\nok 2 - group\n# suites 1\n# pass 1",
    ),
    ("  ✔ a (1ms) # TODO\n✔ group (2ms)\nℹ suites 1\nℹ pass 0", "✔ a (1ms)\nℹ suites 0\nℹ pass 1"),
    ("Tests:       2 skipped, 2 total", "Tests:       1 skipped, 2 passed, 3 total"),
    ("      Tests  2 skipped (2)", "      Tests  1 passed | 1 skipped (2)"),
    ("  0 passing (2ms)\n  1 pending", "  0 passing (2ms)\n  1 failing"),
    ("[INFO] Tests are skipped.", "[WARNING] Tests run: 2, Failures: 0, Errors: 0, Skipped: 1, Flakes: 1"),
    ("[WARNING] Tests run: 1, Failures: 0, Errors: 0, Skipped: 1", "Files=1, Tests=1,  0 wallclock secs"),
];

#[test]
fn one_test_of_any_runner_is_enough() {
    for (none, _) in OUTPUTS {
        assert!(is_zero(none), "{none}");
        for (_, some) in OUTPUTS {
            assert!(!is_zero(&format!("{none}\n{some}")) && !is_zero(&format!("{some}\n{none}")), "{none}\n{some}");
        }
    }
}

#[test]
fn script_is_a_test_whatever_it_prints() {
    assert!(!is_zero("checking 0 tests of the cache\nok\nstep skipped in staging\nall passed in 3s"));
}

#[test]
fn usual_runners_are_understood() {
    for (output, expected) in [
        (
            "# started t.py::a\nok 1 - t.py::a\nnot ok 2 - t.py::b\nok 3 - c # SKIP",
            "start t.py::a; +t.py::a; -t.py::b; c",
        ),
        (
            "# squall listens \n# squall started a\n# squall failed a\n# squall | not ok 1\nnot ok 1 - a\n  ● a\n\
             # squall passed a\n✔ a\n# squall skipped b\n# squall ends\n# started t.py::c\nok 1 - t.py::c",
            "start a; -a; +a (2); b; start t.py::c; +t.py::c",
        ),
        ("ok 1 - a\n  not ok 1 - a\nnot ok 2 - all\n  failureType: 'subtestsFailed'", "+a; -a (2); all; group"),
        (
            "running 2 tests\ntest a ... ok\ntest b - should panic ... FAILED\n---- b stdout ----",
            "start; +a; -b; about b",
        ),
        ("# program app::it\ntest a ... FAILED\n---- a stdout ----", "-app::it a; about app::it a"),
        ("ERROR: setUpClass (t.T)", "about setUpClass (t.T)"),
        ("running 1 test\ntest a ... own output\nok then\nFAILED\nok", "start; -a"),
        ("test_a (t.T) ... ok\ntest_b (t.T) ... FAIL\nFAIL: test_b (t.T)\nERROR: no route", "+; ; about test_b (t.T)"),
        ("=== RUN   TestA\n--- PASS: TestA (0.01s)\n    --- FAIL: TestB/x (1.00s)", "start TestA; +TestA; -TestB/x"),
        ("✔ a (1.2ms)\n✖ b (of 2) (3ms)\n✖ failing tests:\n  ● sums › add", "+; about b (of 2); about sums › add"),
        ("    ✔ a\n    1) b\n  1 passing (9ms)\n  1) all\n  2) other", "+; about b; about b"),
        ("  not ok 1 - a\nnot ok 1 - all # TODO\n✖ b (3ms) # TODO", "-a; all, excusing a"),
        ("not ok 1 - all {\n  not ok 1 - a\n}\nok 2 - b", "-a; +b"),
        ("not ok 1 - t.py::a\n# retried t.py::a", "-t.py::a; retry t.py::a"),
        (" LOGGING RETRY ERRORS  sums add\n   ✓ sums > add  310ms (retry x1)", "retry sums add; retry sums > add"),
        ("  TRY 1 FAIL [   0.130s] (───) app adds\n  TRY 2 PASS [   0.012s] (2/2) app adds", "retry app adds"),
        ("1/1 Test #1: a ...***Failed    0.01 sec\n    Test #1: a ...   Passed    0.00 sec", "-a; retry a"),
        ("1/1 Test #1: a ...   Passed    0.01 sec\n    Test #1: a ...   Passed    0.00 sec", "+a; +a (2)"),
        (
            "    Start  3: a\nPASS [   0.1s] (1/2) app b\nSIGSEGV [ 0.1s] app c\nSummary [ 0.2s] 2\nFAIL [ 0.1s] app c",
            "start a; +app b; -app c",
        ),
        ("▶ all\n  ✖ a (1ms) # TODO\n  ✖ b (2ms)\n✖ all (3ms)\n✖ a (1ms)", "about b"),
        ("    MethodSource [className = 'a.B', methodName = 'c', methodParameterTypes = '']", "about a.B.c"),
        ("# started t.T.a\ntest_a (t.T) ... FAIL\nFAIL: test_a (t.T)\n  1) Failure:", "start t.T.a"),
        ("[WARNING] SumTest.adds\n[ERROR]   Run 1: SumTest.adds:1\n[INFO]   Run 2: PASS", "retry SumTest.adds"),
        ("  1) Skipped:\nPending: (Failures listed here are expected)\n  1) a\nFailures:\n  1) b", "about b"),
        ("running 0 tests\n✖ no connection, trying again\n● app.service", ""),
        ("ok\nrunning late\n  3) third step\nFAIL: the server is down", ""),
    ] {
        let describe = |event| match event {
            RunnerEvent::Start(name) => format!("start {}", name.unwrap_or_default()).trim().to_owned(),
            RunnerEvent::End { name, status, excused } => {
                let end = ["+", "-", ""][status as usize].to_owned() + &name.unwrap_or_default();
                excused.iter().fold(end, |end, name| format!("{end}, excusing {name}"))
            }
            RunnerEvent::Details(name) => format!("about {name}"),
            RunnerEvent::Group => "group".into(),
            RunnerEvent::Retry(name) => format!("retry {name}"),
        };
        let mut reader = OutputReader::default();
        let events = Vec::from_iter(output.lines().filter_map(|line| reader.read(line)).map(describe));
        assert_eq!(events.join("; "), expected);
    }
}

fn is_zero(output: &str) -> bool {
    let mut reader = OutputReader::default();
    output.lines().for_each(|line| _ = reader.read(line));
    reader.has_counted_none()
}
