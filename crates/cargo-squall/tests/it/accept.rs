//! After `accept`, only new findings and gaps fail a campaign.

use crate::folder::Folder;

const FUZZ: &str = "squall fuzz s.toml --seeds 20 --jobs 1 --no-shrink --base";
const TEST: &str = "squall test --jobs 1 --no-shrink";

/// After one restart in five, the server logs the error of its seed, and exits.
fn scenario(errors: &str) -> String {
    format!(
        "duration = '1s'\nfaults.only = ['stop']\nknobs.side = [0, 1]
        nodes.db.command = ['sh', '-c', '''set -- {errors}; shift {{knob.side}}
            test -e booted && [ $(od -An -N1 -tu1 /dev/urandom) -lt 50 ] && test $1 != none && echo ERROR $1 && exit 1; : > booted; while echo a >> log; do sleep 0.2; done''']"
    )
}

#[test]
fn accepted_failure_covers_its_error_and_no_other_until_it_is_gone() {
    let folder = Folder::with(scenario("torn none"));
    let found = folder.run(&format!("{FUZZ} 1"));
    let accept = found.shows(1, "FAIL s: a program exited").after("accept");
    folder.run(&accept.replace("WHY", "' '")).shows(64, "expected a reason");
    let accepted = folder.run(&accept.replace("WHY", "'see bug 7'"));
    let case = accepted.shows(0, "exit(1)").after("accepted").split(':').next().unwrap();
    folder.run(accept).shows(64, "no case in sim-seeds fails");
    folder.run(&format!("squall accept s.toml {case} --reason again")).shows(64, "it is known already");
    let passed = folder.run(&format!("{FUZZ} 2"));
    passed.shows(0, "PASS s: there was no new failure (1 accepted finding)").shows(0, ": see bug 7\n");

    folder.write("s.toml", scenario("torn full"));
    let failed = folder.run(&format!("{FUZZ} 2 --out elsewhere"));
    failed.shows(1, "ERROR full");
    assert_eq!(failed.text.matches("\nFAIL ").count(), 1, "{}", failed.text);
    folder.run(failed.after("accept")).shows(0, "accepted sim-seeds/s/");
    folder.run(&format!("{FUZZ} 3")).shows(0, "(2 accepted findings)");
    folder.run("squall corpus check s.toml").shows(0, "known failure");

    folder.write("s.toml", scenario("none full"));
    let fixed = folder.run(&format!("{FUZZ} 3"));
    fixed.shows(0, &format!("no run has shown the accepted finding of {case};")).shows(0, "(1 accepted finding)");
    folder.run(&format!("squall replay s.toml {case} --save {case}")).shows(0, "");
    folder.write("s.toml", scenario("torn full"));
    folder.run(&format!("{FUZZ} 3")).shows(1, "ERROR torn");
}

#[test]
fn acceptance_outlives_an_edit_that_lets_its_own_case_pass() {
    let folder = Folder::with(scenario("torn none"));
    folder.run(&format!("{FUZZ} 1; squall accept s.toml --reason later")).shows(0, "accepted");
    folder.write("s.toml", scenario("none torn"));
    let ended = folder.run(&format!("{FUZZ} 2"));
    assert!(!ended.shows(0, "(1 accepted finding)").text.contains("finding_gone"), "{}", ended.text);
}

#[test]
fn accepted_case_that_shows_another_error_fails() {
    let folder = Folder::with(scenario("torn torn"));
    folder.run(&format!("{FUZZ} 1; squall accept s.toml --reason later")).shows(0, "accepted");
    folder.write("s.toml", scenario("full full"));
    folder.run("squall corpus check s.toml").shows(1, "ERROR full");
}

#[test]
fn accepted_gap_passes_until_it_is_closed() {
    let idle = "duration = '1s'\nfaults.only = ['stop']\nnodes.db.command = ['sleep', '99']";
    let folder = Folder::with(idle);
    let untested = folder.run(&format!("{FUZZ} 1"));
    untested.shows(4, "UNTESTED s: in 20 of 20 seeds, no machine sent data").shows(4, "\n  remedy   these seeds");
    folder.run("squall accept s.toml --gap traffic --reason a").shows(64, "expected one of nothing_happened");
    folder.run(untested.after("accept")).shows(0, "accepted `no_traffic` in sim-seeds/s/known/gaps.json");
    folder.run(&format!("{FUZZ} 2")).shows(0, "PASS s: there was no new failure (1 accepted finding)");
    folder.write("s.toml", scenario("none none"));
    folder.run(&format!("{FUZZ} 2")).shows(0, "no longer has the accepted gap `no_traffic`");
    folder.write("sim-seeds/s/known/gaps.json", "[");
    folder.run(&format!("{FUZZ} 2")).shows(6, "gaps.json: expected an object");
    folder.run("rm -r sim-seeds");
    folder.write("s.toml", idle.replace("'stop'", ""));
    folder.run(&format!("{FUZZ} 1")).shows(0, "PASS s: no program crashed\n");
}

#[test]
fn each_broken_or_flaky_test_needs_its_own_acceptance() {
    let folder = Folder::with("");
    let write = |tests: &[(&str, &str)]| {
        let lines = (1..)
            .zip(tests)
            .map(|(n, (name, check))| format!("{check} && echo 'ok {n} - {name}' || fail {n} {name}\n"));
        let quick = "quick() { a=$(date +%s%N); [ $(($(date +%s%N) - a)) -lt 5000000 ]; }";
        let fail = r#"fail() { echo "not ok $1 - $2"; code=1; }"#;
        folder.write("tests.sh", format!("{quick}\n{fail}\n{}exit ${{code:-0}}", String::from_iter(lines)));
    };
    let test = |base: u32| folder.run(&format!("{TEST} --seeds 20 --base {base} -- sh tests.sh"));
    let mut tests = vec![("works", "true"), ("broken_1", "false"), ("quick_1", "quick")];
    write(&tests);
    let first = test(1);
    first.shows(1, "FAIL tests: a test is flaky").shows(1, "UNTESTED tests: test `broken_1` fails in every seed");
    folder.run(first.after("accept")).shows(0, "`always_fails: broken_1`").shows(0, "`quick_1`");
    test(2).shows(0, "PASS tests: there was no new failure (2 accepted findings)");

    folder
        .run(&format!("cp tests.sh other.sh; {TEST} --seeds 20 --base 2 --out found -- sh other.sh"))
        .shows(1, "`quick_1`");
    folder.run(&format!("{TEST} --seeds 20 --base 2 -- sh -u tests.sh")).shows(0, "PASS");

    tests.push(("broken_2", "false"));
    write(&tests);
    assert!(!test(2).shows(4, "UNTESTED tests: test `broken_2`").text.contains("test `broken_1`"));
    tests[3] = ("quick_2", "quick");
    write(&tests);
    test(2).shows(1, "FAILED tests  sim::test_failed").shows(1, "test `quick_2` failed");
}
