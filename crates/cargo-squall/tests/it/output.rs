//! The output of each process is judged: that of servers, of the commands beside them, and of the clients' machines.

use crate::compose::{project, squall};
use crate::folder::{Ended, Folder};

const IDLE: &str = "duration = '1s'\nnodes.db.command = ['sleep', '99']\nnodes.db.fail_on = '^PANIC'\n";
const REPORT: &str = "db.c:5:9: runtime error: division by zero";

/// Runs a scenario in which `./tool` is this script.
fn run(keys: &str, script: &str) -> Ended {
    with_tool(keys, script).run("squall run s.toml")
}

fn with_tool(keys: &str, script: &str) -> Folder {
    let folder = Folder::with(format!("{IDLE}{keys}"));
    folder.write("tool", format!("#!/bin/sh\n{script}\n"));
    folder.run("chmod +x tool").shows(0, "");
    folder
}

/// Runs a Compose file whose only test command is this script.
fn run_test_command(script: &str) -> Ended {
    let folder = project(
        "x-squall: { duration: 1s, setup_complete: false }
services:
  db: { image: db, volumes: ['./t:/opt/antithesis/test/v1/t'], x-squall: { fail_on: ^PANIC } }",
    );
    folder.write("tool", format!("#!/bin/sh\n{script}\n"));
    folder.run("mkdir t && install tool t/singleton_driver_d").shows(0, "");
    squall(&folder, "run")
}

