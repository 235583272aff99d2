//! The survival budget: the damage that a system must survive.
//!
//! The permission for a fault depends on the earlier damage, so the engine asks when a plan item is due. [`Damage`]
//! knows no protocol. A scenario with more conditions, such as a changing configuration, has its own [`Survival`] and
//! feeds it with facts.

use crate::case::model::Case;
use crate::case::parts::{FaultKind, Harm};
use crate::judge::check::Observed;
use crate::vocabulary::{NodeId, Protocol, below};

/// The state of one node's service.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Service {
    /// It runs.
    Up,
    /// It is dead, until a restart.
    Down,
    /// It stands still, until it is resumed.
    Paused,
    /// It refused to serve.
    Refused,
}

/// The damage to one node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct NodeDamage {
    /// The node.
    pub id: NodeId,
    /// The state of its service.
    pub service: Service,
    /// Whether it ever lost unsynced bytes in a crash.
    pub lost_unsynced: bool,
    /// Whether its disk requests fail at present. Its process may then stop at any time.
    pub is_failing: bool,
    /// Whether it may have lost durable data, by bit rot, a lying disk or a wipe. A misread counts too, because the
    /// process may write wrong data after it.
    pub is_damaged: bool,
    /// The rate error of its monotonic clock in parts per million. It is negative for a slow clock.
    pub clock_rate_error_ppm: i32,
}

/// The damage to all nodes so far. Clients are not included.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Damage {
    /// The nodes, in the order of their ids.
    pub nodes: Vec<NodeDamage>,
    /// The links that stay cut after the heal. No message from the first node reaches the second.
    pub cut_for_good: Vec<(NodeId, NodeId)>,
}

impl NodeDamage {
    /// Whether the node can be healed: it has not refused to serve, and has no damage as a reason to do so.
    pub(crate) fn is_able(&self) -> bool {
        self.service != Service::Refused && !self.is_damaged
    }

    /// Whether the node runs, on a disk that works and has never been damaged.
    pub(crate) fn is_healthy(&self) -> bool {
        self.service == Service::Up && !self.is_failing && !self.is_damaged
    }
}

impl Damage {
    /// The number of nodes out of service.
    pub fn unavailable(&self) -> usize {
        self.nodes.iter().filter(|node| node.service != Service::Up).count()
    }
}

/// A due fault and its target.
#[derive(Clone, Copy, Debug)]
pub struct Strike<'a> {
    /// Its kind.
    pub kind: FaultKind,
    /// The target nodes, without clients.
    pub nodes: &'a [NodeId],
}

/// The permission for a due fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Permission {
    /// The fault may strike.
    Fire,
    /// The fault is withheld, for this reason.
    Withhold(&'static str),
}

/// Whether progress was possible in a run without it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Recoverable {
    /// It was possible, so the run fails.
    Yes,
    /// It was impossible, for this reason.
    No(&'static str),
    /// It is unknown, so the run is undecided.
    Unknown,
}

/// The survival budget of a system.
pub trait Survival<P: Protocol>: Clone + Send + Sync + 'static {
    /// Receives the case before the run.
    fn begin(&mut self, case: &Case) {
        let _ = case;
    }

    /// Receives an event.
    fn observe(&mut self, observed: &Observed<'_, P>) {
        let _ = observed;
    }

    /// Decides whether a due fault may strike, given the damage so far.
    fn allows(&self, damage: &Damage, strike: &Strike<'_>) -> Permission;

    /// Returns the nodes to heal. They must be able to make progress alone. `draw` selects one of several possible
    /// sets, so campaigns see them all.
    fn core(&self, damage: &Damage, draw: u64) -> Vec<NodeId>;

    /// Decides whether the healed nodes could make progress.
    fn recoverable(&self, damage: &Damage) -> Recoverable;
}

/// The default budget, for a fixed set of nodes. Any majority of them must be enough.
///
/// It withholds faults that would leave no majority of healthy nodes. A node is not healthy after a crash, a stop, a
/// pause, a disk failure or disk damage, because its process is down or may refuse to serve. Partitions and stalls
/// always strike, because they end.
///
/// A cluster of one or two nodes has none to spare, and must still come back from a crash. So one node at a time gets each fault
/// that leaves its durable data alone.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct StaticMajority;

impl<P: Protocol> Survival<P> for StaticMajority {
    fn allows(&self, damage: &Damage, strike: &Strike<'_>) -> Permission {
        let strikes_one = left_healthy(damage, strike) + 1 == damage.nodes.len();
        if strikes_one && strike.kind.harm() != Harm::Damage { Permission::Fire } else { keep_majority(damage, strike) }
    }

