//! The pause of a process, and the difference to that of its machine.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::thread;
use std::time::Duration;

use nix::sys::signal::{SigSet, Signal};
use sim::{Cue, Fault, Hex, Point, SIGCONT_PPM, SIGSTOP_PPM, SIGTERM_PPM, Target, Time, Trigger, When};
use socket2::{SockRef, TcpKeepalive};
use squall_async::{ProgramContext, fact};

use crate::losses::story;
use crate::pair::{Kind, Pair, Received, SERVER, accept, drain, hold, pair, show, sleep};

const ALWAYS: u64 = 1_000_000;
const SECOND: Duration = Duration::from_secs(1);

/// Pauses the process of the server for a minute.
fn paused(pair: Pair, at_ms: u64) -> Pair {
    pair.knob(SIGSTOP_PPM, ALWAYS).strike(Fault::Pause, at_ms, Some(60_100))
}

fn await_end(server: SocketAddr) -> io::Result<()> {
    let stream = TcpStream::connect(server)?;
    let keepalive = TcpKeepalive::new().with_time(SECOND).with_interval(SECOND).with_retries(2);
    SockRef::from(&stream).set_tcp_keepalive(&keepalive)?;
    show("end", || drain(stream));
    Ok(())
}

fn close_soon(_: ProgramContext) -> io::Result<()> {
    accept().map(|_stream| sleep(1_000))
}

#[test]
fn kernel_accepts_and_buffers_up_to_the_window() {
    let server = |_| {
        show("read", || drain(accept()?));
        Ok(())
    };
    let client = |server| {
        let mut stream = TcpStream::connect_timeout(&server, SECOND)?;
        SockRef::from(&stream).set_tcp_user_timeout(Some(SECOND))?;
        show("little", || stream.write_all(&[0; 1_000]));
        sleep(10_000);
        SockRef::from(&stream).set_tcp_user_timeout(None)?;
        show("much", || stream.write_all(&vec![0; 8_000_000]));
        Ok(())
    };
    let expected = ["n2 little: Ok(()) after 0 s", "n2 much: Ok(()) after 50 s", "n1 read: Ok(8001000) after 60 s"];
    paused(pair("paused_buffers", server, client), 50).prints(&expected);
}

#[test]
fn keepalives_are_answered_unless_the_machine_is_paused() {
    let pair = paused(pair("paused_keepalive", close_soon, await_end), 500);
    pair.prints(&["n2 end: Ok(0) after 60 s"]);
    pair.knob(SIGSTOP_PPM, 0).prints(&["n2 end: Err(TimedOut) after 3 s"]);
}

#[test]
fn kernel_retransmits() {
    let pair = pair("paused_repeats", close_soon, await_end).lose(SERVER, Kind::Finish);
    paused(pair, 1_150).prints(&["n2 end: Ok(0) after 1 s"]);
}

#[test]
fn stop_closes_the_sockets_and_crash_silences_them() {
    let pair = paused(pair("paused_ends", hold, await_end), 500);
    pair.clone().strike(Fault::Stop, 10_500, Some(1)).prints(&["n2 end: Ok(0) after 10 s"]);
    pair.strike(Fault::Crash, 10_500, None).prints(&["n2 end: Err(TimedOut) after 13 s"]);
}

#[test]
fn grace_period_ends_during_the_pause() {
    let server = |place| {
        SigSet::from(Signal::SIGTERM).thread_block()?;
        hold(place)
    };
    let pair = pair("paused_shutdown", server, await_end).knob(SIGTERM_PPM, ALWAYS).strike(Fault::Stop, 400, None);
    paused(pair, 500).prints(&["n2 end: Ok(0) after 2 s"]);
}

#[test]
fn sync_returns_after_the_pause() {
    let server = |_| {
        show("sync", || File::create("/log")?.sync_all());
        Ok(())
    };
    let pair = pair("paused_sync", server, |_| Ok(())).knob("sim.sync_ns", 1_000_000_000);
    paused(pair, 50).prints(&["n1 sync: Ok(()) after 60 s"]);
}

/// Writes a file at the first boot, and looks for it at the next.
fn store(place: ProgramContext) -> io::Result<()> {
    if place.boot() > 1 {
        println!("stored: {}", fs::read("/value").is_ok_and(|value| value == b"7"));
        return Ok(());
    }
    let mut stream = accept()?;
    fact(&Received);
    fs::write("/value", "7")?;
    stream.write_all(b"!").and_then(|()| drain(stream)).map(drop)
}

fn ask(server: SocketAddr) -> io::Result<()> {
    println!("answered: {}", TcpStream::connect(server)?.read_exact(&mut [0]).is_ok());
    Ok(())
}

#[test]
fn writeback_goes_on() {
    let pair = paused(pair("paused_writeback", store, ask), 500).knob("sim.unsynced_kept_ppm", 0);
    pair.strike(Fault::Crash, 50_000, Some(1)).prints(&["n2 answered: true", "n1 stored: true"]);
}

#[test]
fn held_answer_is_never_retransmitted() {
    let pair = pair("paused_between", store, ask).knob(SIGSTOP_PPM, ALWAYS).strike(Fault::Stop, 10_000, Some(5_000));
    let results = (0..8).map(|effects| {
        let point = Point::Effects(effects);
        let when = When::on(Trigger { cue: Cue::labelled("received"), node: None, nth: 1, point }, Time::ZERO);
        pair.clone().with(when, Target::Subject, Fault::Pause, None).run().lines.join(", ")
    });
    let results: BTreeSet<String> = results.collect();
    assert!(results.contains("n2 answered: true, n1 stored: true"), "{results:?}");
    assert!(!results.contains("n2 answered: true, n1 stored: false"), "{results:?}");
}

/// The server has a timer and a listener, and both become ready during its pause.
fn assert_both_orders(name: &str, server: fn(ProgramContext) -> io::Result<()>) {
    let pair = pair(name, server, |server| TcpStream::connect(server).map(drop));
    let mut pair = paused(pair, 50).knob(SIGCONT_PPM, ALWAYS / 2);
    let orders = (0..16).map(|seed| {
        pair.case.seed = Hex(seed);
        pair.run().lines.join(", ")
    });
    assert_eq!(Vec::from_iter(orders.collect::<BTreeSet<_>>()), ["n1 socket, n1 timer", "n1 timer, n1 socket"]);
}

#[test]
fn seed_orders_the_threads_of_a_timer_and_a_socket() {
    assert_both_orders("paused_threads", |_| {
        thread::spawn(|| accept().map(|_| println!("socket")));
        sleep(1_000);
        println!("timer");
        Ok(())
    });
}

#[test]
fn seed_orders_the_tasks_of_a_timer_and_a_socket() {
    assert_both_orders("paused_tasks", |_| {
        tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
            let listener = tokio::net::TcpListener::bind("0.0.0.0:80").await?;
            tokio::spawn(async move { listener.accept().await.map(|_| println!("socket")) });
            tokio::spawn(async {
                tokio::time::sleep(SECOND).await;
                println!("timer");
            });
            std::future::pending().await
        })
    });
}

#[test]
fn story_names_the_kind_of_pause() {
    let server = |_| {
        sleep(1_000);
        Err(io::ErrorKind::TimedOut.into())
    };
    let pair = paused(pair("paused_story", server, |_| Ok(())), 50);
    for chance in [0, ALWAYS] {
        let story = story(&pair.scenario, &pair.clone().knob(SIGSTOP_PPM, chance).case);
        assert!(story.contains("resumes") && story.contains("gets SIGSTOP") == (chance > 0), "{story}");
    }
}
