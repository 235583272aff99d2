//! The services under test.

use std::time::Duration;

use campaign::IncidentKind;
use programs::launch::layout::ClusterLayout;
use programs::stock::{Durability, StockDatabase};
use sim::NodeId;

/// What the judges must know about a scenario.
pub struct Application {
    /// The nodes of each service, and their names.
    pub layout: ClusterLayout,
    /// In the order of the layout.
    pub services: Vec<Service>,
    /// The time for the recovery after the heal.
    pub recover_within: Duration,
    /// The further kinds of incident that are failures.
    pub fail_on_incidents: Vec<IncidentKind>,
    /// Whether a command checks the data after the heal.
    pub has_check: bool,
    /// Whether the load may send HTTP requests.
    pub has_http_load: bool,
    /// Whether the scenario is that of `squall run`, which has no faults.
    pub is_rehearsal: bool,
}

/// A group of nodes that run the same code.
pub struct Service {
    /// The name of the group.
    pub name: String,
    /// Whether it is a server of the project.
    pub has_own_code: bool,
    /// The database that it runs as its makers ship it, and what its writes survive with its settings.
    pub stock: Option<(&'static StockDatabase, Durability)>,
    /// The length of the longest chain of services that must start before it.
    pub depth: u32,
}

impl Application {
    /// Returns the service of a node. A client has none.
    pub(crate) fn service_of(&self, node: NodeId) -> Option<&Service> {
        self.layout.group_of(node).map(|group| &self.services[group])
    }

    /// Returns the name that all nodes with the same code share.
    pub(crate) fn service_name(&self, node: NodeId) -> String {
        self.service_of(node).map_or("a client", |service| &service.name).to_owned()
    }

    /// Whether the project has a server. Otherwise its code runs within the process of its tests.
    pub(crate) fn has_own_code(&self) -> bool {
        self.services.iter().any(|service| service.has_own_code)
    }
}
