//! Faults of links, and of single messages.

use std::fmt;
use std::mem;

use crate::case::model::{Aim, Item};
use crate::case::parts::{Fate, Fault};
use crate::engine::network::LinkEnds;
use crate::engine::world::{Shell, Slot, State};
use crate::vocabulary::Span;

const NOT_A_LINK_FAULT: &str = "not a link fault";

pub(super) fn write(fault: Fault, f: &mut fmt::Formatter<'_>, target: &dyn fmt::Display) -> fmt::Result {
    match fault {
        Fault::Partition => write!(f, "cut off {target}"),
        Fault::OneWayPartition => write!(f, "silence {target}"),
        Fault::PartialPartition => write!(f, "part {target}"),
        Fault::Clog => write!(f, "clog {target}"),
        Fault::SessionReset => write!(f, "reset the session {target}"),
        Fault::Message(Fate::Lose) => write!(f, "lose {target}"),
        Fault::Message(Fate::Deliver { latency_ns }) => write!(f, "deliver {target} {}", Lateness(latency_ns)),
        Fault::Message(Fate::Duplicate { .. }) => write!(f, "deliver twice {target}"),
        Fault::Message(Fate::Corrupt { latency_ns }) => write!(f, "deliver damaged {target} {}", Lateness(latency_ns)),
        _ => unreachable!("{NOT_A_LINK_FAULT}: {fault:?}"),
    }
}

/// The time from the sending of a message to its arrival, in nanoseconds.
struct Lateness(u64);

impl fmt::Display for Lateness {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0 < 1_000 { f.write_str("at once") } else { write!(f, "after {}", Span(self.0)) }
    }
}

pub(super) fn size(mut fault: Fault) -> Option<u64> {
    latency(&mut fault).copied()
}

pub(super) fn resized(mut fault: Fault, size: u64) -> Fault {
    latency(&mut fault).into_iter().for_each(|latency_ns| *latency_ns = size);
    fault
}

fn latency(fault: &mut Fault) -> Option<&mut u64> {
    match fault {
        Fault::Message(
            Fate::Deliver { latency_ns } | Fate::Duplicate { latency_ns, .. } | Fate::Corrupt { latency_ns },
        ) => Some(latency_ns),
        _ => None,
    }
}

impl dyn Shell {
    pub(super) fn strike_links(&mut self, index: usize, item: &Item, fault: Fault, struck: &[Slot]) {
        let state = self.state_mut();
        let consequences = match fault {
            Fault::Partition | Fault::OneWayPartition | Fault::PartialPartition => {
                state.items[index].links = state.links_to_cut(item, struck);
                state.network.cut(state.now(), &state.items[index].links)
            }
            Fault::Clog => {
                state.items[index].links = state.links_to_clog(item, struck);
                state.network.clog(&state.items[index].links);
                Vec::new()
            }
            Fault::SessionReset => match *struck {
                [one, other] => state.network.reset(state.now(), one, other),
                _ => Vec::new(),
            },
            _ => unreachable!("{NOT_A_LINK_FAULT}: {fault:?}"),
        };
        self.follow(consequences);
    }

    pub(in crate::engine::world) fn end_link_fault(&mut self, index: usize, fault: Fault) {
        let (now, links) = (self.now(), mem::take(&mut self.items[index].links));
        let consequences = match fault {
            Fault::Clog => self.network.unclog(now, &links),
            _ => self.network.mend(now, &links),
        };
        self.follow(consequences);
    }
}

impl State {
    /// Returns the links of a partition, each once.
    fn links_to_cut(&self, item: &Item, struck: &[Slot]) -> Vec<LinkEnds> {
        let (one, other): (Vec<Slot>, Vec<Slot>) = match item.aim() {
            Aim::Between(_, other) => struck.iter().partition(|slot| !other.contains(&self.id(**slot))),
            Aim::Link(from, _) => struck.iter().partition(|slot| self.id(**slot) == from),
            _ => (struck.to_vec(), (0..self.hosts.len()).filter(|slot| !struck.contains(slot)).collect()),
        };
        let pairs = one.iter().flat_map(|from| other.iter().map(move |to| (*from, *to)));
        let back = item.fault() != Some(Fault::OneWayPartition);
        pairs.flat_map(|(from, to)| [Some((from, to)), back.then_some((to, from))]).flatten().collect()
    }

    /// Returns the links of a clog, each once. These are the links between two processes, or all links of the struck
    /// processes.
    fn links_to_clog(&self, item: &Item, struck: &[Slot]) -> Vec<LinkEnds> {
        let is_between = matches!(item.aim(), Aim::Link(..));
        let is_struck = |one: Slot, other: Slot| {
            let (one, other) = (struck.contains(&one), struck.contains(&other));
            if is_between { one && other } else { one || other }
        };
        let processes = 0..self.hosts.len();
        let pairs = processes.clone().flat_map(|from| processes.clone().map(move |to| (from, to)));
        pairs.filter(|(from, to)| from != to && is_struck(*from, *to)).collect()
    }
}
