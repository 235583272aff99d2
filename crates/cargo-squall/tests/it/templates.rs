//! The test commands of Antithesis: each rule of their order, with plans written by hand.

use serde_json::{Value, json};

use crate::compose::{project, squall};
use crate::folder::{Ended, Folder};

const FILE: &str = r#"
services:
  a:
    image: db
    volumes: [./a:/opt/antithesis/test/v1]
    x-squall: { faults: true }
    command:
      - |
        test -e /old || { sleep 3; echo mark setup; echo '{"antithesis_setup": {"status": "complete"}}' >> $$ANTITHESIS_OUTPUT_DIR/sdk.jsonl; }
        : > /old; exec sleep 9999
  b: { image: db, expose: [80], volumes: [./b:/opt/antithesis/test/v1] }
x-squall:
  duration: 10s
  recover_within: 10s
  faults: { only: [crash, stop], max_restarts: 2 }
  knobs: { sim.os.kill_child_ppm: 1000000 }"#;

/// Each command has a path, and a script. It marks its start and its end with the last word of its name.
fn with(commands: &[(&str, &str)]) -> Folder {
    let folder = project(FILE);
    folder.run("mkdir -p a/t a/u b/t").shows(0, "");
    for (path, script) in commands {
        let word = path.rsplit('_').next().unwrap();
        folder.write(path, format!("#!/bin/sh -e\necho mark +{word}\n{script}\necho mark -{word}\n"));
    }
    folder.run("chmod -R +x a b").shows(0, "");
    squall(&folder, "replay --seed 1 --save case.json");
    let mut case: Value = serde_json::from_slice(&std::fs::read(folder.0.join("case.json")).unwrap()).unwrap();
    *case.pointer_mut("/plan/items").unwrap() = json!([]);
    folder.write("case.json", case.to_string());
    folder
}

fn replay(folder: &Folder, items: &[&str]) -> Ended {
    let items: String = items.iter().map(|item| format!(" --with 'at {item}'")).collect();
    squall(folder, &format!("replay case.json --trace text{items}"))
}

#[track_caller]
fn marks(folder: &Folder, items: &[&str]) -> String {
    let ended = replay(folder, items);
    let marks =
        ended.shows(0, "").text.lines().filter_map(|line| Some(line.split_once("mark ")?.1.trim_end_matches('"')));
    Vec::from_iter(marks).join(" ")
}

#[test]
fn one_first_command_runs_alone_after_the_setup_and_before_the_faults() {
    let folder = with(&[
        ("b/t/first_f", "sleep 2"),
        ("b/t/first_g", "sleep 2"),
        ("a/t/anytime_a", ""),
        ("a/u/anytime_u", ""),
        ("a/t/helper_h", "exit 1"),
    ]);
    assert_eq!(
        marks(
            &folder,
            &["0s run t/first_g on n2", "0s run t/first_f on n2", "0s crash n2 for 1s", "0s run t/anytime_a on n1"]
        ),
        "setup +g -g +a -a"
    );
    assert_eq!(marks(&folder, &["0s run t/anytime_a on n1", "1s run u/anytime_u on n1"]), "setup +f -f +a -a");
    assert_eq!(marks(&folder, &["0s run u/anytime_u on n1"]), "setup +u -u");
}

#[test]
fn only_parallel_drivers_and_anytime_commands_overlap() {
    let folder = with(&[
        ("a/t/parallel_driver_p", "sleep 2"),
        ("b/t/serial_driver_s", "sleep 2"),
        ("b/t/singleton_driver_o", "sleep 2"),
        ("a/t/anytime_a", ""),
    ]);
    let [p, s, o, a] =
        ["parallel_driver_p on n1", "serial_driver_s on n2", "singleton_driver_o on n2", "anytime_a on n1"];
    let order = |runs: &[(u32, &str)]| {
        let items = Vec::from_iter(runs.iter().map(|(ms, command)| format!("{ms}ms run t/{command}")));
        marks(&folder, &Vec::from_iter(items.iter().map(String::as_str)))
    };
    assert_eq!(
        order(&[(0, p), (100, p), (200, s), (300, s), (400, p), (1_000, a), (3_000, a), (9_000, o)]),
        "setup +p +p +a -a -p -p +s +a -a -s +s -s +p -p"
    );
    assert_eq!(order(&[(0, o), (500, p), (1_000, a), (5_000, o), (6_000, s)]), "setup +o +a -a -o");
}

