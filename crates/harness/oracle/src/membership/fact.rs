//! The facts of group membership.

use std::fmt;

use sim::{Fact, NodeId, Observed, Protocol};

/// A protocol for group membership with failure detection.
pub trait Gossiping: Protocol {
    /// Returns the fact as a fact of membership, if it is one.
    fn membership_fact(fact: &Self::Fact) -> Option<&MembershipFact>;
}

/// The identity of a member. A node that joins again usually gets a new one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Identity {
    /// The node.
    pub node: NodeId,
    /// The generation. A later identity of the same node has a higher one.
    pub generation: u64,
}

/// Writes `n2.3`. A generation may count starts in its upper 32 bits and renewals in its lower ones: `n2.3+1`.
impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (start, renewal) = (self.generation >> 32, self.generation & 0xffff_ffff);
        match (start, renewal) {
            (0, number) => write!(f, "{}.{number}", self.node),
            (start, 0) => write!(f, "{}.{start}", self.node),
            (start, renewal) => write!(f, "{}.{start}+{renewal}", self.node),
        }
    }
}

impl fmt::Debug for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The state of a member, as seen by another one.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Standing {
    /// It is a member.
    Alive,
    /// It is still a member, but has to refute the suspicion in time.
    Suspected,
    /// It is no longer a member.
    Down,
}

impl Standing {
    /// Whether it is a member.
    pub fn is_active(self) -> bool {
        self != Standing::Down
    }
}

/// A change reported by a member to its user.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Notice {
    /// A new member.
    Up(Identity),
    /// A former member.
    Down(Identity),
    /// A known member has a new identity.
    Renamed {
        /// The old identity.
        from: Identity,
        /// The new identity.
        to: Identity,
    },
}

/// A change of one member's state.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub enum MembershipFact {
    /// The node has a new identity. No other node knows it yet.
    Joined(Identity),
    /// The node leaves on purpose. No other node knows this yet.
    Left(Identity),
    /// The node raised its own incarnation, to refute suspicions at lower ones. No other node knows this yet.
    Refuted {
        /// Its identity.
        identity: Identity,
        /// Its new incarnation.
        incarnation: u64,
    },
    /// The node's list has a new entry, in place of any earlier entry for the same node.
    Holds {
        /// The listed identity.
        identity: Identity,
        /// The incarnation of that identity.
        incarnation: u64,
        /// The state of that identity.
        standing: Standing,
    },
    /// The node's list has no entry for this node any more.
    Forgot(Identity),
    /// The node starts again without a restart: its list is empty, and its earlier notices are void.
    Emptied,
    /// The node notified its user.
    Told(Notice),
    /// The end of a step that changed the list or notified the user.
    Settled,
    /// The node could not process an input.
    Failed(&'static str),
    /// An interval of the node's clock has passed. The node was a member all the time.
    Passed {
        /// The number of messages sent in the interval.
        sent: u64,
        /// The number of changes reported to the user in the interval.
        changes: u64,
    },
}

/// Writes the text for a trace, such as `suspects n2.1 at incarnation 3`.
impl fmt::Debug for MembershipFact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MembershipFact::Joined(identity) => write!(f, "joined as {identity}"),
            MembershipFact::Left(identity) => write!(f, "left as {identity}"),
            MembershipFact::Refuted { identity, incarnation } => {
                write!(f, "raised the incarnation of {identity} to {incarnation}")
            }
            MembershipFact::Holds { identity, incarnation, standing } => {
                match standing {
                    Standing::Alive => write!(f, "lists {identity} as alive")?,
                    Standing::Suspected => write!(f, "suspects {identity}")?,
                    Standing::Down => write!(f, "lists {identity} as down")?,
                }
                write!(f, " at incarnation {incarnation}")
            }
            MembershipFact::Forgot(identity) => write!(f, "removed {identity} from its list"),
            MembershipFact::Emptied => f.write_str("cleared its list"),
            MembershipFact::Told(Notice::Up(identity)) => write!(f, "reported {identity} as up"),
            MembershipFact::Told(Notice::Down(identity)) => write!(f, "reported {identity} as down"),
            MembershipFact::Told(Notice::Renamed { from, to }) => write!(f, "reported {from} as renamed to {to}"),
            MembershipFact::Settled => f.write_str("finished the step"),
            MembershipFact::Failed(why) => write!(f, "failed: {why}"),
            MembershipFact::Passed { sent, changes } => {
                write!(f, "sent {sent} messages and reported {changes} changes in an interval")
            }
        }
    }
}

impl Fact for MembershipFact {
    fn label(&self) -> &'static str {
        match self {
            MembershipFact::Joined(_) => "joined",
            MembershipFact::Left(_) => "left",
            MembershipFact::Refuted { .. } => "refuted",
            MembershipFact::Holds { standing: Standing::Alive, .. } => "held_alive",
            MembershipFact::Holds { standing: Standing::Suspected, .. } => "suspected",
            MembershipFact::Holds { standing: Standing::Down, .. } => "held_down",
            MembershipFact::Forgot(_) => "forgot",
            MembershipFact::Emptied => "emptied",
            MembershipFact::Told(Notice::Up(_)) => "told_up",
            MembershipFact::Told(Notice::Down(_)) => "told_down",
            MembershipFact::Told(Notice::Renamed { .. }) => "told_renamed",
            MembershipFact::Settled => "settled",
            MembershipFact::Failed(_) => "failed",
            MembershipFact::Passed { .. } => "passed",
        }
    }

    /// Returns the number of the listed or reported node.
    fn subject(&self) -> u64 {
        match self {
            MembershipFact::Joined(identity)
            | MembershipFact::Left(identity)
            | MembershipFact::Refuted { identity, .. }
            | MembershipFact::Holds { identity, .. }
            | MembershipFact::Forgot(identity)
            | MembershipFact::Told(
                Notice::Up(identity) | Notice::Down(identity) | Notice::Renamed { to: identity, .. },
            ) => subject(identity.node),
            MembershipFact::Emptied
            | MembershipFact::Settled
            | MembershipFact::Failed(_)
            | MembershipFact::Passed { .. } => 0,
        }
    }
}

/// The subject of facts about a node.
pub(crate) fn subject(node: NodeId) -> u64 {
    u64::from(node.number())
}

/// The membership fact in an observation, if it contains one.
#[inline]
pub(crate) fn membership_fact<'a, P: Gossiping>(observed: &Observed<'a, P>) -> Option<&'a MembershipFact> {
    observed.fact().and_then(P::membership_fact)
}

/// Whether a member's list and notices start again here.
///
/// They do so at a boot and not at the crash, because the facts of the last step before a crash follow it.
#[inline]
pub(crate) fn starts_again<P: Gossiping>(observed: &Observed<'_, P>) -> bool {
    observed.is_boot() || matches!(membership_fact(observed), Some(MembershipFact::Emptied))
}
