//! The names and addresses of services. All are on one simulated network, and the networks of the file decide which names resolve.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};
use std::ops::Range;
use std::sync::Arc;

use os::zone::Zone;
use programs::launch::layout::{ClusterLayout, HostTable, HostTables};
use programs::vocabulary::addresses::AddressOverrides;
use programs::vocabulary::packet::address_of;
use sim::NodeId;

use super::mapping::UnreadKeys;
use super::variables::{PROJECT, Variables};
use super::zone::{self, DnsContainer, DnsNetwork, DnsSearchSettings};
use crate::inputs::InputFiles;
use crate::keys::table::Located;
use crate::keys::tree::SyntaxNode;
use crate::mistake::{KeyPosition, Mistake, Problem};
use crate::model::COUNT_MAX;

const DEFAULT: &str = "default";
/// For a process whose usual address a service has taken.
const SPARE: Range<u32> = 0x0a02_0001..0x0a03_0000;
/// The real machine is out of reach, so it gets an address that nobody has.
const GATEWAY: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 254);
const NAME: &str = "a host name of at most 63 letters, digits, `-`, `_` and `.`";
/// Stands in for the name of the folder in answers of DNS, so that a run is the same in each checkout.
const UNNAMED: &str = "project";

pub(super) struct Networks {
    project: String,
    /// Otherwise the project has the name of its folder.
    is_named: bool,
    /// By their keys in the file.
    declared: BTreeMap<String, Network>,
}

struct Network {
    /// Its name in Docker, unless that follows from the project.
    name: Option<String>,
    /// The addresses for containers.
    subnet: Range<u32>,
    has_v6: bool,
    is_internal: bool,
}

/// How a service appears on the network.
pub(super) struct NetworkAttachment {
    at: KeyPosition,
    pub(super) hostname: Option<String>,
    container_name: Option<String>,
    pub(super) address: Option<Ipv4Addr>,
    /// Its names in each of its networks.
    pub(super) names: BTreeMap<String, Vec<String>>,
    /// Further names that only it resolves: for other services, and for addresses.
    pub(super) links: Vec<(String, Located<String>)>,
    extra_hosts: Vec<(String, Ipv4Addr)>,
    search: DnsSearchSettings,
}

impl Networks {
    pub(super) fn read(node: SyntaxNode, is_named: bool, variables: &mut Variables<'_>) -> Result<Networks, Mistake> {
        let (project, mut declared) = (variables.get(PROJECT).unwrap_or_default(), BTreeMap::new());
        for (key, network) in [(DEFAULT.to_owned(), SyntaxNode::default())].into_iter().chain(node.entries()?) {
            let (mut keys, mut subnet) = (network.keys()?, None);
            keys.take("driver").support("bridge or overlay", |driver| matches!(driver, "bridge" | "overlay"))?;
            for pool in keys.take("ipam").keys()?.take("config").one_or_more() {
                let addresses = pool.keys()?.take("subnet").read("a subnet such as 10.5.0.0/16", hosts_of)?;
                subnet = subnet.or(addresses.filter(|addresses| !addresses.is_empty()));
            }
            keys.take("enable_ipv4").support("true", |text| text == "true")?;
            // Older files have the name under `external`.
            let external = keys.take("external");
            let usual = match external.scalar() {
                Some(_) => external.is_on()?.then(|| key.clone()),
                None => external.keys()?.take("name").optional_text()?,
            };
            let name = keys.take("name").unless_empty().optional_text()?.or(usual);
            let has_v6 = keys.take("enable_ipv6").is_on()?;
            let is_internal = keys.take("internal").is_on().unwrap_or(false);
            keys.finish("attachable driver_opts labels")?;
            declared.insert(key, Network { name, subnet: subnet.unwrap_or_default(), has_v6, is_internal });
        }
        Ok(Networks { project, is_named, declared })
    }

