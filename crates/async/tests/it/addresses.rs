//! The addresses of a linked program are the same in each run of its test.

use std::hint::black_box;
use std::process::{Command, Stdio};
use std::{env, fs, thread};

use sim::{Record, RunOptions};
use squall_async::blocking_program;

use crate::run::{calm_case, calmly};

fn addresses() -> String {
    let blocks: Vec<Vec<u8>> = [8, 24, 40, 100, 300, 2_000, 1 << 20].map(Vec::with_capacity).into();
    let heap: Vec<_> = blocks.iter().map(|block| block.as_ptr()).collect();
    format!("addresses {heap:?} {:p} {:p} {:p}", black_box(&heap), addresses as *const (), "a constant".as_ptr())
}

#[test]
fn a_node_prints_them() {
    let main = |_| {
        println!("{} {}", addresses(), thread::spawn(addresses).join().expect("no panic"));
        loop {
            thread::park();
        }
    };
    let run = calmly(blocking_program::<()>("addresses", main).nodes(1..=1));
    run.assert_passed();
    println!("\nseen: {}", run.lines[0]);
}

#[test]
fn each_start_of_a_test_has_the_same_ones() {
    let start = || {
        let mut test = Command::new(env::current_exe().expect("the path of this test"));
        test.args(["addresses::a_node_prints_them", "--exact", "--nocapture"]).stdout(Stdio::piped());
        test.spawn().expect("it starts")
    };
    // At the same time, so that their threads are interrupted.
    let seen = [(); 8].map(|()| start()).map(|test| {
        let output = String::from_utf8(test.wait_with_output().expect("it ends").stdout).expect("text");
        output.lines().find(|line| line.starts_with("seen: n1 addresses [0x")).expect("a line").to_owned()
    });
    assert!(seen.iter().all(|line| *line == seen[0]), "{seen:#?}");
}

/// Whether a process of this test program has asked for huge pages at an address.
fn wants_huge_pages(address: usize) -> bool {
    let processes = fs::read_dir("/proc").unwrap().flatten().map(|entry| entry.path());
    let own = processes.filter(|process| fs::read_link(process.join("exe")).ok() == env::current_exe().ok());
    own.filter_map(|process| fs::read_to_string(process.join("smaps")).ok()).any(|maps| {
        let number = |text| usize::from_str_radix(text, 16).ok();
        let range = |line| {
            str::split_once(line, ' ')?.0.split_once('-').and_then(|(from, to)| Some(number(from)?..number(to)?))
        };
        let mut rest = maps.lines().skip_while(|line| !range(line).is_some_and(|range| range.contains(&address)));
        rest.find(|line| line.starts_with("VmFlags:")).is_some_and(|flags| flags.contains(" hg"))
    })
}

#[test]
fn heap_of_a_node_asks_for_huge_pages() {
    let main = |_| {
        println!("at {}", Vec::leak(vec![1_u8; 100_000]).as_ptr().addr());
        loop {
            thread::park();
        }
    };
    let (scenario, mut wants) = (blocking_program::<()>("huge", main).nodes(1..=1).build(), None);
    let mut trace = |record: &Record| {
        let address = record.what.to_string().rsplit_once("at ").and_then(|(_, address)| address.parse().ok());
        wants = wants.or(address.map(wants_huge_pages));
    };
    scenario.run(&calm_case(&scenario), &mut RunOptions { trace: Some(&mut trace), ..RunOptions::default() }).unwrap();
    assert_eq!(wants, Some(fs::exists("/sys/kernel/mm/transparent_hugepage").unwrap()));
}
