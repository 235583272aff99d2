//! System calls that bypass libc. `rustix` makes them with its own assembly.

use std::collections::BTreeSet;
use std::fs;
use std::thread;
use std::time::{Duration, Instant};

use nix::sys::signal::SigSet;
use rustix::fs::{CWD, Mode, OFlags};
use rustix::time::{ClockId, clock_gettime};
use squall_async::blocking_program;

use crate::run;

#[test]
fn clocks_without_libc_show_virtual_time() {
    run::to_end("own_clock", || {
        for clock in [ClockId::Monotonic, ClockId::Realtime] {
            let start = clock_gettime(clock);
            thread::sleep(Duration::from_millis(30));
            run::assert_on_time((clock_gettime(clock) - start).try_into().unwrap(), 30, 1);
        }
    });
}

#[test]
fn files_without_libc_are_on_the_simulated_disk() {
    let run = run::calmly(
        blocking_program("own_files", |_| {
            let file = rustix::fs::openat(CWD, "/own", OFlags::CREATE | OFlags::WRONLY, Mode::RUSR).unwrap();
            rustix::io::write(&file, b"hello").unwrap();
            println!("{:?}", fs::read_to_string("/own"));
            loop {
                thread::park();
            }
        })
        .nodes(1..=1),
    );
    run.assert_passed();
    assert_eq!(run.lines, ["n1 Ok(\"hello\")"]);
    assert!(!fs::exists("/own").unwrap());
}

#[test]
fn programs_that_block_all_signals_keep_their_system_calls() {
    run::to_end("blocked_signals", || {
        SigSet::all().thread_block().unwrap();
        assert_eq!(clock_gettime(ClockId::Monotonic).tv_sec, 1_000_000);
    });
}

/// Libraries for cryptography collect these differences.
#[test]
fn reads_of_the_processor_counter_take_different_times() {
    let run = run::calmly(
        blocking_program("counter", |_| {
            let counts: Vec<u64> = (0..100).map(|_| tick_counter::x86_64_tick_counter()).collect();
            let passed: BTreeSet<u64> = counts.windows(2).map(|pair| pair[1] - pair[0]).collect();
            println!("{} {}", !passed.contains(&0), passed.len() > 50);
            loop {
                thread::park();
            }
        })
        .nodes(1..=1),
    );
    run.assert_passed();
    assert_eq!(run.lines, ["n1 true true"]);
}

#[test]
fn waits_without_descriptors_take_virtual_time() {
    run::to_end("own_wait", || {
        let start = Instant::now();
        rustix::event::poll(&mut [], Some(&rustix::event::Timespec { tv_sec: 3, tv_nsec: 0 })).unwrap();
        run::assert_on_time(start.elapsed(), 3_000, 1);
    });
}

#[test]
fn ids_and_memory_are_the_same_on_each_machine() {
    let run = run::calmly(
        blocking_program("own_machine", |_| {
            let machine = rustix::system::sysinfo();
            let [process, thread] = [rustix::process::getpid(), rustix::thread::gettid()].map(|id| id.as_raw_nonzero());
            assert_eq!(machine.uptime, clock_gettime(ClockId::Boottime).tv_sec);
            println!("process {process}, thread {thread}, {} GiB, {} s", machine.totalram >> 30, machine.uptime);
            loop {
                thread::park();
            }
        })
        .nodes(1..=1),
    );
    run.assert_passed();
    assert_eq!(run.lines, ["n1 process 1, thread 1, 16 GiB, 1000000 s"]);
}
