//! `openraft`: a replicated store of texts over HTTP.
//!
//! | module | content |
//! |---|---|
//! | `journal` | the log and the vote, in a file |
//! | `texts` | the state machine |
//! | `network` | the requests of one node to another |

mod journal;
mod network;
mod texts;

use std::collections::BTreeMap;
use std::error::Error;
use std::io::Cursor;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::post;
use axum::{Json, Router};
use openraft::error::{InitializeError, RaftError};
use openraft::raft::{AppendEntriesRequest, VoteRequest};
use openraft::{BasicNode, Config, Raft, SnapshotPolicy};
use squall_async::oracle::linearizability::model::map::{Action, Operation};
use squall_async::oracle::linearizability::{Answer, Map, Output};
use squall_async::{
    Checks, DurableMajority, Host, Program, ProgramContext, Scenario, Survival, Vocabulary, program, reached,
};
use tokio::net::TcpListener;
use tokio::time::{sleep, timeout};

use self::journal::Journal;
use self::network::Network;
use self::texts::Texts;
use crate::operations;

const PORT: u16 = 8080;

openraft::declare_raft_types!(
    /// The types of the store.
    Types: D = Operation, R = Output<String>
);

/// The source of answers to reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Reads {
    /// The leader, after a majority has confirmed that it still leads.
    Leader,
    /// Each node, from its own state. It may not know the latest writes yet.
    Any,
}

/// The store with linearizable reads.
pub fn store() -> Scenario {
    texts("foreign-async/openraft", Reads::Leader).build()
}

/// The store with reads from all nodes.
pub fn local_reads() -> Scenario {
    texts("foreign-async/openraft/local_reads", Reads::Any)
        .scenario(|builder| builder.must_fail("foreign-async::linearizability"))
        .build()
}

fn texts(name: &str, reads: Reads) -> Program<impl Checks<Vocabulary>, impl Survival<Vocabulary>> {
    program(name, move |place| serve(place, reads))
        .nodes(3..=5)
        .clients(2..=4, write_and_read)
        .operations(10..=30)
        .linearizable(Map::default())
        .survival(DurableMajority)
        .scenario(|builder| builder.about("Nodes replicate texts with `openraft`.").goals(&["answered"]))
}

/// The state for answering requests.
#[derive(Clone)]
struct Node {
    id: u64,
    raft: Raft<Types>,
    texts: Texts,
    reads: Reads,
}

async fn serve(place: ProgramContext, reads: Reads) -> Result<(), Box<dyn Error>> {
    let members: BTreeMap<u64, BasicNode> =
        (1..).zip(place.nodes()).map(|(id, host)| (id, BasicNode::new(host.at(PORT)))).collect();
    let own = place.nodes().iter().position(|host| host == place.host()).ok_or("the cluster lacks this node")?;
    let (id, texts) = (own as u64 + 1, Texts::default());
    let config = Config { snapshot_policy: SnapshotPolicy::Never, ..Config::default() }.validate()?;
    let raft = Raft::new(id, Arc::new(config), Network, Journal::open("/journal")?, texts.clone()).await?;
    match raft.initialize(members).await {
        // The cluster exists since an earlier boot, or another node was faster.
        Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {}
        Err(error) => return Err(error.into()),
    }
    let service = Router::new()
        .route("/", post(answer))
        .route("/append", post(append))
        .route("/vote", post(vote))
        .with_state(Node { id, raft, texts, reads });
    axum::serve(TcpListener::bind(place.host().at(PORT)).await?, service).await?;
    Ok(())
}

type Reply<T> = Json<Result<T, RaftError<u64>>>;

async fn append(
    State(node): State<Node>,
    Json(request): Json<AppendEntriesRequest<Types>>,
) -> Reply<openraft::raft::AppendEntriesResponse<u64>> {
    Json(node.raft.append_entries(request).await)
}

async fn vote(
    State(node): State<Node>,
    Json(request): Json<VoteRequest<u64>>,
) -> Reply<openraft::raft::VoteResponse<u64>> {
    Json(node.raft.vote(request).await)
}

/// Carries out an operation, or refuses it without any effect if another node leads.
async fn answer(
    State(node): State<Node>,
    Json(operation): Json<Operation>,
) -> Result<Json<Output<String>>, StatusCode> {
    let is_read = operation.action == Action::Get;
    if is_read && node.reads == Reads::Any {
        return Ok(Json(Output::Found(node.texts.get(&operation.key))));
    }
    if node.raft.current_leader().await != Some(node.id) {
        return Err(StatusCode::MISDIRECTED_REQUEST);
    }
    if is_read {
        node.raft.ensure_linearizable().await.map_err(|_| StatusCode::SERVICE_UNAVAILABLE)?;
        return Ok(Json(Output::Found(node.texts.get(&operation.key))));
    }
    // After `ForwardToLeader` a client must not try again: the node has deleted the entry, but another one may still commit it.
    let written = node.raft.client_write(operation).await.map_err(|_| StatusCode::SERVICE_UNAVAILABLE)?;
    Ok(Json(written.data))
}

async fn write_and_read(client: ProgramContext) {
    let web = reqwest::Client::new();
    let mut nodes = client.nodes().iter().cycle();
    let mut answer = async |operation: &Operation| {
        timeout(Duration::from_secs(1), ask(&web, &mut nodes, operation)).await.unwrap_or(Answer::Unknown)
    };
    for call in client.calls() {
        let operation = operations::random(call);
        call.record(operation.clone(), answer(&operation)).await;
        sleep(Duration::from_millis(call.below(100, "pause"))).await;
    }
    operations::read_all(&client, answer).await;
}

/// Asks one node after the other until one of them accepts the operation.
async fn ask<'a>(
    web: &reqwest::Client,
    nodes: &mut impl Iterator<Item = &'a Host>,
    operation: &Operation,
) -> Answer<Output<String>> {
    for node in nodes {
        match web.post(format!("http://{}", node.at(PORT))).json(operation).send().await {
            Ok(response) if response.status().is_success() => {
                reached("answered");
                return response.json().await.map_or(Answer::Unknown, Answer::Returned);
            }
            Ok(response) if response.status() == StatusCode::MISDIRECTED_REQUEST => {}
            Err(error) if error.is_connect() => {}
            _ => return Answer::Unknown,
        }
        sleep(Duration::from_millis(10)).await;
    }
    Answer::Unknown
}
