//! Who calls whom in a run, and which request each node is serving. Only a run that watches its points follows that.

use std::collections::{BTreeMap, BTreeSet};

use sim::sweep::Purpose;
use sim::{NodeId, content_hash};

use super::redis::RedisServers;

/// A request with more calls than this has probably got no response, as a subscription or a one-way message does not.
const STEPS_MAX: u32 = 32;

/// The open requests of one node that are remembered.
const SERVED_MAX: usize = 64;

/// A program with more different requests sends random names.
const ROUTES_MAX: usize = 4_096;

#[derive(Default)]
pub(super) struct CallGraph {
    callers: BTreeMap<NodeId, CallerKind>,
    /// The hashes of each calling group, called group, port and name of a request.
    routes: BTreeSet<u64>,
    /// Those of the pairs of groups that make the same request to each other.
    peers: BTreeSet<u64>,
    databases: BTreeSet<String>,
    pub(super) redis: RedisServers,
    /// The requests without a response, the latest last.
    served: BTreeMap<NodeId, Vec<OpenRequest>>,
    /// The context of the last undecoded request on each connection, by its fingerprint.
    contexts: BTreeMap<u64, RequestContext>,
}

/// What a process is to the services that it calls.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CallerKind {
    /// A service under test.
    Application,
    /// It is the application of a database, and only a test of any other service.
    Suite,
    /// A client, a workload or a command that prepares a service. Its author has not prepared it for errors that the service never sends.
    Harness,
}

struct OpenRequest {
    connection: u64,
    name: String,
    purpose: Purpose,
    /// The undecoded requests that the node has made since.
    steps: u32,
}

/// The place of a request in the work of its sender.
#[derive(Clone)]
pub(super) struct RequestContext {
    /// For example `(step 2 of "POST /orders")`.
    pub(super) words: String,
    /// That of the served request.
    pub(super) purpose: Purpose,
}

impl CallGraph {
    pub(super) fn on_boot(&mut self, id: NodeId, caller: CallerKind) {
        self.callers.insert(id, caller);
        self.served.remove(&id);
    }

    pub(super) fn caller(&self, id: NodeId) -> CallerKind {
        self.callers.get(&id).copied().unwrap_or(CallerKind::Harness)
    }

    pub(super) fn on_route(&mut self, from: &str, to: &str, port: u16, name: &str) {
        let route = |from, to| content_hash(&(from, to, port, name));
        if self.routes.contains(&route(to, from)) {
            self.peers.extend([(from, to), (to, from)].map(|pair| content_hash(&pair)));
        } else if self.routes.len() < ROUTES_MAX {
            self.routes.insert(route(from, to));
        }
    }

    /// Takes a group that has responded in the protocol of a database.
    pub(super) fn on_database(&mut self, group: &str) {
        if !self.databases.contains(group) {
            self.databases.insert(group.to_owned());
        }
    }

    /// Whether a group calls a member of its own cluster, and no dependency.
    ///
    /// In a Compose file each member is a group. But members make the same requests to each other, and two services with a webhook do
    /// not. A database that calls somebody is a replica, a sentinel or a pooler.
    pub(super) fn is_cluster(&self, from: &str, to: &str) -> bool {
        from == to || self.databases.contains(from) || self.peers.contains(&content_hash(&(from, to)))
    }

    pub(super) fn on_request(&mut self, server: NodeId, connection: u64, name: &str, purpose: Purpose) {
        self.on_response(server, connection);
        let served = self.served.entry(server).or_default();
        served.drain(..(served.len() + 1).saturating_sub(SERVED_MAX));
        served.push(OpenRequest { connection, name: name.to_owned(), purpose, steps: 0 });
    }

    pub(super) fn on_response(&mut self, server: NodeId, connection: u64) {
        if let Some(served) = self.served.get_mut(&server) {
            served.retain(|request| request.connection != connection);
        }
    }

    pub(super) fn on_close(&mut self, server: NodeId, connection: u64) {
        self.on_response(server, connection);
        self.contexts.remove(&connection);
        self.redis.on_end_of_sending(connection);
    }

    pub(super) fn is_serving(&self, node: NodeId) -> bool {
        self.served.get(&node).is_some_and(|served| !served.is_empty())
    }

    /// Takes an undecoded request. If its sender serves several requests, it probably works for the latest one.
    pub(super) fn take_step(&mut self, sender: NodeId, connection: u64) {
        let served = self.served.entry(sender).or_default();
        served.retain(|request| request.steps < STEPS_MAX);
        let Some(OpenRequest { name, purpose, steps, .. }) = served.last_mut() else {
            self.contexts.remove(&connection);
            return;
        };
        *steps += 1;
        self.contexts
            .insert(connection, RequestContext { words: format!("(step {steps} of {name})"), purpose: *purpose });
    }

    pub(super) fn context(&self, connection: u64) -> Option<RequestContext> {
        self.contexts.get(&connection).cloned()
    }
}
