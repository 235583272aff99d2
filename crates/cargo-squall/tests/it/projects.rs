//! The first campaign of a project: its files, its pages, its stock databases, and the names outside of it.

use serde_json::{Value, json};
use tar::EntryType::Regular;

use crate::archives::{archive, image, layer_with};
use crate::compose::{project, squall};
use crate::folder::Folder;

const LISTEN: &str = "exec /.scenario/_/_/_/_/service listen 53";

#[test]
fn server_finds_its_packages_and_changes_no_real_file() {
    let folder = Folder::with("duration = '1s'\nfaults.only = []\nnodes.a.command = ['sh', 'a.sh']");
    folder.run("mkdir -p node_modules/a .venv; echo one > node_modules/a/x; echo two > .venv/y").shows(0, "");
    let changes =
        "echo new | tee node_modules/a/x .venv/z; rm .venv/y; mv node_modules/a node_modules/b; rm node_modules";
    folder.write("a.sh", format!("echo $(cat node_modules/a/x .venv/y); {changes}; sync; exec sleep 9"));
    let list = "find node_modules .venv -printf '%p %T@ %m\n' -type f -exec cat {} +";
    let before = folder.run(list).text;
    folder.run("squall run s.toml").shows(0, "| one two\n");
    assert_eq!(folder.run(list).text, before);
}

#[test]
fn program_of_a_virtual_environment_needs_no_activation() {
    let folder = Folder::with("duration = '1s'\nfaults.only = []\nnodes.a.command = ['nap', '9']");
    folder.run("mkdir -p .venv/bin; cp /bin/sleep .venv/bin/nap; squall run s.toml").shows(0, "all properties hold");
}