    pub(super) fn attach(
        &self,
        name: &str,
        service: &mut UnreadKeys,
        inputs: &mut InputFiles,
    ) -> Result<NetworkAttachment, Mistake> {
        let hostname = service.take("hostname").unless_empty().read(NAME, host_name)?;
        let container_name = service.take("container_name").unless_empty().read(NAME, host_name)?;
        let own = [Some(name.to_owned()), container_name.clone(), hostname.clone()];
        let networks = service.take("networks");
        let (mut at, mut address, mut names) = (networks.at.clone(), None, BTreeMap::new());
        let mut networks = networks.pairs(&[])?;
        if networks.is_empty() {
            networks.push((DEFAULT.into(), SyntaxNode::default()));
        }
        for (network, node) in networks {
            if !self.declared.contains_key(&network) {
                return Err(node.at.refuse(Problem::Undeclared(network)));
            }
            let mut keys = node.keys()?;
            let fixed = keys.take("ipv4_address");
            if let Some(own) = fixed.read("the address of a host", |text| text.parse().ok().filter(is_unicast))? {
                at = fixed.at;
                if address.replace(own).is_some() {
                    return Err(at.refuse(Problem::SecondAddress));
                }
            }
            let aliases = keys.take("aliases").one_or_more().into_iter().map(|alias| alias.read(NAME, host_name));
            names.insert(
                network,
                own.clone()
                    .map(Ok)
                    .into_iter()
                    .chain(aliases)
                    .filter_map(Result::transpose)
                    .collect::<Result<_, _>>()?,
            );
            keys.finish("gw_priority priority")?;
        }
        let link = |(other, alias): (String, SyntaxNode)| {
            Ok((alias.read(NAME, host_name)?.unwrap_or(other.clone()), Located::new(&alias.at, other)))
        };
        let links = service.take("links").pairs(&[':'])?.into_iter().map(link).collect::<Result<_, Mistake>>()?;
        let mut extra_hosts = Vec::new();
        for (name, node) in service.take("extra_hosts").pairs(&['=', ':'])? {
            let name = host_name(&name).ok_or_else(|| node.at.expected(NAME))?;
            for node in node.one_or_more() {
                match node.read("an IP address", extra_address)? {
                    Some(IpAddr::V4(address)) => extra_hosts.push((name.clone(), address)),
                    Some(IpAddr::V6(_)) => inputs.warn(format!("{}: {name} does not get its IPv6 address", node.at)),
                    None => {}
                }
            }
        }
        let search =
            DnsSearchSettings { domains: words(service.take("dns_search"))?, options: words(service.take("dns_opt"))? };
        Ok(NetworkAttachment { at, hostname, container_name, address, names, links, extra_hosts, search })
    }

    /// Whether all networks of a service are internal.
    pub(super) fn isolate(&self, service: &NetworkAttachment) -> bool {
        service.names.keys().all(|network| self.declared[network].is_internal)
    }

    /// Gives the nodes their addresses and names. There is one service for each group.
    pub(super) fn connect(&self, services: &[&NetworkAttachment], layout: &mut ClusterLayout) -> Result<(), Mistake> {
        let nodes = Vec::from_iter(
            services.iter().enumerate().flat_map(|(group, it)| layout.members(group).map(move |id| (id, *it))),
        );
        (layout.addresses, layout.hosts) = (self.addresses(&nodes)?, Some(HostTables::default()));
        let of_node = |(id, service): &(NodeId, &NetworkAttachment)| {
            let own = (service.hostname.clone().unwrap_or_else(|| layout.host_name(*id)), layout.addresses.of(*id));
            let short = service.hostname.as_ref().and_then(|name| name.split_once('.')).map(|(short, _)| short);
            let short = short.map(|short| (short.to_owned(), own.1));
            let local = [own].into_iter().chain(service.extra_hosts.clone()).chain(short).collect();
            (*id, HostTable { local, zone: self.zone(Some(service), services, layout) })
        };
        let zone = self.zone(None, services, layout);
        let of_clients = HostTable { local: Vec::new(), zone };
        layout.hosts = Some(HostTables { of_nodes: BTreeMap::from_iter(nodes.iter().map(of_node)), of_clients });
        Ok(())
    }

    /// Returns what a service or a client finds in DNS.
    fn zone(
        &self,
        viewer: Option<&NetworkAttachment>,
        services: &[&NetworkAttachment],
        layout: &ClusterLayout,
    ) -> Zone {
        let of = |project: &str| {
            let domains = self.domains(project, viewer, services, layout);
            zone::of(domains, viewer.map_or(&DnsSearchSettings::default(), |it| &it.search))
        };
        if self.is_named {
            return of(&self.project);
        }
        // A program may still ask for the names that it would have in this folder.
        let zone = of(UNNAMED);
        Zone { addresses: BTreeMap::from_iter(of(&self.project).addresses.into_iter().chain(zone.addresses)), ..zone }
    }

