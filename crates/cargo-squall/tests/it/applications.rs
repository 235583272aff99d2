//! An application runs from its checkout, with a HAR file as its load. The guide has one with real databases.

use serde_json::json;

use crate::folder::Folder;
use crate::sweep::{FUZZ, read};

const SECRET: &str = "k3y-of-the-recording";

pub fn har(statuses: &[u16]) -> String {
    let headers =
        json!([{ "name": "X-Api-Key", "value": SECRET }, { "name": "Cookie", "value": format!("id={SECRET}") }]);
    let request =
        json!({ "method": "POST", "url": format!("http://localhost:8000/redeem?token={SECRET}"), "headers": headers });
    let entry = |status| json!({ "startedDateTime": "", "request": request, "response": { "status": status } });
    json!({ "log": { "entries": Vec::from_iter(statuses.iter().map(entry)) } }).to_string()
}

/// Its API listens on loopback, and expects its ledger there.
pub fn checkout(role: &str) -> Folder {
    let folder = Folder::with(format!(
        "copy = ['.']\nsuite = ['load.har']\nduration = '3s'
        nodes.ledger = {{ command = ['./racer', 'ledger'], ready.port = 8001, faults = false }}
        nodes.api = {{ command = ['./racer', '{role}'], ready.port = 8000, after = ['ledger'] }}"
    ));
    folder.write("load.har", har(&[201, 409]));
    folder.compile("racer", &["-pthread", "-DLOCAL"]);
    folder
}

#[test]
fn quick_round_finds_a_race_and_keeps_the_secrets_of_the_recording() {
    let folder = checkout("careless");
    let ended = folder.run(&format!("{FUZZ} --quick --no-shrink --json r.json --markdown r.md --html r --junit r.xml"));
    assert!(!ended.shows(1, "FAIL s: requests have a race").text.contains(SECRET), "{}", ended.text);
    folder.run(&format!("grep -rl {SECRET} .")).shows(0, "load.har");
    folder.run(&format!("rm load.har; ! grep -r {SECRET} . && echo clean")).shows(0, "clean");
}

#[test]
fn shards_share_the_quick_round_of_a_correct_twin() {
    let folder = checkout("careful");
    let variants = |options: &str| {
        folder.run(&format!("{FUZZ} --quick --json r.json {options}")).shows(0, "PASS s");
        read(&folder, "r.json").unwrap()["sweep"]["variants"].as_u64().unwrap()
    };
    // Each shard has its own run without faults.
    let [whole, first, second] = ["", "--shard 1/2", "--shard 2/2"].map(|it| variants(it) - 1);
    assert!(whole > 0 && first.max(second) <= whole && first + second >= whole, "{whole}: {first} and {second}");
}

#[test]
fn quick_round_without_a_write_is_not_green() {
    let folder = checkout("careful");
    folder.write("load.har", har(&[404]).replace("POST", "GET").replace("8000", "8001"));
    folder.run(&format!("{FUZZ} --quick")).shows(4, "the quick round has found no write to disturb");
}

#[test]
fn request_with_another_status_is_named() {
    let folder = checkout("careful");
    folder.write("load.har", format!("\u{feff}{}", har(&[201, 201]).replace(',', ",\r\n")));
    let ended = folder.run("squall run s.toml");
    ended.shows(64, "request 2, POST /redeem").shows(64, "the recording has the status 201, but the response 409");
}

#[test]
fn mistake_is_one_line() {
    let folder = checkout("careful");
    for (change, expected) in [
        ("truncate -s 129M load.har", "\"load.har\": expected at most 128 MiB"),
        (&format!("echo '{{\"log\": \"{SECRET}\"}}' > load.har"), "expected a HAR file"),
        ("sed -i /suite/d s.toml", "--quick: expected a suite"),
        (
            "sed -i '1i nodes.db.server = \"postgres://a:hunter2@localhost\"' s.toml",
            "expected a URL without a password",
        ),
    ] {
        let ended = folder.run(&format!("{change}; {FUZZ} --quick"));
        assert_eq!(ended.shows(64, expected).text.lines().count(), 1, "{}", ended.text);
        assert!(!ended.text.contains(SECRET) && !ended.text.contains("hunter2"), "{}", ended.text);
    }
}

#[test]
fn node_gets_more_files_than_fit_and_the_programs_of_its_project() {
    let folder = Folder::with("");
    let make = "mkdir -p views .venv/bin; (cd views; touch $(seq 1001)); printf '#!/bin/sh\\nls views | wc -l; echo > new; exec sleep 99' > .venv/bin/count";
    folder.run(&format!("{make}; chmod +x .venv/bin/count; mkdir few; touch few/1"));
    for (copied, expected) in [("views", "| 1001"), ("few", "| 0")] {
        folder
            .write("s.toml", format!("duration = '1s'\ncopy = ['{copied}']\nnodes.a.command = ['sh', '-c', 'count']"));
        folder.run("squall run s.toml").shows(0, expected);
    }
    folder.run("test ! -e new && echo untouched").shows(0, "untouched");
}

#[test]
fn init_writes_a_file_without_a_path_or_a_secret() {
    let folder = checkout("careful");
    folder.write("load.har", har(&[200]).replace("POST", "GET").replace("200", "404").replace("8000", "8001"));
    let init = "squall init --migrate 'true && true' --suite load.har -- API_TOKEN=hunter2 \"$PWD/racer\" ledger";
    folder.run(init).shows(0, "API_TOKEN has a made-up value").shows(0, "next:    `squall fuzz app.toml --quick`");
    let text = folder.run("cat app.toml");
    text.shows(0, "command = [\"./racer\", \"ledger\"]").shows(0, "init = [\"sh\", \"-ec\", \"true && true\"]");
    assert!(!text.text.contains("hunter2"), "{}", text.text);
}

#[test]
fn init_copies_no_secret_of_the_shell_or_of_the_recording() {
    let folder = checkout("careful");
    folder.write("load.har", har(&[200]).replace("POST", "GET").replace("200", "404").replace("8000", "8001"));
    // The migration succeeds only with the token of the recording, or with the made-up one before there is a suite.
    let migrate = r#"--migrate "echo \$ADMIN_TOKEN | grep -e ^k3y -e ^made-up && true $STORAGE""#;
    let init = format!("squall init {migrate} --suite load.har -- ADMIN_TOKEN={SECRET} ./racer ledger");
    folder.run(&format!("export STORAGE=MadeUpWord; {init}")).shows(0, "next:    `squall fuzz app.toml --quick`");
    folder.run(&format!("grep -e MadeUp -e {SECRET} app.toml")).shows(1, "");
    folder.run("cat app.toml").shows(0, "env.ADMIN_TOKEN = \"{recorded.token}\"");
    folder
        .run("sed -i s/recorded.token/recorded.absent/ app.toml; squall run app.toml")
        .shows(64, "a field of a request in load.har");
}

#[test]
fn init_refuses_a_wrong_recording_before_any_boot() {
    let folder = checkout("careful");
    folder.write("load.har", "{}");
    folder.run("squall init --suite load.har -- false").shows(64, "--suite: ");
}
