//! A state machine that reaches for the real world: the clocks of the standard library, and threads.
#![cfg(all(target_os = "linux", target_env = "gnu"))]
#![expect(clippy::disallowed_methods, reason = "the processes know nothing of the simulation")]

use std::thread;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use sim::{Fault, Io, Mistake, Record, Recoverable, Refusal, RunOptions, Target, Time};

use crate::rig::{Actor, Lenient, MS, Numbers, Refit, at, calm, ms, n, rig, run, transcript, with_items};

/// Notes the age of its boot after 10 and 20 ms of its own clock.
struct Stopwatch {
    started: Instant,
    notes: u64,
}

impl Actor for Stopwatch {
    fn boot(_: &mut Io<'_, Numbers>) -> Result<Stopwatch, Refusal> {
        Ok(Stopwatch { started: Instant::now(), notes: 0 })
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Numbers>) {
        self.notes += 1;
        assert_eq!(since_1970(), io.wall().as_duration());
        io.note(format!("{:?}", self.started.elapsed()));
    }

    fn next_deadline(&self) -> Option<Time> {
        (self.notes < 2).then(|| ms(10 * (self.notes + 1)))
    }
}

fn since_1970() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap()
}

#[test]
fn standard_library_shows_the_clocks_of_the_node_with_their_faults() {
    let fault = |fault, for_ns| at(0, Target::Node(n(1)), fault, for_ns);
    let slow = fault(Fault::ClockRate { error_ppm: -500_000 }, Some(20 * MS));
    let jump = fault(Fault::WallJump { by_ns: -5_000_000_000 }, None);
    let system = rig::<Stopwatch>().survival(Lenient(Recoverable::Yes));
    assert_eq!(transcript(&system, &with_items(calm(1), [slow, jump])), ["20000us n1 10ms", "30000us n1 20ms"]);
}

#[test]
fn reader_of_a_trace_and_the_test_keep_the_real_clock() {
    let (before, mut times) = (since_1970(), Vec::new());
    let mut read = |_: &Record| times.push(since_1970());
    rig::<Stopwatch>().run(&calm(1), &mut RunOptions { trace: Some(&mut read), ..RunOptions::default() }).unwrap();
    times.push(since_1970());
    assert!(times.len() > 1 && times.iter().all(|time| time.abs_diff(before) < Duration::from_secs(3_600)));
}

#[test]
fn process_that_starts_a_thread_is_refused() {
    struct Spawns;
    impl Actor for Spawns {
        fn boot(_: &mut Io<'_, Numbers>) -> Result<Spawns, Refusal> {
            thread::spawn(|| ());
            Ok(Spawns)
        }
    }
    let outcome = run(&rig::<Spawns>(), &calm(1));
    let mistake = outcome.violation().and_then(|violation| violation.mistake());
    assert!(
        matches!(mistake, Some(Mistake::InTest(line)) if line.starts_with("n1 has started a thread")),
        "{mistake:?}"
    );
}
