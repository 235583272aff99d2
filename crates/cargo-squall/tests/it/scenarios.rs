//! What a scenario file can demand.

use effort::effort;

use crate::folder::{Folder, service};

const SCRIPTS: &str = r#"duration = "2s"
    setup.command = ["./service", "ask", "{db.addresses}", "add 1000"]
    check.command = ["./service", "check", "{db.addresses}"]
    nodes.db = { command = ["./service", "serve", "counter", "QUALITY"], ready = "listening" }
    clients = { count = 2, script = ["./service", "add", "{db.addresses}"] }
"#;

#[test]
fn each_model_accepts_a_sound_server_and_refuses_a_flawed_one() {
    for model in ["register", "map", "counter", "set", "queue", "lock", "list-append", "registers", "bank"] {
        let (property, level) = match model {
            "list-append" | "registers" => ("isolation", "isolation = 'strict-serializable'"),
            "bank" => ("bank", ""),
            _ => ("linearizability", ""),
        };
        Folder::with(service(model, "sound") + level).fuzz(effort(2, 8)).shows(0, "2 of 2 properties were evaluated");
        // The short form has one flawed server for each property.
        if effort(["queue", "list-append", "bank"].contains(&model), true) {
            Folder::with(service(model, "flawed") + level).fuzz(200).shows(1, &format!("FAILED s  s::{property} "));
        }
    }
}

#[test]
fn transactions_move_to_new_keys_and_the_final_reads_cover_all_of_them() {
    let folder = Folder::with(service("list-append", "sound") + "isolation = 'serializable'");
    let report = folder.fuzz(8);
    assert!(!report.shows(0, "ok_append").text.contains("unread"), "{}", report.text);
    let trace = |seed| folder.run(&format!("squall replay s.toml --scenario s --seed {seed} --trace text")).text;
    assert!((1..=8).any(|seed| trace(seed).contains("k20")));
}

#[test]
fn skipped_operations_never_reach_the_client() {
    let trace = |skip: &str| {
        Folder::with(service("map", "sound") + skip).run("squall replay s.toml --scenario s --seed 1 --trace text").text
    };
    assert!(trace("").contains("\"append ") && !trace("skip = ['append']").contains("\"append "));
}

#[test]
fn a_check_finds_what_the_set_up_and_the_scripts_have_written() {
    let sound = Folder::with(SCRIPTS.replace("QUALITY", "sound")).fuzz(10);
    assert!(sound.shows(0, "script_started").after("check_passed").starts_with("20 "), "{}", sound.text);
    let flawed = Folder::with(SCRIPTS.replace("QUALITY", "flawed")).fuzz(200);
    flawed.shows(1, "FAILED s  s::check ").shows(1, "ran the check, which called exit(1) after the line \"added ");
}

#[test]
fn each_kind_of_failure_names_its_cause() {
    let idle = "nodes.db.command = ['./service', 'hello']\nfaults.only = []\nduration = '1s'\nrecover_within = '15s'\n";
    let idle = format!("faults.styles.cold = 1\n{idle}");
    let client = |words: &str| format!("{idle}clients = {{ model = 'counter', command = ['./service', {words}] }}");
    for (scenario, code, cause) in [
        ("nodes.db.command = ['./service', 'exit', '0']".into(), 1, "db1 stopped unexpectedly"),
        (format!("{idle}nodes.db.fail_on = 'l+o$'"), 1, "db1 printed \"hello\""),
        (format!("{idle}nodes.db.ready = 'never'"), 2, "db1 printed no line that matches `ready` within 15s"),
        (
            format!("setup.command = ['./service', 'exit', '3']\n{idle}"),
            2,
            "the set-up on c1 (it last called exit(3)) did not",
        ),
        (
            format!("setup = {{ command = ['./service'], timeout = '2s' }}\n{idle}"),
            2,
            "the set-up on c1 (it last ran for its whole `timeout` of 2s)",
        ),
        (format!("check.command = ['./service']\n{idle}"), 2, "the check on c1 did not end"),
        (format!("{idle}clients.script = ['./service', 'exit', '143']"), 1, "ran its script, which called exit(143)"),
        (client("'exit', '0'"), 1, "c1 stopped"),
        (client("'answer', 'rejected today'"), 2, "c1 (it last printed \"rejected today\") got no answers"),
        (client("'answer', ''"), 2, "printed no answer within 5s, or did not flush it"),
    ] {
        Folder::with(scenario).fuzz(1).shows(code, cause);
    }
}