#[test]
fn manifest_of_node_gets_a_hint_only_if_it_changes_the_program() {
    let folder = Folder::with("duration = '1s'\nnodes.a.command = ['sh', '-c', 'cat pack\"\"age.json; sleep 99']");
    for (manifest, has_hint) in [(r#"{"dependencies": {}}"#, false), (r#"{"type": "module"}"#, true)] {
        folder.write("package.json", manifest);
        let ended = folder.run("squall run s.toml");
        assert_eq!(ended.text.contains("lies beside the scenario file"), has_hint, "{}", ended.text);
    }
}

#[test]
fn hidden_file_is_named_with_the_key_and_init_copies_it() {
    let folder = Folder::with("nodes.a.command = ['sh', 'a.sh']");
    folder.write(
        "a.sh",
        format!("set -e; cat data.db > /dev/null; cat extra.conf state.txt || :; : > state.txt; {LISTEN}"),
    );
    folder.write("data.db", b"a\0b");
    ["extra.conf", "state.txt", "unread.txt"].iter().for_each(|name| folder.write(name, "text\n"));
    let hint =
        "found no \"data.db\", which lies beside the scenario file; if it needs that, list it under the key `copy`";
    folder.run("squall run s.toml").shows(1, hint);
    folder.run("squall replay s.toml --seed 1").shows(1, hint);
    // The server can do without the last two, and writes the last one itself.
    folder.run("squall init new.toml -- sh a.sh").shows(0, "copies:  data.db, extra.conf\n");
}

#[test]
fn client_that_is_not_filled_in_is_a_mistake() {
    let folder = Folder::with("");
    folder.run("squall init db.toml -- ./service listen 53").shows(0, "fill in db-client.sh");
    folder
        .run("squall fuzz db.toml --seeds 2 --base 1")
        .shows(64, "clients.command: expected a client that is filled in");
    folder.run("ls sim-seeds/*/*.json").shows(2, "No such file");
}

#[test]
fn init_gives_an_http_server_traffic_that_notices_a_broken_page() {
    let folder = Folder::with("");
    folder.compile("site", &[]);
    let server = "sh -c '[ -e old ] && s=500 || s=$0; : > old; sync; exec /.scenario/_/_/_/_/site 80 $s'";
    folder
        .run(&format!("squall init web.toml -- {server} 200"))
        .shows(0, "the server's pages get requests during the faults");
    let restart = "squall replay web.toml --seed 1 --with 'at 500ms stop n1 for 100ms'";
    folder.run("sed -i '1i faults = { only = [], styles.storm = 1 }' web.toml").shows(0, "");
    folder.run(restart).shows(2, "web1 (n1) answered `GET /` on port 80 with 200 before the faults");
    folder.run(&format!("squall init closed.toml -- {server} 401")).shows(0, "no page was found");
    folder
        .run("sed -i 's/ready.port.*//' web.toml; squall run web.toml")
        .shows(64, "paths: expected `ready.port` beside it");
}

#[test]
fn traffic_finds_the_path_of_the_health_check_if_the_root_is_missing() {
    let folder = project(
        "services:
  web:
    { image: db, volumes: [./ledger:/ledger:ro], ports: [8000], command: [': > accounts-a; exec /ledger'],
      healthcheck: { test: ': curl http://localhost:8000/accounts/a' } }",
    );
    folder.compile("ledger", &["-w"]);
    squall(&folder, "run").shows(0, "GET web:8000/ answers 404\n").shows(0, "GET web:8000/accounts/a answers 200\n");
}

#[test]
fn outside_name_is_listed_until_a_stub_takes_it() {
    let lookup = "{ image: db, command: [bash, -c, ': < /dev/tcp/pay.vendor.test/80; [ -e old ] && exit 3; : > old; read -t 99 <> /dev/stdin'], stdin_open: true }";
    let folder = project(&format!("x-squall: {{ faults: {{ only: [] }} }}\nservices:\n  app: {lookup}"));
    folder.write("images/db.tar", image(json!({}), &[&layer_with(&["/bin/bash", "/bin/sync"])]));
    squall(&folder, "run").shows(0, "outside:  app looked up pay.vendor.test");
    squall(&folder, "replay --seed 1 --with 'at 1s stop n1 for 1s'").shows(1, "outside: app looked up pay.vendor.test");
    let stub = "{ image: db, command: [sleep, 99], networks: { default: { aliases: [pay.vendor.test] } } }";
    folder.write("c.yaml", format!("services:\n  app: {lookup}\n  stub: {stub}"));
    assert!(!squall(&folder, "run").shows(0, "all properties hold").text.contains("outside:"));
}

/// Each service overwrites a sector without a sync. After a restart it prints the text of a known failure and exits, if `REFUSES` is set.
fn with_databases(keys: &str) -> Folder {
    let script = "#!/bin/sh\n[ -e old ] && [ $REFUSES ] && echo bogus data in lock file && exit 1\n: > old; echo 1 > f; sync; while sleep 1; do echo 2 1<> f; done";
    let folder = project(&format!(
        "x-squall: {{ duration: 3s, {keys} }}
services:
  app: {{ image: db, command: [sh, /app], environment: [REFUSES=$APP] }}
  db: {{ image: db, command: [sh, -c, 'exec /bin/postgres'], environment: [REFUSES=$DB], volumes: [./postgres:/bin/postgres:ro] }}"
    ));
    folder.write("postgres", script);
    folder.run("chmod +x postgres").shows(0, "");
    let files = archive(0, [("app", Regular, script)]);
    folder.write("images/db.tar", image(json!({}), &[&layer_with(&["/bin/sh", "/bin/sleep", "/bin/sync"]), &files]));
    folder
}

#[test]
fn stock_database_alone_gets_atomic_sectors_unless_the_file_says_otherwise() {
    let is_torn = |folder: &Folder, node: &str| {
        squall(folder, "replay --seed 1 --save case.json").shows(0, "");
        let mut case: Value = serde_json::from_slice(&std::fs::read(folder.0.join("case.json")).unwrap()).unwrap();
        (case["disks"]["torn_ppm"], case["knobs"]["sim.unsynced_kept_ppm"]) = (1_000_000.into(), 0.into());
        (case["plan"]["items"], case["reached"]) = (json!([]), json!([]));
        folder.write("case.json", case.to_string());
        let replay = format!("replay case.json --with 'at 2s crash {node} for 100ms' --trace text");
        squall(folder, &replay).shows(0, "crashes").text.contains("torn")
    };
    let folder = with_databases("");
    let note =
        "c: db is a stock PostgreSQL, so its disk has no torn writes, and its known failure `lock_file` is accepted";
    squall(&folder, "fuzz --seeds 1 --base 1").shows(0, note);
    assert_eq!([is_torn(&folder, "n1"), is_torn(&folder, "n2")], [true, false]);
    drop(folder);
    assert!(is_torn(&with_databases("faults: { with: [torn_write] }"), "n2"));
}

#[test]
fn known_failure_of_a_stock_database_excuses_no_other_service() {
    let folder = with_databases("faults: { only: [stop] }");
    let fuzz = |variable| {
        folder.run(&format!(
            "export {variable}=1; {} c.yaml fuzz --seeds 4 --base 1 --no-shrink",
            crate::archives::SQUALL
        ))
    };
    fuzz("DB").shows(0, "db_lock_file: A crash during the start");
    fuzz("APP").shows(1, "sim: FAILED");
}
