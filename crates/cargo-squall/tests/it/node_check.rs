//! The command `check` inside the nodes.

use effort::effort;

use crate::compose::{project, squall};
use crate::folder::{Folder, service};

/// The nodes leave their names in a file.
fn cluster(check: &str) -> String {
    format!(
        "duration = '1s'\nrecover_within = '3s'\nfaults.max_restarts = 1
        nodes.db = {{ count = 2, command = ['sh', '-c', 'echo {{name}} > own; exec sleep 9999'] }}
        nodes.web.command = ['sleep', '9999']
        check = {{ on = 'db', command = ['sh', '-c', '{check}'] }}\n"
    )
}

#[test]
fn check_runs_in_each_node_of_its_group_without_a_client() {
    let ended = Folder::with(cluster("read name < own; echo found $name")).run("squall run s.toml");
    ended.shows(0, "db1  > found db1").shows(0, "db2  > found db2").shows(0, "check:    passed");
    assert!(!ended.text.contains("web1 >") && !ended.text.contains("c1"), "{}", ended.text);
    Folder::with(cluster("exec sleep 99")).run("squall run s.toml").shows(2, "the check on n1 did not end");
}

#[test]
fn failure_names_the_node_and_its_last_line_and_can_be_known() {
    let file = cluster("echo corrupt page; test {number} = 1");
    Folder::with(&file)
        .fuzz(1)
        .shows(1, "s::check")
        .shows(1, "ran the check in db2, which exited with 1")
        .shows(1, "corrupt page");
    let known = "known.page = { reason = 'It is reported.', property = 'check', output = 'corrupt page' }";
    Folder::with(file + known).fuzz(1).shows(0, "It is reported.");
}

#[test]
fn check_waits_for_the_clients_and_warns_without_data() {
    let check = "check = { on = 'db', command = ['sh', '-c', 'while read line; do echo saw $line; done < journal'] }\n";
    let ended = Folder::with(check.to_owned() + &service("counter", "sound")).run("squall run s.toml");
    let lines = Vec::from_iter(ended.shows(0, "> saw add").text.lines());
    let count = |part| lines.iter().filter(|line| line.contains(part)).count();
    assert_eq!(count("> saw "), count(" < "), "{}", ended.text);

    if effort(false, true) {
        let idle = cluster("true").replace("echo {name} > own; ", "");
        Folder::with(idle).fuzz(8).shows(4, "check_without_data");
    }
}

#[test]
fn check_runs_in_the_container_of_a_service() {
    let file = |on: &str| {
        format!(
            "services:\n  a: {{ image: db, environment: [WHO=a], healthcheck: {{ disable: true }} }}
  b: {{ image: db, x-squall: {{ completes: true }} }}
x-squall: {{ check: {{ on: {on}, command: [sh, -c, 'echo I am $$WHO; exit 3'] }} }}"
        )
    };
    let folder = project(&file("b"));
    squall(&folder, "list").shows(64, "check.on: expected a service that still runs at the end");
    folder.write("c.yaml", file("c"));
    squall(&folder, "list").shows(64, r#"check.on: expected one of ["a", "b", "clients"]; received "c""#);
    folder.write("c.yaml", file("a").replace("x-squall: { completes: true }", "healthcheck: { disable: true }"));
    squall(&folder, "run").shows(1, "ran the check in a, which exited with 3").shows(1, "I am a");
}
