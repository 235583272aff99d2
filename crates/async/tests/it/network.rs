//! Sockets between nodes, under faults.

use std::io::{self, Read, Write};
use std::time::{Duration, Instant};

use sim::{AllReturn, Event, FaultKind, Liveness, Observed, PlanEvent};
use socket2::{SockRef, TcpKeepalive};
use squall_async::{ProgramContext, Vocabulary, blocking_program, fact, program, reached};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket, lookup_host};
use tokio::time::{sleep, timeout};

use crate::pair::Received;
use crate::run;

#[test]
fn datagrams_reach_all_nodes_under_faults() {
    program("heartbeats", async |place: ProgramContext| {
        let socket = UdpSocket::bind("0.0.0.0:9000").await.unwrap();
        let mut buffer = [0; 64];
        let mut ticks = tokio::time::interval(Duration::from_millis(100));
        loop {
            tokio::select! {
                _ = ticks.tick() => {
                    for peer in place.peers() {
                        socket.send_to(place.host().name.as_bytes(), peer.at(9000)).await.unwrap();
                    }
                }
                received = socket.recv_from(&mut buffer) => {
                    let (len, from) = received.unwrap();
                    let sender = place.peers().find(|peer| peer.at(9000) == from).expect("only peers send");
                    assert_eq!(sender.name.as_bytes(), &buffer[..len]);
                    reached("heartbeat");
                }
            }
        }
    })
    .scenario(|builder| builder.goals(&["heartbeat"]))
    .scenario(crate::run::briefly)
    .check();
}

/// Answers each line of 8 bytes with the same line.
async fn echo() -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:80").await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        tokio::spawn(async move {
            let mut line = [0; 8];
            while stream.read_exact(&mut line).await.is_ok() && stream.write_all(&line).await.is_ok() {}
        });
    }
}

/// Sends numbers to a peer, and expects each of them back, once and in order.
async fn ask(address: std::net::SocketAddr) -> io::Result<()> {
    let mut stream = TcpStream::connect(address).await?;
    for number in 0..20u64 {
        stream.write_all(&number.to_be_bytes()).await?;
        assert_eq!(stream.read_u64().await?, number);
        sleep(Duration::from_millis(20)).await;
    }
    reached("finished");
    Ok(())
}

#[test]
fn streams_lose_and_repeat_nothing_under_faults() {
    program("echo", async |place: ProgramContext| {
        tokio::spawn(echo());
        loop {
            for peer in place.peers() {
                match timeout(Duration::from_secs(2), ask(peer.at(80))).await {
                    Ok(Ok(())) => {}
                    Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionReset => reached("reset"),
                    Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused => reached("refused"),
                    // The peer has stopped.
                    Ok(Err(error))
                        if matches!(error.kind(), io::ErrorKind::UnexpectedEof | io::ErrorKind::BrokenPipe) =>
                    {
                        reached("closed");
                    }
                    Ok(Err(error)) => panic!("{error:?}"),
                    Err(_) => reached("timeout"),
                }
            }
            sleep(Duration::from_millis(50)).await;
        }
    })
    .survival(AllReturn)
    .scenario(|builder| builder.goals(&["finished", "reset", "closed", "timeout"]))
    .scenario(crate::run::briefly)
    .check();
}

/// The server acknowledges a request, and forgets it in a crash. HTTP clients check their connections for this reason.
#[test]
fn kept_alive_connection_notices_a_restart() {
    program("keep_alive", async |place: ProgramContext| {
        if place.host().name == "n1" {
            let listener = TcpListener::bind("0.0.0.0:80").await.unwrap();
            let _stream = listener.accept().await.unwrap();
            std::future::pending::<()>().await;
        }
        loop {
            sleep(Duration::from_millis(100)).await;
            let Ok(mut stream) = TcpStream::connect(place.peers().next().unwrap().at(80)).await else { continue };
            SockRef::from(&stream).set_tcp_keepalive(&TcpKeepalive::new().with_time(Duration::from_secs(2))).unwrap();
            if stream.write_all(b"request").await.is_ok() && stream.read(&mut [0]).await.is_err() {
                reached("noticed");
            }
        }
    })
    .nodes(2..=2)
    .survival(AllReturn)
    .scenario(|builder| builder.goals(&["noticed"]))
    .scenario(crate::run::briefly)
    .check();
}

/// Whether the subscriber has got news since the end of the faults.
#[derive(Clone, Default)]
struct News(bool);

