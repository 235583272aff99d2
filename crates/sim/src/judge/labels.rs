//! The labels by which a run of hosted programs tells its campaign what it did.
//!
//! A label of the form `sim.NAME_ns` is a time of one run, and no count.

/// The boots of nodes after their first one. Each run of hosted programs has this label, also with 0.
pub const RESTARTS: &str = "sim.restarts";

/// The length of the longest outage. Each run of hosted programs has this label, also with 0.
pub const LONGEST_OUTAGE_NS: &str = "sim.longest_outage_ns";

/// The connections and datagrams that clients sent to nodes.
pub const CLIENT_ATTEMPTS: &str = "sim.client_attempts";

/// The connections and datagrams that got through between clients and nodes, in either direction.
pub const CLIENT_CONTACTS: &str = "sim.client_contacts";
