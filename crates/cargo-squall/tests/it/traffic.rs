//! The default traffic of a Compose file. Unit tests have the rule for good answers.

use std::fs;

use serde_json::{Value, json};

use crate::compose::{project, squall};
use crate::folder::Folder;

const RESTART: &str = "replay --seed 1 --with 'at 500ms stop n1 for 100ms'";

fn with_guest() -> Folder {
    let folder = project("");
    folder.compile("site", &[]);
    folder
}

/// Writes a file without faults. `settings` has further keys for `x-squall`.
fn write(folder: &Folder, services: &str, settings: &str) {
    let calm = "duration: 1s, recover_within: 3s, faults: { only: [], styles: { storm: 1 } }";
    let site = "{ image: db, volumes: [./site:/site:ro], ports: ['127.0.0.1:8080:80'], command: [exec /site 80 200] }";
    folder
        .write("c.yaml", format!("x-site: &site {site}\nx-squall: {{ {calm}, {settings} }}\nservices:\n  {services}"));
}

#[test]
fn a_dead_connection_to_the_database_fails_unless_the_case_has_no_traffic() {
    let folder = with_guest();
    let services = "db: { <<: *site, command: [exec /site 5432 0], ports: [5432] }
  web: { <<: *site, environment: [DB=10.0.0.1] }";
    write(&folder, &services.replace("DB=", "FIXED=1, DB="), "");
    squall(&folder, RESTART).shows(0, "all properties hold");
    write(&folder, services, "");
    squall(&folder, &format!("{RESTART} --save case.json"))
        .shows(2, "web (n2) answered `GET /` on port 80 with 200 before the faults, but failed ")
        .shows(2, "(it last answered 500 \"text\")")
        .shows(2, "the query failed");

    let mut case: Value = serde_json::from_slice(&fs::read(folder.0.join("case.json")).unwrap()).unwrap();
    (case["workload"]["clients"], case["reached"]) = (json!([]), json!([]));
    folder.write("case.json", case.to_string());
    squall(&folder, "replay case.json").shows(0, "all properties hold");
    write(&folder, services, "clients: { image: db, script: [sleep 99] }");
    squall(&folder, RESTART).shows(0, "all properties hold");
}

/// Returns a service that answers in another way after its restart.
fn changing(name: &str, before: &str, after: &str, keys: &str) -> String {
    let script = format!("mkdir /old && exec /site 80 {before}; exec /site 80 {after}");
    format!("{name}: {{ <<: *site, command: ['{script}'], {keys} }}")
}

#[test]
fn a_page_works_if_a_browser_gets_it_as_before() {
    let folder = with_guest();
    for (before, after, keys, code, part) in [
        ("200", "cut", "", 2, "(it last broke off a body with the status 200)"),
        ("200", "loop", "", 2, "(it last redirected more than 20 times)"),
        ("200", "stray", "", 2, "but led to \"localhost:81\", where no page is published"),
        ("200", "login", "", 2, "but led to \"https://login.example/\", outside of the project"),
        ("200", "later", "", 0, "all properties hold"),
        ("200", "429", "", 2, "(it last answered 429"),
        ("200", "500", "environment: ['HOST=localhost:8080']", 2, "(it last answered 500"),
        ("200", "500", "environment: ['HOST=localhost:90'], ports: ['91:80', '90:80']", 2, "(it last answered 500"),
        ("stray", "stray", "x-squall: { paths: [/] }", 0, "all properties hold"),
        ("login", "login", "x-squall: { paths: [/] }", 0, "all properties hold"),
        ("events", "events", "x-squall: { paths: [/] }", 0, "all properties hold"),
    ] {
        write(&folder, &changing("web", before, after, keys), "");
        squall(&folder, RESTART).shows(code, part);
    }
    write(&folder, &changing("web", "200", "later", ""), "");
    folder.write("c.yaml", fs::read_to_string(folder.0.join("c.yaml")).unwrap().replace("only: []", "only: [stop]"));
    squall(&folder, "fuzz --seeds 4 --base 1").shows(0, "`GET web:80/` still answered 429 after the heal");
}

#[test]
fn a_page_is_excused_only_if_another_node_has_taken_it_over() {
    let (folder, both) = (with_guest(), format!("{RESTART} --with 'at 500ms stop n2 for 100ms'"));
    for (before, after, code) in [("503", "200", 0), ("404", "200", 0), ("404", "404", 2), ("200", "200", 2)] {
        let services = [changing("a", "200", "503", ""), changing("b", before, after, "ports: ['8081:80']")];
        write(&folder, &services.join("\n  "), "");
        squall(&folder, &both).shows(code, if code == 0 { "all properties hold" } else { "a (n1) answered `GET /`" });
    }
    let services = [changing("a", "200", "login", ""), changing("b", "login", "200", "ports: ['8081:80']")];
    write(&folder, &services.join("\n  "), "");
    squall(&folder, &both).shows(0, "all properties hold");
}

#[test]
fn a_run_shows_what_it_has_learned_and_refuses_a_path_that_cannot_answer() {
    let folder = with_guest();
    let services = "cache: &foreign { <<: *site, command: [exec /site 80 0] }
  db: { <<: *site, ports: [3306], command: [exec /site 3306 0] }
  exposed: { <<: *foreign, ports: [], expose: [80] }
  inner: { <<: *foreign, networks: [inner] }
  leader: &peer { <<: *site, command: [exec /site 80 $$STATUS], environment: [STATUS=200] }
  standby: { <<: *peer, environment: [STATUS=503] }
  unwanted: { <<: *foreign, x-squall: { paths: [] } }
  web: { <<: *site, scale: 2 }
networks: { inner: { internal: true } }";
    write(&folder, services, "setup: { command: [stat, /] }, check: { command: [stat, /] }");
    let ended = squall(&folder, "run");
    ended.shows(0, "traffic:  GET web1:80/ answers 200\n").shows(0, "GET web2:80/ answers 200\n");
    ended.shows(0, "GET leader:80/ answers 200\n").shows(0, "check:    passed");
    ended.shows(0, "GET cache:80/ is left out: it does not speak HTTP");
    assert_eq!(ended.shows(0, "came without a host").text.matches("a stranger came").count(), 1);

    write(&folder, "a: *site", "setup_complete: true");
    let text = squall(&folder, "run").text;
    assert!(text.contains("no service reported `setup_complete`") && !text.contains("answers 200"), "{text}");

    for (keys, line) in [
        ("x-squall: { paths: [/, /typo] }", "expected /typo to respond with a status below 400"),
        ("x-squall: { paths: [\"/ HTTP/1.1\\r\\n\"] }", "expected a path such as /api/items"),
        ("ports: [53/udp], x-squall: { paths: [/] }", "expected a lasting service with a TCP port in `ports`"),
    ] {
        write(&folder, &format!("a: {{ <<: *site, {keys} }}"), "");
        let ended = squall(&folder, "replay --seed 1");
        ended.shows(64, "services.a.x-squall.paths").shows(64, line);
        assert_eq!(ended.text.lines().count(), 1, "{}", ended.text);
    }
}
