//! A web service that runs each request in SQLite, on a thread and a connection of its own, and its clients.

use std::error::Error;
use std::fmt::Debug;
use std::net::SocketAddr;
use std::time::Duration;

use axum::http::StatusCode;
use axum::routing::post;
use axum::{Json, Router};
use rusqlite::{Connection, Transaction};
use serde::Serialize;
use serde::de::DeserializeOwned;
use squall_async::oracle::Draw;
use squall_async::oracle::linearizability::Answer;
use squall_async::{ClientCall, ProgramContext, reached};
use tokio::net::TcpListener;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, MissedTickBehavior, interval_at, sleep, timeout};

use super::{DURABLE, PATH, PORT, failed, sync_if_empty};

/// The time between two requests of a client.
const PERIOD: Duration = Duration::from_millis(50);

/// The status of a request that has failed.
pub struct Failure(StatusCode);

/// The request surely had no effect.
const REJECTED: StatusCode = StatusCode::SERVICE_UNAVAILABLE;

/// Each error before the commit rolls the transaction back.
impl From<rusqlite::Error> for Failure {
    fn from(error: rusqlite::Error) -> Failure {
        println!("{error}");
        Failure(REJECTED)
    }
}

/// A failed commit is no rejection: its record may be in the log, where the next start finds it.
pub fn commit(transaction: Transaction<'_>) -> Result<(), Failure> {
    transaction.commit().map_err(|error| Failure(failed(error)))
}

/// Creates the tables, and answers requests.
pub async fn serve<Request, Response>(
    node: ProgramContext,
    schema: String,
    handle: fn(&mut Connection, Request) -> Result<Response, Failure>,
) -> Result<(), Box<dyn Error>>
where
    Request: DeserializeOwned + Send + 'static,
    Response: Serialize + Send + 'static,
{
    sync_if_empty()?;
    // It stays open, because the last connection that closes copies the whole log into the database.
    let database = connect()?;
    database.pragma_update(None, "journal_mode", "WAL")?;
    database.execute_batch(DURABLE)?;
    database.execute_batch(&schema)?;
    let respond = move |Json(request)| async move {
        let result = spawn_blocking(move || handle(&mut connect()?, request)).await;
        result.expect("the handler does not panic").map(Json).map_err(|Failure(status)| status)
    };
    axum::serve(TcpListener::bind(node.host().at(PORT)).await?, Router::new().route("/", post(respond))).await?;
    Ok(())
}

fn connect() -> rusqlite::Result<Connection> {
    let database = Connection::open(PATH)?;
    database.busy_timeout(Duration::from_millis(200))?;
    database.pragma_update(None, "synchronous", "FULL")?;
    Ok(database)
}

/// Sends the requests of a workload. After the heal, it reads everything until it has an answer.
pub async fn send_all<Request, Response>(client: ProgramContext, workload: fn(Draw) -> Request)
where
    Request: Clone + Serialize + Debug,
    Response: Serialize + DeserializeOwned + Debug,
{
    let (web, service) = (reqwest::Client::new(), client.nodes()[0].at(PORT));
    let send = async |call: ClientCall| -> Answer<Response> {
        let request = workload(call.draw());
        let answer = timeout(Duration::from_millis(500), ask(&web, service, &request));
        call.record(request.clone(), async { answer.await.unwrap_or(Answer::Unknown) }).await
    };
    // All clients send on the same ticks, so their requests overlap, whichever earlier ones the shrinker removes.
    let mut ticks = interval_at(Instant::now() + PERIOD, PERIOD);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    for call in client.calls() {
        ticks.tick().await;
        send(*call).await;
    }
    while !matches!(send(client.final_call().await).await, Answer::Returned(_)) {
        sleep(Duration::from_millis(100)).await;
    }
}

async fn ask<Response: DeserializeOwned>(
    web: &reqwest::Client,
    service: SocketAddr,
    request: &impl Serialize,
) -> Answer<Response> {
    match web.post(format!("http://{service}/")).json(request).send().await {
        Ok(response) if response.status().is_success() => {
            reached("answered");
            response.json().await.map_or(Answer::Unknown, Answer::Returned)
        }
        Ok(response) if response.status() == REJECTED => Answer::Rejected,
        Err(error) if error.is_connect() => Answer::Rejected,
        _ => Answer::Unknown,
    }
}
