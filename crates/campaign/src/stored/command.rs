//! The command line that has chosen the load of a case. A case holds the one that has found it, and runs with that one.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::secrets;

/// A command in the terms of the program that builds the scenario. Each secret in it is a placeholder such as `[secret:API_TOKEN]`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct CaseCommand(pub Value);

impl CaseCommand {
    /// Whether both differ at most in their secrets, which have other names on another machine.
    pub(crate) fn is_like(&self, other: &CaseCommand) -> bool {
        secrets::unnamed(&self.0.to_string()) == secrets::unnamed(&other.0.to_string())
    }
}
