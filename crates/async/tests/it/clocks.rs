//! Clocks, timers and random numbers.

use std::collections::HashMap;
use std::fs::File;
use std::io::Read;
use std::time::{Duration, Instant, SystemTime};

use squall_async::program;
use tokio::time::{interval, sleep};

use crate::run;

/// tokio rounds a deadline up to its next millisecond, and then the timeout for the kernel.
#[test]
fn timers_of_tokio_are_late_by_two_of_its_ticks_at_most() {
    let run = run::calmly(
        program("timers", async |_| {
            let check = |start: Instant, millis| {
                let late = start.elapsed().checked_sub(Duration::from_millis(millis)).expect("no timer is early");
                assert!(late <= Duration::from_millis(2) + run::LATE_MAX, "{late:?}");
            };
            for millis in [1, 10, 250] {
                let start = Instant::now();
                sleep(Duration::from_millis(millis)).await;
                check(start, millis);
            }
            let (start, mut ticks) = (Instant::now(), interval(Duration::from_millis(7)));
            for tick in 0..20 {
                ticks.tick().await;
                check(start, 7 * tick);
            }
            println!("ends");
            std::future::pending::<()>().await;
        })
        .nodes(1..=1),
    );
    run.assert_passed();
    assert_eq!(run.lines, ["n1 ends"]);
}

#[test]
fn random_numbers_depend_on_the_seed_and_the_node_alone() {
    let shuffled = || {
        program("random", async |_| {
            let map: HashMap<u32, ()> = (0..20).map(|key| (key, ())).collect();
            let mut order = String::new();
            for _ in 0..20 {
                tokio::select! { _ = async {} => order.push('a'), _ = async {} => order.push('b'), _ = async {} => order.push('c') }
            }
            let wall = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
            let mut bytes = [0; 20];
            File::open("/dev/urandom").and_then(|mut file| file.read_exact(&mut bytes)).expect("it has no end");
            println!("{:?} {order} {wall:?} {:p} {bytes:?}", map.keys().collect::<Vec<_>>(), Box::new(1));
            std::future::pending::<()>().await;
        })
        .nodes(2..=2)
    };
    let (first, second, other) = (run::seed(shuffled(), 1), run::seed(shuffled(), 1), run::seed(shuffled(), 2));
    assert_eq!(first.lines, second.lines);
    assert_ne!(first.lines[0], first.lines[1]);
    assert_ne!(first.lines[0], other.lines[0]);
}

#[test]
fn date_sets_the_wall_clock() {
    let main = async |_| {
        println!("{}", SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs());
        std::future::pending::<()>().await;
    };
    assert_eq!(run::calmly(program("date", main).nodes(1..=1).date("2033-05-18T03:33:20Z")).lines, ["n1 2000000000"]);
}
