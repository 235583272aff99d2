//! A system under test: its processes, its properties and its survival budget.

use crate::case::spec::Spec;
use crate::engine::process::Process;
use crate::judge::property::Checks;
use crate::judge::survival::Survival;
use crate::vocabulary::Protocol;

/// A system under test. `T` is the tuple of its types: node, client, checks and survival.
///
/// Clients reach the nodes over the same network. A system without clients uses [`Idle`](crate::Idle).
pub struct System<T: Types> {
    /// The name, and the rules for expanding a seed.
    pub spec: Spec,
    /// The properties.
    pub checks: T::Checks,
    /// The survival budget.
    pub survival: T::Survival,
}

/// The types of a [`System`]. They are static, so calls to processes and checkers need no dynamic dispatch.
pub trait Types: 'static {
    /// The types of messages, facts and operations.
    type Protocol: Protocol;
    /// The process of a node.
    type Node: Process<Protocol = Self::Protocol>;
    /// The process of a client.
    type Client: Process<Protocol = Self::Protocol>;
    /// The properties.
    type Checks: Checks<Self::Protocol>;
    /// The survival budget.
    type Survival: Survival<Self::Protocol>;
}

impl<N, C, K, V> Types for (N, C, K, V)
where
    N: Process,
    C: Process<Protocol = N::Protocol>,
    K: Checks<N::Protocol>,
    V: Survival<N::Protocol>,
{
    type Protocol = N::Protocol;
    type Node = N;
    type Client = C;
    type Checks = K;
    type Survival = V;
}
