//! A campaign that has tested nothing says so.

use std::path::Path;

use crate::compose::{project, squall};
use crate::folder::{Ended, Folder, SQUALL, service};

const FUZZ: &str = "fuzz --base 1 --jobs 1 --no-shrink --seeds 8";

const COUNTER: &str = "duration = '1s'\nfaults.max_restarts = 1
    nodes.db = { command = ['./service', 'serve', 'counter', 'sound'], ready.port = 7000 }\n";
const ADDS: &str = "clients.script = ['./service', 'add', '{db.addresses}']\n";

/// Returns the kinds of the warnings of a campaign that passes, apart from that for its few seeds.
#[track_caller]
fn kinds(ended: &Ended) -> Vec<&str> {
    let warnings = ended.shows(0, "").text.lines().filter_map(|line| line.strip_prefix("warning: ")?.split(' ').next());
    warnings.filter(|kind| *kind != "few_seeds").collect()
}

fn fuzz(scenario: &str) -> Ended {
    Folder::with(scenario).run(&format!("squall s.toml {FUZZ}"))
}

#[test]
fn script_that_ends_before_the_faults_gets_a_warning_also_in_a_merge() {
    let folder = Folder::with(format!("{COUNTER}clients.script = ['./service', 'forward', '{{db.addresses}}']"));
    for shard in 1..=2 {
        folder.run(&format!("squall s.toml {FUZZ} --shard {shard}/2 --json {shard}.json")).shows(0, "");
    }
    let merged = folder.run("squall merge s.toml 1.json 2.json");
    assert_eq!(kinds(merged.shows(0, "until the heal kills it")), ["short_script"]);
    assert!(kinds(&folder.run(&format!("squall s.toml {FUZZ} --allow nothing_happened"))).is_empty());
}

#[test]
fn check_needs_the_notes_of_a_client_or_the_data_of_a_node() {
    let ask = format!("{} ask $0 read", Path::new(SQUALL).with_file_name("examples/service").display());
    let asks = format!("check.command = ['sh', '-c', 'until {ask}; do sleep 1; done', '{{db.addresses}}']\n");
    let keeps_no_notes =
        format!("clients.script = ['sh', '-c', 'while :; do {ask}; sleep 0.4; done', '{{db.addresses}}']\n");
    let is_idle = "check.command = ['true']\n";
    for (keys, expected) in [
        (asks.clone(), &["no_traffic", "check_without_data"][..]),
        (format!("{keeps_no_notes}{is_idle}"), &["check_without_data"]),
        (format!("{keeps_no_notes}{asks}"), &[]),
        (format!("{ADDS}{is_idle}"), &[]),
    ] {
        assert_eq!(kinds(&fuzz(&format!("{COUNTER}{keys}"))), expected, "{keys}");
    }
}

#[test]
fn services_without_traffic_get_a_warning_unless_they_have_no_faults() {
    for (faults, expected) in [("[crash, unsynced_loss, pause]", &["no_traffic"][..]), ("[]", &[])] {
        let settings = format!("x-squall: {{ duration: 1s, faults: {{ only: {faults}, max_restarts: 1 }} }}");
        let folder = project(&format!("{settings}\nservices: {{ a: {{ image: db }}, b: {{ image: db }} }}"));
        assert_eq!(kinds(&squall(&folder, FUZZ)), expected);
    }
}

#[test]
fn answers_without_written_data_get_a_warning() {
    for (model, keys, expected) in [
        ("register", "", false),
        ("counter", "skip = ['add', 'add-and-read']", true),
        ("list-append", "isolation = 'serializable'", false),
    ] {
        let ended = fuzz(&format!("faults.only = []\n{}{keys}", service(model, "sound").replace("100ms", "300ms")));
        assert_eq!(kinds(&ended).contains(&"no_data_read"), expected, "{model} {keys}: {}", ended.text);
    }
}

#[test]
fn broker_that_delivers_nothing_passes_at_most_once_with_a_warning() {
    let client = "while read -r verb _; do test $verb = send && echo ok || echo ok []; done";
    let ended = fuzz(&format!(
        "duration = '1s'\nfaults.only = []\nnodes.db.command = ['sleep', '99']
        clients = {{ command = ['sh', '-c', '{client}'], model = 'messages', delivery = 'at-most-once', interval = '200ms' }}"
    ));
    assert_eq!(kinds(&ended), ["no_data_read"]);
}

#[test]
fn crashes_that_can_lose_nothing_get_a_warning() {
    for (only, expected) in [
        ("'crash'", &["no_unsynced_loss"][..]),
        ("'unsynced_loss'", &["no_crash"]),
        ("'crash', 'unsynced_loss'", &[]),
        ("'stop'", &[]),
    ] {
        assert_eq!(
            kinds(
                &Folder::with(format!("{COUNTER}{ADDS}faults.only = [{only}]"))
                    .run("squall fuzz s.toml --base 1 --seeds 2")
            ),
            expected
        );
    }
}
