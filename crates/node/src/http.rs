//! The API for clients and operators. `docs/systems/store.md` lists its requests.

use std::fmt::Display;
use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::rejection::StringRejection;
use axum::extract::{DefaultBodyLimit, Path, Query, Request, State};
use axum::http::{Method, StatusCode, Uri};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::{Json, Router, routing};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use store::{Action, NodeId, Operation, Output, Status};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep, timeout};

use crate::driver::{Command, Failure};
use crate::metrics::Metrics;
use crate::report::Report;

#[derive(Clone)]
pub(crate) struct Api {
    pub(crate) commands: mpsc::Sender<Command>,
    pub(crate) metrics: Arc<Metrics>,
    pub(crate) tick: Duration,
    pub(crate) timeout: Duration,
}

/// A status other than success, with one line of text.
type Refusal = (StatusCode, String);
type Answer<T = Response> = Result<T, Refusal>;
type Key = Path<(String, String)>;
type Text = Result<String, StringRejection>;

/// A misspelt condition must not turn into a plain write, so unknown parameters are errors.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Condition {
    expect: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Bounds {
    from: Option<String>,
    limit: Option<NonZeroU32>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NoParameters {}

/// This leaves room for the syntax of JSON. The store applies the exact limit.
const BODY_BYTES_MAX: usize = 4 * Operation::BYTES_MAX;

impl Api {
    pub(crate) fn router(self) -> Router {
        Router::new()
            .route("/kv/{partition}/{*key}", routing::get(get).put(put).delete(delete))
            .route("/kv/{partition}", routing::get(scan).post(batch))
            .route("/members/{id}", routing::delete(remove))
            .route("/status", routing::get(status))
            .route("/metrics", routing::get(metrics))
            .fallback(unknown_path)
            .method_not_allowed_fallback(unknown_method)
            .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
            .layer(middleware::from_fn_with_state(self.clone(), timed))
            .with_state(self)
    }

    async fn run(&self, partition: String, action: Action) -> Answer {
        match self.ask(|reply| Command::Run(Operation { partition, action }, reply)).await? {
            Ok(Output::Value(Some(value))) => Ok(value.into_response()),
            Ok(Output::Page(page)) => Ok(Json(page).into_response()),
            Ok(Output::Written) => Ok(StatusCode::NO_CONTENT.into_response()),
            Ok(Output::Value(None)) => Err(refusal(StatusCode::NOT_FOUND, "the key does not exist")),
            Ok(Output::Conflict) => {
                Err(refusal(StatusCode::CONFLICT, "a key does not have its expected value; nothing was written"))
            }
            Err(Failure::TooLarge(error)) => Err(refusal(StatusCode::PAYLOAD_TOO_LARGE, error)),
            Err(Failure::Expired(error)) => Err(refusal(StatusCode::SERVICE_UNAVAILABLE, error)),
        }
    }

    async fn status(&self) -> Answer<Status> {
        self.ask(Command::Status).await
    }

    async fn ask<T>(&self, command: impl FnOnce(oneshot::Sender<T>) -> Command) -> Answer<T> {
        let (reply, answer) = oneshot::channel();
        // A failure drops `reply`.
        _ = self.commands.send(command(reply)).await;
        answer.await.map_err(|_| {
            refusal(StatusCode::SERVICE_UNAVAILABLE, "the node has stopped; a write may still take effect")
        })
    }
}

/// Limits and measures the time of a request.
async fn timed(State(api): State<Api>, request: Request, next: Next) -> Response {
    let start = Instant::now();
    let caveat = if request.method() == Method::GET { "" } else { "; the request may still take effect" };
    let response = timeout(api.timeout, next.run(request)).await.unwrap_or_else(|_| {
        let reason = format!("the cluster did not answer within {:?}{caveat}", api.timeout);
        refusal(StatusCode::SERVICE_UNAVAILABLE, reason).into_response()
    });
    api.metrics.count_request(response.status().as_str(), start.elapsed());
    response
}

async fn get(api: State<Api>, Path((partition, key)): Key, uri: Uri) -> Answer {
    let NoParameters {} = parameters(&uri)?;
    api.run(partition, Action::Get(key)).await
}

async fn put(api: State<Api>, Path((partition, key)): Key, uri: Uri, value: Text) -> Answer {
    let value = text(value)?;
    let action = match parameters::<Condition>(&uri)?.expect {
        Some(old) => Action::compare_and_swap(&key, Some(old), Some(value)),
        None => Action::put(key, value),
    };
    api.run(partition, action).await
}

async fn delete(api: State<Api>, Path((partition, key)): Key, uri: Uri) -> Answer {
    let action = match parameters::<Condition>(&uri)?.expect {
        Some(old) => Action::compare_and_swap(&key, Some(old), None),
        None => Action::delete(key),
    };
    api.run(partition, action).await
}

async fn scan(api: State<Api>, Path(partition): Path<String>, uri: Uri) -> Answer {
    let Bounds { from, limit } = parameters(&uri)?;
    api.run(partition, Action::Scan { from: from.unwrap_or_default(), limit: limit.map_or(1_000, NonZeroU32::get) })
        .await
}

/// Reads JSON whatever the content type, because `curl -d` declares a form.
async fn batch(api: State<Api>, Path(partition): Path<String>, uri: Uri, body: Text) -> Answer {
    let NoParameters {} = parameters(&uri)?;
    let invalid = |error| refusal(StatusCode::BAD_REQUEST, format!("expected a batch in JSON: {error}"));
    api.run(partition, Action::Write(serde_json::from_str(&text(body)?).map_err(invalid)?)).await
}

async fn remove(api: State<Api>, Path(name): Path<String>) -> Answer<StatusCode> {
    let unknown = || refusal(StatusCode::NOT_FOUND, format!("this node knows no member {name}"));
    let node = NodeId(name.trim_start_matches('n').parse().map_err(|_| unknown())?);
    let placement = api.status().await?.placement;
    if !placement.members.contains_key(&node) {
        return Err(unknown());
    }
    let expected = placement.replication_factor;
    let left = placement.members.keys().filter(|other| **other != node && !placement.is_removed(**other)).count();
    if left < expected {
        let reason = format!("expected at least {expected} other members, found {left}: join a replacement first");
        return Err(refusal(StatusCode::CONFLICT, reason));
    }
    while !api.status().await?.placement.is_removed(node) {
        _ = api.commands.send(Command::Remove(node)).await;
        sleep(api.tick).await;
    }
    Ok(StatusCode::NO_CONTENT)
}

async fn status(api: State<Api>) -> Answer<Json<Report>> {
    Ok(Json(Report::new(&api.status().await?)))
}

async fn metrics(api: State<Api>) -> Answer<String> {
    Ok(api.metrics.render(&api.status().await?))
}

async fn unknown_path(uri: Uri) -> Refusal {
    let expected = "/kv/PARTITION/KEY, /kv/PARTITION, /members/ID, /status or /metrics";
    refusal(StatusCode::NOT_FOUND, format!("expected {expected}, received {}", uri.path()))
}

async fn unknown_method(method: Method) -> Refusal {
    let expected = "GET, PUT or DELETE for a key, GET or POST for a partition, or DELETE for a member";
    refusal(StatusCode::METHOD_NOT_ALLOWED, format!("expected {expected}, received {method}"))
}

fn parameters<T: DeserializeOwned>(uri: &Uri) -> Answer<T> {
    Query::try_from_uri(uri).map(|query| query.0).map_err(|error| refusal(error.status(), error.body_text()))
}

fn text(body: Text) -> Answer<String> {
    body.map_err(|rejection| match rejection.status() {
        status @ StatusCode::PAYLOAD_TOO_LARGE => {
            let expected = Operation::BYTES_MAX;
            refusal(
                status,
                format!("expected at most {expected} bytes of keys and values, received over {BODY_BYTES_MAX}"),
            )
        }
        status => refusal(status, rejection.body_text()),
    })
}

fn refusal(status: StatusCode, reason: impl Display) -> Refusal {
    (status, format!("{reason}\n"))
}
