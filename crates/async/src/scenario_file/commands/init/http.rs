//! The scenario for a server with an unknown API over HTTP.

use super::draft::{Clients, Draft};

pub(super) fn clients(draft: &Draft, port: u16) -> Clients {
    let table = format!(
        r#"# So far no client sends a request. A campaign checks only that the server survives the faults, and listens again.
# To check your data, fill in the two requests, and remove the `#` before these lines.
#
# [clients]
# count = [2, 4]
# url = "http://{}"
# model = "map"
#
# [clients.requests.put]
# method = "PUT"
# path = "/items/{{key}}"
# body = '{{"value": "{{value}}"}}'
#
# [clients.requests.get]
# path = "/items/{{key}}"
# answer = "/value"  # a JSON Pointer; without it, the value is the whole body
"#,
        draft.hosts(port)
    );
    Clients { table, tests: "only that the server survives and listens again; fill in the requests to test its data" }
}
