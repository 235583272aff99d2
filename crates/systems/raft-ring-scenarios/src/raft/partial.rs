//! `raft/partial`: some links between nodes break forever. Clients still reach all nodes.
//!
//! The links break at some time in the safety phase. They leave a [`Topology`] in which at least one node reaches a
//! majority. Other faults strike as in `raft`, and end at the heal. Afterwards the scenario demands progress. PreVote
//! and CheckQuorum are both on, and together they promise progress while some node can be elected ([`Electable`]).
//! `docs/systems/partial-connectivity.md` compares the same topologies without these extensions.
//!
//! The scenario exists for the planted bug P09: a leader does not step down, while the voters that hear it ignore all
//! candidates. `raft` cannot find that bug, because its heal restores all links among the healed nodes.
//!
//! Stalls of disks end at the heal, because a leader with a stalled disk steps down only if the followers that it
//! reaches are a quorum without it.

use campaign::{BoxedBuilder, HealthCheck, boxed};
use oracle::consensus::{self, Entry, LogFact, Progress};
use sim::{
    Case, Damage, DurableMajority, Event, Fault, FaultKind, Item, NodeId, Observed, Permission, Plan, ProcessEvent,
    Recoverable, Strike, Survival, Target, Time, mix, sample,
};

use super::{Client, Log, Node, PROGRESS_BOUND};

/// The working links between nodes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Topology {
    /// One node reaches all others, and they reach only this one. If another node was the leader, it has lost its
    /// quorum. If the log of the central node is behind, this is also the constrained election, and Raft cannot solve
    /// it. This topology and the next are from Ng, Haridi and Carbone, *Omni-Paxos*, EuroSys 2023.
    QuorumLoss,
    /// Each node reaches only its neighbours in a row.
    Chain,
    /// A majority is fully connected. Each of the other nodes reaches a different member of this majority, and nobody
    /// else. With five nodes, every leader is out of reach of some node, and this node starts elections. This topology
    /// and the next are from Howard and Abraham, *Raft does not guarantee liveness in the face of network faults*,
    /// 2020.
    Interrupters,
    /// A majority is fully connected. One of the other nodes reaches one member of this majority, and the rest reach
    /// nobody. For example, an old leader reaches only one node. This node stays loyal to it, and without this node the
    /// others have no quorum.
    Loyalty,
    /// Random links. At least one node reaches a majority.
    Any,
}

impl Topology {
    /// All topologies.
    pub const ALL: [Topology; 5] =
        [Topology::QuorumLoss, Topology::Chain, Topology::Interrupters, Topology::Loyalty, Topology::Any];

    /// Whether the nodes at two places reach each other. `draw` decides random links.
    fn connects(self, one: usize, other: usize, nodes: usize, draw: u64) -> bool {
        let (low, high) = (one.min(other), one.max(other));
        let core = majority(nodes);
        match self {
            Topology::QuorumLoss => low == 0,
            Topology::Chain => high - low == 1,
            Topology::Interrupters => high < core || high - core == low,
            Topology::Loyalty => high < core || (low, high) == (0, core),
            Topology::Any => (low == 0 && high < core) || mix(draw, (low * nodes + high) as u64).is_multiple_of(2),
        }
    }

    /// Returns the plan items that break the other links at `at_ns`. `order` gives each node its place, and `draw`
    /// decides random links.
    pub fn items(self, order: &[NodeId], draw: u64, at_ns: Time) -> Vec<Item> {
        let mut items = Vec::new();
        for (place, one) in order.iter().enumerate() {
            let is_cut = |(other, _): &(usize, &NodeId)| !self.connects(place, *other, order.len(), draw);
            let later = order.iter().enumerate().skip(place + 1);
            let mut other: Vec<NodeId> = later.filter(is_cut).map(|(_, id)| *id).collect();
            other.sort_unstable();
            if !other.is_empty() {
                items.push(
                    Item::at(at_ns, Fault::PartialPartition, Target::Between { one: vec![*one], other })
                        .with_id(Plan::ARRANGED_IDS + items.len() as u32)
                        .outlasting_heal(),
                );
            }
        }
        items
    }
}

