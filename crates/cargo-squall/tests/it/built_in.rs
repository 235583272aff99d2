//! Built-in clients, with a tiny server for the protocol of Redis.

use std::path::Path;

use crate::folder::{Ended, Folder, SQUALL, service};

const CLIENT: &str = "url = 'redis://:secret@db'\nmodel = 'counter'";
const COLD: &str = "duration = '1s'\nrecover_within = '8s'\nfaults = { only = ['crash'], styles.cold = 1 }";

fn folder() -> Folder {
    let folder = Folder::with("");
    folder.compile("tiny_redis", &[]);
    folder
}

fn scenario(manner: &str, clients: &str) -> String {
    format!("nodes.db = {{ command = ['./tiny_redis', '{manner}'], ready.port = 6379 }}\n[clients]\n{clients}")
}

#[track_caller]
fn assert_refused(ended: &Ended, part: &str) {
    // A slow machine also prints its progress.
    let lines = ended.shows(64, part).text.lines().filter(|line| !line.starts_with("sim: after "));
    assert_eq!(lines.count(), 1, "{}", ended.text);
}

#[test]
fn a_wrong_url_gets_one_line_that_names_the_key() {
    let folder = folder();
    for (manner, url, problem) in [
        ("sound", "redis://:hunter2@db", "db1:6379 answered WRONGPASS"),
        ("http", "redis://db", "db1:6379 sent \"HTTP/1.1 400 Bad Request"),
        ("silent", "redis://db", "db1:6379 did not answer in time; expected a server for this protocol"),
        ("sound", "redis://:hunter2@cache", "expected a host among [\"db\"]"),
        ("sound", "redis://:hunter2@db/shop", "expected at most the number of a database"),
    ] {
        let ended = folder.calmly(&scenario(manner, &format!("url = '{url}'")));
        assert_refused(&ended, &format!("line 5: clients.url: {problem}"));
        assert!(!ended.text.contains("hunter2"), "{}", ended.text);
    }
}

#[test]
fn a_cold_start_does_not_turn_a_wrong_url_into_a_failure() {
    let folder = folder();
    for (manner, url, problem) in [
        ("sound", "redis://:hunter2@db", "answered WRONGPASS"),
        ("http", "redis://db", "sent \"HTTP/1.1 400 Bad Request"),
        ("silent", "redis://db", "did not answer in time"),
    ] {
        folder.write(
            "s.toml",
            format!("{COLD}\nsetup.command = ['true']\n{}", scenario(manner, &format!("url = '{url}'"))),
        );
        folder.fuzz(1).shows(64, &format!("line 7: clients.url: db1:6379 {problem}"));
    }
}

#[test]
fn a_server_that_starts_just_in_time_is_not_blamed_for_a_wrong_url() {
    let folder = folder();
    for (style, manner, start_s, problem) in [
        ("long", "sound", 0, "answered WRONGPASS"),
        ("long", "silent", 70, "did not answer in time"),
        ("cold", "sound", 70, "answered WRONGPASS"),
        ("cold", "silent", 70, "did not answer in time"),
    ] {
        let scenario = format!(
            "duration = '1s'
            recover_within = '{}s'
            faults = {{ only = ['crash'], styles.{style} = 1 }}
            copy = ['tiny_redis']
            nodes.db.command = ['sh', '-c', 'sleep {start_s}; exec ./tiny_redis {manner}']
            nodes.db.ready.port = 6379
            clients.url = 'redis://:hunter2@db'",
            start_s + 2
        );
        folder.write("s.toml", scenario);
        folder.fuzz(1).shows(64, &format!("line 7: clients.url: db1:6379 {problem}"));
    }
}

#[test]
fn a_cold_start_does_not_turn_a_wrong_template_into_a_failure() {
    let counter = Path::new(SQUALL).with_file_name("examples").join("counter");
    let folder = Folder::with(format!(
        "{COLD}
        nodes.db = {{ command = [{counter:?}, 'serve-http', 'none'], ready.port = 7000 }}
        [clients]
        url = 'http://db:7000'
        model = 'counter'
        requests.read = {{ path = '/', answer = '/missing' }}
        requests.add-and-read.path = '/{{amount}}'"
    ));
    folder.fuzz(1).shows(64, "clients.requests.read");
}

#[test]
fn a_server_that_a_cold_start_silences_fails_and_its_case_demands_no_such_answer() {
    let folder = folder();
    let script = "test -e old && exec ./tiny_redis silent; : > old; exec ./tiny_redis sound";
    let node = format!("nodes.db = {{ command = ['sh', '-c', '{script}'], ready.port = 6379 }}");
    let keys = "copy = ['tiny_redis']\nsetup.command = ['sleep', '2']";
    folder.write("s.toml", format!("{COLD}\n{keys}\n{node}\n[clients]\ncount = 1\n{CLIENT}"));
    folder.fuzz(20).shows(2, "s::recovery").shows(2, "did not answer in time");
    // A stored label that a fixed server no longer reaches would make the case stale.
    assert!(!folder.run("cat found/s/*.json").shows(0, "s::recovery").text.contains("suspected_mistake"));
}

