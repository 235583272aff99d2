//! Streams of any size under all faults, in both directions at once.

use std::io::{self, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use sim::{AllReturn, FaultKind, mix};
use socket2::{SockRef, TcpKeepalive};
use squall_async::{ProgramContext, blocking_program, reached};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

const HOUR: Duration = Duration::from_secs(3_600);

/// The ends of processes among the faults.
#[derive(Clone, Copy, PartialEq)]
enum Ends {
    /// No connection fails.
    None,
    /// A connection may fail, but its clean end comes after all bytes.
    Crashes,
    /// A connection may also end early.
    CrashesAndStops,
}

/// One direction of a connection. Both sides derive it from the number that the client sends first.
struct Flow {
    bytes: Vec<u8>,
    write_len: usize,
    read_len: usize,
    /// The pause after every eighth read.
    pause: Duration,
    send_buffer: Option<usize>,
    receive_buffer: Option<usize>,
    sender_blocks: bool,
}

impl Flow {
    fn new(seed: u64) -> Flow {
        let below = |end: u64, label| (mix(seed, label) % end) as usize;
        let (len, start) = (below([10, 3_000, 30_000, 150_000][below(4, 0)], 1), below(251, 2));
        // Long streams have large pieces, or they would take too many calls.
        let piece = |label| 1 + len / 20 + below(len as u64 + 1, label) / [1, 30][below(2, label + 1)];
        let buffer = |label| (below(2, label) == 0).then(|| len / 12 + below(3_000, label + 1));
        Flow {
            bytes: Vec::from_iter(0..251).repeat(len / 251 + 2)[start..][..len].into(),
            write_len: piece(3),
            read_len: piece(5),
            pause: Duration::from_millis([0, 0, 20, 700][below(4, 7)]),
            send_buffer: buffer(8),
            receive_buffer: buffer(10),
            sender_blocks: below(2, 12) == 0,
        }
    }
}

fn exchange_blocking(own: &Flow, peer: &Flow, mut stream: &TcpStream) -> io::Result<Vec<u8>> {
    thread::scope(|scope| {
        let writer = scope.spawn(move || {
            own.bytes.chunks(own.write_len).try_for_each(|piece| stream.write_all(piece))?;
            stream.shutdown(Shutdown::Write)
        });
        let (mut received, mut buffer) = (Vec::new(), vec![0; peer.read_len]);
        for reads in 0.. {
            match stream.read(&mut buffer)? {
                0 => break,
                len => received.extend_from_slice(&buffer[..len]),
            }
            if reads % 8 == 0 {
                thread::sleep(peer.pause);
            }
        }
        writer.join().unwrap().and(Ok(received))
    })
}

async fn exchange_async(own: &Flow, peer: &Flow, stream: TcpStream) -> io::Result<Vec<u8>> {
    stream.set_nonblocking(true)?;
    let mut stream = tokio::net::TcpStream::from_std(stream)?;
    let (mut reader, mut writer) = stream.split();
    let write = async {
        for piece in own.bytes.chunks(own.write_len) {
            writer.write_all(piece).await?;
        }
        writer.shutdown().await
    };
    let read = async {
        let (mut received, mut buffer) = (Vec::new(), vec![0; peer.read_len]);
        for reads in 0.. {
            match reader.read(&mut buffer).await? {
                0 => break,
                len => received.extend_from_slice(&buffer[..len]),
            }
            if reads % 8 == 0 {
                tokio::time::sleep(peer.pause).await;
            }
        }
        Ok(received)
    };
    tokio::try_join!(write, read).map(|((), received)| received)
}

fn exchange(stream: TcpStream, own: u64, peer: u64, ends: Ends) -> io::Result<()> {
    let (own, peer, socket) = (Flow::new(own), Flow::new(peer), SockRef::from(&stream));
    peer.receive_buffer.map_or(Ok(()), |size| socket.set_recv_buffer_size(size))?;
    own.send_buffer.map_or(Ok(()), |size| socket.set_send_buffer_size(size))?;
    let received = match own.sender_blocks {
        true => exchange_blocking(&own, &peer, &stream)?,
        false => tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .build()?
            .block_on(exchange_async(&own, &peer, stream))?,
    };
    assert!(peer.bytes.starts_with(&received), "the bytes differ");
    assert!(received.len() == peer.bytes.len() || ends == Ends::CrashesAndStops, "the stream has ended early");
    reached("received");
    Ok(())
}

/// Runs one side of a connection, which must not hang.
fn supervise(ends: Ends, side: impl FnOnce() -> io::Result<()> + Send + 'static) {
    let (sender, result) = mpsc::channel();
    thread::spawn(move || sender.send(side()));
    match result.recv_timeout(HOUR / 2) {
        Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => panic!("the connection hangs"),
        Ok(result) if ends == Ends::None => result.unwrap(),
        Ok(_) => {}
    }
}

/// Only a probe tells a reader of a crash. Without crashes it could hide a stall.
fn keep_alive(stream: &TcpStream, ends: Ends) -> io::Result<()> {
    let probes = TcpKeepalive::new().with_time(Duration::from_secs(60));
    if ends == Ends::None { Ok(()) } else { SockRef::from(stream).set_tcp_keepalive(&probes) }
}

fn serve(ends: Ends) -> io::Result<()> {
    for stream in TcpListener::bind("[::]:80")?.incoming() {
        let (mut stream, mut seed) = (stream?, [0; 8]);
        let side = move || {
            keep_alive(&stream, ends).and_then(|()| stream.read_exact(&mut seed))?;
            exchange(stream, !u64::from_le_bytes(seed), u64::from_le_bytes(seed), ends)
        };
        thread::spawn(move || supervise(ends, side));
    }
    Ok(())
}

fn ask(client: &ProgramContext, ends: Ends) {
    let server = &client.nodes()[0];
    let addresses = [server.at(80), SocketAddr::new(server.address_v6().into(), 80)];
    for call in client.calls() {
        let (seed, address) = (call.below(u64::MAX, "seed"), addresses[call.below(2, "family") as usize]);
        let side = move || {
            let mut stream = TcpStream::connect(address)?;
            keep_alive(&stream, ends).and_then(|()| stream.write_all(&seed.to_le_bytes()))?;
            exchange(stream, seed, !seed, ends)
        };
        thread::sleep(Duration::from_millis(10 + call.below(400, "start")));
        thread::spawn(move || supervise(ends, side));
    }
    thread::sleep(HOUR);
}

fn check(name: &str, ends: Ends, without: &[FaultKind]) {
    let program = blocking_program(name, move |_| serve(ends))
        .nodes(1..=1)
        .clients(1..=1, move |client| async move { ask(&client, ends) })
        .operations(3..=3)
        .survival(AllReturn)
        .scenario(|builder| builder.safety(HOUR / 3_600..=HOUR / 1_800).finish_within(2 * HOUR).goals(&["received"]));
    without.iter().fold(program, |program, kind| program.without(*kind)).scenario(crate::run::briefly).check();
}

#[test]
fn no_connection_fails_while_both_processes_live() {
    check("streams", Ends::None, &[FaultKind::Crash, FaultKind::PowerLoss, FaultKind::Wipe, FaultKind::Stop]);
}

#[test]
fn crash_never_looks_like_a_clean_end() {
    check("streams_and_crashes", Ends::Crashes, &[FaultKind::Stop]);
}

#[test]
fn stop_leaves_a_prefix_of_the_bytes() {
    check("streams_and_stops", Ends::CrashesAndStops, &[]);
}
