//! How far a client has come.

use programs::record::Recorded;
use sim::{Case, ClientLoad, NodeId};

use super::RunProgress;
use crate::workload::agenda::OperationQueue;
use crate::workload::visits::DutyChecks;

/// What outlasts the programs of a client.
#[derive(Clone, Default)]
pub(crate) struct ClientState {
    pub(crate) stage: ClientStage,
    pub(crate) agenda: OperationQueue,
    /// Whether it has no operation left for the warm-up.
    pub(super) has_given_up: bool,
    /// The operations after the heal, and those of them that have read their part.
    pub(crate) final_tries: u32,
    pub(crate) final_reads: u32,
    /// What it has found in the first part.
    pub(crate) first_part: Option<Recorded>,
    /// Whether it has read all its parts.
    pub(crate) has_read: bool,
    /// Its writes after the heal.
    pub(crate) final_writes: u32,
    /// Whether one of them has succeeded, and no read has followed.
    pub(crate) must_read_back: bool,
    /// The lowest ordinal that no operation has had.
    pub(crate) free_ordinal: u32,
    /// The last thing that went wrong, as a sentence without its subject.
    pub(crate) setback: Option<String>,
    /// The tries of the set-up that have failed in the warm-up.
    pub(crate) failed_setups: u32,
    /// Only the machines of the default traffic and of a suite have it, and the one with the visits.
    pub(crate) polling: Option<PollingStage>,
    /// Only the first built-in client has them, if it has several servers and a warm-up.
    pub(crate) visits: Option<DutyChecks>,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum PollingStage {
    /// The warm-up waits for it.
    Learning,
    /// The sentence about the page or the server that has not recovered.
    Missing(String),
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) enum ClientStage {
    /// For the nodes, or for the set-up on another machine.
    #[default]
    Waiting,
    SettingUp,
    /// A built-in client creates its tables.
    Preparing,
    Working,
    /// Until the check can begin.
    Resting,
    Checking,
    Done,
}

impl RunProgress {
    /// The nodes that must serve again.
    pub(crate) fn healed_nodes(&self) -> Vec<NodeId> {
        self.healed().copied().collect()
    }
}

impl ClientState {
    pub(super) fn new(case: &Case, load: &ClientLoad) -> ClientState {
        ClientState { agenda: OperationQueue::new(case, load), free_ordinal: load.operations, ..ClientState::default() }
    }

    /// Says what the client has failed to do.
    pub(super) fn missing(&self, id: NodeId) -> String {
        let setback = self.setback.as_ref().map_or(String::new(), |setback| format!(" (it last {setback})"));
        match &self.polling {
            Some(PollingStage::Learning) => {
                return format!("{id} had no time to try each server; raise `recover_within`");
            }
            Some(PollingStage::Missing(sentence)) => return sentence.clone(),
            None => {}
        }
        match self.stage {
            ClientStage::Waiting | ClientStage::SettingUp => format!("the set-up on {id}{setback} did not succeed"),
            ClientStage::Preparing => format!("{id}{setback} could not use the service of `clients.url`"),
            ClientStage::Working if self.must_read_back => format!("{id}{setback} could not read its final write back"),
            ClientStage::Working if self.has_read => {
                format!("the service answered reads, but {id}{setback} could not write")
            }
            ClientStage::Working => format!("{id}{setback} got no answers to its final reads"),
            _ => format!("the check on {id} did not end"),
        }
    }
}
