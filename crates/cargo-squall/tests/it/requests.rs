//! The sweep knows requests, and tries the cheap faults at them first.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::folder::Folder;
use crate::sweep::{FUZZ, keys, points, read, report, ticker};

const ANSWER: &str = "db:8000's answer to a client's request \"POST /orders/#\"";

/// The client orders and reads in turns. `after_error` is `true` if it gives up, and `false` if it tries again.
fn till(faults: &str, after_error: &str) -> Folder {
    let folder = Folder::with(format!(
        "duration = '3s'
        faults = {{ only = [{faults}], styles.long = 1 }}
        knobs.'sim.os.split_ppm' = 500000
        clients.script = ['bash', 'client.sh']
        nodes.db = {{ command = ['./till'], ready.port = 8000, fail_on = 'twice' }}"
    ));
    let ask = r#"ask() { (exec 3<>/dev/tcp/db1/8000 && printf "$1 HTTP/1.1\r\n\r\n" >&3 && read <&3); }"#;
    let order = format!(r#"until ask "POST /orders/$n" || {after_error}; do :; done; ask "GET /total?of=$n""#);
    folder.write("client.sh", format!("{ask}\nfor n in {{1..99}}; do {order}; sleep 1; done"));
    folder.compile("till", &[]);
    folder
}

/// Returns each point with each fault that has struck it.
fn pairs(report: &Value) -> BTreeSet<String> {
    let of_point = |point: &Value| {
        let struck = point["faults"].as_object().unwrap().iter().filter(|(_, count)| **count != 0);
        Vec::from_iter(struck.map(|(fault, _)| format!("{}: {fault}", point["point"])))
    };
    points(report).flat_map(of_point).collect()
}

#[test]
fn first_round_strikes_each_request_however_tcp_splits_it() {
    let folder = till("'session_reset', 'clog'", "true");
    let ended = folder.run(&format!("{FUZZ} --seeds 1 --sweep -v --json r.json"));
    ended.shows(0, "s: the first round is complete, with all 6 resets and delays");
    let expected = [
        "a client's request to db:8000 \"GET /total\"",
        "a client's request to db:8000 \"POST /orders/#\"",
        "db:8000's answer to a client's request \"GET /total\"",
        ANSWER,
    ];
    assert_eq!(keys(&read(&folder, "r.json").unwrap()), expected.into());
    // The program may have changed since.
    assert_eq!(report(&folder, "--seeds 1 --sweep --previous r.json")["sweep"]["first_round"]["tried"], 6);
}

#[test]
fn lost_answer_comes_before_any_seed_and_its_report_is_decoded() {
    let folder = till("'session_reset'", "false");
    let found = folder.run(&format!("{FUZZ} --time 1m --verbose --json r.json --junit r.xml --markdown r.md"));
    found.shows(1, "by the sweep of the run without faults before seed ").shows(1, ANSWER);
    assert_eq!(read(&folder, "r.json").unwrap()["seeds"], 0);
    found.shows(1, "points of messages");
    let replay = found.after("replay:");
    assert_eq!(folder.run(replay).after("sim: FAILED"), found.after("sim: FAILED"));
    found.shows(1, "tcp 8000 `POST /orders/");
    folder
        .run(&format!("{} --out page.html; cat page.html", replay.replace("replay", "view")))
        .shows(0, "`201 Created`");
    // Users have snapshots of traces.
    assert!(!folder.run(&format!("{replay} --trace jsonl 2>&1 | grep '^{{'")).shows(0, "\\\"H").text.contains("`POST"));
}

#[test]
fn first_round_of_a_suite_tries_a_write_in_each_test_before_it_restarts_the_server() {
    let folder = Folder::with(
        "duration = '3s'
        faults = { only = ['session_reset', 'crash'], styles.long = 1 }
        suite = ['bash', 'tests.sh']
        nodes.db = { command = ['./till'], ready.port = 8000, fail_on = 'twice' }",
    );
    let ask = r#"ask() { (exec 3<>/dev/tcp/db1/8000 && printf "$1 HTTP/1.1\r\n\r\n" >&3 && read <&3); }"#;
    // Only the fourth test repeats its order.
    let tests = r#"for n in {1..5}; do id=$((SRANDOM % 999999 + 1)); ask "POST /orders/$id" || [ $n != 4 ] || ask "POST /orders/$id"; done; true"#;
    folder.write("tests.sh", format!("{ask}\n{tests}"));
    folder.compile("till", &[]);
    folder.run(&format!("{FUZZ} --time 10m --jobs 1 --no-shrink --json r.json")).shows(1, ANSWER);
    let report = read(&folder, "r.json").unwrap();
    let has_restart = |report: &serde_json::Value| pairs(report).iter().any(|pair| pair.ends_with(": crash after it"));
    assert!(report["seeds"] == 0 && !has_restart(&report), "{report}");

    folder.run("rm -r found; sed -i 's/!= 4/!= 9/' tests.sh").shows(0, "");
    folder.run(&format!("{FUZZ} --seeds 1 --sweep --jobs 1 --json r.json")).shows(0, "PASS");
    assert!(has_restart(&read(&folder, "r.json").unwrap()));
}

#[test]
fn shards_divide_the_first_round() {
    let folder = till("'session_reset'", "true");
    folder.run(
        r#"sed -i 's|^for n.*|for route in {g..z}{x,y}; do ask "GET /$route"; sleep 0.04; done; sleep 99|' client.sh"#,
    );
    let [one, other] =
        ["1/2", "2/2"].map(|shard| pairs(&report(&folder, &format!("--sweep --seeds 2 --shard {shard}"))));
    assert!(one.len().min(other.len()) >= 4 && one.is_disjoint(&other), "{one:?} {other:?}");
}

#[test]
fn next_campaigns_begin_with_what_the_last_ones_have_left() {
    let files = "for name in g h i j k l m n o p q r s t u v w x y z; do echo >> $name; done";
    let folder = ticker("duration = '8s'\nfaults.only = ['crash']\nfaults.at_lines = false", files);
    folder.run(&format!("for i in 1 2; do {FUZZ} --seeds 2 --sweep --shard $i/2 --json $i.json; done"));
    folder.run("squall merge s.toml 1.json 2.json --json report.json").shows(0, "");
    let mut all = pairs(&read(&folder, "report.json").unwrap());
    for shard in ["", "--shard 1/1"] {
        folder.run("mv report.json previous.json");
        let new = pairs(&report(&folder, &format!("--seeds 2 --sweep --previous previous.json {shard}")));
        assert!(!new.is_empty() && new.is_disjoint(&all), "{new:?} {all:?}");
        all.extend(new);
    }
}

#[test]
fn traceback_is_one_point() {
    let traceback = r#"printf 'ERROR no job\nTraceback (most recent call last):\n  File "a.py", line 1, in run\n    pop()\nKeyError: 7\nidle\n'"#;
    let report = report(&ticker("duration = '2s'\nfaults.only = ['partition']", traceback), "--seeds 3 --sweep");
    assert_eq!(keys(&report), ["db's line \"ERROR no job\"", "db's line \"idle\""].into());
}

#[test]
fn point_of_a_file_has_its_directory_and_tells_its_first_sync() {
    let write = "mkdir -p wal base/5; for file in wal/0001 base/5/17; do echo >> $file; sync $file; done";
    let report = report(&ticker("duration = '2s'\nfaults.only = ['disk_stall', 'clog']", write), "--seeds 2 --sweep");
    let expected = ["first sync of `base/#/#`", "first sync of `wal/#`", "sync of `base/#/#`", "sync of `wal/#`"];
    assert_eq!(Vec::from_iter(keys(&report)), expected.map(|point| format!("db's {point}")));
}

#[test]
fn fault_that_has_caused_an_incident_is_repeated() {
    let folder = till("'session_reset'", "true");
    // The worker loses a thread with each lost answer to a read, and no seed has six of those.
    let dies = "{ echo 'Exception in thread a: KeyError'; [ $((++dead)) -lt 6 ] || echo no thread is left; }";
    folder
        .run(&format!(r#"sed -i "s/; sleep 1/ || {}; sleep 0.1/; 1a echo ready" client.sh"#, dies.replace('$', r"\$")));
    let worker =
        "nodes.worker = { command = ['bash', 'client.sh'], after = ['db'], ready = 'ready', fail_on = 'no thread' }";
    folder.run(&format!(r#"sed -i "s/^ *clients.script.*/{worker}/" s.toml"#));
    let found = folder.run(&format!("{FUZZ} --seeds 2 --sweep --no-shrink -v"));
    found.shows(1, "no thread is left").shows(1, "by the sweep of the run without faults");
}
