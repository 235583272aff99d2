//! The start of a node: its order, its `init`, its sign of readiness, and its command.

use crate::folder::{Ended, Folder};

const SERVE: &str = "command = ['./service', 'serve', 'register', 'sound']";
const SLEEP: &str = "command = ['sleep', 9999]";
/// Crashes from the first moment on.
const COLD: &str = "duration = '2s'\nfaults = { only = ['crash', 'stop', 'unsynced_loss'], styles.cold = 1 }";

fn run(scenario: &str) -> Ended {
    Folder::with(format!("duration = '1s'\nrecover_within = '20s'\n{scenario}")).run("squall run s.toml")
}

#[test]
fn port_makes_a_node_ready_and_another_one_does_not() {
    let late = "[nodes.db]\ncommand = ['sh', '-c', 'sleep 2; exec /.scenario/_/_/_/_/service serve register sound']";
    run(&format!("{late}\nready.port = 7000")).shows(0, "db1 (n1) at 2.0");
    run(&format!("[nodes.db]\n{SERVE}\nready.port = 81"))
        .shows(2, "n1 did not listen on port 81 (it last opened port 7000)");
    let udp = "[nodes.db]\nready.port = 53\ncommand = ['./service', 'bind',";
    run(&format!("{udp} '0.0.0.0:53']")).shows(0, "db1 (n1) at 0.0");
    run(&format!("{udp} '127.0.0.1:53']")).shows(2, "only on loopback");
}

#[test]
fn command_inside_the_node_makes_it_ready() {
    let node = "[nodes.db]\nenv.FLAG = 'up'\ncommand = ['sh', '-c', 'cd /; sleep 1; touch /sim/up-db1; exec sleep 99']\nready.command";
    run(&format!("{node} = ['sh', '-c', 'test -e $FLAG-{{name}}']")).shows(0, "db1 (n1) at 1.");
    run(&format!("{node} = ['sh', '-c', 'test -e up-db1 || sleep 99']")).shows(0, "db1 (n1) at 12.");
    run(&format!("{node} = ['sh', '-c', 'echo no; exit 3']"))
        .shows(2, "n1 did not pass its `ready.command` (it last exited with 3 after the line \"no\")");
}

#[test]
fn init_runs_whole_and_once_for_each_disk_whatever_the_faults() {
    let folder = Folder::with(format!(
        r#"{}
[nodes.db]
count = 3
init = ['sh', '-ec', 'mkdir /data; sleep 0.3; echo {{name}} > /data/id']
command = ['sh', '-ec', 'read id < /data/id; test $id = {{name}}; exec sleep 9999']
ready.command = ['true']"#,
        COLD.replace("'stop'", "'stop', 'wipe'")
    ));
    assert_ne!(struck(folder.fuzz(8).shows(0, ""), "crash"), 0);
}

#[test]
fn init_that_fails_or_hangs_is_named() {
    run(&format!("[nodes.db]\n{SLEEP}\ninit = ['sh', '-c', 'echo no room; exit 2']"))
        .shows(1, "FAILED s::init: n1 ran its `init`, which called exit(2) after the line \"no room\"");
    run(&format!("[nodes.a]\n{SLEEP}\nafter = ['db']\n[nodes.db]\n{SLEEP}\ninit = ['sleep', 99]"))
        .shows(2, "n2 did not finish its `init`");
}

#[test]
fn faults_wait_for_an_init_that_needs_other_nodes() {
    let init = "['sh', '-c', 'sleep 1; exec /.scenario/_/_/_/_/service ask {db.addresses} read']";
    let folder = Folder::with(format!(
        "{COLD}\n[nodes.db]\n{SERVE}\nready.port = 7000\n[nodes.copy]\n{SLEEP}\nafter = ['db']\ninit = {init}"
    ));
    folder.run("squall replay s.toml --seed 1 --with 'at 0.5s crash n2 for 1s'").shows(0, "all properties hold");
    folder.run("sed -i s/stop/wipe/ s.toml; squall run s.toml").shows(64, "expected no fault `wipe`");
}