#[test]
fn a_client_that_prints_garbage_ends_the_campaign_without_a_case() {
    for (words, cause) in [("'answer', 'ok maybe'", "which is no answer to `"), ("'Welcome'", "without an operation")] {
        let client = format!("clients = {{ model = 'register', command = ['./service', {words}] }}");
        let folder = Folder::with(format!("nodes.db.command = ['./service']\n{client}"));
        let ended = folder.fuzz(1);
        assert!(ended.code > Some(2) && ended.text.contains(cause) && !folder.0.join("found").exists(), "{ended:?}");
    }
}

#[test]
fn a_process_gets_its_placeholders_variables_and_files() {
    let folder = Folder::with(
        r#"copy = ["notes"]
        duration = "10ms"
        faults.only = []
        knobs = { cache = 64, "sim.os.split_ppm" = 0 }
        nodes.proxy.command = ["./script"]
        [nodes.db]
        count = 2
        command = [
            "./service", "{name} {number} {address} {knob.cache}", "{db.names} {proxy.addresses}", "{db: <{number}@{address}>}",
            '{"a":{"b":{{name}}}} {{.Go}} ${name}', "/etc/db.conf", "notes/../notes/a.txt", "data.db", "/proc/self/environ",
        ]
        env.ID = "id-{number}"
        files."/etc/db.conf" = "name = {name}"
        "#,
    );
    // A word with `..` copies nothing, so only `copy` can bring this file.
    std::fs::create_dir(folder.0.join("notes")).expect("a new folder");
    folder.write("notes/a.txt", "copied {name}");
    folder.write("data.db", "left\0over");
    folder.write("script", "#!/usr/bin/env sh\necho from a script; while read line; do :; done; exit 7\n");
    let ended = folder.run("squall replay s.toml --scenario s --seed 1 --trace text");
    for line in [
        "db2 2 10.0.0.2 64",
        "db1,db2 10.0.0.3",
        "<1@10.0.0.1>,<2@10.0.0.2>",
        r#"{"a":{"b":{name}}} {{.Go}} ${name}"#,
        "name = db2",
        "copied {name}",
        "| data.db",
        "ID=id-2",
        "from a script",
    ] {
        ended.shows(1, line);
    }
}

#[test]
fn clients_that_do_no_work_during_the_faults_miss_a_goal() {
    let late = format!(
        "faults.styles.cold = 1\nsetup.command = ['./service', 'exit', '0']\n{}",
        service("counter", "flawed").replace("2s", "100ms")
    );
    let ended = Folder::with(late).run("squall fuzz s.toml --base 1 --jobs 1 --seeds 50 --deny-miss");
    assert!(ended.code > Some(2) && ended.text.contains("ok_add"), "{ended:?}");
    Folder::with(service("map", "sound")).fuzz(8).shows(0, "ok_delete");
}

#[test]
fn by_default_a_client_may_depend_on_one_node() {
    let scenario =
        service("counter", "sound").replace("{db.addresses}", "10.0.0.1").replace("ready =", "count = 3, ready =");
    let seeds = effort(8, 30);
    Folder::with(scenario).fuzz(seeds).shows(0, &format!("no failure in {seeds}"));
}

#[test]
fn braces_within_a_repetition_stay_whole() {
    let echo = |word: &str| {
        let nodes = "nodes.db = { count = 2, command = ['sleep', '99'] }";
        Folder::with(format!("duration = '1s'\n{nodes}\ncheck.command = ['echo', {word:?}]")).run("squall run s.toml")
    };
    echo("{db sep=' ': node { id: {number} }}").shows(0, "| node { id: 1 } node { id: 2 }\n");
    echo(r#"[{db: {"a":{"n":{number}}}}]"#).shows(0, r#"| [{"a":{"n":1}},{"a":{"n":2}}]"#);
    echo("{db: ${host}:{number}{{name}}}").shows(0, "| ${host}:1{name},${host}:2{name}\n");
    echo("{db: { {number}}").shows(64, "check.command: expected a `}`");
}

#[test]
fn a_script_runs_a_copied_binary() {
    let folder = Folder::with("");
    folder.run("mkdir tools; cp /bin/true tools").shows(0, "");
    folder.calmly("copy = ['tools']\nnodes.db.command = ['sh', '-c', 'tools/true && exec sleep 99']").shows(0, "");
}
