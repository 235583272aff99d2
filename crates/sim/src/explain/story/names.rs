//! The names that a scenario gives to its nodes.

use std::collections::BTreeMap;

use crate::event::{Event, Record};
use crate::vocabulary::NodeId;

/// The longest label of a host name.
const NAME_BYTES_MAX: usize = 63;

/// The host names in a run, such as `db2`. A node of a group notes its name when it boots.
#[doc(hidden)] // Only hosted programs have them.
#[derive(Clone, Default, Debug)]
pub struct NodeNames(BTreeMap<NodeId, String>);

impl NodeNames {
    /// Takes the next record.
    pub fn follow(&mut self, record: &Record) {
        let (Some(node), Event::Note { text }) = (record.node, &record.what) else { return };
        if node.is_client() || self.0.contains_key(&node) {
            return;
        }
        // A program can print such a line too, and a name becomes that of a file.
        let is_host_name = |name: &&str| {
            (1..=NAME_BYTES_MAX).contains(&name.len())
                && name.bytes().all(|it| it.is_ascii_alphanumeric() || b"-_.".contains(&it))
        };
        if let Some(name) = text.strip_prefix(&format!("sim: {node} is ")).filter(is_host_name) {
            self.0.insert(node, name.to_owned());
        }
    }

    /// Returns the name of a process, if it has one.
    pub fn of(&self, node: NodeId) -> Option<&str> {
        self.0.get(&node).map(String::as_str)
    }

    /// Returns the id of a process with its name: `n2 db2`, or only `c1`.
    pub fn label(&self, node: NodeId) -> String {
        self.of(node).map_or_else(|| node.to_string(), |name| format!("{node} {name}"))
    }

    /// Returns the labels of all nodes with a name.
    pub fn labels(&self) -> Vec<String> {
        self.0.keys().map(|node| self.label(*node)).collect()
    }
}
