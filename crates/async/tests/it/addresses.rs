//! The addresses of a linked program are the same in each run of its test.

use std::hint::black_box;
use std::process::{Command, Stdio};
use std::{env, thread};

use squall_async::blocking_program;

use crate::run::calmly;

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
