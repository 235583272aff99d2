//! What counts as a recovery, and what excuses the end of a program.

use crate::compose::{project, squall};
use crate::folder::{Ended, Folder};
use crate::plans::{CALM, origin_ms, shell, times_ms, trace};

/// Runs a Compose file whose service `a` has these keys and the program `/listener`, with only these faults.
fn compose(folder: &Folder, keys: &str, others: &str, options: &str) -> Ended {
    let settings = "{ duration: 4s, recover_within: 20s, faults: { only: [], styles: { storm: 1 } } }";
    let service = format!("a: {{ image: db, volumes: [./listener:/listener:ro], {keys} }}");
    folder.write("c.yaml", format!("x-squall: {settings}\nservices:\n  {service}\n  {others}"));
    squall(folder, &format!("replay --seed 1 --trace text {options}"))
}

fn with_listener(folder: Folder) -> Folder {
    folder.compile("listener", &[]);
    folder
}

#[test]
fn a_service_that_only_answers_reads_has_not_recovered_in_any_model() {
    let client = "while read -r line; do case $line in *write*|put*|*append*|add*|push*|send*|transfer*|swap*|delete*|remove*) \
        echo rejected read-only;; *) echo \"$line\" | \"$1\" forward $0;; esac; done";
    let (folder, isolation) = (Folder::with(""), "isolation = 'serializable'");
    let service = folder.0.join("service");
    for (model, promise) in [
        ("register", ""),
        ("map", "skip = ['put']"),
        ("counter", "skip = ['add']"),
        ("set", ""),
        ("queue", ""),
        ("bank", ""),
        ("list-append", isolation),
        ("registers", isolation),
        ("messages", "delivery = 'at-least-once'"),
    ] {
        folder.write(
            "s.toml",
            format!(
                "duration = '10ms'\nrecover_within = '3s'\nfaults = {{ only = [], styles.cold = 1 }}
                nodes.db.command = ['./service', 'serve', '{model}', 'sound']
                [clients]\nmodel = '{model}'\n{promise}\ncommand = ['sh', '-c', '{client}', '{{db.addresses}}', {service:?}]"
            ),
        );
        folder
            .run("squall replay s.toml --seed 1")
            .shows(2, "c1 (it last printed \"rejected read-only\") could not write");
    }
}

#[test]
fn a_write_after_the_heal_is_read_back() {
    let folder = Folder::with("");
    let scenario = "nodes.db.command = ['sleep', '999']
        [clients]\nmodel = 'register'\nskip = ['swap']\ninterval = '1h'
        command = ['sh', '-c', 'while read -r verb _; do [ $verb = read ] && echo ok null || echo ok; done']";
    folder.calmly(&format!("faults.styles.cold = 1\n{scenario}")).shows(1, "s::linearizability");
}

#[test]
fn faults_wait_for_the_declared_ports_but_not_for_ever() {
    let folder = with_listener(project(""));
    for (keys, ready_s) in [
        ("ports: ['8080:80'], x-squall: { paths: [] }, command: [sleep 7; exec /listener 80 999]", 8),
        ("expose: [80, 81], command: [/listener 80 999 & sleep 3; exec /listener 81 999]", 4),
        ("expose: [80, 81], command: [exec /listener 80 999]", 5),
        ("expose: [80], command: [exec /listener 81 999]", 20),
        ("command: [sleep 7; exec /listener 80 999]", 1),
    ] {
        let ended = compose(&folder, keys, "", "");
        assert_eq!(origin_ms(ended.shows(0, "all properties hold")) / 1_000, ready_s, "{keys}");
    }
}

#[test]
fn a_port_that_never_opens_takes_no_time_from_a_workload_or_a_set_up() {
    let folder = with_listener(project(""));
    let workload = "b: { image: db, command: [sleep 9], x-squall: { completes: true } }";
    compose(&folder, "expose: [80]", workload, "").shows(0, "has not opened port 80, so the run goes on");
    let set_up = "{ duration: 1s, recover_within: 20s, setup: { command: [sleep, 9] } }";
    folder.write("c.yaml", format!("x-squall: {set_up}\nservices: {{ a: {{ image: db, expose: [80] }} }}"));
    squall(&folder, "run").shows(0, "all properties hold");
}

