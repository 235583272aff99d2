//! What a plan item does.

use super::DependencyFault;
use crate::case::parts::{Fault, FaultKind};
use crate::vocabulary::{Domain, Hex};

/// What a plan item does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Action {
    /// Injects a fault.
    Inject(Fault),
    /// Stops a node, and starts it with another version.
    ChangeVersion(VersionStep),
    /// Changes the salt of a domain. The cluster suffers nothing.
    Reseed(Domain, Hex),
    /// Runs a command of an operator.
    Run,
    /// Begins a change of a group's members.
    ChangeMember(MemberStep),
    /// Holds the next child process or thread that begins some background work. The rest of its node goes on.
    Hold,
    /// Fails the request or the response at its point.
    FailDependency(DependencyFault),
    /// Sends a node its stop signal, and kills it only after its grace period. For a plain stop, choices decide on that.
    StopGracefully,
}

/// A change of a group's members.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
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
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum VersionStep {
    /// To the next version.
    Upgrade,
    /// To the one before.
    Rollback,
}

/// The actions that no [`Fault`] names, each with its words in a printed plan.
const VERBS: [(Action, &str); 8] = [
    (Action::ChangeVersion(VersionStep::Upgrade), VersionStep::Upgrade.verb()),
    (Action::ChangeVersion(VersionStep::Rollback), VersionStep::Rollback.verb()),
    (Action::Run, "run"),
    (Action::ChangeMember(MemberStep::Add), "add"),
    (Action::ChangeMember(MemberStep::Remove), "remove"),
    (Action::ChangeMember(MemberStep::Replace), "replace"),
    (Action::Hold, "hold"),
    (Action::StopGracefully, "gracefully stop"),
];

impl Action {
    /// Returns the actions that no [`Fault`] names, each with its words in a printed plan.
    pub fn verbs() -> impl Iterator<Item = (Action, &'static str)> {
        VERBS.into_iter()
    }

    pub(crate) fn verb(self) -> Option<&'static str> {
        Action::verbs().find_map(|(action, verb)| (action == self).then_some(verb))
    }

    /// The fault that the cluster suffers. The survival budget, `--without` and reports treat the action as this fault.
    pub(crate) fn fault(self) -> Option<Fault> {
        match self {
            Action::Inject(fault) => Some(fault),
            Action::ChangeVersion(_) | Action::StopGracefully => Some(Fault::Stop),
            Action::Hold => Some(Fault::Pause),
            Action::FailDependency(_) => Some(Fault::SessionReset),
            Action::Reseed(..) | Action::Run | Action::ChangeMember(_) => None,
        }
    }

    pub(crate) fn kind(self) -> Option<FaultKind> {
        self.fault()?.kind()
    }

    /// Whether it is a command or a change of members.
    pub(crate) fn is_of_operator(self) -> bool {
        matches!(self, Action::Run | Action::ChangeMember(_))
    }
}

impl VersionStep {
    /// Both directions.
    pub const ALL: [VersionStep; 2] = [VersionStep::Upgrade, VersionStep::Rollback];

    /// Its words in a printed plan.
    pub const fn verb(self) -> &'static str {
        match self {
            VersionStep::Upgrade => "upgrade",
            VersionStep::Rollback => "roll back",
        }
    }
}
