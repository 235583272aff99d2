//! The end of a process on a machine that keeps running, and the difference to a crash.

use std::fs;
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::time::Duration;

use nix::sys::signal::{SigSet, Signal};
use sim::{Fault, Point, SIGTERM_PPM, Target, Time, When};
use squall_async::{Place, fact};
use tokio::signal::unix::{SignalKind, signal};

use crate::pair::{Kind, Pair, Received, SERVER, accept, drain, hold, pair, show, sleep, socket};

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
    let server = |place: Place| {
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
    let server = |place: Place| {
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
        let when = When::On { fact: "received".into(), node: None, from_ns: Time::ZERO, nth: 1, point };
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
fn terminated(name: &str, server: fn(Place) -> io::Result<()>) -> Pair {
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
            std::process::exit(0)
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
