//! The clients that never end. Their last assertions and reads do not run, so a run that passed with one would prove little.

use std::time::Duration;

use super::{Host, Shell, State};
use crate::case::labels::RECOVERY;
use crate::engine::disk::Condition;
use crate::judge::claim::Claim;
use crate::judge::property::BrokenProperty;
use crate::judge::survival::NodeDamage;
use crate::vocabulary::{NodeId, Time};

/// A client that has had a response within this time before its deadline has only more work than time.
const RECENT: Duration = Duration::from_secs(5);

impl State {
    /// Returns the clients that have not ended, and have had no response since shortly before their deadline.
    pub(crate) fn hung_clients(&self, finish_by: Time) -> impl Iterator<Item = NodeId> {
        let since = self.cluster.heal_at + (finish_by - self.cluster.heal_at).saturating_sub(RECENT);
        let hangs = move |host: &&Host| {
            let load = &host.state.load;
            let is_served = load.responded_at >= since && load.unserved_since.is_none_or(|start| start > since);
            !host.is_gone() && load.is_waiting() && !is_served
        };
        let clients = self.hosts[self.cluster.nodes.len()..].iter();
        clients.filter(hangs).filter(|_| self.awaits_clients()).map(|host| host.state.id)
    }

    fn awaits_clients(&self) -> bool {
        self.cluster.context.awaited_clients.is_some()
            && self.observer.violation.is_none()
            && !self.observer.ignores(RECOVERY)
            && !self.has_waited_enough()
            // The heal of a script repairs all nodes, although a wiped one never counts as healthy again.
            && (self.cluster.is_scripted || self.is_whole())
    }

    /// Whether no fault is left, also outside of the healed core. A client need not know how to avoid a node that stays down.
    fn is_whole(&self) -> bool {
        self.damage().nodes.iter().all(NodeDamage::is_healthy)
            && self.hosts.iter().all(|host| host.state.disk.condition() != Condition::Stalled)
            && self.network.is_whole()
    }
}

impl dyn Shell {
    /// Fails the run if a client still [hangs](State::hung_clients) without an excuse, although it has had `patience` beyond its deadline.
    pub(crate) fn fail_if_hung(&mut self, finish_by: Time, patience: Duration) {
        let context = &self.cluster.context;
        let is_excused = |id| context.awaited_clients.is_some_and(|is_excused| is_excused(id, &context.shared));
        // The author of a script has chosen its faults, and expects the client's last assertions to run in spite of them.
        let Some(client) = self.hung_clients(finish_by).find(|id| self.cluster.is_scripted || !is_excused(*id)) else {
            return;
        };
        let bound = finish_by - self.cluster.heal_at + patience;
        self.fail_by_progress(BrokenProperty::without_witness(RECOVERY, Claim::Hung { client, bound }));
    }
}