#[test]
fn a_service_must_listen_on_an_earlier_port_again() {
    let folder = with_listener(project(""));
    let once = |later: &str| format!("command: ['mkdir /old && exec /listener 80 999; {later}']");
    let (crash, closed) = ("--with 'at 1s stop n1 for 1s'", "n1 did not listen on port 80 again");
    for (keys, options, code, part) in [
        (format!("ports: [80], {}", once("sleep 999")), crash, 2, closed),
        (format!("ports: [80], {}", once("/listener 81 999")), crash, 2, closed),
        (format!("healthcheck: {{ test: ':' }}, {}", once("sleep 999")), crash, 2, closed),
        (once("sleep 999"), crash, 2, closed),
        ("ports: [80], command: [/listener 80 3; sleep 999]".into(), "", 2, closed),
        ("ports: [80], command: ['while :; do /listener 80 2; sleep 0.1; done']".into(), "", 2, "c::recovery"),
        (format!("ports: [80], {}", once("sleep 12; /listener 80 999")), crash, 0, "has recovered"),
        (format!("ports: [80], x-squall: {{ ready: {{ command: [stat, /] }} }}, {}", once("sleep 999")), crash, 0, ""),
        ("command: [sleep 2; /listener 80 1; sleep 999]".into(), "", 0, ""),
        ("command: [/listener 80 3; sleep 999]".into(), "", 0, ""),
    ] {
        compose(&folder, &keys, "", options).shows(code, part);
    }
}

#[test]
fn a_node_is_not_recovered_once_the_server_behind_its_wrapper_has_ended() {
    let folder = with_listener(Folder::with(""));
    let node = shell(&format!("{:?} 80 1; sleep 999", folder.0.join("listener")));
    folder.write("s.toml", format!("{CALM}duration = '3s'\nnodes.db.ready.port = 80\n{node}"));
    trace(&folder, 1, "").shows(2, "n1 did not listen on port 80 again");
}

#[test]
fn a_crash_loop_is_no_recovery_and_a_single_restart_is() {
    for ready in ["", "nodes.db.ready = 'up'", "nodes.db.ready.command = ['true']"] {
        for (line, code, part) in [
            ("echo up; sleep 0.3; exit 1", 2, "n1 did not stay up (it last called exit(1))"),
            ("echo up; sleep 2; exit 0", 2, "n1 did not stay up (it last called exit(0))"),
            ("echo up; sleep 2; mkdir old && exit 1; sleep 999", 0, "has recovered"),
        ] {
            let keys = format!("duration = '3s'\nrecover_within = '10s'\nnodes.db.restart_codes = [0, 1]\n{ready}");
            trace(&Folder::with(format!("{CALM}{keys}\n{}", shell(line))), 1, "").shows(code, part);
        }
    }
}

#[test]
fn one_longer_try_does_not_end_a_crash_loop() {
    let node = shell("if rmdir short; then sleep 0.1; else mkdir short; sleep 1.5; fi; exit 1");
    let keys = "duration = '3s'\nrecover_within = '10s'\nnodes.db.restart_codes = [1]";
    trace(&Folder::with(format!("{CALM}{keys}\n{node}")), 1, "").shows(2, "n1 did not stay up");
}

#[test]
fn a_job_may_repeat_itself_by_its_restart_policy() {
    compose(&with_listener(project("")), "restart: always, command: [sleep 2]", "", "").shows(0, "all properties hold");
}

#[test]
fn restarts_back_off_in_a_cold_start() {
    let keys = "duration = '1s'\nrecover_within = '10s'\nfaults = { only = [], styles.cold = 1 }";
    let folder =
        Folder::with(format!("{keys}\nnodes.db = {{ command = ['false'], ready = 'up', restart_codes = [1] }}"));
    let boots = times_ms(trace(&folder, 1, "").shows(2, "s::recovery"), "boots again").len();
    assert!((5..15).contains(&boots), "{boots}");
}

