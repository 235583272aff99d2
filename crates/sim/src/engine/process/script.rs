//! The steps of a script as data, so that a client can ask for them too.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::vocabulary::NodeId;

/// A change to the faults of a run. Each variant is a method of [`Script`](crate::Script).
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum ScriptStep {
    /// Injects the fault with these words.
    Inject(String),
    /// Ends the fault with these words.
    EndFault(String),
    /// Boots a node, after a crash if it is up.
    Restart(NodeId),
    /// Ends all faults in force.
    Repair,
}

impl fmt::Display for ScriptStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ScriptStep::Inject(words) => write!(f, "inject `{words}`"),
            ScriptStep::EndFault(words) => write!(f, "end `{words}`"),
            ScriptStep::Restart(node) => write!(f, "restart {node}"),
            ScriptStep::Repair => f.write_str("repair"),
        }
    }
}

/// What a client asks of a scripted run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum ScriptRequest {
    /// The answer is always true.
    Take {
        /// The step.
        step: ScriptStep,
        /// The file and the line of the call.
        place: String,
    },
    /// Whether a process has reached this label since the last step began.
    HasReached(String),
}
