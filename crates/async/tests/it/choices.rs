//! Each choice of the simulated Linux finds a program with the matching bug, and lets the corrected program pass.

use std::fs;
use std::io::{self, Read, Write};
use std::net::{TcpStream, UdpSocket};
use std::sync::{Condvar, Mutex, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use nix::sys::signal::{SigSet, Signal};
use sim::{AllReturn, End, FaultKind, Faults};
use squall_async::{HealthCheck, ProgramContext, blocking_program};

use crate::pair::{accept, drain, sleep};
use crate::report;
use crate::run::calmly;

/// Checks a program with and without its bug. The shrunk case needs one choice, and the report names it.
fn finds(
    knob: &str,
    words: &str,
    nodes: u16,
    fault: Option<FaultKind>,
    main: fn(ProgramContext, bool) -> io::Result<()>,
) {
    let [wrong, right] = [("wrong", true), ("right", false)].map(|(version, has_bug)| {
        let main = move |place| main(place, has_bug).map(|()| std::iter::repeat_with(thread::park).for_each(drop));
        let (faults, time) = (fault.into_iter().fold(Faults::none(), Faults::with), Duration::from_secs(1));
        blocking_program(&format!("{knob}_{version}"), main)
            .nodes(nodes..=nodes)
            .survival(AllReturn)
            .scenario(|builder| builder.faults(faults).safety(time..=time).allow(HealthCheck::NothingHappened))
            .build()
    });
    let Some((report, _)) = report::of_check(&wrong) else { return };
    let choices = report.lines().find_map(|line| line.strip_prefix("  choices: ")).unwrap_or_default();
    let names: Vec<&str> = choices.split(" · ").filter_map(|choice| Some(choice.rsplit_once(", ")?.0)).collect();
    assert_eq!(names, [words], "{report}");
    right.check();
}

#[test]
fn split_finds_one_read_for_a_whole_message() {
    finds("split_ppm", "TCP splits a write", 2, None, |place, has_bug| {
        let mut message = [0; 4_000];
        if place.host().name == "n2" {
            let mut stream = TcpStream::connect(place.nodes()[0].at(80))?;
            return (0..4).try_for_each(|_| stream.write_all(&message).map(|()| sleep(200)));
        }
        let mut stream = accept()?;
        (0..4).try_for_each(|_| match has_bug {
            true => stream.read(&mut message).map(|len| assert_eq!(len, 4_000)),
            false => stream.read_exact(&mut message),
        })
    });
}

#[test]
fn short_write_finds_an_ignored_count() {
    finds("short_write_ppm", "a socket accepts only a part of a write", 2, None, |place, has_bug| {
        if place.host().name == "n1" {
            return drain(accept()?).map(|len| assert_eq!(len, 16_000));
        }
        let (mut stream, bytes) = (TcpStream::connect(place.nodes()[0].at(80))?, [0; 4_000]);
        stream.set_nonblocking(true)?;
        (0..4).try_for_each(|_| if has_bug { stream.write(&bytes).map(drop) } else { stream.write_all(&bytes) })
    });
}

/// Returns the outcome of a program for which a choice always strikes.
fn always(knob: &'static str, main: fn(ProgramContext) -> io::Result<()>) -> End {
    let main = move |place| main(place).map(|()| std::iter::repeat_with(thread::park).for_each(drop));
    let program = blocking_program("always", main).nodes(2..=2);
    let program = program.scenario(|it| it.knob(knob, 1_000_000..=1_000_000));
    calmly(program).outcome.end
}

#[test]
fn small_write_to_an_empty_queue_is_never_short() {
    let main = |place: ProgramContext| {
        if place.host().name == "n1" {
            return drain(accept()?).map(drop);
        }
        let mut stream = TcpStream::connect(place.nodes()[0].at(80))?;
        stream.set_nonblocking(true)?;
        for (len, accepted) in [(2, 2), (300, 300), (2_816, 2_816), (2_817, 2_816)] {
            assert_eq!(stream.write(&vec![0; len])?, accepted);
            sleep(100);
        }
        Ok(())
    };
    assert_eq!(always("sim.os.short_write_ppm", main), End::Passed);
}

#[test]
fn folder_keeps_its_random_order() {
    let main = |_| {
        let list = || fs::read_dir("/folder")?.map(|entry| Ok(entry?.file_name())).collect::<io::Result<Vec<_>>>();
        fs::create_dir("/folder")?;
        ('a'..='l').try_for_each(|name| fs::write(format!("/folder/{name}"), ""))?;
        let mut first = list()?;
        assert!(!first.is_sorted());
        fs::remove_file("/folder/c")?;
        first.retain(|name| name != "c");
        list().map(|second| assert_eq!(first, second))
    };
    assert_eq!(always("sim.os.listing_ppm", main), End::Passed);
}

#[test]
fn spurious_wake_finds_a_wait_without_a_loop() {
    finds("spurious_wake_ppm", "a thread wakes without a reason", 1, None, |_, has_bug| {
        let (is_ready, changed) = (Mutex::new(false), Condvar::new());
        thread::scope(|scope| {
            let guard = is_ready.lock().unwrap();
            scope.spawn(|| {
                sleep(100);
                *is_ready.lock().unwrap() = true;
                changed.notify_one();
            });
            assert!(*if has_bug { changed.wait(guard) } else { changed.wait_while(guard, |it| !*it) }.unwrap());
        });
        Ok(())
    });
}

#[test]
fn wake_order_finds_a_queue_that_trusts_the_kernel() {
    finds("wake_order_ppm", "waiting threads wake in another order", 1, None, |_, has_bug| {
        let (turn, changed) = (&Mutex::new(0), &Condvar::new());
        thread::scope(|scope| {
            for own in 1..=2 {
                let must_wait = move |turn: &mut i32| if has_bug { *turn == 0 } else { *turn != own };
                scope.spawn(move || assert_eq!(*changed.wait_while(turn.lock().unwrap(), must_wait).unwrap(), own));
                sleep(100);
            }
            for next in 1..=2 {
                *turn.lock().unwrap() = next;
                if has_bug {
                    changed.notify_one()
                } else {
                    changed.notify_all()
                }
                sleep(100);
            }
        });
        Ok(())
    });
}

#[test]
fn timer_slack_finds_a_clock_that_counts_sleeps() {
    finds("timer_slack_ns", "a timeout ends late", 1, None, |_, has_bug| {
        let (start, tick) = (Instant::now(), Duration::from_millis(50));
        for ticks in 1..=10 {
            thread::sleep(if has_bug { tick } else { (ticks * tick).saturating_sub(start.elapsed()) });
        }
        assert!(start.elapsed() < 10 * tick + Duration::from_micros(500), "the lease has expired");
        Ok(())
    });
}

#[test]
fn sigterm_finds_a_wrong_order_of_shutdown() {
    finds("sigterm_ppm", "a stop begins with SIGTERM", 1, Some(FaultKind::Stop), |_, has_bug| {
        let terminate = SigSet::from(Signal::SIGTERM);
        terminate.thread_block()?;
        let (jobs, queue) = mpsc::channel::<()>();
        let worker = thread::spawn(move || if has_bug { queue.recv().unwrap() } else { queue.iter().for_each(drop) });
        terminate.wait()?;
        drop(jobs);
        worker.join().unwrap();
        Ok(())
    });
}

#[test]
fn sigcont_finds_a_read_that_is_not_repeated() {
    finds("sigcont_ppm", "a pause ends with SIGCONT", 1, Some(FaultKind::Pause), |_, has_bug| {
        let socket = UdpSocket::bind("0.0.0.0:80")?;
        socket.set_read_timeout(Some(Duration::from_secs(1)))?;
        loop {
            match socket.recv(&mut [0]) {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
                Err(error) if error.kind() == io::ErrorKind::Interrupted && !has_bug => {}
                result => drop(result?),
            }
        }
    });
}
