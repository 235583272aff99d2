//! A campaign lists the damage that a server has survived.

use std::fs;
use std::io::{BufRead, BufReader};
use std::process::Stdio;

use crate::compose::{project, squall};
use crate::folder::{Ended, Folder, SQUALL};

const FUZZ: &str = "squall fuzz s.toml --base 1 --seeds 6 --allow nothing_happened";
const STOP: &str = "squall replay s.toml --seed 1 --with 'at 0.3s stop n1 for 10ms'";

const DEAD_THREAD: &str = r#"printf 'Exception in thread acker:\nTraceback (most recent call last):\n'
    printf '  File "w.py", line 3, in run\n    ack()\n  File "w.py", line 9, in ack\nKeyError: %s\n' $$"#;

/// The server is ready, and runs these commands if it has booted before.
fn server(keys: &str, after_restart: &str) -> Folder {
    let folder = Folder::with(format!(
        "duration = '2s'\nfaults = {{ only = ['stop'], styles.cold = 1 }}\nknobs.'sim.os.sigterm_ppm' = 0
        nodes.db = {{ command = ['sh', 'db.sh'], ready = '^started', restart_codes = [3] }}\n{keys}"
    ));
    let script = format!("echo started\nif [ -e booted ]; then {after_restart}\nfi\n: > booted; exec sleep 99");
    folder.write("db.sh", script);
    folder
}

fn listed(ended: &Ended) -> Vec<&str> {
    ended.text.lines().filter_map(|line| line.strip_prefix("incident in s (")).collect()
}

#[test]
fn incident_has_a_case_that_replays_and_shrinks_outside_of_the_corpus() {
    let folder = server("", DEAD_THREAD);
    let ended = folder.run(FUZZ);
    ended.shows(0, " (1 incident)\n").shows(0, "db1 lost a thread to the uncaught error \"KeyError: ");
    assert!(listed(&ended)[0].starts_with("thread, in ") && !folder.0.join("sim-seeds").exists(), "{ended:?}");

    let replay = ended.after("to see it:");
    folder.run(replay).shows(0, "sim: INCIDENT s  sim::incident::thread").shows(0, "\" in run > ack");
    let shrunk = folder.run(&replay.replace("replay", "shrink"));
    assert_eq!(shrunk.shows(0, "sim: INCIDENT").after("plan:").matches("stop").count(), 1, "{shrunk:?}");
    assert!(!folder.0.join("sim-seeds").exists());

    folder.write("db.sh", "echo started; exec sleep 99");
    folder.run(replay).shows(0, "this case now passes");
}

#[test]
fn most_serious_incidents_come_first_and_an_outage_last() {
    let script = format!(
        "sh -c 'kill -SEGV $$'; echo FATAL: connection refused; echo FATAL: timed out; sleep 0.2; echo 'level=fatal msg=\"index is ahead\"'; sleep 0.2; {DEAD_THREAD}
        sleep 6; [ -e exited ] || {{ : > exited; exit 3; }}"
    );
    let folder = server("", &script);
    folder.run("sed -i s/2s/9s/ s.toml");
    let replayed = folder.run(&format!("{STOP} --without stop"));
    replayed.shows(0, "all properties hold\n  incident: at 6.710s, db1 exited by itself with code 3\n");
    let ended = folder.run(FUZZ);
    let kinds = Vec::from_iter(listed(&ended).into_iter().filter_map(|line| line.split(',').next()));
    assert_eq!(kinds, ["exit", "thread", "child", "fatal", "outage"], "{ended:?}");
    assert!(!ended.text.contains("not listed"), "{ended:?}");
}

#[test]
fn what_a_run_without_faults_shows_is_no_incident() {
    let folder = server("", "true");
    for script in ["echo FATAL: no licence", "sleep 1.5; echo CRITICAL: low on ink", "echo ERROR: an ordinary one"] {
        folder.write("db.sh", format!("echo started; {script}; exec sleep 99"));
        let ended = folder.run(FUZZ);
        assert!(!ended.shows(0, "PASS").text.contains("incident"), "{ended:?}");
    }
}

