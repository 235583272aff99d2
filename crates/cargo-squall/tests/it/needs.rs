//! What each failure needs, and which failures share a report.

use crate::folder::{Ended, Folder, service};

const FUZZ: &str = "squall fuzz s.toml --base 1 --jobs 1 --seeds 12";

/// Returns a folder whose node runs a script under these kinds of fault.
fn running(script: &str, faults: &str, settings: &str) -> Folder {
    let folder = Folder::with(format!(
        "duration = '1s'\nfaults.only = [{faults}]\nfaults.styles.cold = 1\nknobs.side = [0, 1]\n{settings}
        nodes.db = {{ command = ['sh', 'db.sh', '{{knob.side}}'], ready = 'up', fail_on = 'BUG' }}"
    ));
    folder.write("db.sh", format!("{script}; echo up; exec sleep 999"));
    folder
}

/// A busy machine may cut the shrinking short.
fn needs(ended: &Ended) -> Vec<&str> {
    ended
        .text
        .lines()
        .filter_map(|line| Some(line.strip_prefix("  needs:  ")?.trim_start_matches("at most ")))
        .collect()
}

#[test]
fn two_bugs_keep_their_reports_and_the_more_ordinary_one_comes_first() {
    for side in 0..=1 {
        let script = format!("[ $1 = {side} ] && exit 1; [ -e booted ] && echo BUG; : > booted");
        let found = running(&script, "'crash'", "").run(&format!("{FUZZ} --keep-going"));
        assert_eq!(needs(&found), ["no fault", "a kill"], "{}", found.text);
        assert!(!found.text.contains("withheld"), "the tables need --verbose");
    }
}

#[test]
fn first_boot_is_named_only_if_a_later_crash_is_harmless() {
    for (end, expected) in [("; : > done", "a kill and a crash in the first boot"), ("", "a kill")] {
        let script = format!("[ -e begun -a ! -e done ] && echo BUG; : > begun; sleep 2{end}");
        assert_eq!(needs(&running(&script, "'crash'", "").run(FUZZ)), [expected]);
    }
}

#[test]
fn bug_that_breaks_another_property_on_ext4_is_reported_there_too() {
    // On ext4, the sync of another folder makes the name durable, but not the data.
    let script = "if [ -e b/done ]; then [ -e a/data ] || echo BUG; [ -s a/data ] || exit 1; else
        mkdir -p a b; sync; echo value > a/data; : > b/done; sync b; fi";
    let folder = running(script, "'crash', 'unsynced_loss'", "faults.crash_model = 'posix'");
    let found = folder.run(&format!("{FUZZ} -v"));
    found.shows(1, "on ext4 it fails in another way, with sim::stopped").shows(1, "FAILED s  sim::stopped");
    assert_eq!(needs(&found), ["a power loss on ext4", "a power loss"]);
}

#[test]
fn lost_writes_share_one_report_and_one_case() {
    let forgetful = service("register", "sound")
        .replace(r#""./service", "serve", "register", "sound""#, r#""./service", "forget", "register""#);
    let folder = Folder::with(format!("faults.only = ['stop']\nfaults.max_restarts = 2\n{forgetful}skip = ['swap']"));
    let found = folder.run(&format!("{FUZZ} --keep-going --no-shrink -v --json all.json"));
    assert_eq!(needs(found.shows(1, "seen in 5 of 12 seeds")), ["a kill"], "{}", found.text);
    let failures = &folder.report("all.json").unwrap()["scenarios"][0]["failures"];
    let counts = [failures, &failures[0]["triggers"]].map(|list| list.as_array().unwrap().len());
    assert!(counts == [1, 1] && failures[0]["state"] == "new", "{failures}");
    folder.run(found.after("replay:")).shows(1, "s::linearizability");
}