#[test]
fn a_disk_error_excuses_an_end_only_until_the_program_has_recovered() {
    let folder = Folder::with("");
    folder.compile("relapse", &[]);
    for (arguments, code, part) in [
        ("'data', 5, 300, 'exit'", 0, "exit(1)"),
        ("'other', 15, 300, 'exit'", 0, "exit(1)"),
        ("'log', 25, 1000, 'exit'", 0, "exit(1)"),
        ("'other', 100, 0, 'abort'", 0, "SIGABRT"),
        ("'data', 15, 100, 'abort'", 1, "SIGABRT"),
        ("'other', 100, 20, 'exit'", 1, "although it had recovered from its disk errors"),
        ("'other', 25, 1000, 'exit'", 1, "although it had recovered from its disk errors"),
    ] {
        let seconds = if arguments.contains("1000") { 30 } else { 7 - 5 * u32::from(arguments.contains(" 0,")) };
        folder.write("s.toml", format!("{CALM}duration = '{seconds}s'\nnodes.db.command = ['./relapse', {arguments}]"));
        trace(&folder, 1, "--with 'at 0.1s fail the syncs of n1 for 1.2s'").shows(code, part);
    }
}

#[test]
fn a_node_may_end_in_any_way_after_the_kill_of_its_child_and_is_else_restarted() {
    for (reaction, heal_s, restart_s) in
        [("sleep 3; exit 1", 20, 4), ("kill -ABRT $$", 20, 1), ("exec sleep 999", 20, 11), ("exec sleep 999", 5, 5)]
    {
        let node = shell(&format!("sleep 999; {reaction}"));
        let knob = "knobs.'sim.os.kill_child_ppm' = 1000000";
        let folder = Folder::with(format!("{CALM}duration = '{heal_s}s'\n{knob}\n{node}"));
        let ended = trace(&folder, 1, "--with 'at 1s stop n1 for 1ms'");
        let restarts = times_ms(ended.shows(0, "loses a child"), "boots again");
        assert_eq!(Vec::from_iter(restarts.iter().map(|ms| ms / 1_000)), [restart_s], "{reaction}");
    }
}

#[test]
fn a_node_may_hang_after_the_kill_of_its_child() {
    let folder = Folder::with("");
    folder.compile("abandoned", &["-pthread"]);
    for way in ["spin", "yield", "wait"] {
        let keys = "duration = '13s'\nknobs.'sim.os.kill_child_ppm' = 1000000";
        folder.write("s.toml", format!("{CALM}{keys}\nnodes.db.command = ['./abandoned', '{way}']"));
        folder.run("squall replay s.toml --seed 1 --with 'at 1s stop n1 for 11s'").shows(0, "all properties hold");
    }
}

#[test]
fn the_restart_ends_the_excuse_of_a_killed_child() {
    let node = shell("mkdir old || exit 1; sleep 999; exec sleep 999");
    let folder = Folder::with(format!("{CALM}duration = '20s'\nknobs.'sim.os.kill_child_ppm' = 1000000\n{node}"));
    trace(&folder, 1, "--with 'at 1s stop n1 for 1ms'").shows(1, "is killed for a restart");
}

#[test]
fn the_heal_brings_all_nodes_back_until_the_set_up_has_succeeded() {
    for (setup_s, healed) in [("2", 3), ("0", 2)] {
        let folder = Folder::with(format!(
            "duration = '1s'\nfaults = {{ only = [], styles.cold = 1 }}\nsetup.command = ['sleep', '{setup_s}']
            nodes.db = {{ count = 3, command = ['sleep', '999'], survival = 'majority-returns' }}"
        ));
        let stops = ["n1", "n2", "n3"].map(|node| format!("--with 'at 0.9s stop {node} for 9s'")).join(" ");
        let ended = trace(&folder, 1, &stops);
        let restarts =
            ended.shows(0, "").text.lines().filter(|line| line.contains("boots again") && !line.contains("c1"));
        assert_eq!(restarts.count(), healed, "{}", ended.text);
    }
}
