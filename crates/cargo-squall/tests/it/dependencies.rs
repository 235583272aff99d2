//! A dependency returns errors, goes silent, and fails again and again. `.ci/slow dependencies` compares the errors with real servers.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::folder::{Ended, Folder};
use crate::sweep::{FUZZ, points, read, report};

/// `ask` sends a request, and returns whether its status is a success. The shell writes each line of the head by itself. Neither function
/// starts a process, which would cost most of the time.
const FUNCTIONS: &str = r#"ask() {
    reply=; exec 3<>/dev/tcp/${2:-db1}/8000 && printf "$1 HTTP/1.1\r\nHost: db\r\n\r\n" >&3 && read -d '' reply <&3
    [[ $reply = 'HTTP/1.1 2'* ]]
}
mkfifo /tmp/never; exec 9<>/tmp/never
sleep() { ! read -t $1 <&9; }"#;

const ORDER: &str = r#"app'\''s request to db:8000 "POST /orders/#""#;
const RESPONSE: &str = r#"db:8000'\''s answer to app'\''s request "POST /orders/#""#;

/// An application in the shell calls the guest `till`, whose machine gets no faults.
pub fn shop(keys: &str, script: &str) -> Folder {
    let folder = Folder::with(format!(
        "faults.styles.long = 1\n{keys}
        nodes.db.command = ['./till']\nnodes.db.ready.port = 8000\nnodes.db.fail_on = 'twice'\nnodes.db.faults = false
        nodes.app.command = ['bash', 'app.sh']\nnodes.app.after = ['db']\nnodes.app.ready = '^ready'\nnodes.app.fail_on = '^BUG'"
    ));
    folder.write("app.sh", format!("{FUNCTIONS}\ntrap '' PIPE\necho ready; sleep 1\n{script}\nexec sleep 9999"));
    folder.compile("till", &[]);
    folder
}

fn replay(folder: &Folder, item: &str) -> Ended {
    folder.run(&format!("squall replay s.toml --seed 1 --trace text --with '{item}'"))
}

/// Returns the names of the faults that are possible at some point.
fn possible(report: &Value) -> BTreeSet<&str> {
    points(report).flat_map(|point| point["faults"].as_object().unwrap().keys().map(String::as_str)).collect()
}

const CALM: &str = "duration = '3s'\nfaults.only = []";

#[test]
fn server_never_sees_a_refused_request_and_carries_out_one_with_a_timeout() {
    let send = r#"exec 3<>/dev/tcp/db1/8000; printf 'POST /orders/7 HTTP/1.1\r\nHost: db\r\n\r\n' >&3"#;
    let folder = shop(CALM, &format!("for try in 1 2; do {send}; echo got $(cat <&3 | tr -d '\r'); done"));
    replay(&folder, &format!("before {ORDER}, respond with 503")).shows(0, "| got HTTP/1.1 503 Service Unavailable ");
    replay(&folder, &format!("before {ORDER}, respond with 429")).shows(0, "429 Too Many Requests Retry-After: 1 ");
    replay(&folder, &format!("before {RESPONSE}, replace it with 504"))
        .shows(1, "| got HTTP/1.1 504 ")
        .shows(1, "7 twice");
    // The server has acted by then, and this one is no Redis.
    for item in [format!("before {RESPONSE}, respond with 503"), format!("before {ORDER}, respond with LOADING")] {
        replay(&folder, &item).shows(1, "no server or proxy could do that to this message");
    }
}

#[test]
fn error_for_head_has_no_body() {
    let folder = shop(CALM, r#"ask 'HEAD /logo'; echo got ${reply:9:3} with "[${reply#*$'\n\r'}]""#);
    let (request, response) = [ORDER, RESPONSE].map(|it| it.replace("POST /orders/#", "HEAD /logo")).into();
    for (point, action) in
        [(&request, "respond with 503"), (&request, "respond with 429"), (&response, "replace it with 504")]
    {
        replay(&folder, &format!("before {point}, {action}"))
            .shows(0, &format!("| got {} with []", &action[action.len() - 3..]));
    }
}

/// A shell script uses `db`, which has the script `start`. With `ask WORDS`, it sends a command and gets the `reply`.
fn with_redis(keys: &str, start: &str, script: &str) -> Folder {
    let folder = Folder::with(format!(
        "faults.styles.long = 1\ncopy = ['tiny_redis']\n{keys}
        nodes.primary = {{ command = ['./tiny_redis', 'plain'], ready.port = 6379 }}
        nodes.db = {{ command = ['bash', '-c', '''{start}\nexec ./tiny_redis plain'''], after = ['primary'], ready.port = 6379 }}
        nodes.app = {{ command = ['bash', 'app.sh'], after = ['db'], ready = '^ready', fail_on = '^BUG' }}"
    ));
    // `printf` would write each line by itself.
    let ask = r#"ask() {
        local text="*$#"$'\r\n' word; for word; do text+="\$${#word}"$'\r\n'$word$'\r\n'; done
        reply=; { printf %s "$text" > /tmp/command && cat /tmp/command >&3 && read reply <&3; } 3<>/dev/tcp/${host:-db1}/6379
    }"#;
    folder.write("app.sh", format!("{FUNCTIONS}\n{ask}\necho ready; while sleep 1; do {script}; done"));
    folder.compile("tiny_redis", &[]);
    folder
}

