//! What a failure shows: its faults, the names of its nodes, and their logs.

use crate::folder::{Ended, Folder, service};

const CRASH: &str = "--with 'at 0.3s crash n1 for 10ms'";

/// HTML, a colour, a sequence that sets the title of a terminal, a carriage return, and invalid UTF-8.
const MARKUP: &str = r"printf '</script><b>\033[31mred\033[0m \033]0;title\007 a\rb \377\r\n'";
const AS_TEXT: &str = "</script><b>red \\u{1b}]0;title\\u{7} a\\rb \u{fffd}";

/// `db1` never syncs its journal, and runs these commands after a restart. The run fails a little later.
fn server(after_restart: &str) -> Folder {
    let folder = Folder::with(
        "duration = '1s'
        faults.only = ['unsynced_loss']
        nodes.db = { command = ['sh', 'db.sh'], folders = ['/data'], ready = '^started', fail_on = '^gives up' }
        nodes.spare-machine.command = ['sleep', '1000']",
    );
    let script = format!(
        "echo started at $(date +%s.%N)
        if [ -e /data/journal ]; then {after_restart}; sleep 0.3; echo gives up; fi
        touch /data/journal; sync; sleep 0.2; echo entry >> /data/journal; exec sleep 1000"
    );
    folder.write("db.sh", script);
    folder
}

fn replay(folder: &Folder, options: &str) -> Ended {
    folder.run(&format!("squall replay s.toml --seed 1 {options}"))
}

#[test]
fn trace_shows_each_fault_with_its_node_and_its_damage() {
    let others = "--with 'at 0.1s crash n2 for 10ms' --with 'at 0.2s stop n2 for 10ms'";
    let ended = replay(&server("true"), &format!("{CRASH} {others}"));
    ended.shows(1, "db1                   crashes: 1 unsynced write").shows(1, "`/data/journal`: unsynced writes");
    ended
        .shows(1, "spare-machine1        crashes: only memory lost")
        .shows(1, "spare-machine1        ends: memory lost");
    assert_eq!(ended.after("nodes:"), "n1 db1 · n2 spare-machine1");
}

#[test]
fn failed_check_shows_the_lost_messages_and_no_routine() {
    let folder = Folder::with(format!("faults.only = []\ncheck.command = ['false']\n{}", service("register", "sound")));
    let ended = replay(&folder, "--with 'at 0.2s cut off n1 for 400ms'");
    ended.shows(1, "messages lost").shows(1, "item 1 ends").shows(1, "ran the check");
    // The case fails without faults too, so no run tells which lines are usual.
    for noise in ["tcp", "is ready", "boots again", "has finished", "log lines"] {
        assert!(!ended.text.contains(noise), "{noise}: {}", ended.text);
    }
}

