//! Consensus cores on five nodes in memory: ours, `raft` by TiKV, `omnipaxos`, and a bare loop.
//!
//! Messages arrive at once and in order, writes are durable at once, and the leader never changes. So only the cores differ.

use std::collections::VecDeque;

use crate::heap;
use crate::row::{Results, Row, Unit};
use crate::turns::{Effort, in_turns, unit_ns};

mod floor;
mod omnipaxos;
mod ours;
mod raft_rs;

/// The number of nodes.
const NODES: u64 = 5;

/// A cluster with a leader.
trait Cluster {
    /// Starts the nodes, and elects n1.
    fn start() -> Self;

    /// Passes a burst of commands to the leader.
    fn propose(&mut self, commands: impl ExactSizeIterator<Item = [u8; 64]>);

    /// Delivers messages until there are none.
    fn settle(&mut self);

    /// Lets all nodes learn what is committed.
    fn beat(&mut self);

    /// Returns the number of commands applied by all nodes together.
    fn applied(&self) -> u64;
}

/// The commands that are proposed before the next delivery.
const BURSTS: [u64; 2] = [1, 256];

const RIVALS: [&str; 3] = ["raft-rs", "omnipaxos", "bare loop"];

/// The commands for the rows about memory.
const COUNTED: u64 = 50_000;

/// Measures the time and the memory for one command.
pub(crate) fn measure(Effort { events, rounds }: Effort) -> Results {
    let commands = (events / 20).max(1);
    let time = |burst| {
        in_turns(format!("a command, {burst} in flight"), &RIVALS, rounds, || {
            [
                command_ns::<ours::Nodes>,
                command_ns::<raft_rs::Nodes>,
                command_ns::<omnipaxos::Nodes>,
                command_ns::<floor::Nodes>,
            ]
            .map(|measure| measure(burst, commands))
        })
    };
    BURSTS.into_iter().map(time).chain([memory_row()]).collect()
}

fn memory_row() -> Row {
    let bytes = [used::<ours::Nodes>(), used::<raft_rs::Nodes>(), used::<omnipaxos::Nodes>(), used::<floor::Nodes>()]
        .map(|used| used.live_bytes as f64 / (NODES * COUNTED) as f64);
    Row { unit: Unit::Bytes, ..in_turns("live bytes for an entry on a node".into(), &RIVALS, 1, || bytes) }
}

/// Counts the allocations of all nodes for one command, without that of the command itself.
pub(crate) fn allocations_row() -> Row {
    // A log doubles a few times in all.
    let allocations = (100.0 * used::<ours::Nodes>().allocations as f64 / COUNTED as f64).round() / 100.0 - 1.0;
    Row::exact("allocations of the Raft core for a command, without its own".into(), Unit::Count, allocations)
}

/// Returns a function that replicates this number of commands with our core.
pub(crate) fn work(burst: u64, commands: u64) -> impl FnOnce() {
    let mut cluster = ours::Nodes::start();
    move || replicate(&mut cluster, burst, commands)
}

fn used<C: Cluster>() -> heap::Usage {
    let mut cluster = C::start();
    heap::usage(|| replicate(&mut cluster, 1, COUNTED)).1
}

fn command_ns<C: Cluster>(burst: u64, commands: u64) -> f64 {
    let mut cluster = C::start();
    unit_ns(commands, || replicate(&mut cluster, burst, commands))
}

fn replicate(cluster: &mut impl Cluster, burst: u64, commands: u64) {
    for first in (0..commands).step_by(burst as usize) {
        cluster.propose((first as usize..commands.min(first + burst) as usize).map(command));
        cluster.settle();
        if burst > 1 {
            cluster.beat();
        }
    }
    cluster.beat();
    assert_eq!(cluster.applied(), NODES * commands, "each node applies each command");
}

fn command(number: usize) -> [u8; 64] {
    let mut command = [7; 64];
    command[..8].copy_from_slice(&(number as u64).to_le_bytes());
    command
}

/// Messages under way, each with its receiver.
type Network<M> = VecDeque<(u64, M)>;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_cores_apply_all_commands() {
        for burst in [1, 7] {
            assert!(command_ns::<ours::Nodes>(burst, 20) > 0.0);
            assert!(command_ns::<raft_rs::Nodes>(burst, 20) > 0.0);
            assert!(command_ns::<omnipaxos::Nodes>(burst, 20) > 0.0);
            assert!(command_ns::<floor::Nodes>(burst, 20) > 0.0);
        }
    }

    #[test]
    fn our_core_allocates_once_for_a_command() {
        assert_eq!(allocations_row().ours.median, 1.0);
    }
}
