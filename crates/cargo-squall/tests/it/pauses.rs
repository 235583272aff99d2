//! Executables whose processes are paused while their kernel goes on.

use std::fs;

use serde_json::{Value, json};

use crate::folder::{Folder, service};

fn folder(scenario: &str) -> Folder {
    Folder::with(format!("faults.only = []\nfaults.styles.cold = 1\nknobs.'sim.os.sigstop_ppm' = 1000000\n{scenario}"))
}

/// Returns the trace from the first pause to the first resumption, and the rest.
fn around(items: &[&str], folder: &Folder) -> (String, String) {
    let options = format!("--unbounded --with '{}' --trace text --save case.json", items.join("' --with '"));
    let ended = folder.run(&format!("squall replay s.toml --scenario s --seed 1 {options}"));
    let (_, rest) = ended.shows(0, "gets SIGSTOP").text.split_once("gets SIGSTOP").unwrap();
    let (during, after) = rest.split_once("resumes").unwrap();
    (during.into(), after.into())
}

#[test]
fn no_child_runs_until_the_heal_ends_the_pause() {
    let folder = folder(
        "duration = '60s'
        nodes.a.command = ['sh', '-c', '(sleep 2; echo awake) & sleep 9999']
        check.command = ['true']",
    );
    let (during, after) = around(&["at 1s pause n1 for 100s"], &folder);
    assert!(!during.contains("awake") && after.contains("awake"), "{during}\n{after}");
}

#[test]
fn paused_client_gets_no_operation_and_no_timeout() {
    let folder = folder(&(service("counter", "sound") + "timeout = '300ms'"));
    // The pause of the node leaves an operation open.
    let (during, after) = around(&["at 0.5s pause n1 for 250ms", "at 0.7s pause c1 for 1s"], &folder);
    assert!(during.contains("invokes c1"), "{during}");
    let (during, after) = after.split_once("resumes").unwrap();
    assert!(!during.contains("invokes c1") && !during.contains("no answer"), "{during}");
    assert!(after.contains("invokes c1"), "{after}");
}

#[test]
fn node_outside_of_the_core_stays_paused_and_its_kernel_falls_silent() {
    let folder = folder(
        "duration = '1s'
        nodes.a = { count = 3, command = ['sh', '-c', 'sleep 2; echo awake; sleep 9999'] }
        check.command = ['bash', '-c', '(: < /dev/tcp/10.0.0.1/1) & sleep 3; kill $!']",
    );
    // A healed node refuses the connection at once.
    folder
        .run("squall replay s.toml --scenario s --seed 1 --with 'at 0.5s pause n1 for 1s' --save case.json")
        .shows(1, "s::check");
    let mut case: Value = serde_json::from_slice(&fs::read(folder.0.join("case.json")).unwrap()).unwrap();
    case["plan"]["heal"]["core"] = json!(["n2", "n3"]);
    // The recorded failure belongs to the unchanged case.
    case["found"] = Value::Null;
    folder.write("case.json", case.to_string());
    let ended = folder.run("squall replay s.toml case.json --trace text");
    assert_eq!(ended.shows(0, "gets SIGSTOP").text.matches("awake").count(), 2, "{}", ended.text);
}
