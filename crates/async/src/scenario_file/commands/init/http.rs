//! The scenario for a server with an unknown API over HTTP.

use super::draft::{Clients, Draft};

pub(super) fn clients(draft: &Draft, port: u16) -> Clients {
    let table = format!("# [clients]\n# url = \"http://{}\"\n", draft.hosts(port));
    Clients { table, tests: "only that the server listens again after the faults" }
}
