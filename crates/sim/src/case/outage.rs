//! What a plan costs a cluster: its outages, and its restarts.

use std::ops::Range;
use std::time::Duration;

use crate::case::action::Aim;
use crate::case::fault::{FaultKind, Harm};
use crate::case::plan::{Item, Plan, When};
use crate::case::stream::Stream;
use crate::vocabulary::Time;

impl Item {
    /// The earliest time of its strike.
    pub(crate) fn earliest(&self) -> Time {
        let (When::At { at_ns: time } | When::On { from_ns: time, .. }) = self.when;
        time
    }

    /// Whether it takes a node or a link out of service.
    fn is_outage(&self) -> bool {
        let spares_nodes = matches!(self.aim(), Aim::Processes(ids) if ids.iter().all(|id| id.is_client()));
        self.fault.kind().is_some_and(|kind| kind.is_outage() && (kind.harm() == Harm::None || !spares_nodes))
    }

    /// The number of restarts that a drawn item can cause.
    fn restarts(&self) -> usize {
        let restarts = |kind: FaultKind| matches!(kind.harm(), Harm::Reboot | Harm::Restart) || kind == FaultKind::Wipe;
        match self.aim() {
            _ if !self.fault.kind().is_some_and(restarts) => 0,
            Aim::Processes(ids) => ids.len(),
            _ => 1,
        }
    }
}

impl Plan {
    /// Returns the period of each item that takes a process or a link out of service, if it strikes as early as it can.
    #[doc(hidden)]
    pub fn outages(&self) -> impl Iterator<Item = Range<Time>> {
        let outages = self.items.iter().filter(|item| item.fault.kind().is_some_and(FaultKind::is_outage));
        outages.map(|item| self.period(item, item.earliest())).filter(|period| !period.is_empty())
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

/// Keeps a random part of the restarts. The first ones would all be of one kind, and none of them aimed.
pub(super) fn limit_restarts(items: &mut Vec<Item>, most: u32, stream: &mut Stream) {
    let (count, mut left) = (items.len(), most as usize);
    stream.choose(items, count);
    items.retain(|item| left.checked_sub(item.restarts()).inspect(|rest| left = *rest).is_some());
    items.sort_by_key(|item| item.id);
}
