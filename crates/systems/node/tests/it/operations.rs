//! The operations of the scenario `store`, over HTTP.

use std::time::Duration;

use node::{HttpClient, HttpError};
use oracle::linearizability::Answer;
use store::{Action, Operation, Output};

use crate::processes::eventually;

pub async fn run(client: &HttpClient, address: &str, Operation { partition, action }: &Operation) -> Answer<Output> {
    let (method, rest, body) = request(action);
    Answer::Returned(match (client.send(method, &format!("{address}/kv/{partition}{rest}"), &body).await, action) {
        (Err(HttpError::Unsent(_)), _) => return Answer::Rejected,
        (Err(HttpError::Unanswered(_)) | Ok((503, _)), _) => return Answer::Unknown,
        (Ok((200, value)), Action::Get(_)) => Output::Value(Some(value)),
        (Ok((404, _)), Action::Get(_)) => Output::Value(None),
        (Ok((200, page)), Action::Scan { .. }) => Output::Page(serde_json::from_str(&page).expect("a page is JSON")),
        (Ok((204, _)), Action::Write(_)) => Output::Written,
        (Ok((409, _)), Action::Write(_)) => Output::Conflict,
        (Ok(response), _) => panic!("{action:?} got {response:?}"),
    })
}

/// Sends a request as soon as the cluster serves, and returns the status and the body.
pub async fn send(method: &str, address: &str, path: &str, body: &str) -> (u16, String) {
    let (client, target) = (HttpClient::new(Duration::from_secs(10)), format!("{address}{path}"));
    eventually(&target, async || client.send(method, &target, body).await.ok().filter(|(status, _)| *status != 503))
        .await
}

/// Returns the method, the path after the partition, and the body. It uses the short forms where they fit.
fn request(action: &Action) -> (&'static str, String, String) {
    let batch = match action {
        Action::Get(key) => return ("GET", format!("/{key}"), String::new()),
        Action::Scan { from, limit } => return ("GET", format!("?from={from}&limit={limit}"), String::new()),
        Action::Write(batch) => batch,
    };
    let (rest, value) = match (&Vec::from_iter(&batch.expect)[..], &Vec::from_iter(&batch.set)[..]) {
        ([], [(key, value)]) => (format!("/{key}"), *value),
        ([(compared, Some(old))], [(key, value)]) if compared == key => (format!("/{key}?expect={old}"), *value),
        _ => return ("POST", String::new(), serde_json::to_string(batch).expect("a batch is plain data")),
    };
    (if value.is_some() { "PUT" } else { "DELETE" }, rest, value.clone().unwrap_or_default())
}
