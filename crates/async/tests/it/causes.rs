//! The report of a failure shows the inputs that have caused it.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use sim::{FaultKind, Faults, Record, RunOptions, TracedEvent};
use squall_async::oracle::linearizability::model::counter::Operation;
use squall_async::oracle::linearizability::{Answer, Counter, Output};
use squall_async::{ProgramContext, program};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use crate::pair::{self, CLIENT, Kind};
use crate::report;

/// Adds 1 for each new key, and answers with the sum.
async fn count(_: ProgramContext) -> io::Result<()> {
    let (listener, sums) = (TcpListener::bind("0.0.0.0:80").await?, Arc::new(Mutex::new(BTreeMap::new())));
    loop {
        let ((mut stream, _), sums) = (listener.accept().await?, Arc::clone(&sums));
        tokio::spawn(async move {
            let mut key = [0; 12];
            stream.read_exact(&mut key).await?;
            let sum = {
                let mut sums = sums.lock().unwrap();
                let next = sums.len() as i64 + 1;
                *sums.entry(key).or_insert(next)
            };
            stream.write_i64(sum).await
        });
    }
}

/// Each retry has another key.
async fn add(client: ProgramContext) {
    let ask = async |key: String| {
        let mut stream = TcpStream::connect(client.nodes()[0].at(80)).await?;
        stream.write_all(key.as_bytes()).await?;
        stream.read_i64().await
    };
    for (call, number) in client.calls().iter().zip(0..) {
        let answer = async {
            for retry in 0..10 {
                let key = format!("add {number:02} try {retry}");
                if let Ok(Ok(sum)) = timeout(Duration::from_millis(100), ask(key)).await {
                    return Answer::Returned(Output::Found(Some(sum)));
                }
            }
            Answer::Unknown
        };
        call.record(Operation::AddAndRead(1), answer).await;
    }
}

#[test]
fn report_of_a_double_addition_shows_each_attempt() {
    let program = program("added_twice", count).nodes(1..=1).clients(1..=1, add).operations(20..=20);
    let program = program.linearizable(Counter::default());
    let scenario = program.scenario(|builder| builder.faults(Faults::none().with(FaultKind::Loss))).build();
    let Some((report, _)) = report::of_check(&scenario) else { return };
    let mut rest = report.as_str();
    for text in ["(connection 1 of 2 in call #", " try 0\"", "(connection 2 of 2 in call #", " try 1\"", "is answered"]
    {
        rest = rest.split_once(text).unwrap_or_else(|| panic!("expected {text}: {report}")).1;
    }
    assert!(!report.contains("acknowledges") && !report.contains("sim.os."), "{report}");
}

#[test]
fn trace_marks_a_retransmission_and_no_first_segment() {
    let pair = pair::pair("retransmitted", pair::hold, |address| std::net::TcpStream::connect(address).map(drop));
    let pair = pair.lose(CLIENT, Kind::Open);
    let mut sent = Vec::new();
    let mut keep = |record: &Record| match &record.what {
        TracedEvent::Sent { message, .. } if record.node == Some(CLIENT) => sent.push(message.clone()),
        _ => assert_eq!(record.printed_line(), None),
    };
    pair.scenario.run(&pair.case, &mut RunOptions { trace: Some(&mut keep), ..RunOptions::default() }).unwrap();
    sent.retain(|message| !message.contains("acknowledges"));
    assert_eq!(sent, ["tcp 80 connects", "tcp 80 connects (retransmission)", "tcp 80 sends no more"]);
}
