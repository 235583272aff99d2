//! Splits and moves never leave keys with too few copies.

use store::{NodeId, Notice};

use super::cluster::Cluster;
use super::{Verdict, demand, listed};

/// A new voter has the state. A split releases keys only when a majority of the new range has them. A node drops only
/// removed replicas.
pub(super) fn enough_copies(cluster: &Cluster, _: NodeId, notice: &Notice) -> Verdict {
    match notice {
        Notice::Reconfigured(group, roster) => {
            let old = cluster.before(*group, roster)?;
            let mut new = roster.voters().filter(|voter| old.roster.voters().all(|known| known != *voter));
            let empty = new.find(|voter| !old.loaded.contains(voter));
            Some(empty.map_or(Ok(()), |voter| Err(format!("the new voter {} has no copy", voter.node))))
        }
        Notice::Released(group) => {
            let new = cluster.groups.get(group).filter(|group| group.donor.is_some())?;
            let empty = || new.roster.voters().filter(|voter| !new.loaded.contains(voter)).map(|voter| voter.node);
            demand(2 * empty().count() < new.roster.voters().count(), || format!("{} have no copy", listed(empty())))
        }
        Notice::Dropped(group, replica) => {
            let group = cluster.groups.get(group)?;
            demand(group.removed.contains(replica), || format!("it is on {}", group.roster))
        }
        _ => None,
    }
}

/// A removed replica never joins again under its old name, because it may have forgotten its votes.
pub(super) fn no_return(cluster: &Cluster, _: NodeId, notice: &Notice) -> Verdict {
    let Notice::Reconfigured(group, roster) = notice else { return None };
    let old = cluster.before(*group, roster)?;
    let returned = roster.replicas().find(|replica| old.removed.contains(replica));
    Some(
        returned
            .map_or(Ok(()), |replica| Err(format!("the replica on {} has the name of a removed one", replica.node))),
    )
}
