//! Merges an override file into the files before it, by the rules of Compose. Each value keeps its file and its line.

use std::collections::BTreeMap;

use super::mounts::absolute;
use crate::keys::tree::{SyntaxNode, SyntaxValue};
use crate::mistake::Mistake;

/// Compose merges the last four, which Squall does not read.
const REPLACED: [&str; 9] = [
    "services.*.command",
    "services.*.entrypoint",
    "services.*.healthcheck.test",
    "services.*.ulimits.*",
    "networks.*.ipam.config",
    "services.*.deploy.labels",
    "services.*.logging",
    "networks.*.labels",
    "volumes.*.labels",
];
/// Each is a mapping, or a list of `NAME=VALUE`.
const PAIRS: [&str; 4] =
    ["services.*.environment", "services.*.labels", "services.*.annotations", "services.*.sysctls"];
/// Each is a mapping, or a list of its keys.
const NAMES: [&str; 2] = ["services.*.depends_on", "services.*.networks"];
/// Each is a list, or its only item.
const ITEMS: [&str; 6] = [
    "services.*.env_file",
    "services.*.label_file",
    "services.*.tmpfs",
    "services.*.dns",
    "services.*.dns_opt",
    "services.*.dns_search",
];

/// Returns a tree without tags. The first file is merged into nothing.
pub(super) fn merged(base: SyntaxNode, other: SyntaxNode) -> Result<SyntaxNode, Mistake> {
    Ok(merge(Some(base), other, &[])?.unwrap_or_default())
}

/// Returns none if the key is removed.
fn merge(base: Option<SyntaxNode>, other: SyntaxNode, path: &[&str]) -> Result<Option<SyntaxNode>, Mistake> {
    let is = |patterns: &[&str]| patterns.iter().any(|pattern| matches(pattern, path));
    let base = match base {
        Some(base) if !base.is_null() && !matches!(other.value, SyntaxValue::Reset | SyntaxValue::Override(_)) => base,
        _ => return Ok(untagged(other)),
    };
    let (of_base, of_other) = (base.at.clone(), other.at.clone());
    let is_of_pair = path.split_last().is_some_and(|(_, outer)| PAIRS.iter().any(|pattern| matches(pattern, outer)));
    let value = if is(&REPLACED) || is_of_pair {
        return Ok(untagged(other));
    } else if other.is_null() {
        return Ok(Some(base));
    } else if matches("services.*.build", path) {
        return Ok(untagged(other));
    } else if is(&PAIRS) {
        mappings(pairs(base, &['='])?, pairs(other, &['='])?, path)?
    } else if is(&NAMES) {
        mappings(names(base, path)?, names(other, path)?, path)?
    } else if matches("services.*.extra_hosts", path) {
        lists(hosts(base)?, hosts(other)?, path)
    } else if is(&ITEMS) {
        lists(base.one_or_more(), other.one_or_more(), path)
    } else {
        match (base.value, &other.value) {
            (SyntaxValue::Map(entries), _) => mappings(entries, other.entries()?, path)?,
            (SyntaxValue::List(nodes), SyntaxValue::List(_)) => lists(nodes, other.one_or_more(), path),
            (SyntaxValue::List(_), _) => return Err(other.instead_of("a list, as in the file that it overrides")),
            _ => return Ok(untagged(other)),
        }
    };
    // The earlier file is usually right by itself, so a list that is wrong as a whole has got that way here.
    Ok(Some(SyntaxNode { at: if let SyntaxValue::List(_) = value { of_other } else { of_base }, value }))
}

fn matches(pattern: &str, path: &[&str]) -> bool {
    pattern.split('.').count() == path.len() && pattern.split('.').zip(path).all(|(own, key)| own == "*" || own == *key)
}

fn untagged(SyntaxNode { at, value }: SyntaxNode) -> Option<SyntaxNode> {
    let value = match value {
        SyntaxValue::Reset => return None,
        SyntaxValue::Override(node) => untagged(*node)?.value,
        SyntaxValue::List(nodes) => SyntaxValue::List(nodes.into_iter().filter_map(untagged).collect()),
        SyntaxValue::Map(entries) => SyntaxValue::Map(BTreeMap::from_iter(
            entries.into_iter().filter_map(|(name, node)| Some((name, untagged(node)?))),
        )),
        value => value,
    };
    Some(SyntaxNode { at, value })
}

fn mappings(
    mut base: BTreeMap<String, SyntaxNode>,
    other: BTreeMap<String, SyntaxNode>,
    path: &[&str],
) -> Result<SyntaxValue, Mistake> {
    for (name, node) in other {
        let node = merge(base.remove(&name), node, &[path, &[&name]].concat())?;
        base.extend(node.map(|node| (name, node)));
    }
    Ok(SyntaxValue::Map(base))
}

/// An item with the identity of an earlier one takes its place.
fn lists(base: Vec<SyntaxNode>, other: Vec<SyntaxNode>, path: &[&str]) -> SyntaxValue {
    let (mut nodes, mut indices) = (Vec::new(), BTreeMap::new());
    for node in base.into_iter().chain(other.into_iter().filter_map(untagged)) {
        match identity(&node, path).map(|identity| *indices.entry(identity).or_insert(nodes.len())) {
            Some(index) if index < nodes.len() => nodes[index] = node,
            _ => nodes.push(node),
        }
    }
    SyntaxValue::List(nodes)
}

fn identity(node: &SyntaxNode, path: &[&str]) -> Option<String> {
    let ["services", _, key @ ..] = path else { return None };
    let of = |name: &str| if let SyntaxValue::Map(entries) = &node.value { entries.get(name)?.scalar() } else { None };
    let target = |folder| Some(absolute(folder, node.scalar().or(of("target")).or(of("source"))?));
    match (key, node.scalar()) {
        (["volumes"], Some(text)) => Some(absolute("/", text.split(':').nth(1).unwrap_or(text))),
        (["volumes" | "configs"], _) => target("/"),
        (["secrets"], _) => target("/run/secrets"),
        (["env_file"], text) => text.or(of("path")).map(String::from),
        (["x-squall", ..], _) => None,
        (_, text) => text.map(String::from),
    }
}

fn pairs(node: SyntaxNode, separators: &[char]) -> Result<BTreeMap<String, SyntaxNode>, Mistake> {
    let node = if let SyntaxValue::List(_) = node.value { untagged(node).unwrap_or_default() } else { node };
    node.pairs(separators).map(BTreeMap::from_iter)
}

/// A dependency in a list waits only for the start, whatever an earlier file says.
fn names(node: SyntaxNode, path: &[&str]) -> Result<BTreeMap<String, SyntaxNode>, Mistake> {
    let is_short = matches!(node.value, SyntaxValue::List(_)) && path.last() == Some(&"depends_on");
    let mut names = pairs(node, &[])?;
    for node in names.values_mut().filter(|_| is_short) {
        let entry =
            |(key, text): (&str, &str)| (key.to_owned(), SyntaxNode { at: node.at.clone(), value: text.into() });
        node.value = SyntaxValue::Map([("condition", "service_started"), ("required", "true")].map(entry).into());
    }
    Ok(names)
}

/// A host can have several addresses, so these add up.
fn hosts(node: SyntaxNode) -> Result<Vec<SyntaxNode>, Mistake> {
    let mut hosts = Vec::new();
    for (name, addresses) in untagged(node).unwrap_or_default().pairs(&['=', ':'])? {
        for address in addresses.one_or_more() {
            hosts.push(SyntaxNode { value: SyntaxValue::Quoted(format!("{name}={}", address.text()?)), ..address });
        }
    }
    Ok(hosts)
}
