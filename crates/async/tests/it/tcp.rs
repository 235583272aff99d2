//! TCP between nodes: handshakes, timeouts and ends. The times and errors are those of Linux, without the slack of its timers.

use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::thread;
use std::time::{Duration, Instant};

use nix::{libc, setsockopt_impl, sockopt_impl};
use sim::{Fate, Fault};
use socket2::{SockRef, Socket, TcpKeepalive};
use squall_async::ProgramContext;

use crate::pair::{CLIENT, Kind, SERVER, accept, drain, hold, listen, pair, show, sleep, socket};

const SECOND: Duration = Duration::from_secs(1);

sockopt_impl!(SynCount, SetOnly, libc::IPPROTO_TCP, libc::TCP_SYNCNT, u32);

fn connect(server: SocketAddr) -> io::Result<()> {
    show("connect", || TcpStream::connect(server).map(drop));
    Ok(())
}

/// Accepts a connection whose window closes after a few kilobytes.
fn accept_narrow() -> io::Result<TcpStream> {
    let listener = listen()?;
    SockRef::from(&listener).set_recv_buffer_size(2_000)?;
    Ok(listener.accept()?.0)
}

#[test]
fn connect_goes_on_after_a_lost_accept_and_a_restart() {
    let greet = |_| listen()?.incoming().try_for_each(|stream| stream?.write_all(b"hello"));
    let pair = pair("lost_accept", greet, connect).lose(SERVER, Kind::Accept);
    pair.strike(Fault::Crash, 150, Some(100)).prints(&["n2 connect: Ok(()) after 1 s"]);
}

#[test]
fn connect_is_refused_if_the_listener_closes_during_the_handshake() {
    let pair = pair("closed_listener", hold, connect).lose(SERVER, Kind::Accept).strike(Fault::Stop, 150, None);
    pair.clone().lose(CLIENT, Kind::Nothing).prints(&["n2 connect: Err(ConnectionRefused) after 0 s"]);
    pair.lose(SERVER, Kind::Reset).prints(&["n2 connect: Err(ConnectionRefused) after 1 s"]);
}

#[test]
fn late_duplicates_open_no_second_connection() {
    let server = |_| listen()?.incoming().try_for_each(|stream| drain(stream?).map(|len| println!("{len} bytes")));
    let pair = pair("late_duplicates", server, |server| TcpStream::connect(server)?.write_all(b"once"));
    let twice = |seconds: u64| Fate::Duplicate { latency_ns: 1_000_000, gap_ns: seconds * 1_000_000_000 };
    let pair = pair.fate(CLIENT, Kind::Open, 0, twice(70)).fate(CLIENT, Kind::Finish, 0, twice(71));
    pair.prints(&["n1 4 bytes"]);
}

#[test]
fn connect_to_a_silent_host_times_out() {
    let client = |server: SocketAddr| {
        let attempt = |what: &str, to: SocketAddr, prepare: &dyn Fn(&Socket) -> io::Result<()>| {
            show(what, || socket().and_then(|socket| prepare(&socket).and_then(|()| socket.connect(&to.into()))));
        };
        attempt("default", server, &|_| Ok(()));
        attempt("no such node", ([10, 0, 0, 99], 80).into(), &|_| Ok(()));
        for count in 1..=3 {
            attempt(&format!("TCP_SYNCNT {count}"), server, &|socket| {
                nix::sys::socket::setsockopt(socket, SynCount, &count).map_err(io::Error::from)
            });
        }
        attempt("user timeout", server, &|socket| socket.set_tcp_user_timeout(Some(SECOND * 5 / 2)));
        Ok(())
    };
    pair("silent_host", hold, client).strike(Fault::Crash, 1, None).prints(&[
        "n2 default: Err(TimedOut) after 131 s",
        "n2 no such node: Err(TimedOut) after 131 s",
        "n2 TCP_SYNCNT 1: Err(TimedOut) after 3 s",
        "n2 TCP_SYNCNT 2: Err(TimedOut) after 7 s",
        "n2 TCP_SYNCNT 3: Err(TimedOut) after 19 s",
        "n2 user timeout: Err(TimedOut) after 2 s",
    ]);
}

