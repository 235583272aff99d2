//! The default traffic of a Compose file.

use std::fs;

use serde_json::{Value, json};

use crate::compose::{project, squall};
use crate::folder::Folder;

const RESTART: &str = "replay --seed 1 --with 'at 1s stop n1 for 1s'";
const SOUND: &str = "command: [exec /site 80 0 0 200]";

fn with_guests() -> Folder {
    let folder = project("");
    folder.compile("site", &[]);
    folder
}

/// Writes a file without faults whose service `a` has these keys. `top` has further keys for `x-squall`.
fn write(folder: &Folder, keys: &str, others: &str, top: &str) {
    let settings = format!("duration: 3s, recover_within: 20s, faults: {{ only: [], styles: {{ storm: 1 }} }}, {top}");
    let site = "x-site: &site { image: db, volumes: [./site:/site:ro], ports: ['127.0.0.1:8080:80'] }";
    folder.write(
        "c.yaml",
        format!("{site}\nx-squall: {{ {settings} }}\nservices:\n  a: {{ <<: *site, {keys} }}\n  {others}"),
    );
}

/// Returns the key for a server that has other arguments after its first start.
fn changing(before: &str, after: &str) -> String {
    format!("command: ['mkdir /old && exec /site 80 {before}; exec /site 80 {after}']")
}

#[test]
fn a_dead_connection_to_the_database_fails_and_a_new_one_passes() {
    let folder = with_guests();
    let file = "services:
  db: { image: db, volumes: [./site:/site:ro], command: [exec /site 5432 0 0 0], ports: [5432] }
  web: { image: db, volumes: [./site:/site:ro], command: [exec /site 80 0 0 200], ports: [80], environment: [DB=10.0.0.1] }";
    folder.write("c.yaml", file);
    squall(&folder, "fuzz --seeds 20 --base 1 --jobs 1 --no-shrink --out found")
        .shows(2, "web (n2) answered `GET /` on port 80 with 200 before the faults, but failed ")
        .shows(2, "(it last answered 500 \"text\")")
        .shows(2, "the query failed");
    folder.write("c.yaml", file.replace("DB=", "FIXED=1, DB="));
    let ended = squall(&folder, "fuzz --seeds 3 --base 1 --jobs 1");
    assert!(!ended.shows(0, "ok_get").text.contains("no_traffic"), "{}", ended.text);
}

#[test]
fn a_page_must_answer_as_well_as_before_and_for_good() {
    let folder = with_guests();
    for (before, after, code) in [
        // A pool with 40 dead connections, a slow starter, and two rate limits.
        ("0 0 200", "40 500 200", 0),
        ("20 502 200", "0 0 502", 2),
        ("0 0 200", "0 0 429", 0),
        ("0 0 200", "0 0 302", 0),
        // One of four workers stays broken.
        ("0 0 200", "0 0 200 200 200 500", 2),
        ("0 0 200", "0 0 404", 2),
        ("0 0 401", "0 0 404", 0),
        ("0 0 404", "0 0 502", 2),
        ("0 0 200 500", "0 0 500", 0),
    ] {
        write(&folder, &changing(before, after), "", "");
        squall(&folder, RESTART).shows(code, if code == 0 { "all properties hold" } else { "a (n1) answered `GET /`" });
    }
}

#[test]
fn a_redirect_is_followed_and_a_leader_may_become_a_standby() {
    let folder = with_guests();
    write(&folder, &format!("{}, x-squall: {{ paths: [/moved] }}", changing("0 0 200", "0 0 500")), "", "");
    squall(&folder, RESTART).shows(2, "answered `GET /moved` on port 80 with 200");
    let keys = changing("0 0 $$FIRST", "0 0 503");
    let standby = format!("b: {{ <<: *site, {keys}, environment: [FIRST=503] }}");
    write(&folder, &format!("{keys}, environment: [FIRST=200]"), &standby, "");
    squall(&folder, RESTART).shows(0, "all properties hold");
}

#[test]
fn a_run_shows_what_it_has_learned_and_leaves_other_protocols_alone() {
    let (folder, foreign) = (with_guests(), "command: [exec /site 80 0 0 0]");
    let others = format!(
        "cache: {{ <<: *site, {foreign} }}
  db: {{ <<: *site, ports: [3306], command: [exec /site 3306 0 0 0] }}
  exposed: {{ <<: *site, ports: [], expose: [80], {foreign} }}
  inner: {{ <<: *site, networks: [inner], {foreign} }}
  off: {{ <<: *site, x-squall: {{ paths: [] }}, {foreign} }}
networks: {{ inner: {{ internal: true }} }}"
    );
    let keys = format!("{SOUND}, scale: 2, x-squall: {{ paths: [/, /moved] }}");
    write(&folder, &keys, &others, "setup: { command: [sleep, 1] }, check: { command: [stat, /] }");
    let ended = squall(&folder, "run");
    ended.shows(0, "traffic:  GET a1:80/ answers 200\n").shows(0, "GET a2:80/moved answers 200\n");
    ended.shows(0, "GET cache:80/ is left out: it does not speak HTTP").shows(0, "check:    passed");
    assert_eq!(ended.shows(0, "came without a host").text.matches("a stranger came").count(), 1);

    write(&folder, &format!("{SOUND}, x-squall: {{ paths: [/endless] }}"), "", "");
    squall(&folder, "run").shows(0, "GET a:80/endless answers 200\n");
}

#[test]
fn a_path_that_cannot_answer_is_a_mistake() {
    let folder = with_guests();
    for (keys, line) in [
        (
            "x-squall: { paths: [/, /typo] }",
            "expected /typo to answer with a status below 400, 10 times in a row without faults; a:80 answered 404",
        ),
        ("x-squall: { paths: [api] }", "expected a path such as /api/items"),
        ("x-squall: { paths: [\"/ HTTP/1.1\\r\\n\"] }", "expected a path such as /api/items"),
        ("ports: [53/udp], x-squall: { paths: [/] }", "expected a lasting service with a TCP port in `ports`"),
    ] {
        write(&folder, &format!("{SOUND}, {keys}"), "", "");
        let ended = squall(&folder, "replay --seed 1");
        assert_eq!(
            ended.shows(64, "services.a.x-squall.paths").shows(64, line).text.lines().count(),
            1,
            "{}",
            ended.text
        );
    }
}

#[test]
fn own_clients_and_older_cases_get_no_traffic() {
    let (folder, broken) = (with_guests(), changing("0 0 200", "0 0 500"));
    write(&folder, &broken, "", "clients: { image: db, script: [sleep 99] }");
    squall(&folder, RESTART).shows(0, "all properties hold");

    write(&folder, &broken, "", "");
    squall(&folder, &format!("{RESTART} --save case.json")).shows(2, "c::recovery");
    let mut case: Value = serde_json::from_slice(&fs::read(folder.0.join("case.json")).unwrap()).unwrap();
    case["workload"]["clients"] = json!([]);
    folder.write("case.json", case.to_string());
    squall(&folder, "replay case.json").shows(0, "all properties hold");
}
