//! The end of a run of the model `replicated`. The replicas must converge, accept a write, and converge again.
//!
//! The write comes second, because it could repair a replica that would otherwise stay behind.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use oracle::replicated::Replicas;
use programs::vocabulary::Vocabulary;
use sim::{Checker, Event, Io, Membership, NodeId, Observed, OperationId};

/// The answer to a read must fit into a line of 1 MiB, with ten digits, a comma and a space for each element.
const WRITES_MAX: u32 = 80_000;

/// The time between two rounds of reads begins here, and doubles. A read can be large.
const PAUSE_MIN: Duration = Duration::from_millis(250);

/// What the clients know of the replicas of their run.
#[derive(Clone)]
pub(crate) struct ReplicaConvergence {
    pub(crate) checker: Replicas,
    /// Each replica that a seed can have, with its name.
    replicas: BTreeMap<NodeId, String>,
    pause_max: Duration,
    operations: u32,
    /// The checker learns of an answer only after the step of its client.
    open: BTreeSet<OperationId>,
    /// Whether the replicas have converged before the write.
    has_converged: bool,
    /// Whether they have converged after it too.
    has_ended: bool,
    /// The replica of the last read in this round.
    last: Option<NodeId>,
    pause: Duration,
    /// The replicas whose last read had no result, each with a sentence about its client, without the subject.
    silent: BTreeMap<NodeId, String>,
    /// The node whose change of membership delays the reads.
    changing: Option<NodeId>,
}

/// What a client does next after the heal.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ConvergenceStep {
    Read(NodeId),
    Write,
    /// Until the next round of reads.
    Pause,
    /// For another client, or for the operator.
    Wait,
    End,
}

impl ReplicaConvergence {
    pub(crate) fn new(
        checker: Replicas,
        replicas: BTreeMap<NodeId, String>,
        pause_max: Duration,
    ) -> ReplicaConvergence {
        ReplicaConvergence {
            checker,
            replicas,
            pause_max: pause_max.max(PAUSE_MIN),
            operations: 0,
            open: BTreeSet::new(),
            has_converged: false,
            has_ended: false,
            last: None,
            pause: PAUSE_MIN,
            silent: BTreeMap::new(),
            changing: None,
        }
    }

    pub(crate) fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        self.checker.observe(observed);
        match observed.what {
            Event::Invoked { id, .. } => self.operations += u32::from(self.open.insert(*id)),
            Event::Responded { id, .. } => _ = self.open.remove(id),
            _ => {}
        }
    }

    pub(super) fn has_room(&self) -> bool {
        self.operations < WRITES_MAX
    }

    /// Only the first client reads. All try to write, because each one may be bound to its own node.
    pub(crate) fn step(&mut self, has_written: bool, io: &Io<'_, Vocabulary>) -> ConvergenceStep {
        if self.has_converged && !has_written {
            return ConvergenceStep::Write;
        } else if io.id() != io.clients()[0] {
            return if has_written { ConvergenceStep::End } else { ConvergenceStep::Wait };
        }
        // A member that is about to leave would never catch up with its last read.
        let is_changing = |id: &NodeId| matches!(io.membership(*id), Membership::Joining | Membership::Leaving);
        self.changing = io.nodes().iter().copied().find(is_changing);
        if self.changing.is_some() || !self.open.is_empty() {
            return ConvergenceStep::Wait;
        }
        let is_member = |id: &NodeId| io.nodes().contains(id) && io.membership(*id) == Membership::Member;
        let awaited =
            Vec::from_iter(self.replicas.keys().copied().filter(|id| is_member(id) && self.checker.awaits(*id)));
        self.has_ended = has_written && awaited.is_empty();
        match awaited.iter().find(|id| Some(**id) > self.last) {
            Some(replica) => ConvergenceStep::Read(*replica),
            None if !awaited.is_empty() => ConvergenceStep::Pause,
            None if has_written => ConvergenceStep::End,
            None => {
                (self.has_converged, self.last, self.pause) = (true, None, PAUSE_MIN);
                self.silent.clear();
                ConvergenceStep::Write
            }
        }
    }

    /// Returns the name of the replica.
    pub(crate) fn begin_read(&mut self, replica: NodeId) -> &str {
        self.last = Some(replica);
        &self.replicas[&replica]
    }

    pub(crate) fn end_read(&mut self, setback: Option<&str>) {
        let replica = self.last.expect("the read has begun");
        match setback {
            Some(setback) => self.silent.insert(replica, setback.to_owned()),
            None => self.silent.remove(&replica),
        };
    }

    /// Returns the time until the next round.
    pub(crate) fn end_round(&mut self) -> Duration {
        let pause = self.pause;
        (self.last, self.pause) = (None, (2 * pause).min(self.pause_max));
        pause
    }

    /// Says what keeps the reads from their end, unless it is the turn of the write or of the visits.
    pub(crate) fn missing(&self, reader: NodeId, has_written: bool) -> Option<String> {
        if (self.has_converged && !has_written) || self.has_ended {
            return None;
        }
        let mut silent = self.silent.iter().filter(|(id, _)| self.checker.awaits(**id));
        Some(match (self.changing, silent.next()) {
            (Some(id), _) => format!("{id} did not finish its change of membership"),
            (_, Some((id, setback))) => {
                format!("{id} did not answer `read {}` ({reader} last {setback})", self.replicas[id])
            }
            _ if has_written => "the final write did not reach all replicas".into(),
            _ => "the replicas did not converge".into(),
        })
    }
}