#[test]
fn connection_to_a_silent_peer_times_out() {
    let client = |server| {
        let probes = TcpKeepalive::new().with_time(3 * SECOND).with_interval(SECOND).with_retries(2);
        for (what, keeps_alive, timeout_ms, request) in [
            ("idle", false, 0, ""),
            ("keepalive", true, 0, ""),
            ("keepalive and user timeout", true, 7_500, ""),
            ("user timeout", false, 2_000, "request"),
            ("default", false, 0, "request"),
        ] {
            let mut stream = TcpStream::connect(server)?;
            if keeps_alive {
                SockRef::from(&stream).set_tcp_keepalive(&probes)?;
            }
            SockRef::from(&stream).set_tcp_user_timeout(Some(Duration::from_millis(timeout_ms)))?;
            stream.set_read_timeout(Some(3_000 * SECOND))?;
            thread::spawn(move || {
                show(what, || {
                    sleep(100);
                    stream.write_all(request.as_bytes()).and_then(|()| drain(stream))
                });
            });
        }
        Ok(())
    };
    pair("silent_peer", hold, client).strike(Fault::Crash, 150, None).prints(&[
        "n2 user timeout: Err(TimedOut) after 2 s",
        "n2 keepalive: Err(TimedOut) after 5 s",
        "n2 keepalive and user timeout: Err(TimedOut) after 8 s",
        "n2 default: Err(TimedOut) after 924 s",
        "n2 idle: Err(WouldBlock) after 3000 s",
    ]);
}

#[test]
fn user_timeout_of_a_listener_spares_the_handshake() {
    let server = |_| {
        let listener = listen()?;
        SockRef::from(&listener).set_tcp_user_timeout(Some(SECOND / 2))?;
        listener.accept()?.0.write_all(b"hello")
    };
    let client = |server| TcpStream::connect(server).map(|stream| show("read", || drain(stream)));
    pair("slow_handshake", server, client).lose(CLIENT, Kind::Nothing).prints(&["n2 read: Ok(5) after 1 s"]);
}

#[test]
fn closed_window_ends_a_connection_only_with_a_user_timeout() {
    let client = |server| {
        for timeout in [Some(2 * SECOND), None] {
            let mut stream = TcpStream::connect(server)?;
            SockRef::from(&stream).set_tcp_user_timeout(timeout)?;
            stream.set_read_timeout(Some(3_000 * SECOND))?;
            stream.write_all(&[0; 100_000])?;
            show("read", || drain(stream));
        }
        Ok(())
    };
    pair("closed_window", hold, client)
        .prints(&["n2 read: Err(TimedOut) after 2 s", "n2 read: Err(WouldBlock) after 3000 s"]);
}

#[test]
fn closed_socket_waits_five_minutes_for_a_closed_window() {
    let server = |_| {
        let streams = [accept_narrow()?, accept_narrow()?];
        for stream in streams {
            sleep(200_000);
            show("read", || drain(stream));
        }
        Ok(())
    };
    let client =
        |server| (0..2).try_for_each(|_| TcpStream::connect(server)?.write_all(&[0; 10_000]).map(|()| sleep(10)));
    pair("orphan", server, client).prints(&["n1 read: Ok(10000) after 0 s", "n1 read: Err(ConnectionReset) after 0 s"]);
}

#[test]
fn probe_makes_up_for_a_lost_window_update() {
    let server = |_| accept_narrow().map(|stream| show("read", || drain(stream)));
    let mut pair = pair("lost_update", server, |server| TcpStream::connect(server)?.write_all(&[0; 10_000]));
    for occurrence in 0..3 {
        pair = pair.fate(SERVER, Kind::Consumed, occurrence, Fate::Lose);
    }
    pair.prints(&["n1 read: Ok(10000) after 1 s"]);
}

#[test]
fn larger_send_buffer_wakes_a_writer() {
    let client = |server| {
        let stream = TcpStream::connect(server)?;
        thread::scope(|scope| {
            scope.spawn(|| show("write", || (&stream).write_all(&[0; 300_000])));
            sleep(1_500);
            SockRef::from(&stream).set_send_buffer_size(200_000)
        })
    };
    pair("larger_buffer", hold, client).prints(&["n2 write: Ok(()) after 1 s"]);
}

#[test]
fn small_writes_merge_while_the_peer_is_silent() {
    let server = |_| accept().map(|stream| println!("{:?}", drain(stream)));
    let client = |server| {
        let mut stream = TcpStream::connect(server)?;
        sleep(100);
        (0..3_000).try_for_each(|_| stream.write_all(&[0]))
    };
    let run = pair("small_writes", server, client).strike(Fault::Partition, 150, Some(2_000)).run();
    assert_eq!(run.lines, ["n1 Ok(3000)"]);
    assert!(run.outcome.activity.messages < 300, "{}", run.outcome.activity.messages);
}

