//! What a plan item does.

use serde::{Deserialize, Serialize};

use super::DependencyFault;
use crate::case::parts::{Fault, FaultKind};
use crate::vocabulary::{Domain, Hex};

/// What a plan item does.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
#[non_exhaustive]
pub enum Action {
    /// Injects a fault.
    Inject(Fault),
    /// Stops a node, and starts it with another version.
    ChangeVersion(VersionStep),
    /// Changes the salt of a domain from this moment on. So a run can branch without a change of its beginning.
    Reseed {
        /// The domain.
        domain: Domain,
        /// Its new salt.
        salt: Hex,
    },
    /// Runs the operator's command with this name.
    #[serde(rename = "run_command")]
    Run(String),
    /// Begins a change of a group's members.
    ChangeMember(MemberStep),
    /// Holds the next child process or thread that begins background work whose name begins like this. The rest of its node goes on.
    #[serde(rename = "hold_work")]
    Hold(String),
    /// Fails the request or the response at its point.
    FailDependency(DependencyFault),
    /// Sends a node its stop signal, and kills it only after its grace period. For a plain stop, choices decide on that.
    StopGracefully,
    /// Fails the transaction of SQLite that is about to begin at its point.
    FailTransaction(TransactionFault),
    /// Fails the creation of the next file with a name like this, and then of each file for as long as the item lasts.
    FailCreation(String),
}

/// What keeps SQLite from a write.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum TransactionFault {
    /// Another process holds the write lock, for as long as the item lasts.
    BusyDatabase,
    /// The next write to a file of the database fails with `ENOSPC`.
    FullDisk,
}

/// A change of a group's members.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MemberStep {
    /// A spare node joins.
    Add,
    /// A member leaves, and becomes a spare node.
    Remove,
    /// A member leaves, and joins again with an empty disk.
    Replace,
}

/// A change of a node's version.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum VersionStep {
    /// To the next version.
    Upgrade,
    /// To the one before.
    Rollback,
}

impl From<Fault> for Action {
    fn from(fault: Fault) -> Action {
        Action::Inject(fault)
    }
}

impl Action {
    /// The actions that need only a target, each with its words in a printed plan.
    pub(crate) const VERBS: [(Action, &str); 8] = [
        (Action::ChangeVersion(VersionStep::Upgrade), "upgrade"),
        (Action::ChangeVersion(VersionStep::Rollback), "roll back"),
        (Action::ChangeMember(MemberStep::Add), "add"),
        (Action::ChangeMember(MemberStep::Remove), "remove"),
        (Action::ChangeMember(MemberStep::Replace), "replace"),
        (Action::StopGracefully, "gracefully stop"),
        (Action::FailTransaction(TransactionFault::BusyDatabase), "lock the database of"),
        (Action::FailTransaction(TransactionFault::FullDisk), "fill the database of"),
    ];

    /// The fault that the cluster suffers. The survival budget, `--without` and reports treat the action as this fault.
    pub fn fault(&self) -> Option<Fault> {
        match self {
            Action::Inject(fault) => Some(*fault),
            Action::ChangeVersion(_) | Action::StopGracefully => Some(Fault::Stop),
            Action::Hold(_) => Some(Fault::Pause),
            Action::FailDependency(_) => Some(Fault::SessionReset),
            Action::FailTransaction(TransactionFault::BusyDatabase) => Some(Fault::DiskStall),
            Action::FailTransaction(TransactionFault::FullDisk) | Action::FailCreation(_) => Some(Fault::NoSpace),
            Action::Reseed { .. } | Action::Run(_) | Action::ChangeMember(_) => None,
        }
    }

    /// The kind of fault that it is.
    pub fn kind(&self) -> Option<FaultKind> {
        self.fault().map(Fault::kind)
    }

    /// The command that it runs.
    pub fn command(&self) -> Option<&str> {
        if let Action::Run(command) = self { Some(command) } else { None }
    }

    /// Whether it is a command or a change of members.
    pub fn is_of_operator(&self) -> bool {
        matches!(self, Action::Run(_) | Action::ChangeMember(_))
    }
}