/// Returns the scenario `raft/partial`.
pub fn scenario() -> BoxedBuilder<Node, Client> {
    let raft = super::cluster::<Node, Client>("raft/partial")
        .about("raft with PreVote and CheckQuorum; some links between nodes break forever")
        .nodes(3..=5)
        .knob("pre_vote", 1..=1)
        .knob("check_quorum", 1..=1)
        // With so few links, each node may be essential.
        .without(FaultKind::BitRot)
        .knob(sim::LASTING_STALLS, 0..=0)
        .arrange(break_links)
        .goals(&["overloaded"])
        .survival(Electable::default())
        // The remaining links and the logs can form a constrained election, and then no node can win.
        .allow(HealthCheck::BeyondHelp)
        // A node without a link to the leader cannot catch up.
        .liveness("liveness", PROGRESS_BOUND, Progress::of_clients())
        .checks(consensus::raft_safety())
        .checker("no_disruption", consensus::NoDisruption::default());
    boxed(raft)
}

fn break_links(case: &mut Case) {
    let [which, when, order, links] = [0, 1, 2, 3].map(|purpose| mix(mix(case.seed.0, TOPOLOGY), purpose));
    let topology = Topology::ALL[sample::below(which, Topology::ALL.len() as u64) as usize];
    let at_ns = Time::from_nanos(sample::below(when, case.plan.heal.at_ns.as_nanos()));
    let mut nodes = case.nodes.clone();
    nodes.sort_by_key(|id| mix(order, id.number().into()));
    case.plan.items.extend(topology.items(&nodes, links, at_ns));
}

/// Separates the draws of this module from all others with the same seed.
const TOPOLOGY: u64 = 0x746f_706f_6c6f_6779;

/// Allows a run without progress only if no node can be elected.
///
/// A node can be elected if it exchanges messages with a majority, itself included, and no log of this majority is
/// longer than its own. Logs are compared as by voters (Raft §5.4.1), and in memory. Logs on disk would excuse a broken
/// leader: if it never makes its own entries durable, its followers have longer logs on disk.
///
/// Faults are limited as by [`DurableMajority`], and the heal covers all nodes.
#[derive(Clone, Debug, Default)]
pub struct Electable {
    voters: Vec<Voter>,
}

#[derive(Clone, Debug)]
struct Voter {
    id: NodeId,
    /// The terms of the log entries.
    terms: Vec<u64>,
}

impl Electable {
    /// Whether this node could be elected with the current links and logs.
    fn is_electable(&self, candidate: &Voter, damage: &Damage) -> bool {
        let is_cut = |from: NodeId, to: NodeId| damage.cut_for_good.contains(&(from, to));
        let answers = |voter: &Voter| !is_cut(candidate.id, voter.id) && !is_cut(voter.id, candidate.id);
        let votes = |voter: &&Voter| answers(voter) && voter.last() <= candidate.last();
        self.voters.iter().filter(votes).count() >= majority(self.voters.len())
    }
}

impl Voter {
    /// Returns the term and index of the last entry, in the order used to compare logs.
    fn last(&self) -> (u64, usize) {
        (self.terms.last().copied().unwrap_or_default(), self.terms.len())
    }

    /// Puts an entry at its index, and removes all later ones.
    fn end_with(&mut self, Entry { index, term, .. }: Entry) {
        self.terms.resize((index as usize).saturating_sub(1), 0);
        self.terms.push(term);
    }
}

impl Survival<Log> for Electable {
    fn begin(&mut self, case: &Case) {
        self.voters = case.nodes.iter().map(|id| Voter { id: *id, terms: Vec::new() }).collect();
    }

    fn observe(&mut self, observed: &Observed<'_, Log>) {
        let Some(voter) = self.voters.iter_mut().find(|voter| voter.id == observed.node) else { return };
        match observed.what {
            // The node reports its recovered log after this event.
            Event::Process(ProcessEvent::Booted { .. }) => voter.terms.clear(),
            Event::Fact(LogFact::Recovered(entry) | LogFact::Appended(entry)) => voter.end_with(*entry),
            Event::Fact(LogFact::Truncated { from }) => voter.terms.truncate((*from as usize).saturating_sub(1)),
            _ => {}
        }
    }

    fn allows(&self, damage: &Damage, strike: &Strike<'_>) -> Permission {
        Survival::<Log>::allows(&DurableMajority, damage, strike)
    }

    fn core(&self, _: &Damage, _: u64) -> Vec<NodeId> {
        self.voters.iter().map(|voter| voter.id).collect()
    }

