//! Finds similar cases, so that the corpus keeps only one of them.

use sim::{Action, Case, Cue, FaultKind, Identity, Item, Point, Seed};

use super::words::stable;

/// The parts of a case that similar cases have in common. Times, knobs and the affected nodes do not matter.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct CaseShape {
    scenario: String,
    signature: String,
    /// Separates failures of one signature, such as two different panics. Names and numbers are replaced.
    identity: String,
    /// The document of a known failure.
    finding: Option<String>,
    nodes: usize,
    clients: usize,
    unbounded: bool,
    items: Vec<ItemShape>,
    /// All possible fault kinds, including those of the network.
    kinds: Vec<FaultKind>,
    /// The seed of a case that was not shrunk. Such a case is similar to no other, because its relevant parts are
    /// unknown.
    unshrunk: Option<Seed>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct ItemShape {
    kind: Option<FaultKind>,
    of_dependency: Option<sim::DependencyFault>,
    /// What it waits for, and whether it strikes within the step of that event.
    trigger: Option<(Cue, bool)>,
    command: Option<String>,
    role: Option<String>,
}

impl CaseShape {
    /// Describes a case with the signature and the identity of its failure, and the document of a known one.
    pub(crate) fn new(
        case: &Case,
        signature: &str,
        identity: &Identity,
        finding: Option<&str>,
        is_shrunk: bool,
    ) -> CaseShape {
        let mut items: Vec<_> = case.plan.items.iter().map(ItemShape::of).collect();
        items.sort();
        CaseShape {
            scenario: case.scenario.clone(),
            signature: signature.to_owned(),
            identity: stable(identity),
            finding: finding.map(str::to_owned),
            nodes: case.nodes.len(),
            clients: case.workload.clients.len(),
            unbounded: case.unbounded,
            items,
            kinds: case.fault_kinds(),
            unshrunk: (!is_shrunk).then_some(case.seed),
        }
    }

    /// Ignores the document of a known failure, and the recorded identity, which a case that a person has written may lack.
    pub(crate) fn without_finding(self) -> CaseShape {
        CaseShape { finding: None, identity: String::new(), ..self }
    }
}

impl ItemShape {
    fn of(item: &Item) -> ItemShape {
        let kind = item.kind();
        let trigger =
            item.when.trigger.clone().map(|trigger| (trigger.cue, matches!(trigger.point, Point::Effects(_))));
        let of_dependency = if let Action::FailDependency(fault) = item.action { Some(fault) } else { None };
        let command = match &item.action {
            Action::Run(name) | Action::Hold(name) | Action::FailCreation(name) => Some(name.clone()),
            _ => None,
        };
        ItemShape { kind, of_dependency, trigger, command, role: item.role().map(str::to_owned) }
    }
}
