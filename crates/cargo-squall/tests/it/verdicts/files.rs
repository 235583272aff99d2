//! The counter in scenario files and Compose files.

use std::fs;
use std::path::{Path, PathBuf};

use effort::effort;
use serde_json::{Value, json};
use tar::EntryType::Regular;

use super::{Start, Trial, Verdict};
use crate::archives::{self, archive, image, layer_with};
use crate::folder::{Folder, SQUALL};

const PROXIES: &str =
    "nodes.proxy = { count = 2, command = ['COUNTER', 'proxy', 'FLAW', 'db1', '{number}'], ready.port = 7000 }";

pub fn model() -> impl Fn(Trial<'_>) -> Verdict {
    toml(
        "serve",
        "clients = { count = 2, command = ['COUNTER', 'forward', 'db1'], model = 'counter', interval = '200ms' }",
    )
}

pub fn script() -> impl Fn(Trial<'_>) -> Verdict {
    toml("serve", "clients.script = ['COUNTER', 'add', 'db1']\ncheck.command = ['COUNTER', 'check', 'db1']")
}

pub fn suite() -> impl Fn(Trial<'_>) -> Verdict {
    let tests = "server=db1/7000; ask GET / 200; old=$body; ask POST /1 200; same sum $body $((old + 1))";
    let command = json!(["bash", "-c", format!("{}\n{tests}", include_str!("../guests/ask.sh"))]);
    toml("serve-http", format!("fail_on_incidents = ['suite']\nsuite = {command}").leak())
}

pub fn test_commands() -> impl Fn(Trial<'_>) -> Verdict {
    compose("serve", "workload: { image: db, command: [sleep, '9999'], volumes: ['./t:/opt/antithesis/test/v1/t'] }")
}

pub fn compose_alone() -> impl Fn(Trial<'_>) -> Verdict {
    compose("serve", "")
}

pub fn redis() -> impl Fn(Trial<'_>) -> Verdict {
    toml("serve-redis", "clients = { count = 2, url = 'redis://db:7000', model = 'counter', interval = '200ms' }")
}

pub fn postgres() -> impl Fn(Trial<'_>) -> Verdict {
    toml("serve-postgres", "clients = { count = 2, url = 'postgres://db:7000', model = 'counter', interval = '200ms' }")
}

pub fn http() -> impl Fn(Trial<'_>) -> Verdict {
    toml(
        "serve-http",
        "[clients]
        count = 2
        url = 'http://db:7000'
        model = 'counter'
        interval = '200ms'
        requests.read.path = '/'
        requests.add-and-read = { path = '/{amount}', statuses = { 503 = 'rejected' } }",
    )
}

pub fn default_traffic() -> impl Fn(Trial<'_>) -> Verdict {
    compose("serve-http", "")
}

pub fn replicated() -> impl Fn(Trial<'_>) -> Verdict {
    toml(
        "serve-redis",
        "nodes.replica = { command = ['COUNTER', 'follow', 'FLAW'], ready.port = 7000 }
        clients = { count = 2, url = 'redis://db:7000,replica:7000', model = 'replicated', interval = '200ms' }",
    )
}

fn toml(verb: &'static str, clients: &'static str) -> impl Fn(Trial<'_>) -> Verdict {
    let (folder, counter) = (Folder::with(""), counter().display().to_string());
    move |trial| {
        let (proxies, clients) = match has_proxies(trial) {
            true => (PROXIES, clients.replace("//db:", "//proxy:")),
            false => ("", clients.to_owned()),
        };
        let scenario = format!(
            "duration = '3s'
            recover_within = '20s'
            faults.with = ['io_error']
            nodes.db = {{ command = {}, ready.port = 7000, restart_codes = [{}] }}
            {proxies}
            {clients}",
            command(verb, trial),
            trial.restart_code()
        );
        folder.write("s.toml", scenario.replace("FLAW", trial.flaw).replace("COUNTER", &counter));
        fuzz(&folder, "squall fuzz s.toml", trial)
    }
}

