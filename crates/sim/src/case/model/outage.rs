//! The outages of a plan.

use std::ops::Range;
use std::time::Duration;

use super::Plan;
use super::item::{Aim, Item};
use crate::case::parts::{FaultKind, Harm};
use crate::vocabulary::Time;

impl Item {
    /// Whether it takes a node or a link out of service.
    fn is_outage(&self) -> bool {
        let spares_nodes = matches!(self.aim(), Aim::Processes(ids) if ids.iter().all(|id| id.is_client()));
        self.kind().is_some_and(|kind| kind.is_outage() && (kind.harm() == Harm::None || !spares_nodes))
    }
}

impl Plan {
    /// Returns the period of each item that takes a process or a link out of service, if it strikes as early as it can.
    pub(crate) fn outages(&self) -> impl Iterator<Item = Range<Time>> {
        let outages = self.items.iter().filter(|item| item.kind().is_some_and(FaultKind::is_outage));
        outages.map(|item| self.period(item, item.onset.time)).filter(|period| !period.is_empty())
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
    pub(crate) fn period(&self, item: &Item, strike: Time) -> Range<Time> {
        strike..strike.plus_nanos(item.lasts_ns.unwrap_or(u64::MAX)).min(self.heal.at_ns)
    }
}