#[test]
fn eventually_kills_the_commands_and_finally_needs_their_own_end() {
    let folder = with(&[
        ("a/t/parallel_driver_p", "sleep 12"),
        ("a/t/anytime_a", "sleep 999"),
        ("b/t/eventually_e", ""),
        ("b/t/finally_z", ""),
    ]);
    let [driver, endless] = ["0s run t/parallel_driver_p on n1", "1s run t/anytime_a on n1"];
    let [eventually, finally] = ["5s run t/eventually_e on n2", "6s run t/finally_z on n2"];
    assert_eq!(
        marks(&folder, &[driver, endless, eventually, finally, "7s run t/anytime_a on n1", "8s crash n2 for 9s"]),
        "setup +p +a +e -e"
    );
    assert_eq!(marks(&folder, &[driver, "4s crash n2 for 9s", eventually]), "setup +p +e -e");
    assert_eq!(marks(&folder, &[driver, "4s crash n2 for 2s", eventually]), "setup +p +e -e");
    for hanging in [&[endless, eventually][..], &[driver, endless, finally]] {
        replay(&folder, hanging).shows(2, "n1 did not finish `t/anytime_a`");
    }
    assert_eq!(marks(&folder, &[driver, finally]), "setup +p -p +z -z");
    // The stop kills one process of the driver.
    for fault in ["2s crash n1 for 1s", "8s crash n1 for 1s", "2s stop n1 for 1s"] {
        assert_eq!(marks(&folder, &[driver, fault, finally]), "setup +p");
    }
    // By default no fault strikes a service that only drives the others.
    folder.write("c.yaml", FILE.replace("faults: true", ""));
    assert_eq!(marks(&folder, &[driver, "2s crash n1 for 1s", finally]), "setup +p -p +z -z");
}

#[test]
fn quiet_period_ends_faults_and_withholds_new_ones() {
    let stop = "$ANTITHESIS_STOP_FAULTS 4.5; $ANTITHESIS_STOP_FAULTS 1";
    let folder = with(&[("a/t/anytime_q", stop), ("b/t/anytime_a", "sleep 2")]);
    let items = [
        "0s crash n2 for 9s",
        "1s run t/anytime_q on n1",
        "3s run t/anytime_a on n2",
        "4s crash n2 for 1s",
        "6s run t/anytime_a on n2",
        "7s crash n2 for 1s",
    ];
    assert_eq!(marks(&folder, &items), "setup +q -q +a -a +a");
}

#[test]
fn exit_code_assertion_and_endless_last_command_fail() {
    let record = json!({"antithesis_assert": {"assert_type": "always", "display_type": "Always", "message": "sound", "condition": false, "hit": true, "must_hit": true}});
    let assertion = format!("echo '{record}' >> $ANTITHESIS_OUTPUT_DIR/sdk.jsonl");
    let folder = with(&[
        ("a/t/anytime_x", "exit 3"),
        ("a/t/anytime_y", &assertion),
        ("a/t/anytime_a", ""),
        ("a/t/eventually_e", "sleep 999"),
    ]);
    replay(&folder, &["0s run t/anytime_x on n1"])
        .shows(1, "c::command")
        .shows(1, "ran `t/anytime_x`, which exited with 3");
    replay(&folder, &["0s run t/anytime_y on n1"]).shows(1, "Always(\"sound\")");
    replay(&folder, &["0s run t/anytime_a on n1", "1s run t/eventually_e on n1"])
        .shows(2, "n1 did not finish `t/eventually_e`");
    folder.write("c.yaml", FILE.replace("complete", "pending"));
    squall(&folder, "run").shows(2, "no service reported `setup_complete`");
    folder.run("chmod -x a/t/anytime_a");
    squall(&folder, "run").shows(64, "anytime_a\" is not executable");
    folder.run("rm a/t/anytime_*");
    squall(&folder, "run").shows(64, "needs a driver");
}

#[test]
fn campaign_shrinks_to_the_commands_that_matter() {
    let folder = with(&[
        ("a/t/parallel_driver_p", "mkdir /lock; sleep 0.1; rm -r /lock"),
        ("a/t/serial_driver_s", ""),
        ("a/t/anytime_a", ""),
    ]);
    let ended = squall(&folder, "fuzz --base 1 --seeds 20 --jobs 1 --without crash,stop --out found");
    ended.shows(1, "c::command");
    assert_eq!(
        folder.run("grep -rho 'run_command.: .[a-z_/]*' found").text,
        "run_command\": \"t/parallel_driver_p\n".repeat(2),
        "{}",
        ended.text
    );
}

#[test]
fn run_gives_each_command_its_turn() {
    let folder = with(&[("a/t/parallel_driver_p", "sleep 12"), ("b/t/serial_driver_s", ""), ("b/t/eventually_e", "")]);
    squall(&folder, "run").shows(0, "mark -p").shows(0, "mark -s").shows(0, "mark -e");
    folder.write("b/t/serial_driver_s", "#!/bin/sh\nsleep 999");
    squall(&folder, "run").shows(4, "the test commands did not all end");
}
