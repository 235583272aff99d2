//! The API for clients and operators. `docs/systems/store.md` lists its requests.

use std::fmt::Display;
use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::rejection::StringRejection;
use axum::extract::{DefaultBodyLimit, Path, Query, Request, State};
use axum::http::header::ETAG;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse, Response};
use axum::{Json, Router, routing};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use store::{Action, Batch, NodeId, Operation, Output, Status};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep, timeout};

use crate::driver::{Command, Failure};
use crate::metrics::Metrics;
use crate::preconditions::{Current, Preconditions, Unmet, tag};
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
            .route("/kv/{partition}", routing::get(scan).post(batch))
            .route("/members/{id}", routing::delete(remove))
            .route("/status", routing::get(status))
            .route("/metrics", routing::get(metrics))
            .route_layer(middleware::from_fn(untagged))
            .route("/kv/{partition}/{*key}", routing::get(get).put(put).delete(delete))
            .fallback(unknown_path)
            .method_not_allowed_fallback(unknown_method)
            .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
            .layer(middleware::from_fn_with_state(self.clone(), timed))
            .with_state(self)
    }

    async fn run(&self, partition: &str, action: Action) -> Answer<Output> {
        let operation = Operation { partition: partition.to_owned(), action };
        self.ask(|reply| Command::Run(operation, reply)).await?.map_err(|failure| match failure {
            Failure::TooLarge(error) => refusal(StatusCode::PAYLOAD_TOO_LARGE, error),
            Failure::Expired(error) => refusal(StatusCode::SERVICE_UNAVAILABLE, error),
        })
    }

    async fn value(&self, partition: &str, key: &str) -> Answer<Option<String>> {
        match self.run(partition, Action::Get(key.to_owned())).await? {
            Output::Value(value) => Ok(value),
            output => unreachable!("a read has returned {output:?}"),
        }
    }

    /// Sets or removes a key. The store compares only values, so preconditions need a read and a compare-and-swap.
    async fn write(&self, Path((partition, key)): Key, uri: &Uri, headers: &HeaderMap, new: Option<String>) -> Answer {
        let Condition { expect } = parameters(uri)?;
        let preconditions =
            Preconditions::of_write(headers).map_err(|reason| refusal(StatusCode::BAD_REQUEST, reason))?;
        if preconditions.is_empty() {
            let expect = expect.map(|old| (key.clone(), Some(old))).into_iter().collect();
            return respond(self.run(&partition, Action::Write(Batch { expect, set: [(key, new)].into() })).await?);
        }
        loop {
            let old = self.value(&partition, &key).await?;
            preconditions
                .check(old.as_deref().map(tag).as_deref().map_or(Current::Missing, Current::Tagged))
                .map_err(failed)?;
            if expect.is_some() && expect != old {
                return respond(Output::Conflict);
            }
            // After a conflict, the new value may meet the conditions too.
            if self.run(&partition, Action::compare_and_swap(&key, old, new.clone())).await? == Output::Written {
                return respond(Output::Written);
            }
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

/// Handles the preconditions for all resources but keys. They have no entity tags, and no compare-and-swap covers them as a whole.
async fn untagged(request: Request, next: Next) -> Answer {
    let preconditions = Preconditions::of_read(request.headers());
    if !preconditions.is_empty() && !request.method().is_safe() {
        let reason = "expected If-Match and If-None-Match only for a key; a batch has `expect`";
        return Err(refusal(StatusCode::BAD_REQUEST, reason));
    }
    conditional(next.run(request).await, preconditions.check(Current::Untagged))
}

async fn get(api: State<Api>, Path((partition, key)): Key, uri: Uri, headers: HeaderMap) -> Answer {
    let (NoParameters {}, preconditions) = (parameters(&uri)?, Preconditions::of_read(&headers));
    let Some(value) = api.value(&partition, &key).await? else { return respond(Output::Value(None)) };
    let tag = tag(&value);
    let response = conditional(value.into_response(), preconditions.check(Current::Tagged(&tag)))?;
    Ok(([(ETAG, tag)], response).into_response())
}

async fn put(api: State<Api>, key: Key, uri: Uri, headers: HeaderMap, value: Text) -> Answer {
    let value = text(value)?;
    let tag = tag(&value);
    Ok(([(ETAG, tag)], api.write(key, &uri, &headers, Some(value)).await?).into_response())
}

async fn delete(api: State<Api>, key: Key, uri: Uri, headers: HeaderMap) -> Answer {
    api.write(key, &uri, &headers, None).await
}

async fn scan(api: State<Api>, Path(partition): Path<String>, uri: Uri) -> Answer {
    let Bounds { from, limit } = parameters(&uri)?;
    let scan = Action::Scan { from: from.unwrap_or_default(), limit: limit.map_or(1_000, NonZeroU32::get) };
    respond(api.run(&partition, scan).await?)
}

/// Reads JSON whatever the content type, because `curl -d` declares a form.
async fn batch(api: State<Api>, Path(partition): Path<String>, uri: Uri, body: Text) -> Answer {
    let NoParameters {} = parameters(&uri)?;
    let invalid = |error| refusal(StatusCode::BAD_REQUEST, format!("expected a batch in JSON: {error}"));
    respond(api.run(&partition, Action::Write(serde_json::from_str(&text(body)?).map_err(invalid)?)).await?)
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

fn respond(output: Output) -> Answer {
    match output {
        Output::Value(Some(value)) => Ok(value.into_response()),
        Output::Page(page) => Ok(Json(page).into_response()),
        Output::Written => Ok(StatusCode::NO_CONTENT.into_response()),
        Output::Value(None) => Err(refusal(StatusCode::NOT_FOUND, "the key does not exist")),
        Output::Conflict => {
            Err(refusal(StatusCode::CONFLICT, "a key does not have its expected value; nothing was written"))
        }
    }
}

/// Returns the response to a read under its preconditions. They do not hide an error (RFC 9110 §13.2.1).
fn conditional(response: Response, verdict: Result<(), Unmet>) -> Answer {
    match verdict {
        Err(Unmet::IfNoneMatch) if response.status().is_success() => Ok(StatusCode::NOT_MODIFIED.into_response()),
        Err(unmet) if response.status().is_success() => Err(failed(unmet)),
        _ => Ok(response),
    }
}

fn failed(unmet: Unmet) -> Refusal {
    let name = if unmet == Unmet::IfMatch { "If-Match" } else { "If-None-Match" };
    refusal(StatusCode::PRECONDITION_FAILED, format!("the condition of {name} is false; nothing was written"))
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
