//! How far a client has come.

use sim::NodeId;

use crate::scenario_file::workload::agenda::Agenda;

/// What outlasts the programs of a client.
#[derive(Clone, Default)]
pub(crate) struct Machine {
    pub(crate) stage: Stage,
    pub(crate) agenda: Agenda,
    /// Whether it has no operation left for the warm-up.
    pub(super) has_given_up: bool,
    /// The operations after the heal, and those of them that have read their part.
    pub(crate) final_tries: u32,
    pub(crate) final_reads: u32,
    /// The last thing that went wrong, as a sentence without its subject.
    pub(crate) setback: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) enum Stage {
    /// For the nodes, or for the set-up on another machine.
    #[default]
    Waiting,
    SettingUp,
    Working,
    /// Until the check can begin.
    Resting,
    Checking,
    Done,
}

impl Machine {
    /// Says what the client has failed to do.
    pub(super) fn missing(&self, id: NodeId) -> String {
        let setback = self.setback.as_ref().map_or(String::new(), |setback| format!(" (it last {setback})"));
        match self.stage {
            Stage::Waiting | Stage::SettingUp => format!("the set-up on {id}{setback} did not succeed"),
            Stage::Working => format!("{id}{setback} got no answers to its final reads"),
            _ => format!("the check on {id} did not end"),
        }
    }
}
