//! A campaign that has tested nothing says so.

use std::path::Path;

use serde_json::Value;

use crate::compose::{project, squall};
use crate::folder::{Ended, Folder, SQUALL, service};

const FUZZ: &str = "fuzz --base 1 --jobs 1 --no-shrink --seeds 8";

const COUNTER: &str = "duration = '1s'\nfaults.max_restarts = 1
    nodes.db = { command = ['./service', 'serve', 'counter', 'sound'], ready.port = 7000 }\n";
const ADDS: &str = "clients.script = ['./service', 'add', '{db.addresses}']\n";

/// Returns the gaps of a campaign without a failure, and then the kinds of its warnings. Only a gap changes the exit code.
#[track_caller]
fn kinds(ended: &Ended) -> Vec<&str> {
    let gaps = Vec::from_iter(ended.text.split_whitespace().filter_map(|word| word.strip_prefix("--gap=")));
    let lines = ended.shows(if gaps.is_empty() { 0 } else { 4 }, "").text.lines();
    gaps.into_iter().chain(lines.filter_map(|line| line.strip_prefix("warning: ")?.split(' ').next())).collect()
}

fn fuzz(scenario: &str) -> Ended {
    Folder::with(scenario).run(&format!("squall s.toml {FUZZ}"))
}

#[test]
fn script_that_ends_before_the_faults_leaves_a_gap_also_in_a_merge() {
    let folder = Folder::with(format!("{COUNTER}clients.script = ['./service', 'forward', '{{db.addresses}}']"));
    for shard in 1..=2 {
        folder.run(&format!("squall s.toml {FUZZ} --shard {shard}/2 --json {shard}.json")).shows(0, "");
    }
    let merged = folder.run("squall merge s.toml 1.json 2.json");
    assert_eq!(kinds(merged.shows(4, "until the heal kills it")), ["short_script"]);
    assert!(kinds(&folder.run(&format!("squall s.toml {FUZZ} --allow nothing_happened"))).is_empty());
}

#[test]
fn script_need_not_run_while_the_heal_waits_for_shutdowns() {
    let lasting = |seconds: &str| {
        fuzz(&format!("knobs.'sim.os.sigterm_ppm' = 1000000\n{COUNTER}clients.script = ['sleep', '{seconds}']"))
    };
    assert!(kinds(&lasting("0.1")).contains(&"short_script"));
    assert!(!kinds(&lasting("1.5")).contains(&"short_script"));
}

#[test]
fn check_needs_the_notes_of_a_client_or_the_data_of_a_node() {
    let ask = format!("{} ask $0 read", Path::new(SQUALL).with_file_name("examples/service").display());
    let asks = format!("check.command = ['sh', '-c', 'until {ask}; do sleep 1; done', '{{db.addresses}}']\n");
    let keeps_no_notes =
        format!("clients.script = ['sh', '-c', 'while :; do {ask}; sleep 0.4; done', '{{db.addresses}}']\n");
    let is_idle = "check.command = ['true']\n";
    for (keys, expected) in [
        (asks.clone(), &["check_without_data", "no_traffic"][..]),
        (format!("{keeps_no_notes}{is_idle}"), &["check_without_data"]),
        (format!("{keeps_no_notes}{asks}"), &[]),
        (format!("{ADDS}{is_idle}"), &["check_without_write"]),
    ] {
        assert_eq!(kinds(&fuzz(&format!("{COUNTER}{keys}"))), expected, "{keys}");
    }
}

