//! The planned faults of a case.
//!
//! A plan contains no random choices for the run, so the shrinker can remove any item without changing the others.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::item::Item;
use crate::case::ids;
use crate::case::parts::{FaultKind, Heal, Target};
use crate::vocabulary::{NodeId, Time};

/// The planned faults of a run, and its heal.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Plan {
    /// The end of the safety phase.
    pub heal: Heal,
    /// The faults. Those with the same time strike in this order.
    pub items: Vec<Item>,
}

impl Plan {
    /// The first id for items of [`Spec::arrange`](crate::Spec::arrange). Lower ids belong to the expansion of the seed.
    pub const ARRANGED_IDS: u32 = ids::FIRST_ARRANGED;

    /// Creates a plan without items.
    pub fn new(heal: Time) -> Plan {
        Plan { heal: Heal { at_ns: heal, core: None }, items: Vec::new() }
    }

    /// Adds an item under an id above all others, and from [`ARRANGED_IDS`](Self::ARRANGED_IDS) on. Returns this id, unless none is left.
    pub fn add(&mut self, item: Item) -> Option<u32> {
        self.add_above(Plan::ARRANGED_IDS - 1, item)
    }

    /// Adds an item that is no part of the test, such as one of `--with`, under the next id.
    pub fn append(&mut self, item: Item) -> Option<u32> {
        self.add_above(0, item)
    }

    fn add_above(&mut self, id: u32, item: Item) -> Option<u32> {
        let id = self.items.iter().map(|item| item.id).fold(id, u32::max).checked_add(1)?;
        self.items.push(item.with_id(id));
        Some(id)
    }

    /// Returns the reason if the plan contradicts itself, or does not fit a cluster of these processes.
    pub(crate) fn refusal(&self, nodes: &[NodeId], clients: &[NodeId]) -> Option<String> {
        let stranger = self.heal.core.iter().flatten().find(|id| !nodes.contains(id));
        let mut seen = BTreeSet::new();
        let twice = self.items.iter().find(|item| !seen.insert(item.id));
        let mut addresses = BTreeSet::new();
        let is_message = |item: &&Item| matches!(item.target, Target::Message { .. });
        let same_message = self.items.iter().filter(is_message).find(|item| !addresses.insert(&item.target));
        let nobody = self.heal.core.as_ref().is_some_and(Vec::is_empty);
        stranger
            .map(|id| format!("plan.heal.core names {id}, which is not a node of the case"))
            .or_else(|| nobody.then(|| "plan.heal.core is empty: expected at least one node".into()))
            .or_else(|| same_message.map(|item| format!("item {} has the same message as another item", item.id)))
            .or_else(|| twice.map(|item| format!("plan.items: two items have the id {}", item.id)))
            .or_else(|| self.items.iter().find_map(|item| item.misfit(nodes, clients)))
    }

    /// Returns the period of each item that takes a process or a link out of service, if it strikes as early as it can.
    pub fn outages(&self) -> impl Iterator<Item = Range<Time>> {
        let outages = self.items.iter().filter(|item| item.kind().is_some_and(FaultKind::is_outage));
        outages.map(|item| self.period(item, item.when.time)).filter(|period| !period.is_empty())
    }

    /// Returns the longest time before the heal in which some node or link is out of service. `strikes` has the time of each item.
    pub(crate) fn longest_outage(&self, strikes: &mut dyn Iterator<Item = Option<Time>>) -> Duration {
        let outages = self.items.iter().zip(strikes).filter(|(item, _)| item.is_outage());
        let mut periods: Vec<_> = outages.filter_map(|(item, strike)| Some(self.period(item, strike?))).collect();
        periods.sort_unstable_by_key(|period| period.start);
        let (mut joined, mut longest) = (Time::ZERO..Time::ZERO, Duration::ZERO);
        for period in periods {
            joined = if period.start <= joined.end { joined.start..joined.end.max(period.end) } else { period };
            longest = longest.max(joined.end - joined.start);
        }
        longest
    }

    /// Returns the time for which an item lasts before the heal.
    pub fn period(&self, item: &Item, strike: Time) -> Range<Time> {
        strike..strike.plus_nanos(item.lasts_ns.unwrap_or(u64::MAX)).min(self.heal.at_ns)
    }
}