fn compose(verb: &'static str, other_service: &'static str) -> impl Fn(Trial<'_>) -> Verdict {
    let folder = Folder::with("");
    folder.run("mkdir images t").shows(0, "");
    let libraries = layer_with(&[&counter().display().to_string()]);
    let program = archive(
        0,
        [("bin/counter", Regular, fs::read(counter()).expect("cargo builds `counter` if a filter follows `--`"))],
    );
    folder.write("images/db.tar", image(json!({}), &[&libraries, &program]));
    folder.write("t/parallel_driver_add", "#!/bin/sh\nexec counter add-some db");
    folder.write("t/eventually_check", "#!/bin/sh\nexec counter check db");
    folder.run("chmod +x t/*").shows(0, "");
    move |trial| {
        let proxy = |n| {
            format!(
                "proxy{n}: {{ image: db, command: [counter, proxy, {}, db, '{n}'], ports: ['800{n}:7000'] }}",
                trial.flaw
            )
        };
        let helpers = match trial.flaw {
            "periodic_job" => "job: { image: db, command: [sleep, '2'], restart: always }".into(),
            _ if has_proxies(trial) => [1, 2].map(proxy).join("\n  "),
            _ => String::new(),
        };
        let restart = if trial.restart_code() == 0 { "always" } else { "on-failure" };
        let file = format!(
            "x-squall: {{ duration: 3s, recover_within: 20s, faults: {{ with: [io_error] }}, setup_complete: false }}
services:
  db: {{ image: db, command: {}, ports: [7000], restart: {restart} }}
  {helpers}
  {other_service}",
            command(verb, trial)
        );
        folder.write("c.yaml", file.replace("COUNTER", "counter"));
        fuzz(&folder, &format!("{} fuzz c.yaml", archives::SQUALL), trial)
    }
}

fn has_proxies(trial: Trial<'_>) -> bool {
    ["proxy", "broken_proxy", "failover"].contains(&trial.flaw)
}

fn counter() -> PathBuf {
    Path::new(SQUALL).with_file_name("examples").join("counter")
}

/// Returns a list that is valid in TOML and in YAML.
fn command(verb: &str, Trial { flaw, start, .. }: Trial<'_>) -> Value {
    let serve = format!("\"COUNTER\" {verb} {flaw}");
    match start {
        _ if flaw.starts_with("wrapped_") => {
            // A child counts as a worker once it has lasted a second. Without a slow boot, most seeds crash it sooner.
            let start = effort("sleep 2; ", "");
            json!(["sh", "-c", format!("while :; do \"COUNTER\" work {flaw}; sleep 0.2; done & {start}exec {serve}")])
        }
        Start::Plain => json!(["COUNTER", verb, flaw]),
        Start::Wrapped => json!(["sh", "-c", format!("{serve} || exit")]),
        Start::WithHelper => json!(["sh", "-c", format!("sleep 9999 & exec {serve}")]),
        Start::Slow => json!(["sh", "-c", format!("sleep 3; exec {serve}")]),
    }
}

fn fuzz(folder: &Folder, command: &str, Trial { base, seeds, .. }: Trial<'_>) -> Verdict {
    let options = format!("--base {base} --seeds {seeds} --jobs 1 --no-shrink --out found --json report.json");
    // A server that has no client can still fail to recover.
    let options = options + " --allow nothing_happened";
    let ended = folder.run(&format!("rm -rf found report.json; {command} {options}"));
    assert!(matches!(ended.code, Some(0..=2)), "{:?}\n{}", ended.code, ended.text);
    let report = folder.report("report.json").unwrap();
    let (scenario, text) = (&report["scenarios"][0], |value: &Value| value.as_str().unwrap().to_owned());
    let failure = scenario["failures"]
        .get(0)
        .map(|it| (text(&it["signature"]), format!("seed {}: {}", text(&it["seed"]), text(&it["message"]))));
    assert_eq!(failure.is_none(), ended.code == Some(0), "{}", ended.text);
    let warnings = scenario["warnings"].as_array().unwrap().iter().map(|warning| text(&warning["kind"])).collect();
    Verdict { failure, seeds: scenario["seeds"].as_u64().unwrap(), warnings }
}
