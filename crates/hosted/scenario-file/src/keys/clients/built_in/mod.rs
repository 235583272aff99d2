//! The key `clients.url`, which selects a built-in client.
//!
//! | module | holds |
//! |---|---|
//! | here | the servers of the URL |
//! | `redis`, `postgres`, `http` | the models and the settings of each protocol |

mod http;
mod postgres;
mod redis;

use campaign::{Origin, note_variable};
use clients::{self as built_in, Host, Scheme, Url, UrlError};
use programs::launch::layout::ClusterLayout;
use sim::NodeId;

pub(super) use self::http::RequestKeys;
use super::ClientKeys;
use crate::keys::table::ValueParser;
use crate::keys::tree::SyntaxNode;
use crate::keys::values::KeywordEnum;
use crate::mistake::{Mistake, Problem};
use crate::model::clients::{BuiltInClient, Model, Workload};

impl ValueParser for Url {
    type Value = Url;

    fn read(node: &SyntaxNode) -> Result<Url, Mistake> {
        let text = String::read(node)?;
        note_variable("url", &text, Origin::Scenario);
        text.parse().map_err(|error: UrlError| node.at.refuse(error))
    }
}

impl From<UrlError> for Problem {
    fn from(error: UrlError) -> Problem {
        Problem::Refused(error.to_string())
    }
}

/// The protocol may add to the operations that the workload skips.
pub(super) fn resolve(
    keys: &ClientKeys,
    url: &Url,
    workload: &mut Workload,
    layout: &ClusterLayout,
) -> Result<BuiltInClient, Mistake> {
    let at = &keys.url.at;
    let mut servers = Vec::new();
    for Host { name, port } in &url.hosts {
        let nodes = nodes_named(name, layout);
        if nodes.is_empty() {
            let groups = Vec::from_iter(layout.names());
            return Err(at.unexpected(name, format_args!("a host among {groups:?}, or one of their nodes")));
        }
        servers.extend(nodes.into_iter().map(|id| (id, *port)));
    }
    // A replica is a node, so the second server of a node would pass unread.
    let has_two_ports = servers.iter().any(|(id, port)| servers.iter().any(|other| other.0 == *id && other.1 != *port));
    at.require(
        workload.model != Model::Replicated || !has_two_ports,
        "one port for each node, because the model replicated takes each node for one replica",
    )?;
    let (model, protocol) = match url.scheme {
        Scheme::Redis | Scheme::Sentinel => {
            (model(keys, workload, redis::MODELS)?, redis::resolve(keys, url, workload)?)
        }
        Scheme::Postgres => (model(keys, workload, postgres::MODELS)?, postgres::resolve(keys, url, workload)?),
        Scheme::Http => (model(keys, workload, http::MODELS)?, http::resolve(keys, url, workload, layout)?),
    };
    Ok(BuiltInClient { key: at.to_string(), protocol, model, servers })
}

/// Returns the nodes of a group, or else the one node with this name that each seed has.
pub(super) fn nodes_named(name: &str, layout: &ClusterLayout) -> Vec<NodeId> {
    match layout.names().position(|group| group == name) {
        Some(group) => layout.members(group).collect(),
        None => (1..=*layout.nodes().start()).map(NodeId::node).filter(|id| layout.host_name(*id) == name).collect(),
    }
}

fn model(
    keys: &ClientKeys,
    workload: &Workload,
    models: &[(Model, built_in::Model)],
) -> Result<built_in::Model, Mistake> {
    let find = |wanted| models.iter().find(|(model, _)| *model == wanted).map(|(_, own)| *own);
    find(workload.model).ok_or_else(|| {
        let words = Model::words().into_iter().filter(|(_, model)| find(*model).is_some());
        let words = Vec::from_iter(words.map(|(word, _)| word)).join("`, `");
        keys.model.at.expected(format_args!("one of `{words}` with this `url`, or else a `command`"))
    })
}