impl Liveness<Vocabulary> for News {
    fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        match observed.what {
            Event::Fact { .. } => self.0 = true,
            Event::Plan(PlanEvent::Healed { .. }) => self.0 = false,
            _ => {}
        }
    }

    fn met(&self) -> bool {
        self.0
    }

    fn missing(&self) -> String {
        "the subscriber got no news".into()
    }
}

/// `n1` publishes, and `n2` only reads. So nothing tells it of a crash, except for keepalive.
fn subscribe(name: &str, keeps_alive: bool, failure: Option<&'static str>) {
    let second = Duration::from_secs(1);
    blocking_program(name, move |place: ProgramContext| -> io::Result<()> {
        if place.host().name == "n1" {
            for mut stream in std::net::TcpListener::bind("0.0.0.0:80")?.incoming().flatten() {
                std::thread::spawn(move || {
                    while stream.write_all(&[1]).is_ok() {
                        std::thread::sleep(second);
                    }
                });
            }
        }
        loop {
            std::thread::sleep(second / 2);
            let Ok(mut stream) = std::net::TcpStream::connect(place.nodes()[0].at(80)) else { continue };
            if keeps_alive {
                SockRef::from(&stream)
                    .set_tcp_keepalive(&TcpKeepalive::new().with_time(2 * second).with_interval(second))?;
            }
            while stream.read_exact(&mut [0]).is_ok() {
                fact(&Received);
            }
        }
    })
    .nodes(2..=2)
    .survival(AllReturn)
    // One byte in a second fills no queue.
    .without(FaultKind::QueueOverflow)
    .liveness("news", 60 * second, News::default())
    .scenario(|builder| builder.safety(2 * second..=4 * second).must_fail(failure))
    .check();
}

#[test]
fn subscriber_without_keepalive_is_found() {
    subscribe("no_keepalive", false, Some("no_keepalive::news"));
}

#[test]
fn subscriber_with_keepalive_passes() {
    subscribe("keepalive", true, None);
}

/// tokio waits for new bytes after a read that does not fill the buffer.
#[test]
fn reads_return_all_bytes_that_have_arrived() {
    let run = run::calmly(
        blocking_program("full_reads", |_| {
            let listener = std::net::TcpListener::bind("127.0.0.1:80").unwrap();
            let mut sender = std::net::TcpStream::connect("127.0.0.1:80").unwrap();
            let (mut receiver, _) = listener.accept().unwrap();
            let mut buffer = [0; 10_000];
            for len in [3_000, 2_500, 3_500, 4_000, 2_000, 3_900] {
                sender.write_all(&vec![1; len]).unwrap();
                std::thread::sleep(Duration::from_millis(100));
                let first = receiver.read(&mut buffer[..len / 2]).unwrap();
                sender.write_all(&vec![1; len]).unwrap();
                std::thread::sleep(Duration::from_millis(100));
                println!("{}", first + receiver.read(&mut buffer).unwrap() - 2 * len);
            }
            loop {
                std::thread::park();
            }
        })
        .nodes(1..=1),
    );
    run.assert_passed();
    assert_eq!(run.lines, ["n1 0"; 6]);
}

#[test]
fn slow_readers_hold_up_writers() {
    let run = run::calmly(
        program("back_pressure", async |place: ProgramContext| {
            let bytes = vec![7; 1_000_000];
            if place.host().name == "n1" {
                let listener = TcpListener::bind("0.0.0.0:80").await.unwrap();
                let (mut stream, _) = listener.accept().await.unwrap();
                sleep(Duration::from_secs(1)).await;
                let mut received = Vec::new();
                stream.read_to_end(&mut received).await.unwrap();
                println!("received all: {}", received == bytes);
                stream.write_all(b"thanks").await.unwrap();
            } else {
                sleep(Duration::from_millis(10)).await;
                // A name leads to the same address.
                let address = lookup_host("n1:80").await.unwrap().next().unwrap();
                let mut stream = TcpStream::connect(address).await.unwrap();
                let start = Instant::now();
                stream.write_all(&bytes).await.unwrap();
                println!("had to wait: {}", start.elapsed() > Duration::from_millis(900));
                stream.shutdown().await.unwrap();
                let mut answer = String::new();
                stream.read_to_string(&mut answer).await.unwrap();
                println!("answer after the half-close: {answer}");
            }
            std::future::pending::<()>().await;
        })
        .nodes(2..=2),
    );
    run.assert_passed();
    let expected = ["n2 had to wait: true", "n1 received all: true", "n2 answer after the half-close: thanks"];
    assert_eq!(run.lines, expected);
}
