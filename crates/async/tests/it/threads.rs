//! The schedules of threads at system calls, and deadlocks. `xtask/tests/slow/project` has those of an instrumented build.

use std::net::UdpSocket;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU32};
use std::sync::{Barrier, Condvar, Mutex, mpsc};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use sim::{
    AllReturn, DEADLOCK, Expansion, FaultKind, Faults, Hex, INSTRUMENTED, Liveness, Observed, RunOptions,
    ThreadSchedule,
};
use squall_async::{HealthCheck, Program, Vocabulary, blocking_program};

use crate::{report, run};

const SCHEDULES: [ThreadSchedule; 4] =
    [ThreadSchedule::RandomWalk, ThreadSchedule::Pct2, ThreadSchedule::Pct3, ThreadSchedule::Starvation];

const SAFETY: Duration = Duration::from_secs(1);

/// Runs a function once, in a node that can only pause.
fn once(name: &str, main: fn()) -> Program<(), AllReturn> {
    let main = move |_| {
        main();
        std::iter::repeat_with(thread::park).for_each(drop);
    };
    let faults = Faults::none().with(FaultKind::Pause);
    let program = blocking_program(name, main).nodes(1..=1).survival(AllReturn);
    program.scenario(|builder| builder.faults(faults).safety(SAFETY..=SAFETY).allow(HealthCheck::NothingHappened))
}

fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> JoinHandle<()> {
    thread::Builder::new().name(name.into()).spawn(work).unwrap()
}

fn call() {
    std::hint::black_box(std::process::id());
}

/// Returns the number of failures in so many seeds, without the pauses of their plans.
fn failures(program: Program<(), AllReturn>, seeds: u64, without: &[FaultKind]) -> usize {
    let (scenario, expansion) = (program.build(), Expansion { without: without.to_vec() });
    let fails = |seed: &u64| {
        let mut case = scenario.spec().expand(Hex(*seed), &expansion);
        case.plan.items.clear();
        scenario.run(&case, &mut RunOptions::default()).unwrap().violation().is_some()
    };
    (0..seeds).filter(fails).count()
}

fn loses_an_update() {
    static COUNT: AtomicU32 = AtomicU32::new(0);
    let add = || {
        for _ in 0..100 {
            let seen = COUNT.load(SeqCst);
            call();
            COUNT.store(seen + 1, SeqCst);
        }
    };
    [spawn("left", add), spawn("right", add)].into_iter().for_each(|thread| thread.join().unwrap());
    assert_eq!(COUNT.load(SeqCst), 200);
}

#[test]
fn printed_lines_exclude_the_notes_of_the_harness() {
    let main = |_| {
        println!("sim: a line of the program");
        [spawn("left", || (0..100).for_each(|_| call())), spawn("right", || (0..100).for_each(|_| call()))]
            .into_iter()
            .for_each(|thread| thread.join().unwrap());
    };
    let program = squall_async::cluster("printed", [squall_async::Group::blocking("db", 1..=1, main)]);
    let scenario = program.thread_schedule(ThreadSchedule::RandomWalk).build();
    let mut notes = String::new();
    for seed in 0..10 {
        let mut case = scenario.spec().expand(Hex(seed), &Expansion::default());
        case.plan.items.clear();
        let mut printed = Vec::new();
        let mut keep = |record: &sim::Record| match record.printed_line() {
            Some(line) => printed.push(line.to_owned()),
            None => notes += &record.to_string(),
        };
        scenario.run(&case, &mut RunOptions { trace: Some(&mut keep), ..RunOptions::default() }).unwrap();
        assert_eq!(printed, ["sim: a line of the program"]);
    }
    for note in ["sim: switch: ", "sim: n1 is db1"] {
        assert!(notes.contains(note), "{note}: {notes}");
    }
}

#[test]
fn each_policy_finds_a_race_and_shrinks_it_to_one_switch_with_names() {
    for schedule in SCHEDULES {
        let scenario = once(&format!("race_{}", schedule.to_knob()), loses_an_update).thread_schedule(schedule).build();
        let Some((report, _)) = report::of_check(&scenario) else { continue };
        let shrunk = if schedule == ThreadSchedule::Starvation { ThreadSchedule::RandomWalk } else { schedule };
        assert!(report.contains(&format!("\n  threads: {shrunk}, 1 switch\n")), "{report}");
        assert!(report.find("before getpid()") < report.find("panicked at"), "{report}");
        let switch = report.lines().find(|line| line.contains("before getpid()")).unwrap_or_default();
        assert!(switch.contains("`left`") || switch.contains("`right`"), "{report}");
    }
}

