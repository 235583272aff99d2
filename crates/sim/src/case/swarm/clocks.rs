//! The clock faults that a scenario asks for: those of clients, and a bounded drift.

use super::Draw;
use crate::case::ids;
use crate::case::model::{Action, Item, Plan};
use crate::case::parts::{Fault, FaultKind, Target};
use crate::vocabulary::{Hex, NodeId, PPM, Time};

/// The share of seeds in which all clocks drift all the time, among those with a bounded drift.
const STEADY_PPM: u32 = PPM / 3;

impl Draw<'_> {
    /// Leaves the plan as it is, unless the scenario has asked for these faults.
    pub(super) fn add_clock_faults(&self, plan: &mut Plan, nodes: &[NodeId], clients: &[NodeId]) {
        let clients = if self.spec.has_client_clock_faults { clients } else { &[] };
        let mut added = self.steady_drifts(nodes, clients);
        added.extend(self.client_clock_faults(clients, plan.heal.at_ns.as_nanos()));
        let position = plan.items.partition_point(|item| item.id < *ids::STEADY_DRIFTS.start());
        plan.items.splice(position..position, added);
        self.bound_drift(&mut plan.items);
    }

    /// Lets each clock drift until the heal, as real ones do. Short drifts of two clocks seldom overlap for a whole timeout.
    fn steady_drifts(&self, nodes: &[NodeId], clients: &[NodeId]) -> Vec<Item> {
        let is_on = self.spec.drift_max_ppm.is_some()
            && self.spec.allows(FaultKind::ClockRate, self.expansion)
            && self.stream("clocks", "steady").chance(STEADY_PPM);
        let drift = |(id, process): (u32, &NodeId)| {
            Item::at(Time::ZERO, Fault::ClockRate { error_ppm: 0 }, Target::Node(*process)).with_id(id)
        };
        if is_on { ids::STEADY_DRIFTS.zip(nodes.iter().chain(clients)).map(drift).collect() } else { Vec::new() }
    }

    /// Draws faults for the clocks of clients, like those that another seed has for the nodes.
    fn client_clock_faults(&self, clients: &[NodeId], safety_ns: u64) -> Vec<Item> {
        if clients.is_empty() {
            return Vec::new();
        }
        let mut stream = self.stream("clocks", "clients");
        let other = Draw { seed: Hex(stream.word()), is_local: false, ..*self };
        let mut items = Vec::new();
        for (first_id, kind) in ids::blocks(ids::CLIENT_CLOCKS).zip([FaultKind::ClockRate, FaultKind::WallJump]) {
            for (id, item) in (first_id..).zip(other.timed(kind, clients, &[], safety_ns)) {
                // The subject of a trigger could be a node.
                let client = self.stream("clocks", &id.to_string()).one_of(clients).expect("there are clients");
                items.push(Item { id, target: Target::Node(client), ..item });
            }
        }
        items
    }

    /// Draws the size of each drift within the bound. Most get the bound itself, because a margin that is slightly too small
    /// fails only if two clocks are at opposite limits.
    fn bound_drift(&self, items: &mut [Item]) {
        let Some(max_ppm) = self.spec.drift_max_ppm else { return };
        for item in items.iter_mut().filter(|item| item.kind() == Some(FaultKind::ClockRate)) {
            let mut stream = self.stream("drift", &item.id.to_string());
            let size =
                if stream.chance(PPM / 4) { stream.between(&(0..=max_ppm.into())) as i32 } else { max_ppm as i32 };
            let error_ppm = if stream.chance(PPM / 2) { size } else { -size };
            item.action = Action::Inject(Fault::ClockRate { error_ppm });
        }
    }
}
