//! Requests and replies: a line of JSON, and then a padding that depends on this line.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use squall_async::oracle::linearizability::Output;
use squall_async::oracle::linearizability::model::map::Operation;

#[derive(Serialize, Deserialize)]
pub struct Request {
    pub number: u64,
    pub operation: Operation,
    pub reply_padding: usize,
}

#[derive(Serialize, Deserialize)]
pub struct Reply {
    /// The number of the request.
    pub number: u64,
    pub output: Output<String>,
}

pub fn encode(content: &impl Serialize, padding_len: usize) -> Vec<u8> {
    let line = serde_json::to_vec(&(content, padding_len)).expect("messages are plain data");
    [&line[..], b"\n", &padding(&line, padding_len)].concat()
}

/// # Panics
/// If a byte is wrong or missing. Each transport promises a whole message or an error.
pub fn decode<T: DeserializeOwned>(message: &[u8]) -> T {
    let end = message.iter().position(|byte| *byte == b'\n').expect("a message begins with a line");
    let (line, rest) = (&message[..end], &message[end + 1..]);
    let (content, padding_len) = serde_json::from_slice(line).expect("the line is intact");
    assert_eq!(rest.len(), padding_len, "the padding has another length");
    assert!(rest == padding(line, padding_len), "the padding is damaged");
    content
}

/// The bytes never repeat, so parts in a wrong order differ too.
fn padding(line: &[u8], len: usize) -> Vec<u8> {
    let (seed, mut bytes) = (sim::content_hash(line), vec![0; len.next_multiple_of(8)]);
    for (word, index) in bytes.as_chunks_mut().0.iter_mut().zip(0..) {
        *word = sim::mix(seed, index).to_le_bytes();
    }
    bytes.truncate(len);
    bytes
}
