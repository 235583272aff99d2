//! The time of a fork. Without it, one virtual second of a loop that respawns a failing child would take many real minutes.

use super::Kernel;
use super::base::MILLISECOND_NS;

/// Linux needs 0.1 to 1 ms for the fork, the exit and the wait of a small process.
const FORK_NS: u64 = MILLISECOND_NS / 5;

/// A simulated fork costs more than a real one. So within a burst its time doubles after this many forks, as on a machine under load.
const FORKS_PER_DOUBLING: u32 = 512;
const DOUBLINGS_MAX: u32 = 5;

/// A longer gap between two forks ends a burst.
const GAP_MAX_NS: u64 = 20 * MILLISECOND_NS;

/// The work of a fork, in system calls.
const FORK_CALLS: u32 = 200;

/// The last burst of forks.
#[derive(Default)]
pub(super) struct Forks {
    count: u32,
    last_ns: u64,
}

impl Kernel {
    pub(super) fn charge_fork(&mut self) {
        self.calls = self.calls.saturating_add(FORK_CALLS);

        let is_burst = self.machine.base.now().saturating_sub(self.forks.last_ns) <= GAP_MAX_NS;
        let count = if is_burst { self.forks.count.saturating_add(1) } else { 0 };
        self.spend(FORK_NS << (count / FORKS_PER_DOUBLING).min(DOUBLINGS_MAX));
        self.forks = Forks { count, last_ns: self.machine.base.now() };
    }
}
