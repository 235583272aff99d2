//! The operations of clients that save texts.

use std::time::Duration;

use squall_async::oracle::linearizability::model::map::{Action, Operation};
use squall_async::oracle::linearizability::{Answer, Output};
use squall_async::{ClientCall, ProgramContext};
use tokio::time::sleep;

const KEYS: u64 = 2;

/// Selects a read or a write of one of two keys.
pub fn random(call: &ClientCall) -> Operation {
    let text = format!("({})", call.below(1 << 20, "text"));
    let action = match call.below(8, "action") {
        0..4 => Action::Get,
        4..6 => Action::Append(text),
        6 => Action::Put(text),
        _ => Action::Delete,
    };
    Operation { key: format!("k{}", call.below(KEYS, "key")), action }
}

/// Reads each key after the heal, until it has an answer.
pub async fn read_all(client: &ProgramContext, mut ask: impl AsyncFnMut(&Operation) -> Answer<Output<String>>) {
    for key in 0..KEYS {
        let read = Operation { key: format!("k{key}"), action: Action::Get };
        while !matches!(client.final_call().await.record(read.clone(), ask(&read)).await, Answer::Returned(_)) {
            sleep(Duration::from_millis(100)).await;
        }
    }
}