/// The answer leaves a millisecond after the order to write.
fn answers_before_the_write() {
    static IS_WRITTEN: AtomicBool = AtomicBool::new(false);
    spawn("writer", || {
        call();
        IS_WRITTEN.store(true, SeqCst);
    });
    thread::sleep(Duration::from_millis(1));
    assert!(IS_WRITTEN.load(SeqCst));
}

#[test]
fn only_starvation_lets_a_timer_overtake_a_thread_and_it_needs_the_fault_pause() {
    let failures = |schedule, without| {
        failures(once("overtaken", answers_before_the_write).thread_schedule(schedule), 100, without)
    };
    assert_eq!(SCHEDULES.map(|schedule| failures(schedule, &[]) > 0), [false, false, false, true]);
    assert_eq!(failures(ThreadSchedule::Starvation, &[FaultKind::Pause]), 0);
}

/// A pause of the whole node stops both threads, so only a starvation of the renewer lets its lease run out.
fn outlives_its_lease() {
    static AGE: AtomicU32 = AtomicU32::new(0);
    let repeat = |name, action: fn()| {
        spawn(name, move || {
            loop {
                action();
                thread::sleep(Duration::from_millis(10));
            }
        })
    };
    repeat("reaper", || assert!(AGE.fetch_add(1, SeqCst) < 30, "the lease has run out"));
    repeat("renewer", || AGE.store(0, SeqCst));
}

#[test]
fn report_names_a_starved_thread_as_its_fault() {
    for (name, main) in [("renewer", outlives_its_lease as fn()), ("writer", answers_before_the_write)] {
        let program = once(&format!("starved_{name}"), main).thread_schedule(ThreadSchedule::Starvation);
        let scenario = program.build();
        let Some((report, _)) = report::of_check(&scenario) else { continue };
        println!("{report}");
        let plan = report.lines().find_map(|line| line.strip_prefix("  starved: ")).unwrap_or_default();
        assert!(plan.contains(" starve thread ") && plan.contains(&format!("`{name}` of n1 for ")), "{report}");
        assert!(report.contains(&format!("`{name}` starves for ")) && !report.contains("no fault"), "{report}");
    }
}

#[test]
fn starvation_is_bounded_and_ends_at_the_heal() {
    let main = || {
        let began = Instant::now();
        spawn("idle", thread::park);
        let mut starved = Duration::ZERO;
        loop {
            let asleep = Instant::now();
            thread::sleep(Duration::from_millis(50));
            let late = asleep.elapsed().saturating_sub(Duration::from_millis(51));
            starved += late;
            assert!(
                late <= Duration::from_millis(2_150) && starved <= began.elapsed() / 4 + Duration::from_millis(2_150)
            );
            assert!(late.is_zero() || began.elapsed() < Duration::from_millis(20_060), "{late:?} after the heal");
        }
    };
    let time = Duration::from_secs(20);
    let program = once("bounded", main).thread_schedule(ThreadSchedule::Starvation).liveness("ends", time, Never);
    let scenario = program.scenario(|builder| builder.safety(time..=time)).build();
    let mut starvations = 0;
    for seed in 0..20 {
        let mut case = scenario.spec().expand(Hex(seed), &Expansion::default());
        case.plan.items.clear();
        let outcome = scenario.run(&case, &mut RunOptions::default()).unwrap();
        assert_eq!(outcome.violation().unwrap().signature, "bounded::ends", "{outcome:?}");
        starvations += outcome.reached.get(sim::SWITCHES).unwrap_or(&0);
    }
    assert!(starvations > 100, "{starvations}");
}

#[test]
fn a_thread_that_polls_or_yields_starves_no_other_one() {
    static IS_DONE: AtomicBool = AtomicBool::new(false);
    let main = || {
        let waiters = [call, thread::yield_now].map(|wait| {
            spawn("waiter", move || {
                while !IS_DONE.load(SeqCst) {
                    wait()
                }
            })
        });
        spawn("worker", || IS_DONE.store(true, SeqCst));
        let began = Instant::now();
        waiters.into_iter().for_each(|waiter| waiter.join().unwrap());
        assert!(began.elapsed() < Duration::from_millis(20));
    };
    assert_eq!(failures(once("polls", main), 60, &[FaultKind::Pause]), 0);
}

fn locks_crosswise() -> [JoinHandle<()>; 2] {
    static LOCKS: [Mutex<()>; 2] = [Mutex::new(()), Mutex::new(())];
    static BOTH: Barrier = Barrier::new(2);
    [("left", 0), ("right", 1)]
        .map(|(name, first)| spawn(name, move || drop((LOCKS[first].lock(), BOTH.wait(), LOCKS[1 - first].lock()))))
}

