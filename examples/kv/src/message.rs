//! What clients and nodes send.

use serde::{Deserialize, Serialize};

/// A datagram between processes with addresses of type `A`. It may be lost, late or duplicated.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub enum Message<A> {
    /// A message between two nodes.
    Raft(raft::Message),
    /// A client's request. The client repeats it with the same id until it has an answer.
    Request(CallId, Request),
    /// The result of a request.
    Answer(CallId, Answer),
    /// The address of the leader, which the client should ask instead.
    Redirect(CallId, A),
}

/// The name of a call. A client makes one call at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct CallId {
    /// A number that no other client has ever had.
    pub client: u64,
    /// It rises with each call of this client.
    pub number: u32,
}

/// An operation on one key.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub enum Request {
    /// Reads the value of a key.
    Get(String),
    /// Sets a key to a value.
    Put(String, String),
}

impl Request {
    /// The limit for a key and its value together. An entry that fits into no datagram would block the log for ever.
    pub const SIZE_MAX: usize = 16 << 10;

    /// Returns the key.
    pub fn key(&self) -> &str {
        let (Request::Get(key) | Request::Put(key, _)) = self;
        key
    }
}

/// The result of a request.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Answer {
    /// The value of the key, if it has one.
    Found(Option<String>),
    /// A majority of the nodes has the put on disk.
    Stored,
    /// The put exceeds [`Request::SIZE_MAX`], and has no effect.
    TooLarge,
}

pub(crate) fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_allocvec(value).expect("plain data can be encoded")
}
