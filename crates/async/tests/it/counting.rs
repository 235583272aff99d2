//! The clients of a counter, which they increase over TCP.

use std::time::Duration;

use oracle::linearizability::model::counter::Operation;
use oracle::linearizability::{Answer, Counter, Output};
use sim::{AllReturn, Checks, Survival};
use squall_async::{Program, ProgramContext, Vocabulary, reached};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

pub fn with_counting_clients(server: Program) -> Program<impl Checks<Vocabulary>, impl Survival<Vocabulary>> {
    server
        .nodes(1..=1)
        .clients(2..=3, async |client: ProgramContext| {
            for call in client.calls() {
                let amount = call.below(2, "amount") as i64;
                call.record(Operation::AddAndRead(amount), add(client.nodes()[0].at(80), amount)).await;
                sleep(Duration::from_millis(20)).await;
            }
        })
        .linearizable(Counter::default())
        .survival(AllReturn)
        .scenario(|builder| builder.goals(&["answered"]).operations(20..=60))
}

async fn add(server: std::net::SocketAddr, amount: i64) -> Answer<Output<i64>> {
    let ask = async {
        let mut stream = TcpStream::connect(server).await?;
        stream.write_i64(amount).await?;
        stream.read_i64().await
    };
    match timeout(Duration::from_millis(500), ask).await {
        Ok(Ok(count)) => {
            reached("answered");
            Answer::Returned(Output::Found(Some(count)))
        }
        Ok(Err(_)) | Err(_) => Answer::Unknown,
    }
}
