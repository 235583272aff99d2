//! The ready workload for replicated stores, with a set in memory.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use squall_async::oracle::linearizability::Answer;
use squall_async::oracle::replicated::{Operation, Output, Replicas, element};
use squall_async::{AllReturn, Host, ProgramContext, program};
use tokio::net::UdpSocket;
use tokio::time::{sleep, timeout};

use crate::run::{Run, calmly};

/// Hands each write of a client on to this many peers.
async fn serve(node: ProgramContext, copies: usize) -> io::Result<()> {
    let (socket, mut bytes, mut set) = (UdpSocket::bind("0.0.0.0:80").await?, [0; 1_400], BTreeSet::new());
    loop {
        let (len, sender) = socket.recv_from(&mut bytes).await?;
        let output = match postcard::from_bytes(&bytes[..len]).expect("an operation") {
            Operation::Add(element) => {
                set.insert(element);
                Output::Added
            }
            _ => Output::Elements(set.iter().copied().collect()),
        };
        if sender.port() != 80 {
            for peer in node.peers().take(copies).filter(|_| output == Output::Added) {
                socket.send_to(&bytes[..len], peer.at(80)).await?;
            }
            socket.send_to(&postcard::to_allocvec(&output).expect("an output"), sender).await?;
        }
    }
}

async fn ask(node: &Host, operation: Operation) -> Answer<Output> {
    let exchange = async {
        let (socket, mut bytes) = (UdpSocket::bind("0.0.0.0:0").await.ok()?, [0; 1_400]);
        socket.send_to(&postcard::to_allocvec(&operation).ok()?, node.at(80)).await.ok()?;
        let len = socket.recv(&mut bytes).await.ok()?;
        postcard::from_bytes(&bytes[..len]).ok()
    };
    timeout(Duration::from_millis(100), exchange).await.ok().flatten().map_or(Answer::Unknown, Answer::Returned)
}

async fn client(client: ProgramContext) {
    let mut acknowledged = BTreeSet::new();
    for call in client.calls() {
        let element = element(call.draw());
        let add = Operation::Add(element);
        if call.invoke(add, ask(&client.nodes()[0], add)).await == Answer::Returned(Output::Added) {
            acknowledged.insert(element);
        }
    }
    loop {
        let mut sets = Vec::new();
        for node in client.nodes() {
            let read = Operation::Read(node.id());
            let answer = client.final_call().await.invoke(read, ask(node, read)).await;
            sets.push(if let Answer::Returned(Output::Elements(all)) = answer {
                Some(BTreeSet::from_iter(all))
            } else {
                None
            });
        }
        if sets.iter().all(|set| *set == sets[0] && set.as_ref().is_some_and(|set| set.is_superset(&acknowledged))) {
            return;
        }
        sleep(Duration::from_millis(500)).await;
    }
}

fn run(name: &str, copies: usize) -> Run {
    // The lag is longer than the default of `finish_within`, and the run must still wait for it.
    let store = program(name, move |node| serve(node, copies)).nodes(3..=3).clients(2..=2, client).operations(5..=5);
    let store = store.survival(AllReturn).without_choices();
    calmly(store.checker("replicated", Replicas::converge_within(Duration::from_secs(20))))
}

#[test]
fn a_store_that_copies_each_write_to_all_replicas_passes() {
    let run = run("complete", 2);
    run.assert_passed();
    assert!(run.outcome.properties[0].times >= 6, "{:?}", run.outcome.properties);
}

#[test]
fn a_store_that_skips_a_replica_is_refused() {
    let run = run("partial", 1);
    assert!(run.violation().message().contains("missing on n3 and present on n1, n2"), "{:?}", run.violation());
}