#[test]
fn report_of_a_failure_omits_an_exit_that_needs_no_fault() {
    let folder = server("knobs.'sim.os.kill_child_ppm' = 0", "true");
    let script = "line=reloading; [ ! -e booted ] || line=restarting; : > booted; sync; echo started
        sh -c 'sleep 1.1; echo $0; exit 3' $line; [ $line = reloading ] || { sleep 0.1; echo gives up; }; exec sleep 99";
    folder.write("db.sh", script);
    folder.run("sed -i -e s/2s/6s/ -e \"s/restart_codes/fail_on = 'gives up', &/\" s.toml").shows(0, "");
    let ended = folder.run(FUZZ);
    assert!(!ended.shows(1, "sim: FAILED").text.contains("lost its child"), "{ended:?}");
}

#[test]
fn exit_that_needs_no_fault_is_no_incident_whatever_line_precedes_it() {
    // The child ends in each boot, and a restart changes the line before its end.
    let with_line = |keys: &str, line: &str| {
        let folder = server(&format!("knobs.'sim.os.kill_child_ppm' = 0\n{keys}"), "true");
        folder.run("sed -i s/2s/6s/ s.toml");
        let child = "sh -c 'sleep 1.1; echo $0; exit 3' \"$line\"";
        let lines = format!("line=reloading; [ ! -e booted ] || line='{line}'; : > booted; sync");
        folder.write("db.sh", format!("{lines}; echo started; {child}; exec sleep 99"));
        folder.run(FUZZ)
    };
    for keys in ["", "fail_on_incidents = ['child']"] {
        let ended = with_line(keys, "serving again");
        assert!(!ended.shows(0, "PASS").text.contains("incident"), "{ended:?}");
    }
    let ended = with_line("", "FATAL: no index");
    assert!(matches!(listed(&ended)[..], [only] if only.starts_with("fatal")), "{ended:?}");
}

#[test]
fn database_that_says_that_it_starts_is_no_incident() {
    let starting = "echo FATAL: the database system is starting up";
    let failing = "fail_on_incidents = ['outage']";
    let folder = server(failing, starting);
    let ended = folder.run(FUZZ);
    assert!(!ended.shows(0, "PASS").text.contains("incident"), "{ended:?}");
    drop(folder);
    server(failing, "echo FATAL: connection refused").run(STOP).shows(1, "sim::outage");
}

