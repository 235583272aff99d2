//! The workload of a client.

use std::net::SocketAddr;
use std::time::Duration;

use squall_async::oracle::linearizability::model::map::Operation;
use squall_async::oracle::linearizability::{Answer, Output};
use squall_async::{ClientCall, ProgramContext, fact, reached};
use tokio::time::{Instant, sleep, timeout_at};

use super::finished::Finished;
use super::message::{self, Reply, Request};
use super::{PORT, Result};
use crate::operations;

/// A padding of this length exceeds the first windows of TCP and of HTTP/2.
const LARGE: usize = 70_000;

/// The way of a client to the server.
pub trait Connection: Sized {
    /// Whether the library connects again by itself. Otherwise a connection ends with its first failed exchange.
    const RECONNECTS: bool;

    async fn open(server: SocketAddr) -> Result<Self>;

    /// Sends a request at most once, because an append must not happen twice. Returns the whole reply.
    async fn exchange(&mut self, request: Vec<u8>) -> Result<Vec<u8>>;
}

pub async fn write_and_read<C: Connection>(place: ProgramContext) {
    let mut client = Client::<C> { server: place.nodes()[0].at(PORT), connection: None, asked: 0 };
    for call in place.calls() {
        if call.below(6, "fresh") == 0 {
            client.connection = None;
        }
        let operation = operations::random(call);
        call.record(operation.clone(), client.ask(&operation, Manner::random(call))).await;
        sleep(Duration::from_millis(call.below(200, "pause"))).await;
    }
    operations::read_all(&place, async |read| client.ask(read, Manner::FINAL).await).await;
    fact(&Finished);
}

/// The properties of an exchange that do not change its meaning.
struct Manner {
    request_padding: usize,
    reply_padding: usize,
    patience: Duration,
}

impl Manner {
    /// After the heal, messages of several packets must arrive.
    const FINAL: Manner = Manner { request_padding: 4_000, reply_padding: 4_000, patience: Duration::from_secs(10) };

    fn random(call: &ClientCall) -> Manner {
        // Large messages are rare, because they take most of the time of a run.
        let padding = |label| match call.below(64, label) {
            0 => LARGE + call.below(250_000, "length") as usize,
            1..8 => call.below(20_000, "length") as usize,
            _ => call.below(100, "length") as usize,
        };
        // Only a patient client sees a connection recover from a long outage.
        let patience = Duration::from_millis(if call.below(8, "patience") == 0 { 10_000 } else { 700 });
        Manner { request_padding: padding("request"), reply_padding: padding("reply"), patience }
    }
}

struct Client<C> {
    server: SocketAddr,
    connection: Option<C>,
    asked: u64,
}

impl<C: Connection> Client<C> {
    async fn ask(&mut self, operation: &Operation, manner: Manner) -> Answer<Output<String>> {
        let Manner { request_padding, reply_padding, patience } = manner;
        let deadline = Instant::now() + patience;
        let (mut connection, label) = match self.connection.take() {
            Some(connection) => (connection, "answered_reused"),
            None => match within(deadline, C::open(self.server)).await {
                Some(connection) => (connection, "answered_fresh"),
                None => return Answer::Rejected,
            },
        };
        self.asked += 1;
        let request = Request { number: self.asked, operation: operation.clone(), reply_padding };
        let reply = within(deadline, connection.exchange(message::encode(&request, request_padding))).await;
        self.connection = (reply.is_some() || C::RECONNECTS).then_some(connection);
        let Some(reply) = reply else { return Answer::Unknown };
        let Reply { number, output } = message::decode(&reply);
        assert_eq!(number, request.number, "the reply belongs to another request");
        reached(label);
        if request_padding.max(reply_padding) >= LARGE {
            reached("answered_large");
        }
        Answer::Returned(output)
    }
}

/// Returns the result of a step, or prints why it has none.
async fn within<T>(deadline: Instant, step: impl Future<Output = Result<T>>) -> Option<T> {
    let result = timeout_at(deadline, step).await.unwrap_or_else(|elapsed| Err(elapsed.into()));
    result.inspect_err(|error| println!("{error}")).ok()
}
