//! A run stays on one processor, and leaves the others to parallel runs. The code of the test notices no other setting of its thread.

use std::process::Command;
use std::time::Instant;
use std::{fs, thread};

use sim::{Expansion, Hex, Record, RunOptions};
use squall_async::{Scenario, program};

/// Returns the processors that this thread may use, such as `0-7`.
fn allowed() -> String {
    let status = fs::read_to_string("/proc/thread-self/status").unwrap();
    status.lines().find_map(|line| line.strip_prefix("Cpus_allowed_list:")).unwrap().trim().to_owned()
}

/// Runs a seed, and calls `look` once while a process of it lives.
fn run(scenario: &Scenario, look: impl FnOnce()) {
    let mut look = Some(look);
    let mut trace = |record: &Record| {
        look.take_if(|_| record.what.to_string().contains("booted up")).into_iter().for_each(|look| look());
    };
    let mut case = scenario.spec().expand(Hex(1), &Expansion::default());
    case.plan.items.clear();
    scenario.run(&case, &mut RunOptions { trace: Some(&mut trace), ..RunOptions::default() }).unwrap();
    assert!(look.is_none(), "the program did not run");
}

fn idle(name: &str) -> Scenario {
    let main = async |_| {
        println!("booted up");
        std::future::pending::<()>().await;
    };
    program(name, main).nodes(1..=1).build()
}

/// Returns the number of this thread's policy for scheduling.
fn policy() -> String {
    let status = fs::read_to_string("/proc/thread-self/stat").unwrap();
    status.rsplit_once(") ").unwrap().1.split(' ').nth(38).unwrap().to_owned()
}

#[test]
fn test_reads_clocks_and_starts_threads_and_processes_during_a_run() {
    let (scenario, before) = (idle("tuned"), policy());
    let acts: [&dyn Fn(); 5] = [
        &|| assert!(tick_counter::start() > 0),
        &|| _ = Instant::now(),
        &|| assert_eq!(thread::spawn(policy).join().unwrap(), before),
        &|| assert!(Command::new("true").status().unwrap().success()),
        // With this, the standard library forks.
        &|| assert!(Command::new("true").env("PATH", "/usr/bin:/bin").status().unwrap().success()),
    ];
    for act in acts {
        run(&scenario, || {
            assert_ne!(policy(), "0", "expected `SCHED_BATCH`, or the user's own choice");
            act();
            assert_eq!(policy(), before);
        });
    }
    run(&scenario, || {});
    assert_eq!(policy(), before);
}

/// A test shrinks a failure like this: its thread runs seeds, and then starts further threads.
#[test]
fn threads_get_all_processors_back_after_a_run() {
    let (scenario, before) = (idle("processors"), allowed());
    run(&scenario, || assert!(allowed().parse::<u16>().is_ok(), "expected one processor: {}", allowed()));
    assert_eq!(allowed(), before);
    assert_eq!(thread::spawn(allowed).join().unwrap(), before);
}
