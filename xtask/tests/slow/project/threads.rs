// The test of a made-up project: programs whose threads meet between two system calls.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::thread;
use std::time::Duration;

use squall_async::{AllReturn, HealthCheck, blocking_program};

static ATOMIC: AtomicU64 = AtomicU64::new(0);
static LOCKED: Mutex<u64> = Mutex::new(0);

fn draws_ids(next_id: fn() -> u64) {
    let draw = move |_| {
        std::hint::black_box(std::process::id());
        next_id()
    };
    let threads: Vec<_> = (0..3).map(|_| thread::spawn(move || (0..100).map(draw).collect::<Vec<_>>())).collect();
    let ids: BTreeSet<u64> = threads.into_iter().flat_map(|thread| thread.join().unwrap()).collect();
    assert_eq!(ids.len(), 300, "an id was drawn twice");
}

fn two_atomics() -> u64 {
    ATOMIC.fetch_add(1, SeqCst);
    ATOMIC.load(SeqCst) // the gap of two_atomics
}

fn two_locks() -> u64 {
    *LOCKED.lock().unwrap() += 1;
    *LOCKED.lock().unwrap() // the gap of two_locks
}

fn one_lock() -> u64 {
    let mut id = LOCKED.lock().unwrap();
    *id += 1;
    *id
}

fn counts(add: fn(&parking_lot::Mutex<u64>)) {
    let count = parking_lot::Mutex::new(0);
    thread::scope(|scope| (0..4).for_each(|_| _ = scope.spawn(|| (0..1000).for_each(|_| add(&count)))));
    assert_eq!(*count.lock(), 4000);
}

fn lost_update(count: &parking_lot::Mutex<u64>) {
    let seen = *count.lock();
    *count.lock() = seen + 1; // the gap of lost_update
}

fn transfer(from: &Mutex<u64>, to: &Mutex<u64>) {
    let _from = from.lock().unwrap();
    let _to = to.lock().unwrap(); // the second lock
}

fn transfers() {
    static ACCOUNTS: [Mutex<u64>; 2] = [Mutex::new(0), Mutex::new(0)];
    let start = |(name, from): (&str, usize)| {
        thread::Builder::new().name(name.into()).spawn(move || transfer(&ACCOUNTS[from], &ACCOUNTS[1 - from])).unwrap()
    };
    [("there", 0), ("back", 1)].map(start).into_iter().for_each(|thread| thread.join().unwrap());
}

fn spins(until: Duration) {
    static IS_DONE: AtomicBool = AtomicBool::new(false);
    thread::spawn(move || {
        thread::sleep(until);
        IS_DONE.store(true, SeqCst);
    });
    while !IS_DONE.load(SeqCst) {}
}

fn recovers() {
    if std::fs::exists("/started").unwrap() {
        println!("recovers"); // only after a crash or a stop
    }
    std::fs::write("/started", "").unwrap();
    if std::fs::exists("/nowhere").unwrap() {
        never_called(); // no seed
    }
}

fn never_called() {
    println!("found it");
}

fn check(name: &str, main: fn()) {
    let main = move |_| {
        main();
        std::iter::repeat_with(thread::park).for_each(drop);
    };
    let program = blocking_program(name, main).nodes(1..=1).survival(AllReturn);
    program.scenario(|builder| builder.allow(HealthCheck::NothingHappened)).check();
}

#[test]
fn races() {
    check("two_atomics", || draws_ids(two_atomics));
    check("two_locks", || draws_ids(two_locks));
    check("lost_update", || counts(lost_update));
}

#[test]
#[ignore = "only an instrumented build tests something"]
fn others() {
    check("right/one_atomic", || draws_ids(|| ATOMIC.fetch_add(1, SeqCst)));
    check("right/one_lock", || draws_ids(one_lock));
    check("right/update", || counts(|count| *count.lock() += 1));
    check("transfers", transfers);
    check("spins", || spins(Duration::from_millis(3)));
    check("endless", || spins(Duration::MAX));
    check("recovers", recovers);
}
