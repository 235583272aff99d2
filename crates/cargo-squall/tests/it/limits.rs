//! The user and the limits of a node, and what reports say about limits and absent calls.

use crate::folder::Folder;

fn careless() -> Folder {
    let folder = Folder::with("");
    folder.compile("careless", &[]);
    folder
}

#[test]
fn nodes_and_checks_start_as_their_users() {
    let scenario = r#"nodes.db = { command = ["sh", "-c", "id -u; exec sleep 99"], user = "root", ready = "^0$" }
        clients = { script = ["true"], user = "12:34" }
        check.command = ["sh", "-c", "echo $(id -u) $(id -g) > ids; cat ids; exit 1"]"#;
    Folder::with("").calmly(scenario).shows(1, "after the line \"12 34\"");
}

#[test]
fn a_slow_leak_in_a_child_ends_at_the_limit_of_the_node() {
    let ended = careless().calmly("nodes.db = { command = ['./careless', 'child', 'leak'], limits.memory = '32m' }");
    ended.shows(70, "n1 uses more memory than its limit of 32 MiB").shows(70, "`limits.memory`");
}

#[test]
fn a_failure_names_the_limit_of_open_files() {
    let ended = careless().calmly("nodes.db = { command = ['./careless', 'open'], limits.open_files = 20 }");
    assert_eq!(ended.after("limits:"), "db1 reached 20 open files (limits.open_files)");
}

#[test]
fn a_passing_campaign_names_the_limit_of_watches() {
    let folder = careless();
    folder.calmly("nodes.db = { command = ['./careless', 'watch', 'wait'], limits.watches = 3 }").shows(0, "");
    let ended = folder.run("squall fuzz s.toml --base 1 --seeds 1");
    assert_eq!(ended.after("reached limits in s:"), "3 inotify watches (limits.watches)");
}

#[test]
fn a_failure_names_the_absent_calls_of_the_nodes_that_it_concerns() {
    let folder = careless();
    let beside =
        |rest| folder.calmly(&format!("nodes.a = {{ count = 2, command = ['./careless', 'probe', 'wait'] }}\n{rest}"));
    beside("check.command = ['false']").shows(1, "absent: a1, a2 tried io_uring_setup (Squall responds like a kernel");
    beside("nodes.b.command = ['./careless', 'nap', 'probe']").shows(1, "absent: b1 tried io_uring_setup (");
}

#[test]
fn a_stop_hands_a_robust_mutex_in_a_file_to_the_next_start() {
    let folder = Folder::with("duration = '8s'\nfaults.only = ['stop']\nnodes.db.command = ['./survivor']");
    folder.compile("survivor", &["-pthread"]);
    folder
        .run("for seed in 1 2 3 4; do squall replay s.toml --scenario s --seed $seed --trace text || exit; done")
        .shows(0, "inherited");
}

#[test]
fn the_limit_of_the_host_on_open_files_ends_the_run_and_never_reaches_the_program() {
    let folder = Folder::with("");
    let script = "for file in /usr/bin/*; do [ -r $file ] && exec {next}< $file; done; exec sleep 9";
    folder.write("open.sh", script);
    folder.write("s.toml", "faults.only = []\nnodes.db.command = ['bash', 'open.sh']");
    folder.run("ulimit -n 110; squall replay s.toml --scenario s --seed 1").shows(70, "`ulimit -n`");
}

#[test]
fn a_scenario_can_bring_its_own_accounts() {
    let scenario = r#"[nodes.db]
        command = ["sh", "-c", "id; exit 1"]
        user = "db"
        files = { "/etc/passwd" = "db:x:7:8::/:/bin/sh\n", "/etc/group" = "db:x:8:\nkeys:x:9:db\n" }"#;
    Folder::with("").calmly(scenario).shows(1, "uid=7(db) gid=8(db) groups=8(db),9(keys)");
}

#[test]
fn limits_of_the_host_are_named_and_never_blamed_on_the_program() {
    let folder = careless();
    let under = |limit: &str, action: &str| {
        folder.write("s.toml", format!("duration = '1s'\nnodes.db.command = ['./careless', '{action}', 'wait']"));
        folder.run(&format!("ulimit {limit}; squall run s.toml"))
    };
    under("-v 64000000", "nap").shows(0, "all properties hold");
    under("-v 64000000", "reserve").shows(70, "`ulimit -v`");
    under("-v unlimited", "reserve").shows(0, "all properties hold");
    under("-n 50", "nap").shows(70, "`ulimit -n 50`");
    under("-f 1000", "nap").shows(70, "`ulimit -f ");
}

#[test]
fn a_failure_after_a_fixed_limit_is_that_of_the_harness() {
    let folder = careless();
    let run = |last: &str| folder.calmly(&format!("nodes.db.command = ['./careless', 'swarm', '{last}']"));
    run("exit").shows(70, "has reached the limit of 128 processes");
    run("wait").shows(0, "");
}

#[test]
fn a_copy_of_a_huge_sparse_file_ends_at_a_limit() {
    let ended = careless().calmly("nodes.db.command = ['./careless', 'copy']");
    ended.shows(70, "copy_file_range").shows(70, "more than 1 GiB of data in one file");
}

#[test]
fn a_failure_names_a_child_that_a_signal_has_killed() {
    let fails_after = |signal: &str| {
        let script = format!("sh -c 'kill -{signal} $$'; seq 20; exec sleep 99");
        Folder::with("").calmly(&format!("nodes.db.command = ['sh', '-c', {script:?}]\ncheck.command = ['false']"))
    };
    assert_eq!(
        fails_after("SEGV").after("child:").split_once(" on ").unwrap().1,
        "db1, process 2 \"sh\" was killed by signal 11 (SIGSEGV)"
    );
    assert!(!fails_after("TERM").shows(1, "FAILED").text.contains("child:"));
}
