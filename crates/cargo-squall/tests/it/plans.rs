//! The warm-up, long faults and the load around them, and what a green run says about itself.

use crate::folder::{Ended, Folder, service};

/// Each seed has a warm-up, and only the faults that a test adds.
pub const CALM: &str = "faults = { styles.long = 1, only = [] }\n";

/// Returns a scenario whose node runs a line of the shell.
pub fn shell(line: &str) -> String {
    format!("nodes.db.command = ['sh', '-c', '{line}']\n")
}

pub fn trace(folder: &Folder, seed: u32, options: &str) -> Ended {
    folder.run(&format!("squall replay s.toml --scenario s --seed {seed} --trace text {options}"))
}

/// Returns the time of each line of a trace with this text.
pub fn times_ms(trace: &Ended, text: &str) -> Vec<u64> {
    let mut now_ms = 0;
    let time = |line: &str| {
        let nanos = line.split_once("s ").and_then(|(time, _)| time.replace('.', "").parse::<u64>().ok());
        now_ms = nanos.map_or(now_ms, |nanos| nanos / 1_000_000);
        line.contains(text).then_some(now_ms)
    };
    trace.text.lines().filter_map(time).collect()
}

pub fn origin_ms(trace: &Ended) -> u64 {
    *times_ms(trace, "the faults begin").first().unwrap_or_else(|| panic!("no warm-up has ended:\n{}", trace.text))
}

#[test]
fn faults_wait_for_the_last_node_and_the_set_up_and_then_get_their_whole_duration() {
    for (setup_s, ready_ms) in [(0, 6_000), (7, 10_000)] {
        let folder = Folder::with(format!(
            "faults.styles.storm = 1\nduration = '100ms'\nsetup.command = ['sleep', '{setup_s}']\n\
             nodes.db.count = 2\nnodes.db.ready = '^up'\n{}",
            shell("sleep $((3 * {number})); echo up; exec sleep 999")
        ));
        let trace = trace(&folder, 1, "");
        let origin_ms = origin_ms(&trace);
        assert!((ready_ms..ready_ms + 500).contains(&origin_ms), "{}", trace.text);
        assert!(times_ms(&trace, "struck by")[0] >= origin_ms);
        assert_eq!(times_ms(&trace, "healed:"), [origin_ms + 100]);
    }
}

#[test]
fn faults_wait_for_a_first_answer_but_not_for_ever() {
    let model = "clients = { command = ['./service', 'forward', '10.0.0.1'], model = 'counter' }";
    let script = "clients.script = ['./service', 'add', '10.0.0.1']";
    for (clients, delay_s, expected_s) in [(model, 5, 5..8), (script, 5, 5..6), (script, 40, 30..31)] {
        let folder = Folder::with("");
        let server = format!("sleep {delay_s}; exec \"{}/service\" serve counter sound", folder.0.display());
        folder.write("s.toml", format!("{CALM}duration = '1s'\n{}{clients}", shell(&server)));
        let trace = trace(&folder, 1, "");
        assert!(expected_s.contains(&(origin_ms(&trace) / 1_000)), "{}", trace.text);
    }
}

#[test]
fn a_crash_cannot_lose_what_the_warm_up_has_written() {
    let node = shell("cat file; echo kept > file; echo up; exec sleep 999");
    let faults = "faults = { styles.long = 1, only = ['unsynced_loss'], crash_model = 'posix' }";
    let folder = Folder::with(format!("{faults}\n{node}nodes.db.ready = '^up'"));
    (1..=6).for_each(|seed| _ = trace(&folder, seed, "--with 'at 0s crash n1 for 1ms'").shows(0, "| kept"));
}

#[test]
fn a_cluster_that_never_gets_ready_is_reported_as_just_that() {
    let idle =
        "faults.styles.long = 1\nduration = '1s'\nrecover_within = '2s'\nnodes.db.command = ['./service', 'hello']";
    let never = "the cluster did not get ready within 3s, without any fault: ";
    let ended = Folder::with(format!("{idle}\nnodes.db.ready = 'never'")).fuzz(1);
    ended.shows(2, "sim::not_ready").shows(2, &format!("{never}db1 printed no line")).shows(2, "hello");
    for option in ["--unbounded", "--ignore-property recovery"] {
        trace(&Folder::with(format!("{idle}\nnodes.db.ready = 'never'")), 1, option).shows(0, "struck by");
    }
    let ended = Folder::with(format!("{idle}\nsetup.command = ['./service', 'exit', '3']")).fuzz(1);
    ended.shows(2, &format!("{never}the set-up on c1 (it last called exit(3))"));
}

