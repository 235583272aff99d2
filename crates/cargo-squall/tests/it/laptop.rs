//! A suite finds what it has on a laptop: the directory of its project, the programs installed there, and servers on `localhost`.

use crate::archives::{image, layer_with};
use crate::compose::{project, squall};
use crate::folder::Folder;

const RUN: &str = "squall run s.toml";
const DB: &str = "nodes.db = { command = ['./ledger'], ready.port = 8000 }";
const ASK: &str = include_str!("guests/ask.sh");

/// The suite is the script `t.sh`, which no command names.
fn with_tests(tests: &str, keys: &str) -> Folder {
    let folder = Folder::with(format!("duration = '2s'\nsuite.command = ['bash', '-ec', '. ./t.sh']\n{DB}\n{keys}"));
    folder.compile("ledger", &["-w"]);
    folder.write("t.sh", format!("{ASK}\n{tests}"));
    folder
}

#[test]
fn suite_has_its_project_by_both_paths_and_changes_no_real_file() {
    let tests = r#"real=$(cat where); [ "$(cat .env)" = A=1 ]; [ -L link ]; [ "$(cat /sim/given)" = 2 ]
        echo $SRANDOM > "$real/new"; cmp new "$real/new"; echo changed > data"#;
    let folder = with_tests(tests, "suite.files.given = '2'");
    folder.run("pwd -P > where; echo A=1 > .env; echo kept > data; ln -s data link").shows(0, "");
    let ended = folder.run(RUN);
    assert!(!ended.shows(0, "all properties hold").text.contains("among real files"), "{ended:?}");
    folder.run("test ! -e new && cat data").shows(0, "kept");
}

#[test]
fn leftovers_of_campaigns_and_test_runs_are_hidden() {
    let folder = with_tests("echo found: $(find . -mindepth 1 -type d | sort).", "");
    let leftovers = "sim-seeds/s target/sim/cases a/__pycache__ a/.pytest_cache b/target/sim b/target/debug";
    folder.run(&format!("mkdir -p {leftovers} site-packages/__pycache__")).shows(0, "");
    folder.run(RUN).shows(0, "found: ./a ./b ./b/target ./b/target/debug ./site-packages ./site-packages/__pycache__.");
}

#[test]
fn option_finds_the_programs_of_the_project_before_those_of_the_machine() {
    let folder = Folder::with("nodes.db.command = ['sleep', 'infinity']\nclients.url = 'redis://db'");
    for (own, activation) in [("node_modules/.bin", ""), ("venv/bin", ""), (".venv/bin", ""), ("e/bin", "$PWD/e")] {
        folder.write("runner", "#!/bin/sh\necho runs $(readlink $0) and $(which true)");
        folder.run(&format!("chmod +x runner; mkdir -p {own}; ln -s ../../runner {own}/true")).shows(0, "");
        let ended = folder.run(&format!("export VIRTUAL_ENV=\"{activation}\"; {RUN} --suite true"));
        ended.shows(0, "--suite replaces the clients").shows(0, "runs ../../runner and ");
        ended.shows(0, &format!("_/{own}/true"));
    }
    folder.run(&format!("{RUN} --suite absent")).shows(64, "--suite");
}

#[test]
fn suite_finds_cargo_and_its_toolchain_also_behind_a_shell() {
    let folder = with_tests("cargo", "");
    folder.write("rustup", "#!/bin/sh\necho toolchain in $RUSTUP_HOME, crates in $CARGO_HOME.");
    folder.run("mkdir ../tools-$$; chmod +x rustup; mv rustup ../tools-$$; ln -s rustup ../tools-$$/cargo; echo ../tools-$$ > tools").shows(0, "");
    let shell = "export PATH=$(realpath $(cat tools)):$PATH CARGO_HOME=/crates HOME=/home/u; unset RUSTUP_HOME";
    let found = "toolchain in /home/u/.rustup, crates in /crates.";
    for suite in ["cargo test", "sh -c \"true;cargo test\""] {
        folder.run(&format!("{shell}; {RUN} --suite '{suite}'")).shows(0, found);
    }
    folder.run(&format!("{shell}; touch Cargo.toml; {RUN}; rm -r $(cat tools)")).shows(0, found);
}

