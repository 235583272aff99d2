//! The ports and paths that get requests by default.

use clients::poller::is_path;
use regex_lite::Regex;

use super::definition::{DependsOnCondition, ServiceDefinition};
use super::project::Project;
use crate::inputs::InputFiles;
use crate::mistake::Mistake;
use crate::model::ScenarioDescription;
use crate::model::nodes::NodeGroup;
use crate::model::traffic::PublishedPort;

/// The limit for the ports of a service. A range can publish thousands.
const PORTS_MAX: usize = 16;

/// The usual ports of other protocols. Their servers would log a request as an error, and some would hold up the warm-up.
const NOT_HTTP: [&[u16]; 5] = [
    // FTP, SSH, mail, DNS, LDAP and TLS.
    &[21, 22, 25, 53, 110, 143, 389, 443, 465, 587, 636, 993, 995, 1025, 8443],
    // SQL Server, Oracle, MySQL, PostgreSQL and PgBouncer.
    &[1433, 1521, 3306, 33060, 5432, 6432],
    // ZooKeeper, Redis, Neo4j, Cassandra, the transport of Elasticsearch, Memcached and MongoDB.
    &[2181, 6379, 16379, 26379, 7687, 9042, 9300, 11211, 27017],
    // MQTT, NATS, AMQP and Kafka.
    &[1883, 4222, 5671, 5672, 9092, 29092],
    // The debuggers of Java and Node.js.
    &[5005, 9229],
];

/// Gives a file its traffic, unless it has requests of its own.
pub(super) fn add(
    project: &Project,
    description: &mut ScenarioDescription,
    inputs: &mut InputFiles,
) -> Result<(), Mistake> {
    let services = || project.services.values();
    let has_requests = description.has_requests() || services().any(|it| it.completes);
    let mut sites = Vec::new();
    for (group, (name, service)) in project.services.iter().enumerate() {
        let (paths, is_named) = (&service.paths, !service.paths.is_empty());
        let ports =
            if project.awaits(name, DependsOnCondition::Completed) { Vec::new() } else { ports(project, service) };
        paths.at.require(!is_named || !ports.is_empty(), "a lasting service with a TCP port in `ports`")?;
        if is_named && has_requests {
            inputs.warn(format!("{}: nobody requests these, because the file has its own clients or tests", paths.at));
        }
        if has_requests || (paths.is_given && !is_named) {
            continue;
        }
        for node in description.layout.members(group) {
            sites.extend(ports.iter().map(|port| PublishedPort {
                node,
                port: *port,
                addresses: service.published.addresses(*port),
                paths: if is_named { paths.value.clone() } else { vec!["/".into()] },
                key: is_named.then(|| paths.at.to_string()),
                health_path: health_path(&description.nodes[group], *port),
            }));
        }
    }
    description.add_traffic(sites);
    Ok(())
}

/// Returns the path that the health check of a service requests on this port, as in `curl -f localhost:8080/health`.
fn health_path(nodes: &NodeGroup, port: u16) -> Option<String> {
    let url = Regex::new(r#"(?:http://[\w.-]+|localhost|127\.0\.0\.1)(?::(\d+))?(/[^\s'"`;|&)]+)"#)
        .expect("the pattern is valid");
    let (command, _) = nodes.ready.as_ref()?.probe()?;
    let found = command.arguments.iter().filter_map(|word| url.captures(word.plain()?));
    let mut own = found.filter(|url| url.get(1).map_or("80", |it| it.as_str()) == port.to_string());
    own.next().map(|url| url[2].to_owned()).filter(|path| is_path(path))
}

/// Returns the ports that may speak HTTP. A service with `paths` says that one does.
fn ports(project: &Project, service: &ServiceDefinition) -> Vec<u16> {
    let published = || service.published.ports();
    // Docker publishes no port of a container that has only internal networks.
    let is_reachable = !project.networks.isolate(&service.attachment);
    let may_be_http = |port: &u16| is_reachable && NOT_HTTP.iter().all(|ports| !ports.contains(port));
    let takes_all = !service.paths.is_empty() && !published().any(|port| may_be_http(&port));
    published().filter(|port| takes_all || may_be_http(port)).take(PORTS_MAX).collect()
}