#[test]
fn a_promise_that_the_client_lacks_gets_one_line_that_names_the_key() {
    let folder = Folder::with("");
    for (keys, problem) in [
        ("model = 'lock'", "line 6: clients.model: expected one of `register`, `map`, "),
        ("model = 'messages'\ndelivery = 'exactly-once'", "line 7: clients.delivery: expected `at-least-once` or"),
    ] {
        let scenario = format!("nodes.db.command = ['./service']\n[clients]\nurl = 'redis://db'\n{keys}");
        assert_refused(&folder.calmly(&scenario), problem);
    }
    let scenario = "nodes.db.command = ['./service']\nclients = { url = 'redis://db,db:6380', model = 'replicated' }";
    assert_refused(&folder.calmly(scenario), "line 4: clients.url: expected one port for each node");
}

#[test]
fn garbage_and_an_endless_answer_fail_the_run() {
    let folder = folder();
    for (manner, problem) in [("garbage", r#"sent "\xff"#), ("endless", "sent an answer of more than 16 MiB")] {
        let ended = folder.calmly(&format!("knobs.'sim.os.split_ppm' = 0\n{}", scenario(manner, CLIENT)));
        ended.shows(1, "s::protocol").shows(1, &format!("db1:6379 {problem}"));
    }
}

#[test]
fn a_counter_in_memory_passes_until_a_crash_and_the_failure_replays() {
    let folder = folder();
    folder.calmly(&scenario("sound", CLIENT)).shows(0, "");
    folder.write("s.toml", format!("duration = '2s'\nfaults.only = ['crash']\n{}", scenario("sound", CLIENT)));
    let (found, replayed) = (folder.fuzz(20), folder.run("squall replay s.toml found/s/*.json"));
    let failure = found.shows(1, "FAILED s  s::linearizability ").after("sim: FAILED");
    assert!(failure.contains(" digest "), "{failure}");
    assert_eq!(replayed.shows(1, "").after("sim: FAILED"), failure);
    let changed = folder.run("squall replay s.toml found/s/*.json --without crash");
    assert_refused(&changed, "--without: expected --seed; a stored case takes --without-item");
}

#[test]
fn a_closed_port_and_data_from_before_the_run_are_mistakes_but_a_proxy_without_role_is_none() {
    let folder = folder();
    let run = |manner, clients| {
        folder.write("s.toml", format!("duration = '1s'\nrecover_within = '2s'\n{}", scenario(manner, clients)));
        folder.run("squall run s.toml")
    };
    run("sound", "url = 'redis://db:6380'")
        .shows(64, "clients.url: db1:6380 refused the connection; expected the host");
    run("used", CLIENT).shows(64, "clients.url: the service has data at the key `squall:counter`");
    run("proxy", CLIENT).shows(0, "0 rejected, 0 unknown");
}

#[test]
fn each_healed_server_must_serve_again_unless_another_one_has_its_role() {
    let (folder, counter) = (Folder::with(""), Path::new(SQUALL).with_file_name("examples").join("counter"));
    for (flaw, restarted, code, part) in [
        ("broken_proxy", "n3", 2, "proxy2:7000 (n3) served reads before the faults, but failed all "),
        ("failover", "n1", 0, "all properties hold"),
    ] {
        let scenario = format!(
            "duration = '1s'
            recover_within = '3s'
            faults = {{ only = [], styles.storm = 1 }}
            nodes.db = {{ command = [{counter:?}, 'serve-http', '{flaw}'], ready.port = 7000 }}
            nodes.proxy = {{ count = 2, command = [{counter:?}, 'proxy', '{flaw}', 'db1', '{{number}}'], ready.port = 7000 }}
            [clients]
            count = 2
            url = 'http://proxy:7000'
            model = 'counter'
            interval = '200ms'
            requests.read.path = '/'
            requests.add-and-read.path = '/{{amount}}'"
        );
        folder.write("s.toml", scenario);
        folder
            .run(&format!("squall replay s.toml --seed 1 --with 'at 500ms stop {restarted} for 100ms'"))
            .shows(code, part);
    }
}

#[test]
fn the_write_after_the_heal_has_a_common_value() {
    for (model, verbs, common) in [
        ("register", &["write"][..], &["0", "1", "2"][..]),
        ("map", &["put"], &["a", "b", "c"]),
        ("set", &["add", "remove"], &["0", "1", "2", "3", "4", "5"]),
    ] {
        let ended = Folder::with(service(model, "sound")).run("squall run s.toml");
        let lines = ended.shows(0, "").text.lines().filter_map(|line| Some(line.split_once("< ")?.1));
        let last = lines.rev().find(|line| verbs.iter().any(|verb| line.starts_with(verb))).unwrap();
        assert!(common.contains(&last.rsplit(' ').next().unwrap()), "{last}");
    }
}
