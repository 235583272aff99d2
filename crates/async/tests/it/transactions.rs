//! The ready workloads for transactions, with a database in memory.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use squall_async::oracle::Draw;
use squall_async::oracle::bank::{Bank, Operation};
use squall_async::oracle::isolation::{Level, Transaction};
use squall_async::oracle::linearizability::{Answer, Output};
use squall_async::{Program, ProgramContext, program};
use tokio::net::UdpSocket;
use tokio::time::timeout;

use crate::run::calmly;

const BANK: Bank = Bank::new(3, 10);

async fn answer_requests<S, O: DeserializeOwned, A: Serialize>(
    mut state: S,
    serve: fn(&mut S, O) -> A,
) -> io::Result<()> {
    let (socket, mut bytes) = (UdpSocket::bind("0.0.0.0:80").await?, [0; 1_400]);
    loop {
        let (len, client) = socket.recv_from(&mut bytes).await?;
        let output = serve(&mut state, postcard::from_bytes(&bytes[..len]).expect("an operation"));
        socket.send_to(&postcard::to_allocvec(&output).expect("an output"), client).await?;
    }
}

/// Returns a server that answers requests by a function, and clients that draw them by another one.
fn service<S, O, A>(name: &str, state: fn() -> S, serve: fn(&mut S, O) -> A, draw: fn(Draw) -> O) -> Program
where
    S: 'static,
    O: Serialize + DeserializeOwned + Debug + 'static,
    A: Serialize + DeserializeOwned + Debug + 'static,
{
    let server = move |_| answer_requests(state(), serve);
    let client = move |client: ProgramContext| async move {
        let ask = async |operation: O| {
            let (socket, mut bytes) = (UdpSocket::bind("0.0.0.0:0").await.ok()?, [0; 1_400]);
            socket.send_to(&postcard::to_allocvec(&operation).ok()?, client.nodes()[0].at(80)).await.ok()?;
            let len = timeout(Duration::from_millis(100), socket.recv(&mut bytes)).await.ok()?.ok()?;
            postcard::from_bytes::<A>(&bytes[..len]).ok()
        };
        let answer = async |operation| ask(operation).await.map_or(Answer::Unknown, Answer::Returned);
        for call in client.calls() {
            call.record(draw(call.draw()), answer(draw(call.draw()))).await;
        }
        let call = client.final_call().await;
        println!("{:?}", draw(call.draw()));
        // A reference to an operation is as good as the operation.
        call.record(&draw(call.draw()), answer(draw(call.draw()))).await;
    };
    program(name, server).nodes(1..=1).clients(3..=3, client).operations(20..=20).without_choices()
}

#[test]
fn a_serial_database_is_strict_serializable_and_read_at_the_end() {
    let serve = |data: &mut _, transaction: Transaction| transaction.apply(data);
    let run =
        calmly(service("serial", BTreeMap::new, serve, Transaction::list_append).isolation(Level::StrictSerializable));
    run.assert_passed();
    assert!(run.outcome.properties[0].times > 50, "{:?}", run.outcome.properties);
    assert!(run.lines.contains(&"c1 [read k0, read k1, read k2, read k3]".to_owned()), "{:?}", run.lines);
}

#[test]
fn a_database_that_forgets_a_list_is_refused() {
    let serve = |data: &mut BTreeMap<_, Vec<_>>, transaction: Transaction| {
        data.retain(|_, list| list.len() < 5);
        transaction.apply(data)
    };
    let run = calmly(
        service("forgetful", BTreeMap::new, serve, Transaction::list_append).isolation(Level::StrictSerializable),
    );
    assert_eq!(run.violation().signature, "forgetful::isolation");
}

#[expect(clippy::ptr_arg, reason = "it is the `Apply` for a state of this type")]
fn teller<const CHECKS: bool>(balances: &mut Vec<i64>, operation: Operation) -> Output<Vec<i64>> {
    let Operation::Transfer { from, to, amount } = operation else { return Output::Found(Some(balances.clone())) };
    let is_covered = !CHECKS || balances[from as usize] >= amount;
    if is_covered {
        balances[from as usize] -= amount;
        balances[to as usize] += amount;
    }
    Output::Held(is_covered)
}

#[test]
fn a_bank_that_checks_each_balance_passes() {
    let run = calmly(service("careful", || BANK.initial(), teller::<true>, |draw| BANK.operation(draw)).bank(BANK));
    run.assert_passed();
    assert!(run.outcome.properties[0].times > 10, "{:?}", run.outcome.properties);
}

#[test]
fn a_bank_that_allows_debts_is_refused() {
    let run = calmly(service("careless", || BANK.initial(), teller::<false>, |draw| BANK.operation(draw)).bank(BANK));
    assert!(run.violation().message().ends_with("is negative"), "{:?}", run.violation());
}
