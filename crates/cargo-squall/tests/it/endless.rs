//! Runs that take hours of real time.

use crate::folder::Folder;

/// The client is idle, and the server never waits.
fn busy(script: &str) -> Folder {
    Folder::with(format!(
        "duration = '1h'\nfaults.only = []\nnodes.db.command = ['sh', '-c', 'echo begun; {script}']
        clients.script = ['sleep', '9999']"
    ))
}

#[test]
fn abandoned_seed_names_its_busy_node_and_leaves_no_process() {
    // The first loop never ends its step, and the second one runs in a child.
    for script in ["while :; do :; done", "while :; do echo > /dev/null; done & wait"] {
        let folder = busy(script);
        // A slow machine may still be booting at the first limit.
        let fuzz = |seconds| folder.run(&format!("squall fuzz s.toml --base 1 --seeds 1 --seed-time {seconds}s"));
        let ended = [2, 8, 32].into_iter().map(fuzz).find(|it| it.text.contains("of virtual time, busy in n1 db1"));
        ended.expect("a line names the busy node").shows(5, "abandoned after ");
        let left =
            folder.run("for p in /proc/[0-9]*; do [ $p/cwd -ef . ] && [ $p/exe -ef \"$0\" ] && echo $p; done; :");
        assert_eq!(left.text, "");
    }
}

#[test]
fn trace_and_logs_are_written_before_the_end_of_the_run() {
    let folder = busy("while :; do echo > /dev/null; done");
    let ended = folder.run(
        "mkfifo trace; \"$0\" replay s.toml --seed 1 --trace text --logs logs > trace &
        grep -m 1 '| begun' trace; kill -KILL $!; cat logs/db1.log",
    );
    assert_eq!(ended.shows(0, "s  begun").text.matches("begun").count(), 2, "{}", ended.text);
}
