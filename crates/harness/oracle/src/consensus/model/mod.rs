//! The state of a cluster, derived from facts. Models judge nothing.
//!
//! | module | holds |
//! |---|---|
//! | `disks` | the log on each disk |
//! | `configurations` | the voters according to each log |
//! | `commitment` | the committed entries, derived from the disks |
//! | `chain`, `terms`, `end` | a log reduced to prefix hashes, to terms, or to its last index |

pub(super) mod chain;
pub(super) mod commitment;
pub(super) mod configurations;
mod disks;
pub(super) mod end;
pub(super) mod terms;

use sim::{NodeId, Observed};

use self::commitment::Commitment;
use self::configurations::Configurations;
use self::disks::Disks;
use crate::consensus::fact::{LogFact, Replicated, log_fact};

/// The models that several rules need. A run has one copy of them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cluster {
    pub(crate) disks: Disks,
    pub(crate) configurations: Configurations,
    pub(crate) commitment: Commitment,
}

impl Cluster {
    pub(crate) fn new(nodes: &[NodeId]) -> Cluster {
        Cluster {
            disks: Disks::new(nodes),
            configurations: Configurations::new(nodes),
            commitment: Commitment::new(nodes),
        }
    }

    #[inline(always)]
    pub(crate) fn observe<P: Replicated>(&mut self, observed: &Observed<'_, P>) {
        // These are half of all facts, and change no model.
        if let Some(LogFact::Applied(_) | LogFact::Committed { .. } | LogFact::Matched { .. }) = log_fact(observed) {
            return;
        }
        self.disks.observe(observed);
        self.configurations.observe(observed);
        self.commitment.observe(&self.configurations, observed);
    }
}
