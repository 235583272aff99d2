//! Every order of events in a small cluster, up to a number of events.
//!
//! A message that is never delivered is lost, so losses need no event of their own.

use std::collections::BTreeMap;
use std::thread;

use effort::effort;
use raft::Role;

use crate::cluster::{Cluster, Envelope};

#[test]
fn every_short_schedule_is_safe() {
    let (events_max, states_min) = effort((9, 25_000), (10, 100_000));
    // A search with fewer events comes first, so a failure shows a shortest schedule.
    for events in 1..=events_max {
        let mut search = Search::default();
        search.explore(&Cluster::new(3), Budget { timeouts: 2, proposals: 1, crashes: 1 }, events);
        println!("{events} events: {} states", search.seen.len());
        assert!(events < events_max || search.seen.len() > states_min, "{} states", search.seen.len());
    }
}

/// The events that can still happen, besides deliveries.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Budget {
    timeouts: u8,
    proposals: u8,
    crashes: u8,
}

#[derive(Default)]
struct Search {
    /// The states so far, each with the highest number of events that were explored from it.
    seen: BTreeMap<(u64, Budget), usize>,
    /// The schedule that led to the present state.
    schedule: Vec<Event>,
}

#[derive(Clone, Debug)]
enum Event {
    Deliver(Envelope),
    Timeout(u64),
    Propose(u64),
    /// A crash and the restart.
    Crash(u64),
}

impl Search {
    /// Explores all schedules of up to `left` more events. [`Cluster`] checks Raft's properties after each event.
    fn explore(&mut self, cluster: &Cluster, budget: Budget, left: usize) {
        let explored = self.seen.entry((cluster.fingerprint(), budget)).or_default();
        if left <= *explored {
            return;
        }
        *explored = left;
        for (event, budget) in events(cluster, budget) {
            let mut next = cluster.clone();
            self.schedule.push(event.clone());
            carry_out(event, &mut next);
            self.explore(&next, budget, left - 1);
            self.schedule.pop();
        }
    }
}

impl Drop for Search {
    fn drop(&mut self) {
        if thread::panicking() {
            self.schedule.iter().for_each(|event| println!("{event:?}"));
        }
    }
}

/// Returns the possible events, each with the budget after it.
fn events(cluster: &Cluster, budget: Budget) -> Vec<(Event, Budget)> {
    let mut events: Vec<(Event, Budget)> =
        cluster.network.iter().map(|envelope| (Event::Deliver(envelope.clone()), budget)).collect();
    for id in cluster.ids() {
        if let Some(timeouts) = budget.timeouts.checked_sub(1) {
            events.push((Event::Timeout(id), Budget { timeouts, ..budget }));
        }
        if let Some(proposals) = budget.proposals.checked_sub(1)
            && cluster.raft(id).role() == Role::Leader
        {
            events.push((Event::Propose(id), Budget { proposals, ..budget }));
        }
        if let Some(crashes) = budget.crashes.checked_sub(1) {
            events.push((Event::Crash(id), Budget { crashes, ..budget }));
        }
    }
    events
}

/// Carries out an event. All writes complete at once.
fn carry_out(event: Event, cluster: &mut Cluster) {
    match event {
        Event::Deliver(envelope) => {
            let at = cluster.network.iter().position(|other| *other == envelope);
            cluster.network.swap_remove(at.expect("the message is under way"));
            cluster.deliver(envelope);
        }
        Event::Timeout(id) => cluster.fire(id),
        Event::Propose(id) => _ = cluster.propose(id, "command"),
        Event::Crash(id) => cluster.restart(id, 0),
    }
    cluster.ids().into_iter().for_each(|id| cluster.flush(id));
}
