//! A campaign loses no result to a kill, to a flood of failures, or to a seed without an end.

use serde_json::Value;

use crate::program::{Block, Desk, Ended};

const FUZZ: &str = "alike fuzz --base 1";

/// A healthy seed has fewer events, so it never ages, however slow the machine is.
const CLOCK: &str = "SQUALL_TEST_CLOCK_FROM_EVENT=30";
const SEED_TIME: &str = "--seed-time 300ms";

fn lines<'a>(text: &'a str, start: &str) -> Vec<&'a str> {
    text.lines().filter_map(|line| line.trim_start().strip_prefix(start)).collect()
}

fn runs(ended: &Ended) -> usize {
    lines(&ended.stdout, "run ").len()
}

fn scenario(desk: &Desk, file: &str) -> Value {
    serde_json::from_str::<Value>(&desk.read(file)).expect("a report is JSON")["scenarios"][0].take()
}

#[test]
fn killed_campaign_has_named_and_stored_each_failure() {
    for options in ["--keep-going", "--keep-going --json report.json", "--shard 1/2 --json 1.json"] {
        let desk = Desk::new("lost_results/killed");
        let killed = desk.paste(&format!("KILL=4 {FUZZ} --seeds 100 --jobs 1 {options}"));
        let found = lines(&killed.stderr, "sim: FOUND alike  alike::linearizability  seed ");
        assert_eq!(found.len(), 3, "{killed:?}");
        for (line, run) in found.into_iter().zip(lines(&killed.stdout, "run ")) {
            let (seed, case) = line.split_once("  ").expect("a seed and a case");
            let replayed = desk.paste(&format!("alike replay {case}"));
            assert_eq!((replayed.exit, Block::at_the_end_of(&replayed.stderr).seed(), seed), (Some(1), run, run));
        }
    }
}

#[test]
fn failure_is_stored_before_its_confirmation_and_a_failing_case_is_named_before_the_seeds() {
    let desk = Desk::new("lost_results/early");
    desk.paste(&format!("KILL=2 {FUZZ} --jobs 1"));
    let case = desk.cases().pop().expect("the case of the first seed");
    let killed = desk.paste(&format!("KILL=4 {FUZZ} --jobs 1 --keep-going --no-shrink"));
    assert!(lines(&killed.stderr, "sim: FOUND ")[0].ends_with(&case), "{killed:?}");
}

#[test]
fn alike_failures_flood_nothing_and_their_cases_do_not_depend_on_the_jobs() {
    let [one, many] = [1, 8].map(|jobs| {
        let desk = Desk::new(&format!("lost_results/flood_{jobs}"));
        let ended = desk.paste(&format!("{FUZZ} --seeds 300 --jobs {jobs} --keep-going --no-shrink --json all.json"));
        let counts = ["sim: FOUND ", "sim: FAILED ", "alike: "].map(|start| lines(&ended.stderr, start).len());
        assert_eq!((ended.exit, counts, desk.cases().len()), (Some(1), [20, 1, 19], 20), "{}", ended.stderr);
        let report = scenario(&desk, "all.json");
        let hits = report["failures"].as_array().expect("a list").iter().filter_map(|it| it["hits"].as_u64());
        assert_eq!(hits.sum::<u64>(), 300);
        (desk.files(), Block::at_the_end_of(&ended.stderr))
    });
    assert_eq!(one, many);
}

#[test]
fn without_shrinking_a_report_takes_at_most_two_runs_and_an_alike_failure_none() {
    for kind in ["", "EXECUTABLES=1"] {
        let desk = Desk::new("lost_results/runs");
        // The second campaign meets the cases of the first one.
        for _ in 0..2 {
            let ended = desk.paste(&format!("{kind} {FUZZ} --seeds 53 --keep-going --no-shrink --out found"));
            assert_eq!(lines(&ended.stderr, "sim: FAILED ").len(), 1, "{}", ended.stderr);
            assert!((53 + 1..=53 + 2).contains(&runs(&ended)), "{kind}: {} runs", runs(&ended));
            assert_eq!(desk.files().iter().filter(|file| file.ends_with(".json")).count(), 20);
        }
    }
}

#[test]
fn replay_of_executables_takes_its_story_from_one_further_run() {
    let ended = Desk::new("lost_results/replay").paste("EXECUTABLES=1 alike replay --seed 1");
    assert!(ended.stderr.contains("sim: events that led to the failure"), "{ended:?}");
    assert_eq!(runs(&ended), 2, "{ended:?}");
}

#[test]
fn endless_seed_is_named_and_undecided_and_enters_no_total() {
    let desk = Desk::new("lost_results/endless");
    let fuzz = format!("{CLOCK} SOUND=1 ENDLESS=4 {FUZZ} --seeds 6 {SEED_TIME}");
    let ended = desk.paste(&format!("{fuzz} --jobs 6 --json all.json"));
    let named = lines(&ended.stderr, "sim: alike  seed ");
    assert!(ended.exit == Some(5) && (1..6).contains(&named.len()), "{ended:?}");
    assert!(named.iter().all(|line| line.ends_with("s of virtual time, busy in n2")), "{named:?}");
    let whole = scenario(&desk, "all.json");
    assert_eq!((&whole["undecided"]["seeds"], &whole["seeds"]), (&named.len().into(), &(6 - named.len()).into()));

    // The shards abandon the same seeds at other events.
    desk.paste(&format!("for i in 1 2; do {fuzz}1us --jobs 3 --shard $i/2 --json $i.json & done; wait"));
    let merged = desk.paste("SOUND=1 ENDLESS=4 alike merge 1.json 2.json --json merged.json");
    assert_eq!(merged.exit, Some(5), "{merged:?}");
    let merged = scenario(&desk, "merged.json");
    assert_eq!([&merged["digest"], &merged["events"]], [&whole["digest"], &whole["events"]]);
}

