//! A run stays on one processor, and leaves the others to parallel runs.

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

/// A test shrinks a failure like this: its thread runs seeds, and then starts further threads.
#[test]
fn threads_get_all_processors_back_after_a_run() {
    let main = async |_| {
        println!("booted up");
        std::future::pending::<()>().await;
    };
    let (scenario, before) = (program("processors", main).nodes(1..=1).build(), allowed());
    run(&scenario, || assert!(allowed().parse::<u16>().is_ok(), "expected one processor: {}", allowed()));
    assert_eq!(allowed(), before);
    assert_eq!(thread::spawn(allowed).join().unwrap(), before);
}
