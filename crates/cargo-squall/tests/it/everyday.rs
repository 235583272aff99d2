//! Clients vanish, an operator restarts a server, and a name moves to another node.

use crate::folder::Folder;
use crate::sweep::FUZZ;

fn doorman(keys: &str, limits: [u32; 2]) -> Folder {
    let folder = Folder::with(format!(
        "duration = '2s'\nfaults = {{ only = ['session_reset'], styles.storm = 1{keys} }}
        nodes.web = {{ command = ['./doorman', {}, {}], ready.port = 8000, paths = ['/'] }}",
        limits[0], limits[1]
    ));
    folder.compile("doorman", &[]);
    folder
}

#[test]
fn sweep_finds_a_server_that_waits_for_a_vanished_client_for_ever() {
    let fuzz = |keys, limits| doorman(keys, limits).run(&format!("{FUZZ} --seeds 3 --sweep --no-shrink"));
    fuzz("", [0, 1]).shows(2, "; the client disappears without closing the connection");
    fuzz("", [1, 0]).shows(2, "; the client disappears midway without closing the connection");
    // It waits for twenty clients in turn, and then serves again.
    fuzz("", [30, 30]).shows(0, "");
    fuzz(", without = ['vanishing_client']", [0, 0]).shows(0, "");
}

#[test]
fn check_waits_for_a_server_that_gives_up_one_vanished_client_after_another() {
    let check = |limit: u32| {
        let folder = doorman("", [limit; 2]);
        let ask = r"exec 3<>/dev/tcp/web1/8000 && printf 'GET / HTTP/1.1\r\n\r\n' >&3 && read -t $1 <&3";
        folder.write("ask.sh", ask);
        // The first requests end the warm-up.
        let clients = "clients = { count = 5, script = ['bash', '-c', 'for i in 1 2; do sleep 0.5; bash ask.sh 0.1; done; sleep 1'] }";
        let keys = format!("copy = ['ask.sh']\n{clients}\ncheck.command = ['bash', 'ask.sh', '2']");
        folder.write("s.toml", format!("{keys}\n{}", folder.run("sed \"s|, paths = .'/'.||\" s.toml").text));
        let item = "before a client's first request on a connection, let the sender vanish, 4 times";
        folder.run(&format!("squall replay s.toml --seed 1 --without session_reset --with \"{item}\""))
    };
    check(30).shows(0, "all properties hold");
    check(0).shows(1, "FAILED s  s::check");
}

#[test]
fn seeds_let_clients_vanish_and_the_case_shrinks_to_one() {
    let folder = doorman("", [0, 0]);
    let found = folder.run(&format!("{FUZZ} --seeds 30 --no-sweep -v"));
    let plan = found.shows(2, "before a client's first request on a connection").text.split_once("plan:").unwrap().1;
    assert!(!plan.contains(" times"), "{plan}");
    folder.run(found.after("replay:")).shows(2, "recovery");
}

/// It takes 5 s to shut down, and must not find the mark of a clean shutdown.
fn slow_to_stop(keys: &str) -> Folder {
    let folder = Folder::with(format!(
        "duration = '20s'\nfaults = {{ only = ['stop'], styles.storm = 1 }}
        nodes.db = {{ command = ['bash', 'db.sh'], ready = 'up', fail_on = 'BUG'{keys} }}"
    ));
    let script = "[ ! -e clean ] || echo BUG; trap '' TERM; trap 'read -t 5 <&9; : > clean; exit 0' INT
        mkfifo /tmp/$$$SRANDOM; exec 9<>$_; echo up; while :; do read -t 0.5 <&9; done";
    folder.write("db.sh", script);
    folder
}

const STOP_KEYS: &str = ", stop_signal = 'SIGINT', stop_grace_period = '6s'";

#[test]
fn graceful_stop_has_the_signal_and_the_grace_period_of_its_group() {
    let stop = |keys| {
        slow_to_stop(keys).run("squall replay s.toml --seed 1 --without stop --with 'at 1s gracefully stop db1 for 1s'")
    };
    stop(STOP_KEYS).shows(1, "BUG");
    stop(", stop_signal = 'SIGINT'").shows(0, "");
    stop(", stop_grace_period = '6s'").shows(0, "");
    stop(", stop_signal = 'SIGLATER'").shows(64, "expected a signal such as \"SIGINT\"");
}

#[test]
fn seeds_and_the_sweep_stop_gracefully_although_their_choices_never_would() {
    let rare = |folder: Folder| {
        folder.run("sed -i '1i knobs.\"sim.os.sigterm_ppm\" = 1' s.toml");
        folder
    };
    rare(slow_to_stop(STOP_KEYS))
        .run(&format!("{FUZZ} --seeds 60 --no-sweep --no-shrink"))
        .shows(1, "gracefully stop db1");
    let folder = rare(crate::dependencies::shop(
        "faults.only = ['stop']",
        "trap 'echo BUG' TERM; while sleep 1; do ask 'GET /'; done",
    ));
    let report = crate::sweep::report(&folder, "--seeds 2 --sweep --keep-going");
    let has_struck = |point: &serde_json::Value| point["faults"]["gracefully stop the sender"].as_u64() > Some(0);
    assert!(crate::sweep::points(&report).any(has_struck), "{report}");
}

#[test]
fn action_moves_a_name_and_the_old_connection_stays() {
    let folder = Folder::with(
        r#"duration = '4s'
        faults.only = []
        actions.failover = { on = 'app', command = ['sed', '-i', 's/.*writer$/10.0.0.3 writer/', '/etc/hosts'] }
        nodes.db = { count = 2, command = ['./till'], ready.port = 8000 }
        nodes.app = { user = 'root', after = ['db'], command = ['bash', 'app.sh'], ready = 'up', files.'/etc/hosts' = '10.0.0.2 writer' }"#,
    );
    let script = r"exec 3<>/dev/tcp/writer/8000; echo up $(getent hosts writer); sleep 3; echo now $(getent hosts writer db1)
        printf 'GET / HTTP/1.1\r\n\r\n' >&3; read <&3; echo old $REPLY; sleep 99";
    folder.write("app.sh", script);
    folder.compile("till", &[]);
    let ended = folder.run("squall replay s.toml --seed 1 --trace text --with 'at 1s run failover on app1'");
    ended
        .shows(0, "| up 10.0.0.2 writer")
        .shows(0, "| now 10.0.0.3 writer 10.0.0.2 db1")
        .shows(0, "| old HTTP/1.1 200");
}

#[test]
fn python_writes_no_bytecode_on_a_machine_that_can_crash() {
    let variable = |keys: &str| {
        let command = "['sh', '-c', 'echo has [$PYTHONDONTWRITEBYTECODE]; sleep 9']";
        Folder::with(format!("duration = '1s'\nnodes.app = {{ command = {command}{keys} }}")).run("squall run s.toml")
    };
    variable("").shows(0, "has [1]");
    variable(", env.PYTHONDONTWRITEBYTECODE = ''").shows(0, "has []");
}
