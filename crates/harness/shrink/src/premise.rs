//! The parts of a case that its scenario prescribes.
//!
//! A property may rely on them: "n3 has no quorum" holds only while n3 is cut off. Without this partition the case would fail even
//! after the fix of its bug.

use std::collections::BTreeSet;

use sim::dense::Cues;
use sim::explaining::{map_of, nanos};
use sim::knobs::SIGTERM_PPM;
use sim::{Case, Expansion, Item, ItemOutcome, Outcome, Plan, Spec, dense};

/// What all variants of a failing case must keep.
#[derive(Clone)]
pub struct Premise {
    /// The ids of the items that `arrange` has added.
    items: BTreeSet<u32>,
    is_scripted: bool,
    has_graceful_stops: bool,
    latency_max_ns: u64,
}

impl Premise {
    /// Finds the premise of a case.
    pub fn of(spec: &Spec, case: &Case) -> Premise {
        let mut items = BTreeSet::new();
        if spec.has_own_arrangement() {
            // The id alone does not tell, because `--with`, branches and the shrinker take the next free one.
            let fresh = match case.mode.dense {
                Some(attack) => {
                    dense::variant(spec, case.seed, &Expansion::default(), &Cues { attack, ..Cues::default() })
                        .plan
                        .items
                }
                None => spec.expand(case.seed, &Expansion::default()).plan.items,
            };
            let is_arranged = |item: &&Item| {
                item.id >= Plan::ARRANGED_IDS && fresh.iter().any(|it| it.id == item.id && it.action == item.action)
            };
            items.extend(case.plan.items.iter().filter(is_arranged).map(|item| item.id));
        }
        let latency_max_ns = nanos(*spec.latency.end()).max(case.network.latency_max_ns);
        let (is_scripted, has_graceful_stops) = (spec.is_scripted, spec.faults.heal_delay().is_some());
        Premise { items, is_scripted, has_graceful_stops, latency_max_ns }
    }

    /// Whether the scenario prescribes the item with this id.
    pub fn has_item(&self, id: u32) -> bool {
        self.items.contains(&id)
    }

    /// Whether a script injects faults that the case does not contain.
    pub fn is_scripted(&self) -> bool {
        self.is_scripted
    }

    /// Whether each stop begins with SIGTERM. After a kill, even a server that saves its data at that signal would fail.
    pub fn has_graceful_stops(&self) -> bool {
        self.has_graceful_stops
    }

    /// Whether the shrinker may remove any item of the plan.
    pub(super) fn is_empty(&self) -> bool {
        self.items.is_empty() && !self.is_scripted
    }

    /// Undoes what an edit has done to the premise. Returns nothing if the edit has removed a process that must stay.
    pub(super) fn restored(&self, mut case: Case, before: &Case) -> Option<Case> {
        if self.has_graceful_stops {
            case.knobs.extend(before.knobs.get(SIGTERM_PPM).map(|ppm| (SIGTERM_PPM.to_owned(), *ppm)));
        }
        if self.is_empty() {
            return Some(case);
        }
        let own = || before.plan.items.iter().filter(|item| self.has_item(item.id));
        let needs_client = case.workload.clients.len() < before.workload.clients.len()
            && (self.is_scripted || own().any(|item| !case.plan.items.contains(item)));
        // Even a node that no item names counts: without it, a minority can become a majority.
        if case.nodes != before.nodes || needs_client || case.network.latency_max_ns > self.latency_max_ns {
            return None;
        }
        if self.is_scripted {
            case.workload = before.workload.clone();
        }
        case.plan.heal = before.plan.heal.clone();
        case.plan.items.retain(|item| !self.has_item(item.id));
        case.plan.items.extend(own().cloned());
        // Items with the same time strike in the order of the plan.
        let positions = map_of(before.plan.items.iter().map(|item| item.id).zip(0..));
        case.plan.items.sort_by_key(|item| positions.get(&item.id).copied().unwrap_or(usize::MAX));
        Some(case)
    }

    /// Returns its items that have struck in a run. An edit can take away the trigger of one, or the survival budget for it.
    pub(super) fn struck(&self, case: &Case, outcome: &Outcome) -> BTreeSet<u32> {
        let items = case.plan.items.iter().zip(&outcome.items);
        let struck = items.filter(|(item, outcome)| self.has_item(item.id) && matches!(outcome, ItemOutcome::Fired(_)));
        struck.map(|(item, _)| item.id).collect()
    }
}
