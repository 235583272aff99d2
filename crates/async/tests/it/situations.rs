//! Five situations that users of other simulators test, each as a script.

use std::io;
use std::time::Duration;

use squall_async::{NodeId, ProgramContext, program};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use crate::run::briefly;

const SECOND: Duration = Duration::from_secs(1);
const MILLISECOND: Duration = Duration::from_millis(1);

async fn echo(_: ProgramContext) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7").await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        tokio::spawn(async move {
            let (mut reader, mut writer) = stream.split();
            tokio::io::copy(&mut reader, &mut writer).await
        });
    }
}

async fn exchange(stream: &mut TcpStream, byte: u8) -> io::Result<u8> {
    stream.write_u8(byte).await?;
    stream.read_u8().await
}

#[test]
fn partition_stalls_an_open_connection_until_its_repair() {
    async fn story(client: ProgramContext) -> io::Result<()> {
        let mut stream = TcpStream::connect("n1:7").await?;
        client.inject("part c1 from n1");
        assert!(timeout(SECOND, exchange(&mut stream, 5)).await.is_err());
        client.repair();
        assert_eq!(stream.read_u8().await?, 5);
        Ok(())
    }
    program("open", echo).nodes(1..=1).client_script(story).scenario(briefly).check();
}

#[test]
fn one_way_partition_loses_the_datagrams_of_one_direction_of_one_link() {
    async fn greet(node: ProgramContext) -> io::Result<()> {
        let socket = UdpSocket::bind("0.0.0.0:7").await?;
        for peer in node.peers() {
            socket.send_to(node.host().name.as_bytes(), peer.at(7)).await?;
        }
        let mut name = [0; 2];
        loop {
            socket.recv(&mut name).await?;
            println!("{}", name.escape_ascii());
        }
    }
    let greeters = program("one-way", greet).nodes(3..=3).script(|sim| {
        sim.inject("silence n1->n2");
        sim.run(SECOND);
        let senders = sim.nodes().into_iter().map(|node| ["n1", "n2", "n3"].map(|it| node.output().contains(it)));
        assert_eq!(Vec::from_iter(senders), [[false, true, true], [false, false, true], [true, true, false]]);
    });
    greeters.scenario(briefly).check();
}

#[test]
fn each_restart_forgets_the_requests_so_far() {
    async fn count(_: ProgramContext) -> io::Result<()> {
        let socket = UdpSocket::bind("0.0.0.0:7").await?;
        for count in 1.. {
            let (_, sender) = socket.recv_from(&mut [0]).await?;
            socket.send_to(&[count], sender).await?;
        }
        Ok(())
    }
    async fn story(client: ProgramContext) -> io::Result<()> {
        let (socket, mut count) = (UdpSocket::bind("0.0.0.0:0").await?, [0]);
        for _ in 0..3 {
            socket.send_to(&[0], "n1:7").await?;
            socket.recv(&mut count).await?;
            assert_eq!(count, [1]);
            client.restart(NodeId::node(1));
        }
        Ok(())
    }
    program("restarts", count).nodes(1..=1).client_script(story).scenario(briefly).check();
}

/// No fault changes the latency of one link, so this slows the node at its end.
#[test]
fn client_measures_a_fixed_latency_and_then_a_slow_node() {
    async fn round_trip(stream: &mut TcpStream) -> io::Result<Duration> {
        let start = Instant::now();
        exchange(stream, 0).await.map(|_| start.elapsed())
    }
    async fn story(client: ProgramContext) -> io::Result<()> {
        let mut stream = TcpStream::connect("n1:7").await?;
        assert!(round_trip(&mut stream).await?.abs_diff(4 * MILLISECOND) < MILLISECOND / 2);
        client.inject("slow n1 by 50ms a call");
        // The node is busy after a call, so only the next request has to wait.
        assert!(round_trip(&mut stream).await? + round_trip(&mut stream).await? >= 50 * MILLISECOND);
        Ok(())
    }
    let echoes = program("latency", echo).nodes(1..=1).client_script(story);
    echoes.scenario(|builder| briefly(builder.latency(2 * MILLISECOND..=2 * MILLISECOND))).check();
}

#[test]
fn clients_that_retry_get_each_echo_while_most_nodes_crash_for_good() {
    async fn ask(client: ProgramContext, first: usize) {
        let mut nodes = client.nodes().iter().cycle().skip(first);
        for byte in 0..10 {
            sleep(SECOND).await;
            for node in nodes.by_ref() {
                let request = async { exchange(&mut TcpStream::connect(node.at(7)).await?, byte).await };
                if let Ok(Ok(echoed)) = timeout(100 * MILLISECOND, request).await {
                    assert_eq!(echoed, byte);
                    break;
                }
            }
        }
    }
    async fn story(client: ProgramContext) {
        let askers = JoinSet::from_iter((0..5).map(|first| ask(client.clone(), first)));
        let mut alive = client.nodes().to_vec();
        for call in &client.calls()[..8] {
            sleep(call.below(2_000, "pause") as u32 * MILLISECOND).await;
            let victim = alive.remove(call.below(alive.len() as u64, "victim") as usize);
            client.inject(format!("crash {}", victim.name));
        }
        askers.join_all().await;
    }
    program("attrition", echo).nodes(10..=10).operations(8..=8).client_script(story).scenario(briefly).check();
}
