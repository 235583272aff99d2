//! The demand that all clients finish.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sim::{Case, Fact, Liveness, NodeId, Observed};
use squall_async::Vocabulary;

/// A client has the answers to its final reads.
#[derive(Clone, Debug, Hash, Serialize, Deserialize)]
pub struct Finished;

impl Fact for Finished {
    fn label(&self) -> &'static str {
        "finished"
    }
}

#[derive(Clone, Default)]
pub struct AllFinished {
    working: BTreeSet<NodeId>,
}

impl Liveness<Vocabulary> for AllFinished {
    fn begin(&mut self, case: &Case) {
        self.working = case.workload.clients.iter().map(|client| client.id).collect();
    }

    fn observe(&mut self, observed: &Observed<'_, Vocabulary>) {
        if let Some(Finished) = observed.fact().and_then(|stated| stated.read()) {
            self.working.remove(&observed.node);
        }
    }

    fn met(&self) -> bool {
        self.working.is_empty()
    }

    fn missing(&self) -> String {
        let names: Vec<String> = self.working.iter().map(NodeId::to_string).collect();
        format!("{} did not finish", names.join(" and "))
    }
}
