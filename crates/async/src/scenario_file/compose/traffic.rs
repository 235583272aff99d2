//! The ports and paths that get requests by default.

use sim::NodeId;

use super::definition::{Condition, Definition};
use super::project::Project;
use crate::scenario_file::inputs::Inputs;
use crate::scenario_file::mistake::Mistake;
use crate::scenario_file::model::Description;
use crate::scenario_file::model::traffic::{Site, Traffic};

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
pub(super) fn add(project: &Project, description: &mut Description, inputs: &mut Inputs) -> Result<(), Mistake> {
    let services = || project.services.values();
    let has_requests =
        description.clients.is_some() || !description.tests.is_empty() || services().any(|it| it.completes);
    let mut sites = Vec::new();
    for (group, (name, service)) in project.services.iter().enumerate() {
        let (paths, is_named) = (&service.paths, !service.paths.is_empty());
        let ports = if project.awaits(name, Condition::Completed) { Vec::new() } else { ports(project, service) };
        paths.at.require(!is_named || !ports.is_empty(), "a lasting service with a TCP port in `ports`")?;
        if is_named && has_requests {
            inputs.warn(format!("{}: nobody requests these, because the file has its own clients or tests", paths.at));
        }
        if has_requests || (paths.is_given && !is_named) {
            continue;
        }
        let is_alike = |other: &Definition| {
            (&*other.image, &*other.entrypoint, &*other.command)
                == (&*service.image, &*service.entrypoint, &*service.command)
        };
        let program = services().position(is_alike).unwrap_or(group);
        for node in description.layout.members(group) {
            sites.extend(ports.iter().map(|port| Site {
                node,
                port: *port,
                addresses: service.published.addresses(*port),
                program,
                paths: if is_named { paths.value.clone() } else { vec!["/".into()] },
                key: is_named.then(|| paths.at.to_string()),
            }));
        }
    }
    if !sites.is_empty() {
        let count = description.client_machines.end() + 1;
        description.client_machines = count..=count;
        description.traffic = Some(Traffic { machine: NodeId::client(count), sites });
    }
    Ok(())
}

/// Returns the ports that may speak HTTP. A service with `paths` says that one does.
fn ports(project: &Project, service: &Definition) -> Vec<u16> {
    let published = || service.published.ports();
    // Docker publishes no port of a container that has only internal networks.
    let is_reachable = !project.networks.isolate(&service.attachment);
    let may_be_http = |port: &u16| is_reachable && NOT_HTTP.iter().all(|ports| !ports.contains(port));
    let takes_all = !service.paths.is_empty() && !published().any(|port| may_be_http(&port));
    published().filter(|port| takes_all || may_be_http(port)).take(PORTS_MAX).collect()
}