#[test]
fn incident_in_a_json_log_is_announced_at_once_and_outlasts_a_kill() {
    let traceback = r#"Traceback (most recent call last):\n  File \"w.py\", line 3, in run\nKeyError: 7"#;
    let record = format!(r#"{{"message": "Task exception was never retrieved", "exc_info": "{traceback}"}}"#);
    let folder = server("", &format!(r"printf '%s\n' '{record}'"));
    let mut command = folder.command(SQUALL);
    command.args("fuzz s.toml --base 1 --jobs 1 --time 1m --out found".split(' '));
    let mut campaign = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(campaign.stderr.take().unwrap()).lines().map(Result::unwrap);
    let line = lines.find(|line| line.starts_with("sim: INCIDENT s  sim::incident::thread  seed "));
    campaign.kill().unwrap();
    assert_eq!(campaign.wait().unwrap().code(), None, "the campaign has ended before the kill");
    let replay = format!("squall replay s.toml {}", line.unwrap().rsplit(' ').next().unwrap());
    folder.run(&replay).shows(0, r#"db1 lost a thread to the uncaught error "KeyError: 7" in run"#);
}

#[test]
fn key_makes_a_kind_a_failure_and_known_silences_one() {
    server("fail_on_incidents = ['exit', 'fatal']", DEAD_THREAD).run(FUZZ).shows(0, " (1 incident)\n");
    server("fail_on_incidents = ['threads']", "true").run(FUZZ).shows(64, "`threads`, did you mean `thread`?");

    let failing = "fail_on_incidents = ['thread']\n";
    let folder = server(failing, DEAD_THREAD);
    let ended = folder.run(FUZZ);
    assert!(listed(ended.shows(1, "sim: FAILED s  sim::thread  ")).is_empty(), "{ended:?}");
    folder.run(ended.after("replay:")).shows(1, "KeyError");
    folder.run("squall corpus check s.toml").shows(1, "sim::thread");
    drop(folder);

    for (property, pattern, code) in [
        ("incident", "message = 'db. lost.*ack'", 0),
        ("incident", "output = '^KeyError'", 0),
        ("incident", "output = 'Other'", 1),
        ("sim::thread", "message = 'db. lost.*ack'", 0),
        ("race", "message = 'db. lost.*ack'", 1),
    ] {
        let known = format!("{failing}[known.old]\nreason = 'bug 7'\nproperty = '{property}'\n{pattern}");
        let ended = server(&known, DEAD_THREAD).run(&format!("{FUZZ} --no-shrink"));
        let is_shown = ended.text.contains("incident") || ended.text.contains("sim::thread");
        assert_eq!((ended.code, is_shown), (Some(code), code == 1), "{ended:?}");
    }
}

#[test]
fn incidents_survive_shards_and_reach_each_report() {
    let folder = server("", r"printf 'FATAL: <b>\033]0;x\007 ##[error] `a`\n'");
    let whole = folder.run(&format!("{FUZZ} --json all.json"));
    for shard in 1..=2 {
        folder.run(&format!("{FUZZ} --shard {shard}/2 --json {shard}.json")).shows(0, "");
    }
    let merge = "squall merge s.toml 1.json 2.json --out found --json r.json --junit r.xml --markdown r.md";
    let merged = folder.run(merge);
    assert_eq!((listed(&merged), listed(&whole).len()), (listed(&whole), 1));
    folder.run(merged.after("to see it:")).shows(0, "found/s/incidents/fatal-");
    folder.run("cat r.xml").shows(0, "db1 logged &quot;FATAL: &lt;b&gt;\\u{1b}]0;x").shows(0, "\nplan:  ");
    folder.run("cat r.md").shows(0, "; 1 incident |").shows(0, "    plan:  ");
    assert!(!merged.text.contains(['\x1b', '\x07']) && !merged.text.contains("##["), "{merged:?}");

    folder.run(&format!("{merge} --previous all.json")).shows(0, "as in the last campaign");
    let report = folder.report("r.json").unwrap();
    let incident = &report["scenarios"][0]["incidents"][0];
    assert_eq!([&incident["kind"], &incident["state"]], ["fatal", "known"]);
    assert!(incident["plan"][0].as_str().unwrap().contains("stop n1"), "{incident}");
}

#[test]
fn flood_of_errors_and_a_traceback_without_end_give_a_short_report() {
    let errors = "for a in b c d e f g h i j k; do for b in l m n o p q r s; do echo FATAL: no $a$b; done; done";
    let frames = r#"echo Exception in thread x:; yes '  File "w.py", line 3, in again' | head -n 5000; echo KeyError"#;
    let folder = server("", &format!("{errors}; {frames}"));
    let ended = folder.run("squall fuzz s.toml --base 1 --seeds 2 --out found --allow nothing_happened");
    ended.shows(0, "less serious incidents are not listed").shows(0, "in again > again > again > … > again");
    assert!(listed(&ended).len() == 5 && ended.text.len() < 4_000, "{ended:?}");
    assert_eq!(fs::read_dir(folder.0.join("found/s/incidents")).unwrap().count(), 5);
}

#[test]
fn key_also_takes_the_error_that_an_exit_quotes() {
    let script = "[ -e exited ] || { : > exited; echo FATAL: index is corrupt; exit 3; }";
    assert_eq!(listed(&server("", script).run(FUZZ)).len(), 1);
    server("fail_on_incidents = ['fatal']", script).run(STOP).shows(1, "index is corrupt");
}

#[test]
fn only_a_child_with_an_error_of_its_own_is_an_incident() {
    let ended = server("", "sh -c 'sleep 1.1; echo ERROR: no peer yet'; grep -q x /dev/null").run(FUZZ);
    assert!(listed(ended.shows(0, "PASS")).is_empty(), "{ended:?}");
    let traceback = r#"printf "Traceback (most recent call last):\n  File \"w.py\", line 3, in run\nKeyError: 7\n""#;
    server("", &format!("sh -c '{traceback}; exit 1'")).run(FUZZ).shows(0, "incident in s (child, ");
}

#[test]
fn child_that_obeys_its_parent_or_serves_one_peer_is_not_lost() {
    let replay = |script: &str| {
        let folder = server("copy = ['forker']\nfail_on_incidents = ['child']", script);
        folder.compile("forker", &[]);
        folder.run(&format!("sed -i s/2s/6s/ s.toml; {STOP} --without stop"))
    };
    let signalled = |signal| {
        replay(&format!("sh -c 'trap \"exit 255\" USR1 HUP; sleep 9 & wait' & sleep 1.2; kill -{signal} $!; wait"))
    };
    assert!(!signalled("USR1").shows(0, "").text.contains("lost its child"));
    signalled("HUP").shows(1, "lost its child \"sh\", which exited by itself with code 255");
    replay("./forker accepts").shows(0, "lost its child \"forker\"");
    replay("./forker accepts early").shows(0, "lost its child \"forker\"");
    replay("./forker").shows(1, "lost its child \"forker\"");
}

#[test]
fn child_whose_last_words_report_a_lost_connection_is_an_outage() {
    let traceback = "Traceback (most recent call last):\n  File \"w.py\", line 3, in run";
    for (words, end, code) in [
        ("ERROR:  could not receive data: server closed the connection unexpectedly".into(), "exit 1", 0),
        ("worker: connection reset by peer".into(), "exit 1", 0),
        (format!("{traceback}\nConnectionResetError: [Errno 104]"), "exit 1", 0),
        (format!("ERROR: connection lost\n{traceback}\nKeyError: 7"), "exit 1", 1),
        ("ERROR: dropped 3 jobs after a timeout".into(), "exit 1", 1),
        ("ERROR: connection lost".into(), "sleep 1; exit 1", 1),
        ("ERROR: connection lost".into(), "kill -SEGV $$", 1),
    ] {
        let folder = server("copy = ['child.sh']\nfail_on_incidents = ['child']", "sh child.sh");
        folder.write("child.sh", format!("sleep 1.1; echo '{words}'; {end}"));
        folder.run(&format!("sed -i s/2s/6s/ s.toml; {STOP} --without stop")).shows(code, "lost its child");
    }
}

#[test]
fn child_that_is_stopped_is_not_blamed_for_the_error_of_another() {
    // The child needs some time to end after a signal. Just before its exit, another process prints a traceback.
    let child = "trap : TERM HUP; sleep 1.5 & wait; trap '' TERM HUP; until [ -e end ]; do sleep 0.1; done";
    let traceback = r#"printf 'Traceback (most recent call last):\n  File "w.py", line 3, in run\nKeyError: 7\n'"#;
    let replay = |start: &str, stop: &str| {
        let script = format!("{start} & sleep 1.2; {stop}; sleep 2; {traceback}; : > end");
        let folder = server("copy = ['child.sh']\nfail_on_incidents = ['child']", &script);
        folder.write("child.sh", child);
        folder.run(&format!("sed -i s/2s/6s/ s.toml; {STOP} --without stop"))
    };
    replay("sh child.sh", ":").shows(1, "lost its child \"sh\", which exited by itself with code 0");
    for (start, stop) in [
        ("sh child.sh", "kill $!"),
        ("sh child.sh", "kill -HUP $!"),
        ("sh child.sh", "sh -c \"kill $!\""),
        ("setsid sh -c 'sh child.sh; :'", "kill -TERM -$!"),
    ] {
        let ended = replay(start, stop);
        assert!(!ended.shows(0, "all properties hold").text.contains("lost its child"), "{stop}: {ended:?}");
    }
}

#[test]
fn killed_child_excuses_only_the_lines_about_it() {
    let folder = server("knobs.'sim.os.kill_child_ppm' = 1000000", "true");
    let errors = "echo CRITICAL: worker died; sleep 0.2; echo FATAL: job table is corrupt";
    folder.write("db.sh", format!("echo started; sleep 5000 & wait $!; {errors}; exec sleep 99"));
    let ended = folder.run(FUZZ);
    let [first, second] = listed(&ended)[..] else { panic!("{ended:?}") };
    assert!(first.starts_with("fatal") && first.contains("corrupt") && second.starts_with("outage"), "{ended:?}");
}

#[test]
fn worker_without_a_port_has_incidents_too() {
    let folder = project(
        "services:
  worker:
    image: db
    healthcheck: { disable: true }
    command: ['[ ! -e /booted ] || echo FATAL no lease; : > /booted; sleep 99']
x-squall: { duration: 1s, faults: { only: [] } }",
    );
    squall(&folder, "replay --seed 1 --with 'at 0.3s stop n1 for 10ms'").shows(0, r#"worker logged "FATAL no lease""#);
}

#[test]
fn stack_trace_that_a_fault_has_cut_short_is_no_further_incident() {
    let head = r#"echo 'Exception in thread "io" java.lang.IllegalStateException: no log'"#;
    let frames = r"for it in open load run; do sleep 0.1; printf '\tat org.example.Log.%s(Log.java:7)\n' $it; done";
    let ended = server("", &format!("{head}; {frames}")).run("squall fuzz s.toml --base 1 --seeds 12");
    assert!(matches!(listed(&ended)[..], [only] if only.ends_with("in Log.run > Log.load > Log.open")), "{ended:?}");
}

#[test]
fn exit_quotes_a_new_line_from_shortly_before_it_and_no_routine_one() {
    let exit = |lines: &str| {
        let script = format!("[ -e exited ] || {{ : > exited; sleep 0.1; {lines}; sleep 0.05; exit 3; }}");
        server("", &script).run(&format!("{STOP} --without stop")).after("incident:").to_owned()
    };
    assert!(exit("echo lease lost, leaving").ends_with(r#"code 3, after the line "lease lost, leaving""#));
    assert!(exit("echo GET /a 200; echo GET /a 404").ends_with("with code 3"));
    assert!(exit("true").ends_with("with code 3"));
}

#[test]
fn case_of_an_exit_does_not_end_at_another_exit_with_its_code() {
    let first = "[ -e first ] || { : > first; echo ERROR: no index; exit 3; }";
    let folder = server("", &format!("{first}; [ -e second ] || {{ : > second; sleep 0.1; exit 3; }}"));
    let ended = folder.run("squall fuzz s.toml --base 1 --seeds 20");
    let mut lines = ended.text.lines().skip_while(|line| !line.ends_with("): db1 exited by itself with code 3"));
    let replay = lines.nth(1).and_then(|line| line.strip_prefix("  to see it: "));
    let replayed = folder.run(replay.unwrap_or_else(|| panic!("{ended:?}")));
    assert!(replayed.shows(0, "sim: INCIDENT").text.lines().nth(1).unwrap().ends_with("code 3"), "{replayed:?}");
}

#[test]
fn handler_whose_client_has_left_is_no_dead_thread() {
    let is_thread = |error: &str| {
        let head = "Exception occurred during processing of request from ('10.0.0.2', 4711)";
        let lines = format!(
            r#"printf "{head}\nTraceback (most recent call last):\n  File \"s.py\", line 9, in write\n{error}\n""#
        );
        listed(&server("", &lines).run(FUZZ)).iter().any(|line| line.starts_with("thread"))
    };
    assert_eq!(["BrokenPipeError: [Errno 32] Broken pipe", "KeyError: 7"].map(is_thread), [false, true]);
}