#[test]
fn a_deadlock_names_each_thread_and_what_it_waits_for() {
    let scenario =
        once("crosswise", || locks_crosswise().into_iter().for_each(|thread| thread.join().unwrap())).build();
    let Some((report, _)) = report::of_check(&scenario) else { return };
    let expected =
        "n1 has a deadlock: thread 1 `main` waits for the end of thread 2; thread 2 `left` waits for the mutex at 0x";
    assert!(report.contains(DEADLOCK) && report.contains(expected), "{report}");
    assert!(
        report.contains("sim: the threads at the end\n  n1  thread 1 `main` waits for the end of thread 2"),
        "{report}"
    );
    assert!(report.contains("\n  n1  thread 3 `right` waits for the mutex at 0x"), "{report}");
    let identity = run::case(&scenario, &run::calm_case(&scenario)).violation().identity().to_string();
    assert!(identity.contains("`left`") && identity.contains("`right`") && !identity.contains("main"), "{identity}");
}

#[test]
fn a_lost_wake_up_is_a_deadlock_unless_the_case_has_no_schedule() {
    let scenario =
        once("forgotten", || drop(Condvar::new().wait_while(Mutex::new(()).lock().unwrap(), |()| true))).build();
    let mut case = run::calm_case(&scenario);
    assert!(
        run::case(&scenario, &case).violation().message().contains("`main` waits for the condition variable or lock")
    );
    case.settings.thread_schedule = None;
    run::case(&scenario, &case).assert_passed();
}

#[test]
fn a_deadlock_at_the_end_of_a_thread_shows_the_others() {
    let main = || {
        static NEVER: (Mutex<()>, Condvar) = (Mutex::new(()), Condvar::new());
        spawn("producer", || thread::sleep(Duration::from_millis(5)));
        spawn("consumer", || drop(NEVER.1.wait_while(NEVER.0.lock().unwrap(), |()| true))).join().unwrap();
    };
    let lines = run::calmly(once("silent", main)).lines;
    assert!(
        lines.iter().any(|line| line.contains("thread 3 `consumer` waits for the condition variable")),
        "{lines:?}"
    );
}

#[test]
fn a_thread_that_yields_outlasts_the_starvation_of_another_one() {
    let main = || {
        static TURN: AtomicU32 = AtomicU32::new(0);
        let play = |own: u32| {
            for round in 0..20 {
                while TURN.load(SeqCst) != 2 * round + own {
                    thread::yield_now();
                }
                TURN.fetch_add(1, SeqCst);
            }
        };
        spawn("other", move || play(1));
        play(0);
    };
    let program = once("yields", main).thread_schedule(ThreadSchedule::Starvation);
    assert_eq!(failures(program.scenario(|builder| builder.safety(5 * SAFETY..=5 * SAFETY)), 60, &[]), 0);
}

#[test]
fn idle_workers_of_a_finished_program_are_no_deadlock() {
    let main = || {
        static WORK: (Mutex<()>, Condvar) = (Mutex::new(()), Condvar::new());
        // The counter of this condition variable then has the value of a contended mutex.
        (0..2).for_each(|_| WORK.1.notify_one());
        spawn("pool", || drop(WORK.1.wait_while(WORK.0.lock().unwrap(), |()| true)));
        let (_sender, receiver) = mpsc::channel::<()>();
        spawn("queue", move || _ = receiver.recv()).join().unwrap();
    };
    assert_eq!(failures(once("idle", main), 40, &[]), 0);
}

#[derive(Clone)]
struct Never;

impl Liveness<Vocabulary> for Never {
    fn observe(&mut self, _: &Observed<'_, Vocabulary>) {}

    fn met(&self) -> bool {
        false
    }

    fn missing(&self) -> String {
        "nothing happened".into()
    }
}

#[test]
fn missing_progress_shows_the_threads_of_a_partial_deadlock() {
    let main = || {
        drop(locks_crosswise());
        UdpSocket::bind("0.0.0.0:9").unwrap().recv(&mut [0]).unwrap();
    };
    let Some((report, _)) = report::of_check(&once("partial", main).liveness("serves", SAFETY, Never).build()) else {
        return;
    };
    for wait in ["thread 1 `main` waits for a socket (descriptor 3)", "thread 2 `left` waits for the mutex at 0x"] {
        assert!(report.contains(&format!("\n  n1  {wait}")), "{report}");
    }
}

#[test]
fn a_case_of_an_instrumented_build_says_what_it_needs() {
    let scenario = once("plain", || {}).build();
    let mut case = run::calm_case(&scenario);
    case.knobs.insert(INSTRUMENTED.into(), 1);
    let refusal = scenario.run(&case, &mut RunOptions::default()).unwrap_err().to_string();
    assert!(refusal.contains("cargo squall --instrument"), "{refusal}");
}