    fn core(&self, damage: &Damage, draw: u64) -> Vec<NodeId> {
        let mut able: Vec<NodeId> = damage.nodes.iter().filter(|node| node.is_able()).map(|node| node.id).collect();
        let size = majority(damage.nodes.len()).min(able.len());
        for index in 0..size {
            let other = index + below(crate::vocabulary::mix(draw, index as u64), (able.len() - index) as u64) as usize;
            able.swap(index, other);
        }
        able.truncate(size);
        able.sort_unstable();
        able
    }

    fn recoverable(&self, damage: &Damage) -> Recoverable {
        let able = damage.nodes.iter().filter(|node| node.is_able()).count();
        if able >= majority(damage.nodes.len()) {
            Recoverable::Yes
        } else {
            Recoverable::No("no majority of nodes has a sound disk and serves")
        }
    }
}

/// The budget of a system that recovers from its own disks: a majority stays healthy, except that all nodes may crash at once.
/// A cluster of one or two nodes gets each crash, stop and pause.
///
/// No majority serves then, so the cluster makes no progress until the fault ends.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct DurableMajority;

impl<P: Protocol> Survival<P> for DurableMajority {
    fn allows(&self, damage: &Damage, strike: &Strike<'_>) -> Permission {
        let needs_all = majority(damage.nodes.len()) == damage.nodes.len();
        let returns = matches!(strike.kind.harm(), Harm::Halt | Harm::Restart | Harm::Reboot);
        let is_struck = |node: &NodeDamage| node.service == Service::Down || strike.nodes.contains(&node.id);
        let is_blackout =
            strike.kind.harm() == Harm::Reboot && strike.nodes.len() > 1 && damage.nodes.iter().all(is_struck);
        if (needs_all && returns) || is_blackout { Permission::Fire } else { keep_majority(damage, strike) }
    }

    fn core(&self, damage: &Damage, draw: u64) -> Vec<NodeId> {
        Survival::<P>::core(&StaticMajority, damage, draw)
    }

    fn recoverable(&self, damage: &Damage) -> Recoverable {
        Survival::<P>::recoverable(&StaticMajority, damage)
    }
}

/// The budget of a replicated system that keeps its data on disks. Any number of nodes may be down before the heal, and a minority
/// after it.
///
/// It withholds only damage that would leave no majority of sound disks.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct MajorityReturns {}

/// The budget [`MajorityReturns`](struct@MajorityReturns).
#[expect(non_upper_case_globals, reason = "it reads like the other budgets, and its type can still grow")]
pub const MajorityReturns: MajorityReturns = MajorityReturns {};

impl<P: Protocol> Survival<P> for MajorityReturns {
    fn allows(&self, damage: &Damage, strike: &Strike<'_>) -> Permission {
        let sound = damage.nodes.iter().filter(|node| node.is_able() && !strike.nodes.contains(&node.id));
        let damages = strike.kind.harm() == Harm::Damage && !strike.nodes.is_empty();
        if damages && sound.count() < majority(damage.nodes.len()) {
            Permission::Withhold("it would leave no majority of sound disks")
        } else {
            Permission::Fire
        }
    }

    fn core(&self, damage: &Damage, draw: u64) -> Vec<NodeId> {
        Survival::<P>::core(&StaticMajority, damage, draw)
    }

    fn recoverable(&self, damage: &Damage) -> Recoverable {
        Survival::<P>::recoverable(&StaticMajority, damage)
    }
}

/// The budget of a system without redundancy, such as a single server, or nodes with parts of the data each. All nodes
/// are healed. The system only promises to be correct at all times, and to make progress once all nodes have returned.
///
/// It withholds no fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct AllReturn;

impl<P: Protocol> Survival<P> for AllReturn {
    fn allows(&self, _: &Damage, _: &Strike<'_>) -> Permission {
        Permission::Fire
    }

    fn core(&self, damage: &Damage, _: u64) -> Vec<NodeId> {
        damage.nodes.iter().filter(|node| node.service != Service::Refused).map(|node| node.id).collect()
    }

    fn recoverable(&self, damage: &Damage) -> Recoverable {
        if damage.nodes.iter().any(|node| node.service == Service::Refused) {
            Recoverable::No("a node refused to serve")
        } else {
            Recoverable::Yes
        }
    }
}

/// Withholds a fault that would leave no majority of healthy nodes.
fn keep_majority(damage: &Damage, strike: &Strike<'_>) -> Permission {
    let harms = strike.kind.harm() != Harm::None && damage.nodes.iter().any(|node| strike.nodes.contains(&node.id));
    if harms && left_healthy(damage, strike) < majority(damage.nodes.len()) {
        Permission::Withhold("it would leave no majority serving")
    } else {
        Permission::Fire
    }
}

/// Returns the number of healthy nodes that a fault spares.
fn left_healthy(damage: &Damage, strike: &Strike<'_>) -> usize {
    damage.nodes.iter().filter(|node| node.is_healthy() && !strike.nodes.contains(&node.id)).count()
}