#[test]
fn endless_seed_hides_no_failure() {
    let desk = Desk::new("lost_results/beside");
    let ended =
        desk.paste(&format!("{CLOCK} ENDLESS=4 {FUZZ} --seeds 6 --jobs 6 {SEED_TIME} --keep-going --no-shrink"));
    assert!(ended.exit == Some(1) && ended.stderr.contains("sim: UNDECIDED alike  seed "), "{ended:?}");
    assert_eq!(desk.cases().len() + lines(&ended.stderr, "sim: alike  seed ").len(), 6);
}

#[test]
fn grace_is_stated_and_a_signal_ends_it() {
    let desk = Desk::new("lost_results/grace");
    let ended = desk.paste(&format!(
        "mkfifo errors; ENDLESS=1 {FUZZ} --time 1ms --jobs 1 2> errors &
        while read -r line; do echo \"$line\" >&2; case $line in *'time is over'*) kill $!; esac; done < errors; wait $!"
    ));
    let lines = lines(&ended.stderr, "sim: ");
    assert!(ended.exit == Some(130) && lines[0].contains("the seeds in flight get 5.0 min more"), "{ended:?}");
    assert!(lines[1].starts_with("interrupted: ") && lines[2].contains(": abandoned after "), "{lines:?}");
}

#[test]
fn signal_ends_a_call_that_hangs() {
    let ended = Desk::new("lost_results/hangs").paste("HANGS=1 interrupts 0 fuzz canary --jobs 1");
    assert!(ended.exit == Some(130) && ended.stderr.contains("its run does not end"), "{ended:?}");
}

#[test]
fn case_of_a_seed_beyond_the_end_of_the_report_is_kept() {
    let desk = Desk::new("lost_results/beyond");
    let first = desk.paste(&format!("SOUND=1 {FUZZ} --seeds 1"));
    let first = u64::from_str_radix(&lines(&first.stdout, "run 0x")[0].replace('_', ""), 16).expect("a seed");
    let ended = desk.paste(&format!("WAITS={first} {FUZZ} --seeds 3 --events 1 --keep-going --jobs 2"));
    let (found, kept) = (lines(&ended.stderr, "sim: FOUND "), lines(&ended.stderr, "sim: alike: the results lack "));
    assert!(!found.is_empty() && found.len() == desk.cases().len(), "{ended:?}");
    assert!(desk.cases().iter().all(|case| kept[0].contains(case)), "{ended:?}");
}

#[test]
fn signal_ends_the_runs_for_a_report_and_the_files_are_written() {
    let desk = Desk::new("lost_results/signal");
    let ended = desk.paste(&format!("SIGNAL=2 {FUZZ} --seeds 1 --json all.json --junit all.xml --html pages"));
    assert_eq!(scenario(&desk, "all.json")["failures"][0]["signature"], "alike::linearizability", "{ended:?}");
    assert!(desk.read("all.xml").contains("a read saw nothing") && ended.stderr.contains("sim: FAILED "), "{ended:?}");
    assert_eq!(desk.paste(&format!("alike replay {}", desk.cases()[0])).exit, Some(1));
}

#[test]
fn signal_ends_a_merge() {
    let desk = Desk::new("lost_results/signal_in_merge");
    desk.paste(&format!("{FUZZ} --seeds 9 --shard 1/1 --json 1.json"));
    let merged = desk.paste("SIGNAL=1 alike merge 1.json --json merged.json");
    assert!(merged.exit == Some(130) && runs(&merged) < 9, "{merged:?}");
    assert_eq!(merged.stderr.matches("the interrupted merge lacks it").count(), 9);
    assert_eq!(scenario(&desk, "merged.json")["seeds"], 9);
}

#[test]
fn trace_of_a_state_machine_is_written_before_the_end_of_the_run() {
    let desk = Desk::new("lost_results/trace");
    let ended = desk.paste(
        "mkfifo trace; ENDLESS=1 alike replay --seed 1 --trace jsonl > trace & grep -m 1 booted trace; kill -KILL $!",
    );
    assert!(ended.stdout.contains("booted"), "{ended:?}");
}

#[test]
fn printed_commands_have_the_values_of_the_typed_one() {
    let desk = Desk::new("lost_results/commands");
    let block = Block::at_the_end_of(&desk.sim(&["fuzz", "canary", "--seeds", "200", "--base", "1"]).stderr);
    let case = desk.read(&desk.cases()[0]);
    let names = ["-it's.json", "a replay $b\n*.json", "\u{1b}[1m\t\\\"`.json"];
    for (name, number) in names.into_iter().cycle().zip(0..9) {
        desk.write(name, &case);
        // These faults come after the failure, so only the saved case shows their times.
        let random = sim::mix(1, number);
        let item =
            format!("at 99.{:09}s pause n1 for {}.{:03}us", random % 1_000_000_000, random >> 50, random % 1_000);
        let path = desk.path.join(name).display().to_string();
        let typed = desk.sim(&["replay", &path, "--with", &item, "--unbounded", "--save", "typed.json"]);
        assert!(typed.stderr.contains(&block.heading), "{typed:?}");
        let (_, printed) = typed.stderr.trim_end().rsplit_once("\n  replay: ").expect("a command");
        let pasted = desk.paste(&format!("{printed} --save pasted.json"));
        assert_eq!((pasted.stderr, desk.read("pasted.json")), (typed.stderr.clone(), desk.read("typed.json")));
    }
}
