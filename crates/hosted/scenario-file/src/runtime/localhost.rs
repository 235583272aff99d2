//! The servers that a suite, its set-up and an application reach on `localhost`.

use std::collections::BTreeMap;
use std::net::SocketAddrV4;

use os::message::Port;
use programs::launch::setup::{BootSettings, Setup};
use programs::vocabulary::Vocabulary;
use sim::Io;

use super::progress;
use crate::model::ScenarioDescription;
use crate::model::nodes::NodeGroup;

/// Notes the open ports of this node. A TOML file declares none, so each of them counts as published.
pub(super) fn note_ports(open: &[Port], io: &Io<'_, Vocabulary>) {
    let ports = open.iter().filter(|port| port.is_tcp).map(|port| (io.id(), port.number));
    progress::with(io, |progress| progress.opened_ports.extend(ports));
}

/// Returns the server behind each port of `localhost`, for a client.
pub(super) fn servers(description: &ScenarioDescription, io: &Io<'_, Vocabulary>) -> BTreeMap<u16, SocketAddrV4> {
    let has_tests = description.suite.is_some() || description.test_runner.is_some();
    servers_among(|_| has_tests, description, io)
}

/// Lets a node that works in its project use `localhost` as on the developer's machine, in both directions.
pub(super) fn open(setup: &mut Setup, own: &NodeGroup, description: &ScenarioDescription, io: &Io<'_, Vocabulary>) {
    let container = &mut BootSettings::of(setup).container;
    if container.is_in_project {
        container.runtime.published = servers_among(|group| own.after.contains(&group.name), description, io);
        container.runtime.exposes_loopback = true;
    }
}

fn servers_among(
    is_meant: impl Fn(&NodeGroup) -> bool,
    description: &ScenarioDescription,
    io: &Io<'_, Vocabulary>,
) -> BTreeMap<u16, SocketAddrV4> {
    let mut servers = BTreeMap::new();
    let (layout, opened) = (&description.layout, progress::with(io, |progress| progress.opened_ports.clone()));
    let mut nodes =
        Vec::from_iter(io.nodes().iter().filter_map(|id| Some((*id, &description.nodes[layout.group_of(*id)?]))));
    // A standby has the port of its primary, and starts after it.
    nodes.sort_by_key(|(_, group)| !group.after.is_empty());
    for (id, group) in nodes.into_iter().filter(|(_, group)| is_meant(group)) {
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
