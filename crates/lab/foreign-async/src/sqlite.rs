//! A web service that saves texts in SQLite: `axum`, and `rusqlite` in WAL mode.
//!
//! No client sees a commit that a power loss can take back. That needs two precautions, and the scenarios [`few_syncs`] and
//! [`no_checkpoint`] show the need for each. A third one protects the creation of the database.
//!
//! The services of [`lists`] and [`bank`] run concurrent transactions, with the same precautions.

pub mod bank;
pub mod lists;
mod web;

use std::error::Error;
use std::fs::{self, File};
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::routing::get;
use rusqlite::{Connection, OptionalExtension};
use squall_async::oracle::linearizability::model::map::{Action, Operation};
use squall_async::oracle::linearizability::{Answer, Map, Output};
use squall_async::{
    AllReturn, Case, Checks, Fault, Item, Plan, Program, ProgramContext, Scenario, Survival, Target, Time, Vocabulary,
    program, reached,
};
use tokio::net::TcpListener;
use tokio::time::{sleep, timeout};

use crate::operations;

const PORT: u16 = 8080;

const PATH: &str = "/data.db";

const DURABLE: &str = "PRAGMA synchronous = FULL; PRAGMA wal_checkpoint";

/// Many services use this, because it is faster. SQLite then syncs only at a checkpoint.
const FEW_SYNCS: &str = "PRAGMA synchronous = NORMAL; PRAGMA wal_checkpoint";

/// A restarted service then shows commits that exist only in the page cache.
const NO_CHECKPOINT: &str = "PRAGMA synchronous = FULL";

/// The service with durable answers.
pub fn durable() -> Scenario {
    texts("foreign-async/sqlite", DURABLE).build()
}

/// The service with `synchronous = NORMAL`.
pub fn few_syncs() -> Scenario {
    texts("foreign-async/sqlite/few-syncs", FEW_SYNCS).scenario(|builder| builder.must_fail(FORGOTTEN)).build()
}

/// The service without a checkpoint at its start.
pub fn no_checkpoint() -> Scenario {
    texts("foreign-async/sqlite/no-checkpoint", NO_CHECKPOINT)
        .scenario(|builder| builder.arrange(end_during_syncs).must_fail(FORGOTTEN))
        .build()
}

const FORGOTTEN: &str = "foreign-async::linearizability";

/// Twice a second, the process ends during a sync, and the machine soon after. Without this plan, only one seed in 200 does so.
fn end_during_syncs(case: &mut Case) {
    let heal_ms = case.plan.heal.at_ns.as_nanos() / 1_000_000;
    for (start_ms, id) in (0..heal_ms).step_by(500).zip((Plan::ARRANGED_IDS..).step_by(3)) {
        let item = |id, after_ms, fault, lasts_ms: u64| {
            Item::at(Time::from_nanos((start_ms + after_ms) * 1_000_000), fault, Target::Node(case.nodes[0]))
                .lasting_ns(lasts_ms * 1_000_000)
                .with_id(id)
        };
        case.plan.items.extend([
            item(id, 0, Fault::DiskStall, 150),
            item(id + 1, 100, Fault::Stop, 1),
            item(id + 2, 149, Fault::Crash, 1),
        ]);
    }
}

fn texts(name: &str, settings: &'static str) -> Program<impl Checks<Vocabulary>, impl Survival<Vocabulary>> {
    program(name, move |place| serve(place.host().at(PORT), settings))
        .nodes(1..=1)
        .clients(2..=4, write_and_read)
        .operations(20..=60)
        .linearizable(Map::default())
        .survival(AllReturn)
        .scenario(|builder| builder.about("A web service saves texts in SQLite.").goals(&["answered"]))
}

type Database = Arc<Mutex<Connection>>;

