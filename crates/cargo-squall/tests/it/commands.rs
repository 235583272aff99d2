//! The commands, and the processes that they start.

use std::fs;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use crate::folder::{Folder, SQUALL, service};

#[test]
fn a_run_does_not_depend_on_the_folder_of_its_scenario() {
    let folder = Folder::with(service("counter", "sound"));
    folder.run("mkdir -p a/much/longer/path && cp s.toml service a/much/longer/path").shows(0, "");
    let digest = |path: &str| {
        let ended = folder.run(&format!("squall fuzz {path} --seeds 3 --base 1 -v"));
        ended.shows(0, "").after("s  ").split(' ').next_back().map(str::to_owned)
    };
    assert_eq!(digest("s.toml"), digest("a/much/longer/path/s.toml"));
}

#[test]
fn two_processes_agree_under_the_filter_of_docker() {
    let folder = Folder::with(service("map", "sound"));
    folder.compile("confined", &[]);
    folder.run("./confined \"$(command -v setarch)\" -R true").shows(1, "not permitted");
    folder.run("./confined \"$0\" twin s.toml --seeds 5 --base 1").shows(0, "");

    // The filter also forbids the direct way to the memory of a child. The other way takes a large copy in pieces.
    folder.write("db.sh", "seq 30000 > a; dd if=a of=b bs=1M; cmp a b && tail -n 1 b; exec sleep 99");
    folder.write("s.toml", "duration = '1s'\nfaults.only = []\nnodes.db.command = ['sh', 'db.sh']");
    let replay = |prefix| folder.run(&format!("{prefix} \"$0\" replay s.toml --scenario s --seed 1 --trace text"));
    assert_eq!(replay("./confined").shows(0, "| 30000").text, replay("").text);
}

#[test]
fn two_shards_of_a_bundle_equal_one_process() {
    let folder = Folder::with(service("set", "sound"));
    folder.run("squall campaign scripts s.toml --seeds 6 --shards 2 --dir bundle").shows(0, "wrote bundle");
    folder.run("squall fuzz s.toml --seeds 6 --night 7 --json one.json").shows(0, "");
    fs::remove_file(folder.0.join("s.toml")).expect("the bundle has its own copy");
    folder.run("bundle/shard 7 1 && bundle/shard 7 2 && bundle/merge 7").shows(0, "");
    let digests = |files: &str| folder.run(&format!("grep -h '\"digest\"' {files}")).shows(0, "digest").text.clone();
    assert_eq!(digests("bundle/nights/7/report.json"), digests("one.json"));
}

#[test]
fn campaign_replaces_its_job_files_unless_they_have_edits() {
    let folder = Folder::with("nodes.db.command = ['sleep', 99]");
    let write = |engine: &str, shards| {
        folder.run(&format!("SIM_DIR=sim-seeds squall campaign s.toml {engine} --seeds 9 --shards {shards}"))
    };
    folder.write("Cargo.lock", "");
    write("kubernetes --image sim:1", 2).shows(0, "wrote");
    for (engine, file, edit) in [
        ("github", ".github/workflows/campaign.yml", "s/ubuntu-latest/own-runner/"),
        ("slurm", "sim-campaign/shards.sbatch", "2i #SBATCH --partition=own"),
    ] {
        write(engine, 2).shows(0, "wrote");
        write(engine, 3).shows(0, "wrote");
        folder.run(&format!("sed -i '{edit}' {file}; cp {file} edited")).shows(0, "");
        write(engine, 4).shows(64, &format!("{file}: this would replace a file that may have your edits"));
        folder.run(&format!("cmp {file} edited")).shows(0, "");
    }
    write("scripts", 3).shows(0, "wrote");
    folder.run("cmp sim-campaign/shards.sbatch edited").shows(0, "");
}

#[test]
fn a_bundle_has_its_scenario_whatever_the_name_of_its_folder() {
    let folder = Folder::with(service("set", "sound"));
    for name in ["github", "bundle.toml"] {
        folder.run(&format!("squall campaign slurm --dir {name} s.toml --seeds 2 --shards 2")).shows(0, "wrote");
        folder.run(&format!("{name}/bin/sim list")).shows(0, "s::recovery");
    }
}

#[test]
fn no_process_outlives_an_interruption_or_a_kill() {
    for signal in ["INT", "KILL"] {
        let folder = Folder::with(service("map", "sound"));
        // A background job of a shell ignores SIGINT. A signal before the campaign's handler would then let it run for two minutes.
        let mut campaign = folder.command("env");
        campaign.args(["--default-signal=INT", SQUALL]);
        campaign.args(["fuzz", "s.toml", "--time", "2m", "--jobs", "1"]).stdout(Stdio::null()).stderr(Stdio::null());
        let mut campaign = campaign.spawn().expect("the program starts");
        // The campaign, its fork server, and at least one node.
        let has_started = happens(|| processes_in(&folder.0) >= 3);
        folder.run(&format!("kill -{signal} {}", campaign.id())).shows(0, "");
        campaign.wait().expect("the program ends");
        assert!(has_started && happens(|| processes_in(&folder.0) == 0), "{signal}");
    }
}

fn processes_in(folder: &Path) -> usize {
    let folder = fs::canonicalize(folder).ok();
    let processes = fs::read_dir("/proc").expect("the list of processes").flatten();
    processes.filter(|process| fs::read_link(process.path().join("cwd")).ok() == folder).count()
}

/// Waits for up to a minute.
fn happens(condition: impl Fn() -> bool) -> bool {
    (0..6_000).any(|_| {
        std::thread::park_timeout(Duration::from_millis(10));
        condition()
    })
}
