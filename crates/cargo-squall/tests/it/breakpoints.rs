//! The virtual processor, spin loops, and preemption between calls.

use crate::folder::{Ended, Folder};

fn machine() -> Folder {
    let folder = Folder::with("");
    folder.compile("machine", &["-O1", "-pthread"]);
    folder
}

fn describe(folder: &Folder, keys: &str, functions: &str) {
    let node = format!("nodes.a = {{ command = ['./machine', {functions}], ready = '^done', fail_on = '^lost' }}");
    folder.write("s.toml", format!("duration = '1s'\nfaults.only = []\ncheck.command = ['true']\n{keys}\n{node}"));
}

fn trace(folder: &Folder, seed: u32) -> Ended {
    folder.run(&format!("squall replay s.toml --scenario s --seed {seed} --trace text --save case.json"))
}

/// Returns the rest of the first line with these words.
#[track_caller]
fn rest(ended: &Ended, words: &str) -> String {
    ended.shows(0, words).text.lines().find_map(|line| Some(line.split_once(words)?.1.to_owned())).unwrap()
}

#[test]
fn a_scenario_selects_the_level_of_its_processor() {
    let folder = machine();
    let default = format!("popcnt 1, avx2 {}", u8::from(is_x86_feature_detected!("avx2")));
    for (key, features) in
        [("", &*default), ("processor = 'x86-64-v2'", "popcnt 1, avx2 0"), ("processor = 'x86-64'", "popcnt 0, avx2 0")]
    {
        describe(&folder, key, "'processor'");
        assert_eq!(rest(&trace(&folder, 1), "Simulated processor: "), features);
    }
    describe(&folder, "processor = 'host'", "'processor'");
    assert!(!trace(&folder, 1).shows(0, "popcnt").text.contains("Simulated"));
}

#[test]
fn the_seed_decides_the_random_numbers_of_the_processor() {
    let folder = machine();
    describe(&folder, "", "'draw'");
    let [first, again, other] = [1, 1, 2].map(|seed| rest(&trace(&folder, seed), "drawn 1 ffffffffffff"));
    assert!(first == again && first != other, "{first}, {again}, {other}");
}

#[test]
fn spin_loops_give_way_and_the_case_stores_their_heads() {
    let folder = machine();
    describe(&folder, "", "'poll_under_mutex', 'wait_with_mutex', 'spin_in_child', 'read_counter_in_child'");
    let replay = "squall replay s.toml --trace jsonl";
    let first = folder.run(&format!("{replay} --seed 1 --save case.json --logs first"));
    let trace = |ended: &Ended| ended.text.lines().filter(|line| line.starts_with('{')).collect::<Vec<_>>().join("\n");
    assert_eq!(first.text.matches("{\"format\"").count(), 1);
    let second = folder.run(&format!("mv first logs; {replay} case.json --logs first"));
    assert_eq!(trace(first.shows(0, ", digest ")), trace(&second));
    folder.run("diff -r first logs").shows(0, "");
    // These logs are written during each attempt.
    folder.run("squall replay s.toml --seed 1 --logs live && diff -r live logs").shows(0, "");
    folder.run("grep -c file_hash case.json").shows(0, "3");
}

#[test]
fn a_thread_that_keeps_leaving_its_spin_loop_is_not_blamed() {
    let folder = machine();
    describe(&folder, "", "'poll_for_jobs', 'pass_through'");
    folder.run("squall replay s.toml --scenario s --seed 1").shows(0, "all properties hold");
}

#[test]
fn two_builds_with_one_name_each_learn_their_loop() {
    let folder = machine();
    folder.run("mkdir old && mv machine old").shows(0, "");
    folder.compile("machine", &["-O1", "-pthread", "-DMULTIPLIER=6364136223846793007"]);
    describe(
        &folder,
        "nodes.old = { command = ['old/machine', 'poll_under_mutex'], ready = '^done' }",
        "'poll_under_mutex'",
    );
    trace(&folder, 1).shows(0, "");
    folder.run("grep -c file_hash case.json").shows(0, "2");
}

#[test]
fn an_endless_loop_fails_with_the_name_of_its_function() {
    let folder = machine();
    describe(&folder, "", "'hang'");
    folder
        .run("squall replay s.toml --scenario s --seed 1")
        .shows(1, "spins without end in `never_returns` (machine+0x");
}