#[test]
fn known_line_of_one_node_excuses_no_other_process() {
    let known = |property| {
        format!(
            "duration = '1s'\nfaults = {{ only = [], styles.cold = 1 }}\nknown.k = {{ reason = 'r', property = '{property}', output = 'odd' }}\n"
        )
    };
    let odd = "[nodes.a]\ncommand = ['sh', '-c', 'echo odd; exec sleep 999']\n";
    Folder::with(known("recovery") + odd + "ready = 'never'").fuzz(1).shows(0, "sim: KNOWN");
    Folder::with(known("recovery") + odd + "[nodes.b]\nready = 'never'\n" + SLEEP)
        .fuzz(1)
        .shows(2, "b1 printed no line");
    Folder::with(known("stopped") + odd + "[clients]\ncommand = ['false']\nmodel = 'set'")
        .fuzz(1)
        .shows(1, "c1 stopped");
    Folder::with(known("init") + odd + "init = ['sh', '-c', 'echo odd; false']").fuzz(1).shows(0, "sim: KNOWN");
}

#[test]
fn group_starts_once_all_nodes_before_it_are_ready() {
    let db = "[nodes.db]\ncount = 2\ncommand = ['sh', '-c', 'sleep {number}; echo up; exec sleep 99']\nready = 'up'";
    run(&format!("[nodes.app]\n{SLEEP}\nafter = ['db']\n{db}")).shows(0, "app1 (n1) at 2.");
}

#[test]
fn no_fault_strikes_a_spared_group() {
    let once = "[nodes.app]\ncommand = ['sh', '-ec', 'mkdir once; sync; exec sleep 9999']";
    let folder = Folder::with(format!("{COLD}\n{once}\nfaults = false\n[nodes.db]\n{SLEEP}"));
    assert_ne!(struck(folder.fuzz(12).shows(0, ""), "crash"), 0);
    folder.write("s.toml", format!("{COLD}\n{once}\n[nodes.db]\n{SLEEP}"));
    folder.fuzz(12).shows(1, "sim::stopped");
}

#[test]
fn commands_have_numbers_and_lists_with_any_separator() {
    run(r#"[nodes.db]
count = 2
env = { N = 7, B = true }
command = ['sh', '-c', 'echo $N $B "$@"; exec sleep 99', 'sh', -1, 0.5, '{db.names sep=" "}', "{db sep=';': {name}:1}"]"#)
    .shows(0, "db2 | 7 true -1 0.5 db1 db2 db1:1;db2:1\n");
}

#[test]
fn mistakes_get_one_line() {
    let folder = Folder::with("");
    for (keys, line) in [
        (
            "after = ['b']\n[nodes.b]\ncommand = ['true']\nafter = ['a']",
            "the start order is circular: a after b after a",
        ),
        ("after = ['a']", "circular: a after a"),
        ("after = ['db']", "nodes.a.after: expected some of the groups [\"a\"]; received \"db\""),
        ("faults = false", "expected a group without `faults = false`"),
        ("ready.port = 70000", "line 3: nodes.a.ready.port: expected 1 to 65535"),
        ("ready = { port = 1, command = ['true'] }", "one of `ready.port` and `ready.command`"),
        ("ready.command = ['./absent']", "nodes.a.ready.command: cannot run"),
        ("init = 'initdb'", "expected a list of words"),
        ("env.A = '{a.names sep=;}'", "expected a separator in quotes"),
        ("env.A = [1]", "expected a text or a number"),
    ] {
        folder.write("s.toml", format!("[nodes.a]\n{SLEEP}\n{keys}"));
        assert_eq!(folder.run("squall run s.toml").shows(64, line).text.lines().count(), 1);
    }
}

/// Returns the first number in the row of a fault.
fn struck(campaign: &Ended, kind: &str) -> u64 {
    campaign.after(&format!("{kind} ")).split_whitespace().find_map(|word| word.parse().ok()).unwrap()
}
