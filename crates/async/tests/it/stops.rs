//! The end of a process on a machine that keeps running, and the difference to a crash.

use std::fs;
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::process::{self, ExitCode, Termination};
use std::time::{Duration, SystemTime};

use nix::sys::signal::{SigSet, Signal};
use rustix::time::{ClockId, clock_gettime};
use sim::{AllReturn, Cue, Fault, FaultKind, Faults, Item, Point, SIGTERM_PPM, Target, Time, Trigger, When};
use squall_async::{ProgramContext, blocking_program, fact};
use tokio::signal::unix::{SignalKind, signal};

use crate::pair::{Kind, Pair, Received, SERVER, accept, drain, hold, pair, show, sleep, socket};
use crate::run;

/// Waits for the end of a connection, and then opens another.
fn watch(server: SocketAddr) -> io::Result<()> {
    let stream = TcpStream::connect(server)?;
    stream.set_read_timeout(Some(Duration::from_secs(10)))?;
    show("old", || drain(stream));
    sleep(10);
    show("new", || TcpStream::connect_timeout(&server, Duration::from_secs(3)).map(drop));
    Ok(())
}

#[test]
fn sockets_close_with_their_process_but_not_with_their_machine() {
    let pair = pair("stopped", hold, watch);
    let stopped = pair.clone().strike(Fault::Stop, 1_500, None);
    stopped.prints(&["n2 old: Ok(0) after 1 s", "n2 new: Err(ConnectionRefused) after 0 s"]);
    let crashed = pair.strike(Fault::Crash, 1_500, None);
    crashed.prints(&["n2 old: Err(WouldBlock) after 10 s", "n2 new: Err(TimedOut) after 3 s"]);
}

#[test]
fn lost_fin_is_repeated_after_a_restart() {
    let pair = pair("lost_fin", hold, watch).lose(SERVER, Kind::Finish).strike(Fault::Stop, 1_000, Some(1));
    pair.prints(&["n2 old: Ok(0) after 1 s", "n2 new: Ok(()) after 0 s"]);
}

#[test]
fn old_connections_keep_the_port_for_a_minute_after_a_stop() {
    // The listeners of `std` set `SO_REUSEADDR`.
    let server = |place: ProgramContext| {
        let listener = socket()?;
        let bind = || listener.bind(&SocketAddr::from(([0; 4], 80)).into());
        if place.boot() > 1 {
            show("bind", bind);
            return Ok(());
        }
        bind().and_then(|()| listener.listen(8))?;
        drain(TcpListener::from(listener).accept()?.0).map(drop)
    };
    let pair = pair("port_in_use", server, |server| drain(TcpStream::connect(server)?).map(drop));
    pair.clone().strike(Fault::Stop, 1_000, Some(59_000)).prints(&["n1 bind: Err(AddrInUse) after 0 s"]);
    pair.clone().strike(Fault::Stop, 1_000, Some(61_000)).prints(&["n1 bind: Ok(()) after 0 s"]);
    pair.strike(Fault::Crash, 1_000, Some(1)).prints(&["n1 bind: Ok(()) after 0 s"]);
}

#[test]
fn answer_never_outlives_the_write_before_it() {
    let server = |place: ProgramContext| {
        if place.boot() > 1 {
            println!("stored: {}", fs::read("/value").is_ok_and(|value| value == b"7"));
            return Ok(());
        }
        let mut stream = accept()?;
        stream.read_exact(&mut [0])?;
        fact(&Received);
        fs::write("/value", "7")?;
        stream.write_all(b"!").and_then(|()| drain(stream)).map(drop)
    };
    let client = |server| {
        let mut stream = TcpStream::connect(server)?;
        stream.write_all(b"?")?;
        println!("answered: {}", stream.read_exact(&mut [0]).is_ok());
        Ok(())
    };
    let pair = pair("cut_short", server, client);
    let results = (0..6).map(|effects| {
        let point = Point::Effects(effects);
        let when = When::on(Trigger { cue: Cue::labelled("received"), node: None, nth: 1, point }, Time::ZERO);
        pair.clone().with(when, Target::Subject, Fault::Stop, Some(5_000)).run().lines.join(", ")
    });
    let mut results: Vec<String> = results.collect();
    results.dedup();
    let expected = [
        "n2 answered: false, n1 stored: false",
        "n2 answered: false, n1 stored: true",
        "n2 answered: true, n1 stored: true",
    ];
    assert_eq!(results, expected);
}

/// Stops the server with `SIGTERM` after 1.5 s.
fn terminated(name: &str, server: fn(ProgramContext) -> io::Result<()>) -> Pair {
    pair(name, server, watch).knob(SIGTERM_PPM, 1_000_000).strike(Fault::Stop, 1_500, None)
}

