//! The start order of groups.

use std::collections::BTreeMap;

/// Takes the key `after` of each group, and returns why some could never start.
pub(crate) fn refusal(mut groups: BTreeMap<&str, &[String]>) -> Option<String> {
    for (name, after) in &groups {
        if let Some(unknown) = after.iter().find(|earlier| !groups.contains_key(earlier.as_str())) {
            return Some(format!(
                "nodes.{name}.after: expected some of the groups {:?}; received {unknown:?}",
                groups.keys()
            ));
        }
    }
    while let Some(free) = groups.keys().copied().find(|name| blocker(&groups, name).is_none()) {
        groups.remove(free);
    }
    let mut path = vec![*groups.keys().next()?];
    loop {
        let next = blocker(&groups, path[path.len() - 1]).expect("each group that is left waits for another one");
        if let Some(start) = path.iter().position(|name| *name == next) {
            return Some(format!(
                "nodes.{next}.after: the start order is circular: {} after {next}",
                path[start..].join(" after ")
            ));
        }
        path.push(next);
    }
}

fn blocker<'a>(groups: &BTreeMap<&'a str, &'a [String]>, name: &str) -> Option<&'a str> {
    groups[name].iter().map(String::as_str).find(|earlier| groups.contains_key(earlier))
}
