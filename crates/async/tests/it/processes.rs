//! The processes of nodes: statics, threads and blocking calls.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Condvar, Mutex, OnceLock, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use campaign::HealthCheck;
use sim::AllReturn;
use squall_async::{blocking_program, program, reached};

use crate::run;

/// A library does this once in a process, for example for a logger or a registry of metrics.
static REGISTERED: OnceLock<String> = OnceLock::new();
static BOOTS: AtomicU32 = AtomicU32::new(0);

#[test]
fn each_boot_has_its_own_statics() {
    program("statics", async |place| {
        assert_eq!(BOOTS.fetch_add(1, Ordering::Relaxed), 0, "another boot has used this process");
        REGISTERED.set(place.host().name.clone()).expect("the static is empty at first");
        if place.boot() > 1 {
            reached("restarted");
        }
        std::future::pending::<()>().await;
    })
    .survival(AllReturn)
    .scenario(|builder| builder.goals(&["restarted"]).allow(HealthCheck::NothingHappened))
    .scenario(crate::run::briefly)
    .check();
}

#[test]
fn threads_wait_for_each_other_in_virtual_time() {
    run::to_end("threads", || {
        let start = Instant::now();
        let (numbers, received) = mpsc::channel();
        let sender = thread::spawn(move || {
            for number in 0..3 {
                thread::sleep(Duration::from_millis(5));
                numbers.send(number).unwrap();
            }
        });
        for number in 0..3 {
            assert_eq!(received.recv(), Ok(number));
            run::assert_on_time(start.elapsed(), 5 * u64::from(number + 1), number + 1);
        }
        sender.join().unwrap();
        let shared = Arc::new((Mutex::new(0), Condvar::new()));
        let workers: Vec<_> = (1..=3u64)
            .map(|index| {
                let shared = Arc::clone(&shared);
                thread::spawn(move || {
                    let mut count = shared.0.lock().unwrap();
                    // The lock is held while this thread sleeps, so the others wait for it.
                    thread::sleep(Duration::from_millis(index));
                    *count += 1;
                    shared.1.notify_all();
                })
            })
            .collect();
        let waited = shared.1.wait_while(shared.0.lock().unwrap(), |count| *count < 3).unwrap();
        run::assert_on_time(start.elapsed(), 21, 6);
        drop(waited);
        workers.into_iter().for_each(|worker| worker.join().unwrap());
        let (_sender, never) = mpsc::channel::<()>();
        assert_eq!(never.recv_timeout(Duration::from_millis(9)), Err(mpsc::RecvTimeoutError::Timeout));
        run::assert_on_time(start.elapsed(), 30, 7);
    });
}

/// The allocator of libc reads a file when a thread returns much memory. The simulated call must not need the allocator's lock.
#[test]
fn threads_that_return_much_memory_go_on() {
    let run = run::calmly(
        blocking_program("returned_memory", |_| {
            let workers: Vec<_> = (0..8)
                .map(|_| thread::spawn(|| (0..50).map(|_| drop((vec![1u8; 100_000], vec![1u8; 90_000]))).count()))
                .collect();
            println!("{}", workers.into_iter().map(|worker| worker.join().unwrap()).sum::<usize>());
            loop {
                thread::park();
            }
        })
        .nodes(1..=1),
    );
    run.assert_passed();
    assert_eq!(run.lines, ["n1 400"]);
}

/// libc keeps the stacks of the first ones for new threads, and returns the others to the kernel.
#[test]
fn detached_threads_end() {
    let run = run::calmly(
        blocking_program("detached", |_| {
            let (ended, received) = mpsc::channel();
            for number in 0..60 {
                let ended = ended.clone();
                thread::spawn(move || {
                    thread::sleep(Duration::from_millis(5));
                    ended.send(number).unwrap();
                });
            }
            println!("{}", received.iter().take(60).sum::<i32>());
            thread::sleep(Duration::from_millis(5));
            println!("the program goes on");
            loop {
                thread::park();
            }
        })
        .nodes(1..=1),
    );
    run.assert_passed();
    assert_eq!(run.lines, ["n1 1770", "n1 the program goes on"]);
}

#[test]
fn blocking_tasks_run_beside_the_runtime() {
    let run = run::calmly(
        program("blocking_tasks", async |_| {
            let start = Instant::now();
            let slow = |millis| tokio::task::spawn_blocking(move || thread::sleep(Duration::from_millis(millis)));
            let (first, second, third) = (slow(30), slow(10), slow(20));
            let (first, second, third) = tokio::join!(first, second, third);
            first.and(second).and(third).unwrap();
            run::assert_on_time(start.elapsed(), 30, 1);
            println!("ends");
            std::future::pending::<()>().await;
        })
        .nodes(1..=1),
    );
    run.assert_passed();
    assert_eq!(run.lines, ["n1 ends"]);
}

/// The copy of a test gets the shared memory as descriptor 100. The test runs again alone, so that no other takes that number first.
#[test]
fn program_starts_whatever_descriptors_its_test_has_open() {
    use std::os::fd::AsRawFd;
    if std::env::var_os("ALONE").is_none() {
        let mut test = std::process::Command::new(std::env::current_exe().unwrap());
        let output = test.args([std::thread::current().name().unwrap(), "--exact"]).env("ALONE", "1").output().unwrap();
        return assert!(output.status.success(), "{output:?}");
    }
    let files = std::iter::repeat_with(|| std::fs::File::open("/dev/null").unwrap());
    let _open: Vec<_> = files.take_while(|file| file.as_raw_fd() < 100).collect();
    run::calmly(program("many_descriptors", |_| std::future::pending::<()>()).nodes(1..=1)).assert_passed();
}
