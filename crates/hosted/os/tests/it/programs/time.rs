//! Clocks and deadlines.

use std::ffi::c_int;
use std::fs::File;
use std::io::{Read, Write};
use std::os::unix::net::UnixStream;
use std::sync::atomic::AtomicU32;
use std::time::{Duration, Instant};
use std::{mem, ptr, thread};

use libc::{CLOCK_MONOTONIC, CLOCK_REALTIME, FUTEX_CLOCK_REALTIME, FUTEX_WAIT, FUTEX_WAIT_BITSET};
use squall_async::{Fault, NodeId};

use super::run::{FAULT_AT, Run, checked, now, timespec};

const SECOND: Duration = Duration::from_secs(1);

/// The largest value of `sim.os.timer_slack_ns`, and the time of the calls around a wait.
const LATE_MAX: Duration = Duration::from_micros(200 + 20);

#[track_caller]
fn assert_on_time(start: Instant, asked: Duration) {
    let elapsed = start.elapsed();
    assert!((asked..=asked + LATE_MAX).contains(&elapsed), "expected {asked:?}; received {elapsed:?}");
}

/// Waits for a futex that nobody wakes.
fn futex(operation: c_int, time: Duration) -> Result<usize, c_int> {
    checked(unsafe { libc::syscall(libc::SYS_futex, &AtomicU32::new(0), operation, 0, &timespec(time), 0usize, -1) })
}

#[test]
fn long_timeouts_do_not_end() {
    let main = || {
        let waits = [10, 30, 1_000].map(|years| SECOND * 86_400 * 365 * years).map(|time| {
            [
                thread::spawn(move || futex(FUTEX_WAIT, time)),
                thread::spawn(move || futex(FUTEX_WAIT_BITSET, now(CLOCK_MONOTONIC) + time)),
                thread::spawn(move || futex(FUTEX_WAIT_BITSET | FUTEX_CLOCK_REALTIME, now(CLOCK_REALTIME) + time)),
            ]
        });
        let (mut socket, mut peer) = UnixStream::pair().unwrap();
        socket.set_read_timeout(Some(Duration::MAX)).unwrap();
        let (reader, sleeper) =
            (thread::spawn(move || socket.read(&mut [0])), thread::spawn(|| thread::sleep(Duration::MAX)));
        thread::sleep(30 * SECOND);
        assert!(!waits.iter().flatten().any(|wait| wait.is_finished()) && !sleeper.is_finished());
        peer.write_all(b"a").unwrap();
        assert_eq!(reader.join().unwrap().unwrap(), 1);
    };
    let mut run = Run::new("long_timeouts", main);
    run.with_knob("sim.os.spurious_wake_ppm", 0).to_end();
    run.with_fault(Fault::ClockRate { error_ppm: -100_000 }, Some(SECOND)).to_end();
}

/// A node looks at a deadline on the wall clock once a second, so the jump leaves it more than that.
#[test]
fn only_deadlines_on_the_wall_clock_follow_its_jump() {
    let main = || {
        let wait = |operation, clock: Option<libc::clockid_t>| {
            thread::spawn(move || {
                let start = Instant::now();
                assert_eq!(futex(operation, clock.map_or(Duration::ZERO, now) + 10 * SECOND), Err(libc::ETIMEDOUT));
                start.elapsed().as_millis()
            })
        };
        let on_wall = wait(FUTEX_WAIT_BITSET | FUTEX_CLOCK_REALTIME, Some(CLOCK_REALTIME));
        let waits = [on_wall, wait(FUTEX_WAIT_BITSET, Some(CLOCK_MONOTONIC)), wait(FUTEX_WAIT, None)];
        println!("{:?}", waits.map(|wait| wait.join().unwrap()));
    };
    let mut run = Run::new("wall_jump", main);
    run.with_knob("sim.os.spurious_wake_ppm", 0);
    for (by_ns, expected) in [(6_000_000_000, "[4000, 10000, 10000]"), (-6_000_000_000, "[16000, 10000, 10000]")] {
        assert_eq!(run.with_fault(Fault::WallJump { by_ns }, None).to_end(), [expected]);
    }
}