#[test]
fn the_time_for_the_recovery_grows_by_the_longest_outage() {
    let scenario = |check_s| {
        format!(
            "{CALM}duration = '30s'\nrecover_within = '5s'\ncheck.command = ['sleep', '{check_s}']\nnodes.db.command = ['./service']"
        )
    };
    let outages = "--with 'at 1s cut off n1 for 6s' --with 'at 5s pause n1 for 6s' --with 'at 20s cut off n1 for 4s'";
    trace(&Folder::with(scenario(14)), 1, outages).shows(0, "all properties hold");
    trace(&Folder::with(scenario(16)), 1, outages).shows(2, "did not end within 15s of the heal");
}

#[test]
fn a_node_that_may_exit_restarts_and_backs_off() {
    let scenario = format!("{CALM}duration = '10s'\nrecover_within = '10s'\n{}", shell("sleep 0.2; exit 3"));
    trace(&Folder::with(scenario.clone() + "nodes.db.restart_codes = [1]"), 1, "").shows(1, "sim::stopped");
    let trace = trace(&Folder::with(scenario + "nodes.db.restart_codes = [1, 3]"), 1, "");
    assert!((10..20).contains(&times_ms(trace.shows(2, "did not stay up"), "boots again").len()), "{}", trace.text);
}

#[test]
fn a_refused_client_backs_off_and_comes_back() {
    let folder = Folder::with(CALM.to_owned() + &service("counter", "sound").replace("2s", "70s"));
    let trace = trace(&folder, 1, "--with 'at 1s stop n1 for 60s'");
    let refused = times_ms(trace.shows(0, ""), "answered rejected").len();
    assert!((10..80).contains(&refused), "{refused}");
    assert!(times_ms(&trace, "answered ok").iter().any(|at_ms| (61_000..70_000).contains(at_ms)));
}

#[test]
fn a_paused_client_keeps_its_process_and_a_scenario_can_spare_it() {
    let slow = "['sh', '-c', 'while read line; do sleep 1; sleep 1; echo ok true; done']";
    let clients =
        format!("nodes.db.command = ['./service']\n[clients]\ncommand = {slow}\nmodel = 'lock'\ninterval = '100ms'\n");
    let options = "--with 'at 0.5s pause c1 for 8s' --ignore-property linearizability";
    let folder = Folder::with(format!("{CALM}duration = '10s'\n{clients}"));
    for seed in 1..=3 {
        assert!(times_ms(trace(&folder, seed, options).shows(0, ""), "printed no answer").is_empty());
    }
    let pauses = |line: &str| {
        folder.write("s.toml", format!("faults.only = ['pause']\n{clients}{line}"));
        folder.run("for seed in 1 2 3 4 5; do squall explain s.toml --scenario s --seed $seed; done").text
    };
    assert!(pauses("").contains("pause c1") && !pauses("pause = false").contains("pause c1"));
}

#[test]
fn a_failure_that_needs_a_long_outage_is_found_and_shrinks_to_it() {
    let node = shell(
        "sleep 3; echo up; while :; do a=$(date +%s); sleep 2; [ $(($(date +%s) - a)) -lt 12 ] || echo late; done",
    );
    let scenario =
        format!("faults.only = ['pause', 'partition']\n{node}nodes.db.ready = '^up'\nnodes.db.fail_on = '^late'");
    let folder = Folder::with(scenario);
    let ended = folder.run("squall fuzz s.toml --base 1 --seeds 30 --jobs 1 --out found -v");
    let plan = ended.shows(1, "warm-up: until 3.100s").after("plan:");
    let (time, fault) = plan.strip_prefix("at run time ").and_then(|it| it.split_once(' ')).expect(plan);
    ended.shows(1, "the warm-up ends").shows(1, &format!(": {fault}")).shows(1, &format!("at {time}, {fault}"));
    // It pauses the node, or holds its `sleep`.
    let seconds = plan.split_once("db1 for ").and_then(|(_, length)| length.trim_end_matches('s').parse::<f64>().ok());
    assert!(seconds >= Some(10.0) && !plan.contains('·'), "{}", ended.text);
    assert_eq!(folder.run(ended.after("replay:")).after("sim: FAILED"), ended.after("sim: FAILED"));
}

