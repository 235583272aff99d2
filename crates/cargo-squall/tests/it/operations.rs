//! A campaign finds repeated, lost and half-done writes, hangs and leaks without any check. `.ci/slow operations` has real databases.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::agreement::{REPORTS, assert_agree};
use crate::folder::Folder;
use crate::sweep::{FUZZ, read};

const ROUTES: &str = "twice swallow half hang leak";
const SUITE: &str = "suite = ['bash', 'load.sh']";

/// The load sends each route once, and looks only at its status.
fn clerk(keys: &str, role: &str, routes: &str) -> Folder {
    let folder = Folder::with(format!(
        "duration = '3s'\nfaults.only = ['session_reset']\nfaults.without = ['repetition']\nfaults.styles.long = 1\n{keys}
        nodes.ledger = {{ command = ['./clerk', 'ledger'], ready.port = 8000 }}
        nodes.api = {{ command = ['./clerk', '{role}'], ready.port = 8000, after = ['ledger'] }}"
    ));
    let ask = r#"exec 3<>/dev/tcp/api1/8000 && printf "${method[$it]:-POST} /$it HTTP/1.1\r\n\r\n" >&3 && read -t 5 _ status _ <&3"#;
    folder.write(
        "load.sh",
        format!("declare -A method=([show]=GET); for it in {routes}; do {ask} && [ $status = 200 ] || failed=1; done; [ -z $failed ]"),
    );
    folder.compile("clerk", &["-pthread"]);
    folder
}

fn kinds(report: &Value) -> BTreeSet<&str> {
    report["failures"].as_array().unwrap().iter().map(|it| it["identity"].as_str().unwrap()).collect()
}

