//! A campaign finds races between requests without any check. `.ci/slow races` has real databases.

use crate::agreement::{REPORTS, assert_agree};
use crate::folder::Folder;
use crate::sweep::{FUZZ, read};

const RACE: &str = "api1 has a race: two `POST /redeem` at once left data in POST /coupons that no serial order gives";

/// The load sends each route once. `keys` belong to the API.
fn racer(role: &str, keys: &str, routes: &str) -> Folder {
    let folder = Folder::with(format!(
        "suite = ['bash', 'load.sh']\nduration = '3s'\nfaults.only = []
        nodes.ledger = {{ command = ['./racer', 'ledger'], ready.port = 8000 }}
        nodes.api = {{ command = ['./racer', '{role}'], ready.port = 8000, after = ['ledger']{keys} }}"
    ));
    let ask = r#"exec 3<>/dev/tcp/api1/8000 && printf "POST /$it HTTP/1.1\r\n\r\n" >&3 && read -t 5 _ <&3"#;
    folder.write("load.sh", format!("set -e; for it in {routes}; do {ask}; done"));
    folder.compile("racer", &["-pthread"]);
    folder
}

#[test]
fn race_fails_with_its_columns_and_its_case_verifies_a_fix() {
    let folder = racer("careless", "", "redeem");
    let ended = folder.run(&format!("{FUZZ} --seeds 1 {REPORTS}"));
    ended.shows(1, "FAIL s: requests have a race").shows(1, RACE).shows(1, "GET /coupons -> 404 Done [stale]");
    ended.shows(1, "one after the other, the second request gets 409").shows(1, "the usual remedy: ");
    assert_agree(&folder, &ended, 1);
    assert_eq!(read(&folder, "r.json").unwrap()["overlaps"][0]["result"], "race");
    folder.run("cat r.md").shows(0, "| api | POST /redeem | 1 with a race |");

    let replay = ended.after("replay:");
    folder.run(replay).shows(1, RACE).shows(1, "[stale]");
    folder.run(&format!("{} --time 2s --save small.json", replay.replace("replay", "shrink"))).shows(1, RACE);
    folder.run(&format!("{} --out page.html; cat page.html", replay.replace("replay", "view"))).shows(0, "is held");
    let fixed = folder.run(&format!("sed -i s/careless/clumsy/ s.toml; {replay}"));
    fixed.shows(0, "overlapping requests: 1 pair, held at ").shows(0, "this case now passes");
}

#[test]
fn accepted_race_passes() {
    let folder = racer("careless", "", "redeem");
    let found = folder.run(&format!("{FUZZ} --seeds 1"));
    folder.run(found.shows(1, RACE).after("accept")).shows(0, "race");
    folder.run("squall fuzz s.toml --base 2 --seeds 1").shows(0, "(1 accepted finding)");
}

#[test]
fn correct_twin_is_overlapped_and_has_none() {
    let ended = racer("careful", "", "redeem").run(&format!("{FUZZ} --seeds 1"));
    ended.shows(0, "1 pair, held at 1 moment (1 more cannot differ): 1 serializable");
    assert!(!ended.shows(0, "1 run with overlapping requests").text.contains("incident"), "{}", ended.text);
}

#[test]
fn error_with_intact_data_is_only_listed() {
    let folder = racer("clumsy", "", "redeem");
    let ended = folder.run(&format!("{FUZZ} --seeds 1"));
    ended.shows(0, "api1 failed in a race: two `POST /redeem` at once gave 500, with intact data");
    folder.run(&format!("sed -i \"1i fail_on_incidents = ['race']\" s.toml; {FUZZ} --seeds 1")).shows(1, "gave 500");
}

#[test]
fn lock_of_one_process_protects_no_second_node() {
    let folder = racer("locked", ", count = 2", "redeem");
    folder.run(&format!("{FUZZ} --seeds 1")).shows(1, RACE);
}

#[test]
fn server_with_one_worker_meets_a_copy_of_itself() {
    let folder = racer("single", "", "redeem");
    let ended = folder.run(&format!("{FUZZ} --seeds 1"));
    ended.shows(0, &format!("{RACE}, with a second copy of api")).shows(0, "(1 incident)");
    assert!(folder.run(ended.after("to see it:")).text.contains("api2: "));

    // A copy with another name cannot start.
    folder.run(
        r#"sed -i "s|'./racer', 'single'|'sh', '-c', '[ \$(uname -n) = api1 ] \&\& exec ./racer single'|" s.toml"#,
    );
    folder.run("sed -i \"1i copy = ['racer']\" s.toml; rm -rf found");
    folder.run(&format!("{FUZZ} --seeds 1")).shows(0, "races were not tested in 1 pair of requests");
}

#[test]
fn two_requests_that_wait_for_each_other_hang() {
    let ended = racer("tangled", "", "ab ba").run(&format!("{FUZZ} --seeds 1"));
    ended.shows(1, "api1 hung: `POST /ab` and `POST /ba` at once did not end within 5 minutes");
}

#[test]
fn stored_case_follows_its_route_and_never_passes_without_it() {
    let folder = racer("careless", "", "redeem");
    let found = folder.run(&format!("{FUZZ} --seeds 1"));
    let replay = found.shows(1, RACE).after("replay:");
    folder.run(&format!("sed -i 's/in redeem/in redeem?refused redeem/' load.sh; {replay}")).shows(1, RACE);
    let ended = folder.run(&format!("sed -i 's/in redeem.*redeem/in other/' load.sh; {replay}"));
    ended.shows(5, "the load no longer has its two requests");
}