#[test]
fn patterns_of_output_after_the_start_are_coverage_goals() {
    let processes =
        shell("echo starts; sleep 1; echo elected; exec sleep 9") + "clients.script = ['echo', 'acknowledged']";
    let goals = "goals = { leader = '^elect', write = 'acknowledged', ready = 'starts' }";
    let folder = Folder::with(format!("{CALM}duration = '2s'\n{processes}\n{goals}"));
    let ended = folder.run("squall fuzz s.toml --base 1 --jobs 1 --seeds 50 --deny-miss --verbose");
    assert!(ended.code > Some(2) && ended.after("output:ready").starts_with("0 "), "{}", ended.text);
    assert!(
        ["output:leader", "output:write"].iter().all(|goal| ended.after(goal).starts_with("50 ")),
        "{}",
        ended.text
    );
}

#[test]
fn a_campaign_fails_if_no_connection_or_datagram_gets_through() {
    for (server, client, code) in [
        ("'listen', '7000'", "'add', '10.0.0.1'", 4),
        ("'serve', 'counter', 'sound'", "'add', '10.0.0.1'", 0),
        ("'listen', '7000'", "'send', '10.0.0.1:7001'", 4),
        ("'listen', '7000'", "'send', '10.0.0.1:7000'", 0),
        ("'listen', '7000'", "'exit', '0'", 0),
    ] {
        let processes = format!("nodes.db.command = ['./service', {server}]\nclients.script = ['./service', {client}]");
        Folder::with(format!("{CALM}duration = '1s'\n{processes}")).fuzz(2).shows(code, "the median seed had");
    }
}

#[test]
fn a_set_up_does_not_hide_a_script_that_never_gets_through() {
    let commands = "nodes.db.command = ['./service', 'serve', 'counter', 'sound']
        setup.command = ['./service', 'ask', '10.0.0.1', 'read']
        clients.script = ['./service', 'send', '10.0.0.1:1']";
    Folder::with(format!("{CALM}duration = '1s'\n{commands}")).fuzz(1).shows(4, "no_contact");
}

#[test]
fn a_server_that_never_syncs_escapes_no_aimed_crash() {
    let folder = Folder::with(
        "faults = { styles.long = 1, only = ['crash'] }\nduration = '2s'\nlongest_timeout = '1s'\nnodes.db.command = ['./service']",
    );
    for seed in 1..=8 {
        let trace = trace(&folder, seed, "");
        assert!(
            ["  struck by item 1:", "  struck by item 2:"].iter().any(|first| trace.text.contains(first)),
            "{}",
            trace.text
        );
    }
}

#[test]
fn a_check_may_take_as_long_to_read_as_a_long_run_took_to_write() {
    let scenario = "faults = { styles.long = 1, only = ['partition'] }
        longest_timeout = '20s'
        nodes.db.command = ['./service']
        recover_within = '30s'
        clients.script = ['sh', '-c', 'while sleep 10; do echo >> written; done']
        check.command = ['sh', '-c', 'while read line; do sleep 10; done < written']";
    Folder::with(scenario).fuzz(2).shows(0, "check_passed");
}

#[test]
fn the_stored_case_of_a_slow_start_passes_once_the_scenario_allows_more_time() {
    let slow = format!("{CALM}duration = '1s'\nnodes.db.ready = '^up'\n{}", shell("sleep 9; echo up; exec sleep 999"));
    let folder = Folder::with(format!("{slow}recover_within = '1s'"));
    let ended = folder.fuzz(1);
    folder.write("s.toml", slow);
    folder.run(ended.shows(2, "sim::not_ready").after("replay:")).shows(0, "all properties hold");
}
