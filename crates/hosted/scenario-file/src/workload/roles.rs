//! The rule by which members may trade roles, for the pages of the default traffic and for the servers of a built-in client.

use std::collections::BTreeSet;

use sim::NodeId;

/// Whether the service does one kind of request as well as it did without faults.
///
/// `lacking` are the healed nodes that served it then, and do not now. Each one needs an heir of its own: another node that refused it
/// then, and serves it now. A neighbour that has always served it is no heir, because it would hide a broken node.
pub(crate) fn are_filled(lacking: impl Iterator<Item = NodeId>, heirs: impl Iterator<Item = NodeId>) -> bool {
    let lacking = BTreeSet::from_iter(lacking);
    BTreeSet::from_iter(heirs).difference(&lacking).count() >= lacking.len()
}
