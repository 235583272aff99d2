//! Links between nodes break for good. The client still reaches all nodes.

use std::time::Duration;

use campaign::Base;
use sim::Seed;

use super::seeds;
use crate::contender::{Contender, Detector, Protocol, Rule};
use crate::report::{Draft, Figure, Rows, percentile};
use crate::trial::{TIMEOUT, Trial, ms};

const SEEDS: u64 = 15;
const WINDOW: Duration = TIMEOUT.saturating_mul(40);

/// A longer time between two answers is downtime.
const GAP_MAX: Duration = ms(50);

/// More downtime than this needs several elections.
const ONE_ELECTION: Figure = Figure::whole(4);

#[derive(Clone, Copy)]
enum Topology {
    QuorumLoss,
    ConstrainedElection,
    Chain,
    ChainOfThree,
}

const TOPOLOGIES: [(&str, Topology); 4] = [
    ("quorum loss", Topology::QuorumLoss),
    ("constrained election", Topology::ConstrainedElection),
    ("chained", Topology::Chain),
    ("chained, 3 nodes", Topology::ChainOfThree),
];

struct Outcome {
    /// The median downtime, in election timeouts.
    downtime: Figure,
    /// The runs without an answer in the second half of the window.
    stuck: u64,
}

pub(super) fn measure(base: Base, draft: &mut Draft) {
    let rows = Rows::measure(|contender| TOPOLOGIES.map(|(_, topology)| outcome(contender, topology, base)));
    draft.fill(
        "connectivity",
        rows.table(&TOPOLOGIES.map(|(name, _)| name), |row| row.iter().map(Outcome::cell).collect()),
    );
    check_claims(&rows, draft);
}

fn check_claims(rows: &Rows<[Outcome; 4]>, draft: &mut Draft) {
    let stuck_if = |is_stuck| if is_stuck { SEEDS } else { 0 };
    draft.claim(
        "Quorum loss stops PreVote alone, and Zab with plain timeouts. All others recover.",
        rows.all(|Contender { protocol, detector, .. }, [quorum_loss, ..]| {
            let is_plain_zab = (protocol, detector) == (Protocol::Zab, Detector::Timeout);
            quorum_loss.stuck == stuck_if(detector == Detector::PreVote || is_plain_zab)
        }),
    );
    let plain_paxos = |rule| {
        let row = rows.filter(|contender| {
            contender == Contender { protocol: Protocol::Paxos, rule, detector: Detector::Timeout }
        });
        row.results().map(|[quorum_loss, ..]| quorum_loss.downtime).max()
    };
    draft.claim(
        "Multi-Paxos recovers later from quorum loss if any node may lead.",
        plain_paxos(Rule::AnyNode) > plain_paxos(Rule::LongestLog),
    );
    draft.claim(
        "The constrained election stops exactly the longest-log rule.",
        rows.all(|contender, [_, constrained, ..]| constrained.stuck == stuck_if(contender.rule == Rule::LongestLog)),
    );
    draft.claim(
        "A chain deposes the leaders of plain Raft and Multi-Paxos again and again, but not with PreVote and CheckQuorum.",
        rows.all(|Contender { protocol, detector, .. }, [_, _, five, three]| match (protocol, detector) {
            (Protocol::Raft | Protocol::Paxos, Detector::Timeout) => five.downtime > ONE_ELECTION,
            (Protocol::Omnipaxos, _) | (_, Detector::Both) => five.downtime.max(three.downtime) <= ONE_ELECTION && five.stuck + three.stuck == 0,
            _ => true,
        }),
    );
}

impl Outcome {
    fn cell(&self) -> String {
        match self.stuck {
            0 => self.downtime.to_string(),
            SEEDS => "**stuck**".into(),
            stuck => format!("{}, **{stuck} stuck**", self.downtime),
        }
    }
}

fn outcome(contender: Contender, topology: Topology, base: Base) -> Outcome {
    let runs: Vec<Vec<Duration>> = seeds(base, SEEDS).map(|seed| gaps(contender, topology, seed)).collect();
    let downtimes = runs.iter().map(|gaps| gaps.iter().filter(|gap| **gap > GAP_MAX).sum());
    let stuck = runs.iter().filter(|gaps| gaps.last() >= Some(&(WINDOW / 2))).count() as u64;
    Outcome { downtime: Figure::time(percentile(downtimes, 50), TIMEOUT), stuck }
}

/// Returns the times between the break, all answers, and the end.
fn gaps(contender: Contender, topology: Topology, seed: Seed) -> Vec<Duration> {
    let mut trial = Trial::new(contender, if let Topology::ChainOfThree = topology { 3 } else { 5 }, seed);
    let at = trial.settled();
    trial.add_steady_client(at - TIMEOUT, at + WINDOW);
    topology.arrange(&mut trial, at);
    let timeline = trial.run(at + WINDOW);
    let answers = timeline.answers().map(|(time, _)| time).filter(|time| *time > at);
    let times: Vec<Duration> = [at].into_iter().chain(answers).chain([at + WINDOW]).collect();
    times.windows(2).map(|pair| pair[1] - pair[0]).collect()
}

impl Topology {
    fn arrange(self, trial: &mut Trial, at: Duration) {
        // The hub misses several entries, but no timeout expires.
        const LAG: Duration = ms(100);
        let (leader, mut row) = trial.roles(at - LAG);
        row.insert(0, leader);
        let hub = row[1];
        for (place, one) in row.iter().enumerate() {
            for (other_place, other) in row.iter().enumerate().skip(place + 1) {
                let is_spoke = *one == hub || *other == hub;
                match self {
                    Topology::QuorumLoss if is_spoke => {}
                    Topology::ConstrainedElection if is_spoke => {
                        trial.cut(&[*one], &[*other], at - LAG, (*one != leader).then_some(LAG));
                    }
                    Topology::Chain | Topology::ChainOfThree if other_place == place + 1 => {}
                    _ => trial.cut(&[*one], &[*other], at, None),
                }
            }
        }
    }
}
