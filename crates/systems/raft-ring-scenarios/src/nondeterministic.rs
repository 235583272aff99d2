//! `nondeterministic`: a process with correct behaviour, but with differences between two runs of a seed.
//!
//! Each node tells its peers its current round. The messages follow the order of a standard `HashMap`, and the library
//! seeds this order anew in each process. Checkers cannot notice the difference, because a network may reorder messages
//! anyway. The command `twin` notices it: it runs one seed in two processes and compares them. There, this scenario
//! must fail.

use std::collections::BTreeMap;
#[expect(clippy::disallowed_types, reason = "this scenario needs an order that differs between processes")]
use std::collections::HashMap;
use std::time::Duration;

use campaign::{Builder, DIVERGENCE};
use sim::{
    Checker, Checks, Fact, Flaw, Idle, Io, Judgement, NodeId, Observed, Payload, Process, Protocol, Refusal, Time,
};

/// The vocabulary: each node announces its round.
pub struct Rumour;

impl Protocol for Rumour {
    type Message = Round;
    type Fact = Observation;
    type Operation = ();
    type Reply = ();
}

/// The sender has begun this round.
#[derive(Clone, Copy, Debug, Hash)]
pub struct Round(pub u64);

impl Payload for Round {}

/// A fact about the reporting node.
#[derive(Clone, Debug, Hash)]
pub enum Observation {
    /// The node began a round.
    Begun {
        /// The round, counted from 1.
        round: u64,
    },
    /// The node learned of a peer's round.
    Heard {
        /// The peer.
        from: NodeId,
        /// The round.
        round: u64,
    },
}

impl Fact for Observation {
    fn label(&self) -> &'static str {
        match self {
            Observation::Begun { .. } => "begun",
            Observation::Heard { .. } => "heard",
        }
    }

    fn subject(&self) -> u64 {
        match self {
            Observation::Begun { round } | Observation::Heard { round, .. } => *round,
        }
    }
}

/// A node with the last known round of each peer.
#[derive(Clone)]
pub struct Gossip {
    round: u64,
    #[expect(clippy::disallowed_types, reason = "this scenario needs an order that differs between processes")]
    peers: HashMap<NodeId, u64>,
    deadline: Time,
}

/// The length of a round.
const ROUND: Duration = Duration::from_millis(100);

impl Process for Gossip {
    type Protocol = Rumour;

    fn boot(io: &mut Io<'_, Rumour>) -> Result<Gossip, Refusal> {
        let peers = io.nodes().iter().filter(|id| **id != io.id()).map(|id| (*id, 0)).collect();
        Ok(Gossip { round: 0, peers, deadline: io.now() + ROUND })
    }

    fn on_message(&mut self, from: NodeId, Round(round): Round, io: &mut Io<'_, Rumour>) {
        self.peers.entry(from).and_modify(|known| *known = round.max(*known));
        io.fact(Observation::Heard { from, round });
    }

    fn on_deadline(&mut self, io: &mut Io<'_, Rumour>) {
        self.round += 1;
        io.fact(Observation::Begun { round: self.round });
        // The order of the map becomes the order of the messages.
        for peer in self.peers.keys() {
            io.send(*peer, Round(self.round));
        }
        self.deadline = io.now() + ROUND;
    }

    fn next_deadline(&self) -> Option<Time> {
        Some(self.deadline)
    }
}

/// Nodes hear only of rounds already begun.
#[derive(Clone, Default)]
pub struct HeardIsBegun {
    begun: BTreeMap<NodeId, u64>,
}

impl Checker<Rumour> for HeardIsBegun {
    fn observe(&mut self, observed: &Observed<'_, Rumour>) -> Judgement {
        match observed.fact() {
            None => Judgement::Irrelevant,
            Some(Observation::Begun { round }) => {
                let furthest = self.begun.entry(observed.node).or_default();
                *furthest = (*furthest).max(*round);
                Judgement::Irrelevant
            }
            Some(Observation::Heard { from, round }) => {
                let begun = self.begun.get(from).copied().unwrap_or_default();
                Judgement::holds_if(*round <= begun, || Flaw {
                    explanation: format!(
                        "{} heard of round {round} of {from}, but the last round of {from} is {begun}",
                        observed.node
                    ),
                    witnesses: vec![observed.witness(*round)],
                })
            }
        }
    }
}

/// Returns the scenario `nondeterministic`. It must fail in a comparison of two processes.
pub fn scenario() -> Builder<Gossip, Idle<Rumour>, impl Checks<Rumour>> {
    campaign::scenario::<Gossip>("nondeterministic")
        .about("a process that iterates a hash map, so that no two runs of a seed are the same")
        // Two peers often have the same order by chance. With three or more, orders differ within a few rounds.
        .nodes(4..=5)
        .triggers(&["begun"])
        .goals(&["heard"])
        .checker("heard_is_begun", HeardIsBegun::default())
        .must_fail(DIVERGENCE)
}