#[test]
fn file_within_node_modules_sees_the_other_packages() {
    let folder = Folder::with("nodes.app = { command = ['sh', 'node_modules/tool/cli'], ready = 'started' }");
    folder.run("mkdir -p node_modules/tool node_modules/helper; echo started > node_modules/helper/word").shows(0, "");
    folder.write("node_modules/tool/cli", "cat node_modules/helper/word || exit 1; exec sleep infinity");
    folder.run(RUN).shows(0, "all properties hold");
}

#[test]
fn unreadable_results_get_a_warning() {
    let folder = with_tests("echo '<testsuite><testcase name=\"a\"></testsuite>' > /tmp/report.xml", "");
    folder.run(RUN).shows(0, "warning: the suite's JUnit XML is unreadable");
}

#[test]
fn suite_may_name_more_files_than_fit_into_copies() {
    let folder = with_tests("", "");
    folder.run("mkdir many; cd many; touch $(seq 1100)").shows(0, "");
    folder.run(&format!("{RUN} --suite 'test -d many'")).shows(0, "all properties hold");
}

#[test]
fn localhost_leads_to_a_server_over_the_network_unless_the_suite_listens_itself() {
    let tests = "for server in localhost/8000 ::1/8000; do ask GET /work 200; done; ! (: <> /dev/tcp/localhost/8001)";
    let folder = with_tests(tests, "");
    folder.run(RUN).shows(0, "with 2 requests");
    folder.write("t.sh", format!("{ASK}\n./ledger & sleep 1; server=localhost/8000; ask GET /work 200; kill $!"));
    folder.run(RUN).shows(0, "with 0 requests");
}

#[test]
fn setup_has_the_variables_the_project_and_the_ports_of_the_suite() {
    let keys = "suite.env.server = 'localhost/8000'\nsetup.command = ['bash', '-c', '. ./migrate.sh']";
    let folder = with_tests("ask GET /accounts/a 200", keys);
    folder.write("migrate.sh", format!("{ASK}\nask POST /accounts/a 201"));
    folder.run(RUN).shows(0, "all properties hold");

    folder.write("migrate.sh", "echo bad settings; exit 1");
    let ended = folder.run(RUN);
    assert!((3..=15).contains(&ended.text.matches("| bad settings").count()), "{ended:?}");
    folder.run("squall fuzz s.toml --seeds 1").shows(64, "setup.command: expected").shows(64, "bad settings");
}

#[test]
fn compose_file_of_databases_runs_the_suite_on_this_machine() {
    let db = "{ image: db, command: [/postgres], volumes: [./ledger:/postgres:ro], ports: ['5433:8000'] }";
    let folder = project(&format!("services: {{ db: {db} }}"));
    folder.write("images/db.tar", image(serde_json::json!({}), &[&layer_with(&["/bin/bash", "/bin/sync"])]));
    folder.compile("ledger", &["-w"]);
    folder.write("t.sh", format!("{ASK}\nserver=localhost/5433; ask GET /work 200; ! test -e /postgres"));
    let on_machine = squall(&folder, "run --suite 'env bash t.sh'");
    on_machine.shows(0, "with the programs of this machine").shows(0, "with 1 request");
    folder.write("t.sh", "test -e /postgres");
    squall(&folder, "run --suite 'bash t.sh'").shows(0, "variables and mounts of the service db");

    folder.write("c.yaml", format!("services: {{ api: {} }}", db.replace("postgres", "api")));
    folder.write("t.sh", format!("{ASK}\nserver=localhost/5433; ask GET /work 200; test -e /api"));
    squall(&folder, "run --suite 'bash t.sh'").shows(0, "variables and mounts of the service api");
}

#[test]
fn initial_hosts_file_adds_names_and_another_generated_file_gets_a_warning() {
    let folder = Folder::with(
        r#"[nodes.app]
        files = { "/etc/hosts" = "10.0.0.7 primary # old", "/etc/hostname" = "other" }
        command = ["sh", "-c", "echo $(getent hosts primary old app1); exec sleep 99"]"#,
    );
    folder.run(RUN).shows(0, "10.0.0.7 primary 10.0.0.1 app1").shows(0, "Squall generates /etc/hostname");
}
