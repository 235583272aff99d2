//! The reports of sanitizers. The texts are those of GCC and Go.

use crate::folder::{Ended, Folder};

/// Runs a node that prints each line in a step of its own, and goes on.
fn printing(text: &str) -> Ended {
    let folder = Folder::with("");
    folder.write("text", format!("{text}\n"));
    folder.write("db.sh", r#"while IFS= read -r line; do echo "$line" >&2; sleep 0.002; done < $1; exec sleep 99"#);
    folder.calmly("nodes.db.command = ['sh', 'db.sh', 'text']")
}

#[test]
fn undefined_behaviour_fails_the_run_in_a_child_and_before_an_excused_exit() {
    let folder = Folder::with("");
    folder.compile("careless", &["-fsanitize=undefined"]);
    for scenario in [
        "nodes.db.command = ['./careless', 'child', 'overflow', 'wait']",
        "nodes.db = { command = ['./careless', 'overflow', 'wait'], env.UBSAN_OPTIONS = 'log_path=/tmp/report' }",
        "nodes.db = { command = ['./careless', 'overflow'], restart_codes = [1] }",
        "nodes.db.command = ['sleep', '99']\nsetup.command = ['./careless', 'overflow']",
    ] {
        folder
            .calmly(scenario)
            .shows(1, "sim::sanitizer")
            .shows(1, "UndefinedBehaviorSanitizer: signed integer overflow");
    }
}

#[test]
fn a_use_after_free_shows_the_report_of_address_sanitizer() {
    let folder = Folder::with("");
    folder.compile("careless", &["-fsanitize=address"]);
    let ended = folder.calmly("nodes.db.command = ['./careless', 'dangle']");
    ended.shows(1, "n1 has a report of AddressSanitizer: heap-use-after-free").shows(1, "freed by thread T0 here:");
    // The check for leaks would end this run at a limit of the harness.
    folder.calmly("nodes.db.command = ['./careless']").shows(1, "sim::stopped");
}

#[test]
fn a_report_can_take_several_steps_or_lack_its_end() {
    printing("WARNING: DATA RACE\n  runtime.mapassign()\n  main.put()\n==================")
        .shows(1, "Go's race detector: data race in main.put\n  output: WARNING: DATA RACE\n");
    printing("WARNING: ThreadSanitizer: data race (pid=9)\nSUMMARY: ThreadSanitizer: data race db.c:5 in main")
        .shows(1, "n1 has a report of ThreadSanitizer: data race db.c:5 in main");
    printing("\x1b[1m\x1b[31m==9==ERROR: AddressSanitizer: SEGV on unknown address")
        .shows(1, "of AddressSanitizer: SEGV");
}

#[test]
fn ordinary_lines_are_no_reports() {
    let lines = [
        "http: panic serving 10.0.0.2:4321: runtime error: index out of range [3] with length 2",
        "2024/01/02 12:00:00: runtime error: invalid memory address or nil pointer dereference",
        "rule.lua:3:14: runtime error: no such key",
        "ERROR: HtmlSanitizer: bad tag",
        "==9==WARNING: AddressSanitizer failed to allocate 0x4000000000000 bytes",
    ];
    printing(&lines.join("\n")).shows(0, "");
}

#[test]
fn a_sanitizer_that_cannot_start_is_a_limit_of_the_harness() {
    for line in [
        "FATAL: ThreadSanitizer: unexpected memory mapping 0x10000-0x20000",
        "==9==ERROR: AddressSanitizer failed to allocate 0xdfff0001000 (15392894357504) bytes",
        "==9==LeakSanitizer has encountered a fatal error.",
    ] {
        printing(line).shows(70, "n1 has a sanitizer that cannot work in the simulation");
    }
}
