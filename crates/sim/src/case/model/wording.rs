//! The names and the clock of one report.

use std::collections::BTreeMap;
use std::fmt;

use crate::vocabulary::{NodeId, Time};

/// Precedes a time of a plan that counts from the first boot. A bare time counts from the end of the warm-up.
pub const RUN_TIME: &str = "run time ";

/// The words of a plan that stand in the place of a node.
const TARGET_WORDS: [&str; 3] = ["all", "any", "it"];

/// How a report names the nodes of a run, and the times of its plan. The default has ids, and the clock of the plan.
#[derive(Clone, Default, Debug)]
pub struct Wording {
    hosts: BTreeMap<NodeId, String>,
    /// The end of the warm-up, from which the times of a stored plan count.
    pub origin: Time,
}

impl Wording {
    /// A node keeps its id if its name could mean something else: the first host of a group `c` is called `c1`, as a client is.
    pub fn new(hosts: &BTreeMap<NodeId, String>, origin: Time) -> Wording {
        let mut clear = hosts.clone();
        clear.retain(|_, name| {
            let is_unique = hosts.values().filter(|other| *other == name).count() == 1;
            is_unique && name.parse::<NodeId>().is_err() && !TARGET_WORDS.contains(&name.as_str())
        });
        Wording { hosts: clear, origin }
    }

    /// Returns the name of a host, or else the id of the process.
    pub fn node(&self, node: NodeId) -> String {
        self.hosts.get(&node).cloned().unwrap_or_else(|| node.to_string())
    }

    /// Joins the names of processes.
    pub fn nodes(&self, nodes: &[NodeId], separator: &str) -> String {
        Vec::from_iter(nodes.iter().map(|node| self.node(*node))).join(separator)
    }

    /// The names of all hosts, in the order of their ids.
    pub fn hosts(&self) -> impl Iterator<Item = (NodeId, &str)> {
        self.hosts.iter().map(|(node, name)| (*node, name.as_str()))
    }

    /// Names the hosts in the explanation of a violation, which a checker returns only as text.
    ///
    /// Only a whole word outside of quotes is an id. So the file `n1.wal` and the output of a program stay as they are.
    pub fn explanation(&self, text: &str) -> String {
        let (mut named, mut quote) = (String::new(), None);
        for word in text.split_inclusive(' ') {
            let id = word.trim_start_matches('(').trim_end_matches([' ', ',', ';', ':', '.', ')']);
            let id = id.strip_suffix("'s").unwrap_or(id);
            match id.parse() {
                // In `web1 (n1)`, the name is there already.
                Ok(node)
                    if quote.is_none()
                        && named.ends_with(&format!("{} ", self.node(node)))
                        && let Some(rest) = word.strip_prefix(&format!("({id})")) =>
                {
                    named.pop();
                    named += rest;
                }
                Ok(node) if quote.is_none() => named += &word.replacen(id, &self.node(node), 1),
                _ => named += word,
            }
            let mut characters = word.chars();
            while let Some(character) = characters.next() {
                match (character, quote) {
                    ('\\', Some('"')) => _ = characters.next(),
                    ('"' | '`', None) => quote = Some(character),
                    _ if quote == Some(character) => quote = None,
                    _ => {}
                }
            }
        }
        named
    }

    /// Reads a name or an id.
    pub(crate) fn parse_node(&self, word: &str) -> Option<NodeId> {
        word.parse().ok().or_else(|| self.hosts().find(|(_, name)| *name == word).map(|(node, _)| node))
    }

    /// Prints a time of the plan on the clock of the run.
    pub(crate) fn time(&self, time: Time) -> impl fmt::Display {
        let mark = if self.origin == Time::ZERO { "" } else { RUN_TIME };
        let time = Time::from_nanos(time.as_nanos().saturating_add(self.origin.as_nanos()));
        fmt::from_fn(move |f| write!(f, "{mark}{time}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(names: &[&str]) -> Wording {
        Wording::new(&(1..).map(NodeId::node).zip(names.iter().map(|name| (*name).to_owned())).collect(), Time::ZERO)
    }

    #[test]
    fn name_with_another_meaning_is_not_used() {
        let all = Vec::from_iter((1..=6).map(NodeId::node));
        assert_eq!(of(&["db1", "c1", "n1", "all", "twin", "twin"]).nodes(&all, " "), "db1 n2 n3 n4 n5 n6");
    }

    #[test]
    fn explanation_keeps_files_and_quotations() {
        let wording = of(&["db1", "db2"]);
        for (text, named) in [
            ("n1 has lost it (n1, n2): n2's copy, c1", "db1 has lost it (db1, db2): db2's copy, c1"),
            ("db1 (n1) answered, unlike db2 (n2).", "db1 answered, unlike db2."),
            ("n1.wal, /data/n1, n1-log and n12", "n1.wal, /data/n1, n1-log and n12"),
            (r#"n1 printed "a \" n1 `" and `b n2 c` to n2"#, r#"db1 printed "a \" n1 `" and `b n2 c` to db2"#),
        ] {
            assert_eq!(wording.explanation(text), named);
        }
    }
}