const RESETS: &str = "duration = '3s'\nfaults.only = ['session_reset']";
const FOLLOW: &str = r"exec 4<>/dev/tcp/primary1/6379; printf '*3\r\n$5\r\nPSYNC\r\n$1\r\n?\r\n$2\r\n-1\r\n' >&4";
const LIMIT: &str = ": --maxmemory 1mb";

#[test]
fn sweep_injects_only_the_errors_that_the_state_of_redis_allows() {
    let errors = |start: &str, host: &str| {
        let script = format!("host={host}; ask GET a; ask SET a 1; ask DEL a; ask EVAL 'return(1)' 0");
        let report = report(&with_redis(RESETS, start, &script), "--seeds 1 --sweep");
        let at = |error| {
            let points = points(&report).filter(|point| point["faults"].get(error).is_some());
            let names = BTreeSet::from_iter(points.map(|it| it["point"].as_str().unwrap().split('"').nth(1).unwrap()));
            Vec::from_iter(names).join(", ")
        };
        ["LOADING", "READONLY", "OOM"].map(at)
    };
    assert_eq!(errors("", "db1"), ["", "", ""]);
    assert_eq!(errors(FOLLOW, "db1"), ["GET a", "", ""]);
    assert_eq!(errors(FOLLOW, "primary1"), ["", "DEL a, SET a", ""]);
    assert_eq!(errors(LIMIT, "db1"), ["", "", "SET a"]);
}

#[test]
fn sweep_finds_a_worker_that_takes_an_error_of_redis_for_success() {
    for (start, host, error) in [(FOLLOW, "primary1", "READONLY"), (LIMIT, "db1", "OOM")] {
        let fuzz = |is_done: &str| {
            let script =
                format!("host={host}; until ask SET a 1; {is_done}; do sleep 1; done; [[ $reply = :* ]] || echo BUG");
            with_redis(RESETS, start, &script).run(&format!("{FUZZ} --seeds 1 --sweep --no-shrink -v"))
        };
        fuzz("[[ $reply ]]").shows(1, &format!("\"SET a\", respond with {error}"));
        fuzz("[[ $reply = :* ]]").shows(0, "the first round is complete");
    }
}

/// The careful client also fails on a confirmation that it has not asked for, and its server on the loss of the unnamed statement.
#[test]
fn sweep_finds_a_client_that_takes_a_cancelled_statement_for_success() {
    let fuzz = |manner: &str| {
        let folder = Folder::with(format!(
            "{RESETS}\nfaults.styles.long = 1
            nodes.db = {{ command = ['./tiny_postgres'], ready = '^ready', fail_on = '^BUG' }}
            nodes.app = {{ command = ['./tiny_postgres', 'db1', '{manner}'], after = ['db'], ready = '^ready', fail_on = '^BUG' }}"
        ));
        folder.compile("tiny_postgres", &[]);
        folder.run(&format!("{FUZZ} --seeds 2 --sweep --no-shrink -v"))
    };
    fuzz("careless").shows(1, "cancel its statement").shows(1, "took E for success");
    fuzz("careful").shows(0, "the first round is complete");
}

/// No other pause of the sweep or of a seed outlasts this lease.
#[test]
fn sweep_finds_a_holder_that_works_after_the_end_of_its_lease() {
    let fuzz = |guard: &str| {
        let work = "{ ((SECONDS - since < 200)) || echo BUG: another holder has had the lock; }";
        let script = format!("since=$SECONDS; ask SET lock 1 NX PX 200000; {guard} {work}; sleep 9");
        let folder = with_redis("faults.only = ['pause']", "", &script);
        (folder.run(&format!("{FUZZ} --seeds 4 --sweep --no-shrink --json report.json")), folder)
    };
    fuzz("").0.shows(1, "after app's request to db:6379 \"SET lock\", pause");
    let (ended, folder) = fuzz("((SECONDS - since >= 200)) ||");
    ended.shows(0, "PASS");
    let report = read(&folder, "report.json").unwrap();
    assert!(points(&report).any(|point| point["faults"]["pause beyond an expiry"].as_u64() > Some(0)));
}

