//! Each key has one range, and each range one leader in a term.

use store::{GroupId, NodeId, Notice, Span};

use super::cluster::Cluster;
use super::{Verdict, demand};

/// A group elects at most once in each term.
pub(super) fn single_leader(cluster: &Cluster, _: NodeId, notice: &Notice) -> Verdict {
    let Notice::Elected { group, term } = notice else { return None };
    Some(cluster.groups.get(group)?.leaders.get(term).map_or(Ok(()), |other| Err(format!("{other} has won that term"))))
}

/// A split leaves no position without a range and none with two. Only the range that owns a key writes it.
pub(super) fn single_owner(cluster: &Cluster, _: NodeId, notice: &Notice) -> Verdict {
    match *notice {
        Notice::Split { kept, given } if !cluster.groups.contains_key(&GroupId::Range(given.first)) => {
            let old = cluster.span_at(kept.first)?;
            let is_exact =
                Span { first: kept.first, last: given.last } == old && kept.last.checked_add(1) == Some(given.first);
            demand(is_exact, || format!("{kept} and {given} do not divide {old}"))
        }
        // A slow replica can apply an old write after another one has applied a later split.
        Notice::Executed { group, index, position, .. } if index > cluster.groups.get(&group)?.executed => {
            let owner = GroupId::Range(cluster.span_at(position)?.first);
            demand(owner == group, || format!("the partition belongs to {owner}"))
        }
        _ => None,
    }
}

/// A node takes no request with an older epoch than its own.
pub(super) fn current_epoch(cluster: &Cluster, node: NodeId, notice: &Notice) -> Verdict {
    let Notice::Routed { epoch, .. } = notice else { return None };
    let known = cluster.epochs.get(&node)?;
    demand(epoch >= known, || format!("it knows epoch {known}"))
}
