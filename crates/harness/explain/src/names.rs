//! The names that a scenario gives to its nodes.

use std::collections::BTreeMap;

use sim::{NodeId, Record, Remark, Time, Wording};

/// The longest label of a host name.
const NAME_BYTES_MAX: usize = 63;

/// The host names in a run, such as `db2`. A node of a group remarks on its name when it boots.
#[derive(Clone, Default, Debug)]
pub struct NodeNames(BTreeMap<NodeId, String>);

impl NodeNames {
    /// Takes the next record.
    pub fn follow(&mut self, record: &Record) {
        let Some(Remark::HostName { node, name }) = record.remark() else { return };
        // A name becomes that of a file.
        let is_host_name = (1..=NAME_BYTES_MAX).contains(&name.len())
            && name.bytes().all(|it| it.is_ascii_alphanumeric() || b"-_.".contains(&it));
        if is_host_name && !node.is_client() {
            self.0.entry(*node).or_insert_with(|| name.to_owned());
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

/// Returns the wording for a run with these names, whose warm-up ends at `origin`.
pub fn wording(names: &NodeNames, origin: Time) -> Wording {
    Wording::new(&names.0, origin)
}