#[test]
fn request_whose_head_has_arrived_is_not_refused() {
    let send = r#"exec 3<>/dev/tcp/db1/8000; printf 'POST /orders/7 HTTP/1.1\r\nContent-Length: 1\r\n\r\n' >&3"#;
    let folder = shop(CALM, &format!("{send}; sleep 0.1; printf x >&3"));
    assert!(!replay(&folder, &format!("before {ORDER}, respond with 503")).text.contains("HTTP/1.1 503"));
}

#[test]
fn response_ends_within_its_body() {
    let item = r#"before db:8000'\''s answer to app'\''s request "GET /menu", truncate its body"#;
    replay(&shop(CALM, "ask 'GET /menu'; echo got ${reply##*$'\\n'}."), item).shows(0, "| got tea,c.");
}

#[test]
fn redis_refuses_commands_on_a_connection_that_goes_on() {
    let folder = Folder::with(format!(
        "{CALM}\nnodes.db = {{ command = ['./tiny_redis', 'plain'], ready.port = 6379 }}
        nodes.app = {{ command = ['bash', 'app.sh'], after = ['db'], ready = '^ready' }}"
    ));
    // The refused bytes exceed the window of the server several times.
    let command = format!("*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$9000\r\n{}\r\n", "x".repeat(9_000));
    let script = "for n in {1..20}; do cat command >&3; read <&3; echo $n $REPLY; done; printf '*2\r\n$3\r\nGET\r\n$1\r\na\r\n' >&3";
    folder.write("command", command);
    folder.write(
        "app.sh",
        format!("echo ready; sleep 1; exec 3<>/dev/tcp/db1/6379; {script}; read <&3; echo $REPLY; sleep 99"),
    );
    folder.compile("tiny_redis", &[]);
    folder.run("sed -i \"1i copy = ['command']\\nknobs.'sim.os.split_ppm' = 0\" s.toml");
    let ended = replay(&folder, r#"before app'\''s request to db:6379 "SET key", respond with LOADING, 20 times"#);
    ended.shows(0, "| 20 -LOADING Redis is loading the dataset in memory").shows(0, "| +0");
}

/// An application that had to retransmit would get a reset after the heal, and its missing timeout would not show.
#[test]
fn silent_connection_acknowledges_each_part_of_its_request() {
    let send = r#"exec 3<>/dev/tcp/db1/8000; printf 'POST /orders/7 HTTP/1.1\r\nA: 1\r\nB: 2\r\n\r\n' >&3"#;
    let keys = format!("{CALM}\ncheck.command = ['sleep', '20']\nknobs.'sim.os.split_ppm' = 1000000");
    let folder = shop(&keys, &format!("{send}; read <&3; echo BUG"));
    for seed in 1..=8 {
        let item = format!("before {RESPONSE}, drop its connection silently");
        folder.run(&format!("squall replay s.toml --seed {seed} --with '{item}'")).shows(0, "all properties hold");
    }
}

#[test]
fn silent_connection_ends_by_retransmissions_or_after_the_heal() {
    let send = r#"exec 3<>/dev/tcp/db1/8000; printf 'POST /orders/7 HTTP/1.1\r\n\r\n' >&3"#;
    let script =
        format!("{send}; read -t 60 <&3 || echo silent for $SECONDS; echo >&3; cat <&3; echo over after $SECONDS");
    let seconds = |duration: &str, error: &str| {
        let check = "check.command = ['sleep', '120']\nrecover_within = '5m'";
        let folder = shop(&format!("duration = '{duration}'\nfaults.only = []\n{check}"), &script);
        let ended = replay(&folder, &format!("before {RESPONSE}, drop its connection silently"));
        let rest = ended.shows(0, "| silent for 6").shows(0, error).text.split_once("| over after ").unwrap().1;
        rest.lines().next().unwrap().parse::<u32>().unwrap()
    };
    // Linux gives up after 924.6 s.
    assert!((980..1_000).contains(&seconds("20m", "Connection timed out")));
    assert!((61..70).contains(&seconds("3s", "Connection reset by peer")));
}

#[test]
fn step_of_all_clocks_includes_clients_and_spared_machines_and_outlasts_the_heal() {
    let hour = "['sh', '-c', 'echo $0 has hour $((($(date +%s) - 1699999000) / 3600))'";
    let folder = Folder::with(format!(
        "{CALM}\ncheck.command = {hour}, 'client']
        nodes.stub = {{ command = ['sh', '-c', 'echo up; sleep 2; echo stub has $(date -u +%H); sleep 99'], ready = 'up', faults = false }}
        nodes.db = {{ command = ['sleep', '99'] }}"
    ));
    let ended = replay(&folder, "at 1s set the wall clock of all by +3600s");
    ended.shows(0, "client has hour 1").shows(0, "stub has 23");
}

#[test]
fn sweep_finds_an_application_that_gives_up_after_an_error_response() {
    let script = |reaction| {
        let send = r#"exec 3<>/dev/tcp/db1/8000 && printf 'GET /menu HTTP/1.1\r\n\r\n' >&3 && read _ status _ <&3"#;
        format!("while sleep 1; do status=; {send}; [ \"$status\" != 429 ] || {reaction}; done")
    };
    let keys = "duration = '4s'\nfaults.only = ['session_reset']";
    let folder = shop(keys, &script("echo BUG"));
    let found = folder.run(&format!("{FUZZ} --seeds 2 --sweep"));
    found.shows(1, "\"GET /menu\", respond with 429").shows(1, "needs:  an error response");
    assert_eq!(folder.run(found.after("replay:")).shows(1, "").after("sim: FAILED"), found.after("sim: FAILED"));
    shop(keys, &script("sleep 1")).run(&format!("{FUZZ} --seeds 2 --sweep -v")).shows(0, "the first round is complete");
}

#[test]
fn repeated_fault_empties_the_pool_of_each_replica() {
    let leak = "while sleep 0.2; do ask 'GET /menu' || ((++leaked < 15)) || break; done; sleep 3; ask 'POST /orders/1'";
    // The till fails once both replicas have reported their empty pools.
    let folder = shop("duration = '9s'\nfaults.only = ['session_reset']\nnodes.app.count = 2", leak);
    folder.run(&format!("{FUZZ} --seeds 9 --sweep --no-shrink")).shows(1, "order 1 twice").shows(1, " on app2 the 1");
}

#[test]
fn each_new_fault_needs_its_kind_and_has_a_switch() {
    let faults = |keys: &str| {
        let folder = shop(keys, "while sleep 4; do ask 'GET /menu'; echo asked; done");
        let report = report(&folder, "--seeds 1 --sweep");
        Vec::from_iter(possible(&report)).join(", ")
    };
    let kinds = "faults.only = ['session_reset', 'clog', 'wall_jump']";
    let all = "429, 503, 504, delay, delay for a minute, delay for a second, drop silently, reset, reset repeatedly, \
        step the clocks back, step the clocks forward, truncate";
    assert_eq!(faults(kinds).as_str(), all);
    let switches = "'error_response', 'truncated_response', 'silent_connection', 'repetition', 'short_delay', 'long_delay', 'clock_step'";
    assert_eq!(faults(&format!("{kinds}\nfaults.without = [{switches}]")), "delay, reset");
    assert_eq!(faults("faults.only = ['clog']\nlongest_timeout = '2s'"), "delay, delay for a second");
}

#[test]
fn members_of_a_cluster_get_no_errors_and_services_with_a_webhook_do() {
    let has_errors = |path_of_two: &str| {
        let node = |own, other, path| {
            format!("nodes.{own} = {{ command = ['bash', 'node.sh', '{other}1', '{path}'], ready.port = 8000 }}")
        };
        let (one, two) = (node("one", "two", "/vote"), node("two", "one", path_of_two));
        let faults = "faults = { only = ['session_reset'], styles.long = 1 }";
        let folder = Folder::with(format!("duration = '3s'\ncopy = ['till']\n{faults}\n{one}\n{two}"));
        folder.write("node.sh", format!("{FUNCTIONS}\n./till & while ask \"GET $2\" $1; sleep 0.1; do :; done"));
        folder.compile("till", &[]);
        possible(&report(&folder, "--seeds 1 --sweep")).contains("503")
    };
    assert_eq!(["/vote", "/hook"].map(has_errors), [false, true]);
}

#[test]
fn forks_take_time_and_a_loop_of_them_slows_down() {
    let script = "for count in 500 1500; do start=${EPOCHREALTIME/./}; for ((i = 0; i < count; i++)); do (exit); done
        echo each took $(((${EPOCHREALTIME/./} - start) / count / 100))00 us; done";
    let ended = shop("duration = '4s'\nfaults.only = []", script).run("squall replay s.toml --seed 1 --trace text");
    ended.shows(0, "each took 200 us").shows(0, "each took 900 us");
}
