//! The ports that a service declares, by `ports`, `expose` and the `EXPOSE` of its image.
//!
//! They only tell what to wait for, and where to send requests. So an entry that names no port is left out, and is no mistake.

use std::collections::BTreeSet;

use clients::internal::poller::is_path;
use os::message::Port;

use crate::scenario_file::keys::table::Located;
use crate::scenario_file::keys::tree::Node;
use crate::scenario_file::mistake::Mistake;

const PATHS_MAX: usize = 16;

/// Reads the entries of `ports` and `expose`, in their short and their long form.
pub(super) fn read(entries: &[Node]) -> BTreeSet<Port> {
    let text = |entry: &Node| {
        let mut keys = entry.clone().keys_or("target").ok()?;
        let target = keys.take("target").text().ok()?;
        Some(keys.take("protocol").text().map_or(target.clone(), |protocol| format!("{target}/{protocol}")))
    };
    entries.iter().filter_map(text).flat_map(|text| parse(&text)).collect()
}

/// Returns the ports of the container in a text such as `127.0.0.1:8080-8081:80-81/udp`.
pub(super) fn parse(text: &str) -> Vec<Port> {
    let (numbers, protocol) = text.split_once('/').unwrap_or((text, "tcp"));
    let own = numbers.rsplit(':').next().unwrap_or(numbers);
    let (first, last) = own.split_once('-').unwrap_or((own, own));
    let is_tcp = protocol.eq_ignore_ascii_case("tcp");
    match (first.trim().parse::<u16>(), last.trim().parse()) {
        (Ok(first), Ok(last)) if is_tcp || protocol.eq_ignore_ascii_case("udp") => {
            (first..=last).map(|number| Port { number, is_tcp }).collect()
        }
        _ => Vec::new(),
    }
}

/// Reads the key `paths`, with the pages that the default traffic requests on these ports.
pub(super) fn paths(node: Node) -> Result<Located<Vec<String>>, Mistake> {
    let expected = "a path such as /api/items, in ASCII and without spaces or `#`";
    let path = |node: &Node| {
        node.text().and_then(|it| if is_path(&it) { Ok(it) } else { Err(node.at.unexpected(it, expected)) })
    };
    let mut paths = node.located(|node| node.one_or_more().iter().map(path).collect::<Result<Vec<_>, _>>())?;
    paths.value.sort();
    paths.value.dedup();
    paths.at.require(paths.len() <= PATHS_MAX, format_args!("at most {PATHS_MAX} paths"))?;
    Ok(paths)
}