#[test]
fn handler_of_sigterm_lets_a_program_finish() {
    let server = |_| {
        tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
            let mut terminate = signal(SignalKind::terminate())?;
            let mut stream = accept()?;
            terminate.recv().await;
            sleep(1_000);
            stream.write_all(b"goodbye")?;
            process::exit(0)
        })
    };
    terminated("graceful", server).prints(&["n2 old: Ok(7) after 2 s", "n2 new: Err(ConnectionRefused) after 0 s"]);
}

#[test]
fn sigterm_ends_a_program_without_a_handler() {
    terminated("no_handler", hold).prints(&["n2 old: Ok(0) after 1 s", "n2 new: Err(ConnectionRefused) after 0 s"]);
}

#[test]
fn program_that_ignores_sigterm_is_killed() {
    let server =
        |place| SigSet::from(Signal::SIGTERM).thread_block().map_err(io::Error::from).and_then(|()| hold(place));
    terminated("stubborn", server).prints(&["n2 old: Ok(0) after 3 s", "n2 new: Err(ConnectionRefused) after 0 s"]);
}

/// Runs a node that ends with `end` after `SIGTERM`. Returns the explanation of the violation, if there is one.
fn shutdown<T: Termination + 'static>(name: &str, has_bad_disk: bool, end: fn() -> T) -> Option<String> {
    let program = blocking_program(name, move |_| {
        let signals = SigSet::from(Signal::SIGTERM);
        signals.thread_block().and_then(|()| signals.wait()).unwrap();
        end()
    });
    let faults = Faults::swarm().with(FaultKind::IoError);
    let scenario = program.nodes(1..=1).survival(AllReturn).scenario(|builder| builder.faults(faults)).build();
    let mut case = run::calm_case(&scenario);
    case.knobs.insert(SIGTERM_PPM.into(), 1_000_000);
    case.plan.heal.at_ns = Time::from_nanos(5_000_000_000);
    let faults = has_bad_disk.then_some(Fault::IoError).into_iter().chain([Fault::Stop]);
    let item = |(fault, id): (Fault, u32)| {
        let when = When::at(Time::from_nanos(u64::from(id) * 1_000_000));
        Item::new(when, fault, Target::Node(SERVER)).lasting_ns(1_000_000_000).with_id(id)
    };
    case.plan.items = faults.zip(1..).map(item).collect();
    let outcome = run::case(&scenario, &case).outcome;
    assert_eq!((outcome.reached.get(SIGTERM_PPM), outcome.reached.get("sim.killed")), (Some(&1), None));
    outcome.violation().map(|violation| violation.message())
}

#[test]
fn clean_end_after_sigterm_passes() {
    assert_eq!(shutdown("returns", false, || ()), None);
    assert_eq!(shutdown("returns_ok", false, || io::Result::Ok(())), None);
    assert_eq!(shutdown("returns_143", false, || ExitCode::from(143)), None);
    // The copy for this scenario has run the others, and has their handler for the exit.
    assert_eq!(shutdown::<()>("exits_143", false, || process::exit(143)), None);
}

#[test]
fn error_after_sigterm_fails_unless_the_disk_has() {
    let failure = |reason| Some(format!("n1 stopped unexpectedly: {reason}"));
    assert_eq!(shutdown::<()>("exits_1", false, || process::exit(1)), failure("called exit(1)"));
    assert_eq!(shutdown("returns_error", false, || Err::<(), _>(7)), failure("main returned an error: 7"));
    assert_eq!(
        shutdown("fails_to_sync", true, || Err::<(), _>(
            fs::File::create("/log").and_then(|log| log.sync_all()).unwrap_err()
        )),
        None
    );
}

#[test]
fn clocks_do_not_run_backwards_across_an_instant_restart() {
    let server = |place: ProgramContext| {
        let is_first = place.boot() == 1;
        // The fault strikes while this process is busy, and so ahead of the engine.
        if is_first {
            std::thread::sleep(Duration::from_micros(9_900));
        }
        for _ in 0..if is_first { u64::MAX } else { 1 } {
            let wall = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_nanos();
            println!("{} {wall} {}", place.boot(), clock_gettime(ClockId::Monotonic).tv_nsec);
        }
        Ok(())
    };
    let pair = pair("instant_restart", server, |_| Ok(()));
    for fault in [Fault::Stop, Fault::Crash] {
        let mut pair = pair.clone().strike(fault, 10, None);
        pair.case.plan.items[0].lasts_ns = Some(1);
        let lines = pair.run().lines;
        let numbers =
            |line: &String| line.split(' ').skip(1).map(|number| number.parse().unwrap()).collect::<Vec<u64>>();
        let [old, new] = lines.last_chunk().unwrap().each_ref().map(numbers);
        assert!(old[0] == 1 && new[0] == 2 && old[2] > 10_500_000, "{old:?} {new:?}");
        assert!(new[1] >= old[1] && (new[2] >= old[2] || fault == Fault::Crash), "{fault:?}: {old:?} {new:?}");
    }
}