    /// Returns the networks of a service with their containers. A client is on all networks.
    fn domains(
        &self,
        project: &str,
        viewer: Option<&NetworkAttachment>,
        services: &[&NetworkAttachment],
        layout: &ClusterLayout,
    ) -> Vec<DnsNetwork> {
        let member = |service: &NetworkAttachment, names: &[String], id: NodeId, number: u16| {
            let numbered = format!("{}-{number}", names[0]);
            let container = service.container_name.clone().unwrap_or_else(|| format!("{project}-{numbered}"));
            let links = viewer.iter().flat_map(|it| &it.links).filter(|(_, other)| other.value == names[0]);
            DnsContainer {
                address: layout.addresses.of(id),
                // The last one stands for the id of the container.
                names: [&[container], names, &[layout.host_name(id)]].concat(),
                links: links.flat_map(|(alias, _)| [alias.clone(), numbered.clone()]).collect(),
            }
        };
        let own = self.declared.iter().filter(|(key, _)| viewer.is_none_or(|it| it.names.contains_key(*key)));
        let domains = own.map(|(key, Network { name, has_v6, .. })| {
            let mut members = Vec::new();
            for (group, service) in services.iter().enumerate() {
                let Some(names) = service.names.get(key) else { continue };
                members.extend(layout.members(group).zip(1..).map(|(id, number)| member(service, names, id, number)));
            }
            DnsNetwork { name: name.clone().unwrap_or_else(|| format!("{project}_{key}")), has_v6: *has_v6, members }
        });
        domains.collect()
    }

    fn addresses(&self, nodes: &[(NodeId, &NetworkAttachment)]) -> Result<AddressOverrides, Mistake> {
        let mut owners = BTreeMap::new();
        for (id, service) in nodes {
            if let Some(address) = service.address.filter(|address| owners.insert(*address, *id).is_some()) {
                return Err(service.at.refuse(Problem::TakenAddress(address)));
            }
        }
        let subnet = |service: &NetworkAttachment| {
            service.names.keys().map(|network| self.declared[network].subnet.clone()).find(|it| !it.is_empty())
        };
        let others = nodes.iter().filter(|(_, it)| it.address.is_none()).map(|(id, service)| (*id, subnet(service)));
        for (id, subnet) in others.chain((1..=COUNT_MAX).map(|number| (NodeId::client(number), None))) {
            let mut wanted =
                subnet.into_iter().flatten().chain([address_of(id).to_bits()]).chain(SPARE).map(Ipv4Addr::from_bits);
            owners.insert(wanted.find(|address| !owners.contains_key(address)).expect("there are few processes"), id);
        }
        let moved = owners.into_iter().filter(|(address, id)| *address != address_of(*id));
        Ok(AddressOverrides(Arc::new(BTreeMap::from_iter(moved.map(|(address, id)| (id, address))))))
    }
}

pub(super) fn host_name(text: &str) -> Option<String> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    (is_plain && (1..=63).contains(&text.len())).then(|| text.to_owned())
}

/// Reads the values for a line of `/etc/resolv.conf`.
fn words(node: SyntaxNode) -> Result<Vec<String>, Mistake> {
    let word = |text: &str| (!text.contains(char::is_whitespace)).then(|| text.to_owned());
    node.one_or_more().into_iter().filter_map(|it| it.unless_empty().read("one word", word).transpose()).collect()
}

fn extra_address(text: &str) -> Option<IpAddr> {
    if text == "host-gateway" { Some(GATEWAY.into()) } else { text.trim_matches(['[', ']']).parse().ok() }
}

fn is_unicast(address: &Ipv4Addr) -> bool {
    !matches!(address.octets(), [0 | 127 | 224..=255, ..] | [10, 255, 255, 255])
}

/// The first address of a subnet is that of its gateway. One of IPv6 has none for us.
fn hosts_of(subnet: &str) -> Option<Range<u32>> {
    if subnet.contains(':') {
        return Some(0..0);
    }
    let (address, bits) = subnet.split_once('/')?;
    let (address, mask) = (
        address.parse().ok().filter(is_unicast)?,
        u32::MAX >> bits.parse().ok().filter(|bits: &u8| (8..32).contains(bits))?,
    );
    Some((address.to_bits() & !mask) + 2..address.to_bits() | mask)
}
