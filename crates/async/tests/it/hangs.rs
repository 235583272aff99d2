//! A client that never ends violates `recovery`, unless no server could help it.

use std::future::pending;
use std::io;
use std::time::Duration;

use sim::{Expansion, Hex};
use squall_async::oracle::linearizability::model::counter::Operation;
use squall_async::oracle::linearizability::{Answer, Output};
use squall_async::{Program, ProgramContext, program};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;

use crate::run;

const SECOND: Duration = Duration::from_secs(1);

/// Echoes each byte after 100 ms. It never answers a 0.
async fn server(_: ProgramContext) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:80").await?;
    loop {
        let Ok((mut stream, _)) = listener.accept().await else { continue };
        tokio::spawn(async move {
            while let Ok(byte) = stream.read_u8().await {
                sleep(SECOND / 10).await;
                if byte != 0 {
                    _ = stream.write_u8(byte).await;
                }
            }
        });
    }
}

/// Has no timeout, and tries again after an error.
async fn ask(byte: u8) {
    let attempt = async || {
        let mut stream = TcpStream::connect("n1:80").await?;
        stream.write_u8(byte).await?;
        stream.read_u8().await
    };
    while attempt().await.is_err() {
        sleep(SECOND / 10).await;
    }
}

fn echo<F: Future<Output = ()>>(name: &str, client: impl Fn(ProgramContext) -> F + Send + Sync + 'static) -> Program {
    program(name, server).clients(1..=1, client)
}

#[track_caller]
fn assert_hangs(run: &run::Run) {
    let violation = run.violation();
    assert!(violation.signature.ends_with("::recovery") && violation.message().starts_with("c1 did not end"));
}

#[test]
fn client_that_waits_for_a_mute_server_fails_unless_recovery_is_ignored() {
    assert_hangs(&run::calmly(echo("mute", |_| ask(0))));
    run::calmly(echo("ignored", |_| ask(0)).scenario(|builder| builder.ignore_property("recovery"))).assert_passed();
}

#[test]
fn client_that_waits_for_a_mute_server_fails_with_the_default_faults() {
    let error = echo("mute", |_| ask(0)).nodes(1..=1).build().try_check(0..5).expect_err("the client hangs");
    assert!(error.to_string().contains("mute::recovery"), "{error}");
}

#[test]
fn client_fails_if_it_hangs_in_a_call_or_after_its_calls_or_polls_for_ever() {
    let in_call = async |client: ProgramContext| {
        client.calls()[0].invoke(Operation::Read, pending()).await;
    };
    let after_calls = async |client: ProgramContext| {
        client.final_call().await.invoke(Operation::Read, async { Answer::Returned(Output::Found(None)) }).await;
        pending().await
    };
    let polls = async |_| {
        loop {
            ask(1).await;
            sleep(10 * SECOND).await;
        }
    };
    assert_hangs(&run::calmly(echo("in_call", in_call)));
    assert_hangs(&run::calmly(echo("after_calls", after_calls)));
    assert_hangs(&run::calmly(echo("polls", polls)));
}

#[test]
fn slow_client_gets_to_its_end() {
    let client = async |_| {
        sleep(300 * SECOND).await;
        ask(1).await;
        println!("ends");
    };
    let run = run::calmly(echo("slow", client));
    run.assert_passed();
    assert_eq!(run.lines, ["c1 ends"]);
}

#[test]
fn endless_client_passes_while_its_calls_get_responses() {
    let client = async |client: ProgramContext| {
        loop {
            let answer = async {
                ask(1).await;
                Answer::Returned(Output::Found(None))
            };
            client.final_call().await.invoke(Operation::Read, answer).await;
            sleep(20 * SECOND).await;
        }
    };
    run::calmly(echo("endless", client)).assert_passed();
}

#[test]
fn client_without_a_timeout_passes_although_crashes_kill_its_connection_silently() {
    let client = async |client: ProgramContext| {
        while !client.is_healed() {
            ask(1).await;
        }
    };
    let scenario = echo("stranded", client).nodes(1..=1).build();
    let is_stranded = |seed: &u64| {
        let run = run::case(&scenario, &scenario.spec().expand(Hex(*seed), &Expansion::default()));
        run.assert_passed();
        run.outcome.caveats.warnings.iter().any(|it| it.contains("killed its connection silently"))
    };
    assert!((0..effort::effort(40, 1_000)).filter(is_stranded).count() > 0);
}
