//! The ports that a service declares, by `ports`, `expose` and the `EXPOSE` of its image.
//!
//! They only tell what to wait for, where to send requests, and what a suite finds on `localhost`. So an entry that names no port is left out, and is no mistake.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use clients::poller::is_path;
use os::message::Port;

use crate::keys::table::Located;
use crate::keys::tree::SyntaxNode;
use crate::mistake::Mistake;
use crate::model::traffic::PATHS_MAX;

/// The limit for the addresses of one port. A range on the host can have thousands.
const ADDRESSES_MAX: usize = 16;

/// Frameworks refuse unknown names of hosts, and accept this one by default.
const LOCALHOST: &str = "localhost";

/// The TCP ports of a container in `ports`, each with the hosts and ports at which a browser finds it.
#[derive(Clone, Default)]
pub(super) struct PublishedPorts(BTreeMap<u16, Vec<(String, u16)>>);

impl PublishedPorts {
    pub(super) fn read(entries: &[SyntaxNode]) -> PublishedPorts {
        let mut published = PublishedPorts::default();
        for text in entries.iter().filter_map(short_form) {
            let mut parts = text.rsplitn(3, ':').skip(1);
            let (outer, host) = (parts.next().and_then(range), parts.next().unwrap_or_default());
            let is_default = ["", "0.0.0.0", "127.0.0.1"].contains(&host) || host.contains(':');
            let (inner, host) = (parse(&text), if is_default { LOCALHOST } else { host });
            for (index, port) in inner.iter().enumerate().filter(|(_, port)| port.is_tcp) {
                // Two ranges map in pairs. A single port gets any one of a range.
                let count = if inner.len() == 1 { ADDRESSES_MAX } else { 1 };
                let outer = outer.clone().into_iter().flat_map(|ports| ports.skip(index).take(count));
                let addresses = outer.filter(|port| *port != 0).map(|port| (host.to_owned(), port));
                published.0.entry(port.number).or_default().extend(addresses);
            }
        }
        published
    }

    pub(super) fn ports(&self) -> impl Iterator<Item = u16> {
        self.0.keys().copied()
    }

    /// Returns each port of the host, with the port of the container behind it.
    pub(super) fn pairs(&self) -> Vec<(u16, u16)> {
        self.ports().flat_map(|own| self.addresses(own).into_iter().map(move |(_, outer)| (outer, own))).collect()
    }

    /// If Docker chooses the port of the host, that of the container stands for it.
    pub(super) fn addresses(&self, port: u16) -> Vec<(String, u16)> {
        self.0.get(&port).filter(|it| !it.is_empty()).cloned().unwrap_or_else(|| vec![(LOCALHOST.into(), port)])
    }
}

/// Reads the entries of `ports` and `expose`, in their short and their long form.
pub(super) fn read(entries: &[SyntaxNode]) -> BTreeSet<Port> {
    entries.iter().filter_map(short_form).flat_map(|text| parse(&text)).collect()
}

/// Returns the ports of the container in a text such as `127.0.0.1:8080-8081:80-81/udp`.
pub(super) fn parse(text: &str) -> Vec<Port> {
    let (numbers, protocol) = text.split_once('/').unwrap_or((text, "tcp"));
    let is_tcp = protocol.eq_ignore_ascii_case("tcp");
    let own = numbers.rsplit(':').next().and_then(range).filter(|_| is_tcp || protocol.eq_ignore_ascii_case("udp"));
    own.into_iter().flatten().map(|number| Port { number, is_tcp }).collect()
}

/// Reads the key `paths`, with the pages that the default traffic requests on these ports.
pub(super) fn paths(node: SyntaxNode) -> Result<Located<Vec<String>>, Mistake> {
    let expected = "a path such as /api/items, in ASCII and without spaces or `#`";
    let path = |node: &SyntaxNode| {
        node.text().and_then(|it| if is_path(&it) { Ok(it) } else { Err(node.at.unexpected(it, expected)) })
    };
    let mut paths = node.located(|node| node.one_or_more().iter().map(path).collect::<Result<Vec<_>, _>>())?;
    paths.value.sort();
    paths.value.dedup();
    paths.at.require(paths.len() <= PATHS_MAX, format_args!("at most {PATHS_MAX} paths"))?;
    Ok(paths)
}

fn short_form(entry: &SyntaxNode) -> Option<String> {
    let mut keys = entry.clone().keys_or("target").ok()?;
    let mut text = keys.take("target").text().ok()?;
    if let Ok(outer) = keys.take("published").text() {
        text = format!("{}:{outer}:{text}", keys.take("host_ip").text().unwrap_or_default());
    }
    Some(keys.take("protocol").text().map_or(text.clone(), |protocol| format!("{text}/{protocol}")))
}

fn range(text: &str) -> Option<RangeInclusive<u16>> {
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    Some(first.trim().parse().ok()?..=last.trim().parse().ok()?)
}