#[test]
fn services_without_traffic_leave_a_gap_unless_they_have_no_faults() {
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

#[test]
fn one_seed_that_tests_nothing_says_so_in_each_report() {
    const CAUSE: &str = "in 1 of 1 seeds, no machine sent data to another one during the faults";
    let (folder, one) = (Folder::with(COUNTER), "squall fuzz s.toml --base 1 --seeds 1");
    folder.run(&format!("{one} --junit a.xml --markdown a.md")).shows(4, &format!("UNTESTED s: {CAUSE}\n  remedy "));
    folder.run("cat a.xml").shows(0, &format!("<error message=\"untested: {CAUSE} (no_traffic)\">"));
    folder.run("cat a.md").shows(0, "| untested: no_traffic |").shows(0, &format!("- `s`: {CAUSE}; these seeds"));
    folder.run(&format!("{one} --verbose")).shows(4, "\nUNTESTED s: ");
    folder.run(&format!("{one} --deny-miss --allow nothing_happened")).shows(0, "PASS s: ");
    folder.run(&format!("{one} --shard 1/1 --json 1.json")).shows(0, "PASS s: ");
    folder.run("squall merge s.toml 1.json").shows(4, "UNTESTED s: ");
}

#[test]
fn unlucky_seed_does_not_blame_a_sound_test() {
    let service = Path::new(SQUALL).with_file_name("examples/service");
    let script = "sleep 0.2; [ $(od -An -N1 -tu1 /dev/urandom) -lt 100 ] && exec sleep 99; exec \"$0\" add $1";
    let folder = Folder::with(format!(
        "{COUNTER}clients = {{ count = 1, script = ['sh', '-c', '{script}', {service:?}, '{{db.addresses}}'] }}"
    ));
    let is_unlucky = |base: &u32| {
        folder
            .run(&format!("squall fuzz s.toml --base {base} --seeds 1 --deny-miss --shard 1/1 --json 1.json"))
            .shows(0, "");
        let shard: Value = serde_json::from_str(&folder.run("cat 1.json").text).unwrap();
        shard["scenarios"][0]["counts"][sim::CLIENT_ATTEMPTS].is_null()
    };
    (1..=20).find(is_unlucky).expect("the client sleeps in more than a third of the seeds");
    let merged = folder.run("squall merge s.toml 1.json --junit a.xml");
    assert!(kinds(merged.shows(0, "PASS s: ")).is_empty() && !folder.run("cat a.xml").text.contains("warning"));
}

#[test]
fn few_seeds_without_an_answer_say_so() {
    let fuzz = |client: &str| {
        let file = service("counter", "sound").replace(r#""forward", "{db.addresses}""#, client);
        Folder::with(format!("faults.only = []\nrecover_within = '1s'\n{file}"))
            .run("squall fuzz s.toml --base 1 --seeds 2 --ignore-property recovery")
    };
    fuzz(r#""answer", "rejected""#).shows(4, "--gap=all_operations_failed");
    fuzz(r#""forward", "{db.addresses}""#).shows(0, "PASS s: ");
}

#[test]
fn check_must_write_if_the_script_does() {
    let folder = Folder::with("");
    folder.compile("notebook", &[]);
    for (server, place, request, warns) in [
        ("syncs", "", "read", true),
        ("syncs", "", "add", false),
        ("writes", "", "read", true),
        ("saves", "", "read", false),
        ("syncs", "check.on = 'db'", "read", true),
        ("syncs", "check.on = 'db'", "add", false),
    ] {
        let server_of_counter = "'./service', 'serve', 'counter', 'sound'";
        let nodes = COUNTER.replace(server_of_counter, &format!("'./notebook', '{server}'"));
        let check = format!("check.command = ['./service', 'ask', '{{db.addresses}}', '{request}']\n{place}");
        folder.write("s.toml", format!("faults.only = ['stop']\n{nodes}{ADDS}{check}"));
        let ended = folder.run("squall fuzz s.toml --base 1 --seeds 1 --deny-miss");
        let expected = if warns { &["check_without_write"][..] } else { &[] };
        assert_eq!(kinds(&ended), expected, "{server} {place} {request}");
    }
}

#[test]
fn verdict_claims_a_recovery_only_if_one_was_judged() {
    let folder = Folder::with(format!("faults.only = ['pause']\n{}", service("counter", "sound")));
    let fuzz = |options: &str| folder.run(&format!("squall fuzz s.toml --base 1 --seeds 3 {options}"));
    fuzz("--time 30s").shows(0, "always recovered").shows(0, "raise --seeds and --time").shows(0, " --time=30s");
    for (options, tested) in [("--unbounded", " faults"), ("--without pause", " but no fault")] {
        let ended = fuzz(options);
        assert!(!ended.shows(0, tested).after("PASS").contains("recovered"), "{}", ended.text);
    }
    fuzz("--html s.toml/below").shows(64, "no run has failed");
}
