//! The events of a run that experiments look at.

use std::mem;
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use oracle::consensus::{Entry, LogFact};
use raft_ring_scenarios::replicated::Peer;
use sim::{Checker, Event, Judgement, NodeId, Observed, OperationId};

use super::{Fact, Lab};

/// The events of a run, each with its time and its process.
#[derive(Default)]
pub(crate) struct Timeline(Vec<(Duration, NodeId, Seen)>);

#[derive(Clone, Copy, Debug)]
pub(crate) enum Seen {
    Elected { term: u64 },
    Proposed { payload: u64 },
    Applied(Entry),
    Received { from: NodeId, bytes: u64, entries: u64 },
    Synced,
    Answered(OperationId),
}

/// A checker that judges nothing. Its clones share one timeline.
#[derive(Clone, Default)]
pub(super) struct Recorder(Arc<Mutex<Timeline>>);

impl Timeline {
    pub(crate) fn during(&self, times: impl RangeBounds<Duration>) -> impl Iterator<Item = (Duration, NodeId, Seen)> {
        self.0.iter().copied().filter(move |(time, ..)| times.contains(time))
    }

    /// Returns the winner of the highest term.
    pub(crate) fn leader(&self) -> Option<NodeId> {
        let elected = |(_, node, seen)| if let Seen::Elected { term } = seen { Some((term, node)) } else { None };
        self.during(..).filter_map(elected).max().map(|(_, node)| node)
    }

    /// Returns the answered operations, each with its time.
    pub(crate) fn answers(&self) -> impl Iterator<Item = (Duration, OperationId)> {
        self.during(..)
            .filter_map(|(time, _, seen)| if let Seen::Answered(id) = seen { Some((time, id)) } else { None })
    }

    /// Returns the committed entries in order, each with the time and the node of its first application.
    pub(crate) fn log(&self) -> Vec<(Duration, NodeId, Entry)> {
        let mut log = Vec::new();
        for (time, node, seen) in self.during(..) {
            match seen {
                Seen::Applied(entry) if entry.index > log.len() as u64 => log.push((time, node, entry)),
                _ => {}
            }
        }
        log
    }
}

impl Recorder {
    pub(super) fn take(&self) -> Timeline {
        mem::take(&mut self.0.lock().expect("only one thread uses it"))
    }
}

impl<M: Peer> Checker<Lab<M>> for Recorder {
    fn observe(&mut self, observed: &Observed<'_, Lab<M>>) -> Judgement {
        let seen = match *observed.what {
            Event::Fact(&Fact::Log(LogFact::Elected { term })) => Seen::Elected { term },
            Event::Fact(&Fact::Log(LogFact::Proposed { payload })) => Seen::Proposed { payload },
            Event::Fact(&Fact::Log(LogFact::Applied(entry))) => Seen::Applied(entry),
            Event::Fact(&Fact::Received { from, bytes, entries }) => Seen::Received { from, bytes, entries },
            Event::Fact(Fact::Synced) => Seen::Synced,
            Event::Responded { id, .. } => Seen::Answered(id),
            _ => return Judgement::Irrelevant,
        };
        self.0.lock().expect("only one thread uses it").0.push((observed.time.as_duration(), observed.node, seen));
        Judgement::Irrelevant
    }
}
