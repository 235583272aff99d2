//! What the processes of a node see of their kernel.

use crate::folder::Folder;

#[test]
fn clocks_need_no_system_call_and_agree_with_it() {
    let folder = Folder::with("duration = '1s'\nnodes.db.command = ['./clocks']");
    folder.compile("clocks", &[]);
    let run = folder.run("squall run s.toml --calls");
    assert_eq!(
        ["clock_gettime(", "gettimeofday(", " time("].map(|call| run.shows(0, "agree").text.matches(call).count()),
        [14, 0, 0]
    );
}

#[test]
fn child_gets_efault_at_a_page_that_a_failed_mprotect_has_changed() {
    let folder = Folder::with("duration = '1s'\nnodes.db.command = ['./pages', 'protect']");
    folder.compile("pages", &[]);
    folder.run("squall run s.toml").shows(0, "| refused");
}

#[test]
fn proc_lists_processes_by_their_numbers() {
    let script = "for i in 1 2 3 4 5 6 7 8 9; do sleep 99 & done; sleep 0.5; ls -U /proc > all; grep ^[0-9] all | sort -nc && echo sorted; wait";
    Folder::with(format!(
        "duration = '1s'\nknobs.'sim.os.listing_ppm' = 1000000\nnodes.db.command = ['sh', '-c', '{script}']"
    ))
    .run("squall run s.toml")
    .shows(0, "| sorted");
}

#[test]
fn disk_error_excuses_an_abort_and_no_other_crash() {
    let run = |signal: &str, end: &str| {
        let command = format!("['sh', '-c', 'sleep 1; echo > data; sync data {end} kill -{signal} $$; exec sleep 99']");
        Folder::with(format!(
            "duration = '3s'\nfaults = {{ only = [], styles.storm = 1 }}\nnodes.db.command = {command}"
        ))
        .run(&format!(
            "squall replay s.toml --seed 1 --trace text --with 'at {} fail the syncs of n1 for 500ms'",
            if end == "||" { "0.6s" } else { "2s" }
        ))
    };
    run("ABRT", "||").shows(0, "SIGABRT");
    run("SEGV", "||").shows(1, "SIGSEGV");
    run("ABRT", "&&").shows(1, "SIGABRT");
}
