//! The replicated state machine: a map that carries out each request once.

use std::collections::BTreeMap;

use oracle::consensus::Acknowledged;
use oracle::linearizability::model::map::Operation;
use oracle::linearizability::{Map, Model};
use sim::NodeId;

use super::message::{Reply, Request};

/// Texts under keys, and the last answer for each client.
#[derive(Default)]
pub(crate) struct Machine {
    texts: BTreeMap<String, Map>,
    answered: BTreeMap<NodeId, (u32, Reply)>,
}

impl Machine {
    /// Carries out the request of a log entry.
    ///
    /// A repeated request gets its first answer again. Returns `None` if the client has a later operation already.
    pub(crate) fn apply(&mut self, request: &Request, entry: Acknowledged) -> Option<Reply> {
        match self.answered.get(&request.client) {
            Some((last, reply)) if *last == request.ordinal => return Some(reply.clone()),
            Some((last, _)) if *last > request.ordinal => return None,
            _ => {}
        }
        let text = self.texts.entry(request.operation.key.clone()).or_default();
        let reply = Reply { output: text.apply(&request.operation), entry: Some(entry) };
        self.answered.insert(request.client, (request.ordinal, reply.clone()));
        Some(reply)
    }

    /// Returns the answer to a `get`.
    pub(crate) fn get(&self, operation: &Operation) -> Reply {
        let mut text = self.texts.get(&operation.key).cloned().unwrap_or_default();
        Reply { output: text.apply(operation), entry: None }
    }
}