    fn recoverable(&self, damage: &Damage) -> Recoverable {
        match self.voters.iter().any(|voter| self.is_electable(voter, damage)) {
            true => Recoverable::Yes,
            false => Recoverable::No("no node hears a majority with logs no longer than its own"),
        }
    }
}

/// Returns the size of the smallest majority.
fn majority(nodes: usize) -> usize {
    nodes / 2 + 1
}

#[cfg(test)]
mod tests {
    use sim::LiveEvent;

    use super::*;

    /// Nodes with these logs, given as terms. `cut` selects the broken links between different nodes.
    struct State {
        electable: Electable,
        damage: Damage,
    }

    impl State {
        fn new(logs: &[&[u64]], cut: fn(u16, u16) -> bool) -> State {
            let ids: Vec<NodeId> = (1..).map(NodeId::node).take(logs.len()).collect();
            let pairs = ids.iter().flat_map(|from| ids.iter().map(move |to| (*from, *to)));
            let cut_for_good = pairs.filter(|(from, to)| from != to && cut(from.number(), to.number())).collect();
            let voters = ids.iter().map(|id| Voter { id: *id, terms: Vec::new() }).collect();
            let damage = Damage { nodes: Vec::new(), cut_for_good };
            let mut state = State { electable: Electable { voters }, damage };
            for (id, log) in ids.iter().zip(logs) {
                (1..).zip(*log).for_each(|(index, term)| state.fact(*id, LogFact::Appended(entry(index, *term))));
            }
            state
        }

        fn fact(&mut self, node: NodeId, fact: LogFact) {
            self.observe(node, Event::Fact(&fact));
        }

        fn observe(&mut self, node: NodeId, what: LiveEvent<'_, Log>) {
            self.electable.observe(&Observed::new(Time::ZERO, 0, node, 1, &what));
        }

        fn is_recoverable(&self) -> bool {
            self.electable.recoverable(&self.damage) == Recoverable::Yes
        }
    }

    fn entry(index: u64, term: u64) -> Entry {
        Entry { index, term, payload: 0 }
    }

    /// Breaks all links except those of n1.
    fn around_n1(from: u16, to: u16) -> bool {
        from.min(to) > 1
    }

    #[test]
    fn three_nodes_in_a_row_can_always_elect_one() {
        assert!(State::new(&[&[1], &[1, 1], &[1, 1]], around_n1).is_recoverable());
        assert!(State::new(&[&[1, 1], &[1], &[]], around_n1).is_recoverable());
    }

    #[test]
    fn constrained_election_is_unrecoverable() {
        let around = |hub: &[u64], others: &[u64]| {
            State::new(&[hub, others, others, others, others], around_n1).is_recoverable()
        };
        assert!(around(&[1, 1], &[1, 1]));
        assert!(!around(&[1], &[1, 1]));
        // A later term counts more than a longer log.
        assert!(around(&[2], &[1, 1]));
        assert!(!around(&[1, 1], &[2]));
    }

    #[test]
    fn vote_needs_a_link_in_each_direction() {
        let logs: [&[u64]; 3] = [&[1], &[1], &[1]];
        assert!(!State::new(&logs, |from, to| from > to).is_recoverable());
        assert!(State::new(&logs, |from, to| (from, to) == (3, 2)).is_recoverable());
        assert!(!State::new(&logs, |_, _| true).is_recoverable());
    }

    #[test]
    fn log_holds_only_entries_of_the_current_life() {
        let n1 = NodeId::node(1);
        let mut state = State::new(&[&[1], &[1, 1], &[1, 1], &[1, 1], &[1, 1]], around_n1);
        // This boot recovers one entry more than the node had before.
        state.observe(n1, Event::Process(ProcessEvent::Booted { incarnation: 1 }));
        state.fact(n1, LogFact::Recovered(entry(1, 1)));
        state.fact(n1, LogFact::Recovered(entry(2, 1)));
        assert!(state.is_recoverable());
        state.fact(n1, LogFact::Truncated { from: 2 });
        assert!(!state.is_recoverable());
        state.fact(n1, LogFact::Appended(entry(2, 2)));
        assert!(state.is_recoverable());
        state.observe(n1, Event::Process(ProcessEvent::Booted { incarnation: 1 }));
        assert!(!state.is_recoverable(), "the boot recovered no entries");
    }
}
