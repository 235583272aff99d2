//! The names that Docker's DNS server gives to the containers of a project.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};

use os::packet::v6_of;
use os::zone::{SERVER, Zone};

/// A network, as far as DNS knows it.
pub(super) struct DnsNetwork {
    /// Such as `shop_default`.
    pub(super) name: String,
    pub(super) has_v6: bool,
    pub(super) members: Vec<DnsContainer>,
}

/// A container on one network.
pub(super) struct DnsContainer {
    pub(super) address: Ipv4Addr,
    /// The first one is that of the container.
    pub(super) names: Vec<String>,
    /// Those that the `links` of the asking service give it.
    pub(super) links: Vec<String>,
}

/// The keys `dns_search` and `dns_opt`.
#[derive(Default)]
pub(super) struct DnsSearchSettings {
    pub(super) domains: Vec<String>,
    pub(super) options: Vec<String>,
}

type DnsTable = BTreeMap<String, Vec<IpAddr>>;

/// Returns what a container on these networks finds. Docker takes the first network that has a name, and prefers links.
pub(super) fn of(mut domains: Vec<DnsNetwork>, search: &DnsSearchSettings) -> Zone {
    domains.sort_by_key(|domain| domain.name.clone());
    let mut zone = Zone { resolver_file: search.file(), ..Zone::default() };
    let links = domains.iter().map(|domain| (domain, domain.table(|member| &member.links)));
    let tables = Vec::from_iter(links.chain(domains.iter().map(|domain| (domain, domain.table(|it| &it.names)))));
    let plain = tables.iter().flat_map(|(_, table)| table.clone());
    let qualified = tables.iter().flat_map(|(domain, table)| {
        table.iter().map(|(name, addresses)| (format!("{name}.{}", domain.name.to_lowercase()), addresses.clone()))
    });
    for (name, addresses) in plain.chain(qualified) {
        zone.addresses.entry(name).or_insert(addresses);
    }
    for (domain, member) in domains.iter().flat_map(|domain| domain.members.iter().map(move |it| (domain, it))) {
        for address in domain.addresses(member) {
            zone.names.entry(address).or_insert_with(|| format!("{}.{}", member.names[0], domain.name));
        }
    }
    zone
}

impl DnsNetwork {
    fn addresses(&self, member: &DnsContainer) -> impl Iterator<Item = IpAddr> {
        [member.address.into()].into_iter().chain(self.has_v6.then(|| v6_of(member.address).into()))
    }

    fn table(&self, names: fn(&DnsContainer) -> &[String]) -> DnsTable {
        let mut table = DnsTable::new();
        for (member, name) in self.members.iter().flat_map(|it| names(it).iter().map(move |name| (it, name))) {
            let addresses = table.entry(name.to_lowercase()).or_default();
            // The name of a service is often that of its host too.
            if !addresses.contains(&member.address.into()) {
                addresses.extend(self.addresses(member));
            }
        }
        table
    }
}

impl DnsSearchSettings {
    /// Returns `/etc/resolv.conf`. The domain `.` means none.
    fn file(&self) -> String {
        let domains: String = self.domains.iter().filter(|it| *it != ".").map(|it| format!(" {it}")).collect();
        let search = if domains.is_empty() { domains } else { format!("search{domains}\n") };
        let dots = (!self.options.iter().any(|option| option.starts_with("ndots:"))).then_some("ndots:0");
        let options = Vec::from_iter(self.options.iter().map(String::as_str).chain(dots));
        format!("nameserver {}\n{search}options {}\n", SERVER.ip(), options.join(" "))
    }
}