#[test]
fn many_faults_push_out_neither_each_other_nor_the_evidence() {
    let crashes: String = (1..10).map(|at| format!(" --with 'at 0.0{at}s crash n2 for 1ms'")).collect();
    let ended = replay(&server("true"), &format!("{CRASH}{crashes}"));
    assert_eq!(ended.text.matches("  crashes: ").count(), 10, "{}", ended.text);
    assert!(ended.after(">").ends_with(r#"printed "gives up""#));
}

#[test]
fn report_has_the_log_lines_that_a_passing_run_lacks() {
    let chatter = "for a in p q r s t u; do for b in p q r s t u; do echo step $a$b; done; done";
    let ended = replay(&server(&format!("echo replays 1; echo replays 22; {chatter}; echo ERROR: torn")), CRASH);
    ended.shows(1, "db1  replays 1  (2 such lines)").shows(1, "ERROR: torn").shows(1, "12 of 38 kinds");
    assert!(!ended.text.contains("started at") && ended.text.lines().count() <= 50, "{}", ended.text);
}

#[test]
fn log_files_and_the_page_have_whole_lines() {
    let (folder, long) = (server("printf 'long %09000d\\n' 7"), format!("long {:09000}", 7));
    replay(&folder, &format!("{CRASH} --logs out/logs")).shows(1, "out/logs has db1.log, spare-machine1.log");
    let log = folder.run("cat out/logs/db1.log");
    log.shows(0, "0.000000000s  sim: boots\n").shows(0, "s  sim: crashes").shows(0, &format!("s  {long}\n"));
    assert_eq!(log.text.matches("s  started at").count(), 2);
    let page = folder.run(&format!("squall view s.toml --seed 1 {CRASH} --no-open --out page.html; cat page.html"));
    page.shows(0, &long).shows(0, r#""lanes":["db1","#);
    assert!(!page.text.contains(r#""unusual":[]"#));
}

#[test]
fn logs_into_a_file_get_one_line() {
    assert_eq!(replay(&server("true"), "--logs db.sh").shows(64, "db.sh: ").text.lines().count(), 1);
}

#[test]
fn output_of_a_server_stays_text() {
    let is_text = |ended: &Ended| !ended.text.contains(|it: char| it.is_control() && it != '\n');
    // After an exit, the line is part of `output:`.
    for (ending, form) in [("true", "text"), ("exit 3", "columns")] {
        let folder = server(&format!("{MARKUP}; {ending}"));
        let ended = replay(&folder, &format!("{CRASH} --trace {form} --logs . 2>&1; cat db1.log"));
        assert!(is_text(&ended) && ended.text.matches(&format!("{AS_TEXT}\n")).count() == 3, "{ended:?}");
    }
    let page =
        server(MARKUP).run(&format!("squall view s.toml --seed 1 {CRASH} --no-open --out page.html; cat page.html"));
    page.shows(0, &AS_TEXT.replace('\\', r"\\").replace('<', r"\u003c"));
    assert!(is_text(&page) && !page.text.contains("<b>"));
}

#[test]
fn only_scenario_needs_no_name() {
    let folder = server("true");
    let ended = replay(&folder, &format!("--scenario s {CRASH}"));
    assert!(!ended.text.contains("--scenario"), "{}", ended.text);
    folder.run(ended.after("replay:")).shows(1, ended.after("sim: FAILED"));
    folder.run("squall explain s.toml --seed 1").shows(0, "nodes:");
    folder.run("squall replay s.toml").shows(64, "expected a case, or --seed");
}

#[test]
fn log_has_the_unfinished_line_of_a_crashed_or_killed_server() {
    let folder = Folder::with(
        "duration = '1s'\nfaults.only = []\nknobs.'sim.os.sigterm_ppm' = 0\nnodes.db.command = ['sh', '-c', 'printf loading; exec sleep 99']",
    );
    for fault in ["crash", "stop"] {
        folder
            .run(&format!("squall replay s.toml --seed 1 --with 'at 0.3s {fault} n1 for 10ms' --logs .; cat db1.log"))
            .shows(0, "s  loading\n");
    }
}

/// Returns the lines with which a report begins.
fn opening(ended: &Ended) -> Vec<&str> {
    let lines = ended.text.lines().skip_while(|line| *line != "sim: what happened").skip(1);
    lines.take_while(|line| !line.is_empty()).map(str::trim).collect()
}

#[test]
fn replay_begins_with_the_verdict_then_the_fault_the_error_and_the_promise() {
    let traceback =
        r#"printf 'Traceback (most recent call last):\n  File "a.py", line 1, in load\nValueError: torn\n'"#;
    let ended = server(traceback).run(&format!("squall replay s.toml --seed 7 {CRASH}"));
    assert!(ended.text.starts_with("sim: verdict: FAILED s  s::output  seed "), "{ended:?}");
    let [_, block] = ended.text.split("\nsim: FAILED s  s::output  seed ").collect::<Vec<_>>()[..] else {
        panic!("expected one block: {ended:?}")
    };
    assert!(block.lines().skip(1).all(|line| line.starts_with("  ")) && block.contains("\n  replay: "), "{block}");
    let [fault, then, failure] = opening(&ended)[..] else { panic!("{ended:?}") };
    assert!(
        fault.starts_with("fault:") && fault.contains("crash db1 for 10ms; `/data/journal`: unsynced writes lost"),
        "{fault}"
    );
    assert!(then.starts_with("then:") && then.ends_with(r#"db1 logged "ValueError: torn" in load"#), "{then}");
    assert!(failure.starts_with("failure:") && failure.ends_with(r#"db1 printed "gives up""#), "{failure}");
}

#[test]
fn report_says_that_a_stop_has_killed_only_a_child() {
    let folder = Folder::with(
        "duration = '2s'
        faults.only = []
        knobs.'sim.os.kill_child_ppm' = 1000000
        nodes.db = { command = ['sh', '-c', 'sleep 99 & wait $!; sleep 0.1; echo gives up'], fail_on = 'gives up' }",
    );
    let ended = replay(&folder, "--with 'at 1s stop n1 for 500ms'");
    let lines = opening(ended.shows(1, "s::output"));
    assert!(lines[0].ends_with("stop db1 for 500ms; it killed only a child process of db1"), "{lines:?}");
    assert!(lines[1].contains("s, on db1, the child process 2 "), "{lines:?}");
}

#[test]
fn report_says_why_a_stop_has_ended_with_a_kill() {
    let (stop, drain) = ("--with 'at 1s stop n1 for 10ms'", "'sleep 0.3; exit 0'");
    let paused = format!("{stop} --with 'at 1.1s pause n1 for 3s'");
    for (child_ppm, handler, items, sentence) in [
        (0, drain, stop, None),
        (0, "''", stop, Some("db1 had not exited after its grace period, and was killed at 3.")),
        (0, drain, &paused, Some("db1 was paused during its grace period, and was killed at 3.")),
        (0, drain, "--with 'at 4.9s stop n1 for 10ms'", Some("the faults ended during the shutdown of db1, so it was")),
        (1_000_000, "''", stop, Some("it killed a child process of db1, and the other processes at 5.")),
    ] {
        let folder = Folder::with(format!(
            "duration = '5s'
            faults.only = []
            knobs = {{ 'sim.os.kill_child_ppm' = {child_ppm}, 'sim.os.sigterm_ppm' = 999999 }}
            nodes.db = {{ command = ['sh', 'db.sh'], fail_on = 'gives up' }}"
        ));
        let script =
            format!("[ -e booted ] && echo gives up; : > booted; trap {handler} TERM; sleep 99 & wait; sleep 99");
        folder.write("db.sh", script);
        let ended = replay(&folder, items);
        let lines = opening(ended.shows(1, "s::output"));
        let said = lines[0].split_once("; ").map(|(_, rest)| rest);
        assert!(said.zip(sentence).map_or(said == sentence, |(said, start)| said.starts_with(start)), "{lines:?}");
    }
}

#[test]
fn report_tells_the_nodes_of_one_stop_apart() {
    let folder = Folder::with(
        "duration = '2s'
        faults.only = []
        knobs = { 'sim.os.kill_child_ppm' = 1000000, 'sim.os.sigterm_ppm' = 0 }
        nodes.db = { command = ['sh', '-c', 'sleep 99 & wait $!; sleep 0.1; echo gives up'], fail_on = 'gives up' }
        nodes.web.command = ['sleep', '99']",
    );
    let ended = replay(&folder, "--with 'at 1s stop db1+web1 for 500ms'");
    let lines = opening(ended.shows(1, "s::output"));
    assert!(lines[0].ends_with("for 500ms; it killed only a child process of db1"), "{lines:?}");
}

#[test]
fn report_names_a_connection_to_a_peer_that_has_rebooted() {
    let folder = Folder::with(
        "duration = '4s'
        faults.only = []
        check.command = ['false']
        nodes.db.command = ['./listener', '7000', '1000']
        nodes.app.command = ['bash', '-c', 'sleep 0.3; exec 3<>/dev/tcp/db1/7000; printf \"*1\\r\\n\\$3\\r\\nPOP\\r\\n\" >&3; read <&3']",
    );
    folder.compile("listener", &[]);
    let crash = |at| replay(&folder, &format!("--with 'at {at}s crash n2 for 10ms'"));
    let waits = "db1 has rebooted, and app1 still waits on its old connection to db1:7000 for the response to \"POP";
    assert!(opening(&crash("0.5")).concat().contains(waits), "{:?}", crash("0.5"));
    assert!(!crash("0").shows(1, "what happened").text.contains("has rebooted"));
}

#[test]
fn unknown_point_gets_the_names_of_similar_ones() {
    let folder = Folder::with("duration = '2s'\nfaults.only = []\nnodes.db.command = ['sh', 'db.sh']");
    folder.write("db.sh", "while sleep 0.2; do echo saved the index; echo a client has left; done");
    let ended = replay(&folder, r#"--with "before db's line \"saved index\", crash it for 1s""#);
    ended.shows(0, "before the heal\n  a similar point of this run: db's line \"saved the index\"\n");
}

#[test]
fn item_that_never_fired_gets_a_warning() {
    let ended = replay(&server("true"), r#"--with "before db's line \"unheard of\", crash it for 1s""#);
    ended.shows(0, "warning: the item `before db's line \"unheard of\", crash it for 1.000s` never fired");
    assert!(!replay(&server("true"), CRASH).text.contains("never fired"));
}

#[test]
fn why_prints_its_results_when_the_time_is_up() {
    let ended = server("true").run(&format!("squall why s.toml --seed 1 {CRASH} --branches 1000000 --time 1s"));
    ended.shows(0, "runs that fail again").shows(0, "the search was cut short");
}

#[test]
fn exit_without_a_fault_has_its_error_too() {
    let ended = Folder::with("").calmly("nodes.db.command = ['sh', '-c', 'echo ERROR: no index; exit 1']");
    assert!(ended.after("then:").ends_with(r#"after the error "ERROR: no index""#), "{ended:?}");
}

#[test]
fn crash_stands_out_among_milder_faults() {
    let pauses: String = (1..6).map(|at| format!(" --with 'at 0.3{at}s pause n2 for 1ms'")).collect();
    let ended = replay(&server("true"), &format!("{CRASH}{pauses}"));
    assert!(opening(&ended).concat().contains("crash db1"), "{ended:?}");
}

#[test]
fn report_follows_the_job_that_the_failure_names() {
    let folder = Folder::with(
        "duration = '4s'
        faults.only = []
        check.command = ['sh', '-c', 'echo job-3 is lost; exit 1']
        nodes.worker.command = ['sh', 'work.sh']",
    );
    let next = "job=$(($(cat last) + 1)); echo $job > last; sync; echo begins job-$job; sleep 0.5";
    folder.write("work.sh", format!("[ -e last ] || echo 0 > last; while :; do {next}; done"));
    let crashes: String = [0.7, 1.0, 2.2, 2.6, 3.4].map(|at| format!(" --with 'at {at}s crash n1 for 10ms'")).concat();
    let ended = replay(&folder, &crashes);
    let lines = opening(&ended);
    let at = lines.iter().position(|line| line.ends_with(r#"worker1 logged "begins job-3""#));
    let at = at.unwrap_or_else(|| panic!("{ended:?}"));
    assert!(lines[at].starts_with("before:") && lines[at + 1].starts_with("fault:    at 1.100s"), "{ended:?}");
}

#[test]
fn report_has_one_clock_and_one_name_and_its_plan_can_be_pasted() {
    let folder = server("true");
    let ended = replay(&folder, CRASH);
    assert_eq!(ended.after("plan:"), "at run time 0.400s crash db1 for 10ms");
    ended.shows(1, "at 0.400s, crash db1").shows(1, "(item 1: crash db1 for 10ms)");
    assert!(ended.after("replay:").starts_with("squall replay s.toml --seed "), "{ended:?}");
    let pasted = replay(&folder, &format!("--with '{}'", ended.after("plan:")));
    assert_eq!(pasted.after("sim: FAILED"), ended.after("sim: FAILED"));
    let by_id = replay(&folder, "--with 'at run time 0.400s crash n1 for 10ms'");
    assert_eq!(by_id.after("plan:"), ended.after("plan:"));
    replay(&folder, "--with 'at 1s crash db7'").shows(64, "the hosts are db1, spare-machine1");
}

#[test]
fn kill_names_the_file_that_it_has_left_missing() {
    let folder = Folder::with(
        "duration = '2s'
        faults.only = []
        knobs.'sim.os.sigterm_ppm' = 0
        nodes.db = { command = ['sh', 'db.sh'], files.'n1.key' = 'old', ready = '^up' }",
    );
    let renew = "rm n1.key; : > probe; rm probe; echo new > n1.key";
    folder.write("db.sh", format!("[ -s n1.key ] || exit 3; echo up; sleep 0.5; {renew}; exec sleep 99"));
    let ended = replay(&folder, "--with 'after the 2nd rename or removal of db1 stop it for 10ms'");
    let fault = ended.shows(1, "called exit(3)").after("fault:");
    assert!(fault.ends_with("db1 had just removed `/sim/n1.key`, then removed `/sim/probe`"), "{fault}");
}

#[test]
fn kill_after_the_grace_period_names_the_file_that_the_stop_has_left_missing() {
    let folder = Folder::with(
        "duration = '4s'
        faults.only = []
        knobs.'sim.os.sigterm_ppm' = 1000000
        knobs.'sim.os.kill_child_ppm' = 0
        nodes.db = { command = ['sh', 'db.sh'], files.key = 'old', ready = '^up' }",
    );
    folder.write("db.sh", "[ -s key ] || exit 3; trap '' TERM; echo up; sleep 0.5; rm key; sleep 99");
    let ended = replay(&folder, "--with 'at 0.3s stop db1 for 10ms'");
    assert!(ended.shows(1, "called exit(3)").after("fault:").ends_with("db1 had just removed `/sim/key`"), "{ended:?}");
}

#[test]
fn opening_quotes_neither_a_declared_shutdown_nor_a_slow_start_that_a_fault_cuts_short() {
    let folder = Folder::with(
        "duration = '4s'
        faults.only = []
        knobs.'sim.os.sigterm_ppm' = 1000000
        knobs.'sim.os.kill_child_ppm' = 0
        nodes.db = { command = ['sh', 'db.sh'], ready = '^up', sigterm_code = 1, fail_on = '^gives up' }",
    );
    let script = "trap 'exit 1' TERM; rest() { sleep $1 & wait; }; echo >> boots; boots=$(wc -l < boots)
        if [ $boots = 2 ]; then rest 1.5; echo restores the journal; rest 99; fi
        echo up; if [ $boots = 3 ]; then rest 1.5; echo misses an entry; rest 0.1; echo gives up; fi; rest 99";
    folder.write("db.sh", script);
    let ended = replay(&folder, "--with 'at 0.3s stop db1 for 10ms' --with 'at 2s stop db1 for 10ms'");
    let lines = opening(ended.shows(1, "gives up")).concat();
    assert!(lines.contains("misses an entry") && !lines.contains("restores") && !lines.contains("exited"), "{ended:?}");
}

#[test]
fn opening_quotes_a_warning_of_a_restart_but_no_routine() {
    let ended = replay(&server("echo loads the journal; echo warning: short read"), CRASH);
    let lines = opening(&ended).concat();
    assert!(lines.contains("warning: short read") && !lines.contains("loads the journal"), "{ended:?}");
}

#[test]
fn campaign_with_a_failure_asks_for_no_more_seeds() {
    let folder = Folder::with("nodes.db.command = ['sh', '-c', 'sleep 0.1; exit 3']");
    let ended = folder.run("squall fuzz s.toml --base 1 --seeds 2 --jobs 1 --no-shrink");
    assert!(!ended.shows(1, "called exit(3)").text.contains("few_seeds"), "{ended:?}");
}