/// Returns the size of the smallest majority.
fn majority(nodes: usize) -> usize {
    nodes / 2 + 1
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::vocabulary::NoFact;

    #[derive(Clone, Debug, Hash)]
    struct Nothing;
    impl crate::Payload for Nothing {}
    impl Protocol for Nothing {
        type Message = Nothing;
        type Fact = NoFact;
        type Operation = ();
        type Reply = ();
    }

    fn damage(services: &[Service]) -> Damage {
        let node = |(index, service): (usize, &Service)| NodeDamage {
            id: NodeId::node(index as u16 + 1),
            service: *service,
            lost_unsynced: false,
            is_failing: false,
            is_damaged: false,
            clock_rate_error_ppm: 0,
        };
        Damage { nodes: services.iter().enumerate().map(node).collect(), cut_for_good: Vec::new() }
    }

    fn allows(services: &[Service], kind: FaultKind, nodes: &[u16]) -> bool {
        let nodes: Vec<NodeId> = nodes.iter().map(|number| NodeId::node(*number)).collect();
        let strike = Strike { kind, nodes: &nodes };
        Survival::<Nothing>::allows(&StaticMajority, &damage(services), &strike) == Permission::Fire
    }

    #[test]
    fn crashes_are_withheld_if_no_majority_would_remain() {
        use Service::{Down, Paused, Up};
        assert!(allows(&[Up, Up, Up], FaultKind::Crash, &[1]));
        assert!(!allows(&[Up, Up, Down], FaultKind::Crash, &[1]));
        assert!(!allows(&[Up, Up, Paused], FaultKind::Pause, &[1]));
        assert!(!allows(&[Up, Up, Up], FaultKind::Crash, &[1, 2]));
        assert!(allows(&[Up, Up, Down], FaultKind::Partition, &[1]));
        assert!(allows(&[Up, Down, Up], FaultKind::Crash, &[]), "the crash of a client stops no node");
    }

    #[test]
    fn one_or_two_nodes_get_each_fault_but_damage_one_at_a_time() {
        use Service::{Down, Up};
        for kind in [FaultKind::Crash, FaultKind::Stop, FaultKind::Pause, FaultKind::IoError] {
            assert!(allows(&[Up], kind, &[1]) && allows(&[Up, Up], kind, &[2]), "{kind}");
            assert!(!allows(&[Down, Up], kind, &[2]) && !allows(&[Up, Up], kind, &[1, 2]), "{kind}");
        }
        assert!(!allows(&[Up], FaultKind::Wipe, &[1]) && !allows(&[Up, Up], FaultKind::BitRot, &[1]));
    }

    #[test]
    fn all_return_allows_every_fault_and_heals_all_nodes() {
        let state = damage(&[Service::Down, Service::Up]);
        let strike = Strike { kind: FaultKind::Crash, nodes: &[NodeId::node(2)] };
        assert_eq!(Survival::<Nothing>::allows(&AllReturn, &state, &strike), Permission::Fire);
        assert_eq!(Survival::<Nothing>::core(&AllReturn, &state, 7), [1, 2].map(NodeId::node));
        assert_eq!(Survival::<Nothing>::recoverable(&AllReturn, &state), Recoverable::Yes);
        let refused = damage(&[Service::Up, Service::Refused]);
        let never = Recoverable::No("a node refused to serve");
        assert_eq!(Survival::<Nothing>::recoverable(&AllReturn, &refused), never);
    }

    #[test]
    fn majority_returns_lets_all_nodes_be_down_and_keeps_a_majority_of_disks() {
        let mut state = damage(&[Service::Down, Service::Down, Service::Up]);
        let fires = |state: &Damage, kind| {
            let strike = Strike { kind, nodes: &[NodeId::node(3)] };
            Survival::<Nothing>::allows(&MajorityReturns, state, &strike) == Permission::Fire
        };
        assert!(fires(&state, FaultKind::Crash) && fires(&state, FaultKind::Wipe));
        state.nodes[0].is_damaged = true;
        assert!(fires(&state, FaultKind::Crash) && !fires(&state, FaultKind::Wipe));
        assert_eq!(Survival::<Nothing>::core(&MajorityReturns, &state, 7), [2, 3].map(NodeId::node));
    }

    #[test]
    fn cores_are_majorities_and_cover_all_nodes() {
        let state = damage(&[Service::Down; 5]);
        let cores: Vec<Vec<NodeId>> =
            (0..50).map(|draw| Survival::<Nothing>::core(&StaticMajority, &state, draw)).collect();
        assert!(cores.iter().all(|core| core.len() == 3));
        assert!(state.nodes.iter().all(|node| cores.iter().any(|core| core.contains(&node.id))));
    }
}
