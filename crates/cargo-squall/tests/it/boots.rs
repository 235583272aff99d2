//! The seeds of a campaign share their boots, and that changes no result.

use std::collections::BTreeSet;
use std::process::Stdio;
use std::time::Duration;
use std::{fs, thread};

use crate::folder::{Ended, Folder, SQUALL, service};

const FUZZ: &str = "squall fuzz s.toml --base 1 --seeds 9 --no-shrink -v";

/// The server is the child of a script, on a disk from `init`.
fn wrapped() -> String {
    let server =
        r#"init = ["mkdir", "/data"], command = ["sh", "-c", "/.scenario/_/_/_/_/service serve set sound; true"]"#;
    "faults = { only = ['crash', 'pause', 'partition'], max_restarts = 2 }\n".to_owned()
        + &service("set", "sound").replace(r#"command = ["./service", "serve", "set", "sound"]"#, server)
}

fn digest(campaign: &Ended) -> String {
    campaign.shows(0, "").after("s  ").split(' ').next_back().unwrap().to_owned()
}

/// Counts the real processes that work in a folder.
fn processes(folder: &Folder) -> usize {
    let all = fs::read_dir("/proc").unwrap().flatten();
    all.filter(|entry| fs::read_link(entry.path().join("cwd")).is_ok_and(|path| path == folder.0)).count()
}

#[expect(clippy::disallowed_methods, reason = "the test watches real processes")]
fn soon(holds: impl Fn() -> bool) -> bool {
    (0..3_000).any(|_| {
        thread::sleep(Duration::from_millis(20));
        holds()
    })
}

#[test]
fn snapshots_jobs_and_shards_change_no_digest() {
    let folder = Folder::with(wrapped());
    let cold = digest(&folder.run(&format!("export SIM_SNAPSHOT_MIB=0; {FUZZ} --jobs 1")));
    assert_eq!(digest(&folder.run(&format!("{FUZZ} --jobs 2"))), cold);
    let shards = format!(
        "for i in 1 2; do {FUZZ} --jobs 1 --shard $i/2 --json $i.json; done; squall merge s.toml 1.json 2.json -v"
    );
    assert_eq!(digest(&folder.run(&shards)), cold);
    assert_eq!(processes(&folder), 0);
    folder.run(&format!("export SIM_SNAPSHOT_MIB=1G; {FUZZ}")).shows(64, "expected a whole number of MiB");
}

#[test]
fn seeds_with_one_lower_half_have_one_warm_up_and_differ_after_it() {
    let folder = Folder::with(
        r#"duration = "1s"
share_boots = true
faults = { only = [], styles.storm = 1 }
knobs.size = [1, 1000000]
nodes.db.command = ["sh", "-c", "for w in early late; do read r < /proc/sys/kernel/random/uuid; echo $w {knob.size} $r; sleep 0.5; done; sleep 99"]"#,
    );
    let runs = ["0x100000007", "0x200000007", "0x100000008"]
        .map(|seed| folder.run(&format!("squall run s.toml --seed {seed}")));
    let lines = |word| runs.each_ref().map(|run| run.text.lines().find_map(|line| line.split_once(word)).unwrap().1);
    let [first, sibling, stranger] = lines("early ");
    assert!(first == sibling && first.split(' ').zip(stranger.split(' ')).all(|(one, other)| one != other), "{runs:?}");
    assert_eq!(BTreeSet::from(lines("late ")).len(), 3);

    let own = folder.run("sed -i s/true/false/ s.toml; for i in 1 2; do squall run s.toml --seed 0x${i}00000007 2>&1; done | grep -o 'early [0-9]*' | uniq");
    assert_eq!(own.text.lines().count(), 2, "{own:?}");
}

#[test]
fn campaign_keeps_snapshots_and_its_kill_leaves_no_process() {
    let folder = Folder::with(
        "duration = '1s'\nshare_boots = true\nfaults = { only = [], styles.storm = 1 }\nnodes.db.command = ['sh', '-c', 'sleep 99 | sleep 99 | sleep 0.5']",
    );
    let mut campaign = folder
        .command(SQUALL)
        .args(["fuzz", "s.toml", "--jobs", "1", "--time", "2m"])
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    // Three processes are the harness. The run and two snapshots have four each.
    let has_snapshots = soon(|| processes(&folder) >= 15);
    campaign.kill().and_then(|()| campaign.wait()).unwrap();
    assert!(has_snapshots);
    assert!(soon(|| processes(&folder) == 0), "{} processes", processes(&folder));
}

#[test]
fn pages_that_a_snapshot_shares_count_for_the_limit_of_their_node() {
    let folder = Folder::with(
        "duration = '60s'\nshare_boots = true\nfaults = { only = [], styles.storm = 1 }\nnodes.db = { command = ['./pages', 'grow'], limits.memory = '150m' }",
    );
    folder.compile("pages", &[]);
    folder.run("squall fuzz s.toml --base 1 --seeds 1").shows(70, "more memory than its limit");
}

/// The fork server then hears of a resumed node when one of its children already runs.
#[test]
fn many_jobs_resume_nodes_with_busy_children() {
    let node = "nodes.db.command = ['sh', '-c', 'while :; do sleep 0.1; done']";
    let folder = Folder::with(format!(
        "duration = '1s'\nshare_boots = true\nfaults = {{ only = [], styles.storm = 1 }}\n{node}"
    ));
    let campaign = folder.run("squall fuzz s.toml --base 1 --seeds 49 --jobs 6");
    assert!(!campaign.shows(0, "PASS").text.contains("panicked"), "{}", campaign.text);
}

#[test]
fn pages_of_several_large_processes_count_for_the_limit_after_a_snapshot() {
    let folder = Folder::with(
        "duration = '60s'\nshare_boots = true\nfaults = { only = [], styles.storm = 1 }\nnodes.db = { command = ['./pages', 'twins'], limits.memory = '290m' }",
    );
    folder.compile("pages", &[]);
    folder
        .run("squall fuzz s.toml --base 1 --seeds 1 --shard 1/1 --json 1.json")
        .shows(70, "more memory than its limit");
}

#[test]
fn node_just_below_its_limit_passes_with_snapshots() {
    let folder = Folder::with(
        "duration = '3s'\nshare_boots = true\nfaults = { only = [], styles.storm = 1 }\nnodes.db = { command = ['./pages', 'twins'], limits.memory = '380m' }",
    );
    folder.compile("pages", &[]);
    folder.run("squall fuzz s.toml --base 1 --seeds 1 --shard 1/1 --json 1.json").shows(0, "");
}

#[test]
fn mremap_grows_mappings_from_before_and_after_a_snapshot() {
    let folder = Folder::with(
        "duration = '1s'\nshare_boots = true\nfaults = { only = [], styles.storm = 1 }\nnodes.db = { command = ['./pages', 'remap'], fail_on = 'Assertion' }",
    );
    folder.compile("pages", &[]);
    folder.fuzz(4).shows(0, "no failure");
}