/// Returns a command that writes an assertion. Nothing escapes its detail.
fn always(message: &str, condition: bool, detail: &str) -> String {
    let fields = r#""assert_type":"always","display_type":"Always","hit":true,"must_hit":true"#;
    let record = format!(r#"{fields},"message":"{message}","condition":{condition},"details":{{"got":"{detail}"}}"#);
    format!("echo '{{\"antithesis_assert\":{{{record}}}}}' > /dev/assertions\n")
}

const ACTION: &str = "actions.tidy.command = ['./tool']";
const PROBE: &str = "nodes.db.ready.command = ['./tool']";
const CHECK: &str = "check.command = ['./tool']";
const OF_CLIENT: &str = "clients.script = ['sleep', '99']\nactions.tidy = { command = ['./tool'], on = 'clients' }";

#[test]
fn report_of_a_sanitizer_and_broken_assertion_fail_in_each_process() {
    for (script, failure) in
        [(format!("echo '{REPORT}' >&2"), "sim::sanitizer"), (always("sound", false, ""), "assert.sound")]
    {
        for keys in [ACTION, OF_CLIENT, PROBE, CHECK, "setup.command = ['./tool']", "nodes.db.init = ['./tool']"] {
            run(keys, &script).shows(1, failure);
        }
        run_test_command(&format!("{script}\nexit 1")).shows(1, failure);
    }
}

#[test]
fn report_of_a_command_names_it_and_may_come_after_its_end() {
    let summary =
        "echo '==7==ERROR: AddressSanitizer: SEGV'; sleep 0.01; echo 'SUMMARY: AddressSanitizer: SEGV db.c:5'";
    run(ACTION, summary).shows(1, "n1 has a report of AddressSanitizer: SEGV db.c:5, from its command \"tool\"");
    run(PROBE, &format!("(sleep 0.1; echo '{REPORT}') &")).shows(1, "division by zero");
    run(ACTION, &format!("printf '{REPORT}'")).shows(1, "division by zero");
}

#[test]
fn forbidden_line_fails_in_an_action_and_a_test_command_but_not_in_a_probe() {
    run(ACTION, "echo PANIC").shows(1, "s::output: n1 ran `tidy`, which printed \"PANIC\"");
    run_test_command("echo PANIC >&2").shows(1, "c::output: n1 ran `t/singleton_driver_d`, which printed");
    for keys in [PROBE, CHECK, OF_CLIENT] {
        run(keys, "echo PANIC").shows(0, "all properties hold");
    }
    run(ACTION, "echo no PANIC").shows(0, "all properties hold");
}

#[test]
fn known_failure_matches_the_line_of_an_action_a_check_or_a_report() {
    for (keys, script, property) in [
        (ACTION, "echo by zero; echo PANIC".to_owned(), "output"),
        (ACTION, format!("echo '{REPORT}'"), "sanitizer"),
        (CHECK, format!("echo '{REPORT}'"), "sanitizer"),
        (CHECK, "echo by zero; echo bye; exit 1".to_owned(), "check"),
    ] {
        for (pattern, code, word) in [("by zero", 0, "sim: KNOWN"), ("overflow", 1, "sim: FAILED")] {
            let known = format!("known.old = {{ reason = 'r', property = '{property}', output = '{pattern}' }}");
            with_tool(&format!("faults.only = []\n{keys}\n{known}"), &script).fuzz(4).shows(code, word);
        }
    }
}

#[test]
fn script_needs_only_the_message_and_the_condition_of_an_assertion() {
    let script =
        |fields: &str| format!(r#"echo '{{"antithesis_assert":{{"message":"kept"{fields}}}}}' > /dev/assertions"#);
    run(ACTION, &script(r#","condition":true"#)).shows(0, "");
    run(ACTION, &script(r#","condition":false,"details":7"#)).shows(1, r#"broke the assertion "kept", with 7"#);
    run(ACTION, &script(r#","condition":false,"display_type":"Sometimes""#)).shows(0, "");
    run(ACTION, &script(r#","condition":true,"display_type":"Unreachable""#)).shows(1, "s::assert.kept");
    run(ACTION, &script("")).shows(70, "missing field `condition`").shows(70, "write lines such as");
}

#[test]
fn assertion_without_a_location_shows_none() {
    let folder = with_tool(&format!("faults.only = []\n{CHECK}"), &always("kept", false, "7"));
    folder.run("squall replay s.toml --seed 1").shows(1, r#"Always("kept"), with {"got":"7"}"#);
}

#[test]
fn malformed_record_hides_no_later_one() {
    let unclosed = r#"echo '{"antithesis_assert":{"hit":true' > /dev/assertions"#.to_owned() + "\n";
    for malformed in
        [always("size", true, "5\""), always("size", true, "\"}}}"), unclosed, "echo hi > /dev/assertions\n".into()]
    {
        run(ACTION, &format!("{malformed}sleep 0.1\n{}", always("kept", false, ""))).shows(1, "s::assert.kept");
        run(ACTION, &(malformed + &always("kept", true, ""))).shows(70, "is no record of the Antithesis SDK");
    }
}

#[test]
fn malformed_last_record_is_refused() {
    for keys in [ACTION, CHECK] {
        run(keys, &always("kept", false, "5\"")).shows(70, r#"it does not end: `{"antithesis_assert""#);
    }
}

#[test]
fn record_may_span_lines_quote_another_one_or_be_cut_by_a_kill() {
    let in_two_writes = always("kept", true, "a}' > /dev/assertions; sleep 0.1; echo 'b");
    let quoting = always("kept", true, r#"", "of": {"antithesis_setup": {}}, "more": ""#);
    let cut = r#"test -e cut || { : > cut; printf '{"antithesis_assert":{"mess' > /dev/assertions; sleep 99; }"#;
    for (keys, script) in
        [(ACTION, in_two_writes), (ACTION, quoting), (PROBE, format!("{cut}\n{}", always("kept", true, "")))]
    {
        run(keys, &script).shows(0, "all properties hold");
    }
}

/// Whether the runner of GitHub Actions would obey a line of this text.
fn has_workflow_command(text: &str) -> bool {
    text.split(['\n', '\r']).any(|line| line.trim_start().starts_with("::error") || line.contains("##[error]"))
}

#[test]
fn workflow_command_of_a_program_stays_text() {
    let lines = r"printf '::error::one\n \t::error file=a::two\nx\r::error::three\nx ##[error]four\n'";
    let folder = with_tool("", &format!("{lines}; sleep 0.1; echo 'PANIC ##[error]four'; sleep 99"));
    folder.write("s.toml", IDLE.replace("'sleep', '99'", "'./tool'"));
    for command in [
        "run s.toml",
        "fuzz s.toml --base 1 --seeds 4 --no-shrink --junit a.xml --markdown a.md --json a.json 2>&1; cat a.*",
        "replay s.toml sim-seeds/s/*.json --trace text",
        "replay s.toml sim-seeds/s/*.json --trace columns",
        "replay s.toml sim-seeds/s/*.json --trace jsonl",
        "corpus check s.toml",
    ] {
        let text = folder.run(&format!("squall {command}")).text;
        assert!(text.contains("error]four") && !has_workflow_command(&text), "{command}: {text}");
    }
}

#[test]
fn exec_gives_no_command_to_a_runner_and_each_byte_to_a_file() {
    let folder = with_tool(
        "faults.only = []",
        r"printf ' :'; sleep 0.1; printf ':error::one\r::1 a::b\n#'; sleep 0.1; printf '#[error]two'",
    );
    let exec = |variable: &str, end: &str| {
        folder
            .run(&format!("{variable} \"$0\" exec s.toml --seed 1 --at 0.5s --node db1 -- sh -c \"$(cat tool)\" {end}"))
            .text
    };
    let exact = " ::error::one\r::1 a::b\n##[error]two";
    assert_eq!(exec("GITHUB_ACTIONS=true", ""), " \\::error::one\r::1 a::b\n##\\[error]two");
    assert_eq!([exec("GITHUB_ACTIONS=true", "> file; cat file"), exec("", "")], [exact; 2]);
}
