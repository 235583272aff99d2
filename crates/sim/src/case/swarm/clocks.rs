//! The clock faults that a scenario asks for: those of clients, and a bounded drift.

use super::Draw;
use crate::case::model::{Action, Item};
use crate::case::parts::{Fault, FaultKind, Target};
use crate::case::stored::ids;
use crate::vocabulary::{Hex, NodeId, PPM};

impl Draw<'_> {
    /// Draws faults for the clocks of clients, like those that another seed has for the nodes.
    pub(super) fn client_clock_faults(&self, clients: &[NodeId], safety_ns: u64) -> Vec<Item> {
        if !self.spec.faults.protocol.has_client_clock_faults || clients.is_empty() {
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

    /// Draws the size of each drift again, within the bound. Most get the bound itself, because a margin that is slightly too small
    /// fails only if two clocks are at opposite limits.
    pub(super) fn bound_drift(&self, items: &mut [Item]) {
        let Some(max_ppm) = self.spec.faults.protocol.drift_max_ppm else { return };
        for item in items.iter_mut().filter(|item| item.kind() == Some(FaultKind::ClockRate)) {
            let mut stream = self.stream("drift", &item.id.to_string());
            let size =
                if stream.chance(PPM / 4) { stream.between(&(0..=max_ppm.into())) as i32 } else { max_ppm as i32 };
            let error_ppm = if stream.chance(PPM / 2) { size } else { -size };
            item.action = Action::Inject(Fault::ClockRate { error_ppm });
        }
    }
}
