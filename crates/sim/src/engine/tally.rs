//! The counters of a run.

use crate::case::parts::{FaultKind, FaultKinds};
use crate::engine::by_name::ByName;
use crate::engine::outcome::FaultCount;
use crate::event::{Death, DiskEvent, Event, PlanEvent, ProcessEvent};
use crate::vocabulary::{Fact, NodeId};

/// The counters of a run.
#[derive(Clone, Default)]
pub(crate) struct Tally {
    faults: [FaultCount; FaultKind::ALL.len()],
    pub(crate) facts: ByName<&'static str, u64>,
    pub(crate) reached: ByName<&'static str, u64>,
    pub(crate) invoked: u64,
    pub(crate) responded: u64,
    open: OpenOperations,
}

impl Tally {
    #[inline(always)]
    pub(crate) fn count<M, F: Fact, O, R>(&mut self, event: &Event<M, &F, O, R>) {
        match event {
            Event::Fact(fact) => *self.facts.entry(fact.label()) += 1,
            Event::Invoked { id, .. } => {
                self.invoked += 1;
                self.open.invoked(id.client);
            }
            Event::Responded { id, .. } => {
                self.responded += 1;
                self.open.responded(id.client);
            }
            _ if let Some(counter) = event.counter() => *self.reached.entry(counter) += 1,
            Event::Sent { struck, .. } if !struck.is_empty() => self.struck(*struck),
            Event::Process(ProcessEvent::Died(Death::Machine { dropped, torn, .. })) => {
                self.fired_if(FaultKind::UnsyncedLoss, *dropped > 0);
                self.fired_if(FaultKind::TornWrite, *torn > 0);
            }
            Event::Disk(DiskEvent::Syncing { is_delayed, .. }) => self.fired_if(FaultKind::DiskDelay, *is_delayed),
            Event::Disk(DiskEvent::Misread { from: None, .. }) => self.fired_if(FaultKind::StaleRead, true),
            Event::Disk(DiskEvent::Misread { from: Some(_), .. }) => self.fired_if(FaultKind::MisdirectedRead, true),
            Event::Plan(PlanEvent::Struck { item, nodes, withheld }) => match item.kind() {
                // If there was no target, the budget did not withhold the fault.
                Some(kind) if withheld.is_some() => self.faults[kind as usize].withheld += u64::from(!nodes.is_empty()),
                Some(kind) => self.fired_if(kind, !kind.strikes_at_boot()),
                None => {}
            },
            _ => {}
        }
    }

    pub(crate) fn fault(&self, kind: FaultKind) -> FaultCount {
        self.faults[kind as usize]
    }

    pub(crate) fn overlapping(&self) -> u64 {
        self.open.overlapping
    }

    fn fired_if(&mut self, kind: FaultKind, fired: bool) {
        self.faults[kind as usize].fired += u64::from(fired);
    }

    #[inline(never)]
    fn struck(&mut self, struck: FaultKinds) {
        // A partition or a clog counts once, not for each stopped message.
        struck.iter().filter(|kind| kind.is_by_chance()).for_each(|kind| self.fired_if(kind, true));
    }
}

/// Operations without a reply, and the number of operations invoked while another client waited for a reply.
#[derive(Clone, Default)]
struct OpenOperations {
    count: u64,
    /// The open operations of each client, by its number less one. An abandoned operation stays open, because it may
    /// still take effect.
    by_client: Vec<u64>,
    overlapping: u64,
}

impl OpenOperations {
    fn of(&mut self, client: NodeId) -> &mut u64 {
        let index = usize::from(client.number()) - 1;
        if self.by_client.len() <= index {
            self.by_client.resize(index + 1, 0);
        }
        &mut self.by_client[index]
    }

    fn invoked(&mut self, client: NodeId) {
        self.overlapping += u64::from(self.count > *self.of(client));
        self.count += 1;
        *self.of(client) += 1;
    }

    /// Ignores a reply if the client has no open operation.
    fn responded(&mut self, client: NodeId) {
        let open = self.of(client);
        if *open > 0 {
            *open -= 1;
            self.count -= 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the number of overlapping operations. In each step a client invokes an operation, or gets a reply.
    fn overlapping(steps: &[(u16, bool)]) -> u64 {
        let mut open = OpenOperations::default();
        for (client, invokes) in steps {
            let client = NodeId::client(*client);
            if *invokes { open.invoked(client) } else { open.responded(client) }
        }
        open.overlapping
    }

    #[test]
    fn operations_overlap_while_another_client_waits() {
        let (invokes, gets_reply) = (true, false);
        assert_eq!(overlapping(&[(1, invokes), (1, gets_reply), (2, invokes), (2, gets_reply), (1, invokes)]), 0);
        assert_eq!(overlapping(&[(1, invokes), (2, invokes), (1, gets_reply), (3, invokes)]), 2);
        let abandoned = overlapping(&[(1, invokes), (1, invokes), (1, invokes)]);
        assert_eq!(abandoned, 0, "a client does not overlap with its own abandoned operation");
        assert_eq!(overlapping(&[(1, invokes), (1, gets_reply), (1, gets_reply), (2, invokes), (1, invokes)]), 1);
        assert_eq!(overlapping(&[(3, gets_reply), (1, invokes)]), 0);
    }
}
