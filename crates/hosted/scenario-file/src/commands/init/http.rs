//! The scenario for a server with an unknown API over HTTP.

use super::draft::{DraftClients, ScenarioDraft, string};
use super::trial;
use crate::error::Error;
use crate::model::traffic::PATHS_MAX;

/// Gives the server the default traffic, on the pages that work.
pub(super) fn finish(draft: &mut ScenarioDraft, port: u16) -> Result<DraftClients, Error> {
    let (mut paths, hidden) = trial::pages(draft, port)?;
    // A server of files opens them only for a request.
    if paths.is_empty() && hidden.iter().filter(|name| draft.provide(name)).count() > 0 {
        paths = trial::pages(draft, port)?.0;
    }
    paths.truncate(PATHS_MAX);
    let tests = if paths.is_empty() {
        draft.keys += "# No page has responded with a status below 400. Name one that does, and remove the `#`.\n# paths = [\"/\"]\n";
        "only that the server survives and listens again, because no page was found; name one in `paths`"
    } else {
        let list = Vec::from_iter(paths.iter().map(|path| string(path))).join(", ");
        draft.keys += &format!(
            "# These pages get requests during the faults, and must work again afterwards.\npaths = [{list}]\n"
        );
        "the server's pages get requests during the faults, and work again afterwards; add a `suite` or `clients` to test its data"
    };
    let table = format!(
        r#"# To check your data, name your own tests at the top of this file, as in `suite = ["pytest", "tests"]`.
# Or else fill in the two requests, and remove the `#` before these lines. Both take the place of `paths`.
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
    Ok(DraftClients { table, tests })
}