#[test]
fn slow_link_carries_a_stream_at_half_of_its_speed_or_more() {
    let server = |_| {
        let (stream, start) = (accept()?, Instant::now());
        assert_eq!(drain(stream)?, 200_000);
        println!("{}", start.elapsed().as_secs());
        Ok(())
    };
    let client = |server| {
        let mut stream = TcpStream::connect(server)?;
        (0..200).try_for_each(|_| stream.write_all(&[0; 1_000]))
    };
    let mut pair = pair("slow_link", server, client);
    let seconds = [200, 3_000, 32_000].map(|queue_bytes| {
        (pair.case.network.bandwidth_bytes_per_s, pair.case.network.queue_max_bytes) = (10_000, queue_bytes);
        pair.run().lines[0]["n1 ".len()..].parse::<u64>().unwrap()
    });
    assert!(seconds.iter().all(|seconds| (20..40).contains(seconds)), "{seconds:?}");
}

#[test]
fn full_backlog_delays_a_connect() {
    let server = |_| {
        let listener = socket()?;
        listener.bind(&SocketAddr::from(([0; 4], 80)).into()).and_then(|()| listener.listen(1))?;
        sleep(2_500);
        TcpListener::from(listener).incoming().try_for_each(|stream| stream.map(drop))
    };
    pair("full_backlog", server, |server| (0..3).try_for_each(|_| connect(server))).prints(&[
        "n2 connect: Ok(()) after 0 s",
        "n2 connect: Ok(()) after 0 s",
        "n2 connect: Ok(()) after 3 s",
    ]);
}

/// Greets, and prints the results of three reads.
fn read_late(_: ProgramContext) -> io::Result<()> {
    let mut stream = accept()?;
    stream.write_all(b"hello")?;
    sleep(1_000);
    println!("{:?}", [(); 3].map(|()| stream.read(&mut [0; 9]).map_err(|error| error.kind())));
    Ok(())
}

#[test]
fn linger_of_zero_resets() {
    let client = |server| {
        let mut stream = TcpStream::connect(server)?;
        stream.read_exact(&mut [0; 5])?;
        SockRef::from(&stream).set_linger(Some(Duration::ZERO)).and_then(|()| stream.write_all(b"abc"))
    };
    pair("linger_zero", read_late, client).prints(&["n1 [Ok(3), Err(ConnectionReset), Ok(0)]"]);
}

#[test]
fn close_with_unread_input_resets() {
    let client = |server| {
        let mut stream = TcpStream::connect(server)?;
        stream.read_exact(&mut [0; 4]).and_then(|()| stream.write_all(b"abc"))
    };
    pair("unread_input", read_late, client).prints(&["n1 [Ok(3), Err(ConnectionReset), Ok(0)]"]);
}

#[test]
fn lingering_close_waits_for_the_peer_or_its_time() {
    let server = |_| {
        (0..2).try_for_each(|_| {
            let stream = accept_narrow()?;
            sleep(3_500);
            drain(stream).map(|len| assert_eq!(len, 10_000))
        })
    };
    let client = |server| {
        for seconds in [10, 2] {
            let mut stream = TcpStream::connect(server)?;
            SockRef::from(&stream).set_linger(Some(seconds * SECOND))?;
            show("close", move || stream.write_all(&[0; 10_000]));
            sleep(100);
        }
        Ok(())
    };
    pair("lingering", server, client).prints(&["n2 close: Ok(()) after 3 s", "n2 close: Ok(()) after 2 s"]);
}

#[test]
fn shared_port_spreads_connections() {
    let server = |_| {
        for number in 0..3 {
            let listener = socket()?;
            listener.set_reuse_port(true)?;
            listener.bind(&SocketAddr::from(([0; 4], 80)).into()).and_then(|()| listener.listen(8))?;
            thread::spawn(move || TcpListener::from(listener).incoming().try_for_each(|it| it?.write_all(&[number])));
        }
        Ok(())
    };
    let client = |server| {
        let mut answers = Vec::new();
        (0..60).try_for_each(|_| TcpStream::connect(server)?.read_to_end(&mut answers).map(drop))?;
        println!("{:?}", [0, 1, 2].map(|number| answers.iter().filter(|it| **it == number).count() >= 10));
        Ok(())
    };
    pair("shared_port", server, client).prints(&["n2 [true, true, true]"]);
}