#[test]
fn the_watchdog_leaves_a_long_computation_as_it_is() {
    let folder = machine();
    describe(&folder, "knobs.'sim.os.preemption_ppm' = 0\nknobs.'sim.schedule' = 1", "'compute'");
    trace(&folder, 1).shows(0, "hash c83fd26fb1cccd01, flag 0");
    folder.run("grep -c file_hash case.json").shows(1, "0");
}

#[test]
fn preemption_finds_a_lost_update_between_two_calls_and_shrinks_it() {
    let folder = machine();
    describe(&folder, "", "'race'");
    let ended = folder.run("squall fuzz s.toml --base 1 --seeds 300 --jobs 1");
    ended.shows(1, "printed \"lost\"").shows(1, "switch between system calls");
    folder.run(ended.after("replay:")).shows(1, "+0x");
    assert!([" 1 switch", " 2 switches"].iter().any(|end| ended.after("threads:").ends_with(end)), "{}", ended.text);
}

#[test]
fn preemption_keeps_a_mutex_exclusive() {
    let folder = machine();
    describe(&folder, "knobs.'sim.os.preemption_ppm' = 500000", "'exclude'");
    folder.run("squall fuzz s.toml --base 1 --seeds 20 --jobs 1 --verbose").shows(0, "switches");
}

#[test]
fn preemption_begins_in_a_process_that_has_had_threads_before_its_snapshot() {
    let folder = machine();
    describe(&folder, "share_boots = true\nfaults.styles.storm = 1", "'exclude', 'get_ready', 'race'");
    folder
        .run("squall fuzz s.toml --base 1 --seeds 300 --jobs 1 --no-shrink -v")
        .shows(1, "printed \"lost\"")
        .shows(1, "switch between system calls");
}

#[test]
fn spin_loop_with_long_rounds_and_pushf_gives_way() {
    let folder = machine();
    describe(&folder, "", "'retry_slowly'");
    trace(&folder, 1).shows(0, "done");
    folder.run("grep -c file_hash case.json").shows(0, "1");
}

#[test]
fn no_state_of_the_cache_changes_a_run() {
    let folder = machine();
    describe(&folder, "", "'race'");
    let replay = |cache: &str, output: &str| {
        format!(
            "XDG_CACHE_HOME={cache} squall replay s.toml --scenario s --seed 1 --trace text > {output} 2> /dev/null"
        )
    };
    let agrees = |cache: &str| format!("{}; cmp expected received", replay(cache, "received"));
    // Without this variable and `HOME`, there is no cache.
    folder.run(&format!("{}; grep -c . expected", replay("", "expected"))).shows(0, "");
    let at_once = format!("{} & {}; wait", replay("$PWD/cache", "first"), replay("$PWD/cache", "second"));
    folder
        .run(&format!("{at_once}; cmp expected first && cmp expected second && ls cache/squall/sites/*"))
        .shows(0, "");
    folder.run(&agrees("$PWD/cache")).shows(0, "");
    folder.run(&format!("truncate --size -9 cache/squall/sites/*; {}", agrees("$PWD/cache"))).shows(0, "");
    // Not even root can write there.
    folder.run(&agrees("/proc")).shows(0, "");
}

#[test]
fn a_program_can_measure_a_loop() {
    // The long form is a spin loop, whose detection takes 10 s.
    let (folder, time_ns) = (Folder::with(""), effort::effort(1_000, 10_000_000));
    folder.compile("measure", &["-O1"]);
    folder.write(
        "s.toml",
        format!("duration = '1s'\nnodes.a = {{ command = ['./measure', {time_ns}], ready = 'measured' }}"),
    );
    folder.run("squall run s.toml").shows(0, "| measured");
}

#[test]
fn a_packet_does_not_shorten_a_busy_wait() {
    let folder = Folder::with("");
    folder.compile("busy_wait", &["-O1"]);
    folder.write(
        "s.toml",
        "duration = '1s'
        nodes.a.command = ['./busy_wait']
        nodes.b.command = ['bash', '-c', 'sleep 0.01; echo > /dev/udp/a1/9; exec sleep 9999']",
    );
    folder.run("squall run s.toml | grep waited").shows(0, "0.05");
}
