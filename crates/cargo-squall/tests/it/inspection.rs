//! `squall run` and `squall exec`.

use crate::folder::{Folder, service};

/// A node that notes each second in a file, without a sync.
const CLOCK: &str = r#"duration = '5s'
faults = { only = ['crash', 'pause'], styles.cold = 1 }
[nodes.db]
count = 2
env.OWNER = '{name}'
command = ['sh', '-c', 'cd /; n=0; while :; do echo $n > /sim/clock; n=$((n + 1)); sleep 1; done']
"#;

#[test]
fn run_prints_each_line_under_its_name_and_calls_change_nothing() {
    let folder = Folder::with(service("register", "sound"));
    let ended = folder.run("squall run s.toml");
    ended.shows(0, " db1 | listening\n").shows(0, " c2  < write ").shows(0, "operations; 0 rejected, 0 unknown");
    let traced = folder.run("squall run s.toml --calls");
    traced
        .shows(0, "db1 : [1] write(2, \"listening\\n\", 10) = 10")
        .shows(0, "10.0.0.1:7000, 16) = -1 EINPROGRESS")
        .shows(0, ") <unfinished>")
        .shows(0, " = -1 ENOENT");
    assert!(traced.text.lines().filter(|line| !line.contains(" : [")).eq(ended.text.lines()));
}

#[test]
fn output_cannot_steer_the_terminal() {
    let folder = Folder::with(r#"nodes.db.command = ['sh', '-c', 'printf "a\033]0;b\007\377"; exec sleep 99']"#);
    let ended = folder.run("squall run s.toml");
    assert!(!ended.shows(0, "db1 | a").text.contains(['\x1b', '\x07']));
}

/// Returns a case in which `db1` is paused from 1 s to 2 s, and down from 3 s to 4 s.
fn clock() -> Folder {
    let folder = Folder::with(CLOCK);
    folder.run("squall replay s.toml --seed 1 --without crash,pause --save case.json --with 'at 1s pause n1 for 1s' --with 'at 3s crash n1 for 1s'").shows(0, "");
    folder
}

#[test]
fn exec_sees_the_node_at_that_moment() {
    let folder = clock();
    let exec = |rest: &str| folder.run(&format!("squall exec s.toml case.json {rest}"));
    let look =
        "--at 2.5s --node db2 -- sh -c 'echo $OWNER; cat clock /proc/1/comm; od -N8 /dev/urandom; exit 7' x.toml -V";
    assert_eq!(exec(look).shows(7, "db2\n2\nsh\n").text, exec(look).text);
    // Neither the faults nor the end of the run come while the command runs.
    exec("--at 0.5 --node n1 -- sh -c 'sleep 20; cat clock'").shows(0, "20\n");
    exec("--at 0.5 --node n1 -- yes | head -n 1").shows(0, "y\n");

    for (rest, code, line) in [
        ("--at 1.5s --node db1 -- true", 64, "db1 is paused at 1.500s"),
        ("--at 3.5s --node db1 -- true", 64, "db1 is down at 3.500s"),
        ("--at 1h --node db1 -- true", 64, "the run ends before, at 5.0"),
        ("--at 1s --node db3 -- true", 64, "expected one of db1, db2"),
        ("--at 1s --node db2 -- sleep 99", 64, "db2 still runs the command after 60s"),
        ("--at 1s --node db2 -- absent", 127, "cannot run \"absent\""),
    ] {
        assert_eq!(exec(rest).shows(code, line).text.lines().count(), 1);
    }
}

#[test]
fn exec_outlasts_the_failure_of_another_node() {
    let folder =
        Folder::with("faults.only = []\nnodes.a = { count = 2, command = ['sleep', '{number}0'] }\nduration = '30s'");
    folder.run("squall exec s.toml --seed 1 --at 9s --node a2 -- sh -c 'sleep 2; echo late'").shows(0, "late");
    folder.run("squall exec s.toml --seed 1 --at 9s --node a1 -- sleep 2").shows(64, "a1 has stopped at 10.");
}

#[test]
fn export_has_the_files_of_that_moment() {
    let folder = clock();
    folder
        .run("squall replay s.toml case.json --export-disk a --at 2.5s 2>&1 && cat a/n2/sim/clock")
        .shows(0, "at 2.500s\n2\n");
    folder.run("squall replay s.toml case.json --export-disk b --at 9s").shows(64, "the run ends before");
    folder.run("test -e b").shows(1, "");
}
