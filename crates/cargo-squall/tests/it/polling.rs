//! Loops of system calls that only poll.

use crate::folder::Folder;

/// Returns the number that the guest prints for a kind of loop.
fn result(folder: &Folder, kind: &str) -> u64 {
    folder.write("s.toml", format!("duration = '3s'\nfaults.only = []\nnodes.a.command = ['./poller', '{kind}']"));
    let ended = folder.run("squall run s.toml");
    let (_, rest) = ended.shows(0, "result: ").text.split_once("result: ").unwrap();
    rest.lines().next().unwrap().parse().unwrap()
}

fn poller() -> Folder {
    let folder = Folder::with("");
    folder.compile("poller", &["-static"]);
    folder
}

#[test]
fn loop_that_repeats_its_questions_needs_few_rounds_for_a_long_time() {
    let folder = poller();
    for kind in ["missing", "content", "empty", "alive", "locked", "brief", "refused", "child"] {
        let rounds = result(&folder, kind);
        assert!(rounds < if kind == "content" { 110_000 } else { 15_000 }, "{kind}: {rounds} rounds in 0.3 s");
    }
}

#[test]
fn loop_with_new_questions_keeps_its_speed() {
    let folder = poller();
    assert!(result(&folder, "same") < 400, "a computation that reads one file again and again");
    for kind in ["bytes", "names", "dates"] {
        let time_ms = result(&folder, kind);
        assert!(time_ms < 20, "{kind}: {time_ms} ms for 100,000 rounds");
    }
}

#[test]
fn loop_soon_sees_the_change_that_it_waits_for() {
    let script = "(sleep 2; : > go) & until [ -e go ]; do :; done; echo seen; exec sleep 99";
    let folder = Folder::with(format!("duration = '3s'\nfaults.only = []\nnodes.a.command = ['sh', '-c', '{script}']"));
    let ended = folder.run("squall run s.toml");
    let line = ended.shows(0, "| seen").text.lines().find(|line| line.ends_with("| seen")).unwrap();
    assert!(line.trim_start().starts_with("2.00"), "{line}");
}