async fn serve(address: SocketAddr, settings: &str) -> Result<(), Box<dyn Error>> {
    sync_if_empty()?;
    let database = Connection::open(PATH)?;
    database.pragma_update(None, "journal_mode", "WAL")?;
    database.execute_batch(settings)?;
    database.execute("CREATE TABLE IF NOT EXISTS texts (key TEXT PRIMARY KEY, text TEXT NOT NULL)", ())?;
    let texts = get(read).put(write).post(append).delete(remove);
    let service = Router::new().route("/{key}", texts).with_state(Arc::new(Mutex::new(database)));
    axum::serve(TcpListener::bind(address).await?, service).await?;
    Ok(())
}

/// A process can end between the rollback of a new database and its sync. SQLite then removes the journal of the empty file, and a crash
/// brings back a torn first page that nothing repairs.
fn sync_if_empty() -> io::Result<()> {
    match fs::metadata(PATH) {
        Ok(file) if file.len() == 0 => File::open(PATH)?.sync_all(),
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

async fn read(State(database): State<Database>, Path(key): Path<String>) -> Result<String, StatusCode> {
    let text = lock(&database).query_row("SELECT text FROM texts WHERE key = ?1", [key], |row| row.get(0)).optional();
    text.map_err(failed)?.ok_or(StatusCode::NOT_FOUND)
}

async fn write(State(database): State<Database>, Path(key): Path<String>, text: String) -> Result<(), StatusCode> {
    execute(&database, "INSERT INTO texts VALUES (?1, ?2) ON CONFLICT DO UPDATE SET text = ?2", &[&key, &text])
}

async fn append(State(database): State<Database>, Path(key): Path<String>, text: String) -> Result<(), StatusCode> {
    execute(&database, "INSERT INTO texts VALUES (?1, ?2) ON CONFLICT DO UPDATE SET text = text || ?2", &[&key, &text])
}

async fn remove(State(database): State<Database>, Path(key): Path<String>) -> Result<(), StatusCode> {
    execute(&database, "DELETE FROM texts WHERE key = ?1", &[&key])
}

fn execute(database: &Database, statement: &str, values: &[&String]) -> Result<(), StatusCode> {
    lock(database).execute(statement, rusqlite::params_from_iter(values)).map(drop).map_err(failed)
}

fn lock(database: &Database) -> MutexGuard<'_, Connection> {
    database.lock().unwrap_or_else(PoisonError::into_inner)
}

fn failed(error: rusqlite::Error) -> StatusCode {
    println!("{error}");
    StatusCode::INTERNAL_SERVER_ERROR
}

async fn write_and_read(client: ProgramContext) {
    let service = client.nodes()[0].at(PORT);
    let web = reqwest::Client::new();
    let answer = async |operation: &Operation| {
        let answer = timeout(Duration::from_millis(500), ask(&web, service, operation)).await;
        answer.ok().and_then(Result::ok).flatten().map_or(Answer::Unknown, Answer::Returned)
    };
    for call in client.calls() {
        let operation = operations::random(call);
        call.record(operation.clone(), answer(&operation)).await;
        sleep(Duration::from_millis(call.below(40, "pause"))).await;
    }
    operations::read_all(&client, answer).await;
}

/// Sends a request. Returns nothing if the service has failed: the request may have taken effect.
async fn ask(
    web: &reqwest::Client,
    service: SocketAddr,
    Operation { key, action }: &Operation,
) -> reqwest::Result<Option<Output<String>>> {
    let address = format!("http://{service}/{key}");
    let request = match action {
        Action::Put(text) => web.put(address).body(text.clone()),
        Action::Append(text) => web.post(address).body(text.clone()),
        Action::Delete => web.delete(address),
        _ => web.get(address),
    };
    let response = request.send().await?;
    if response.status().is_server_error() {
        return Ok(None);
    }
    reached("answered");
    let text = response.status().is_success().then_some(response.text().await?);
    Ok(Some(if *action == Action::Get { Output::Found(text) } else { Output::Done }))
}