#[test]
fn poll_for_a_millisecond_takes_that_long() {
    let main = || {
        for _ in 0..100 {
            let start = Instant::now();
            assert_eq!(unsafe { libc::poll(ptr::null_mut(), 0, 1) }, 0);
            assert_on_time(start, Duration::from_millis(1));
        }
    };
    Run::new("short_poll", main).with_knob("sim.os.timer_slack_ns", 200_000).to_end();
}

#[test]
fn thread_yields_until_another_one_has_synced() {
    let main = || {
        thread::sleep(FAULT_AT + Duration::from_millis(1));
        let (start, syncer) = (Instant::now(), thread::spawn(|| File::create("/file").unwrap().sync_all().unwrap()));
        while !syncer.is_finished() {
            thread::yield_now();
        }
        println!("{}", start.elapsed().as_secs());
    };
    let mut run = Run::new("yield_until_synced", main);
    assert_eq!(run.to_end(), ["0"]);
    assert_eq!(run.with_fault(Fault::DiskStall, Some(Duration::from_millis(5_500))).to_end(), ["5"]);
}

#[test]
fn thread_reads_the_clock_until_another_one_has_slept() {
    let main = || {
        let (start, sleeper) = (Instant::now(), thread::spawn(|| thread::sleep(Duration::from_millis(3))));
        while !sleeper.is_finished() {
            assert!(start.elapsed() < Duration::from_millis(4));
        }
    };
    Run::new("spin_on_clock", main).to_end();
}

#[test]
fn pause_can_interrupt_epoll_wait() {
    let main = || {
        let (epoll, start) = (unsafe { libc::epoll_create1(0) }, Instant::now());
        let sleeper = thread::spawn(|| unsafe { libc::sleep(5) });
        let result = checked(unsafe { libc::epoll_wait(epoll, &mut mem::zeroed(), 1, 5_000) });
        println!("{result:?} after {} s", start.elapsed().as_secs());
        assert_eq!(sleeper.join().unwrap(), 0);
    };
    let mut run = Run::new("continued", main);
    run.with_fault(Fault::Pause, Some(Duration::from_millis(1_500)));
    assert_eq!(run.with_knob("sim.os.sigcont_ppm", 0).to_end(), ["Ok(0) after 5 s"]);
    assert_eq!(run.with_knob("sim.os.sigcont_ppm", 1_000_000).to_end(), [format!("Err({}) after 2 s", libc::EINTR)]);
}

/// Programs seed their generators from the time.
#[test]
fn two_nodes_read_different_times() {
    let mut run = Run::new("two_times", || println!("{:?}", now(CLOCK_REALTIME)));
    run.case.nodes.push(NodeId::node(2));
    let times = run.to_end();
    assert_ne!(times[0], times[1]);
}

/// rustix and the runtime of Go call these functions themselves.
#[test]
fn functions_of_the_vdso_are_simulated() {
    let main = || unsafe {
        let vdso = libc::dlopen(c"linux-vdso.so.1".as_ptr(), libc::RTLD_LAZY | libc::RTLD_NOLOAD);
        let [time, getcpu] = [c"__vdso_time", c"__vdso_getcpu"].map(|name| {
            mem::transmute::<*mut libc::c_void, extern "C" fn(*mut u64, usize) -> u64>(libc::dlsym(vdso, name.as_ptr()))
        });
        let (before, mut processor) = (now(CLOCK_REALTIME).as_secs(), 7);
        assert!((before..=before + 1).contains(&time(ptr::null_mut(), 0)));
        assert_eq!((getcpu(&mut processor, 0), processor), (0, 0));
    };
    Run::new("vdso", main).to_end();
}
