//! The servers that a suite and its set-up reach on `localhost`.

use std::collections::BTreeMap;
use std::net::SocketAddrV4;

use os::message::Port;
use programs::vocabulary::Vocabulary;
use sim::Io;

use super::progress;
use crate::model::ScenarioDescription;

/// Notes the open ports of this node. A TOML file declares none, so each of them counts as published.
pub(super) fn note_ports(open: &[Port], io: &Io<'_, Vocabulary>) {
    let ports = open.iter().filter(|port| port.is_tcp).map(|port| (io.id(), port.number));
    progress::with(io, |progress| progress.opened_ports.extend(ports));
}

/// Returns the server behind each port of `localhost`.
pub(super) fn servers(description: &ScenarioDescription, io: &Io<'_, Vocabulary>) -> BTreeMap<u16, SocketAddrV4> {
    let mut servers = BTreeMap::new();
    let has_tests = description.suite.is_some() || description.test_runner.is_some();
    if !has_tests {
        return servers;
    }
    let (layout, opened) = (&description.layout, progress::with(io, |progress| progress.opened_ports.clone()));
    let mut nodes =
        Vec::from_iter(io.nodes().iter().filter_map(|id| Some((*id, &description.nodes[layout.group_of(*id)?]))));
    // A standby has the port of its primary, and starts after it.
    nodes.sort_by_key(|(_, group)| !group.after.is_empty());
    for (id, group) in nodes {
        let pairs = match &group.service {
            Some(service) => service.published.clone(),
            None => opened.iter().filter(|(node, _)| *node == id).map(|(_, port)| (*port, *port)).collect(),
        };
        for (outer, own) in pairs {
            servers.entry(outer).or_insert(SocketAddrV4::new(layout.addresses.of(id), own));
        }
    }
    servers
}