#[test]
fn each_mistake_is_one_failure_with_a_case_and_a_cell() {
    let folder = clerk(SUITE, "careless", ROUTES);
    let ended = folder.run(&format!("{FUZZ} --seeds 1 {REPORTS}"));
    for sentence in [
        "api1 repeated a write in `POST /twice`: `POST /orders` took effect twice",
        "api1 lost a write: `POST /swallow` got its usual 200, but `POST /members` never took effect",
        "api1 left `POST /half` half done: it got 503 without `POST /credits`",
        "api1 hung: `POST /hang` got no response within 5 minutes",
        "api1 leaked sockets",
    ] {
        ended.shows(1, sentence);
    }
    assert_agree(&folder, &ended, 1);
    let report = read(&folder, "r.json").unwrap();
    let failures = report["failures"].as_array().unwrap();
    assert_eq!(failures.len(), 5, "{}", ended.text);
    for (kind, route) in ["repeated_write", "lost_write", "half_done", "hang", "leak"].iter().zip(ROUTES.split(' ')) {
        let failure = failures.iter().find(|it| it["identity"] == *kind).unwrap();
        let replayed = folder.run(failure["replay"].as_str().unwrap());
        replayed.shows(1, &format!("sim: FAILED s  sim::{kind}  ")).shows(1, "| with the fault");
        let cell = report["routes"].as_array().unwrap().iter().find(|it| it["route"] == format!("POST /{route}"));
        assert_eq!(Vec::from_iter(cell.unwrap()["findings"].as_object().unwrap().keys()), [kind]);
    }
    folder.run("cat r.md").shows(0, "| service | route | ledger |").shows(0, "| the same request again:");
    folder.run("cat pages/s.html").shows(0, r#"<tr class="bad"><td>api</td><td>POST /half</td><td><span class="bad">"#);
}

#[test]
fn same_mistake_in_a_new_route_is_new() {
    let folder = clerk(SUITE, "careless", "twice half");
    let found = folder.run(&format!("{FUZZ} --seeds 1"));
    folder.run(found.shows(1, "FAIL s: a write took effect twice").after("accept")).shows(0, "half done");
    let fuzz = format!("squall fuzz s.toml --base 2 --seeds 1 --jobs 1 {REPORTS}");
    let passed = folder.run(&fuzz);
    assert_agree(&folder, passed.shows(0, "there was no new failure (2 accepted findings)"), 0);
    folder.run("sed -i 's/twice half/twice half twice_more/' load.sh");
    let failed = folder.run(&fuzz);
    failed.shows(1, "api1 repeated a write in `POST /twice_more`");
    assert_eq!(failed.text.matches("sim: FAILED").count(), 1, "{}", failed.text);
}

#[test]
fn checks_that_cannot_judge_or_never_start_leave_a_gap() {
    let folder = clerk(&format!("{SUITE}\nfail_on_incidents = ['lost_write']"), "careful", "twice");
    folder.run(&format!("{FUZZ} --seeds 1 --no-sweep")).shows(4, "UNTESTED s: `fail_on_incidents` has `lost_write`");
    folder.run(&format!("{FUZZ} --seeds 1 --without session_reset")).shows(0, "PASS s: ");
    let ended = clerk(SUITE, "careful", "opaque").run(&format!("{FUZZ} --seeds 1"));
    ended.shows(4, "UNTESTED s: Squall could judge no write").shows(4, " on an undecoded connection");
}

#[test]
fn open_long_poll_hides_nothing() {
    let folder = clerk(SUITE, "careless", "twice");
    let load = std::fs::read_to_string(folder.0.join("load.sh")).unwrap();
    folder.write("load.sh", format!("exec 4<>/dev/tcp/api1/8000; printf 'GET /poll HTTP/1.1\\r\\n\\r\\n' >&4; {load}"));
    folder.run(&format!("{FUZZ} --seeds 1")).shows(1, "api1 repeated a write in `POST /twice`");
}

#[test]
fn pool_that_runs_empty_is_a_leak() {
    let run = |role| clerk(SUITE, role, "pool").run(&format!("{FUZZ} --seeds 1 --no-shrink"));
    run("careless").shows(1, "api1 leaked the connections of its pool: `POST /pool` no longer reached ledger1");
    run("careful").shows(0, " 0 with a finding, 0 not judged");
}

fn teller(db: &str) -> Folder {
    let folder = clerk(SUITE, "", "orders");
    folder.compile("teller", &["-pthread"]);
    folder
        .run(&format!("sed -i \"s/clerk', 'ledger/teller', '{db}/; s/clerk', '/teller', 'api/; s/ledger/db/\" s.toml"));
    folder
}

#[test]
fn write_that_only_the_data_show_has_not_survived() {
    let ended = teller("unlogged").run(&format!("{FUZZ} --seeds 1"));
    ended.shows(4, ": 0 survived").shows(4, "with a call of unknown effect");
}

#[test]
fn rows_show_what_no_statement_does_and_one_pattern_accepts_their_table() {
    let folder = teller("db");
    let fuzz = format!("{FUZZ} --seeds 1 --no-shrink");
    let found = folder.run(&format!("{fuzz} --markdown r.md"));
    found.shows(1, "`SELECT place()` took effect twice").shows(1, " 0 not judged");
    folder.run("cat r.md").shows(0, "orders: one more: item=book");

    folder.run("sed -i \"1i known.ok = { reason = 'a', property = 'incident', data = '^audit' }\" s.toml");
    folder.run(&fuzz).shows(1, "took effect twice");
    folder.run(&format!("sed -i s/audit/orders/ s.toml; {fuzz}")).shows(0, "PASS s: ");
}

#[test]
fn correct_twins_have_none() {
    let folder = clerk(SUITE, "careful", ROUTES);
    folder.run(&format!("{FUZZ} --seeds 1 --sweep --json r.json")).shows(0, " 0 with a finding, 0 not judged");
    let report = read(&folder, "r.json").unwrap();
    let routes = BTreeSet::from_iter(report["routes"].as_array().unwrap().iter().map(|it| it["route"].as_str()));
    assert_eq!((kinds(&report), routes.len()), (BTreeSet::new(), 5));
}

#[test]
fn write_that_a_later_read_makes_up_is_not_lost() {
    let run = |routes| clerk(SUITE, "careless", routes).run(&format!("{FUZZ} --seeds 1 --sweep"));
    run("join").shows(1, "api1 lost a write: `POST /join`");
    let ended = run("join show");
    assert!(!ended.shows(0, "PASS").text.contains("lost a write"), "{}", ended.text);
}

#[test]
fn redirect_is_no_success_if_its_page_shows_an_error() {
    let run =
        |role| clerk(SUITE, role, "form").run(&format!("sed -i s/200/302/ load.sh; {FUZZ} --seeds 1 --no-shrink"));
    run("careless").shows(1, "api1 lost a write: `POST /form` got its usual 302");
    run("careful").shows(0, " 0 with a finding, 0 not judged");
}

#[test]
fn finding_of_a_script_shrinks_and_a_pattern_can_accept_it() {
    let folder = clerk(
        "clients.script = ['bash', '-c', 'while :; do bash load.sh; sleep 1; done']\ncopy = ['load.sh']",
        "careless",
        "half",
    );
    let fuzz = format!("{FUZZ} --seeds 3 --sweep --no-shrink");
    let ended = folder.run(&fuzz);
    let replay = ended.shows(1, "FAIL s: a request was left half done").after("replay:");
    folder.run(&format!("{} --time 2s --save small.json", replay.replace("replay", "shrink"))).shows(1, "half done");
    folder.run(&format!("{} --out page.html; cat page.html", replay.replace("replay", "view"))).shows(0, "half done");

    folder.run(
        "rm -r found; sed -i \"1i known.ok = { reason = 'a', property = 'incident', message = 'half done' }\" s.toml",
    );
    assert!(!folder.run(&fuzz).shows(0, "PASS").text.contains("incident"));
}

#[test]
fn stored_case_fails_while_its_write_moves_and_passes_after_the_fix() {
    let folder = clerk(SUITE, "careless", "join swallow");
    let ended = folder.run(&format!("{FUZZ} --seeds 1"));
    let replay = ended.shows(1, "api1 lost a write").after("replay:");

    let moved = folder.run(&format!("sed -i s/members/persons/ clerk; {replay}"));
    moved.shows(1, "a new run with the same fault in `POST /swallow` fails in the same way");
    folder.run(moved.after("replay:")).shows(1, "`POST /persons` never took effect");

    let fixed = folder.run(&format!("sed -i s/careless/careful/ s.toml; {replay}"));
    fixed.shows(0, "new runs with the same fault in `POST /swallow`").shows(0, "this case now passes");
}

#[test]
fn quick_round_is_the_search_for_a_fixed_write() {
    let (folder, quick) = (clerk(SUITE, "careless", "swallow"), "squall fuzz s.toml --quick --base 1 --jobs 1");
    folder.run(quick).shows(1, "api1 lost a write");
    let fixed = folder.run(&format!("sed -i s/careless/careful/ s.toml; sed -i s/members/persons/ clerk; {quick}"));
    fixed.shows(0, "this case now passes: its failure did not appear in the runs of this campaign");
}

#[test]
fn case_follows_a_renamed_request_and_ignores_the_bug_of_another_case() {
    let folder = clerk(SUITE, "careless", "twiceb twicea");
    folder.run("squall fuzz s.toml --seeds 1 --base 1 --jobs 1").shows(1, "repeated a write in `POST /twicea`");
    folder.run("sed -i s/twicea/twicec/ load.sh").shows(0, "");
    let replay = "squall replay s.toml $(grep -l twicea sim-seeds/s/*.json)";
    folder.run(replay).shows(1, "repeated a write in `POST /twicec`");
    folder.run("sed -i 's/ twicec//' load.sh").shows(0, "");
    folder.run(replay).shows(0, "this case now passes");
}
