//! The faults that the search injects at a step. A seed could draw each of them too.

use sim::{Case, Channel, Expansion, Fate, Fault, FaultKind, Item, NodeId, Spec, Target, Time};

use super::steps::Step;

/// The length of a short fault. The node returns before its peers time out.
const SHORT_NS: u64 = 1_000_000;
/// The length of a long fault, which exceeds most timeouts.
const LONG_NS: u64 = 1_000_000_000;

/// What a scenario allows the search to inject.
pub(super) struct Catalogue {
    kinds: Vec<FaultKind>,
    has_blackouts: bool,
}

impl Catalogue {
    pub(super) fn of(spec: &Spec, expansion: &Expansion) -> Catalogue {
        let mut kinds = spec.fault_kinds(expansion);
        // A stream neither loses nor repeats a message, and a trace does not tell the channel.
        if spec.channels.contains(&Channel::Stream) {
            kinds.retain(|kind| !matches!(kind, FaultKind::Loss | FaultKind::Duplication));
        }
        Catalogue { kinds, has_blackouts: spec.allows(FaultKind::PowerLoss, expansion) }
    }

    /// Returns the faults at a step of a case.
    pub(super) fn at(&self, step: &Step, case: &Case) -> Vec<Item> {
        let (kinds, has_blackouts) = (&self.kinds, self.has_blackouts);
        // A fault with the time of the step would be injected before that step.
        let after = Time::from_nanos(step.time.as_nanos() + 1);
        let item = |fault, target| Item::at(after, fault, target);
        let mut items = Vec::new();
        if !step.process.is_client() {
            let of_node = |(fault, lasts_ns)| item(fault, Target::Node(step.process)).lasting_ns(lasts_ns);
            let restart = if kinds.contains(&FaultKind::Crash) { Fault::Crash } else { Fault::Stop };
            let outages = [restart, Fault::Pause, Fault::Partition, Fault::OneWayPartition, Fault::Clog];
            items.extend(outages.map(|fault| (fault, LONG_NS)).into_iter().chain([(restart, SHORT_NS)]).map(of_node));
            if step.uses_disk {
                items.extend([Fault::DiskStall, Fault::IoError, Fault::NoSpace].map(|fault| of_node((fault, LONG_NS))));
            }
            if case.nodes.len() > 1 && has_blackouts {
                items.push(item(Fault::Crash, Target::Nodes(case.nodes.clone())).lasting_ns(SHORT_NS));
            }
        }
        let late_ns = LONG_NS.min(case.plan.heal.at_ns.as_nanos() - step.time.as_nanos());
        for (address, latency_ns) in &step.messages {
            let (late, again) = (latency_ns + late_ns, Fate::Duplicate { latency_ns: *latency_ns, gap_ns: late_ns });
            let fates = [Fate::Lose, Fate::Deliver { latency_ns: late }, again];
            items.extend(fates.map(|fate| Item::at(Time::ZERO, Fault::Message(fate), address.clone())));
            items
                .extend(receiver(address).map(|to| item(Fault::SessionReset, Target::Link { from: step.process, to })));
        }
        items.retain(|item| item.kind().is_some_and(|kind| kinds.contains(&kind)));
        items
    }
}

fn receiver(address: &Target) -> Option<NodeId> {
    if let Target::Message { to, .. } = address { Some(*to) } else { None }
}
